// Finding: one problem of one object. The rules in diagnosis/ find them.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/monotonic_time.h"
#include "operations/context/host.h"

namespace warren::operations {

enum class Severity : uint8_t {
  kCritical,  // Clients cannot work now, or very soon.
  kWarning,   // An operator should act.
  kInfo,      // Probably intended, or over soon.
};
const char* NameOf(Severity severity);

struct Finding {
  struct Object {
    std::string_view type;  // A literal, such as "queue" or "node"; see api::Finding.
    std::string vhost{};
    std::string name{};
  };
  Severity severity = Severity::kWarning;
  Object object{};
  // A literal without the object's name. Findings with the same summary are shown as one.
  std::string_view summary{};
  std::string evidence{};
  std::string next_step{};
  double weight = 0;                 // Of findings with the same summary, the heaviest is first.
  std::string for_monitors{};        // Continues the evidence, for users who may see all vhosts.
  std::string for_administrators{};  // The same, for text that has properties of messages.
  std::string_view kind{};           // The name of the rule; Judge() sets it.
};

// Both require the order of Judge().
std::vector<api::Finding> ToRows(std::span<const Finding> findings);
std::vector<api::Finding> ToMergedRows(std::span<const Finding> findings);

// The result of the last diagnosis. Thread safety: any thread.
class LastFindings {
 public:
  using Pointer = std::shared_ptr<const std::vector<Finding>>;

  Pointer NewerThan(base::MonotonicTime time) const {  // Null if there is none.
    const absl::MutexLock lock(&mutex_);
    return found_at_ > time ? findings_ : nullptr;
  }
  void Set(Pointer findings, base::MonotonicTime now) {
    const absl::MutexLock lock(&mutex_);
    findings_ = std::move(findings);
    found_at_ = now;
  }

 private:
  mutable absl::Mutex mutex_;
  Pointer findings_ ABSL_GUARDED_BY(mutex_);
  base::MonotonicTime found_at_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::operations
