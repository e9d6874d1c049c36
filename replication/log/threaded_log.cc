#include "replication/log/threaded_log.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "absl/time/time.h"

#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"

namespace warren::log {
namespace {

// An idle log does maintenance at this interval, to check the free disk space.
constexpr absl::Duration kIdleInterval = absl::Seconds(1);
constexpr absl::Duration kBusyIntervalMin = absl::Milliseconds(10);
// After a write, the log counts as busy for this many intervals. Then its watermark is written.
constexpr int kBusyIntervals = 2;

}  // namespace

class ThreadedLog::Threads {
 public:
  Threads(LogEngine* engine, const LogConfig& config)
      : engine_(engine),
        seal_after_(config.seal_after),
        busy_interval_(std::clamp(config.watermark_interval, kBusyIntervalMin, kIdleInterval)),
        writer_([this] { WriteRounds(); }),
        maintenance_([this] { Maintain(); }) {}
  ~Threads() { Stop(); }

  void OnSubmitted() {
    std::unique_lock lock(mutex_);
    BecomeBusy();
    WakeWriter(std::move(lock));
  }

  void WakeMaintenance() {
    {
      const std::lock_guard lock(mutex_);
      maintenance_due_ = true;
    }
    maintenance_wakes_.notify_one();
  }

  void Stop() {
    {
      const std::lock_guard lock(mutex_);
      stop_ = true;
    }
    writer_wakes_.notify_all();
    maintenance_wakes_.notify_all();
    if (writer_.joinable()) writer_.join();
    if (maintenance_.joinable()) maintenance_.join();
  }

 private:
  // Requires mutex_.
  void BecomeBusy() {
    if (std::exchange(busy_intervals_left_, kBusyIntervals) > 0) return;
    maintenance_due_ = true;
    maintenance_wakes_.notify_one();
  }
  void WakeWriter(std::unique_lock<std::mutex> lock) {
    if (std::exchange(work_, true)) return;
    lock.unlock();
    writer_wakes_.notify_one();
  }
  bool Stopping() {
    const std::lock_guard lock(mutex_);
    return stop_;
  }

  // Returns false if `deadline` has passed without work.
  bool AwaitWork(std::optional<std::chrono::steady_clock::time_point> deadline) {
    std::unique_lock lock(mutex_);
    const auto has_work = [this] { return work_ || stop_; };
    if (deadline.has_value()) {
      writer_wakes_.wait_until(lock, *deadline, has_work);
    } else {
      writer_wakes_.wait(lock, has_work);
    }
    return std::exchange(work_, false);
  }

  void WriteRounds() {
    base::NameThisThread("log writer");
    std::optional<std::chrono::steady_clock::time_point> seal_at;
    for (;;) {
      const bool wrote = engine_->WriteRound();
      if (engine_->TakeMaintenanceRequest()) WakeMaintenance();
      if (wrote) {
        seal_at = std::chrono::steady_clock::now() + absl::ToChronoNanoseconds(seal_after_);
        continue;
      }
      if (Stopping()) break;
      if (AwaitWork(seal_at)) continue;
      seal_at.reset();
      if (!engine_->Seal()) continue;
      const std::lock_guard lock(mutex_);
      BecomeBusy();
    }
    engine_->Seal();
  }

  void Maintain() {
    base::NameThisThread("log upkeep");
    for (;;) {
      // There may be room now for a round that had to wait.
      while (!Stopping() && engine_->Maintain()) WakeWriter(std::unique_lock(mutex_));
      // A retirement may wait for a sync that no write requests.
      WakeWriter(std::unique_lock(mutex_));
      std::unique_lock lock(mutex_);
      const bool is_busy = busy_intervals_left_ > 0;
      const bool woken =
          base::WaitFor(maintenance_wakes_, lock, is_busy ? busy_interval_ : kIdleInterval,
                        [this] { return maintenance_due_ || stop_; });
      if (stop_) return;
      if (is_busy && !woken) --busy_intervals_left_;
      maintenance_due_ = false;
    }
  }

  LogEngine* const engine_;
  const absl::Duration seal_after_;
  const absl::Duration busy_interval_;

  std::mutex mutex_;
  std::condition_variable writer_wakes_;
  std::condition_variable maintenance_wakes_;
  bool work_ = false;
  bool maintenance_due_ = false;
  int busy_intervals_left_ = 0;
  bool stop_ = false;

  std::thread writer_;
  std::thread maintenance_;
};

absl::StatusOr<std::unique_ptr<ThreadedLog>> ThreadedLog::Open(const LogConfig& config,
                                                               LogPlatform platform,
                                                               Recovery* recovery) {
  std::optional<DataLock> lock;
  if (!config.is_locked_by_caller) {
    WARREN_ASSIGN_OR_RETURN(lock, DataLock::Take(config.directory));
  }
  WARREN_ASSIGN_OR_RETURN(std::unique_ptr<LogEngine> engine,
                          LogEngine::Open(config, std::move(platform), recovery));
  return std::unique_ptr<ThreadedLog>(new ThreadedLog(std::move(lock), std::move(engine), config));
}

ThreadedLog::ThreadedLog(std::optional<DataLock> lock, std::unique_ptr<LogEngine> engine,
                         const LogConfig& config)
    : lock_(std::move(lock)),
      engine_(std::move(engine)),
      threads_(std::make_unique<Threads>(engine_.get(), config)) {}

ThreadedLog::~ThreadedLog() { Stop(); }

void ThreadedLog::Stop() { threads_->Stop(); }

absl::Status ThreadedLog::Create(raft::GroupId group, const raft::Recovered& first,
                                 raft::WriteTicket ticket) {
  absl::Status status = engine_->Create(group, first, ticket);
  if (status.ok()) threads_->OnSubmitted();
  return status;
}

absl::Status ThreadedLog::Destroy(raft::GroupId group, raft::WriteTicket ticket) {
  absl::Status status = engine_->Destroy(group, ticket);
  if (status.ok()) threads_->OnSubmitted();
  return status;
}

absl::Status ThreadedLog::Submit(Write&& write) {
  const bool may_wait = write.may_wait;
  absl::Status status = engine_->Submit(std::move(write));
  if (status.ok() && !may_wait) threads_->OnSubmitted();
  return status;
}

void ThreadedLog::StartRound() { threads_->OnSubmitted(); }

absl::StatusOr<std::vector<raft::Entry>> ThreadedLog::Read(raft::GroupId group, raft::Index first,
                                                           raft::Index last, size_t bytes_max) {
  return engine_->Read(group, first, last, bytes_max);
}
absl::StatusOr<std::vector<raft::Entry>> ThreadedLog::ReadSparse(
    raft::GroupId group, std::span<const raft::Index> indexes) {
  return engine_->ReadSparse(group, indexes);
}
absl::StatusOr<RecoveredGroup> ThreadedLog::Describe(raft::GroupId group) {
  return engine_->Describe(group);
}
LogStats ThreadedLog::GetStats() { return engine_->GetStats(); }

void ThreadedLog::Probe() {
  engine_->Probe();
  threads_->OnSubmitted();
}

void ThreadedLog::WantDiskSpace(bool wanted) {
  engine_->WantDiskSpace(wanted);
  if (wanted) threads_->WakeMaintenance();
}

}  // namespace warren::log
