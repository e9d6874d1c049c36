#include "cli/manual.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

#include "base/text/text.h"
#include "cli/columns.h"
#include "cli/line.h"

namespace warren::cli {
namespace {

// Escapes text that roff would interpret as a request.
std::string Escaped(std::string_view text) {
  std::string escaped = absl::StrReplaceAll(base::Text(text), {{"\\", "\\e"}, {"-", "\\-"}});
  const bool is_request = !escaped.empty() && (escaped[0] == '.' || escaped[0] == '\'');
  return is_request ? absl::StrCat("\\&", escaped) : escaped;
}

void AppendItem(const std::string& title, std::string_view text, std::string* page) {
  absl::StrAppend(page, ".TP\n", title, "\n", Escaped(text), "\n");
}

std::string TitleOf(const Option& option) {
  std::string title = "\\fB";
  if (option.letter != 0)
    absl::StrAppend(&title, "\\-", std::string(1, option.letter), "\\fR, \\fB");
  absl::StrAppend(&title, "\\-\\-", Escaped(option.name), "\\fR");
  if (!option.value.empty()) absl::StrAppend(&title, " \\fI", Escaped(option.value), "\\fR");
  return title;
}

std::string TitleOf(const Argument& argument) {
  const std::string name = absl::StrCat("\\fI", Escaped(argument.name), "\\fR");
  switch (argument.count) {
    case Count::kOne:
      return name;
    case Count::kOptional:
      return absl::StrCat("[", name, "]");
    case Count::kAny:
      return absl::StrCat("[", name, "...]");
  }
  return name;
}

void AppendCommand(const Command& command, std::string* page) {
  absl::StrAppend(page, ".TP\n\\fB", Escaped(command.name), "\\fR");
  for (const Argument& argument : command.arguments) absl::StrAppend(page, " ", TitleOf(argument));
  if (command.row != nullptr) page->append(" [\\fIcolumn\\fR...]");
  absl::StrAppend(page, "\n", Escaped(command.help), "\n");
  if (command.arguments.empty() && command.options.empty() && command.row == nullptr) return;
  page->append(".RS\n");
  for (const Argument& argument : command.arguments) {
    if (!argument.help.empty()) AppendItem(TitleOf(argument), argument.help, page);
  }
  for (const Option& option : command.options) AppendItem(TitleOf(option), option.help, page);
  if (command.row != nullptr) {
    AppendItem("Columns", absl::StrJoin(ColumnNames(command), ", "), page);
  }
  page->append(".RE\n");
}

std::string OptionNames(const std::vector<Option>& options) {
  return absl::StrJoin(options, " ", [](std::string* text, const Option& option) {
    absl::StrAppend(text, "--", base::Text(option.name));
  });
}

}  // namespace

std::string ManualPage(std::span<const CommandGroup> table) {
  std::string page = ".TH WARRENCTL 1 \"\" \"Warren " WARREN_VERSION
                     "\" \"Warren\"\n"
                     ".SH NAME\nwarrenctl \\- administer nodes of the message broker Warren\n"
                     ".SH SYNOPSIS\n\\fBwarrenctl\\fR [\\fIoptions\\fR] \\fIcommand\\fR "
                     "[\\fIarguments\\fR]\n.SH OPTIONS OF ALL COMMANDS\n";
  for (const Option& option : GeneralOptions()) AppendItem(TitleOf(option), option.help, &page);
  for (const CommandGroup& group : table) {
    absl::StrAppend(&page, ".SH ", absl::AsciiStrToUpper(base::Text(group.title)), "\n");
    for (const Command& command : group.commands) AppendCommand(command, &page);
  }
  page.append(
      ".SH EXIT STATUS\n0 if the command succeeded; 64 for a command line that is not understood; "
      "65 "
      "for a value that is not valid; 67 for an unknown user; 69 if the node cannot be reached or "
      "refuses; 70 if the object exists; 75 after a timeout.\n"
      ".SH SEE ALSO\n\\fBwarrend\\fR(8)\n");
  return page;
}

std::string BashCompletion(std::span<const CommandGroup> table) {
  std::vector<std::string_view> names;
  std::string cases;
  for (const CommandGroup& group : table) {
    for (const Command& command : group.commands) {
      names.push_back(command.name);
      std::string words = OptionNames(command.options);
      if (command.row != nullptr) {
        absl::StrAppend(&words, words.empty() ? "" : " ", absl::StrJoin(ColumnNames(command), " "));
      }
      if (command.name == "help") words = "$commands";
      if (words.empty()) continue;
      absl::StrAppend(&cases, "    ", base::Text(command.name), ") words+=\" ", words, "\" ;;\n");
    }
  }
  const std::string commands = absl::StrJoin(
      names, " ",
      [](std::string* text, std::string_view name) { absl::StrAppend(text, base::Text(name)); });
  return absl::StrCat(
      "# Made by `warrenctl completion`.\n"
      "_warrenctl() {\n"
      "  local word=${COMP_WORDS[COMP_CWORD]} command='' each\n"
      "  local commands='",
      commands, "'\n  local words='", OptionNames(GeneralOptions()),
      "'\n"
      "  case ${COMP_WORDS[COMP_CWORD - 1]} in\n"
      "    --formatter) words='table json csv' command=- ;;\n"
      "    -n | --node | --tls-*-file) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f "
      "-- "
      "\"$word\"); return ;;\n"
      "  esac\n"
      "  for each in \"${COMP_WORDS[@]:1:COMP_CWORD - 1}\"; do\n"
      "    if [[ -z $command && \" $commands \" == *\" $each \"* ]]; then command=$each; fi\n"
      "  done\n"
      "  case $command in\n"
      "    '') words+=\" $commands\" ;;\n",
      cases,
      "  esac\n"
      "  mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$word\")\n"
      "}\n"
      "complete -F _warrenctl warrenctl rabbitmqctl rabbitmq-queues rabbitmq-streams "
      "rabbitmq-diagnostics "
      "rabbitmq-upgrade\n");
}

}  // namespace warren::cli
