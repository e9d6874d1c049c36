#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/codec/record_codec.h"

namespace warren::cluster {
namespace {

constexpr size_t kCommandBytesMax = size_t{1} << 30;  // Below the limit of protobuf.

IfExists Existing(bool keep) { return keep ? IfExists::kKeep : IfExists::kCompare; }

DeclareQueue Read(const wire::DeclareQueue& from, WireReader* reader) {
  DeclareQueue command;
  command.vhost = from.vhost();
  command.name = from.name();
  command.durable = from.durable();
  command.auto_delete = from.auto_delete();
  if (from.has_exclusive()) command.exclusive = reader->Owner(from.exclusive());
  command.arguments = reader->Table(from.arguments());
  command.members = Ids<NodeId>(from.members());
  command.home_incarnation = Incarnation(from.home_incarnation());
  command.default_type = reader->Type(from.default_type());
  command.user = from.user();
  command.if_exists = Existing(from.keep_existing());
  command.group = GroupId(from.group());
  if (from.has_copy_of()) command.copy_of = WireReader::Read(from.copy_of());
  return command;
}

DeleteQueue Read(const wire::DeleteQueue& from) {
  const bool is_known = from.cause() <= static_cast<uint32_t>(DeletionCause::kNodeCutOff);
  return {.vhost = from.vhost(),
          .name = from.name(),
          .group = GroupId(from.group()),
          .cause = is_known ? static_cast<DeletionCause>(from.cause()) : DeletionCause::kRequest,
          .is_unavailable = from.is_unavailable(),
          .history = from.history()};
}

template <typename Message>
std::optional<std::string> ExpectedJson(const Message& from) {
  return from.has_expected_json() ? std::optional(from.expected_json()) : std::nullopt;
}

DeclareExchange Read(const wire::DeclareExchange& from, WireReader* reader) {
  return {.vhost = from.vhost(),
          .name = from.name(),
          .type = from.type(),
          .durable = from.durable(),
          .auto_delete = from.auto_delete(),
          .internal = from.internal(),
          .arguments = reader->Table(from.arguments()),
          .user = from.user(),
          .if_exists = Existing(from.keep_existing())};
}

PutVhost Read(const wire::PutVhost& from) {
  PutVhost command;
  command.name = from.name();
  if (from.has_description()) command.description = from.description();
  if (from.has_tags()) command.tags = Strings(from.tags().tags());
  if (from.has_default_queue_type()) command.default_queue_type = from.default_queue_type();
  if (from.has_tracing()) command.tracing = from.tracing();
  if (from.has_protected_from_deletion()) {
    command.protected_from_deletion = from.protected_from_deletion();
  }
  command.must_exist = from.must_exist();
  return command;
}

PutUser Read(const wire::PutUser& from, WireReader* reader) {
  PutUser command;
  command.name = from.name();
  if (from.has_password()) command.password = reader->Read(from.password());
  if (from.has_tags()) command.tags = Strings(from.tags().tags());
  if (from.has_limits()) command.limits = reader->Read(from.limits());
  if (from.must_exist()) command.presence = Presence::kMustExist;
  if (from.must_be_new()) command.presence = Presence::kMustBeNew;
  return command;
}

ClearTopicPermission Read(const wire::ClearTopicPermission& from) {
  ClearTopicPermission command{.user = from.user(), .vhost = from.vhost(), .exchange = {}};
  if (from.has_exchange()) command.exchange = from.exchange();
  return command;
}

RemoveMember Read(const wire::RemoveMember& from) {
  RemoveMember command{.node = NodeId(from.node())};
  if (from.has_successor()) command.successor = WireReader::Read(from.successor());
  return command;
}

MarkMember Read(const wire::MarkMember& from) {
  MarkMember command{.node = NodeId(from.node())};
  if (from.has_drained()) command.drained = from.drained();
  if (from.has_low_on_memory()) command.low_on_memory = from.low_on_memory();
  if (from.has_low_on_disk()) command.low_on_disk = from.low_on_disk();
  if (from.has_disk_room()) command.disk_room = from.disk_room();
  if (from.has_stream_addresses()) {
    command.stream_addresses = WireReader::Read(from.stream_addresses());
  }
  return command;
}

PlaceQueue Read(const wire::PlaceQueue& from) {
  PlaceQueue command{.group = GroupId(from.group()), .members = Ids<NodeId>(from.members())};
  if (from.has_chosen_group_size()) command.chosen_group_size = from.chosen_group_size();
  command.expected_members = Ids<NodeId>(from.expected_members());
  return command;
}

PutSetAside Read(const wire::PutSetAside& from, WireReader* reader) {
  PutSetAside put{GroupId(from.group()), reader->Read(from.set_aside())};
  if (from.has_returned()) put.returned = WireReader::Read(from.returned());
  return put;
}
ChangeQueueType Read(const wire::ChangeQueueType& from, WireReader* reader) {
  return {from.vhost(), from.name(), reader->Type(from.type()), GroupId(from.group())};
}
KeepAsCopy Read(const wire::KeepAsCopy& from) {
  return {GroupId(from.group()), GroupId(from.source()), from.succession()};
}

RecordCut Read(const wire::RecordCut& from) {
  return {.generation = from.generation(),
          .cut = from.has_cut() ? std::optional(WireReader::Read(from.cut())) : std::nullopt,
          .catalog = from.catalog()};
}

DropOwner Read(const wire::DropOwner& from) {
  DropOwner command{.node = NodeId(from.node()),
                    .incarnation = Incarnation(from.incarnation()),
                    .connection = {}};
  if (from.has_connection()) command.connection = from.connection();
  return command;
}

// NOLINTNEXTLINE(readability-function-size): one line per kind.
Step ReadStep(const wire::Command& from, WireReader* reader) {
  using Kind = wire::Command;
  switch (from.kind_case()) {
    case Kind::kDeclareQueue:
      return Read(from.declare_queue(), reader);
    case Kind::kDeleteQueue:
      return Read(from.delete_queue());
    case Kind::kDeclareExchange:
      return Read(from.declare_exchange(), reader);
    case Kind::kDeleteExchange:
      return DeleteExchange{.vhost = from.delete_exchange().vhost(),
                            .name = from.delete_exchange().name(),
                            .if_unused = from.delete_exchange().if_unused()};
    case Kind::kAddBinding:
      return AddBinding{reader->Read(from.add_binding())};
    case Kind::kRemoveBinding:
      return RemoveBinding{reader->Read(from.remove_binding())};
    case Kind::kPutVhost:
      return Read(from.put_vhost());
    case Kind::kDeleteVhost:
      return DeleteVhost{from.delete_vhost().name()};
    case Kind::kSetVhostLimits:
      return SetVhostLimits{.vhost = from.set_vhost_limits().vhost(),
                            .limits = reader->Read(from.set_vhost_limits().limits()),
                            .only = Strings(from.set_vhost_limits().only())};
    case Kind::kPutUser:
      return Read(from.put_user(), reader);
    case Kind::kDeleteUser:
      return DeleteUser{from.delete_user().name()};
    case Kind::kSetUserLimits:
      return SetUserLimits{.user = from.set_user_limits().user(),
                           .limits = reader->Read(from.set_user_limits().limits()),
                           .only = Strings(from.set_user_limits().only())};
    case Kind::kPutPermission:
      return PutPermission{reader->Read(from.put_permission())};
    case Kind::kClearPermission:
      return ClearPermission{.user = from.clear_permission().user(),
                             .vhost = from.clear_permission().vhost()};
    case Kind::kPutTopicPermission:
      return PutTopicPermission{reader->Read(from.put_topic_permission())};
    case Kind::kClearTopicPermission:
      return Read(from.clear_topic_permission());
    case Kind::kPutPolicy:
      return PutPolicy{.kind = reader->Kind(from.put_policy().kind()),
                       .policy = reader->Read(from.put_policy().policy())};
    case Kind::kDeletePolicy:
      return DeletePolicy{.kind = reader->Kind(from.delete_policy().kind()),
                          .vhost = from.delete_policy().vhost(),
                          .name = from.delete_policy().name()};
    case Kind::kPutParameter:
      return PutParameter{reader->Read(from.put_parameter()), ExpectedJson(from.put_parameter())};
    case Kind::kDeleteParameter:
      return DeleteParameter{.vhost = from.delete_parameter().vhost(),
                             .component = from.delete_parameter().component(),
                             .name = from.delete_parameter().name(),
                             .expected_json = ExpectedJson(from.delete_parameter())};
    case Kind::kPutGlobalParameter:
      return PutGlobalParameter{reader->Read(from.put_global_parameter())};
    case Kind::kDeleteGlobalParameter:
      return DeleteGlobalParameter{from.delete_global_parameter().name()};
    case Kind::kSetClusterSettings:
      return SetClusterSettings{reader->Read(from.set_cluster_settings())};
    case Kind::kForgetGroups:
      return ForgetGroups{Ids<GroupId>(from.forget_groups().groups())};
    case Kind::kDropOwner:
      return Read(from.drop_owner());
    case Kind::kPutMember:
      return PutMember{WireReader::Read(from.put_member())};
    case Kind::kRemoveMember:
      return Read(from.remove_member());
    case Kind::kPlaceQueue:
      return Read(from.place_queue());
    case Kind::kMarkMember:
      return Read(from.mark_member());
    case Kind::kChangeQueueType:
      return Read(from.change_queue_type(), reader);
    case Kind::kPutSite:
      return PutSite{reader->Read(from.put_site())};
    case Kind::kRecordCut:
      return Read(from.record_cut());
    case Kind::kMarkTakenOver:
      return MarkTakenOver{Ids<GroupId>(from.mark_taken_over().groups())};
    case Kind::kKeepAsCopy:
      return Read(from.keep_as_copy());
    case Kind::kPutSetAside:
      return Read(from.put_set_aside(), reader);
    case Kind::kBatch:
      reader->Fail(absl::InvalidArgumentError("a batch within a batch"));
      return Step();
    case Kind::KIND_NOT_SET:
      break;
  }
  reader->Fail(absl::UnimplementedError("a command of a later version"));
  return Step();
}

Command ReadCommand(const wire::Command& from, WireReader* reader) {
  if (!from.has_batch()) return ToCommand(ReadStep(from, reader));
  Batch batch;
  batch.steps.reserve(static_cast<size_t>(from.batch().steps_size()));
  for (const wire::Command& step : from.batch().steps()) {
    batch.steps.push_back(ReadStep(step, reader));
  }
  return batch;
}

}  // namespace

absl::StatusOr<Command> DecodeCommand(std::string_view bytes, std::string* acting_user,
                                      std::optional<uint64_t>* default_quota) {
  if (bytes.empty()) return absl::InvalidArgumentError("catalog command: empty");
  if (bytes.front() != kCommandVersion) {
    return absl::UnimplementedError(absl::StrCat("catalog command of version ", int{bytes.front()},
                                                 ", this program supports ", int{kCommandVersion}));
  }
  bytes.remove_prefix(1);
  wire::Command message;
  if (bytes.size() > kCommandBytesMax ||
      !message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::InvalidArgumentError("catalog command: invalid protobuf data");
  }
  WireReader reader;
  Command command = ReadCommand(message, &reader);
  if (!reader.status().ok()) return reader.status();
  if (acting_user != nullptr) *acting_user = message.acting_user();
  if (default_quota != nullptr && message.has_default_definition_bytes())
    *default_quota = message.default_definition_bytes();
  return command;
}

}  // namespace warren::cluster
