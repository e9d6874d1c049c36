#include "replication/transport/connect_schedule.h"

#include <algorithm>
#include <utility>

#include "base/back_off.h"
#include "base/planted_bug.h"

namespace warren::replication {
namespace {

// An attempt with TLS needs up to seven round trips.
constexpr int kDialsPerAttempt = 8;
// Leaves time for a retransmission.
constexpr int kDialsPerSilence = 2;
// After a failure, a stream waits this many times as long as the attempt took. Attempts then leave
// most of the CPU time of a starved node to its other work.
constexpr int kRestPerAttempt = 4;
constexpr absl::Duration kRestMax = absl::Seconds(5);
// A stream that has lived this many silence limits shows that the limit is sufficient.
constexpr int kSilencesPerSuccess = 10;

base::GrowingTimeout GrowingFrom(absl::Duration initial, const TransportConfig& config) {
  return base::GrowingTimeout(absl::ToChronoNanoseconds(initial),
                              absl::ToChronoNanoseconds(config.connect_timeout_max));
}

}  // namespace

ConnectSchedule::ConnectSchedule(const TransportConfig& config, base::Rng rng, ConnectBug bug)
    : config_(config),
      bug_(bug),
      rng_(rng),
      dial_(GrowingFrom(config.connect_timeout, config)),
      attempt_(GrowingFrom(kDialsPerAttempt * config.connect_timeout, config)),
      silence_(GrowingFrom(config.keepalive_timeout, config)) {}

absl::Duration ConnectSchedule::dial_limit() const { return absl::FromChrono(dial_.limit()); }

absl::Duration ConnectSchedule::attempt_limit() const {
  if (base::IsPlanted<ConnectBug::kFixedLimit>(bug_)) return config_.connect_timeout;
  return absl::FromChrono(attempt_.limit());
}

absl::Duration ConnectSchedule::silence_limit() const {
  return std::max(absl::FromChrono(silence_.limit()), kDialsPerSilence * dial_limit());
}

absl::Duration ConnectSchedule::OnDialTimeout(Host host) {
  if (host == Host::kAnswersLate) {
    dial_.OnTimeout();
    attempt_.OnTimeout();
  }
  return BackOff();
}

absl::Duration ConnectSchedule::OnAttemptTimeout() {
  attempt_.OnTimeout();
  return BackOff();
}

absl::Duration ConnectSchedule::OnFailure(absl::Duration took) {
  return std::max(BackOff(), std::min(kRestPerAttempt * took, kRestMax));
}

void ConnectSchedule::OnOpened(absl::Duration round_trip, absl::Duration took) {
  // The host was there all the time, so the silence limit was too short.
  if (std::exchange(broke_in_silence_, false)) silence_.OnTimeout();
  dial_.Reset();
  dial_.OnSuccess(absl::ToChronoNanoseconds(round_trip));
  attempt_.OnSuccess(absl::ToChronoNanoseconds(took));
}

absl::Duration ConnectSchedule::OnBroken(absl::Duration lived, Break cause) {
  if (lived >= kSilencesPerSuccess * silence_limit()) silence_.OnSuccess({});
  // Reconnect immediately, but with a delay if the peer repeatedly breaks new streams.
  const bool has_lasted = lived >= config_.reconnect_delay_max;
  if (has_lasted) failures_ = 0;
  const absl::Duration delay = has_lasted ? absl::ZeroDuration() : BackOff();
  broke_in_silence_ = cause == Break::kSilence;
  return delay;
}

absl::Duration ConnectSchedule::BackOff() {
  broke_in_silence_ = false;
  const absl::Duration delay =
      base::Doubled(config_.reconnect_delay_min, failures_++, config_.reconnect_delay_max);
  return delay - delay * static_cast<int64_t>(rng_.Below(500)) / 1000;
}

}  // namespace warren::replication
