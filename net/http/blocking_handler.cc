#include "net/http/blocking_handler.h"

#include <algorithm>
#include <optional>
#include <system_error>
#include <utility>

#include "base/threads/thread_name.h"

namespace warren::net {

BlockingHttpHandler::BlockingHttpHandler(const base::Clock* clock, Limits limits, Answer answer,
                                         HttpRefusal refuse)
    : clock_(*clock),
      threads_max_(limits.running_max),
      answer_(std::move(answer)),
      refuse_(std::move(refuse)),
      jobs_(limits) {}

BlockingHttpHandler::~BlockingHttpHandler() {
  {
    const absl::MutexLock lock(&mutex_);
    stops_ = true;
  }
  for (std::thread& thread : threads_) thread.join();
  jobs_.EraseIf([this](const Job& job) {
    job.replier->Reply(refuse_(503, "the server is stopping"));
    return true;
  });
}

void BlockingHttpHandler::Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) {
  Run({.is_privileged = true}, std::move(replier),
      [this, request = std::move(request)] { return answer_(request); });
}

void BlockingHttpHandler::Run(const base::Share& share, std::unique_ptr<HttpReplier> replier,
                              absl::AnyInvocable<HttpResponse()> answer) {
  replier->ChargeTo(share.owner);
  {
    const absl::MutexLock lock(&mutex_);
    jobs_.EraseIf([](const Job& job) { return !job.replier->IsWanted(); });
    const bool is_needed = threads_.size() < std::min(jobs_.size() + 1, threads_max_);
    if (jobs_.HasRoom(share) && (stops_ || !is_needed || TryAddThread() || !threads_.empty())) {
      return jobs_.Push(share, {share, std::move(replier), std::move(answer), clock_.Now()});
    }
  }
  replier->Reply(refuse_(503, "too many requests are waiting; send fewer at a time"));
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
  for (std::optional<base::Share> finished;;) {
    std::optional<Job> job;
    {
      const absl::MutexLock lock(&mutex_);
      if (finished) jobs_.Finish(*finished);
      mutex_.Await(absl::Condition(this, &BlockingHttpHandler::HasWork));
      if (!stops_) job = jobs_.Take();
    }
    if (!job) return;
    finished = job->share;
    if (!job->replier->IsWanted()) continue;
    const bool is_late = clock_.Now() - job->since >= kWaitMax;
    job->replier->Reply(is_late ? refuse_(503, "too many slow requests are running")
                                : job->answer());
  }
}

}  // namespace warren::net
