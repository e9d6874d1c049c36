#include "replication/transport/grpc/event_loop.h"

#include <grpc/grpc.h>

#include <algorithm>
#include <chrono>

#include "base/threads/thread_name.h"

// A function of gRPC that runs its expired timers. Declared in src/core/lib/iomgr/timer_manager.h,
// which is not installed.
void grpc_timer_manager_tick();  // NOLINT(readability-identifier-naming)

namespace warren::replication {
namespace {

// gRPC's timer thread waits by the wall clock. If the wall clock is set back, neither deadlines of
// calls nor keepalives fire until it has caught up. So the loop runs gRPC's timers too, at this
// interval.
constexpr absl::Duration kGrpcTickInterval = absl::Seconds(1);

// Both use CLOCK_MONOTONIC.
gpr_timespec ToGrpc(base::MonotonicTime time) {
  const timespec since_zero = absl::ToTimespec(time.SinceZero());
  return {.tv_sec = since_zero.tv_sec,
          .tv_nsec = static_cast<int32_t>(since_zero.tv_nsec),
          .clock_type = GPR_CLOCK_MONOTONIC};
}

}  // namespace

std::optional<bool> EventLoop::DoNow(CompletionTag* tag, absl::FunctionRef<void()> start) {
  // gRPC keeps the first operation that completes on this thread for this thread, if requested.
  grpc_completion_queue_thread_local_cache_init(queue_->cq());
  start();
  void* done = nullptr;
  int success = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue_->cq(), &done, &success) == 0) {
    return std::nullopt;
  }
  bool ok = success != 0;
  if (!static_cast<grpc::internal::CompletionQueueTag*>(done)->FinalizeResult(&done, &ok)) {
    return std::nullopt;
  }
  if (done == tag) return ok;
  Post(static_cast<CompletionTag*>(done), ok);  // Another operation has completed.
  return std::nullopt;
}

void EventLoop::Post(CompletionTag* tag, bool ok) {
  const std::lock_guard lock(mutex_);
  posted_.emplace_back(tag, ok);
  if (posted_.size() > 1) return;
  // A time in the past: gRPC would round the current time up to the next millisecond.
  posted_alarm_.Set(queue_.get(), std::chrono::system_clock::time_point(),
                    static_cast<CompletionTag*>(&run_posted_));
}

void EventLoop::Posted::Run(bool /*ok*/) {
  std::vector<std::pair<CompletionTag*, bool>> posted;
  {
    const std::lock_guard lock(loop_->mutex_);
    posted.swap(loop_->posted_);
  }
  for (const auto& [tag, ok] : posted) tag->Run(ok);
}

void EventLoop::Stop() {
  if (!thread_.joinable()) return;
  {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return participants_ == 0; });
  }
  queue_->Shutdown();
  thread_.join();
}

void EventLoop::Run() {
  base::NameThisThread("peers");
  void* tag = nullptr;
  bool ok = false;
  while (true) {
    const auto next = queue_->AsyncNext(&tag, &ok, ToGrpc(wakes_at_));
    if (next == grpc::CompletionQueue::SHUTDOWN) return;
    if (next == grpc::CompletionQueue::GOT_EVENT) static_cast<CompletionTag*>(tag)->Run(ok);
    if (clock_.Now() >= wakes_at_) RunTimers();
  }
}

void EventLoop::RunTimers() {
  grpc_timer_manager_tick();
  const base::MonotonicTime now = clock_.Now();
  wakes_at_ = now + kGrpcTickInterval;
  std::vector<CompletionTag*> due;
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(timers_, [&](const Timer& timer) {
      if (timer.due <= now) {
        due.push_back(timer.tag);
        return true;
      }
      wakes_at_ = std::min(wakes_at_, timer.due);
      return false;
    });
  }
  for (CompletionTag* const tag : due) tag->Run(true);
}

void EventLoop::RunAfter(absl::Duration delay, CompletionTag* tag) {
  const base::MonotonicTime due = clock_.Now() + delay;
  wakes_at_ = std::min(wakes_at_, due);
  const std::lock_guard lock(mutex_);
  timers_.push_back({.due = due, .tag = tag});
}

void EventLoop::Cancel(CompletionTag* tag) {
  {
    const std::lock_guard lock(mutex_);
    if (std::erase_if(timers_, [tag](const Timer& timer) { return timer.tag == tag; }) == 0) return;
  }
  Post(tag, false);
}

void EventLoop::Count(int change) {
  const std::lock_guard lock(mutex_);
  participants_ += change;
  changed_.notify_all();
}

}  // namespace warren::replication
