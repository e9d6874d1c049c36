#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/client_id.h"
#include "broker/messages/message.h"
#include "cluster/catalog/pattern.h"
#include "cluster/definitions/table_json.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/json.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

// Maximum size of a body that is shown, since it is only for display.
constexpr size_t kPayloadShownMax = size_t{64} << 10;

bool IsAsked(const api::Queue& row, const api::ListQueuesRequest& request,
             const std::string& self) {
  switch (request.which()) {
    case api::ListQueuesRequest::WHICH_ONLINE:
      return !row.leader().empty();
    case api::ListQueuesRequest::WHICH_OFFLINE:
      return row.leader().empty();
    case api::ListQueuesRequest::WHICH_LOCAL:
      return row.leader() == self;
    default:
      return true;
  }
}

void PutCounts(const queue::Counts& counts, api::Queue* row) {
  row->set_messages(counts.total());
  row->set_messages_ready(counts.ready);
  row->set_messages_unacknowledged(counts.leased);
  row->set_messages_persistent(counts.persistent);
  row->set_messages_delayed(counts.delayed + counts.retrying);
  row->set_message_bytes(counts.total_bytes());
  row->set_message_bytes_ready(counts.ready_bytes);
  row->set_message_bytes_unacknowledged(counts.leased_bytes);
  row->set_message_bytes_persistent(counts.persistent_bytes);
  row->set_consumers(counts.consumers);
}

std::string_view StateName(queue::MessageState state) {
  switch (state) {
    case queue::MessageState::kReady:
      return "ready";
    case queue::MessageState::kLeased:
      return "unacknowledged";
    case queue::MessageState::kRetrying:
      return "waits for a retry";
    case queue::MessageState::kDeadLetter:
      return "dead letter";
  }
  return "";
}

std::string_view RoleName(raft::Role role) {
  switch (role) {
    case raft::Role::kFollower:
      return "follower";
    case raft::Role::kPreCandidate:
      return "pre_vote";
    case raft::Role::kCandidate:
      return "candidate";
    case raft::Role::kLeader:
      return "leader";
  }
  return "";
}

std::string_view MembershipName(const raft::Membership& membership, cluster::NodeId node) {
  return membership.IsVoter(node) ? "voter" : "learner";
}

class QueueAdmin final : public api::QueueAdmin::Service {
 public:
  explicit QueueAdmin(const AdminContext* admin) : admin_(*admin) {}

  // Each node reports the queues that it leads. Queues without a leader are reported as down.
  grpc::Status ListQueues(ServerContext* call, const api::ListQueuesRequest* request,
                          grpc::ServerWriter<api::Queue>* writer) override {
    const auto pattern = cluster::Pattern::Compile(request->queue_pattern());
    if (!pattern.ok()) return ToGrpc(pattern.status());
    const MemberList member_list = admin_.LookAtNodes();
    std::vector<api::Queue> rows =
        admin_.RowsOfOthers<api::Queue>(*call, "QueueAdmin/ListQueues", *request);
    for (const broker::QueueRow& row : admin_.broker().ListQueues()) {
      if (!row.serves || row.queue->vhost != request->vhost()) continue;
      api::Queue& shown = rows.emplace_back(ToRow(*row.queue, member_list, admin_.facts().name));
      PutCounts(row.counts, &shown);
      if (row.queue->type != cluster::QueueType::kQuorum) continue;
      for (const cluster::NodeId node : row.stalled) {
        auto& online = *shown.mutable_online();
        online.erase(std::remove(online.begin(), online.end(), member_list.NameOf(node)),
                     online.end());
      }
      shown.set_missing_members(
          broker::MissingMembers(*row.queue, row.voters, member_list.nodes().size()));
    }
    if (!AdminContext::IsRelayed(*call)) {
      const grpc::Status missing = AddThoseThatAreDown(request->vhost(), member_list, &rows);
      if (!missing.ok()) return missing;
      std::erase_if(rows, [&](const api::Queue& row) {
        return !IsAsked(row, *request, admin_.facts().name) || !(*pattern)->Matches(row.name());
      });
      std::sort(rows.begin(), rows.end(),
                [](const auto& a, const auto& b) { return a.name() < b.name(); });
    }
    return WriteAll(writer, rows, [](const api::Queue& row) { return row; });
  }

  grpc::Status PurgeQueue(ServerContext* call, const api::PurgeQueueRequest* request,
                          api::MessagesGone* reply) override {
    broker::QueuePointer queue;
    grpc::Status found = admin_.FindQueue(request->vhost(), request->name(), &queue);
    if (!found.ok()) return found;
    return Count(*call, {.event = "queue.purged", .vhost = queue->vhost, .name = queue->name},
                 admin_.broker().PurgeQueue(queue), reply);
  }

  grpc::Status DeleteQueue(ServerContext* call, const api::DeleteQueueRequest* request,
                           api::MessagesGone* reply) override {
    broker::QueuePointer queue;
    grpc::Status found = admin_.FindQueue(request->vhost(), request->name(), &queue);
    if (!found.ok()) return found;
    return Count(*call, {.event = "queue.deleted", .vhost = queue->vhost, .name = queue->name},
                 admin_.broker().DeleteQueue(
                     queue, {.if_unused = request->if_unused(), .if_empty = request->if_empty()}),
                 reply);
  }

  grpc::Status PeekMessage(ServerContext*, const api::PeekMessageRequest* request,
                           api::PeekedMessage* reply) override {
    broker::QueuePointer queue;
    grpc::Status found = admin_.FindQueue(request->vhost(), request->queue(), &queue);
    if (!found.ok()) return found;
    if (request->position() == 0) {
      return {grpc::StatusCode::INVALID_ARGUMENT, "the position must be at least 1"};
    }
    const auto peeked = admin_.broker().PeekQueue(*queue, request->position() - 1);
    if (peeked.status().code() == absl::StatusCode::kNotFound) {
      return {grpc::StatusCode::NOT_FOUND,
              absl::StrCat("no message at position ", request->position())};
    }
    if (!peeked.ok()) return ToGrpc(peeked.status());
    return ToGrpc(Describe(*peeked, reply));
  }

  // Returns the members according to the leader, or according to this node's replica if there is no
  // leader.
  grpc::Status ListMembers(ServerContext* call, const api::ListMembersRequest* request,
                           grpc::ServerWriter<api::QueueMember>* writer) override {
    broker::QueuePointer queue;
    grpc::Status found = admin_.FindQueue(request->vhost(), request->queue(), &queue);
    if (!found.ok()) return found;
    if (queue->type != cluster::QueueType::kQuorum) {
      return {grpc::StatusCode::INVALID_ARGUMENT,
              absl::StrCat("queue '", queue->name, "' is not a quorum queue")};
    }
    const auto view = admin_.broker().LookAtGroup(queue->group);
    std::vector<api::QueueMember> rows;
    if (view && view->core) rows = Members(*view->core);
    if (!view || !view->leads) {
      admin_.AskOthers(*call, "QueueAdmin/ListMembers", *request,
                       [&rows](const PeerAdminClients::Answer& answer) {
                         return !TakeIfOfLeader(answer.messages, &rows);
                       });
    }
    if (rows.empty()) {
      return {grpc::StatusCode::UNAVAILABLE,
              absl::StrCat("no member of queue '", queue->name, "' answers")};
    }
    return WriteAll(writer, rows, [](const auto& row) { return row; });
  }

 private:
  api::Queue ToRow(const cluster::Queue& queue, const MemberList& member_list,
                   const std::string& leader) const {
    api::Queue row;
    row.set_name(queue.name);
    row.set_vhost(queue.vhost);
    row.set_type(std::string(cluster::QueueTypeName(queue.type)));
    row.set_durable(queue.durable);
    row.set_auto_delete(queue.auto_delete);
    row.set_exclusive(queue.owner.has_value());
    WriteTable(queue.arguments.Unpack(), row.mutable_arguments());
    row.set_policy(queue.policy);
    row.set_operator_policy(queue.operator_policy);
    const std::shared_ptr<const broker::Topology> topology = admin_.broker().topology();
    if (const broker::VhostView* const vhost = topology->FindVhost(queue.vhost)) {
      WriteTable(vhost->EffectivePolicy(queue), row.mutable_effective_policy_definition());
    }
    if (queue.owner) {
      row.set_owner_pid(
          broker::ConnectionPid(member_list.NameOf(queue.owner->node), queue.owner->connection));
    }
    row.set_state(leader.empty() ? "down" : "running");
    row.set_leader(leader);
    row.set_pid(broker::ConnectionPid(
        leader.empty() ? member_list.NameOf(queue.members.front()) : leader, queue.group.value()));
    for (const cluster::NodeId member : queue.members) {
      row.add_members(member_list.NameOf(member));
      if (member_list.IsUp(member)) row.add_online(member_list.NameOf(member));
    }
    return row;
  }

  grpc::Status AddThoseThatAreDown(const std::string& vhost, const MemberList& member_list,
                                   std::vector<api::Queue>* rows) const {
    absl::flat_hash_set<std::string> known;
    for (const api::Queue& row : *rows) known.insert(row.name());
    std::vector<broker::QueuePointer> down;
    const grpc::Status looked =
        admin_.LookAtVhost(vhost, [&](const cluster::VhostContent& content) {
          for (const auto& [name, queue] : content.queues) {
            if (!known.contains(name)) down.push_back(queue);
          }
        });
    for (const broker::QueuePointer& queue : down) rows->push_back(ToRow(*queue, member_list, ""));
    return looked;
  }

  static bool TakeIfOfLeader(const std::vector<std::string>& messages,
                             std::vector<api::QueueMember>* rows) {
    std::vector<api::QueueMember> read(messages.size());
    for (size_t i = 0; i < messages.size(); ++i) {
      if (!read[i].ParseFromString(messages[i])) return false;
    }
    // The first row is that of the node that has answered.
    const bool is_of_leader =
        !read.empty() && read.front().state() == RoleName(raft::Role::kLeader);
    if (is_of_leader || rows->empty()) *rows = std::move(read);
    return is_of_leader;
  }

  // The leader knows the state of all members, another member only its own.
  std::vector<api::QueueMember> Members(const raft::Status& status) const {
    const MemberList member_list = admin_.LookAtNodes();
    std::vector<api::QueueMember> rows(1);
    api::QueueMember& self = rows.front();
    self.set_node(member_list.NameOf(status.id));
    self.set_state(std::string(RoleName(status.role.role)));
    self.set_membership(std::string(MembershipName(status.membership, status.id)));
    self.set_last(status.last.index.value());
    self.set_commit(status.hard_state.commit.value());
    self.set_snapshot(status.base.index.value());
    self.set_term(status.hard_state.term.value());
    for (const raft::PeerStatus& peer : status.peers) {
      if (peer.node == status.id) continue;
      api::QueueMember& row = rows.emplace_back();
      row.set_node(member_list.NameOf(peer.node));
      // Members of idle queues send no messages, so this depends on the node only.
      row.set_state(member_list.IsUp(peer.node) ? "follower" : "noproc");
      row.set_membership(std::string(MembershipName(status.membership, peer.node)));
      row.set_last(peer.progress.match.value());
      row.set_term(status.hard_state.term.value());
    }
    return rows;
  }

  grpc::Status Count(const ServerContext& call, const AuditEntry& entry,
                     const absl::StatusOr<uint64_t>& gone, api::MessagesGone* reply) const {
    if (gone.ok()) reply->set_messages(*gone);
    return admin_.Done(call, entry, gone.status());
  }

  static absl::Status Describe(const replication::PeekedMessage& peeked,
                               api::PeekedMessage* reply) {
    const absl::StatusOr<broker::StoredMessage> stored = broker::ParseMessage(peeked.content);
    if (!stored.ok()) return stored.status();
    reply->set_exchange(std::string(stored->exchange));
    reply->set_routing_key(std::string(stored->routing_key));
    reply->set_state(std::string(StateName(peeked.message.state)));
    reply->set_priority(peeked.message.priority);
    reply->set_delivery_count(peeked.message.failed);
    reply->set_size(stored->body.size());
    reply->set_payload(std::string(stored->body.view().substr(0, kPayloadShownMax)));
    // If the publisher has sent malformed headers, the rest is shown without them.
    const auto properties = amqp::Properties::Decode(stored->properties);
    if (properties.ok())
      WriteJson(cluster::PropertiesToJson(*properties), reply->mutable_properties());
    return absl::OkStatus();
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeQueueAdmin(const AdminContext* admin) {
  return std::make_unique<QueueAdmin>(admin);
}

}  // namespace warren::server
