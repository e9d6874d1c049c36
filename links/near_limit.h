// NearLimit: copies of the messages that a link's source will soon drop at its delivery limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "absl/functional/function_ref.h"

#include "amqp/client/message.h"
#include "base/logging/logger.h"
#include "links/kept_message.h"

namespace warren::links {

// An attempt of a link adds the unsettled messages that have at most two returns left. Its end
// returns them to the source, and the next attempt on this node sends the copies that were kept.
//
// Threads: the links' thread.
class NearLimit {
 public:
  enum class Risk : uint8_t {
    kFewReturns,   // The limit is low.
    kManyReturns,  // The message has used half of the limit.
    kLastReturn,   // The source drops the message if it is returned.
    kDropped,      // That has happened, so this is the only copy.
  };
  void Add(const amqp::client::DeliveryView& message, Risk risk);
  bool Remove(amqp::DeliveryTag tag);  // Returns true if it was the only copy.
  bool empty() const { return copies_.empty(); }
  size_t dropped() const { return dropped_; }
  size_t last_copies() const { return last_copies_; }  // With Risk::kLastReturn or kDropped.
  static bool IsCopy(amqp::DeliveryTag tag) { return tag.value() >= kFirstCopyTag; }

  void OnReturned();  // The source has taken all messages back.
  // Call when an attempt ends. Keeps the copies of dropped messages. Without any, keeps the oldest
  // copy if it has at least `risk`: the next attempt can test the destination with it, without
  // another return. The kept copies count in `*held_bytes` until they are removed.
  void KeepForNextAttempt(Risk risk, const std::shared_ptr<size_t>& held_bytes);
  void KeepOnlyDropped();  // Requires: no attempt uses the copies.
  // Calls `send` for each copy, in order, with a tag for which IsCopy() holds. The copies stay
  // until they are removed.
  void Resend(absl::FunctionRef<void(const amqp::client::DeliveryView&)> send);
  void Append(NearLimit later);  // Requires: no attempt uses either object.
  // Removes all copies. Logs an error if messages are lost with them.
  void Discard(const base::Logger& log, std::string_view why);

 private:
  static constexpr uint64_t kFirstCopyTag = uint64_t{1} << 62;  // Deliveries count from 1.

  struct Copy {
    KeptMessage message;
    Risk risk = Risk::kFewReturns;
    std::shared_ptr<void> charge{};  // Its deleter subtracts the bytes again.
  };

  std::map<amqp::DeliveryTag, Copy> copies_;
  size_t last_copies_ = 0;
  size_t dropped_ = 0;
};

}  // namespace warren::links
