#include "server/logging/json_line.h"

#include <algorithm>
#include <string_view>

#include "base/logging/spdlog_sink.h"
#include "fmt/format.h"

namespace warren::server {
namespace {

void AppendJsonString(std::string* out, std::string_view text) {
  out->push_back('"');
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out->push_back('\\');
      out->push_back(c);
    } else if (c == '\n') {
      out->append("\\n");
    } else if (byte < 0x20 || byte == 0x7f) {
      out->append(fmt::format("\\u{:04x}", byte));
    } else {
      out->push_back(c);
    }
  }
  out->push_back('"');
}

// Returns whether the text is a JSON number that can be read without loss: integers of up to 15
// digits, and decimals.
bool IsNumber(std::string_view text) {
  constexpr size_t kDigitsMax = 15;
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.empty() || text.size() > kDigitsMax + 1) return false;
  const size_t dot = std::min(text.find('.'), text.size());
  const std::string_view whole = text.substr(0, dot);
  const auto is_digits = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  if (!is_digits(whole) || (whole.size() > 1 && whole.front() == '0')) return false;
  return dot == text.size() || is_digits(text.substr(dot + 1));
}

// Removes the value after '=' from the text and returns it. It is unquoted, or quoted like
// base::AppendLogValue() does.
std::string TakeQuoted(std::string_view* text) {
  std::string value;
  size_t at = 1;
  for (; at < text->size() && (*text)[at] != '"'; ++at) {
    if ((*text)[at] != '\\' || at + 1 == text->size()) {
      value.push_back((*text)[at]);
      continue;
    }
    const char escaped = (*text)[++at];
    switch (escaped) {
      case 'n':
        value.push_back('\n');
        break;
      case 'r':
        value.push_back('\r');
        break;
      case 't':
        value.push_back('\t');
        break;
      case 'x':
        value.append("\\x");  // Not UTF-8: shown as in the text format.
        break;
      default:
        value.push_back(escaped);
    }
  }
  text->remove_prefix(std::min(at + 1, text->size()));
  return value;
}

void AppendValue(std::string* line, std::string_view* text) {
  if (text->starts_with('"')) return AppendJsonString(line, TakeQuoted(text));
  const size_t end = std::min(text->find(' '), text->size());
  const std::string_view value = text->substr(0, end);
  text->remove_prefix(end);
  if (IsNumber(value) || value == "true" || value == "false") {
    line->append(value);
  } else {
    AppendJsonString(line, value);
  }
}

}  // namespace

void AppendJsonText(std::string* out, std::string_view value) {
  std::string logged;
  base::AppendLogValue(&logged, value);
  std::string_view rest = logged;
  std::string text = rest.starts_with('"') ? TakeQuoted(&rest) : "";
  AppendJsonString(out, text.append(rest));
}

std::string JsonLine(const base::LogRecord& record) {
  std::string line =
      fmt::format("{{\"time\":\"{}\",\"level\":\"{}\",\"event\":", base::LogTimeText(record.time),
                  base::NameOf(record.level));
  AppendJsonString(&line, record.event);
  std::string_view text = record.text.substr(std::min(record.event.size(), record.text.size()));
  while (!text.empty()) {
    if (text.front() == ' ') {
      text.remove_prefix(1);
      continue;
    }
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) break;
    line.push_back(',');
    AppendJsonString(&line, text.substr(0, equals));
    line.push_back(':');
    text.remove_prefix(equals + 1);
    AppendValue(&line, &text);
  }
  line.push_back('}');
  return line;
}

}  // namespace warren::server
