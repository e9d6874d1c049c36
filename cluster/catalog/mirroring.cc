#include "cluster/catalog/mirroring.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/effective_config.h"
#include "cluster/catalog/policies.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

// Returns "" if the key is missing or is no text.
std::string_view TextOfKey(const amqp::Table& definition, std::string_view key) {
  const amqp::Value* const value = definition.Find(key);
  const std::string* const text = value == nullptr ? nullptr : value->AsString();
  return text == nullptr ? std::string_view() : std::string_view(*text);
}

// Returns 0 unless ha-params is a positive number.
int64_t CountOfMirrors(const amqp::Table& definition) {
  const amqp::Value* const value = definition.Find("ha-params");
  return value == nullptr ? 0 : std::max<int64_t>(value->AsInteger().value_or(0), 0);
}

// Returns nothing unless ha-params is a list of texts.
std::vector<std::string> NamesOfMirrors(const amqp::Table& definition) {
  const amqp::Value* const value = definition.Find("ha-params");
  if (value == nullptr || value->AsArray() == nullptr) return {};
  std::vector<std::string> names;
  for (const amqp::Value& each : *value->AsArray()) {
    if (each.AsString() == nullptr) return {};
    // Each mirrored queue has a copy of the list.
    if (names.size() < kGroupSizeMax && std::ranges::count(names, *each.AsString()) == 0)
      names.push_back(*each.AsString());
  }
  return names;
}

// Two replicas would stop with either node, where two mirrors continue.
uint32_t ReplicasForMirrors(int64_t mirrors) {
  if (mirrors == 0 || mirrors == 2) return kGroupSizeByDefault;
  return static_cast<uint32_t>(std::min<int64_t>(mirrors, kGroupSizeMax));
}

// Returns what is wrong with ha-mode and ha-params; empty if nothing is.
std::string FaultOfMirroringMode(const amqp::Table& definition) {
  const std::string_view mode = TextOfKey(definition, "ha-mode");
  if (mode == "all") {
    return definition.Find("ha-params") == nullptr ? "" : "ha-mode \"all\" takes no ha-params";
  }
  if (mode == "exactly") {
    return CountOfMirrors(definition) > 0
               ? ""
               : "ha-mode \"exactly\" needs ha-params with a number of at least 1";
  }
  if (mode == "nodes") {
    return NamesOfMirrors(definition).empty()
               ? "ha-mode \"nodes\" needs ha-params with a list of node names"
               : "";
  }
  return "ha-mode must be \"all\", \"exactly\" or \"nodes\"";
}

std::string FaultOfMirroring(const amqp::Table& definition) {
  const auto is_of_mirroring = [](const amqp::Table::Field& field) {
    return field.first.starts_with("ha-");
  };
  if (std::none_of(definition.begin(), definition.end(), is_of_mirroring)) return "";
  struct Choice {
    const char* key;
    const char* one;
    const char* other;
  };
  for (const auto& [key, one, other] : {Choice{"ha-sync-mode", "manual", "automatic"},
                                        Choice{"ha-promote-on-shutdown", "always", "when-synced"},
                                        Choice{"ha-promote-on-failure", "always", "when-synced"}}) {
    const std::string_view value = TextOfKey(definition, key);
    if (definition.Find(key) != nullptr && value != one && value != other)
      return absl::StrCat(key, " must be \"", one, "\" or \"", other, "\"");
  }
  const amqp::Value* const batch = definition.Find("ha-sync-batch-size");
  if (batch != nullptr && batch->AsInteger().value_or(0) <= 0)
    return "ha-sync-batch-size must be a number of at least 1";
  return FaultOfMirroringMode(definition);
}

}  // namespace

std::optional<Mirroring> MirroringOf(const amqp::Table& definition) {
  if (definition.Find("ha-mode") == nullptr) return std::nullopt;
  const std::string_view mode = TextOfKey(definition, "ha-mode");
  if (mode == "all") return Mirroring{.size = kGroupSizeMax};
  if (mode != "nodes") return Mirroring{.size = ReplicasForMirrors(CountOfMirrors(definition))};
  std::vector<std::string> names = NamesOfMirrors(definition);
  const uint32_t size = ReplicasForMirrors(std::ssize(names));
  return Mirroring{.size = size, .nodes = std::move(names)};
}

std::optional<Mirroring> MirroringOf(const State& state, std::string_view vhost,
                                     std::string_view name) {
  const VhostContent* const content = state.FindVhost(vhost);
  if (content == nullptr || state.settings().protocol < replication::kProtocolMirroredQueues)
    return std::nullopt;
  return MirroringOf(
      EffectivePolicy(MatchQueue(*content, PolicyKind::kUser, name, QueueType::kClassic),
                      MatchQueue(*content, PolicyKind::kOperator, name, QueueType::kClassic)));
}

Refusal CheckMirroring(const amqp::Table& definition) {
  const std::string fault = FaultOfMirroring(definition);
  if (fault.empty()) return std::nullopt;
  return PreconditionFailed(absl::StrCat("Validation failed: ", fault));
}

bool HasMirroringPolicy(const State& state) {
  const auto mirrors = [](const auto& each) {
    return each.second.policy->definition.Find("ha-mode") != nullptr;
  };
  return std::ranges::any_of(state.vhosts(), [&mirrors](const auto& vhost) {
    return std::ranges::any_of(vhost.second.Policies(PolicyKind::kUser), mirrors) ||
           std::ranges::any_of(vhost.second.Policies(PolicyKind::kOperator), mirrors);
  });
}

NodeId FindNamedNode(std::string_view name, const State& state) {
  const size_t at = name.find('@');
  if (at != std::string_view::npos) name.remove_prefix(at + 1);
  for (const auto& [node, member] : state.members()) {
    if (member->name == name) return node;
  }
  return {};
}

std::vector<NodeId> NamedNodes(const Mirroring& mirroring, const State& state) {
  std::vector<NodeId> nodes;
  for (const std::string& name : mirroring.nodes) {
    const NodeId node = FindNamedNode(name, state);
    if (!node.IsNone() && std::ranges::count(nodes, node) == 0) nodes.push_back(node);
  }
  return nodes;
}

bool HasRoomFor(const MemberRecord& member, uint64_t queue_bytes) {
  return !member.low_on_disk && queue_bytes <= member.disk_room.value_or(0) / 2;
}

}  // namespace warren::cluster
