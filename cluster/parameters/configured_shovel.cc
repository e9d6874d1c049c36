#include "cluster/parameters/configured_shovel.h"

#include <boost/json/parse.hpp>

#include "absl/status/status.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"

#include "base/text/text.h"
#include "cluster/parameters/parameter_reader.h"

namespace warren::cluster {
namespace {

namespace json = boost::json;

json::value ValueOf(const std::string& text) {
  boost::system::error_code error;
  json::value value = json::parse({text.data(), text.size()}, error);
  if (error) value = json::string(text.data(), text.size());
  return value;
}

}  // namespace

absl::StatusOr<ShovelKeys> ReadConfiguredShovel(std::string_view name,
                                                const ShovelSettings& settings) {
  json::object definition;
  for (const auto& [key, text] : settings) {
    const std::string changed = absl::StrReplaceAll(key, {{"_", "-"}});
    definition[{changed.data(), changed.size()}] = ValueOf(text.Reveal());
  }
  ParameterReader reader(name, definition);
  ShovelKeys keys = ReadShovel(&reader);
  const std::vector<std::string> errors = reader.Errors();
  if (errors.empty()) return keys;
  return absl::InvalidArgumentError(absl::StrJoin(errors, "; "));
}

}  // namespace warren::cluster
