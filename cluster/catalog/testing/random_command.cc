#include "cluster/catalog/testing/random_command.h"

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace warren::cluster::testing {
namespace {

template <size_t kSize>
const char* OneOf(base::Rng& rng, const std::array<const char*, kSize>& choices) {
  return choices[rng.Below(kSize)];
}

bool RandomBool(base::Rng& rng) { return rng.Below(2) == 0; }
bool OneIn16(base::Rng& rng) { return rng.Below(16) == 0; }

std::string AnyVhost(base::Rng& rng) {
  return OneOf(rng, std::array{"/", "/", "/", "/", "v", "w"});
}
std::string AnyUser(base::Rng& rng) { return OneOf(rng, std::array{"ann", "bob", "eve"}); }
std::string AnyQueue(base::Rng& rng) { return absl::StrCat("q", rng.Below(8)); }
std::string AnyExchange(base::Rng& rng) {
  if (OneIn16(rng)) return OneOf(rng, std::array{"", "amq.topic", "amq.none"});
  return absl::StrCat("x", rng.Below(6));
}
std::string AnyPattern(base::Rng& rng) {
  return OneOf(rng, std::array{".*", "^q[0-3]$", "^x", "", "(", "5$"});
}

amqp::Value AnyValue(base::Rng& rng) {
  switch (rng.Below(6)) {
    case 0:
      return amqp::Value(static_cast<int64_t>(rng.Below(1000)));
    case 1:
      return amqp::Value(int32_t{-1});
    case 2:
      return amqp::Value(RandomBool(rng));
    case 3:
      return amqp::Value(OneOf(rng, std::array{"quorum", "drop-head", "x1", "at-least-once"}));
    case 4:
      return amqp::Value(static_cast<uint8_t>(rng.Below(256)));
    default:
      return amqp::Value(amqp::Array{amqp::Value("a"), amqp::Value()});
  }
}

amqp::Table AnyArguments(base::Rng& rng) {
  amqp::Table table;
  while (rng.Below(3) == 0) {
    table.Set(OneOf(rng, std::array{"x-queue-type", "x-max-length", "x-message-ttl", "x-expires",
                                    "x-overflow", "x-dead-letter-exchange", "alternate-exchange",
                                    "x-delivery-limit", "x-single-active-consumer", "mine"}),
              AnyValue(rng));
  }
  return table;
}

amqp::Table AnyDefinition(base::Rng& rng) {
  amqp::Table table;
  do {
    table.Set(OneOf(rng, std::array{"max-length", "delivery-limit", "message-ttl", "expires",
                                    "overflow", "alternate-exchange", "ha-mode", "unknown"}),
              AnyValue(rng));
  } while (RandomBool(rng));
  return table;
}

ExclusiveOwner AnyOwner(base::Rng& rng) {
  return {.node = NodeId(rng.Between(1, 2)),
          .incarnation = Incarnation(rng.Between(1, 3)),
          .connection = rng.Below(3)};
}

Binding AnyBinding(base::Rng& rng) {
  Binding binding;
  binding.vhost = AnyVhost(rng);
  binding.source = AnyExchange(rng);
  binding.kind = rng.Below(3) == 0 ? DestinationKind::kExchange : DestinationKind::kQueue;
  binding.destination =
      binding.kind == DestinationKind::kExchange ? AnyExchange(rng) : AnyQueue(rng);
  binding.key = OneOf(rng, std::array{"", "1", "a.#"});
  if (OneIn16(rng)) binding.arguments = AnyArguments(rng);
  return binding;
}

DeclareQueue AnyDeclareQueue(base::Rng& rng) {
  DeclareQueue declare;
  declare.vhost = AnyVhost(rng);
  declare.name = AnyQueue(rng);
  declare.durable = !OneIn16(rng);
  declare.auto_delete = OneIn16(rng);
  if (rng.Below(4) == 0) declare.exclusive = AnyOwner(rng);
  declare.arguments = AnyArguments(rng);
  declare.members = {NodeId(rng.Between(1, 2))};
  if (OneIn16(rng)) declare.members.clear();
  declare.home_incarnation = Incarnation(rng.Between(1, 3));
  declare.default_type = OneIn16(rng) ? QueueType::kQuorum : QueueType::kClassic;
  declare.user = AnyUser(rng);
  declare.if_exists = OneIn16(rng) ? IfExists::kKeep : IfExists::kCompare;
  return declare;
}

DeclareExchange AnyDeclareExchange(base::Rng& rng) {
  DeclareExchange declare;
  declare.vhost = AnyVhost(rng);
  declare.name = AnyExchange(rng);
  declare.type = OneOf(rng, std::array{"direct", "topic", "x-consistent-hash", "headers", "odd"});
  declare.auto_delete = RandomBool(rng);
  declare.internal = OneIn16(rng);
  declare.arguments = AnyArguments(rng);
  declare.if_exists = OneIn16(rng) ? IfExists::kKeep : IfExists::kCompare;
  return declare;
}

PutVhost AnyPutVhost(base::Rng& rng) {
  PutVhost put;
  put.name = AnyVhost(rng);
  if (RandomBool(rng)) put.description = "d";
  if (RandomBool(rng)) put.tags = std::vector<std::string>{"t"};
  if (OneIn16(rng)) put.default_queue_type = OneOf(rng, std::array{"quorum", "stream", "", "odd"});
  if (OneIn16(rng)) put.tracing = RandomBool(rng);
  if (OneIn16(rng)) put.protected_from_deletion = RandomBool(rng);
  return put;
}

PutUser AnyPutUser(base::Rng& rng) {
  PutUser put;
  put.name = AnyUser(rng);
  if (RandomBool(rng)) put.password = PasswordHash{HashAlgorithm::kSha512, std::string(68, 'h')};
  if (RandomBool(rng)) put.tags = std::vector<std::string>{"administrator"};
  if (RandomBool(rng)) put.limits = UserLimits{.max_connections = 5, .max_channels = {}};
  return put;
}

PutPolicy AnyPutPolicy(base::Rng& rng) {
  PutPolicy put;
  put.kind = rng.Below(3) == 0 ? PolicyKind::kOperator : PolicyKind::kUser;
  put.policy.vhost = AnyVhost(rng);
  put.policy.name = absl::StrCat("p", rng.Below(4));
  put.policy.pattern = AnyPattern(rng);
  put.policy.apply_to = static_cast<ApplyTo>(rng.Between(1, 6));
  put.policy.priority = static_cast<int32_t>(rng.Below(5)) - 2;
  put.policy.definition = AnyDefinition(rng);
  return put;
}

DropOwner AnyDropOwner(base::Rng& rng) {
  const ExclusiveOwner owner = AnyOwner(rng);
  DropOwner drop{.node = owner.node, .incarnation = owner.incarnation, .connection = {}};
  if (RandomBool(rng)) drop.connection = owner.connection;
  return drop;
}

Step AnyRights(base::Rng& rng) {
  const std::string user = AnyUser(rng);
  const std::string vhost = AnyVhost(rng);
  switch (rng.Below(4)) {
    case 0:
      return PutPermission{{.user = user,
                            .vhost = vhost,
                            .configure = AnyPattern(rng),
                            .write = ".*",
                            .read = ".*"}};
    case 1:
      return ClearPermission{.user = user, .vhost = vhost};
    case 2:
      return PutTopicPermission{{.user = user,
                                 .vhost = vhost,
                                 .exchange = AnyExchange(rng),
                                 .write = AnyPattern(rng),
                                 .read = ".*"}};
    default: {
      ClearTopicPermission clear{.user = user, .vhost = vhost, .exchange = {}};
      if (RandomBool(rng)) clear.exchange = AnyExchange(rng);
      return clear;
    }
  }
}

Step AnySetting(base::Rng& rng) {
  const std::string name = absl::StrCat("n", rng.Below(3));
  switch (rng.Below(5)) {
    case 0:
      return PutParameter{{.vhost = AnyVhost(rng),
                           .component = "c",
                           .name = name,
                           .value_json = "{}",
                           .user = "u"}};
    case 1:
      return DeleteParameter{.vhost = AnyVhost(rng), .component = "c", .name = name};
    case 2:
      return PutGlobalParameter{{.name = name, .value_json = "1"}};
    case 3:
      return DeleteGlobalParameter{name};
    default: {
      SetClusterSettings set;
      if (RandomBool(rng)) set.settings.consumer_timeout = queue::kSecond;
      if (OneIn16(rng)) set.settings.queues_max = 10;
      if (OneIn16(rng)) set.settings.protocol = 2;
      return set;
    }
  }
}

Step AnyAboutMembers(base::Rng& rng) {
  const NodeId node(7 + rng.Below(3));
  switch (rng.Below(5)) {
    case 4:
      return MarkMember{
          .node = node,
          .drained = RandomBool(rng) ? std::optional(RandomBool(rng)) : std::nullopt,
          .low_on_memory = RandomBool(rng) ? std::optional(RandomBool(rng)) : std::nullopt,
          .low_on_disk = RandomBool(rng) ? std::optional(RandomBool(rng)) : std::nullopt};
    case 0:
    case 1:
      return PutMember{{.node = node,
                        .name = absl::StrCat("n", node.value()),
                        .address = absl::StrCat("host:", rng.Below(3)),
                        .zone = RandomBool(rng) ? "east" : "",
                        .drained = RandomBool(rng),
                        .low_on_memory = RandomBool(rng),
                        .low_on_disk = RandomBool(rng)}};
    case 2:
      if (RandomBool(rng)) return RemoveMember{node};
      return RemoveMember{.node = node,
                          .successor = MemberRecord{.node = NodeId(node.value() + 1),
                                                    .name = absl::StrCat("n", node.value() + 1),
                                                    .address = "host:0",
                                                    .zone = ""}};
    default:
      return PlaceQueue{
          .group = GroupId(1024 + rng.Below(64)),
          .members = {node, NodeId(20)},
          .chosen_group_size = RandomBool(rng) ? std::optional(uint32_t{2}) : std::nullopt};
  }
}

// They have no effect, because AnySetting() does not raise the protocol far enough.
Step AnyAboutSites(base::Rng& rng) {
  if (RandomBool(rng)) return PutSite{{.version = 1, .role = SiteRole::kActive, .id = rng.Next()}};
  if (RandomBool(rng)) return RecordCut{.generation = rng.Below(3)};
  const GroupId group(1024 + rng.Below(64));
  if (group.value() % 2 == 0) return MarkTakenOver{{group}};
  if (group.value() % 4 == 1) return KeepAsCopy{group, group, "succession"};
  return PutSetAside{group, {.vhost = "/", .name = "q", .source = group, .messages = 0}};
}

}  // namespace

Step AnyStep(base::Rng& rng) {
  switch (rng.Below(25)) {
    case 0:
    case 1:
    case 2:
    case 3:
    case 4:
      return AnyDeclareQueue(rng);
    case 5:
      if (OneIn16(rng)) return ChangeQueueType{.vhost = AnyVhost(rng), .name = AnyQueue(rng)};
      return DeleteQueue{.vhost = AnyVhost(rng), .name = AnyQueue(rng), .group = {}};
    case 6:
    case 7:
    case 8:
      return AnyDeclareExchange(rng);
    case 9:
      return DeleteExchange{
          .vhost = AnyVhost(rng), .name = AnyExchange(rng), .if_unused = RandomBool(rng)};
    case 10:
    case 11:
    case 12:
    case 13:
      return AddBinding{AnyBinding(rng)};
    case 14:
      return RemoveBinding{AnyBinding(rng)};
    case 15:
      return AnyPutVhost(rng);
    case 16:
      if (!OneIn16(rng))
        return SetVhostLimits{AnyVhost(rng), {.max_connections = 3, .max_queues = 5}};
      return DeleteVhost{AnyVhost(rng)};
    case 17:
      return AnyPutUser(rng);
    case 18:
      if (RandomBool(rng))
        return SetUserLimits{AnyUser(rng), {.max_connections = {}, .max_channels = 2}};
      return DeleteUser{AnyUser(rng)};
    case 19:
      return AnyRights(rng);
    case 20:
      return AnyPutPolicy(rng);
    case 21:
      return DeletePolicy{.kind = RandomBool(rng) ? PolicyKind::kOperator : PolicyKind::kUser,
                          .vhost = AnyVhost(rng),
                          .name = absl::StrCat("p", rng.Below(4))};
    case 22:
      return AnySetting(rng);
    case 23:
      return AnyAboutMembers(rng);
    default:
      if (RandomBool(rng)) return AnyDropOwner(rng);
      if (rng.OneIn(4)) return AnyAboutSites(rng);
      return ForgetGroups{{GroupId(1024 + rng.Below(64)), GroupId(rng.Next())}};
  }
}

Command AnyCommand(base::Rng& rng) {
  if (!OneIn16(rng)) return ToCommand(AnyStep(rng));
  Batch batch;
  for (uint64_t steps = rng.Below(6); steps > 0; --steps) batch.steps.push_back(AnyStep(rng));
  return batch;
}

}  // namespace warren::cluster::testing
