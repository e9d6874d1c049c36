#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>

#include "base/back_off.h"
#include "links/link_logic.h"
#include "links/message_sink.h"

namespace warren::links {

// Holds the messages that the destination refuses for their content, while others pass them. Offers
// them to the destination again, one every few seconds. With a queue for refused messages, moves
// them to that queue of the source broker instead.
class IsolatedMessages {
 public:
  // `queue` may be empty. `moved` is called when the queue has confirmed a message.
  IsolatedMessages(LinkRun* run, std::string queue, base::Callback<void(const HeldMessage&)> moved);
  IsolatedMessages(const IsolatedMessages&) = delete;
  IsolatedMessages& operator=(const IsolatedMessages&) = delete;

  void Add(HeldMessage message, const std::string& why);
  // Call when the destination has accepted a message that was isolated.
  void OnAccepted(const HeldMessage& message);
  void Retry(MessageSink* destination);  // Sends the next message if that is due.
  void Tick();                           // Call once a second.

  size_t size() const { return size_; }
  size_t bytes() const { return bytes_; }
  std::string Problem() const;

 private:
  void OpenQueue();
  void RetryLater(HeldMessage message);

  LinkRun* const run_;
  const std::string queue_;
  base::Callback<void(const HeldMessage&)> moved_;
  std::unique_ptr<MessageSink> mover_;  // To the queue; created for the first message.
  bool has_mover_failed_ = false;
  std::string why_not_moved_;

  std::deque<HeldMessage> waiting_;
  size_t size_ = 0;  // Including the one that is being sent.
  size_t bytes_ = 0;
  std::string why_;  // Of the latest refusal.
  base::BackOff delays_;
  base::MonotonicTime retry_at_;
};

}  // namespace warren::links
