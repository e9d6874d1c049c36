// ClientGate: decides whether clients may connect.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace warren::server {

// Refuses clients while there is at least one reason. Each reason ends independently. For example,
// a node in maintenance mode stays closed when a partition ends.
//
// Thread safety: any thread. The functions in Moves are called one at a time. They must not return
// before the change has taken effect.
class ClientGate {
 public:
  // kSuspended only refuses new clients.
  enum class Reason : uint8_t { kSplit, kFenced, kDrained, kSuspended, kNotActiveSite };
  struct Moves {
    std::function<void()> open;                        // New clients can connect.
    std::function<void()> suspend;                     // New clients cannot connect any more.
    std::function<void(const std::string& why)> shut;  // Connected clients are also disconnected.
  };

  // Initially, new clients can connect.
  explicit ClientGate(Moves moves) : moves_(std::move(moves)) {}

  void Shut(Reason reason, std::string why) { Set(reason, std::move(why)); }
  // Removes the reason. Clients can connect again when no reason is left.
  void Open(Reason reason) { Set(reason, std::string()); }
  // Calls `move` unless the gate is shut. No other move runs meanwhile.
  void IfOpen(const std::function<void()>& move);
  // Empty if clients can connect.
  std::string why_shut() const;
  std::string WhyShutApartFromSite() const;
  bool IsShutFor(Reason reason) const;

 private:
  void Set(Reason reason, std::string why);
  enum class Position : uint8_t { kOpen, kSuspended, kShut };
  Position Now() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::string Why() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool Has(Reason reason) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return !reasons_[static_cast<size_t>(reason)].empty();
  }

  const Moves moves_;
  absl::Mutex moving_ ABSL_ACQUIRED_BEFORE(mutex_);
  mutable absl::Mutex mutex_;
  std::array<std::string, 5> reasons_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::server
