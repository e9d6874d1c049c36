#include "server/cluster/background_calls.h"

#include <atomic>
#include <thread>
#include <utility>

#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"

namespace warren::server {
namespace {

std::atomic<int> background_calls_running = 0;

}  // namespace

void BackgroundCalls::Results::Add(Handler handler) {
  const std::lock_guard lock(mutex);
  handlers.push_back(std::move(handler));
  added.notify_one();
}

void BackgroundCalls::Start(std::function<Handler()> call) {
  ++background_calls_running;
  std::thread([results = results_, call = std::move(call)] {
    base::NameThisThread("seed call");
    results->Add(call());
    --background_calls_running;
  }).detach();
}

std::deque<BackgroundCalls::Handler> BackgroundCalls::Await(absl::Duration timeout) {
  std::unique_lock lock(results_->mutex);
  base::WaitFor(results_->added, lock, timeout, [this] { return !results_->handlers.empty(); });
  return std::exchange(results_->handlers, {});
}

void BackgroundCalls::Wake() {
  results_->Add([] {});
}

bool BackgroundCalls::IsAnyRunning() { return background_calls_running > 0; }

}  // namespace warren::server
