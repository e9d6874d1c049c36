// OpenBatch: the messages that a session collects for its next command.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "replication/session/queue_entry.h"

namespace warren::replication {

// A batch may wait for the node's next interval, but only if each of its messages may.
//
// Thread safety: a plain value.
class OpenBatch {
 public:
  size_t size() const { return contents_.size(); }
  size_t bytes() const { return bytes_; }
  std::optional<base::MonotonicTime> due() const { return due_; }  // Set if any message may wait.

  void Add(queue::NewMessage&& message, base::BytesChain&& content, size_t bytes) {
    publish().messages.push_back(std::move(message));
    contents_.push_back(std::move(content));
    bytes_ += bytes;
  }
  // Lets the last message wait. Returns true for the first one; SetDue() must then follow.
  bool LetWait() { return waiting_ < size() && waiting_++ == 0; }
  void SetDue(base::MonotonicTime now, absl::Duration interval) {
    due_ = now + (interval - now.SinceZero() % interval);
  }
  bool MayWait() const { return due_ && waiting_ == size(); }
  // The same for a wait at the leader, instead of in this batch.
  void LetWaitAtLeader() { waiting_at_leader_ = std::min(waiting_at_leader_ + 1, size()); }
  bool MayWaitAtLeader() const { return waiting_at_leader_ == size(); }

  // Returns the entry with all messages, and begins the next batch.
  SealedPayload Seal(const queue::Stamp& stamp) {
    publish().stamp = stamp;
    SealedPayload payload = PackContents(command_, contents_);
    Clear();
    return payload;
  }
  void Clear() {
    publish().messages.clear();
    contents_.clear();
    bytes_ = waiting_ = waiting_at_leader_ = 0;
    due_.reset();
  }

 private:
  queue::Publish& publish() { return std::get<queue::Publish>(command_); }

  queue::Command command_ = queue::Publish();
  std::vector<base::BytesChain> contents_;  // One for each message.
  size_t bytes_ = 0;
  size_t waiting_ = 0;
  size_t waiting_at_leader_ = 0;
  std::optional<base::MonotonicTime> due_;
};

}  // namespace warren::replication
