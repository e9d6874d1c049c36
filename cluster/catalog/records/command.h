// Commands of the catalog. Logs contain commands of older versions, which lack new fields. So the
// default of a new field must preserve the old behaviour (proto/catalog.proto).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "amqp/table.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

// How to declare a queue or exchange that already exists.
enum class IfExists : uint8_t {
  kCompare = 0,  // It must be equivalent to the declaration.
  // Keep the existing object unchanged. If it does not exist, create it regardless of limits and
  // reserved names. For importing definitions.
  kKeep = 1,
};

// A condition for changing a user. Callers cannot check it themselves, because another
// command may be executed between their check and their command.
enum class Presence : uint8_t { kAny = 0, kMustExist = 1, kMustBeNew = 2 };

struct DeclareQueue {
  std::string vhost;
  std::string name;
  bool durable = true;
  bool auto_delete = false;
  std::optional<ExclusiveOwner> exclusive;  // If set, the queue is exclusive to this connection.
  amqp::Table arguments;
  // The nodes on which to create the queue. A classic queue uses as many as its policy asks for.
  std::vector<NodeId> members;
  Incarnation home_incarnation;  // The current incarnation of members[0].
  // Used if neither the arguments nor the vhost specify a type.
  QueueType default_type = QueueType::kClassic;
  std::string user;
  IfExists if_exists = IfExists::kCompare;
  // The id of a queue that a node has created without the catalog: see ProvisionalGroup(). If none,
  // the next free id is assigned.
  GroupId group = {};
  std::optional<CopyOf> copy_of = {};  // Requires: kProtocolCopies.
  friend bool operator==(const DeclareQueue&, const DeclareQueue&) = default;
};

// Has no effect if the queue does not exist, or if `group` is set and the name belongs to another
// queue.
struct DeleteQueue {
  std::string vhost;
  std::string name;
  GroupId group;  // If none, the queue with this name.
  DeletionCause cause = DeletionCause::kRequest;
  // Its group has not answered, so its messages may have been lost before; see
  // State::lost_groups(). Requires: kProtocolUpgradingMachines.
  bool is_unavailable = false;
  std::string history{};  // See State::LastHistoryOf(). Requires: kProtocolMirroredQueues.
  friend bool operator==(const DeleteQueue&, const DeleteQueue&) = default;
};

// Turns a classic queue into a quorum queue or back; see queue_type_change.h. The queue keeps its
// group. Requires: kProtocolMirroredQueues.
struct ChangeQueueType {
  std::string vhost;
  std::string name;
  QueueType type = QueueType::kQuorum;
  GroupId group = {};  // If set, the command is refused if the name belongs to another queue.
  friend bool operator==(const ChangeQueueType&, const ChangeQueueType&) = default;
};

struct DeclareExchange {
  std::string vhost;
  std::string name;
  std::string type = "direct";
  bool durable = true;
  bool auto_delete = false;
  bool internal = false;
  amqp::Table arguments;
  std::string user;
  IfExists if_exists = IfExists::kCompare;
  friend bool operator==(const DeclareExchange&, const DeclareExchange&) = default;
};

struct DeleteExchange {
  std::string vhost;
  std::string name;
  bool if_unused = false;
  friend bool operator==(const DeleteExchange&, const DeleteExchange&) = default;
};

struct AddBinding {
  Binding binding;
  friend bool operator==(const AddBinding&, const AddBinding&) = default;
};
struct RemoveBinding {
  Binding binding;
  friend bool operator==(const RemoveBinding&, const RemoveBinding&) = default;
};

// Creates or updates a vhost. Unset fields are not changed.
struct PutVhost {
  std::string name;
  std::optional<std::string> description;
  std::optional<std::vector<std::string>> tags;
  std::optional<std::string> default_queue_type;
  std::optional<bool> tracing;
  std::optional<bool> protected_from_deletion;
  bool must_exist = false;
  friend bool operator==(const PutVhost&, const PutVhost&) = default;
};
// Also deletes everything in the vhost.
struct DeleteVhost {
  std::string name;
  friend bool operator==(const DeleteVhost&, const DeleteVhost&) = default;
};
struct SetVhostLimits {
  std::string vhost;
  VhostLimits limits;
  std::vector<std::string> only = {};  // The names of the limits to change. Empty: all.
  friend bool operator==(const SetVhostLimits&, const SetVhostLimits&) = default;
};

// Creates or updates a user. Unset fields are not changed. A new user without a password cannot log
// in with one.
struct PutUser {
  std::string name;
  std::optional<PasswordHash> password;
  std::optional<std::vector<std::string>> tags;
  std::optional<UserLimits> limits;
  Presence presence = Presence::kAny;
  friend bool operator==(const PutUser&, const PutUser&) = default;
};
struct DeleteUser {
  std::string name;
  friend bool operator==(const DeleteUser&, const DeleteUser&) = default;
};
struct SetUserLimits {
  std::string user;
  UserLimits limits;
  std::vector<std::string> only = {};  // The names of the limits to change. Empty: all.
  friend bool operator==(const SetUserLimits&, const SetUserLimits&) = default;
};

struct PutPermission {
  Permission permission;
  friend bool operator==(const PutPermission&, const PutPermission&) = default;
};
struct ClearPermission {
  std::string user;
  std::string vhost;
  friend bool operator==(const ClearPermission&, const ClearPermission&) = default;
};
struct PutTopicPermission {
  TopicPermission permission;
  friend bool operator==(const PutTopicPermission&, const PutTopicPermission&) = default;
};
struct ClearTopicPermission {
  std::string user;
  std::string vhost;
  std::optional<std::string> exchange;  // If unset, for all exchanges.
  friend bool operator==(const ClearTopicPermission&, const ClearTopicPermission&) = default;
};

struct PutPolicy {
  PolicyKind kind = PolicyKind::kUser;
  Policy policy;
  friend bool operator==(const PutPolicy&, const PutPolicy&) = default;
};
struct DeletePolicy {
  PolicyKind kind = PolicyKind::kUser;
  std::string vhost;
  std::string name;
  friend bool operator==(const DeletePolicy&, const DeletePolicy&) = default;
};

struct PutParameter {
  Parameter parameter;
  // If set, the command is refused unless the parameter has this value, or already the new one.
  std::optional<std::string> expected_json = {};
  friend bool operator==(const PutParameter&, const PutParameter&) = default;
};
struct DeleteParameter {
  std::string vhost;
  std::string component;
  std::string name;
  std::optional<std::string> expected_json = {};  // If set, the parameter must have this value.
  friend bool operator==(const DeleteParameter&, const DeleteParameter&) = default;
};
struct PutGlobalParameter {
  GlobalParameter parameter;
  friend bool operator==(const PutGlobalParameter&, const PutGlobalParameter&) = default;
};
struct DeleteGlobalParameter {
  std::string name;
  friend bool operator==(const DeleteGlobalParameter&, const DeleteGlobalParameter&) = default;
};

// A command that raises the protocol changes no other setting, because these may be out of date.
struct SetClusterSettings {
  ClusterSettings settings;
  friend bool operator==(const SetClusterSettings&, const SetClusterSettings&) = default;
};

// All members have deleted the data of these queues, so their tombstones can be removed.
struct ForgetGroups {
  std::vector<GroupId> groups;
  friend bool operator==(const ForgetGroups&, const ForgetGroups&) = default;
};

// Deletes the exclusive queues of a closed connection. Without `connection`, deletes what a
// restarted node has lost: the queues that were in its memory, and the exclusive queues of its
// clients. `incarnation` is then the node's new one.
struct DropOwner {
  NodeId node;
  Incarnation incarnation;
  std::optional<uint64_t> connection;
  friend bool operator==(const DropOwner&, const DropOwner&) = default;
};

// Adds a node or changes its record.
struct PutMember {
  MemberRecord member;
  friend bool operator==(const PutMember&, const PutMember&) = default;
};
// Updates the state of a node. Unset fields are not changed.
struct MarkMember {
  NodeId node;
  std::optional<bool> drained = {};
  std::optional<bool> low_on_memory = {};
  std::optional<bool> low_on_disk = {};
  std::optional<StreamAddresses> stream_addresses = {};  // Requires: kProtocolStreams.
  std::optional<uint64_t> disk_room = {};                // Requires: kProtocolMirroredQueues.
  friend bool operator==(const MarkMember&, const MarkMember&) = default;
};
// Removes a node from the cluster, and the queues that existed only on it.
struct RemoveMember {
  NodeId node;
  // A node without data that takes the place of the removed one, in the same step. The durable
  // queues that existed only on the removed node are created on it, empty and with their bindings.
  std::optional<MemberRecord> successor = {};
  friend bool operator==(const RemoveMember&, const RemoveMember&) = default;
};
// Sets the members of a queue. Refused unless Queue::is_movable().
struct PlaceQueue {
  GroupId group;
  std::vector<NodeId> members;
  // Set if an operator has chosen the number of members; see Queue::chosen_group_size.
  std::optional<uint32_t> chosen_group_size = {};
  // If not empty, the command is refused unless the queue has these members, or already the new
  // ones.
  std::vector<NodeId> expected_members = {};
  friend bool operator==(const PlaceQueue&, const PlaceQueue&) = default;
};

// The next three require kProtocolCopies.

// Refused unless the version is the next one, or the record is already equal.
struct PutSite {
  Site site;
  friend bool operator==(const PutSite&, const PutSite&) = default;
};
// Refused unless the cluster is a standby in this generation. While a cluster serves no clients,
// only batches that begin with this command can change its definitions.
struct RecordCut {
  uint64_t generation = 0;
  std::optional<SiteCut> cut = {};
  // If not empty: the end of the History of the active site's catalog, encoded. That catalog has
  // declared the sources of all copies.
  std::string catalog = {};
  friend bool operator==(const RecordCut&, const RecordCut&) = default;
};
// These copies have become queues.
struct MarkTakenOver {
  std::vector<GroupId> groups;
  friend bool operator==(const MarkTakenOver&, const MarkTakenOver&) = default;
};
// Makes a durable queue of a standby the copy of another one. Requires: kProtocolUpgradingMachines.
struct KeepAsCopy {
  GroupId group;
  GroupId source;
  std::string succession = {};  // See KeptQueue.
  friend bool operator==(const KeepAsCopy&, const KeepAsCopy&) = default;
};
// Moves a copy to kSetAsideVhost, without its bindings, or changes the record of one that is there.
// Requires: kProtocolUpgradingMachines.
struct PutSetAside {
  GroupId group;
  SetAside set_aside;
  // If set, the command only puts this into Site::returned. Requires: kProtocolMirroredQueues.
  std::optional<ReturnedLog> returned{};
  friend bool operator==(const PutSetAside&, const PutSetAside&) = default;
};

template <typename... More>
using OneOfCommands =
    std::variant<DeclareQueue, DeleteQueue, DeclareExchange, DeleteExchange, AddBinding,
                 RemoveBinding, PutVhost, DeleteVhost, SetVhostLimits, PutUser, DeleteUser,
                 SetUserLimits, PutPermission, ClearPermission, PutTopicPermission,
                 ClearTopicPermission, PutPolicy, DeletePolicy, PutParameter, DeleteParameter,
                 PutGlobalParameter, DeleteGlobalParameter, SetClusterSettings, ForgetGroups,
                 DropOwner, PutMember, RemoveMember, PlaceQueue, MarkMember, PutSite, RecordCut,
                 MarkTakenOver, PutSetAside, KeepAsCopy, ChangeQueueType, More...>;

using Step = OneOfCommands<>;

// Executes the steps in order. If one is refused, none has an effect.
struct Batch {
  std::vector<Step> steps;
  friend bool operator==(const Batch&, const Batch&) = default;
};

using Command = OneOfCommands<Batch>;

Command ToCommand(Step step);

}  // namespace warren::cluster
