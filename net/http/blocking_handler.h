// BlockingHttpHandler: handles requests on its own threads.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/containers/fair_queue.h"
#include "net/http/http_handler.h"

namespace warren::net {

// `answer` may block. Requests wait for a thread in a base::FairQueue; if a share has too many, new
// ones get status 503. Waiting requests are dropped if their clients no longer want a response. A
// request that has waited for kWaitMax gets status 503, too: the server's timeout could expire
// while it is being executed, and the client would not receive the result.
//
// Thread safety: any thread.
class BlockingHttpHandler final : public HttpHandler {
  struct Job {
    base::Share share;
    std::unique_ptr<HttpReplier> replier;
    absl::AnyInvocable<HttpResponse()> answer;
    base::MonotonicTime since;
  };

 public:
  using Limits = base::FairQueue<Job>::Limits;  // Each place is a thread.
  using Answer = std::function<HttpResponse(const HttpRequest&)>;
  static constexpr absl::Duration kWaitMax = absl::Seconds(20);

  BlockingHttpHandler(const base::Clock* clock, Limits limits, Answer answer,
                      HttpRefusal refuse = RefuseWithText);
  // Waits for running requests. Waiting requests get status 503.
  ~BlockingHttpHandler() override;
  BlockingHttpHandler(const BlockingHttpHandler&) = delete;
  BlockingHttpHandler& operator=(const BlockingHttpHandler&) = delete;

  // Uses the constructor's `answer`. All these requests have one privileged share.
  void Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) override;
  void Run(const base::Share& share, std::unique_ptr<HttpReplier> replier,
           absl::AnyInvocable<HttpResponse()> answer);

 private:
  bool TryAddThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Work();
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stops_ || jobs_.CanTake(); }

  const base::Clock& clock_;
  const size_t threads_max_;
  const Answer answer_;
  const HttpRefusal refuse_;
  absl::Mutex mutex_;
  base::FairQueue<Job> jobs_ ABSL_GUARDED_BY(mutex_);
  bool stops_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<std::thread> threads_;  // Grows under mutex_ when all threads are busy.
};

}  // namespace warren::net
