#include "net/http/query.h"

#include <algorithm>

#include "base/text/percent_encoding.h"

namespace warren::net {
namespace {

std::string DecodeForm(std::string_view text) {
  std::string spaced(text);
  std::replace(spaced.begin(), spaced.end(), '+', ' ');
  return base::DecodePercent(spaced).value_or(spaced);
}

}  // namespace

Query::Query(std::string_view text) {
  while (!text.empty()) {
    const size_t end = text.find('&');
    const std::string_view parameter = text.substr(0, end);
    const size_t equals = parameter.find('=');
    if (!parameter.empty()) {
      parameters_.emplace_back(DecodeForm(parameter.substr(0, equals)),
                               equals == std::string_view::npos
                                   ? std::string()
                                   : DecodeForm(parameter.substr(equals + 1)));
    }
    if (end == std::string_view::npos) break;
    text.remove_prefix(end + 1);
  }
}

const std::string* Query::Find(std::string_view name) const {
  for (const auto& [each, value] : parameters_) {
    if (each == name) return &value;
  }
  return nullptr;
}

std::string Query::Get(std::string_view name) const {
  const std::string* const value = Find(name);
  return value == nullptr ? std::string() : *value;
}

std::vector<std::string> Query::FindAll(std::string_view name) const {
  std::vector<std::string> values;
  for (const auto& [found, value] : parameters_) {
    if (found == name) values.push_back(value);
  }
  return values;
}

bool Query::IsTrue(std::string_view name) const {
  const std::string* const value = Find(name);
  return value != nullptr && *value == "true";
}

}  // namespace warren::net
