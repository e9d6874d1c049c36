#include "broker/publishing/confirms.h"

#include <algorithm>
#include <utility>

namespace warren::broker {

uint64_t Confirms::Begin(uint32_t queues, std::shared_ptr<ExchangeTraffic> exchange) {
  pending_.PushBack({.waits_for = queues, .exchange = std::move(exchange)});
  if (queues == 0) {
    Decide(last());
  } else {
    ++undecided_;
  }
  return last();
}

void Confirms::Decide(uint64_t number) {
  const Message& message = pending_[number - first_];
  if (!message.refused && message.exchange != nullptr) ++message.exchange->confirmed;
  has_news_ = true;
  if (number == decided_to_) {
    ++decided_to_;
  } else {
    scattered_.push_back(number);
  }
}

void Confirms::Resolve(uint64_t first, uint64_t last_number, bool took) {
  first = std::max(first, first_);
  last_number = std::min(last_number, last());
  for (uint64_t number = first; number <= last_number; ++number) {
    Message& message = pending_[number - first_];
    if (message.waits_for == 0) continue;
    message.refused = message.refused || !took;
    if (--message.waits_for > 0) continue;
    --undecided_;
    Decide(number);
  }
}

Confirms::Sent Confirms::SendResults(SendFn ack, SendFn nack) {
  Sent sent;
  if (!has_news_) return sent;
  has_news_ = false;
  // The oldest messages: each run of equal results is sent as one frame.
  uint64_t unsent = 0;  // Number of messages in the current run.
  bool refused = false;
  const auto end_run = [&](uint64_t last_number) {
    if (unsent == 0) return;
    // With `multiple`, the frame also covers earlier messages, but these were already reported.
    (refused ? nack : ack)(last_number, unsent > 1);
    (refused ? sent.refused : sent.acknowledged) += unsent;
    unsent = 0;
  };
  while (!pending_.empty() && pending_.front().waits_for == 0) {
    const Message& message = pending_.front();
    if (!message.sent) {
      if (message.refused != refused) end_run(first_ - 1);
      refused = message.refused;
      ++unsent;
    } else {
      end_run(first_ - 1);
    }
    pending_.PopFront();
    ++first_;
  }
  end_run(first_ - 1);
  decided_to_ = first_;
  std::sort(scattered_.begin(), scattered_.end());
  for (const uint64_t number : scattered_) {
    if (number < first_) continue;  // Sent above.
    Message& message = pending_[number - first_];
    message.sent = true;
    (message.refused ? nack : ack)(number, false);
    ++(message.refused ? sent.refused : sent.acknowledged);
  }
  scattered_.clear();
  return sent;
}

}  // namespace warren::broker
