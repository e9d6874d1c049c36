#include "cluster/catalog/codec/record_codec.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/policy_keys.h"

namespace warren::cluster {
namespace {

std::string Bytes(const amqp::Table& table) {
  return table.empty() ? std::string() : amqp::EncodeTable(table);
}

}  // namespace

// ---- Encoding ---------------------------------------------------------------------------------

wire::PolicyKind ToWire(PolicyKind kind) { return static_cast<wire::PolicyKind>(kind); }
wire::QueueType ToWire(QueueType type) { return static_cast<wire::QueueType>(type); }

void ToWire(const ExclusiveOwner& from, wire::Owner* to) {
  to->set_node(from.node.value());
  to->set_incarnation(from.incarnation.value());
  to->set_connection(from.connection);
}

void ToWire(const Queue& from, wire::Queue* to) {
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_group(from.group.value());
  to->set_type(ToWire(from.type));
  to->set_durable(from.durable);
  to->set_auto_delete(from.auto_delete);
  if (from.owner) ToWire(*from.owner, to->mutable_owner());
  to->set_arguments(std::string(from.arguments.bytes()));
  for (const NodeId member : from.members) to->add_members(member.value());
  to->set_born(from.born.value());
  to->set_user(from.user);
  to->set_chosen_group_size(from.chosen_group_size);
  to->set_has_moved(from.has_moved);
  to->set_uses_disk(from.uses_disk);
  if (from.copy_of) ToWire(*from.copy_of, to->mutable_copy_of());
  if (from.set_aside) ToWire(*from.set_aside, to->mutable_set_aside());
  if (!from.kept) return;
  to->mutable_kept()->set_epoch(from.kept->epoch);
  to->mutable_kept()->set_succession(from.kept->succession);
}

void ToWire(const CopyOf& from, wire::CopyOf* to) {
  to->set_source(from.source.value());
  to->set_origin(from.origin);
}

void ToWire(const Exchange& from, wire::Exchange* to) {
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_type(from.type);
  to->set_durable(from.durable);
  to->set_auto_delete(from.auto_delete);
  to->set_internal(from.internal);
  to->set_arguments(std::string(from.arguments.bytes()));
  to->set_user(from.user);
}

void ToWire(const Binding& from, wire::Binding* to) {
  to->set_vhost(from.vhost);
  to->set_source(from.source);
  to->set_kind(static_cast<wire::DestinationKind>(from.kind));
  to->set_destination(from.destination);
  to->set_key(from.key);
  to->set_arguments(std::string(from.arguments.bytes()));
}

void ToWire(const VhostLimits& from, wire::VhostLimits* to) {
  if (from.max_connections) to->set_max_connections(*from.max_connections);
  if (from.max_queues) to->set_max_queues(*from.max_queues);
  if (from.max_stored_bytes) to->set_max_stored_bytes(*from.max_stored_bytes);
  if (from.max_definition_bytes) to->set_max_definition_bytes(*from.max_definition_bytes);
  if (from.max_memory_bytes) to->set_max_memory_bytes(*from.max_memory_bytes);
  if (from.max_message_rate) to->set_max_message_rate(*from.max_message_rate);
  if (from.max_byte_rate) to->set_max_byte_rate(*from.max_byte_rate);
  if (from.max_connection_rate) to->set_max_connection_rate(*from.max_connection_rate);
  if (from.max_declaration_rate) to->set_max_declaration_rate(*from.max_declaration_rate);
}

void ToWire(const Vhost& from, wire::Vhost* to) {
  to->set_name(from.name);
  to->set_description(from.description);
  for (const std::string& tag : from.tags) to->add_tags(tag);
  to->set_default_queue_type(from.default_queue_type);
  to->set_tracing(from.tracing);
  to->set_protected_from_deletion(from.protected_from_deletion);
  ToWire(from.limits, to->mutable_limits());
}

void ToWire(const PasswordHash& from, wire::PasswordHash* to) {
  to->set_algorithm(static_cast<wire::HashAlgorithm>(from.algorithm));
  to->set_bytes(from.bytes);
}

void ToWire(const UserLimits& from, wire::UserLimits* to) {
  if (from.max_connections) to->set_max_connections(*from.max_connections);
  if (from.max_channels) to->set_max_channels(*from.max_channels);
}

void ToWire(const User& from, wire::User* to) {
  to->set_name(from.name);
  ToWire(from.password, to->mutable_password());
  for (const std::string& tag : from.tags) to->add_tags(tag);
  ToWire(from.limits, to->mutable_limits());
}

void ToWire(const Permission& from, wire::Permission* to) {
  to->set_user(from.user);
  to->set_vhost(from.vhost);
  to->set_configure(from.configure);
  to->set_write(from.write);
  to->set_read(from.read);
}

void ToWire(const TopicPermission& from, wire::TopicPermission* to) {
  to->set_user(from.user);
  to->set_vhost(from.vhost);
  to->set_exchange(from.exchange);
  to->set_write(from.write);
  to->set_read(from.read);
}

void ToWire(const Policy& from, wire::Policy* to) {
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_pattern(from.pattern);
  to->set_apply_to(static_cast<wire::ApplyTo>(from.apply_to));
  to->set_priority(from.priority);
  to->set_definition(Bytes(from.definition));
  to->set_has_new_reach(!from.has_old_reach && HasTwoReaches(from.definition));
}

void ToWire(const Parameter& from, wire::Parameter* to) {
  to->set_vhost(from.vhost);
  to->set_component(from.component);
  to->set_name(from.name);
  to->set_value_json(from.value_json);
  to->set_user(from.user);
}

void ToWire(const GlobalParameter& from, wire::GlobalParameter* to) {
  to->set_name(from.name);
  to->set_value_json(from.value_json);
}

void ToWire(const ClusterSettings& from, wire::ClusterSettings* to) {
  if (from.consumer_timeout) to->set_consumer_timeout_us(*from.consumer_timeout);
  to->set_consumer_disconnected_timeout_us(from.consumer_disconnected_timeout);
  if (from.queues_max) to->set_queues_max(*from.queues_max);
  if (from.exchanges_max) to->set_exchanges_max(*from.exchanges_max);
  if (from.protocol > 1) to->set_protocol(from.protocol);
}

void ToWire(const StreamAddresses& from, wire::StreamAddresses* to) {
  to->set_host(from.plain.host);
  to->set_port(from.plain.port);
  to->set_tls_host(from.tls.host);
  to->set_tls_port(from.tls.port);
}

void ToWire(const MemberRecord& from, wire::Member* to) {
  to->set_node(from.node.value());
  to->set_name(from.name);
  to->set_address(from.address);
  to->set_zone(from.zone);
  to->set_drained(from.drained);
  to->set_low_on_memory(from.low_on_memory);
  to->set_low_on_disk(from.low_on_disk);
  if (from.disk_room) to->set_disk_room(*from.disk_room);
  if (from.stream_addresses != StreamAddresses()) {
    ToWire(from.stream_addresses, to->mutable_stream_addresses());
  }
}

void ToWire(const Tombstone& from, wire::Tombstone* to) {
  to->set_group(from.group.value());
  for (const NodeId member : from.members) to->add_members(member.value());
  to->set_in_memory(from.durability == Durability::kInMemory);
}

// ---- Decoding ---------------------------------------------------------------------------------

void WireReader::Fail(absl::Status status) {
  if (status_.ok()) status_ = std::move(status);
}

amqp::Table WireReader::Table(const std::string& bytes) {
  absl::StatusOr<amqp::Table> table = amqp::TableView(bytes).Decode();
  if (table.ok()) return *std::move(table);
  Fail(table.status());
  return {};
}

QueueType WireReader::Type(wire::QueueType type) {
  if (type == wire::QUEUE_TYPE_CLASSIC) return QueueType::kClassic;
  if (type == wire::QUEUE_TYPE_STREAM) return QueueType::kStream;
  if (type != wire::QUEUE_TYPE_QUORUM) {
    Fail(absl::UnimplementedError(absl::StrCat("queue type ", int{type})));
  }
  return QueueType::kQuorum;
}

PolicyKind WireReader::Kind(wire::PolicyKind kind) {
  if (kind == wire::POLICY_KIND_USER) return PolicyKind::kUser;
  if (kind != wire::POLICY_KIND_OPERATOR) {
    Fail(absl::UnimplementedError(absl::StrCat("policy kind ", int{kind})));
  }
  return PolicyKind::kOperator;
}

ExclusiveOwner WireReader::Owner(const wire::Owner& from) {
  return {.node = NodeId(from.node()),
          .incarnation = Incarnation(from.incarnation()),
          .connection = from.connection()};
}

Queue WireReader::Read(const wire::Queue& from) {
  Queue queue;
  queue.vhost = from.vhost();
  queue.name = from.name();
  queue.group = GroupId(from.group());
  queue.type = Type(from.type());
  queue.durable = from.durable();
  queue.auto_delete = from.auto_delete();
  if (from.has_owner()) queue.owner = Owner(from.owner());
  queue.arguments = Table(from.arguments());
  queue.members = Ids<NodeId>(from.members());
  queue.born = Incarnation(from.born());
  queue.user = from.user();
  queue.chosen_group_size = from.chosen_group_size();
  queue.has_moved = from.has_moved();
  queue.uses_disk = from.uses_disk();
  if (from.has_copy_of()) queue.copy_of = Read(from.copy_of());
  if (from.has_set_aside()) queue.set_aside = Read(from.set_aside());
  if (from.has_kept()) queue.kept = KeptQueue{from.kept().epoch(), from.kept().succession()};
  return queue;
}

CopyOf WireReader::Read(const wire::CopyOf& from) {
  return {.source = GroupId(from.source()), .origin = from.origin()};
}

Exchange WireReader::Read(const wire::Exchange& from) {
  return {.vhost = from.vhost(),
          .name = from.name(),
          .type = from.type(),
          .durable = from.durable(),
          .auto_delete = from.auto_delete(),
          .internal = from.internal(),
          .arguments = Table(from.arguments()),
          .policy = {},
          .alternate = {},
          .user = from.user()};
}

Binding WireReader::Read(const wire::Binding& from) {
  if (from.kind() != wire::DESTINATION_KIND_QUEUE &&
      from.kind() != wire::DESTINATION_KIND_EXCHANGE) {
    Fail(absl::UnimplementedError(absl::StrCat("destination kind ", int{from.kind()})));
  }
  return {.vhost = from.vhost(),
          .source = from.source(),
          .kind = static_cast<DestinationKind>(from.kind()),
          .destination = from.destination(),
          .key = from.key(),
          .arguments = Table(from.arguments())};
}

VhostLimits WireReader::Read(const wire::VhostLimits& from) {
  VhostLimits limits;
  if (from.has_max_connections()) limits.max_connections = from.max_connections();
  if (from.has_max_queues()) limits.max_queues = from.max_queues();
  if (from.has_max_stored_bytes()) limits.max_stored_bytes = from.max_stored_bytes();
  if (from.has_max_definition_bytes()) limits.max_definition_bytes = from.max_definition_bytes();
  if (from.has_max_memory_bytes()) limits.max_memory_bytes = from.max_memory_bytes();
  if (from.has_max_message_rate()) limits.max_message_rate = from.max_message_rate();
  if (from.has_max_byte_rate()) limits.max_byte_rate = from.max_byte_rate();
  if (from.has_max_connection_rate()) limits.max_connection_rate = from.max_connection_rate();
  if (from.has_max_declaration_rate()) limits.max_declaration_rate = from.max_declaration_rate();
  return limits;
}

Vhost WireReader::Read(const wire::Vhost& from) {
  return {.name = from.name(),
          .description = from.description(),
          .tags = Strings(from.tags()),
          .default_queue_type = from.default_queue_type(),
          .tracing = from.tracing(),
          .protected_from_deletion = from.protected_from_deletion(),
          .limits = Read(from.limits())};
}

PasswordHash WireReader::Read(const wire::PasswordHash& from) {
  if (from.algorithm() < wire::HASH_ALGORITHM_SHA256 ||
      from.algorithm() > wire::HASH_ALGORITHM_MD5) {
    Fail(absl::UnimplementedError(absl::StrCat("hash algorithm ", int{from.algorithm()})));
  }
  return {.algorithm = static_cast<HashAlgorithm>(from.algorithm()), .bytes = from.bytes()};
}

UserLimits WireReader::Read(const wire::UserLimits& from) {
  UserLimits limits;
  if (from.has_max_connections()) limits.max_connections = from.max_connections();
  if (from.has_max_channels()) limits.max_channels = from.max_channels();
  return limits;
}

User WireReader::Read(const wire::User& from) {
  return {.name = from.name(),
          .password = Read(from.password()),
          .tags = Strings(from.tags()),
          .limits = Read(from.limits())};
}

Permission WireReader::Read(const wire::Permission& from) {
  return {.user = from.user(),
          .vhost = from.vhost(),
          .configure = from.configure(),
          .write = from.write(),
          .read = from.read()};
}

TopicPermission WireReader::Read(const wire::TopicPermission& from) {
  return {.user = from.user(),
          .vhost = from.vhost(),
          .exchange = from.exchange(),
          .write = from.write(),
          .read = from.read()};
}

Policy WireReader::Read(const wire::Policy& from) {
  if (from.apply_to() < wire::APPLY_TO_ALL || from.apply_to() > wire::APPLY_TO_EXCHANGES) {
    Fail(absl::UnimplementedError(absl::StrCat("apply-to ", int{from.apply_to()})));
  }
  Policy policy = {.vhost = from.vhost(),
                   .name = from.name(),
                   .pattern = from.pattern(),
                   .apply_to = static_cast<ApplyTo>(from.apply_to()),
                   .priority = from.priority(),
                   .definition = Table(from.definition())};
  policy.has_old_reach = !from.has_new_reach() && HasTwoReaches(policy.definition);
  return policy;
}

Parameter WireReader::Read(const wire::Parameter& from) {
  return {.vhost = from.vhost(),
          .component = from.component(),
          .name = from.name(),
          .value_json = from.value_json(),
          .user = from.user()};
}

GlobalParameter WireReader::Read(const wire::GlobalParameter& from) {
  return {.name = from.name(), .value_json = from.value_json()};
}

ClusterSettings WireReader::Read(const wire::ClusterSettings& from) {
  ClusterSettings settings;
  settings.consumer_timeout.reset();
  if (from.has_consumer_timeout_us()) settings.consumer_timeout = from.consumer_timeout_us();
  settings.consumer_disconnected_timeout = from.consumer_disconnected_timeout_us();
  if (from.has_queues_max()) settings.queues_max = from.queues_max();
  if (from.has_exchanges_max()) settings.exchanges_max = from.exchanges_max();
  if (from.protocol() > 1) settings.protocol = from.protocol();
  return settings;
}

StreamAddresses WireReader::Read(const wire::StreamAddresses& from) {
  return {.plain = {.host = from.host(), .port = static_cast<uint16_t>(from.port())},
          .tls = {.host = from.tls_host(), .port = static_cast<uint16_t>(from.tls_port())}};
}

MemberRecord WireReader::Read(const wire::Member& from) {
  return {.node = NodeId(from.node()),
          .name = from.name(),
          .address = from.address(),
          .zone = from.zone(),
          .drained = from.drained(),
          .low_on_memory = from.low_on_memory(),
          .low_on_disk = from.low_on_disk(),
          .stream_addresses = Read(from.stream_addresses()),
          .disk_room = from.has_disk_room() ? std::optional(from.disk_room()) : std::nullopt};
}

Tombstone WireReader::Read(const wire::Tombstone& from) {
  return {.group = GroupId(from.group()),
          .members = Ids<NodeId>(from.members()),
          .durability = from.in_memory() ? Durability::kInMemory : Durability::kOnDisk};
}

}  // namespace warren::cluster
