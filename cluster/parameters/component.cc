#include "cluster/parameters/component.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "cluster/parameters/intended_finding.h"
#include "cluster/parameters/json_text.h"
#include "cluster/parameters/parameter_reader.h"
#include "cluster/parameters/shovel.h"
#include "cluster/parameters/upstream.h"

namespace warren::cluster {
namespace {

using Check = ParameterCheck (*)(std::string_view name, const boost::json::value& value);

ParameterCheck ResultOf(const ParameterReader& reader) {
  return {.errors = reader.Errors(), .own_vhosts = reader.own_vhosts()};
}

ParameterCheck CheckShovel(std::string_view name, const boost::json::value& value) {
  ParameterReader reader(name, value);
  ReadShovel(&reader);
  ParameterCheck check = ResultOf(reader);
  for (std::string& own : check.own_vhosts) {
    if (own.empty()) own.push_back('/');  // Unlike an upstream's URI.
  }
  return check;
}

ParameterCheck CheckUpstream(std::string_view name, const boost::json::value& value) {
  ParameterReader reader(name, value);
  ReadUpstream(&reader);
  return ResultOf(reader);
}

ParameterCheck CheckUpstreamSet(std::string_view name, const boost::json::value& value) {
  ParameterCheck check;
  ReadUpstreamSet(name, value, UnknownKeys::kRefused, &check.errors);
  return check;
}

ParameterCheck CheckIntendedFinding(std::string_view name, const boost::json::value& value) {
  ParameterReader reader(name, value);
  ReadIntendedFinding(&reader);
  return ResultOf(reader);
}

struct Component {
  std::string_view name;
  Check check;
};

constexpr Component kComponents[] = {
    {kIntendedFindingComponent, CheckIntendedFinding},
    {kShovelComponent, CheckShovel},
    {kUpstreamComponent, CheckUpstream},
    {kUpstreamSetComponent, CheckUpstreamSet},
};

const Component* FindComponent(std::string_view name) {
  const auto* const found = std::ranges::find(kComponents, name, &Component::name);
  return found == std::end(kComponents) ? nullptr : found;
}

}  // namespace

std::string ParameterCheck::ToText() const { return absl::StrJoin(errors, "\n"); }

bool IsComponent(std::string_view component) { return FindComponent(component) != nullptr; }

ParameterCheck CheckParameter(std::string_view vhost, std::string_view component,
                              std::string_view name, const boost::json::value& value) {
  const Component* const found = FindComponent(component);
  if (found == nullptr) {
    return {.errors = {absl::StrCat("component ", base::Text(component), " not found")},
            .own_vhosts = {}};
  }
  ParameterCheck check = found->check(name, value);
  for (std::string& own : check.own_vhosts) {
    if (own.empty()) own = std::string(vhost);
  }
  return check;
}

ParameterCheck CheckNewParameter(std::string_view vhost, std::string_view component,
                                 std::string_view name, const boost::json::value& value) {
  ParameterCheck check = CheckParameter(vhost, component, name, value);
  if (!check.ok() || component != kShovelComponent) return check;
  ParameterReader reader(name, value);
  const ShovelKeys keys = ReadShovel(&reader);
  if (keys.workers > 1 && keys.delete_after_seconds) {
    check.errors.emplace_back(
        "Cannot specify 'workers' and 'src-delete-after-duration': the first worker that ends "
        "would end the others, which may have messages that they cannot return");
  }
  const boost::json::value* const offset = keys.consumer_arguments.if_contains("x-stream-offset");
  if (offset != nullptr && !offset->is_string() && !offset->is_int64()) {
    check.errors.emplace_back(
        "'x-stream-offset' must be first, last, next, an offset, or an age such as 1h");
  }
  if (keys.workers > 1 && keys.ReadsStream()) {
    check.errors.emplace_back(
        "Cannot specify 'workers' for a stream: each worker would move all its messages");
  }
  return check;
}

absl::StatusOr<Parameter> ChangeKey(Parameter parameter, std::string_view key,
                                    boost::json::value value) {
  boost::json::value all = ParseStoredJson(parameter.value_json);
  if (!all.is_object()) return absl::InvalidArgumentError("the value is not an object");
  if (value.is_null()) {
    all.get_object().erase({key.data(), key.size()});
  } else {
    all.get_object()[{key.data(), key.size()}] = std::move(value);
  }
  const ParameterCheck check =
      CheckParameter(parameter.vhost, parameter.component, parameter.name, all);
  if (!check.ok()) return absl::InvalidArgumentError(check.ToText());
  const auto text = boost::json::serialize(all);
  parameter.value_json.assign(text.data(), text.size());
  return parameter;
}

}  // namespace warren::cluster
