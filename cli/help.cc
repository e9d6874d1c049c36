#include "cli/help.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "cli/columns.h"
#include "cli/line.h"
#include "cli/table.h"

namespace warren::cli {
namespace {

constexpr size_t kWidth = 100;

// Appends the words of `text` in lines that begin at `column`. The first line continues the last
// line of `page`.
void AppendWrapped(std::string_view text, size_t column, std::string* page) {
  size_t at = column;
  while (!text.empty()) {
    const size_t end = std::min(text.find(' '), text.size());
    if (at > column && at + 1 + end > kWidth) {
      absl::StrAppend(page, "\n", std::string(column, ' '));
      at = column;
    } else if (at > column) {
      page->append(" ");
      ++at;
    }
    page->append(text.substr(0, end));
    at += end;
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  page->append("\n");
}

void AppendEntry(const std::string& name, std::string_view help, std::string* page) {
  constexpr size_t kColumn = 32;
  std::string line = absl::StrCat("  ", name);
  if (line.size() + 2 > kColumn) {
    absl::StrAppend(page, line, "\n");
    line.clear();
  }
  line.resize(kColumn, ' ');
  page->append(line);
  AppendWrapped(help, kColumn, page);
}

std::string NameOf(const Argument& argument) {
  const std::string name(argument.name);
  switch (argument.count) {
    case Count::kOne:
      return absl::StrCat("<", name, ">");
    case Count::kOptional:
      return absl::StrCat("[", name, "]");
    case Count::kAny:
      return absl::StrCat("[", name, "...]");
  }
  return name;
}

void AppendOptions(const std::vector<Option>& options, std::string* page) {
  for (const Option& option : options) {
    std::string name =
        option.letter == 0 ? "" : absl::StrCat("-", std::string(1, option.letter), ", ");
    absl::StrAppend(&name, "--", base::Text(option.name));
    if (!option.value.empty()) absl::StrAppend(&name, " <", base::Text(option.value), ">");
    AppendEntry(name, option.help, page);
  }
}

// The program that has the command.
std::string ProgramOf(const Command& command) {
  return FindCommand(command.name, AllCommands()) == nullptr ? "rabbitmq-plugins" : "warrenctl";
}

}  // namespace

std::string HelpOnAll(std::span<const CommandGroup> table) {
  const std::string program = ProgramOf(table.front().commands.front());
  std::string page = absl::StrCat(program, " [options] <command> [arguments]\nUse ", program,
                                  " help <command> for the arguments and options of a command.\n");
  for (const CommandGroup& group : table) {
    absl::StrAppend(&page, "\n", base::Text(group.title), "\n");
    for (const Command& command : group.commands) {
      const size_t end = std::min(command.help.find(". "), command.help.size() - 1);
      AppendEntry(std::string(command.name), command.help.substr(0, end), &page);
    }
  }
  page.append("\nGeneral options\n");
  AppendOptions(GeneralOptions(), &page);
  return page;
}

std::string HelpOn(const Command& command) {
  std::string page = absl::StrCat(ProgramOf(command), " ", base::Text(command.name));
  for (const Argument& argument : command.arguments) absl::StrAppend(&page, " ", NameOf(argument));
  if (command.row != nullptr) page.append(" [column...]");
  page.append(command.options.empty() ? "\n\n" : " [options]\n\n");
  AppendWrapped(command.help, 0, &page);
  if (!command.aliases.empty()) {
    const std::vector<std::string> aliases(command.aliases.begin(), command.aliases.end());
    absl::StrAppend(&page, "\nAliases: ", absl::StrJoin(aliases, ", "), ".\n");
  }
  if (!command.arguments.empty()) page.append("\n");
  for (const Argument& argument : command.arguments) {
    AppendEntry(NameOf(argument), argument.help, &page);
  }
  if (!command.options.empty()) page.append("\n");
  AppendOptions(command.options, &page);
  if (command.row != nullptr) {
    page.append("\nColumns\n  ");
    AppendWrapped(absl::StrJoin(ColumnNames(command), ", "), 2, &page);
  }
  page.append("\nGeneral options\n");
  AppendOptions(GeneralOptions(), &page);
  return page;
}

}  // namespace warren::cli
