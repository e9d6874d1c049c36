#include "net/http/blocking_handler.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "base/thread_name.h"

namespace warren::net {

BlockingHttpHandler::BlockingHttpHandler(const base::Clock* clock, size_t threads_max,
                                         size_t waiting_max, Answer answer, HttpRefusal refuse)
    : clock_(*clock),
      threads_max_(threads_max),
      waiting_max_(waiting_max),
      answer_(std::move(answer)),
      refuse_(std::move(refuse)) {}

BlockingHttpHandler::~BlockingHttpHandler() {
  {
    const absl::MutexLock lock(&mutex_);
    stops_ = true;
  }
  for (std::thread& thread : threads_) thread.join();
  for (const Job& job : jobs_) job.replier->Reply(refuse_(503, "the server is stopping"));
}

void BlockingHttpHandler::Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) {
  {
    const absl::MutexLock lock(&mutex_);
    std::erase_if(jobs_, [](const Job& job) { return !job.replier->IsWanted(); });
    if (jobs_.size() < waiting_max_) {
      jobs_.push_back(
          {.request = std::move(request), .replier = std::move(replier), .since = clock_.Now()});
      const bool is_needed = threads_.size() < std::min(running_jobs_ + jobs_.size(), threads_max_);
      if (stops_ || !is_needed || TryAddThread() || !threads_.empty()) return;
      replier = std::move(jobs_.back().replier);
      jobs_.pop_back();
    }
  }
  replier->Reply(refuse_(503, "too many requests are waiting"));
}

bool BlockingHttpHandler::TryAddThread() {
  try {
    threads_.emplace_back([this] { Work(); });
    return true;
  } catch (const std::system_error&) {
    return false;  // The process may have no more threads.
  }
}

void BlockingHttpHandler::Work() {
  base::NameThisThread("http worker");
  for (bool has_worked = false;; has_worked = true) {
    Job job;
    {
      const absl::MutexLock lock(&mutex_);
      if (has_worked) --running_jobs_;
      mutex_.Await(absl::Condition(this, &BlockingHttpHandler::HasWork));
      if (stops_) return;
      job = std::move(jobs_.front());
      jobs_.pop_front();
      ++running_jobs_;
    }
    if (!job.replier->IsWanted()) continue;
    const bool is_late = clock_.Now() - job.since >= kWaitMax;
    job.replier->Reply(is_late ? refuse_(503, "too many slow requests are running")
                               : answer_(job.request));
  }
}

}  // namespace warren::net
