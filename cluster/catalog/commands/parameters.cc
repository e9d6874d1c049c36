#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/removing.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

constexpr size_t kValueBytesMax = 1024 * 1024;

Refusal CheckValue(const std::string& value_json) {
  if (value_json.size() <= kValueBytesMax) return std::nullopt;
  return PreconditionFailed(absl::StrCat("the parameter's value has ", value_json.size(),
                                         " bytes; the maximum is ", kValueBytesMax));
}

}  // namespace

Refusal Apply(const PutParameter& command, Work& work) {
  const Parameter& parameter = command.parameter;
  const VhostContent* content = work.state.FindVhost(parameter.vhost);
  if (content == nullptr) return NoSuchVhost(parameter.vhost);
  if (Refusal refusal = CheckName("component", parameter.component)) return refusal;
  if (Refusal refusal = CheckName("parameter", parameter.name)) return refusal;
  if (Refusal refusal = CheckValue(parameter.value_json)) return refusal;
  const auto before = content->parameters.find(std::pair(parameter.component, parameter.name));
  if (before != content->parameters.end() && *before->second == parameter) return std::nullopt;
  if (command.expected_json && (before == content->parameters.end() ||
                                before->second->value_json != *command.expected_json)) {
    return ChangedConcurrently(
        {.kind = "parameter", .name = parameter.name, .vhost = parameter.vhost});
  }
  const auto made = std::make_shared<const Parameter>(parameter);
  work.state.PutParameter(made);
  work.changes.emplace_back(ParameterPut{made});
  return std::nullopt;
}

Refusal Apply(const DeleteParameter& command, Work& work) {
  const VhostContent* content = work.state.FindVhost(command.vhost);
  if (content == nullptr) return NoSuchVhost(command.vhost);
  const auto found = content->parameters.find(std::pair(command.component, command.name));
  if (found == content->parameters.end()) {
    return NotFound({.kind = "parameter", .name = command.name, .vhost = command.vhost});
  }
  const Shared<Parameter> parameter = found->second;
  if (command.expected_json && parameter->value_json != *command.expected_json) {
    return ChangedConcurrently({.kind = "parameter", .name = command.name, .vhost = command.vhost});
  }
  work.state.RemoveParameter(*parameter);
  work.changes.emplace_back(ParameterGone{parameter});
  return std::nullopt;
}

Refusal Apply(const PutGlobalParameter& command, Work& work) {
  const GlobalParameter& parameter = command.parameter;
  if (Refusal refusal = CheckName("parameter", parameter.name)) return refusal;
  if (Refusal refusal = CheckValue(parameter.value_json)) return refusal;
  const auto& parameters = work.state.global_parameters();
  const auto before = parameters.find(parameter.name);
  if (before != parameters.end() && *before->second == parameter) return std::nullopt;
  const auto made = std::make_shared<const GlobalParameter>(parameter);
  work.state.PutGlobalParameter(made);
  work.changes.emplace_back(GlobalParameterPut{made});
  // After a recovery, the remaining replica of a copy may be one that was behind.
  if (parameter.name == kHistoryParameter &&
      work.state.settings().protocol >= replication::kProtocolMirroredQueues)
    TakeOutOfCut([](const Queue& copy) { return copy.members.size() > 1 || copy.has_moved; }, work);
  return std::nullopt;
}

Refusal Apply(const DeleteGlobalParameter& command, Work& work) {
  const auto& parameters = work.state.global_parameters();
  const auto found = parameters.find(command.name);
  if (found == parameters.end()) {
    return amqp::Refuse(amqp::ReplyCode::kNotFound,
                        absl::StrCat("no global parameter '", command.name, "'"));
  }
  const Shared<GlobalParameter> parameter = found->second;
  work.state.RemoveGlobalParameter(command.name);
  work.changes.emplace_back(GlobalParameterGone{parameter});
  return std::nullopt;
}

}  // namespace warren::cluster
