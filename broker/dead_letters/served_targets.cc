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
    Release(letter.source, old.mapped());
  if (targets.empty()) return;
  Entry& entry = entries_[{letter.source, letter.key}];
  entry = {.digest = letter.digest, .targets = std::move(targets), .tried_at = now};
  bytes_ += BytesOf(entry);
  sources_[letter.source].bytes += BytesOf(entry);
  sources_[letter.source].refused_at = now;
}

void ServedTargets::Release(raft::GroupId source, const Entry& entry) {
  bytes_ -= BytesOf(entry);
  if ((sources_.at(source).bytes -= BytesOf(entry)) == 0) sources_.erase(source);
}

bool ServedTargets::MustWait(const Letter& letter, base::MonotonicTime now) {
  constexpr size_t kBytesMax = size_t{4} << 20;
  constexpr size_t kShareBytes = 32 << 10;  // Each source may use this much, whatever others do.
  constexpr absl::Duration kRetryMax = absl::Seconds(90);  // Letters that still wait come sooner.
  // A letter that is not repeated for so long was purged, or its queue has another leader.
  constexpr absl::Duration kSilenceMax = absl::Minutes(10);
  if (!entries_.empty() && now >= next_sweep_) {
    next_sweep_ = now + absl::Minutes(1);
    std::erase_if(entries_, [&](const auto& each) {
      const bool is_stale = now - each.second.tried_at > kSilenceMax;
      if (is_stale) Release(each.first.first, each.second);
      return is_stale;
    });
  }
  if (bytes_ < kBytesMax || Has(letter.source, letter.key)) return false;
  const auto source = sources_.find(letter.source);
  return source != sources_.end() && source->second.bytes > kShareBytes &&
         now - source->second.refused_at < kRetryMax;
}

}  // namespace warren::broker
