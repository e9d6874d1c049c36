#include "cli/line.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/spelling.h"
#include "base/text/text.h"
#include "cli/columns.h"
#include "cli/rabbitmq_only.h"

namespace warren::cli {
namespace {

std::string DidYouMean(std::string_view word, const std::vector<std::string_view>& known) {
  const std::string_view nearest = base::NearestWord(word, known);
  return nearest.empty() ? "" : absl::StrCat("; did you mean ", base::Text(nearest), "?");
}

std::vector<std::string> PartsOf(std::string_view name) {
  return absl::StrSplit(base::Text(name), absl::ByAnyChar("_-"), absl::SkipEmpty());
}

bool HasPartLike(const std::vector<std::string>& parts, const std::string& wanted) {
  return std::any_of(parts.begin(), parts.end(), [&](const std::string& part) {
    return part == wanted || (wanted.size() > 3 && base::EditDistance(part, wanted) <= 1);
  });
}

// Returns the command that shares the most characteristic parts with `word`. "alarm_list" is
// similar to "alarms", because few names contain "alarm" but many contain "list".
const Command* CommandWithSameParts(std::string_view word,
                                    const std::vector<const Command*>& commands) {
  // Of two commands with the same shared parts, prefers the shorter name.
  constexpr double kOtherPart = 0.01;
  const Command* best = nullptr;
  double best_score = 0.1;
  for (const Command* const command : commands) {
    const std::vector<std::string> parts = PartsOf(command->name);
    double score = -kOtherPart * static_cast<double>(parts.size());
    for (const std::string& wanted : PartsOf(word)) {
      if (!HasPartLike(parts, wanted)) continue;
      const auto sharers = std::count_if(
          commands.begin(), commands.end(),
          [&](const Command* each) { return HasPartLike(PartsOf(each->name), wanted); });
      score += 1.0 / static_cast<double>(sharers);
    }
    if (score <= best_score) continue;
    best = command;
    best_score = score;
  }
  return best;
}

// Returns the command that is most similar to an unknown one. Returns an empty text if that command
// is harmful: "rename" must not suggest "forget".
std::string_view SimilarCommand(const std::string& word, std::span<const CommandGroup> table) {
  constexpr size_t kLookedAtMax = 100;  // No command has such a long name.
  if (word.size() > kLookedAtMax) return {};
  std::vector<const Command*> commands;
  std::vector<std::string_view> names;
  for (const CommandGroup& group : table) {
    for (const Command& command : group.commands) {
      commands.push_back(&command);
      names.push_back(command.name);
    }
  }
  const std::string_view nearest = base::NearestWord(word, names);
  const Command* const similar =
      nearest.empty() ? CommandWithSameParts(word, commands) : FindCommand(nearest, table);
  return similar == nullptr || similar->is_harmful ? std::string_view() : similar->name;
}

class LineParser {
 public:
  LineParser(std::span<const std::string> words, std::span<const CommandGroup> table)
      : words_(words), table_(table) {}

  std::variant<Line, UsageError> Parse() {
    bool ends_options = false;
    while (next_ < words_.size() && error_.empty()) {
      const std::string& word = words_[next_++];
      const bool is_option = !ends_options && word.size() > 1 && word[0] == '-' &&
                             (word[1] < '0' || word[1] > '9');  // "-1" is a number.
      if (word == "--" && !ends_options) {
        ends_options = true;
      } else if (is_option) {
        TakeOption(word);
      } else if (line_.command == nullptr) {
        TakeCommand(word);
      } else {
        positional_.push_back(word);
      }
    }
    if (error_.empty() && line_.command != nullptr && !line_.Has("help")) Assign();
    if (!error_.empty()) return UsageError{std::move(error_), line_.command};
    return std::move(line_);
  }

 private:
  void TakeCommand(const std::string& word) {
    line_.command = FindCommand(word, table_);
    if (line_.command != nullptr) return;
    const std::string_view why = WhyUnavailable(word);
    if (!why.empty()) {
      error_ = absl::StrCat(word, " is not available: ", base::Text(why));
      return;
    }
    const std::string_view similar = SimilarCommand(word, table_);
    error_ = absl::StrCat(
        "unknown command '", word, "'",
        similar.empty() ? "" : absl::StrCat("; did you mean ", base::Text(similar), "?"));
  }

  // Returns the command that follows the options at the start of the line, or null. RabbitMQ
  // accepts "rabbitmq-plugins --offline enable" too.
  const Command* NextCommand() const {
    const auto word = std::find_if(words_.begin() + static_cast<ptrdiff_t>(next_), words_.end(),
                                   [](const std::string& each) { return !each.starts_with('-'); });
    return word == words_.end() ? nullptr : FindCommand(*word, table_);
  }

  template <typename Matches>
  const Option* FindOption(Matches matches) const {
    const Command* const command = line_.command != nullptr ? line_.command : NextCommand();
    if (command != nullptr) {
      const auto& own = command->options;
      const auto found = std::find_if(own.begin(), own.end(), matches);
      if (found != own.end()) return &*found;
    }
    const auto& general = GeneralOptions();
    const auto found = std::find_if(general.begin(), general.end(), matches);
    return found == general.end() ? nullptr : &*found;
  }

  void TakeOption(const std::string& word) {
    const std::string_view text = word;
    std::optional<std::string> value;
    const Option* option = nullptr;
    if (text.starts_with("--")) {
      const size_t equals = text.find('=');
      if (equals != std::string_view::npos) value = std::string(text.substr(equals + 1));
      std::string name(text.substr(2, equals == std::string_view::npos ? equals : equals - 2));
      std::replace(name.begin(), name.end(), '_', '-');
      option = FindOption([&name](const Option& each) { return each.name == name; });
    } else {
      if (text.size() > 2) value = std::string(text.substr(2));  // For example -nHERE.
      option = FindOption([&text](const Option& each) { return each.letter == text[1]; });
    }
    if (option == nullptr) return RefuseOption(word);
    Give(*option, word, std::move(value));
  }

  void Give(const Option& option, const std::string& word, std::optional<std::string> value) {
    std::vector<std::string>& values = line_.values[std::string(option.name)];
    if (option.value.empty()) {
      if (value) error_ = absl::StrCat("--", base::Text(option.name), " does not take a value");
      return;
    }
    if (!value) {
      if (next_ == words_.size()) {
        error_ = absl::StrCat(word, " requires a value: ", base::Text(option.value));
        return;
      }
      value = words_[next_++];
    }
    values = {*std::move(value)};  // The last value is used.
  }

  void RefuseOption(const std::string& word) {
    std::vector<std::string> names;
    const auto add = [&names](const std::vector<Option>& options) {
      for (const Option& option : options) names.push_back("--" + std::string(option.name));
    };
    add(GeneralOptions());
    if (line_.command != nullptr) add(line_.command->options);
    const std::vector<std::string_view> views(names.begin(), names.end());
    error_ = absl::StrCat("unknown option ", word, DidYouMean(word, views));
  }

  // Words between the options become arguments in their order, then columns.
  void Assign() {
    size_t at = 0;
    for (const Argument& argument : line_.command->arguments) {
      const std::string name(argument.name);
      if (argument.count == Count::kAny) {
        line_.values[name].assign(positional_.begin() + static_cast<ptrdiff_t>(at),
                                  positional_.end());
        at = positional_.size();
      } else if (at < positional_.size()) {
        line_.values[name] = {positional_[at++]};
      } else if (argument.count == Count::kOne) {
        error_ =
            absl::StrCat(base::Text(line_.command->name), " requires the argument <", name, ">");
        return;
      }
    }
    if (line_.command->row != nullptr) return TakeColumns(at);
    if (at < positional_.size()) {
      error_ = absl::StrCat(base::Text(line_.command->name), " takes no argument '",
                            positional_[at], "'");
    }
  }

  void TakeColumns(size_t at) {
    const std::vector<std::string> known = ColumnNames(*line_.command);
    for (; at < positional_.size(); ++at) {
      for (const auto& name : absl::StrSplit(positional_[at], ',', absl::SkipWhitespace())) {
        const std::string column(name);
        if (std::find(known.begin(), known.end(), column) == known.end()) {
          const std::vector<std::string_view> views(known.begin(), known.end());
          error_ = absl::StrCat(base::Text(line_.command->name), " has no column '", column, "'",
                                DidYouMean(column, views));
          return;
        }
        line_.columns.push_back(column);
      }
    }
  }

  const std::span<const std::string> words_;
  const std::span<const CommandGroup> table_;
  size_t next_ = 0;
  std::vector<std::string> positional_;
  Line line_;
  std::string error_;
};

}  // namespace

const std::vector<Option>& GeneralOptions() {
  static const auto* const options = new std::vector<Option>{
      {"node", "where",
       "node to administer: a data directory on this machine, or [name@]host[:port]", 'n'},
      {"vhost", "name", "virtual host to act on; default: /", 'p'},
      {"timeout", "seconds", "fail if the command takes longer than this", 't'},
      {"quiet", "", "print results only, no messages", 'q'},
      {"silent", "", "like --quiet, and omit the header row", 's'},
      {"no-table-headers", "", "omit the header row"},
      {"formatter", "name", "table, pretty_table, json, json_stream or csv; default: table"},
      {"tls-ca-cert-file", "file", "CA certificates to verify a remote node with (PEM)"},
      {"tls-cert-file", "file", "client certificate for a remote node (PEM)"},
      {"tls-key-file", "file", "private key of the client certificate (PEM)"},
      {"help", "", "show the help of a command", '?'},
      {"dry-run", "",
       "do not execute the command: check the command line, and show a preview if there is one"},
      {"longnames", "", "accepted and ignored", 'l'},
      {"erlang-cookie", "text", "accepted and ignored"},
      {"print-stacktrace", "", "accepted and ignored"},
      {"script-name", "text", "accepted and ignored"},
  };
  return *options;
}

std::string Line::Get(std::string_view name, std::string_view otherwise) const {
  const auto found = values.find(name);
  const bool is_there = found != values.end() && !found->second.empty();
  return is_there ? found->second.front() : std::string(otherwise);
}

std::variant<Line, UsageError> ParseLine(std::span<const std::string> words,
                                         std::span<const CommandGroup> table) {
  return LineParser(words, table).Parse();
}

const Command* FindCommand(std::string_view name, std::span<const CommandGroup> table) {
  for (const CommandGroup& group : table) {
    for (const Command& command : group.commands) {
      const bool is_alias =
          std::find(command.aliases.begin(), command.aliases.end(), name) != command.aliases.end();
      if (command.name == name || is_alias) return &command;
    }
  }
  return nullptr;
}

}  // namespace warren::cli
