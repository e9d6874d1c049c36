// BlockingHttpHandler: handles requests on its own threads.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "net/http/http_handler.h"

namespace warren::net {

// `answer` may block. Requests wait in order for a thread; if too many are waiting, new ones get
// status 503. Waiting requests are dropped if their clients no longer want a response. A request
// that has waited for kWaitMax gets status 503, too: the server's timeout could expire while it is
// being executed, and the client would not receive the result.
//
// Thread safety: any thread.
class BlockingHttpHandler final : public HttpHandler {
 public:
  using Answer = std::function<HttpResponse(const HttpRequest&)>;
  static constexpr absl::Duration kWaitMax = absl::Seconds(20);

  BlockingHttpHandler(const base::Clock* clock, size_t threads_max, size_t waiting_max,
                      Answer answer, HttpRefusal refuse = RefuseWithText);
  // Waits for running requests. Waiting requests get status 503.
  ~BlockingHttpHandler() override;
  BlockingHttpHandler(const BlockingHttpHandler&) = delete;
  BlockingHttpHandler& operator=(const BlockingHttpHandler&) = delete;

  void Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) override;

 private:
  struct Job {
    HttpRequest request;
    std::unique_ptr<HttpReplier> replier;
    base::MonotonicTime since;
  };
  bool TryAddThread() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Work();
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stops_ || !jobs_.empty(); }

  const base::Clock& clock_;
  const size_t threads_max_;
  const size_t waiting_max_;
  const Answer answer_;
  const HttpRefusal refuse_;
  absl::Mutex mutex_;
  std::deque<Job> jobs_ ABSL_GUARDED_BY(mutex_);
  bool stops_ ABSL_GUARDED_BY(mutex_) = false;
  size_t running_jobs_ ABSL_GUARDED_BY(mutex_) = 0;
  std::vector<std::thread> threads_;  // Grows under mutex_ when all threads are busy.
};

}  // namespace warren::net
