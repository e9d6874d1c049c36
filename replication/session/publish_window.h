// PublishWindow: limits a session's messages whose outcome is not known yet.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "replication/session/session.h"

namespace warren::replication {

// Thread safety: a plain value.
class PublishWindow {
 public:
  bool HasRoom(const SessionConfig& config) const {
    return bytes_ < config.unresolved_bytes_max && messages_ < config.unresolved_messages_max;
  }
  size_t bytes() const { return bytes_; }
  PublishId last() const { return last_; }

  // Returns the id of the new message.
  PublishId Add(size_t bytes) {
    bytes_ += bytes;
    ++messages_;
    return last_ = last_ + 1;
  }
  void Resolve(uint32_t messages, size_t bytes) {
    bytes_ -= bytes;
    messages_ -= messages;
  }

  // A publisher that was refused must be told once when there is room again.
  bool is_awaited() const { return is_awaited_; }
  void set_awaited(bool is_awaited) { is_awaited_ = is_awaited; }

 private:
  PublishId last_;
  size_t bytes_ = 0;
  uint32_t messages_ = 0;
  bool is_awaited_ = false;
};

}  // namespace warren::replication
