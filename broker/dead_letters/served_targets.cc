#include "broker/dead_letters/served_targets.h"

#include "absl/time/time.h"

namespace warren::broker {

size_t ServedTargets::BytesOf(const Entry& entry) {
  constexpr size_t kNodeBytes = 128;
  return kNodeBytes + entry.targets.capacity() * sizeof(raft::GroupId);
}

ServedTargets::Targets ServedTargets::Find(const Letter& letter) const {
  const auto found = entries_.find({letter.source, letter.key});
  const bool is_known = found != entries_.end() && found->second.digest == letter.digest;
  return is_known ? found->second.targets : Targets();
}

void ServedTargets::Put(const Letter& letter, Targets targets, base::MonotonicTime now) {
  if (const auto old = entries_.extract({letter.source, letter.key}))
    bytes_ -= BytesOf(old.mapped());
  if (targets.empty()) return;
  Entry& entry = entries_[{letter.source, letter.key}];
  entry = {.digest = letter.digest, .targets = std::move(targets), .tried_at = now};
  bytes_ += BytesOf(entry);
}

bool ServedTargets::MustWait(const Letter& letter, base::MonotonicTime now) {
  constexpr size_t kBytesMax = size_t{4} << 20;
  // A letter that is not repeated for so long was purged, or its queue has another leader.
  constexpr absl::Duration kSilenceMax = absl::Minutes(10);
  if (!entries_.empty() && now >= next_sweep_) {
    next_sweep_ = now + absl::Minutes(1);
    std::erase_if(entries_, [&](const auto& each) {
      const bool is_stale = now - each.second.tried_at > kSilenceMax;
      if (is_stale) bytes_ -= BytesOf(each.second);
      return is_stale;
    });
  }
  if (bytes_ < kBytesMax || Has(letter.source, letter.key)) return false;
  const auto first = entries_.lower_bound({letter.source, queue::OrderKey()});
  return first != entries_.end() && first->first.first == letter.source;  // Other queues continue.
}

}  // namespace warren::broker
