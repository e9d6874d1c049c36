// Shard: processing of items, with one function for each kind.
#include <algorithm>
#include <utility>

#include "absl/functional/bind_front.h"
#include "absl/strings/str_cat.h"

#include "base/back_off.h"
#include "raft/codec.h"
#include "replication/host/shard/later_nodes.h"
#include "replication/host/shard/shard.h"
#include "replication/protocol/message_codec.h"

namespace warren::replication {
namespace {

// A question is repeated while it waits. It ends at all because the members may change.
constexpr absl::Duration kLeaveTimeout = absl::Minutes(1);

}  // namespace

// ---- From other nodes

void Shard::On(const FromPeer& item) {
  for (const Envelope& envelope : item.messages) OnEnvelope(item.from, envelope);
}

void Shard::OnEnvelope(NodeId from, const Envelope& envelope) {
  const GroupId group = envelope.group;
  switch (envelope.kind) {
    case EnvelopeKind::kRaft:
      return OnRaft(from, envelope);
    case EnvelopeKind::kToLeader:
    case EnvelopeKind::kToSession: {
      auto message = DecodeSessionMessage(envelope.body);
      if (!message.ok()) break;
      if (envelope.kind == EnvelopeKind::kToLeader) {
        return OnToLeader(from, group, *std::move(message));
      }
      return OnToSession(from, group, *std::move(message));
    }
    case EnvelopeKind::kFetch: {
      auto request = DecodeFetchRequest(envelope.body);
      Group* const found = Find(group);
      if (found == nullptr) platform_.removed_groups->NoteReplicaElsewhere(group);
      if (found == nullptr && platform_.removed_groups->Holds(group)) {
        SendEnvelope(from, EnvelopeKind::kGroupGone, group, 0, {});
        return;
      }
      if (!request.ok()) break;
      if (found != nullptr) return found->OnFetch(from, *request);
      // Without an answer, the request would occupy one of the sender's few turns.
      return SendFetched(
          from, group,
          {.number = request->number, .last_considered = kNoReplica, .dead = {}, .entries = {}});
    }
    case EnvelopeKind::kFetched: {
      auto answer = DecodeFetchAnswer(group, envelope.body);
      Group* const found = Find(group);
      if (!answer.ok() || found == nullptr) break;
      return found->OnFetched(from, *std::move(answer));
    }
    case EnvelopeKind::kGroupGone:
      return OnGroupGone(from, group);
    case EnvelopeKind::kCreateGroup:
      return OnCreateGroup(from, envelope);
    case EnvelopeKind::kCreated: {
      const auto code = envelope.body.empty() ? '\0' : envelope.body.data()[0];
      const std::string_view text = envelope.body.view().substr(envelope.body.empty() ? 0 : 1);
      return request_client_.OnCreated(
          from, group,
          absl::Status(static_cast<absl::StatusCode>(code), {text.data(), text.size()}));
    }
    case EnvelopeKind::kNote:
      if (!take_note_) break;
      return take_note_(from, envelope.body);
    case EnvelopeKind::kRelay:
      return OnRelay(envelope);
    case EnvelopeKind::kBeat:
      break;  // Processed by the node, not by a shard.
  }
}

void Shard::OnRelay(const Envelope& envelope) {
  const std::optional<Relay::Arrival> arrival =
      relay_.OnEnvelope(envelope, absl::bind_front(&ShardPorts::SendToPeer, platform_.ports));
  if (!arrival.has_value()) return;
  if (!arrival->message.has_value()) {
    for (ShardNo each = 0; each < platform_.shards; ++each) {
      platform_.ports->SendToShard(
          each, NodeChanged{.node = arrival->origin, .news = NodeNews::kBroken, .incarnation = {}});
    }
    return;
  }
  const Envelope& message = *arrival->message;
  const auto owner = static_cast<ShardNo>(message.shard % platform_.shards);
  if (!IsForShard(message.kind) || owner == shard()) return OnEnvelope(arrival->origin, message);
  platform_.ports->SendToShard(owner, FromPeer{.from = arrival->origin, .messages = {message}});
}

void Shard::OnRaft(NodeId from, const Envelope& envelope) {
  const absl::Status decoded = raft::DecodeMessageInto(envelope.group, envelope.body, received_);
  if (!decoded.ok() || received_.from != from || received_.to != self()) {
    platform_.logger.Warning("peer.message_refused",
                             {{"peer", from.value()}, {"why", decoded.ToString()}});
    return;
  }
  append_timer_.OnReceived(envelope.group, received_);
  if (Find(envelope.group) == nullptr) OnForUnknownGroup(from, envelope.group, received_.type);
  const bool is_snapshot = received_.type == raft::MessageType::kSnapshot;
  if (is_snapshot && received_.snapshot && !SupportsKind(envelope.group, *received_.snapshot))
    return;
  if (Group* const group = Find(envelope.group)) group->OnRaft(received_);
}

// A snapshot of an unknown kind must not be stored, because the node could not start with it.
bool Shard::SupportsKind(GroupId group, const raft::Snapshot& snapshot) const {
  const GroupKind kind = KindOfState(snapshot.state);
  if (platform_.machines.contains(kind)) return true;
  LoggerOf(group).Warning("group.create_failed",
                          {{"why", UnknownKindError(group, kind, self()).ToString()}});
  return false;
}

// The group does not exist on this node. Either it was removed, or this node should be a member and
// does not know that yet, or has lost its data. Only a message from a leader creates the group,
// because a candidate's information may be outdated.
void Shard::OnForUnknownGroup(NodeId from, GroupId group, raft::MessageType type) {
  platform_.removed_groups->NoteReplicaElsewhere(group);
  if (platform_.removed_groups->Holds(group)) {
    SendEnvelope(from, EnvelopeKind::kGroupGone, group, 0, {});
    return;
  }
  if (left_.contains(group)) return;  // The leader sends it again.
  const bool from_leader = type == raft::MessageType::kAppend ||
                           type == raft::MessageType::kSnapshot ||
                           type == raft::MessageType::kHeartbeat;
  if (!from_leader || group == kNodeGroup || group.IsNone()) return;
  const Group::Empty empty{.group = group, .is_amnesiac = !platform_.removed_groups->IsNew(group)};
  auto begun = Group::BeginEmpty(empty, config_.group, this, platform_.machines, platform_.bug);
  if (begun.ok()) return Add(*std::move(begun));
  if (IsStalled(self())) return;  // The leader repeats its message until the log has room.
  platform_.logger.Warning("group.create_failed",
                           {{"group", group.value()}, {"why", begun.status().ToString()}});
}

void Shard::OnGroupGone(NodeId from, GroupId group) {
  Group* const found = Find(group);
  if (found == nullptr) return;
  // Only members can know that the group was removed. A replica that was created by a message and
  // has received no snapshot yet knows no members, and accepts the notification from any node.
  const raft::NodeSet members = found->Members();
  if (!members.empty() && !members.Contains(from)) return;
  LoggerOf(group).Info("group.deleted_by_peer", {{"peer", from.value()}});
  found->Removed();
  Touch(group);
}

void Shard::DeleteEmptyReplica(GroupId group) {
  Group* const found = Find(group);
  if (found == nullptr || !found->Members().empty()) return;
  found->Removed();
  Touch(group);
}

// A late message can create a replica that no leader will fill. It knows no member, so it asks all
// nodes. It is deleted like that of a former member, which is safe even if it is needed again.
void Shard::WatchEmptyReplica(GroupId group, absl::Duration pause) {
  const auto is_empty = [this, group] {
    const Group* const found = Find(group);
    return found != nullptr && found->Members().empty();
  };
  auto answered = [this, group, pause, is_empty](const Reply& reply) {
    if (!is_empty()) return;
    if (reply.code == absl::StatusCode::kNotFound)
      DeleteReplica(group, {.nodes = {}, .settled = true, .term = {}, .commit = {}});
    if (const auto* members = std::get_if<GroupMembers>(&reply.answer))
      DeleteReplica(group, *members);
    if (is_empty()) WatchEmptyReplica(group, base::Doubled(pause, 1, absl::Hours(1)));
  };
  // A request without a leader is repeated until its timeout. So it is short, and the requests of
  // many replicas are spread.
  const absl::Duration spread = pause * static_cast<int64_t>(group.value() % 64) / 64;
  CallAt(Now() + pause + spread, [this, group, pause, is_empty, answered] {
    if (!is_empty()) return;
    std::vector<NodeId> others = {kLaterNodes};
    for (const auto& [node, peer] : peers_) others.push_back(node);
    Ask(group, std::move(others), GetMembers(), std::min(pause / 20, absl::Seconds(10)), answered);
  });
}

void Shard::LeaveGroup(GroupId group, std::vector<NodeId> members) {
  if (groups_.SetLeaving(group, true)) return;
  Ask(group, std::move(members), GetMembers(), kLeaveTimeout, [this, group](const Reply& reply) {
    groups_.SetLeaving(group, false);
    const auto* const answer = std::get_if<GroupMembers>(&reply.answer);
    if (answer != nullptr) DeleteReplica(group, *answer);
  });
}

// The group's number is not remembered as removed: this node may become a member again. But the
// group's creation may be repeated, or arrive late. Former members must then create amnesiacs,
// which cannot form a second group.
void Shard::DeleteReplica(GroupId group, const GroupMembers& members) {
  Group* const found = Find(group);
  if (found == nullptr || !found->MayLeave(members)) return;
  const bool has_room =
      platform_.removed_groups->RecordLost(group).ok() && platform_.log->Destroy(group, {}).ok();
  if (!has_room) return;  // In the log.
  left_.insert(group);
  found->DeleteSelf();
  groups_.Erase(group);
  LoggerOf(group).Info("group.left");
}

void Shard::OnCreateGroup(NodeId from, const Envelope& envelope) {
  absl::Status status;
  if (auto spec = DecodeGroupSpec(envelope.body); !spec.ok()) {
    status = spec.status();
  } else if (ShardOf(spec->group, platform_.shards) != platform_.shard) {
    // Another shard of this node has sent the request; the answer returns to it.
    return platform_.ports->SendToShard(ShardOf(spec->group, platform_.shards),
                                        FromPeer{.from = from, .messages = {envelope}});
  } else {
    status = CreateGroup(*spec);
  }
  std::string answer(1, static_cast<char>(status.code()));
  absl::StrAppend(&answer, status.message());
  base::Bytes body = base::Bytes::Adopt(std::move(answer));
  const ShardNo asker = envelope.shard;
  if (from != self()) {
    SendEnvelope(from, EnvelopeKind::kCreated, envelope.group, asker,
                 base::BytesChain(std::move(body)));
    return;
  }
  // Answer in a later pass, so that there is no callback during the call.
  Envelope created{.kind = EnvelopeKind::kCreated,
                   .shard = asker,
                   .group = envelope.group,
                   .body = std::move(body)};
  platform_.ports->SendToShard(asker, FromPeer{.from = from, .messages = {std::move(created)}});
}

// ---- Messages of sessions

void Shard::On(FromShard item) {
  if (item.to_leader) {
    OnToLeader(self(), item.group, std::move(item.message));
  } else {
    OnToSession(self(), item.group, std::move(item.message));
  }
}

void Shard::OnToLeader(NodeId from, GroupId group, SessionMessage message) {
  const auto* const request = std::get_if<Request>(&message);
  const auto* const get = request == nullptr ? nullptr : std::get_if<GetMembers>(&request->what);
  if (get != nullptr && get->is_probe) {
    Reply reply;
    reply.id = request->id;
    const Group* const replica = Find(group);
    reply.code = replica != nullptr ? absl::StatusCode::kOk : absl::StatusCode::kNotFound;
    const RemovedGroups& gone = *platform_.removed_groups;
    if (replica != nullptr ? !replica->WasLed() : gone.Holds(group) || gone.MayHaveLost(group))
      reply.answer.emplace<GroupMembers>().settled = replica == nullptr && gone.Holds(group);
    SendToSession(from, request->shard, group, std::move(reply));
    return;
  }
  if (Group* const found = Find(group)) {
    // A client is waiting, so the group need not wait for the election rate limit.
    const NodeId leader = found->leader();
    if (!leader.IsNone() && !Trusts(leader)) found->SuspectLeader();
    return found->OnToLeader(from, std::move(message));
  }
  const bool gone = platform_.removed_groups->Holds(group);
  if (const auto* command = std::get_if<SessionCommand>(&message)) {
    SendToSession(from, command->shard, group,
                  SessionRefused{.session = command->session,
                                 .epoch = command->epoch,
                                 .number = command->number,
                                 .why = gone ? SessionRefusal::kGone : SessionRefusal::kNotLeader,
                                 .leader = {},
                                 .retry_after = {}});
  } else if (request != nullptr) {
    SendToSession(from, request->shard, group,
                  Reply{.id = request->id,
                        .code = gone ? absl::StatusCode::kNotFound : absl::StatusCode::kUnavailable,
                        .text = absl::StrCat("group ", group.value(), " is not on this node"),
                        .leader = {},
                        .answer = {}});
  }
}

void Shard::OnToSession(NodeId from, GroupId group, SessionMessage message) {
  SessionId id;
  if (auto* reply = std::get_if<Reply>(&message)) {
    return request_client_.OnReply(from, std::move(*reply));
  }
  if (const auto* outcome = std::get_if<Outcome>(&message)) id = outcome->session;
  if (const auto* refused = std::get_if<SessionRefused>(&message)) id = refused->session;
  // Another shard may answer a new session before the pass that adds it.
  sessions_.Admit();
  Session* const session = sessions_.Find(id);
  if (session != nullptr && session->group() == group) session->OnMessage(from, std::move(message));
}

void Shard::EndSessionsTo(absl::FunctionRef<bool(GroupId)> is_gone) {
  sessions_.Admit();
  sessions_.ForEach([&](Session& session) {
    if (is_gone(session.group())) session.OnQueueGone();
  });
}

// ---- From the log

void Shard::On(const WritesCompleted& item) {
  for (const GroupId id : item.groups) {
    if (left_.erase(id) > 0) continue;
    if (Group* const group = Find(id)) group->OnCompleted();
  }
  groups_.TouchStuck();  // The log has room again.
}

void Shard::On(const RetirementNear& item) {
  for (const GroupId id : item.groups) {
    if (Group* const group = Find(id)) group->WantSnapshot();
  }
}

void Shard::On(const SpaceChanged& item) {
  publishers_wait_until_.reset();
  if (item.short_of_space) publishers_wait_until_ = Now() + config_.pause_when_short_of_space;
}

void Shard::On(EntriesRead item) {
  if (Group* const group = Find(item.group)) group->OnRead(item.tag, std::move(item.entries));
}

// ---- From the failure detector

void Shard::On(const NodeChanged& item) {
  Peer& peer = peers_[item.node];
  if (item.news == NodeNews::kTrusted) peer.heard = true;
  if (item.news == NodeNews::kSuspected) peer.heard = false;
  peer.removed = item.removed || (peer.removed && item.news != NodeNews::kTrusted);
  if (item.removed) {
    absl::erase_if(unsent_removals_, [&](const auto& each) { return each.first == item.node; });
  }
  const bool is_relayed = relay_.FindRoute(item.node) != nullptr;
  if (item.news == NodeNews::kSuspected && is_relayed) return;
  // A relay may have reported the restart before.
  if (item.news == NodeNews::kRestarted && item.incarnation <= peer.restarted_as) return;
  Announce(item.node, item.news, item.incarnation);
  if (item.news == NodeNews::kTrusted || is_relayed) return;
  // The node may have relayed messages to this one, or sent messages for this one to relay.
  relay_.OnLoss(item.node);
  for (const Route& route : relay_.routes()) Announce(route.to, NodeNews::kBroken, Incarnation());
}

uint64_t Shard::InterruptionsOf(NodeId node) const {
  const auto found = peers_.find(node);
  return found == peers_.end() ? 0 : found->second.interruptions;
}

// Tells the groups, sessions and requests.
void Shard::Announce(NodeId node, NodeNews news, Incarnation incarnation) {
  Peer& peer = peers_[node];
  peer.incarnation = std::max(peer.incarnation, incarnation);
  if (news != NodeNews::kTrusted) ++peer.interruptions;
  // A restarted node is alive, but no longer leads.
  const bool restarted = news == NodeNews::kRestarted;
  if (restarted) {
    peer.restarted_as = incarnation;
    retry_queue_.Forget(node);
    held_repair_.Forget(node);
    interrupted_.erase(node);
  }
  if (news == NodeNews::kTrusted || news == NodeNews::kBroken) SendRemovalNotices(node);
  const bool lost = restarted || news == NodeNews::kSuspected;
  groups_.ForEach([&](Group& group) {
    group.OnNode(node, news, incarnation);
    if (!lost || group.leader() != node) return;
    election_limiter_.Add({.group = group.group(),
                           .leader = node,
                           .even_if_alive = restarted,
                           .used = group.last_applied().time});
  });
  sessions_.ForEach([&](Session& session) { session.OnNode(node, news); });
  request_client_.OnNode(node, news);
}

// The stream may accept nothing yet; then the notifications are sent later.
void Shard::SendRemovalNotices(NodeId node) {
  auto at = unsent_removals_.lower_bound({node, GroupId()});
  while (at != unsent_removals_.end() && at->first == node &&
         SendEnvelope(node, EnvelopeKind::kGroupGone, at->second, 0, {})) {
    at = unsent_removals_.erase(at);
  }
}

void Shard::On(const ClockChanged& item) {
  cluster_clock_.OnChosen(item.clocks);
  // Deadlines were computed with the previous clock, or before the machine was suspended.
  groups_.RecomputeDeadlines();
}

void Shard::On(const ReachChanged& item) {
  const std::vector<Route> before = relay_.routes();
  connectivity_ = item.connectivity;
  relay_.SetRoutes(connectivity_.routes);
  raft::NodeSet reached = connectivity_.reached;
  reached.Insert(self());
  for (const Route& route : connectivity_.routes) reached.Insert(route.to);
  if (std::exchange(reached_, reached) != reached) {
    groups_.ForEach([](Group& group) { group.OnReach(); });
  }
  if (connectivity_.own_log_wait >= kLogStalledSeconds) {
    groups_.ForEach([this](const Group& group) {
      if (group.MustHandOver()) Touch(group.group());  // It then gets ticks.
    });
  }
  for (const Route& route : before) {
    if (relay_.FindRoute(route.to) != nullptr) continue;
    Announce(route.to, Hears(route.to) ? NodeNews::kBroken : NodeNews::kSuspected, Incarnation());
  }
  for (const Route& route : connectivity_.routes) {
    const auto old = std::ranges::find(before, route.to, &Route::to);
    if (old == before.end() || *old != route)
      OnNewRoute(route, old != before.end() || Hears(route.to));
  }
}

void Shard::OnNewRoute(const Route& route, bool was_trusted) {
  const Incarnation known = peers_[route.to].incarnation;
  if (known != Incarnation() && route.incarnation > known) {
    Announce(route.to, NodeNews::kRestarted, route.incarnation);
  }
  if (!was_trusted) Announce(route.to, NodeNews::kTrusted, route.incarnation);
  // Messages on the previous way are lost.
  Announce(route.to, NodeNews::kBroken, Incarnation());
}

}  // namespace warren::replication
