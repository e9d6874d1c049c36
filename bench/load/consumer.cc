#include "bench/load/consumer.h"

#include <algorithm>
#include <chrono>

#include "bench/load/clock.h"

namespace warren::load {
namespace {

constexpr uint32_t kPerReading = 16;  // Messages for each reading of the clock.

}  // namespace

Consumer::Consumer(const Options* options, Place place, boost::asio::io_context* context,
                   ThreadStats* stats)
    : options_(options),
      place_(place),
      stats_(stats),
      is_slow_(options->consumer_rate > 0 || options->consumer_latency > absl::ZeroDuration()),
      pacer_(options->consumer_rate, NowNanos()),
      timer_(*context) {}

void Consumer::OnMessage(std::string_view body, uint64_t tag, bool redelivered, uint64_t read) {
  if (Done()) return;
  const Pending message{.tag = tag,
                        .stamp = ReadStamp(body),
                        .redelivered = redelivered,
                        .size = static_cast<uint32_t>(body.size())};
  if (is_slow_) {
    pending_.PushBack(message);
    if (!working_) Work();
    return;
  }
  // Messages from the same read have arrived together.
  if (read != clock_read_in_ || ++since_clock_ >= kPerReading) {
    clock_read_in_ = read;
    since_clock_ = 0;
    now_ = NowNanos();
  }
  Take(message, now_);
}

void Consumer::Take(const Pending& message, int64_t now) {
  if (Done()) return;
  ++received_;
  stats_->active_nanos = now;
  ++stats_->total.received;
  stats_->total.received_bytes += message.size;
  if (message.stamp.has_value()) {
    const bool judged =
        place_.checker->Received(place_.number_in_checker, *message.stamp, message.redelivered);
    const std::optional<int64_t> latency = message.stamp->AgeAt(now);
    if (judged && latency.has_value()) stats_->end_to_end.Record(static_cast<uint64_t>(*latency));
  } else {
    place_.checker->ReceivedUnstamped();
  }
  OnProcessed(message.tag);
}

// Processes one message when it is due, and then waits for the next one.
void Consumer::Work() {
  working_ = !pending_.empty();
  if (!working_) return;
  const int64_t now = NowNanos();
  const int64_t at = std::max(pacer_.unlimited() ? now : pacer_.NextAt(),
                              now + absl::ToInt64Nanoseconds(options_->consumer_latency));
  if (at <= now) pacer_.Due(now);  // Idle time is not compensated by a higher rate later.
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::nanoseconds(at)));
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error || pending_.empty()) return;
    const Pending message = pending_.front();
    pending_.PopFront();
    pacer_.Sent(1);
    Take(message, NowNanos());
    Work();
  });
}

}  // namespace warren::load
