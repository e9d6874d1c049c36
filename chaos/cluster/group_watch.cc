#include "chaos/cluster/group_watch.h"

#include <algorithm>
#include <cstdlib>

#include "base/crc32c.h"
#include "chaos/cluster/world.h"
#include "fmt/format.h"
#include "queue/command_codec.h"
#include "raft/core/core.h"
#include "replication/session/queue_entry.h"

namespace warren::cluster_sim {
namespace {

// Computing a digest takes time proportional to the state.
constexpr uint64_t kDigestEvery = 8;

}  // namespace

GroupWatch::GroupWatch(World* world) : world_(world), timeline_(&world->timeline()) {}

// ---- Applied entries

void GroupWatch::BeforeApply(NodeId node, GroupId group, const raft::Entry& entry,
                             const queue::Machine& machine) {
  Seen& seen = groups_[group];
  const raft::Index index = entry.id.index;
  const Applied now{.crc = base::Crc32c(entry.payload.view()), .term = entry.id.term};
  const auto [at, is_new] = seen.entries.emplace(index, now);
  timeline_->Mix(index.value() << 32 | now.crc);
  ++timeline_->stats().entries_applied;
  if (at->second.crc != now.crc || at->second.term != now.term) {
    timeline_->Violated("AppliedAlike",
                        fmt::format("group {}: n{} applies {}@{}, but another member has applied "
                                    "an entry of term {} at this index",
                                    group.value(), node.value(), index.value(), now.term.value(),
                                    at->second.term.value()));
  }
  if (is_new && index < seen.last) {
    timeline_->Violated(
        "AppliedAlike",
        fmt::format("group {}: n{} applies {}, but other members have skipped it and applied {}",
                    group.value(), node.value(), index.value(), seen.last.value()));
  }
  if (index <= seen.last) return;
  seen.last = index;
  OnFirstApplied(group, entry, machine);
}

// The command's effect depends on the state before it.
void GroupWatch::OnFirstApplied(GroupId group, const raft::Entry& entry,
                                const queue::Machine& machine) {
  const auto head = replication::QueueEntry::OpenHead(entry.payload);
  if (!head.ok() || !queue::DecodeCommandInto(head->command, command_).ok()) {
    return timeline_->Violated("EntriesMakeSense",
                               fmt::format("group {}: the command of entry {} cannot be decoded",
                                           group.value(), entry.id.index.value()));
  }
  world_->requester().OnApplied(group, command_);
  const auto* settle = std::get_if<queue::Settle>(&command_);
  if (settle == nullptr) return;
  MessageBook& book = world_->book(group);
  for (const queue::Settlement& settlement : settle->settlements) {
    if (settlement.verdict != queue::Verdict::kSettle &&
        settlement.verdict != queue::Verdict::kDeadLetter) {
      continue;
    }
    const ConsumerId consumer{.session = settle->stamp.session, .number = settlement.consumer};
    queue::ListRequest request;
    request.from = settlement.keys.first;
    request.state = queue::MessageState::kLeased;
    request.messages_max = settlement.keys.size();
    for (const queue::MessageView& view : machine.ListMessages(request)) {
      if (view.key > settlement.keys.last) break;
      if (view.consumer == consumer) book.OnSettled(consumer, settle->stamp.number, view.key);
    }
  }
}

void GroupWatch::AfterApply(NodeId node, GroupId group, const raft::Entry& entry,
                            const replication::QueueReplica& replica) {
  if (entry.id.index.value() % kDigestEvery != 0) return;
  CompareDigest(node, group, entry.id.index, replica.Digest());
}

void GroupWatch::CompareDigest(NodeId node, GroupId group, raft::Index index, uint64_t digest) {
  const auto [at, is_new] = groups_[group].digests.emplace(index, std::pair(digest, node));
  if (is_new || at->second.first == digest) return;
  timeline_->Violated(
      "DigestsAreEqual",
      fmt::format("group {}, after entry {}: the states of n{} and n{} differ", group.value(),
                  index.value(), at->second.second.value(), node.value()));
}

// ---- Output of leaders

void GroupWatch::OnOutcome(GroupId group, const replication::Outcome& outcome) {
  MessageBook& book = world_->book(group);
  for (const replication::DeliveredMessages& delivery : outcome.deliveries) {
    for (const replication::DeliveredMessage& message : delivery.messages) {
      book.OnHandedOut(outcome.session, message.key);
    }
  }
  if (outcome.applied != SessionNumber()) book.OnToldApplied(outcome.session, outcome.applied);
}

void GroupWatch::OnLeads(NodeId node, GroupId group, raft::Term term) {
  timeline_->Trace([&] {
    return fmt::format("n{} leads group {} in term {}", node.value(), group.value(), term.value());
  });
  SeeLeader(node, group, term);
}

void GroupWatch::SeeLeader(NodeId node, GroupId group, raft::Term term) {
  const auto [at, is_new] = groups_[group].leaders.emplace(term, node);
  if (is_new) ++timeline_->stats().leaders;
  if (at->second == node) return;
  timeline_->Violated("OneLeader",
                      fmt::format("group {}, term {}: both n{} and n{} lead", group.value(),
                                  term.value(), at->second.value(), node.value()));
}

// Log time may temporarily be slower than real time, and does not include the time when all members
// were down.
void GroupWatch::OnProposes(NodeId node, GroupId group, raft::LogTime time) {
  constexpr int64_t kDifferenceMax = 60'000'000;
  const int64_t zero =
      static_cast<int64_t>(time.value()) - timeline_->now().time_since_epoch().count();
  std::optional<int64_t>& first = groups_[group].log_time_zero;
  if (!first.has_value()) first = zero;
  if (std::abs(zero - *first) <= kDifferenceMax) return;
  timeline_->Violated("LogTimeIsReal",
                      fmt::format("group {}: log time has deviated from real time by {} s on n{}",
                                  group.value(), (zero - *first) / 1'000'000, node.value()));
}

// ---- Removal

void GroupWatch::OnRemoved(NodeId node, GroupId group) {
  timeline_->Trace(
      [&] { return fmt::format("n{} removes group {}", node.value(), group.value()); });
  Seen& seen = groups_[group];
  seen.removed.insert(node);
  const replication::Group* const member = world_->Find(node)->Find(group);
  if (member != nullptr) seen.members_when_removed.InsertAll(member->Members());
}

bool GroupWatch::WasMember(GroupId group, NodeId node) const {
  const auto found = groups_.find(group);
  return found != groups_.end() && found->second.members_when_removed.Contains(node);
}

void GroupWatch::OnForgot(NodeId node) {
  for (auto& [id, seen] : groups_) seen.removed.erase(node);
}

// ---- Members

void GroupWatch::Look(Node& node, const replication::Group& group) {
  const GroupId id = group.group();
  const raft::Core* const core = group.core();
  if (groups_[id].removed.contains(node.id()) && !group.IsRemoved()) {
    timeline_->Violated("RemovedForEver", fmt::format("removed group {} exists on n{} again",
                                                      id.value(), node.id().value()));
  }
  if (core == nullptr) return;
  if (core->role().role == raft::Role::kLeader) SeeLeader(node.id(), id, core->term());
  timeline_->Mix(core->commit().value());
}

void GroupWatch::Audit(Node& node, const replication::Group& group) {
  const raft::Core* const core = group.core();
  const replication::GroupView view = group.View();
  if (!view.fault.empty() && !node.IsDamaged()) {
    timeline_->Violated("MembersFail",
                        fmt::format("group {} has failed on n{}: {}", group.group().value(),
                                    node.id().value(), view.fault));
  }
  if (core == nullptr || view.whole || node.IsDamaged()) return;
  // The member has reported that a snapshot is being installed.
  if (core->durable() == raft::Index()) return;
  const auto found = node.log().Describe(group.group());
  if (!found.ok() || found->missing.empty()) return;
  timeline_->Violated(
      "InstalledIsWhole",
      fmt::format("group {}: n{} has acknowledged everything up to {}, but lacks {} entries",
                  group.group().value(), node.id().value(), core->durable().value(),
                  found->missing.size()));
}

}  // namespace warren::cluster_sim
