#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/containers/ring.h"
#include "bench/load/checker.h"
#include "bench/load/options/options.h"
#include "bench/load/pacer.h"
#include "bench/load/producer.h"
#include "bench/load/stamp.h"

namespace warren::load {

// Consumes from one queue, and passes the messages to a checker. With a rate or a latency, it
// processes them one after another; otherwise immediately. A subclass adds the protocol.
//
// Thread safety: use it on the thread of the connection. The checker needs the same thread.
class Consumer {
 public:
  struct Place {
    Checker* checker = nullptr;
    uint32_t number_in_checker = 0;
  };

  virtual ~Consumer() = default;

  virtual void AckRest() {}  // Acknowledges the remaining messages of an incomplete multi-ack.
  bool Done() const {
    return options_->consumer_messages > 0 && received_ >= options_->consumer_messages;
  }

 protected:
  Consumer(const Options* options, Place place, boost::asio::io_context* context,
           ThreadStats* stats);

  // `tag` is passed to OnProcessed(). `read` is the number of the read from the socket.
  void OnMessage(std::string_view body, uint64_t tag, bool redelivered, uint64_t read);
  size_t pending() const { return pending_.size(); }

 private:
  struct Pending {
    uint64_t tag = 0;
    std::optional<Stamp> stamp;
    bool redelivered = false;
    uint32_t size = 0;
  };

  virtual void OnProcessed(uint64_t tag) = 0;

  void Take(const Pending& message, int64_t now);
  void Work();

  const Options* const options_;
  const Place place_;
  ThreadStats* const stats_;
  const bool is_slow_;
  uint64_t received_ = 0;
  uint64_t clock_read_in_ = 0;  // The number of the read at the time now_.
  uint32_t since_clock_ = 0;
  int64_t now_ = 0;
  base::Ring<Pending> pending_;  // Only for a slow consumer.
  Pacer pacer_;
  boost::asio::steady_timer timer_;
  bool working_ = false;
};

}  // namespace warren::load
