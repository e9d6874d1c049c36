#include <string>
#include <string_view>
#include <variant>

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/codec/record_codec.h"

namespace warren::cluster {
namespace {

void Write(const DeclareQueue& from, wire::Command* command) {
  wire::DeclareQueue* to = command->mutable_declare_queue();
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_durable(from.durable);
  to->set_auto_delete(from.auto_delete);
  if (from.exclusive) ToWire(*from.exclusive, to->mutable_exclusive());
  to->set_arguments(amqp::EncodeTable(from.arguments));
  for (const NodeId member : from.members) to->add_members(member.value());
  to->set_home_incarnation(from.home_incarnation.value());
  to->set_default_type(ToWire(from.default_type));
  to->set_user(from.user);
  to->set_keep_existing(from.if_exists == IfExists::kKeep);
  to->set_group(from.group.value());
  if (from.copy_of) ToWire(*from.copy_of, to->mutable_copy_of());
}

void Write(const ChangeQueueType& from, wire::Command* command) {
  wire::ChangeQueueType* to = command->mutable_change_queue_type();
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_type(ToWire(from.type));
  to->set_group(from.group.value());
}
void Write(const DeleteQueue& from, wire::Command* command) {
  wire::DeleteQueue* to = command->mutable_delete_queue();
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_group(from.group.value());
  to->set_cause(static_cast<uint32_t>(from.cause));
  to->set_is_unavailable(from.is_unavailable);
  to->set_history(from.history);
}

void Write(const DeclareExchange& from, wire::Command* command) {
  wire::DeclareExchange* to = command->mutable_declare_exchange();
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_type(from.type);
  to->set_durable(from.durable);
  to->set_auto_delete(from.auto_delete);
  to->set_internal(from.internal);
  to->set_arguments(amqp::EncodeTable(from.arguments));
  to->set_user(from.user);
  to->set_keep_existing(from.if_exists == IfExists::kKeep);
}

void Write(const DeleteExchange& from, wire::Command* command) {
  wire::DeleteExchange* to = command->mutable_delete_exchange();
  to->set_vhost(from.vhost);
  to->set_name(from.name);
  to->set_if_unused(from.if_unused);
}

void Write(const AddBinding& from, wire::Command* to) {
  ToWire(from.binding, to->mutable_add_binding());
}
void Write(const RemoveBinding& from, wire::Command* to) {
  ToWire(from.binding, to->mutable_remove_binding());
}

void Write(const PutVhost& from, wire::Command* command) {
  wire::PutVhost* to = command->mutable_put_vhost();
  to->set_name(from.name);
  if (from.description) to->set_description(*from.description);
  if (from.tags) {
    to->mutable_tags();  // Creates the field even if the list is empty.
    for (const std::string& tag : *from.tags) to->mutable_tags()->add_tags(tag);
  }
  if (from.default_queue_type) to->set_default_queue_type(*from.default_queue_type);
  if (from.tracing) to->set_tracing(*from.tracing);
  if (from.protected_from_deletion) to->set_protected_from_deletion(*from.protected_from_deletion);
  to->set_must_exist(from.must_exist);
}

void Write(const DeleteVhost& from, wire::Command* to) {
  to->mutable_delete_vhost()->set_name(from.name);
}

void Write(const SetVhostLimits& from, wire::Command* to) {
  to->mutable_set_vhost_limits()->set_vhost(from.vhost);
  ToWire(from.limits, to->mutable_set_vhost_limits()->mutable_limits());
  for (const std::string& name : from.only) to->mutable_set_vhost_limits()->add_only(name);
}

void Write(const PutUser& from, wire::Command* command) {
  wire::PutUser* to = command->mutable_put_user();
  to->set_name(from.name);
  if (from.password) ToWire(*from.password, to->mutable_password());
  if (from.tags) {
    to->mutable_tags();
    for (const std::string& tag : *from.tags) to->mutable_tags()->add_tags(tag);
  }
  if (from.limits) ToWire(*from.limits, to->mutable_limits());
  to->set_must_exist(from.presence == Presence::kMustExist);
  to->set_must_be_new(from.presence == Presence::kMustBeNew);
}

void Write(const DeleteUser& from, wire::Command* to) {
  to->mutable_delete_user()->set_name(from.name);
}

void Write(const SetUserLimits& from, wire::Command* to) {
  to->mutable_set_user_limits()->set_user(from.user);
  ToWire(from.limits, to->mutable_set_user_limits()->mutable_limits());
  for (const std::string& name : from.only) to->mutable_set_user_limits()->add_only(name);
}

void Write(const PutPermission& from, wire::Command* to) {
  ToWire(from.permission, to->mutable_put_permission());
}
void Write(const ClearPermission& from, wire::Command* to) {
  to->mutable_clear_permission()->set_user(from.user);
  to->mutable_clear_permission()->set_vhost(from.vhost);
}
void Write(const PutTopicPermission& from, wire::Command* to) {
  ToWire(from.permission, to->mutable_put_topic_permission());
}
void Write(const ClearTopicPermission& from, wire::Command* command) {
  wire::ClearTopicPermission* to = command->mutable_clear_topic_permission();
  to->set_user(from.user);
  to->set_vhost(from.vhost);
  if (from.exchange) to->set_exchange(*from.exchange);
}

void Write(const PutPolicy& from, wire::Command* to) {
  to->mutable_put_policy()->set_kind(ToWire(from.kind));
  ToWire(from.policy, to->mutable_put_policy()->mutable_policy());
}
void Write(const DeletePolicy& from, wire::Command* command) {
  wire::DeletePolicy* to = command->mutable_delete_policy();
  to->set_kind(ToWire(from.kind));
  to->set_vhost(from.vhost);
  to->set_name(from.name);
}

void Write(const PutParameter& from, wire::Command* to) {
  ToWire(from.parameter, to->mutable_put_parameter());
  if (from.expected_json) to->mutable_put_parameter()->set_expected_json(*from.expected_json);
}
void Write(const DeleteParameter& from, wire::Command* command) {
  wire::DeleteParameter* to = command->mutable_delete_parameter();
  to->set_vhost(from.vhost);
  to->set_component(from.component);
  to->set_name(from.name);
  if (from.expected_json) to->set_expected_json(*from.expected_json);
}
void Write(const PutGlobalParameter& from, wire::Command* to) {
  ToWire(from.parameter, to->mutable_put_global_parameter());
}
void Write(const DeleteGlobalParameter& from, wire::Command* to) {
  to->mutable_delete_global_parameter()->set_name(from.name);
}

void Write(const SetClusterSettings& from, wire::Command* to) {
  ToWire(from.settings, to->mutable_set_cluster_settings());
}

void Write(const ForgetGroups& from, wire::Command* to) {
  to->mutable_forget_groups();
  for (const GroupId group : from.groups) to->mutable_forget_groups()->add_groups(group.value());
}

void Write(const DropOwner& from, wire::Command* command) {
  wire::DropOwner* to = command->mutable_drop_owner();
  to->set_node(from.node.value());
  to->set_incarnation(from.incarnation.value());
  if (from.connection) to->set_connection(*from.connection);
}

void Write(const PutMember& from, wire::Command* to) {
  ToWire(from.member, to->mutable_put_member());
}
void Write(const RemoveMember& from, wire::Command* to) {
  to->mutable_remove_member()->set_node(from.node.value());
  if (from.successor) ToWire(*from.successor, to->mutable_remove_member()->mutable_successor());
}
void Write(const MarkMember& from, wire::Command* command) {
  wire::MarkMember* to = command->mutable_mark_member();
  to->set_node(from.node.value());
  if (from.drained) to->set_drained(*from.drained);
  if (from.low_on_memory) to->set_low_on_memory(*from.low_on_memory);
  if (from.low_on_disk) to->set_low_on_disk(*from.low_on_disk);
  if (from.disk_room) to->set_disk_room(*from.disk_room);
  if (from.stream_addresses) ToWire(*from.stream_addresses, to->mutable_stream_addresses());
}
void Write(const PlaceQueue& from, wire::Command* command) {
  wire::PlaceQueue* to = command->mutable_place_queue();
  to->set_group(from.group.value());
  for (const NodeId member : from.members) to->add_members(member.value());
  if (from.chosen_group_size) to->set_chosen_group_size(*from.chosen_group_size);
  for (const NodeId member : from.expected_members) to->add_expected_members(member.value());
}

void Write(const PutSite& from, wire::Command* to) { ToWire(from.site, to->mutable_put_site()); }
void Write(const RecordCut& from, wire::Command* to) {
  to->mutable_record_cut()->set_generation(from.generation);
  if (from.cut) ToWire(*from.cut, to->mutable_record_cut()->mutable_cut());
  to->mutable_record_cut()->set_catalog(from.catalog);
}
void Write(const KeepAsCopy& from, wire::Command* to) {
  to->mutable_keep_as_copy()->set_group(from.group.value());
  to->mutable_keep_as_copy()->set_source(from.source.value());
  to->mutable_keep_as_copy()->set_succession(from.succession);
}
void Write(const PutSetAside& from, wire::Command* to) {
  to->mutable_put_set_aside()->set_group(from.group.value());
  ToWire(from.set_aside, to->mutable_put_set_aside()->mutable_set_aside());
  if (from.returned) ToWire(*from.returned, to->mutable_put_set_aside()->mutable_returned());
}
void Write(const MarkTakenOver& from, wire::Command* command) {
  wire::MarkTakenOver* to = command->mutable_mark_taken_over();
  for (const GroupId group : from.groups) to->add_groups(group.value());
}

void Write(const Batch& from, wire::Command* to) {
  to->mutable_batch();
  for (const Step& step : from.steps) {
    wire::Command* part = to->mutable_batch()->add_steps();
    std::visit([part](const auto& each) { Write(each, part); }, step);
  }
}

}  // namespace

std::string EncodeCommand(const Command& command, std::string_view acting_user,
                          std::optional<uint64_t> default_quota) {
  wire::Command message;
  if (!acting_user.empty()) message.set_acting_user(std::string(acting_user));
  if (default_quota) message.set_default_definition_bytes(*default_quota);
  std::visit([&message](const auto& each) { Write(each, &message); }, command);
  std::string bytes(1, kCommandVersion);
  message.AppendToString(&bytes);
  return bytes;
}

}  // namespace warren::cluster
