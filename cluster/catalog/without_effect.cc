#include "cluster/catalog/without_effect.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"

namespace warren::cluster {
namespace {

// Without the prefix "x-" of arguments.
constexpr std::string_view kNames[] = {"queue-mode", "max-in-memory-length", "max-in-memory-bytes",
                                       "shards-per-node"};

bool IsWithoutEffect(std::string_view name) {
  if (name.starts_with("ha-")) return name != "ha-mode" && name != "ha-params";
  if (name.starts_with("x-")) name.remove_prefix(2);
  return std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
}

}  // namespace

std::string NamesWithoutEffect(const amqp::Table& table) {
  std::string names;
  for (const auto& [name, value] : table) {
    if (IsWithoutEffect(name)) absl::StrAppend(&names, names.empty() ? "" : ", ", base::Text(name));
  }
  return names;
}

std::string WhyNoParameter(std::string_view component) {
  return absl::StrCat("Warren has no parameters for '", base::Text(component), "'");
}

}  // namespace warren::cluster
