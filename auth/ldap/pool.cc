#include "auth/ldap/pool.h"

#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"

namespace warren::auth::ldap {

RulesPointer Pool::rules() const {
  const std::lock_guard lock(mutex_);
  return rules_;
}

void Pool::SetRules(RulesPointer rules) {
  const std::lock_guard lock(mutex_);
  rules_ = std::move(rules);
  first_server_ = 0;
  ++version_;
}

void Pool::LogDecision(const std::string& user, const std::string& text) const {
  if (!rules()->settings.logs_decisions) return;
  log_.Info("auth.ldap_decided", {{"user", user}, {"result", text}});
}

void Pool::Submit(std::unique_ptr<Job> job) {
  std::unique_lock lock(mutex_);
  const absl::Status status = FindWorker();
  if (status.ok()) {
    tasks_.push_back({std::move(job), rules_, clock_.Now() + rules_->settings.timeout});
    return;
  }
  lock.unlock();
  job->Finish(status);
}

absl::Status Pool::FindWorker() {
  if (is_stopped_) return absl::UnavailableError("this node is stopping");
  if (tasks_.size() >= kWaitingJobsMax) {
    return absl::UnavailableError(
        absl::StrCat(kWaitingJobsMax, " requests already wait for the LDAP server"));
  }
  if (!idle_.empty()) {
    idle_.back()->is_idle = false;
    idle_.back()->wake.notify_one();
    idle_.pop_back();
  } else if (workers_.size() < rules_->settings.workers_max) {
    const auto worker = workers_.emplace(workers_.end());
    try {
      worker->thread = std::thread([pool = shared_from_this(), worker] { pool->Work(worker); });
    } catch (const std::system_error& error) {
      workers_.erase(worker);
      if (workers_.empty()) {
        return absl::UnavailableError(absl::StrCat("cannot start a thread: ", error.what()));
      }
    }
  }
  return absl::OkStatus();
}

void Pool::Stop() {
  std::vector<std::thread> threads;
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
    threads.push_back(std::move(ended_));
    for (Worker& worker : workers_) {
      threads.push_back(std::move(worker.thread));
      worker.wake.notify_one();
    }
  }
  for (std::thread& thread : threads) {
    // A callback may have released the backend.
    if (thread.get_id() == std::this_thread::get_id()) thread.detach();
    if (thread.joinable()) thread.join();
  }
}

void Pool::Work(std::list<Worker>::iterator self) {
  base::NameThisThread("ldap");
  Link link;
  while (const std::optional<Task> task = Take(self)) task->job->Finish(Run(*task, &link));
}

// Returns nullopt if the worker must end.
std::optional<Pool::Task> Pool::Take(std::list<Worker>::iterator self) {
  std::unique_lock lock(mutex_);
  // The worker is still idle after a wait that has timed out.
  while (tasks_.empty() && !is_stopped_ && !self->is_idle) {
    self->is_idle = true;
    idle_.push_back(&*self);
    base::WaitFor(self->wake, lock, rules_->settings.idle_timeout,
                  [&] { return !self->is_idle || is_stopped_; });
  }
  if (std::exchange(self->is_idle, false)) std::erase(idle_, &*self);
  if (!tasks_.empty()) {
    Task task = std::move(tasks_.front());
    tasks_.pop_front();
    return task;
  }
  if (is_stopped_) return std::nullopt;
  std::thread previous = std::exchange(ended_, std::move(self->thread));
  workers_.erase(self);
  lock.unlock();
  if (previous.joinable()) previous.join();
  return std::nullopt;
}

// Tries the old connection, which a server or a firewall may have dropped, and then each server.
// Only the last attempt may wait for all the remaining time: a client gives up before the timeout.
absl::Status Pool::Run(const Task& task, Link* link) {
  const Settings& settings = task.rules->settings;
  const size_t count = settings.servers.size();
  const size_t first = first_server_ % count;
  if (link->rules != task.rules || link->server != first) link->connection.reset();
  link->rules = task.rules;
  absl::Status status = absl::UnavailableError(
      "no connection to the LDAP server was free in time; see auth_ldap.connection_pool_size");
  for (size_t left = count + (link->connection.has_value() ? 1 : 0); left > 0; --left) {
    if (is_stopped_) return absl::UnavailableError("this node is stopping");
    const absl::Duration time_left = task.deadline - clock_.Now();
    if (time_left <= absl::ZeroDuration()) break;
    const bool is_new = left <= count;
    if (is_new) link->server = (first + count - left) % count;
    Connection& connection = is_new ? link->connection.emplace(&is_stopped_) : *link->connection;
    connection.SetLimits(task.deadline, time_left / static_cast<int64_t>(left == 1 ? 1 : 2 * left));
    status = is_new
                 ? connection.Open(settings.servers[link->server], settings, task.rules->tls.get())
                 : absl::OkStatus();
    if (status.ok()) status = task.job->Run(&connection, *task.rules);
    if (!absl::IsUnavailable(status)) {
      if (link->server != first) first_server_ = link->server;
      break;
    }
    link->connection.reset();
    if (is_new && !is_stopped_) log_.Warning("auth.ldap_failed", {{"why", status.message()}});
  }
  return status;
}

}  // namespace warren::auth::ldap
