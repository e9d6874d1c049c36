#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/client/confirm_window.h"
#include "base/containers/interval_set.h"
#include "base/containers/ring.h"
#include "bench/load/options/options.h"
#include "bench/load/pacer.h"
#include "bench/load/stamp.h"
#include "bench/load/stats.h"

namespace warren::load {

// The measurements of one thread.
struct ThreadStats {
  Counters total;
  base::Histogram confirm;
  base::Histogram end_to_end;
  int64_t active_nanos = 0;     // Time when a message was last sent, confirmed or received.
  int64_t consuming_nanos = 0;  // When the first consumer was started; 0 if there is none.
};

// Publishes stamped messages, as fast as the rate, the confirm window and the socket
// allow. Ends after Stop() or after the configured number of messages. A subclass adds the
// protocol.
//
// Thread safety: use it on the thread of the connection.
class Producer {
 public:
  struct Place {
    uint16_t number = 0;  // The producer's number in message stamps.
    uint8_t run = 0;
    std::string queue;  // The queue that should receive the messages.
    std::string exchange;
    std::string routing_key;
  };

  virtual ~Producer() = default;

  void Start(int64_t now);
  void Stop();  // Stops publishing. Confirms are still processed.
  // Publishes all messages that are allowed now. Call it whenever this may have changed.
  void Pump();

  const Place& place() const { return place_; }
  uint64_t sent() const { return sent_; }
  const base::IntervalSet& refused() const { return refused_; }
  bool Done() const { return stopped_; }
  uint64_t unconfirmed() const { return options_->confirm > 0 ? confirms().outstanding() : 0; }
  bool Overdue(int64_t now) const;  // True if a confirm is missing for longer than the timeout.

 protected:
  // Messages are published in groups of at most `group`, with one reading of the clock.
  Producer(const Options* options, Place place, boost::asio::io_context* context,
           ThreadStats* stats, uint64_t group);

  void OnConfirm(const amqp::client::ConfirmRange& range);
  void OnReturn(std::string_view body);

 private:
  // False while the connection is closed, blocked or full. Pump() must be called when this ends.
  virtual bool CanPublish() const = 0;
  // Publishes `count` messages. The first one has `stamp`. Returns the number that were published.
  virtual uint64_t Publish(Stamp stamp, uint64_t count) = 0;
  virtual const amqp::client::ConfirmWindow& confirms() const = 0;

  uint64_t Allowed(int64_t now);
  void PublishBatch(uint64_t count);
  void ForgetTimes(uint64_t before);  // Forgets the times of messages with lower numbers.
  void WaitUntil(int64_t at);

  const Options* const options_;
  const Place place_;
  ThreadStats* const stats_;
  const uint64_t group_;
  const uint64_t batch_;  // Messages published before the event loop continues; whole groups.
  boost::asio::steady_timer timer_;
  bool timer_set_ = false;
  Pacer pacer_;
  uint64_t sent_ = 0;
  bool stopped_ = true;
  base::IntervalSet refused_;  // Sequence numbers of nacked or returned messages.
  // Times of publishing, starting with the oldest unconfirmed message.
  base::Ring<int64_t> sent_at_;
  uint64_t sent_at_base_ = 1;  // The number of the first message in sent_at_.
};

}  // namespace warren::load
