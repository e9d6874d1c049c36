// FrameBudget: keeps the requests of one vhost from delaying the other clients of a shard.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/functional/any_invocable.h"

#include "broker/clients/client_context.h"
#include "broker/ports/lifetime.h"

namespace warren::broker {

// One read can have thousands of frames that no rate bounds, or one that takes milliseconds. And a
// turn of the shard has hundreds of reads. So all connections of a vhost with quotas share a turn,
// and so do all connections that have no vhost yet:
//
//   bytes    After about 100 kB, connections wait for a later turn, in order. Each may read a
//            little between two waits, and before the first one enough for its login.
//   frames   After about a thousand, each connection executes one frame in each turn.
//
// Thread safety: the client's shard only.
class FrameBudget {
 public:
  // `wake` is called when is_waiting() has become false. Both must outlive this object.
  FrameBudget(ClientContext* client, absl::AnyInvocable<void()>* wake)
      : client_(client), wake_(wake) {}

  // Call before the frames of a read. If it returns false, offer the same bytes again later.
  bool Admits(size_t bytes);
  bool is_waiting() const { return state_ == State::kWaiting; }
  // Call after each frame. Returns true if it has paused the client until the end of the turn.
  bool Spend() { return is_limited_ && SpendLimited(); }

 private:
  enum class State : uint8_t { kIdle, kWaiting, kAdmitted };
  bool SpendLimited();

  ClientContext* const client_;
  absl::AnyInvocable<void()>* const wake_;
  bool is_limited_ = false;  // As of the latest read.
  State state_ = State::kIdle;
  uint8_t uncounted_frames_ = 0;
  size_t uncounted_bytes_ = 0;
  Lifetime lifetime_;
};

}  // namespace warren::broker
