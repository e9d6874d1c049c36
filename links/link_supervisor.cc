#include "links/link_supervisor.h"

#include <algorithm>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <condition_variable>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"

#include "base/notification.h"
#include "base/thread_name.h"
#include "base/timed_wait.h"
#include "links/assignment.h"
#include "links/in_process_stream.h"
#include "links/link_lease.h"
#include "links/link_runner.h"

namespace warren::links {
namespace {

namespace asio = boost::asio;

constexpr absl::Duration kWatchInterval = absl::Milliseconds(100);
constexpr absl::Duration kUpdateTimeout = absl::Seconds(1);
constexpr absl::Duration kStopAllTimeout = absl::Seconds(6);
constexpr absl::Duration kCloseTimeout = absl::Seconds(1);

// Has two threads. The watcher reads the definitions from the catalog; it may wait for shards. The
// other thread selects this node's links, runs them, and never waits.
class LinkSupervisorImpl final : public LinkSupervisor {
 public:
  LinkSupervisorImpl(Platform platform, std::vector<LinkProvider*> providers)
      : platform_(std::move(platform)),
        providers_(std::move(providers)),
        work_(context_.get_executor()),
        lease_(&platform_.broker->core()),
        assignment_(platform_.broker->node().identity().node, lease_.Handover()) {
    links_ = {.context = &context_,
              .clock = platform_.clock,
              .log = platform_.log,
              .seed = platform_.seed,
              .topology = [this] { return platform_.broker->topology(); },
              .open_local =
                  [this](std::optional<broker::Login> login) {
                    return OpenInProcess(&context_, platform_.broker, std::move(login));
                  },
              .finished =
                  [this](const LinkSpec& link) {
                    if (removals_.erase(link.id) == 0) AddFinished(link);
                  },
              .changed = [this](const LinkStatus& status) { Report(status, LinkChange::kState); }};
    removal_links_ = links_;
    removal_links_.changed = nullptr;  // The deleted link has no state any more.
  }

  void Begin() {
    runner_thread_ = std::thread([this] {
      base::NameThisThread("links");
      context_.run();
      has_run_.Notify();
    });
    watcher_thread_ = std::thread([this] {
      base::NameThisThread("links watcher");
      do {
        HandleFinished();
        ReadDefinitions();
      } while (AwaitNextUpdate());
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
  }

  void SetServing(bool serves) override {
    asio::post(context_, [this, serves] {
      serves_ = serves;
      Select();
    });
  }

  std::vector<LinkStatus> List() override {
    AwaitDefinitions();
    std::vector<LinkStatus> list;
    OnContext([&] {
      for (const LinkSpec& spec : definitions_.specs) {
        if (const auto runner = runners_.find(spec.id); runner != runners_.end()) {
          list.push_back(runner->second->status());
        } else if (assignment_.Owns(spec.id)) {  // The link waits for its handover.
          LinkStatus& status = list.emplace_back();
          status.id = spec.id;
          status.state = spec.is_paused ? LinkState::kPaused : LinkState::kStarting;
          status.since = platform_.clock->WallNow();
          status.data = spec.data;
        }
      }
    });
    return list;
  }

  absl::Status Restart(const LinkId& link) override {
    absl::Status result =
        absl::NotFoundError(absl::StrCat("this node does not run the link '", link.name, "'"));
    OnContext([&] {
      for (const auto& [id, runner] : runners_) {
        if (id.component != link.component || id.vhost != link.vhost || id.name != link.name) {
          continue;
        }
        runner->Restart();
        result = absl::OkStatus();
      }
    });
    return result;
  }

 private:
  struct Definitions {
    std::vector<LinkSpec> specs;  // All links of the cluster and of this node, sorted.
    std::vector<LinkId> shared;   // The links that are distributed over the nodes.
    std::set<LinkId> all;
  };

  // Runs the task on the links' thread and waits for it.
  template <typename Task>
  void OnContext(Task task) {
    std::promise<void> done;
    asio::post(context_, [&] {
      task();
      done.set_value();
    });
    done.get_future().wait();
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

  // ---- The watcher's thread

  // Returns false if the supervisor stops.
  bool AwaitNextUpdate() {
    std::unique_lock lock(watch_mutex_);
    requests_done_ = requests_taken_;
    watch_changed_.notify_all();
    base::WaitFor(watch_changed_, lock, kWatchInterval,
                  [this] { return stops_ || requests_ > requests_taken_; });
    requests_taken_ = requests_;
    return !stops_;
  }

  void ReadDefinitions() {
    const std::shared_ptr<const broker::Topology> topology = platform_.broker->topology();
    if (std::exchange(seen_version_, topology->version()) == topology->version()) return;
    Definitions read;
    for (LinkProvider* const provider : providers_) {
      for (LinkSpec& spec : provider->List(topology)) read.specs.push_back(std::move(spec));
    }
    std::sort(read.specs.begin(), read.specs.end(),
              [](const LinkSpec& a, const LinkSpec& b) { return a.id < b.id; });
    for (const LinkSpec& spec : read.specs) {
      read.all.insert(spec.id);
      if (!spec.is_node_local && spec.make_logic != nullptr) read.shared.push_back(spec.id);
    }
    asio::post(context_, [this, read = std::move(read)]() mutable {
      definitions_ = std::move(read);
      has_new_definitions_ = true;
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
    const absl::MutexLock lock(&mutex_);
    finished_.push_back(finished);
  }

  // ---- The links' thread

  void Report(const LinkStatus& status, LinkChange change) const {
    if (platform_.changed != nullptr) platform_.changed(status, change);
  }

  // Starts and stops links as the definitions and the leases of this node require. Repeats itself
  // while there are links.
  void Select() {
    if (is_stopped_) return;
    const bool may_run = serves_ && platform_.broker->node().HoldsLease();
    const std::vector<cluster::NodeId> nodes =
        may_run ? lease_.Nodes() : std::vector<cluster::NodeId>();
    assignment_.SetHandover(lease_.Handover());
    const bool has_moved = assignment_.Update(definitions_.shared, nodes, platform_.clock->Now());
    if (has_moved || has_new_definitions_ || may_run != may_run_) {
      has_new_definitions_ = false;
      may_run_ = may_run;
      // Without a lease, this node does not learn that a deleted link was defined again.
      EndRemovals([&](const LinkId& link) { return !may_run || definitions_.all.contains(link); });
      Apply();
    }
    if (may_run && !definitions_.shared.empty()) lease_.Renew();
    if (definitions_.specs.empty() && removals_.empty()) return;
    select_timer_.expires_after(absl::ToChronoNanoseconds(LinkLease::kRenewInterval));
    select_timer_.async_wait([this](const boost::system::error_code& error) {
      if (!error) Select();
    });
  }

  void Apply() {
    std::map<LinkId, const LinkSpec*> left;
    for (const LinkSpec& spec : definitions_.specs) {
      if (spec.is_node_local ? may_run_ : assignment_.MayRun(spec.id)) left[spec.id] = &spec;
    }
    for (auto runner = runners_.begin(); runner != runners_.end();) {
      const auto found = left.find(runner->first);
      const LinkSpec& running = runner->second->spec();
      if (found == left.end() || found->second->revision != running.revision) {
        const bool is_deleted = !definitions_.all.contains(runner->first);
        if (is_deleted) Report(runner->second->status(), LinkChange::kDeleted);
        if (is_deleted && running.removal != nullptr) {
          removals_[runner->first] = LinkRunner::Start(&removal_links_, *running.removal);
        }
        StopRunner(runner->second, is_deleted ? StopReason::kDeleted : StopReason::kRestart);
        runner = runners_.erase(runner);
        continue;
      }
      if (found->second->data != running.data) runner->second->SetData(found->second->data);
      left.erase(found);
      ++runner;
    }
    for (const auto& [id, spec] : left) {
      links_.seed = platform_.seed + ++started_;
      runners_[id] = LinkRunner::Start(&links_, *spec);
    }
  }

  void EndRemovals(absl::FunctionRef<bool(const LinkId&)> is_ended) {
    for (auto removal = removals_.begin(); removal != removals_.end();) {
      if (!is_ended(removal->first)) {
        ++removal;
        continue;
      }
      StopRunner(removal->second, StopReason::kRestart);
      removal = removals_.erase(removal);
    }
  }

  void StopRunner(const std::shared_ptr<LinkRunner>& runner, StopReason why) {
    ++stopping_;
    runner->Stop(why, [this, runner] {
      --stopping_;
      if (stopping_ == 0 && all_stopped_ != nullptr) std::exchange(all_stopped_, nullptr)();
    });
  }

  // Waits for the connections, so that messages without acknowledgement return to their queues.
  void StopAll() {
    auto done = std::make_shared<base::Notification>();
    asio::post(context_, [this, done] {
      is_stopped_ = true;
      select_timer_.cancel();
      definitions_ = {};
      all_stopped_ = [done] { done->Notify(); };
      ++stopping_;  // Prevents a call of all_stopped_ before StopRunner() was called for all links.
      EndRemovals([](const LinkId&) { return true; });
      for (const auto& [id, runner] : std::exchange(runners_, {})) {
        StopRunner(runner, StopReason::kRestart);
      }
      if (--stopping_ == 0) std::exchange(all_stopped_, nullptr)();
    });
    (void)done->WaitFor(kStopAllTimeout);
  }

  const Platform platform_;
  const std::vector<LinkProvider*> providers_;

  // ---- The watcher's thread
  std::optional<uint64_t> seen_version_;

  // ---- The links' thread
  asio::io_context context_{1};
  base::Notification has_run_;  // The context has no more work.
  asio::executor_work_guard<asio::io_context::executor_type> work_;
  asio::steady_timer select_timer_{context_};
  LinkLease lease_;
  Assignment assignment_;
  Definitions definitions_;
  bool has_new_definitions_ = false;
  bool serves_ = false;
  bool may_run_ = false;  // At the latest Select().
  bool is_stopped_ = false;
  LinkPlatform links_;
  LinkPlatform removal_links_;
  std::map<LinkId, std::shared_ptr<LinkRunner>> runners_;
  std::map<LinkId, std::shared_ptr<LinkRunner>> removals_;  // By the id of the deleted link.
  uint64_t started_ = 0;
  uint64_t stopping_ = 0;
  std::function<void()> all_stopped_;

  absl::Mutex mutex_;
  std::vector<LinkSpec> finished_ ABSL_GUARDED_BY(mutex_);

  absl::Mutex stopping_mutex_ ABSL_ACQUIRED_BEFORE(mutex_);

  std::mutex watch_mutex_;  // Guards the members below, up to the threads.
  std::condition_variable watch_changed_;
  bool stops_ = false;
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
