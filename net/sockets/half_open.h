// HalfOpenLimiter: limits the connections whose handshake is not complete.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"

namespace warren::net {

// Prevents strangers from using all descriptors, and from keeping clients out. At a limit, a new
// connection replaces the oldest one that has sent nothing for kSilence, or else the oldest one of
// an address that has more of them. Otherwise it is refused: if the clients of one address replaced
// each other, no slow login would ever end.
//
// A connection is replaced by shutting its socket down. Its owner then closes it as usual.
//
// Thread safety: any thread.
class HalfOpenLimiter {
 public:
  static constexpr absl::Duration kSilence = absl::Seconds(1);

  explicit HalfOpenLimiter(uint32_t per_address_max, uint32_t total_max = 0)  // 0: no limit.
      : per_address_max_(per_address_max), total_max_(total_max) {}

  // Ticket: the permission for one handshake. Its destructor returns it. It must be returned before
  // its socket is closed.
  class Ticket {
   public:
    Ticket() = default;
    Ticket(Ticket&& other) noexcept { *this = std::move(other); }
    Ticket& operator=(Ticket&& other) noexcept {
      std::swap(limiter_, other.limiter_);
      std::swap(number_, other.number_);
      std::swap(is_silent_, other.is_silent_);
      std::swap(has_replaced_, other.has_replaced_);
      return *this;
    }
    ~Ticket() { Return(); }

    bool is_held() const { return limiter_ != nullptr; }
    bool has_replaced() const { return has_replaced_; }
    // Call when the client has sent something.
    void EndSilence() {
      if (limiter_ != nullptr && std::exchange(is_silent_, false)) limiter_->EndSilence(number_);
    }
    void Return() {
      if (limiter_ != nullptr) std::exchange(limiter_, nullptr)->Leave(number_);
    }

   private:
    friend class HalfOpenLimiter;
    HalfOpenLimiter* limiter_ = nullptr;
    uint64_t number_ = 0;
    bool is_silent_ = true;
    bool has_replaced_ = false;
  };

  // Returns a ticket for a handshake with this address; is_held() is false if it is refused. An
  // empty address is not known yet, and has no limit of its own.
  Ticket Enter(const std::string& address, int socket, base::MonotonicTime now);
  // Replaces a connection for a new one from this address. Returns false if none may be replaced.
  bool MakeRoom(const std::string& address, base::MonotonicTime now);

 private:
  using Numbers = absl::btree_set<uint64_t>;  // Of tickets; the oldest is first.
  struct Connection {
    std::string address;
    int socket = -1;
    base::MonotonicTime since;
  };
  struct Address {
    Numbers all;
    Numbers silent;
  };

  void EndSilence(uint64_t number);
  void Leave(uint64_t number);
  size_t CountOf(const std::string& address) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool ReplaceSilent(const Numbers& silent, base::MonotonicTime now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool ReplaceAny(const std::string& address, base::MonotonicTime now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Replace(uint64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Remove(uint64_t number) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const uint32_t per_address_max_;
  const uint32_t total_max_;
  absl::Mutex mutex_;
  uint64_t last_number_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::btree_map<uint64_t, Connection> connections_ ABSL_GUARDED_BY(mutex_);
  Numbers silent_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<std::string, Address> addresses_ ABSL_GUARDED_BY(mutex_);
  std::set<std::pair<size_t, std::string>> by_count_ ABSL_GUARDED_BY(mutex_);  // Of addresses_.
};

}  // namespace warren::net
