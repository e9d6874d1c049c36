#include "replication/liveness/clock_choice.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/planted_bug.h"

namespace warren::replication {
namespace {

// Clocks that are synchronised with NTP differ by less. Smaller differences are not corrected,
// since each correction would also move the time of the log.
constexpr absl::Duration kDifferenceMax = absl::Seconds(1);
// Smaller changes between two readings may be errors of measurement.
constexpr absl::Duration kStepMin = absl::Milliseconds(50);
// A starting node waits this long for a missing voter, which may have the only running log clock.
constexpr absl::Duration kMissingVoterWait = absl::Seconds(10);
// It chooses no clock for this time unless it suspects that voter, because a wrong one deletes
// messages.
constexpr absl::Duration kExpectedVoterWait = absl::Seconds(2);
// Leaves room for older times, such as those of a restored backup, on a machine that starts in
// 1970.
constexpr absl::Time kLogTimeMin = absl::FromUnixSeconds(946'684'800);  // The year 2000.
// After a crash, the log may be this much ahead of a machine that starts without a valid clock.
// So long, messages do not age, and backups show no later time.
constexpr absl::Duration kRecordInterval = absl::Seconds(20);

struct ZeroRange {
  absl::Time earliest;
  absl::Time latest;
};

// Returns the earlier and the later median. A clock that may be near `reference` counts as equal
// to it, so the delay of heartbeats never moves a clock.
std::pair<absl::Time, absl::Time> MediansOf(const std::vector<ZeroRange>& clocks,
                                            absl::Time reference,
                                            absl::Duration near = kDifferenceMax) {
  std::vector<absl::Time> zeros;
  zeros.reserve(clocks.size());
  for (const ZeroRange& each : clocks) {
    const bool is_near = reference >= each.earliest - near && reference <= each.latest + near;
    zeros.push_back(is_near ? reference : each.earliest);
  }
  std::sort(zeros.begin(), zeros.end());
  return {zeros[(zeros.size() - 1) / 2], zeros[zeros.size() / 2]};
}

}  // namespace

ClockChoice::ClockChoice(const ClockReading& first, const ClockRecord& stored,
                         base::MonotonicTime now, ClockBug bug)
    : bug_(bug), machine_(first), log_(first.wall), stored_(stored) {
  if (base::IsPlanted<ClockBug::kCorrectionForgotten>(bug_)) return;
  log_ = std::max(first.wall - stored.correction,
                  std::max(stored.reached, kLogTimeMin) - UptimeAt(now));
}

void ClockChoice::Read(const ClockReading& reading, base::MonotonicTime now) {
  if (absl::AbsDuration(reading.suspended - machine_.suspended) > kStepMin) {
    machine_.suspended = reading.suspended;
    resumed_at_ = now;
    has_resumed_ = true;
  }
  if (base::IsPlanted<ClockBug::kStepIgnored>(bug_)) return;
  if (absl::AbsDuration(reading.wall - machine_.wall) > kStepMin) machine_.wall = reading.wall;
}

void ClockChoice::SetLog(absl::Time zero) {
  if (generation_ == 0) return;  // The generation of the other nodes is unknown.
  log_ = zero;
  generation_ = std::min(generation_ + 1, kClockGenerationMax);
}

std::optional<ClusterClocks> ClockChoice::Choose(const Voters& voters, base::MonotonicTime now) {
  std::vector<PeerClock> valid(voters.heard.begin(), voters.heard.end());
  std::erase_if(
      valid, [this](const PeerClock& each) { return resumed_at_ && each.asked_at < *resumed_at_; });
  const std::optional<ClusterClocks> before = chosen_;
  Voters known = voters;
  known.heard = valid;
  if (!IsTooEarly(known, now)) {
    chosen_ = ClusterClocks{.log = ChooseLog(known, now), .wall = ChooseWall(known)};
  }
  return std::exchange(has_resumed_, false) || chosen_ != before ? chosen_ : std::nullopt;
}

bool ClockChoice::IsTooEarly(const Voters& voters, base::MonotonicTime now) {
  if (voters.heard.size() + (voters.includes_self ? 1 : 0) <= voters.count / 2) return true;
  if (!majority_known_at_) majority_known_at_ = now;
  const auto runs = [](const PeerClock& peer) {
    return peer.details && peer.details->generation > 0;
  };
  return !chosen_ && voters.expects_more && std::ranges::none_of(voters.heard, runs) &&
         now - *majority_known_at_ < kExpectedVoterWait;
}

absl::Time ClockChoice::ChooseLog(const Voters& voters, base::MonotonicTime now) {
  const auto generation_of = [](const PeerClock& peer) {
    return peer.details ? peer.details->generation : 0;
  };
  uint64_t highest = voters.includes_self ? generation_ : 0;
  size_t older_versions = 0;
  for (const PeerClock& peer : voters.heard) {
    highest = std::max(highest, generation_of(peer));
    older_versions += peer.details ? 0 : 1;
  }
  // Nodes of older versions know no generations, and use the median of all nodes.
  const uint64_t lowest = older_versions > voters.count / 2 ? 0 : highest;
  std::vector<ZeroRange> clocks;
  if (voters.includes_self && generation_ >= lowest) clocks.push_back({log_, log_});
  for (const PeerClock& peer : voters.heard) {
    if (generation_of(peer) < lowest) continue;
    clocks.push_back({peer.log - UptimeAt(peer.heard_at), peer.log - UptimeAt(peer.asked_at)});
  }
  // The earlier one of two medians: if log time is late, nothing expires too early.
  const absl::Time median = MediansOf(clocks, log_).first;
  const bool knows_all = voters.heard.size() + (voters.includes_self ? 1 : 0) == voters.count;
  if (highest > 0 || knows_all || now - *majority_known_at_ >= kMissingVoterWait) {
    generation_ = std::max<uint64_t>(highest, 1);
    log_ = median;
    return log_;
  }
  const bool stays = chosen_ && MediansOf(clocks, chosen_->log).first == chosen_->log;
  return stays ? chosen_->log : median;
}

absl::Time ClockChoice::ChooseWall(const Voters& voters) const {
  const absl::Time own = machine_.wall;
  std::vector<ZeroRange> clocks;
  if (voters.includes_self) clocks.push_back({own, own});
  for (const PeerClock& peer : voters.heard) {
    if (!peer.details) continue;
    const absl::Time wall = peer.details->wall;
    clocks.push_back({wall - UptimeAt(peer.heard_at), wall - UptimeAt(peer.asked_at)});
  }
  if (clocks.size() <= voters.count / 2) return own;  // Older versions do not report this clock.
  // A node near the limit must not alternate between two clocks.
  const bool uses_own = !chosen_ || chosen_->wall == own;
  const auto [earlier, later] =
      MediansOf(clocks, own, uses_own ? kDifferenceMax : kDifferenceMax / 2);
  if (!chosen_ || (earlier == own && later == own)) return earlier;
  // Half of the nodes are no majority for a step.
  const auto [lower, upper] = MediansOf(clocks, chosen_->wall);
  return lower == chosen_->wall || upper == chosen_->wall ? chosen_->wall : earlier;
}

void ClockChoice::Stamp(Heartbeat* beat, base::MonotonicTime now) const {
  beat->clock = log_ + UptimeAt(now);
  beat->clock_details =
      ClockDetails{.wall = machine_.wall + UptimeAt(now), .generation = generation_};
}

ClockRecord ClockChoice::Record(base::MonotonicTime now) const {
  // A log clock of generation 0 may be far ahead, and the next start must not be bound by it.
  return {.correction = machine_.wall - log_,
          .reached = generation_ == 0 ? stored_.reached : log_ + UptimeAt(now)};
}

std::optional<ClockRecord> ClockChoice::TakeRecord(base::MonotonicTime now) {
  const ClockRecord record = Record(now);
  if (record.correction == stored_.correction &&
      record.reached - stored_.reached < kRecordInterval) {
    return std::nullopt;
  }
  stored_ = record;
  return record;
}

}  // namespace warren::replication
