#include "bench/load/producer.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "bench/load/clock.h"

namespace warren::load {
namespace {

using amqp::client::ConfirmRange;

constexpr uint64_t kBatchMin = 512;

}  // namespace

Producer::Producer(const Options* options, Place place, boost::asio::io_context* context,
                   ThreadStats* stats, uint64_t group)
    : options_(options),
      place_(std::move(place)),
      stats_(stats),
      group_(group),
      batch_((kBatchMin + group - 1) / group * group),
      timer_(*context),
      pacer_(options->rate, 0) {}

void Producer::Start(int64_t now) {
  stopped_ = false;
  // Different start times, so that producers with the same rate do not all publish at the same
  // moment.
  const int64_t period = options_->rate > 0 ? static_cast<int64_t>(1e9 / options_->rate) : 0;
  const int64_t offset =
      period * place_.number /
      std::max<int64_t>(1, int64_t{options_->producers} * options_->producer_channels);
  pacer_ = Pacer(options_->rate, now + offset);
  Pump();
}

void Producer::Stop() {
  stopped_ = true;
  timer_.cancel();
}

uint64_t Producer::Allowed(int64_t now) {
  uint64_t allowed = std::min(pacer_.Due(now), batch_);
  if (options_->producer_messages > 0) {
    allowed = std::min(allowed, options_->producer_messages - sent_);
  }
  if (options_->confirm > 0) {
    const uint64_t open = confirms().outstanding();
    allowed = std::min(allowed, options_->confirm > open ? options_->confirm - open : 0);
  }
  return allowed;
}

void Producer::Pump() {
  if (stopped_ || !CanPublish()) return;
  const int64_t now = NowNanos();
  const uint64_t allowed = Allowed(now);
  PublishBatch(allowed);
  if (options_->producer_messages > 0 && sent_ >= options_->producer_messages) {
    Stop();
    return;
  }
  if (pacer_.Due(now) == 0) {
    WaitUntil(std::max(pacer_.NextAt(), now + 1));
  } else if (allowed == batch_ || (allowed > 0 && options_->confirm == 0)) {
    WaitUntil(0);
  }
}

void Producer::PublishBatch(uint64_t count) {
  while (count > 0 && CanPublish()) {
    const int64_t now = NowNanos();
    const uint64_t published = Publish(
        {.run = place_.run, .producer = place_.number, .sequence = sent_ + 1, .sent_at_nanos = now},
        std::min(count, group_));
    if (published == 0) return;
    for (uint64_t i = 0; i < published && options_->confirm > 0; ++i) sent_at_.PushBack(now);
    count -= published;
    sent_ += published;
    pacer_.Sent(published);
    stats_->active_nanos = now;
    stats_->total.sent += published;
    stats_->total.sent_bytes += published * options_->size;
  }
}

void Producer::OnReturn(std::string_view body) {
  ++stats_->total.returned;
  if (const auto stamp = ReadStamp(body)) refused_.Insert(stamp->sequence);
}

void Producer::ForgetTimes(uint64_t before) {
  if (before <= sent_at_base_) return;
  sent_at_.PopFront(before - sent_at_base_);
  sent_at_base_ = before;
}

void Producer::OnConfirm(const ConfirmRange& range) {
  const int64_t now = NowNanos();
  stats_->active_nanos = now;
  for (uint64_t number = range.first; number <= range.last; ++number) {
    const int64_t latency = now - sent_at_[number - sent_at_base_];
    stats_->confirm.Record(static_cast<uint64_t>(std::max<int64_t>(latency, 0)));
  }
  if (range.acked) {
    stats_->total.confirmed += range.count();
  } else {
    stats_->total.refused += range.count();
    // Confirms and message stamps have the same numbers.
    refused_.InsertRange(range.first, range.last);
  }
  // One answer can cover several ranges. The channel updates its window before it reports them, so
  // later ranges may still need their times.
  ForgetTimes(std::min(confirms().oldest(), range.last + 1));
}

bool Producer::Overdue(int64_t now) const {
  if (unconfirmed() == 0) return false;
  const uint64_t oldest = confirms().oldest();
  const int64_t sent_at = sent_at_[oldest - sent_at_base_];
  return now - sent_at > absl::ToInt64Nanoseconds(options_->confirm_timeout);
}

// With 0, continues after the event loop has processed other events.
void Producer::WaitUntil(int64_t at) {
  if (timer_set_) return;
  timer_set_ = true;
  if (at == 0) {
    boost::asio::post(timer_.get_executor(), [this] {
      timer_set_ = false;
      Pump();
    });
    return;
  }
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::nanoseconds(at)));
  timer_.async_wait([this](const boost::system::error_code&) {
    timer_set_ = false;
    Pump();
  });
}

}  // namespace warren::load
