// QueueLeader: tells the application about discarded messages, and logs the fates of dead letters.
#include <algorithm>
#include <array>
#include <utility>

#include "replication/session/queue_leader.h"

namespace warren::replication {
namespace {

// Collects the fates of this time in one entry.
constexpr absl::Duration kFatesDelay = absl::Milliseconds(100);
constexpr size_t kUnreadDiscardsMax = 2048;

}  // namespace

void QueueLeader::ReportDiscards(const queue::Command& command, const queue::Effects& effects) {
  if (sinks_.events == nullptr) return;
  const GroupId group = group_->group();
  if (effects.deleted > 0) {
    sinks_.events->OnDeleted(group, effects.deleted, std::get<queue::Remove>(command).if_expired);
  }
  if (effects.discarded.empty()) return;
  decltype(queue::Balance::out) wanted;
  for (const queue::Discard& each : effects.discarded) ++wanted[each.why];
  for (size_t i = 0; i < wanted.values.size(); ++i) {
    if (uint64_t& count = wanted.values[i]; count > 0)
      count = sinks_.events->OnDiscarded(group, static_cast<queue::Departure>(i), count);
  }
  if (wanted.Sum() == 0) return;
  raft::Index admitted;
  for (const queue::Discard& each : effects.discarded) {
    if (wanted[each.why] == 0 || unread_discards_.size() >= kUnreadDiscardsMax) continue;
    --wanted[each.why];
    const raft::Index index(each.position.entry.value());
    if (index != admitted && !reader_.Has(index) &&
        !sinks_.events->MayReadDiscarded(group, group_->EntryBytesMax(index)))
      continue;
    admitted = index;
    if (!ShowDiscard(each)) unread_discards_.push_back(each);
  }
}

// Returns false if the content must be read first.
bool QueueLeader::ShowDiscard(const queue::Discard& discard) {
  const ContentReader::Found found = reader_.Find(raft::Index(discard.position.entry.value()));
  if (found.entry == nullptr) return found.gone;
  if (discard.position.slot < found.entry->slots()) {
    sinks_.events->OnDiscardedContent(group_->group(), discard.why,
                                      found.entry->Content(discard.position.slot));
  }
  return true;
}

void QueueLeader::PumpDiscards() {
  std::erase_if(unread_discards_, [this](const queue::Discard& each) { return ShowDiscard(each); });
  if (unread_discards_.empty()) unread_discards_.shrink_to_fit();
}

// The delay also puts a fate behind the confirm with which its kept letter leaves the queue.
void QueueLeader::CollectFates(const queue::Fates& fates) {
  if (fates.Sum() == 0 || !machine_->GetBalance()) return;
  if (fates_ == nullptr)
    fates_ = std::make_unique<PendingFates>(PendingFates{.due = FromNow(kFatesDelay)});
  for (size_t i = 0; i < fates.values.size(); ++i) fates_->fates.values[i] += fates.values[i];
}

void QueueLeader::ProposeFates() {
  Housekeep(queue::ConfirmDeadLetters{.confirmed = {}, .refused = {}, .fates = fates_->fates});
  fates_.reset();
}

}  // namespace warren::replication
