// Pool: the threads that talk to the LDAP servers.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "auth/ldap/connection.h"
#include "auth/ldap/rules.h"
#include "base/logging/logger.h"

namespace warren::auth::ldap {

inline constexpr size_t kWaitingJobsMax = 10'000;  // Further jobs fail at once.

class Job {
 public:
  virtual ~Job() = default;
  // After UNAVAILABLE, it may be called again with another connection.
  virtual absl::Status Run(Connection* connection, const Rules& rules) = 0;
  // Called once, with the result of the last Run(), or the reason why there was none.
  virtual void Finish(const absl::Status& status) = 0;
};

// A worker has one thread and at most one connection. It starts when a job finds no idle worker,
// and ends when it has been idle for `idle_timeout`. Each job ends within `timeout` of Submit().
//
// Jobs begin with the server that has last replaced a failed one, so that a dead server delays only
// the jobs that find it dead.
//
// Must be owned by a shared_ptr, and be stopped. Thread safety: any thread.
class Pool : public std::enable_shared_from_this<Pool> {
 public:
  Pool(RulesPointer rules, base::Logger log) : log_(std::move(log)), rules_(std::move(rules)) {}

  RulesPointer rules() const;
  uint64_t version() const { return version_.load(std::memory_order_acquire); }  // Of the rules.
  // Later jobs use these rules, and new connections, beginning with the first server.
  void SetRules(RulesPointer rules);
  // Logs a result, if the settings ask for that.
  void LogDecision(const std::string& user, const std::string& text) const;

  // Does not block. May call Finish() during this call.
  void Submit(std::unique_ptr<Job> job);
  // Fails all jobs, and waits for the threads.
  void Stop();

 private:
  struct Task {
    std::unique_ptr<Job> job;
    RulesPointer rules;
    base::MonotonicTime deadline;
  };
  struct Worker {
    std::thread thread;
    std::condition_variable wake;
    bool is_idle = false;
  };
  struct Link {  // The connection of a worker.
    RulesPointer rules;
    size_t server = 0;
    std::optional<Connection> connection;
  };

  absl::Status FindWorker();  // Requires mutex_.
  void Work(std::list<Worker>::iterator self);
  std::optional<Task> Take(std::list<Worker>::iterator self);
  absl::Status Run(const Task& task, Link* link);

  const base::Logger log_;
  const base::SystemClock clock_ = {};
  std::atomic<bool> is_stopped_ = false;
  std::atomic<uint64_t> version_ = 0;
  std::atomic<size_t> first_server_ = 0;

  mutable std::mutex mutex_;  // Guards the rest.
  RulesPointer rules_;
  std::deque<Task> tasks_;
  std::list<Worker> workers_;
  std::vector<Worker*> idle_;  // The last one gets the next job, so that the others can end.
  std::thread ended_;          // The next worker that ends joins it.
};

}  // namespace warren::auth::ldap
