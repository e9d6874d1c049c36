#include "links/stream_position.h"

#include <algorithm>
#include <string>
#include <variant>

#include "base/crc32c.h"
#include "base/text/percent_encoding.h"
#include "broker/routing/stable_hash.h"
#include "formats/stream/offset_spec.h"

namespace warren::links {
namespace {

constexpr int64_t kClockDifferenceMaxSeconds = 5;

amqp::Value StartOf(const amqp::Value* offset) {
  return offset == nullptr ? amqp::Value("next") : *offset;
}

bool DependsOnTime(const amqp::Value& start) {
  return start.AsString() != nullptr && start != amqp::Value("first");
}

int64_t NextOffset(const StreamPosition::Message& known) {
  return known.offset + (known.is_settled ? 1 : 0);
}

amqp::Value TimeValue(int64_t seconds) {
  return amqp::Value(amqp::Timestamp{static_cast<uint64_t>(std::max<int64_t>(seconds, 0))});
}

}  // namespace

uint64_t StreamPosition::DigestOf(std::string_view id, std::string_view body) {
  return broker::StableHash(id, uint64_t{body.size()} << 32 | base::Crc32c(body));
}

uint64_t StreamPosition::HashOf(std::string_view stream, const amqp::Value* offset) {
  constexpr std::string_view kAddressPrefix = "/queues/";
  std::string name(stream);
  if (stream.starts_with(kAddressPrefix))
    name = base::DecodePercent(name.substr(kAddressPrefix.size())).value_or(name);
  return broker::StableHash(name, broker::StableHash(StartOf(offset).ToText())) | 1;
}

void StreamPosition::Losses::Add(int64_t start) {
  const bool has_run = std::ranges::any_of(sources, &Source::is_trusted);
  since = has_run ? start : std::min(start, since.value_or(start));
  for (Source& each : sources) each.is_trusted = false;
}

void StreamPosition::Losses::Remember(const Source& source) {
  std::erase_if(sources, [&source](const Source& each) { return each.stream == source.stream; });
  if (sources.size() >= kSourcesMax) sources.erase(sources.begin());
  sources.push_back(source);
}

StreamPosition::Losses::Source StreamPosition::Losses::Find(uint64_t stream) const {
  const auto found = std::ranges::find(sources, stream, &Source::stream);
  return found == sources.end() ? Source{.stream = stream} : *found;
}

StreamPosition::State StreamPosition::state() const {
  State state = state_;
  if (!unsettled_.empty()) state.known = unsettled_.begin()->second;
  return state;
}

bool StreamPosition::empty() const {
  return state_ == State{.stream = state_.stream,
                         .depends_on_time = state_.depends_on_time,
                         .losses = state_.losses};
}

StreamPosition::Losses StreamPosition::LossesAfterLeaving() const {
  State last = state();
  if (last.depends_on_time && last.read_until) {
    Losses::Source source = last.losses.Find(last.stream);
    source.read_until = last.read_until;
    source.forgotten = last.known ? NextOffset(*last.known) : last.forgotten;
    last.losses.Remember(source);
  }
  return last.losses;
}

void StreamPosition::Begin(std::string_view stream, const amqp::Value* offset) {
  const amqp::Value start = StartOf(offset);
  const uint64_t hash = HashOf(stream, offset);
  *this = StreamPosition(hash == state_.stream ? state()
                                               : State{.stream = hash,
                                                       .period = state_.period,
                                                       .shares_identity = state_.shares_identity,
                                                       .losses = LossesAfterLeaving()});
  start_ = start;
  state_.depends_on_time = DependsOnTime(start);
}

// Returns where the definition's offset would begin at `now`, in seconds since 1970.
int64_t StreamPosition::FindTimeOfStart(absl::Time now) const {
  const auto spec = stream::OffsetSpecOf(&start_, {absl::ToUnixMillis(now)});
  const auto* const age = spec ? std::get_if<stream::Timestamp>(&*spec) : nullptr;
  return absl::ToUnixSeconds(age == nullptr ? now : absl::FromUnixMillis(age->ms));
}

std::optional<amqp::Value> StreamPosition::FindStartInNewStream() const {
  if (state_.since) return TimeValue(*state_.since - kClockDifferenceMaxSeconds);
  if ((state_.may_be_new || state_.known) && start_.AsInteger()) return amqp::Value("first");
  return std::nullopt;
}

std::optional<amqp::Value> StreamPosition::OnConsume(absl::Time now) {
  if (state_.known)
    return amqp::Value(has_delivery_ ? NextOffset(*state_.known) : state_.known->offset);
  if (std::optional<amqp::Value> start = FindStartInNewStream()) return start;
  if (state_.depends_on_time && stream::OffsetSpecOf(&start_, {absl::ToUnixMillis(now)}))
    state_.since = FindTimeOfStart(now);
  return std::nullopt;
}

// Unless a delivery follows at once, the link is at the end of the stream.
void StreamPosition::OnConsuming(absl::Time now) {
  if (!HasBegun()) {
    state_.read_until = absl::ToUnixSeconds(now) - kClockDifferenceMaxSeconds;
    // The lost site may have this link too.
    if (state_.losses.since) state_.shares_identity = true;
  }
  if (state_.losses.since || state_.period != 0)
    state_.losses.Remember({.stream = state_.stream, .period = state_.period, .is_trusted = true});
}

StreamPosition::Finding StreamPosition::Check(const Message& delivered) const {
  const std::optional<Message> known = Awaited();
  if (!known) return Finding::kNew;
  if (delivered.offset > known->offset)
    return delivered.offset > NextOffset(*known) ? Finding::kAfterGap : Finding::kNew;
  if (delivered.offset < known->offset || delivered.digest != known->digest)
    return Finding::kReplaced;
  return known->is_settled ? Finding::kSettled : Finding::kNew;
}

bool StreamPosition::BeginsLater(int64_t offset) const {
  if (state_.known || state_.forgotten) return false;
  return offset > (start_ == amqp::Value("first") ? 0 : start_.AsInteger().value_or(offset));
}

void StreamPosition::OnDelivered(uint64_t tag, const Message& delivered, absl::Time now) {
  unsettled_.emplace_hint(unsettled_.end(), tag, delivered);
  has_delivery_ = true;
  state_.read_until = absl::ToUnixSeconds(now) + 1;
  state_.forgotten.reset();
  state_.known = {.offset = delivered.offset, .digest = delivered.digest, .is_settled = true};
  state_.is_rewound = state_.is_elsewhere = state_.may_be_restored = false;
}

void StreamPosition::OnOtherLogin(bool has_same_server) {
  if (!has_same_server && !state_.depends_on_time) ForgetOffsets();  // A new start skips nothing.
  state_.is_elsewhere = state_.is_elsewhere || !has_same_server;
  // Other servers may have a position from the lost time.
  const bool is_doubtful = !has_same_server && state_.losses.since.has_value();
  state_.is_rewound = state_.is_rewound || state_.known.has_value() || is_doubtful;
}

std::optional<amqp::Value> StreamPosition::FindStartAtWarren() const {
  if (state_.is_rewound && state_.known) return amqp::Value(state_.known->offset);
  const std::optional<amqp::Value> start = FindStartInNewStream();
  return !start && state_.is_rewound && !state_.depends_on_time ? start_ : start;
}

StreamPosition::LatestStart StreamPosition::FindLatestStart(uint64_t stream) const {
  LatestStart latest;
  // Any position of the source may be from a first consumer in the lost time.
  if (const auto lost = state_.losses.since; lost && state_.losses.Concern(stream) && !HasBegun()) {
    if (!DependsOnTime(start_)) return {.offset = start_};
    const int64_t first = FindTimeOfStart(absl::FromUnixSeconds(*lost));
    // If the link has read this stream before, it would have continued where it has left it.
    const Losses::Source left = state_.losses.Find(stream);
    if (left.forgotten) latest.offset = amqp::Value(*left.forgotten);
    const int64_t time = std::min(first, state_.since.value_or(first)) - kClockDifferenceMaxSeconds;
    latest.time = TimeValue(std::min(time, left.read_until.value_or(time)));
    return latest;
  }
  if (!state_.may_be_restored && !state_.shares_identity) return latest;
  if (state_.read_until) latest.time = TimeValue(*state_.read_until);
  if (const auto next = state_.known ? NextOffset(*state_.known) : state_.forgotten) {
    latest.offset = amqp::Value(*next);
  } else if (!state_.read_until) {
    latest.offset = FindStartInNewStream().value_or(start_);
  }
  return latest;
}

void StreamPosition::ForgetOffsets() {
  if (const std::optional<Message> known = state().known) state_.forgotten = NextOffset(*known);
  state_.may_be_new = state_.may_be_new || state_.known.has_value();
  state_.known.reset();
  unsettled_.clear();
}

}  // namespace warren::links
