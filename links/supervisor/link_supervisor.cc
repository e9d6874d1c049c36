#include "links/supervisor/link_supervisor.h"

#include <algorithm>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/status_macros.h"
#include "base/threads/notification.h"
#include "base/threads/poll.h"
#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"
#include "broker/settings/cluster_name.h"
#include "links/supervisor/http_poster.h"
#include "links/supervisor/in_process_stream.h"
#include "links/supervisor/link_lease.h"
#include "links/supervisor/link_set.h"

namespace warren::links {
namespace {

namespace asio = boost::asio;

// The least time between two readings of the definitions that nobody waits for.
constexpr absl::Duration kWatchInterval = absl::Milliseconds(100);
constexpr absl::Duration kUpdateTimeout = absl::Seconds(1);
constexpr absl::Duration kAnswerTimeout = absl::Seconds(5);
constexpr absl::Duration kStopAllTimeout = absl::Seconds(6);
// Further time for links that linger, in which other nodes can take them over. Longer than two
// intervals between the counts of a backlog.
constexpr absl::Duration kLingerTimeout = absl::Seconds(14);
constexpr absl::Duration kCloseTimeout = absl::Seconds(1);
constexpr size_t kHandshakesMax = 32;
constexpr std::chrono::seconds kHandshakeTurn(2);

class AsioTimer final : public Timer {
 public:
  explicit AsioTimer(asio::io_context* context) : timer_(*context) {}

  void Set(absl::Duration delay, base::Callback<void()> task) override {
    task_ = std::make_shared<base::Callback<void()>>(std::move(task));
    timer_.expires_after(absl::ToChronoNanoseconds(std::max(delay, absl::ZeroDuration())));
    timer_.async_wait([weak = std::weak_ptr(task_)](const boost::system::error_code&) {
      if (const auto current = weak.lock()) std::exchange(*current, nullptr)();
    });
  }
  void Cancel() override {
    task_ = nullptr;
    timer_.cancel();
  }

 private:
  asio::steady_timer timer_;
  std::shared_ptr<base::Callback<void()>> task_;
};

// Limits the handshakes with each server. Thousands at once exceed the timeouts of both sides, and
// so do their retries. A slow handshake gives up its turn, so a silent server delays links little.
class HandshakeQueue {
 public:
  using Connection = amqp::client::Connection;
  explicit HandshakeQueue(asio::io_context* context) : context_(context) {}

  void Open(const amqp::client::ConnectionOptions& options, Connection::OnOpened opened) {
    const Address address(options.host, options.port);
    servers_[address].waiting.emplace_back(options, std::move(opened));
    Advance(address);
  }

 private:
  using Address = std::pair<std::string, uint16_t>;
  struct Server {
    size_t turns = 0;
    std::deque<std::pair<amqp::client::ConnectionOptions, Connection::OnOpened>> waiting;
  };

  void Advance(const Address& address) {
    Server& server = servers_[address];
    if (server.turns == 0 && server.waiting.empty()) {
      servers_.erase(address);
      return;
    }
    if (server.turns == kHandshakesMax || server.waiting.empty()) return;
    auto next = std::move(server.waiting.front());
    server.waiting.pop_front();
    ++server.turns;
    const auto turn = std::make_shared<asio::steady_timer>(*context_, kHandshakeTurn);
    turn->async_wait([this, address, turn](const boost::system::error_code&) {
      --servers_[address].turns;
      Advance(address);
    });
    Connection::Open(context_, next.first,
                     [turn, opened = std::move(next.second)](auto connection) mutable {
                       turn->cancel();
                       opened(std::move(connection));
                     });
  }

  asio::io_context* const context_;
  std::map<Address, Server> servers_;
};

// Has two threads. The watcher reads the definitions from the catalog; it may wait for shards. The
// other thread selects this node's links, runs them, and never waits.
class LinkSupervisorImpl final : public LinkSupervisor {
 public:
  LinkSupervisorImpl(Platform platform, std::vector<LinkProvider*> providers)
      : platform_(std::move(platform)),
        providers_(std::move(providers)),
        work_(context_.get_executor()),
        lease_(&platform_.broker->core()),
        links_(PlatformOfLinks(), platform_.broker->node().identity().node) {}

  void Begin() {
    if (platform_.beat) Beat();
    runner_thread_ = std::thread([this] {
      base::NameThisThread("links");
      context_.run();
      has_run_.Notify();
    });
    watcher_thread_ = std::thread([this] {
      base::NameThisThread("links watcher");
      const base::Signal::Subscription subscription =
          platform_.broker->core().publisher().published().Subscribe([this] { WakeWatcher(); });
      base::MonotonicTime began;
      do {
        HandleFinished();
        began = platform_.clock->Now();
        ReadDefinitions();
      } while (AwaitNextUpdate(platform_.clock->Now() - began));
    });
  }

  // A std::mutex throws only if it is used incorrectly.
  ~LinkSupervisorImpl() override {  // NOLINT(bugprone-exception-escape)
    Stop();
    // Gives connections time to close and to release their memory.
    work_.reset();
    static_cast<void>(has_run_.WaitFor(kCloseTimeout));
    context_.stop();
    runner_thread_.join();
  }

  void Stop() override {
    const absl::MutexLock lock(&stopping_mutex_);
    if (!watcher_thread_.joinable()) return;
    {
      const std::lock_guard watch_lock(watch_mutex_);
      stops_ = true;
      watch_changed_.notify_all();
    }
    watcher_thread_.join();
    StopAll();
    HandleFinished();
    // Without the last positions, links repeat messages of streams.
    base::PollUntil({.within = kCloseTimeout * 2, .every = absl::Milliseconds(5)},
                    [this] { return *submitted_ == 0; });
  }

  void SetServing(bool serves) override {
    asio::post(context_, [this, serves] {
      serves_ = serves;
      Select();
    });
  }

  void SetDisabledComponents(std::set<std::string> components) override {
    asio::post(context_, [this, disabled = std::move(components)] {
      disabled_components_ = disabled;
      Select();
    });
  }

  absl::StatusOr<std::vector<LinkStatus>> List() override {
    AwaitDefinitions();
    return OnContext<absl::StatusOr<std::vector<LinkStatus>>>([this] { return links_.List(); });
  }

  absl::Status Restart(const LinkId& link) override {
    return OnContext<absl::Status>([this, link] { return links_.Restart(link); });
  }

 private:
  LinkPlatform PlatformOfLinks() {
    using amqp::client::Connection;
    return {.clock = platform_.clock,
            .log = platform_.log,
            .seed = platform_.seed,
            .limits = platform_.limits,
            .post = [this](base::Callback<void()> task) { asio::post(context_, std::move(task)); },
            .make_timer = [this] { return std::make_unique<AsioTimer>(&context_); },
            .resolve = [this](const Endpoint& endpoint, size_t uri) -> absl::StatusOr<Target> {
              const std::shared_ptr<const broker::Topology> now = platform_.broker->topology();
              WARREN_ASSIGN_OR_RETURN(Target target, ResolveTarget(endpoint, uri));
              WARREN_RETURN_IF_ERROR(platform_.access.Restrict(endpoint, *now, &target));
              return target;
            },
            .connect =
                [this](const Target& to, Connection::OnOpened opened) {
                  if (!to.is_local) return handshakes_.Open(to.options, std::move(opened));
                  Connection::Open(&context_, to.options,
                                   OpenInProcess(&context_, platform_.broker, to.acts_for),
                                   std::move(opened));
                },
            .make_poster =
                [this](const HttpServer& to) {
                  return std::make_shared<HttpPoster>(&context_, &http_, to);
                },
            .submit = [this](cluster::Command command) { Submit(std::move(command)); },
            .finished = [this](const LinkSpec& link) { AddFinished(link); },
            .changed = platform_.changed};
  }

  // Runs the task on the links' thread and waits for it. After a timeout, further calls fail at
  // once until the thread has caught up, so that their callers' threads stay free.
  template <typename Result, typename Task>
  Result OnContext(Task task) {
    const absl::Status stuck = absl::UnavailableError("the thread of the links does not answer");
    {
      const absl::MutexLock lock(&mutex_);
      if (overdue_ != nullptr && !overdue_->WaitFor(absl::ZeroDuration())) return stuck;
    }
    const auto result = std::make_shared<Result>();
    const auto done = std::make_shared<base::Notification>();
    asio::post(context_, [task = std::move(task), result, done] {
      *result = task();
      done->Notify();
    });
    if (done->WaitFor(kAnswerTimeout)) return std::move(*result);
    const absl::MutexLock lock(&mutex_);
    overdue_ = done;
    return stuck;
  }

  // Waits up to kUpdateTimeout until the links' thread has the current definitions. Otherwise, a
  // link that was just changed or deleted would still be listed as running.
  void AwaitDefinitions() {
    std::unique_lock lock(watch_mutex_);
    const uint64_t request = ++requests_;
    watch_changed_.notify_all();
    base::WaitFor(watch_changed_, lock, kUpdateTimeout,
                  [&] { return stops_ || requests_done_ >= request; });
  }

  void WakeWatcher() {
    const std::lock_guard lock(watch_mutex_);
    if (!std::exchange(has_news_, true)) watch_changed_.notify_all();
  }

  // ---- The watcher's thread

  // Returns false if the supervisor stops.
  bool AwaitNextUpdate(absl::Duration last_update) {
    std::unique_lock lock(watch_mutex_);
    requests_done_ = requests_taken_;
    watch_changed_.notify_all();
    const auto is_urgent = [this] { return stops_ || requests_ > requests_taken_; };
    // One vhost's patterns and changes could otherwise keep a core busy.
    const absl::Duration pause = std::clamp(4 * last_update, kWatchInterval, absl::Seconds(2));
    base::WaitFor(watch_changed_, lock, pause, is_urgent);
    watch_changed_.wait(lock, [&] { return has_news_ || is_urgent(); });
    has_news_ = false;
    requests_taken_ = requests_;
    return !stops_;
  }

  void ReadDefinitions() {
    const std::shared_ptr<const broker::Topology> topology = platform_.broker->topology();
    if (std::exchange(seen_version_, topology->version()) == topology->version()) return;
    std::vector<LinkSpec> specs;
    for (LinkProvider* const provider : providers_) {
      for (LinkSpec& spec : provider->List(topology)) specs.push_back(std::move(spec));
    }
    StoredPositions::Catalog positions = StoredPositions::Catalog::Of(*topology);
    asio::post(context_, [this, specs = std::move(specs), positions = std::move(positions),
                          id = broker::ClusterIdOfLinks(*topology),
                          is_active = topology->site().ServesClients()]() mutable {
      has_definitions_of_active_site_ = is_active;
      links_.Define(std::move(specs), std::move(id), positions);
      Select();
    });
  }

  void HandleFinished() {
    std::vector<LinkSpec> finished;
    {
      const absl::MutexLock lock(&mutex_);
      finished = std::exchange(finished_, {});
    }
    for (const LinkSpec& link : finished) {
      // Without the lease, providers could not change the catalog, and would block this thread.
      const bool is_handled =
          platform_.broker->node().HoldsLease() &&
          std::all_of(providers_.begin(), providers_.end(),
                      [&link](LinkProvider* provider) { return provider->OnFinished(link); });
      if (!is_handled) AddFinished(link);
    }
  }

  void AddFinished(const LinkSpec& finished) {  // On both threads.
    {
      const absl::MutexLock lock(&mutex_);
      finished_.push_back(finished);
    }
    WakeWatcher();
  }

  // ---- The links' thread

  // The caller repeats a command that has no effect.
  void Submit(cluster::Command command) {
    if (!has_definitions_of_active_site_ || !platform_.broker->node().HoldsLease()) return;
    ++*submitted_;
    platform_.broker->core().catalog().Submit(
        0, std::move(command), [submitted = submitted_](const cluster::Outcome&) { --*submitted; });
  }

  void Beat() {
    platform_.beat();
    beat_timer_.Set(absl::Seconds(1), [this] { Beat(); });
  }

  // Starts and stops links as the definitions and the leases of this node require. Repeats itself
  // while there are links.
  void Select() {
    if (is_stopped_) return;
    const bool may_run =
        serves_ && has_definitions_of_active_site_ && platform_.broker->node().HoldsLease();
    links_.Update({.may_run = may_run,
                   .nodes = lease_.Nodes(),
                   .handover = lease_.Handover(),
                   .disabled_components = disabled_components_});
    if (links_.NeedsLease()) lease_.Renew();
    if (!links_.IsIdle()) select_timer_.Set(LinkLease::kRenewInterval, [this] { Select(); });
  }

  // Each link counts as one more, because its handover is progress too.
  uint64_t CountLingeringMessages() {
    const auto count = [this] {
      uint64_t messages = 0;
      for (const LinkStatus& link : links_.ListLingering())
        messages += 1 + link.backlog.value_or(0) + link.held_messages;
      return messages;
    };
    return OnContext<absl::StatusOr<uint64_t>>(count).value_or(UINT64_MAX);
  }

  // Waits for the connections, so that messages without acknowledgement return to their queues.
  void StopAll() {
    auto done = std::make_shared<base::Notification>();
    auto lingers = std::make_shared<std::atomic<bool>>(false);
    asio::post(context_, [this, done, lingers] {
      is_stopped_ = true;
      select_timer_.Cancel();
      beat_timer_.Cancel();
      links_.StopAll([done] { done->Notify(); });
      *lingers = !links_.ListLingering().empty();
    });
    if (done->WaitFor(kStopAllTimeout) || !*lingers) return;
    for (uint64_t left = CountLingeringMessages();;) {
      if (done->WaitFor(kLingerTimeout)) return;
      const uint64_t before = std::exchange(left, CountLingeringMessages());
      if (left >= before) break;
      platform_.log.Info("link.delays_stop", {{"messages_and_links", left}});
      if (platform_.prolongs_stop) platform_.prolongs_stop();
    }
    asio::post(context_, [this] { links_.AbandonLingering(); });
    (void)done->WaitFor(kCloseTimeout);
  }

  const Platform platform_;
  const std::vector<LinkProvider*> providers_;
  // Commands without an answer.
  const std::shared_ptr<std::atomic<size_t>> submitted_ = std::make_shared<std::atomic<size_t>>();

  // ---- The watcher's thread
  std::optional<uint64_t> seen_version_;

  // ---- The links' thread
  asio::io_context context_{1};
  net::HttpClient http_;        // Destroyed before context_, which its callbacks use.
  base::Notification has_run_;  // The context has no more work.
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  AsioTimer select_timer_{&context_};
  AsioTimer beat_timer_{&context_};
  LinkLease lease_;
  LinkSet links_;
  HandshakeQueue handshakes_{&context_};
  bool serves_ = false;
  // A promoted node can serve before the watcher has read the last changes of the definitions.
  bool has_definitions_of_active_site_ = false;
  std::set<std::string> disabled_components_;
  bool is_stopped_ = false;

  absl::Mutex mutex_;
  std::vector<LinkSpec> finished_ ABSL_GUARDED_BY(mutex_);
  // Of the last task that was not answered in time.
  std::shared_ptr<base::Notification> overdue_ ABSL_GUARDED_BY(mutex_);

  absl::Mutex stopping_mutex_ ABSL_ACQUIRED_BEFORE(mutex_);

  std::mutex watch_mutex_;  // Guards the members below, up to the threads.
  std::condition_variable watch_changed_;
  bool stops_ = false;
  bool has_news_ = false;  // The topology has changed, or a link has finished.
  // Calls of AwaitDefinitions(): all, those before the current update of the links began, and those
  // before the last completed one.
  uint64_t requests_ = 0;
  uint64_t requests_taken_ = 0;
  uint64_t requests_done_ = 0;

  std::thread runner_thread_;
  std::thread watcher_thread_;
};

}  // namespace

std::unique_ptr<LinkSupervisor> LinkSupervisor::Start(Platform platform,
                                                      std::vector<LinkProvider*> providers) {
  auto supervisor = std::make_unique<LinkSupervisorImpl>(std::move(platform), std::move(providers));
  supervisor->Begin();
  return supervisor;
}

}  // namespace warren::links
