#include <algorithm>
#include <limits>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/coding.h"
#include "replication/liveness/config.h"
#include "replication/liveness/heartbeat.h"

namespace warren::replication {
namespace {

constexpr uint8_t kVersion = 3;
constexpr uint8_t kHoldsLease = 1;
constexpr uint8_t kHasClockDetails = 8;
constexpr uint8_t kHasLogDelay = 16;
constexpr uint64_t kIncarnationMax = std::numeric_limits<int64_t>::max();
// Limit for durations: more than a hundred years.
constexpr uint64_t kAgeMillisecondsMax = uint64_t{1} << 42;
constexpr uint64_t kClockMax = uint64_t{253'402'300'800} * 1'000'000;  // The year 10,000.
constexpr size_t kFixedPartBytes = 18;

uint64_t ToAge(absl::Duration since) {
  const int64_t milliseconds = absl::ToInt64Milliseconds(since);
  if (milliseconds < 0) return 0;
  return std::min(static_cast<uint64_t>(milliseconds), kAgeMillisecondsMax);
}

uint64_t ToClock(absl::Time time) {
  return std::min(static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMicros(time), 0)), kClockMax);
}

absl::Status NoBeat(std::string_view bytes, const char* why) {
  return absl::DataLossError(absl::StrCat("beat of ", bytes.size(), " bytes: ", why));
}

// Returns why the numbers are invalid, or null.
const char* FaultOfNumbers(const Heartbeat& beat) {
  if (beat.from.IsNone()) return "the sender is missing";
  if (beat.incarnation.value() == 0 || beat.incarnation.value() > kIncarnationMax ||
      beat.echo_incarnation.value() > kIncarnationMax) {
    return "an incarnation is out of range";
  }
  if (beat.number == 0) return "the number is 0";
  if ((beat.echo_number == 0) != (beat.echo_incarnation.value() == 0)) {
    return "the acknowledged beat is incomplete";
  }
  return nullptr;
}

const char* ReadNumbers(base::Reader* reader, Heartbeat* beat) {
  const auto flags = reader->Fixed8();
  const auto from = reader->Fixed64();
  const auto clock = reader->Fixed64();
  const auto incarnation = reader->Varint64();
  const auto number = reader->Varint64();
  const auto echo_incarnation = reader->Varint64();
  const auto echo_number = reader->Varint64();
  const auto timeout_factor = reader->Varint64();
  const auto wanted_factor = reader->Varint64();
  if (!reader->ok()) return "truncated";
  if ((*flags & ~(kHoldsLease | kHasClockDetails | kHasLogDelay)) != 0) return "unknown flags";
  beat->holds_lease = (*flags & kHoldsLease) != 0;
  if ((*flags & kHasClockDetails) != 0) beat->clock_details = ClockDetails();
  if (*clock > kClockMax) return "the clock is out of range";
  if (*wanted_factor < 1 || *wanted_factor > *timeout_factor ||
      *timeout_factor > kTimeoutFactorMax) {
    return "a timeout factor is out of range";
  }
  beat->timeout_factor = static_cast<uint32_t>(*timeout_factor);
  beat->wanted_factor = static_cast<uint32_t>(*wanted_factor);
  beat->from = NodeId(*from);
  beat->clock = absl::FromUnixMicros(static_cast<int64_t>(*clock));
  beat->incarnation = Incarnation(*incarnation);
  beat->number = *number;
  beat->echo_incarnation = Incarnation(*echo_incarnation);
  beat->echo_number = *echo_number;
  if ((*flags & kHasLogDelay) != 0) {
    const uint64_t seconds = reader->Varint64().value_or(0);
    if (seconds == 0 || seconds > UINT32_MAX) return "the delay of the log is out of range";
    beat->log_delay_seconds = static_cast<uint32_t>(seconds);
  }
  return FaultOfNumbers(*beat);
}

const char* ReadShards(base::Reader* reader, std::vector<uint64_t>* shards) {
  const auto count = reader->Varint64();
  if (!count.has_value()) return "truncated";
  // Each counter takes at least one byte, so memory is allocated only for existing ones.
  if (*count > kBeatShardsMax || *count > reader->remaining()) return "too many shards";
  shards->reserve(static_cast<size_t>(*count));
  for (uint64_t i = 0; i < *count; ++i) {
    const auto progress = reader->Varint64();
    if (!progress.has_value()) return "truncated";
    shards->push_back(*progress);
  }
  return nullptr;
}

const char* ReadPeers(base::Reader* reader, std::vector<PeerView>* peers) {
  const auto count = reader->Varint64();
  if (!count.has_value()) return "truncated";
  if (*count > kBeatPeersMax || *count > reader->remaining()) return "too many peers";
  peers->reserve(static_cast<size_t>(*count));
  NodeId last;
  for (uint64_t i = 0; i < *count; ++i) {
    const auto node = reader->Fixed64();
    const auto view = reader->Varint64();
    const auto incarnation = reader->Varint64();
    if (!reader->ok()) return "truncated";
    if (NodeId(*node) <= last) return "the peers are not sorted";
    if ((*view >> 2) > kAgeMillisecondsMax) return "an age is out of range";
    if (*incarnation > kIncarnationMax) return "an incarnation is out of range";
    last = NodeId(*node);
    peers->push_back({.node = last,
                      .reachable = (*view & 1) != 0,
                      .since = absl::Milliseconds(static_cast<int64_t>(*view >> 2)),
                      .holds_lease = (*view & 2) != 0,
                      .incarnation = Incarnation(*incarnation)});
  }
  return nullptr;
}

const char* ReadClockDetails(base::Reader* reader, ClockDetails* details) {
  const auto wall = reader->Fixed64();
  const auto generation = reader->Varint64();
  if (!reader->ok()) return "truncated";
  if (*wall > kClockMax || *generation > kClockGenerationMax) return "the clock is out of range";
  *details = {.wall = absl::FromUnixMicros(static_cast<int64_t>(*wall)), .generation = *generation};
  return nullptr;
}

}  // namespace

base::Bytes EncodeBeat(const Heartbeat& beat) {
  WARREN_CHECK(FaultOfNumbers(beat) == nullptr);
  WARREN_CHECK(beat.shard_progress.size() <= kBeatShardsMax && beat.sees.size() <= kBeatPeersMax);
  base::BytesBuilder out(kFixedPartBytes + 11 * base::kVarint64BytesMax +
                         beat.shard_progress.size() * base::kVarint64BytesMax +
                         beat.sees.size() * (sizeof(uint64_t) + 2 * base::kVarint64BytesMax));
  base::PutFixed8(&out, kVersion);
  base::PutFixed8(&out, static_cast<uint8_t>((beat.holds_lease ? kHoldsLease : 0) |
                                             (beat.clock_details ? kHasClockDetails : 0) |
                                             (beat.log_delay_seconds > 0 ? kHasLogDelay : 0)));
  base::PutFixed64(&out, beat.from.value());
  base::PutFixed64(&out, ToClock(beat.clock));
  base::PutVarint64(&out, beat.incarnation.value());
  base::PutVarint64(&out, beat.number);
  base::PutVarint64(&out, beat.echo_incarnation.value());
  base::PutVarint64(&out, beat.echo_number);
  base::PutVarint64(&out, beat.timeout_factor);
  base::PutVarint64(&out, beat.wanted_factor);
  if (beat.log_delay_seconds > 0) base::PutVarint64(&out, beat.log_delay_seconds);
  base::PutVarint64(&out, beat.shard_progress.size());
  for (const uint64_t progress : beat.shard_progress) base::PutVarint64(&out, progress);
  base::PutVarint64(&out, beat.sees.size());
  NodeId last;
  for (const PeerView& peer : beat.sees) {
    WARREN_CHECK(peer.node > last);
    last = peer.node;
    base::PutFixed64(&out, peer.node.value());
    base::PutVarint64(
        &out, ToAge(peer.since) << 2 | (peer.holds_lease ? 2 : 0) | (peer.reachable ? 1 : 0));
    base::PutVarint64(&out, peer.incarnation.value());
  }
  if (beat.clock_details) {
    base::PutFixed64(&out, ToClock(beat.clock_details->wall));
    base::PutVarint64(&out, beat.clock_details->generation);
  }
  return out.Freeze();
}

absl::StatusOr<Heartbeat> DecodeBeat(std::string_view bytes) {
  base::Reader reader(bytes);
  const auto version = reader.Fixed8();
  if (!version.has_value() || *version == 0) return NoBeat(bytes, "the version is missing");
  if (*version != kVersion) {
    return absl::UnimplementedError(
        absl::StrCat("beat of version ", *version, "; this program supports ", kVersion));
  }
  Heartbeat beat;
  const char* fault = ReadNumbers(&reader, &beat);
  if (fault == nullptr) fault = ReadShards(&reader, &beat.shard_progress);
  if (fault == nullptr) fault = ReadPeers(&reader, &beat.sees);
  if (fault == nullptr && beat.clock_details)
    fault = ReadClockDetails(&reader, &*beat.clock_details);
  if (fault == nullptr && !reader.AtEnd()) fault = "followed by other bytes";
  if (fault != nullptr) return NoBeat(bytes, fault);
  return beat;
}

}  // namespace warren::replication
