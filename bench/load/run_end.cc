// The end of a run: waits for remaining messages, closes all connections and evaluates the results.
#include <algorithm>
#include <vector>

#include "amqp/client/co.h"
#include "bench/load/clock.h"
#include "bench/load/on_worker.h"
#include "bench/load/run.h"
#include "bench/load/topology.h"

namespace warren::load {

namespace asio = boost::asio;
namespace co = amqp::client::co;

asio::awaitable<bool> LoadRun::AllReceived() {
  uint64_t sent = 0;
  uint64_t received = 0;
  for (const auto& worker : workers_) {
    sent += co_await On(worker.get(), worker->DistinctSent());
    received += co_await On(worker.get(), worker->DistinctReceived());
  }
  co_return received >= sent;
}

asio::awaitable<Progress> LoadRun::LookLate() {
  Progress progress = co_await LookAtAll();
  Note(progress);
  summary_.series.AddLate(progress.sample);
  co_return progress;
}

asio::awaitable<void> LoadRun::AwaitConfirms() {
  while (options_.confirm > 0) {
    const Progress progress = co_await LookLate();
    if (progress.unconfirmed == 0 || !summary_.failures.empty() || signals_seen_ > 1) break;
    co_await SleepUntil(NowNanos() + kLookNanos);
  }
}

// Waits until all sent messages have arrived, or until no more arrive.
asio::awaitable<void> LoadRun::Drain() {
  const int64_t start = NowNanos();
  const uint64_t received = received_before_;
  co_await AwaitConfirms();
  active_at_ = NowNanos();
  const int64_t end = start + absl::ToInt64Nanoseconds(options_.drain_max);
  const bool expects = options_.producers > 0 && options_.consumers > 0 && !options_.sink;
  while (expects && summary_.failures.empty() && signals_seen_ < 2) {
    co_await LookLate();
    const bool all = co_await AllReceived();
    if (plan_.loss_checked && all) {
      drained_ = true;
      break;
    }
    const int64_t now = NowNanos();
    if (now - active_at_ > absl::ToInt64Nanoseconds(options_.idle_after)) {
      drained_ = true;
      break;
    }
    if (now >= end) break;
    co_await SleepUntil(now + kLookNanos);
  }
  summary_.drained = received_before_ - std::min(received_before_, received);
  summary_.drain_seconds = static_cast<double>(NowNanos() - start) / 1e9;
}

asio::awaitable<void> LoadRun::CloseAll() {
  for (const auto& worker : workers_) co_await On(worker.get(), worker->Close());
  if (stream_control_ != nullptr) {
    if (options_.auto_delete) co_await DeleteStreams(stream_control_, declared_queues_);
    co_await stream_control_->Close();
  }
  if (control_ == nullptr) co_return;
  if (options_.auto_delete) co_await DeleteQueues(control_, declared_queues_);
  co_await co::Close(control_);
}

// The worker threads have ended, so their data can be read here.
void LoadRun::Judge() {
  summary_.loss_checked = plan_.loss_checked && !options_.sink;
  std::vector<Checker*> checkers(plan_.consumers_of.size(), nullptr);
  for (const auto& worker : workers_) {
    for (size_t number = 0; number < checkers.size(); ++number) {
      if (worker->checker(number) != nullptr) checkers[number] = worker->checker(number);
    }
  }
  for (const auto& worker : workers_) {
    if (!summary_.loss_checked) break;
    for (const auto& producer : worker->producers()) {
      const Plan::PlannedProducer& planned = plan_.producers[producer->place().number];
      for (const uint32_t number : planned.reaches) {
        if (checkers[number] == nullptr) continue;
        checkers[number]->Sent(planned.number, producer->sent(), producer->refused());
      }
    }
  }
  for (Checker* checker : checkers) {
    if (checker != nullptr) summary_.verdict.Add(checker->Finish(drained_));
  }
}

}  // namespace warren::load
