#include "links/supervisor/link_runner.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/back_off.h"
#include "links/supervisor/link_run.h"

namespace warren::links {
namespace {

// If a link fails sooner after its start, it will probably fail again, for example because the
// destination refuses a certain message. So the delay before the next attempt continues to grow.
constexpr absl::Duration kStableAfter = absl::Seconds(5);
// While a link keeps failing, the time between two warnings doubles up to the maximum.
constexpr absl::Duration kLogIntervalMin = absl::Seconds(1);
constexpr absl::Duration kLogIntervalMax = absl::Minutes(10);

class LinkRunnerImpl final : public LinkRunner,
                             public LinkRunOwner,
                             public std::enable_shared_from_this<LinkRunnerImpl> {
 public:
  LinkRunnerImpl(const LinkPlatform* platform, LinkSpec spec, uint64_t seed, LinkMemory memory)
      : platform_(*platform),
        spec_(std::move(spec)),
        progress_(std::make_shared<LinkProgress>(LinkProgress{
            .attempts = Attempts(spec_.source.uris.size(), spec_.destination.uris.size(),
                                 spec_.reconnect_delay, seed),
            .log = platform_.log.With({{"component", spec_.id.component},
                                       {"vhost", spec_.id.vhost},
                                       {"link", spec_.id.name}}),
            .memory = std::move(memory)})),
        retry_(platform_.make_timer()) {
    status_.id = spec_.id;
    SetState(LinkState::kStarting);
  }

  void Begin() {
    if (spec_.is_paused) return SetState(LinkState::kPaused);
    Attempt();
  }

  void Attempt() {
    SetState(LinkState::kStarting);
    run_ = ConnectedRun::Start(&platform_, spec_, progress_, weak_from_this());
  }

  // ---- LinkRunner

  const LinkSpec& spec() const override { return spec_; }

  void SetData(std::shared_ptr<const LinkData> data) override {
    spec_.data = std::move(data);
    if (run_ != nullptr) run_->SetData(spec_.data);
  }

  void Restart() override {
    if (is_stopped_ || spec_.is_paused) return;
    retry_->Cancel();
    ForgetFailures();
    progress_->memory.last_gap.clear();
    SetState(LinkState::kStarting);
    if (is_restarting_) return;
    if (run_ == nullptr) return Attempt();
    is_restarting_ = true;
    stopping_run_ = run_;
    std::exchange(run_, nullptr)->Stop([self = shared_from_this()] {
      self->is_restarting_ = false;
      self->is_stopped_ ? std::exchange(self->stopped_, nullptr)() : self->Attempt();
    });
  }

  void Stop(base::Callback<void()> stopped) override {
    is_stopped_ = true;
    retry_->Cancel();
    if (run_ != nullptr) {
      stopping_run_ = run_;
      return std::exchange(run_, nullptr)->Stop(std::move(stopped));
    }
    if (!is_restarting_) return platform_.post(std::move(stopped));
    stopped_ = std::move(stopped);
  }

  bool OnSuccessor(Successor successor) override {
    const std::shared_ptr<ConnectedRun> run = LingeringRun();
    return run != nullptr && run->OnSuccessor(successor);
  }

  void Abandon() override {
    const std::shared_ptr<ConnectedRun> run = LingeringRun();
    if (run == nullptr) return;
    progress_->log.Error("link.abandoned", {{"why", status().last_error}});
    run->Close();
  }

  LinkMemory TakeMemory() override { return std::exchange(progress_->memory, {}); }

  LinkStatus status() const override {
    LinkStatus status = status_;
    status.counters = progress_->counters;
    status.last_message = progress_->last_message;
    status.backlog = progress_->backlog;
    if (status.state == LinkState::kRunning) {
      status.rate = progress_->throughput.rate();
    }
    status.data = spec_.data;
    if (const auto run = run_ != nullptr ? run_ : LingeringRun()) run->Describe(&status);
    if (status.state == LinkState::kRunning && status.backlog) {
      // With a rate limit, most waiting messages can be in the link.
      const uint64_t held =
          status.held_messages - std::min(status.held_messages, status.isolated_messages);
      status.lag = progress_->throughput.Lag(*status.backlog + held, spec_.workers);
    }
    status.last_copies = progress_->memory.near_limit.last_copies();
    AddOnlyCopies(progress_->memory.near_limit.dropped(), &status);
    if (IsLingering(status)) {
      status.last_error = absl::StrCat(status.details.at(kWhyLingering).as_string().c_str(),
                                       status.last_error.empty() ? "" : "; ", status.last_error);
    }
    // A link that waits for consumers has no rate from which a lag could be estimated.
    const boost::json::value* const is_pulling = status.details.if_contains("is_pulling");
    if (is_pulling != nullptr && *is_pulling == false) status.lag.reset();
    if (status.last_error.empty()) status.last_error = progress_->memory.last_gap;
    return status;
  }

  const StreamPosition& stream_position() const override {
    return progress_->memory.stream_position;
  }
  bool HasEnded() const override { return has_ended_; }

  // ---- LinkRunOwner

  void OnRunning(ConnectedRun* run) override {
    if (run != run_.get()) return;
    status_.last_error.clear();
    SetState(LinkState::kRunning);
    if (std::exchange(logs_next_start_, false)) progress_->log.Info("link.running");
  }

  void OnFailed(ConnectedRun* run, const absl::Status& why, std::optional<End> end) override {
    if (run != run_.get()) return;
    TakeRun();
    RetryLater(why, end);
  }

  void OnDestinationFailed(ConnectedRun* run, const absl::Status& why) override {
    if (run != run_.get() || RetryLater(why, End::kDestination)) return;
    TakeRun()->Stop(nullptr);
  }

  void OnFinished(ConnectedRun* run) override {
    if (run != run_.get()) return;
    run_ = nullptr;
    has_ended_ = true;
    retry_->Cancel();
    SetState(LinkState::kFinished);
    progress_->log.Info("link.finished", {{"messages", progress_->counters.settled}});
    if (platform_.finished != nullptr) platform_.finished(spec_);
  }

 private:
  std::shared_ptr<ConnectedRun> LingeringRun() const {
    const std::shared_ptr<ConnectedRun> run = stopping_run_.lock();
    return run != nullptr && run->IsLingering() ? run : nullptr;
  }

  // Keeps the URIs of the run for the status.
  std::shared_ptr<ConnectedRun> TakeRun() {
    status_.source_uri = run_->Uri(End::kSource);
    status_.destination_uri = run_->Uri(End::kDestination);
    return std::exchange(run_, nullptr);
  }

  // Returns false if there is no further attempt.
  bool RetryLater(const absl::Status& why, std::optional<End> end) {
    const absl::Duration lasted = platform_.clock->Now() - state_since_;
    if (status_.state == LinkState::kRunning && lasted > kStableAfter) ForgetFailures();
    ++status_.failures;
    status_.last_error = std::string(why.message());
    progress_->memory.has_failed = true;
    SetState(LinkState::kFailed);
    retry_->Cancel();
    if (platform_.clock->Now() - created_ > spec_.retries_for) {
      progress_->log.Warning("link.given_up", {{"why", status_.last_error}});
      has_ended_ = true;
      return false;
    }
    if (end && absl::IsDeadlineExceeded(why)) progress_->attempts.OnTimeout(*end);
    const std::optional<absl::Duration> delay = progress_->attempts.OnFailed(end);
    LogFailure(delay.value_or(absl::InfiniteDuration()));
    if (!delay) return false;
    retry_->Set(*delay, [this] { run_ == nullptr ? Attempt() : run_->RetryDestination(); });
    return true;
  }

  void LogFailure(absl::Duration retry_in) {
    const base::MonotonicTime now = platform_.clock->Now();
    if (now < next_log_) return;
    next_log_ = now + log_intervals_.Next();
    logs_next_start_ = true;
    progress_->log.Warning(
        "link.failed",
        {{"why", status_.last_error}, {"failures", status_.failures}, {"retry_in", retry_in}});
  }

  void ForgetFailures() {
    progress_->attempts.Reset();
    next_log_ = {};
    log_intervals_.Reset();
  }

  void SetState(LinkState state) {
    // While a failed link reconnects, its status stays "failed" since the first failure.
    const bool is_retry = state == LinkState::kStarting && status_.state == LinkState::kFailed;
    if (is_retry || (state == status_.state && status_.since != absl::Time())) return;
    status_.state = state;
    status_.since = platform_.clock->WallNow();
    state_since_ = platform_.clock->Now();
    if (platform_.changed != nullptr) platform_.changed(status(), LinkChange::kState);
  }

  const LinkPlatform& platform_;
  LinkSpec spec_;
  const base::MonotonicTime created_ = platform_.clock->Now();
  const std::shared_ptr<LinkProgress> progress_;
  const std::unique_ptr<Timer> retry_;
  LinkStatus status_;
  base::MonotonicTime state_since_;
  std::shared_ptr<ConnectedRun> run_;  // Null between two attempts.
  std::weak_ptr<ConnectedRun> stopping_run_;
  base::MonotonicTime next_log_;
  base::BackOff log_intervals_{kLogIntervalMin, kLogIntervalMax};
  bool logs_next_start_ = true;
  bool has_ended_ = false;
  bool is_restarting_ = false;  // The previous run is stopping.
  bool is_stopped_ = false;
  base::Callback<void()> stopped_;  // For Stop() during a restart.
};

}  // namespace

std::string_view StateName(LinkState state) {
  switch (state) {
    case LinkState::kStarting:
      return "starting";
    case LinkState::kRunning:
      return "running";
    case LinkState::kFailed:
      return "failed";
    case LinkState::kPaused:
      return "paused";
    case LinkState::kFinished:
      return "finished";
  }
  return "";
}

void AddOnlyCopies(uint64_t messages, LinkStatus* status) {
  status->only_copies = messages;
  if (status->only_copies == 0) return;
  absl::StrAppend(&status->last_error, status->last_error.empty() ? "" : "; ",
                  "the source has probably dropped ", status->only_copies,
                  " messages at its delivery limit, and only this node has copies: let the link "
                  "move them on this node before you delete the link, change its source URI or "
                  "queue, or stop the node");
}

std::shared_ptr<LinkRunner> LinkRunner::Start(const LinkPlatform* platform, LinkSpec spec,
                                              uint64_t seed, LinkMemory memory) {
  auto runner =
      std::make_shared<LinkRunnerImpl>(platform, std::move(spec), seed, std::move(memory));
  runner->Begin();
  return runner;
}

}  // namespace warren::links
