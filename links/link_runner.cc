#include "links/link_runner.h"

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/connection.h"
#include "links/link_run.h"

namespace warren::links {
namespace {

namespace asio = boost::asio;

// If a link fails sooner after its start, it will probably fail again, for example because the
// destination refuses a certain message. So the delay before the next attempt continues to grow.
constexpr absl::Duration kStableAfter = absl::Seconds(5);

class LinkRunnerImpl final : public LinkRunner,
                             public LinkRunOwner,
                             public std::enable_shared_from_this<LinkRunnerImpl> {
 public:
  LinkRunnerImpl(const LinkPlatform* platform, LinkSpec spec)
      : platform_(*platform),
        spec_(std::move(spec)),
        log_(platform_.log.With({{"component", spec_.id.component},
                                 {"vhost", spec_.id.vhost},
                                 {"link", spec_.id.name}})),
        attempts_(spec_.source.uris.size(), spec_.destination.uris.size(), spec_.reconnect_delay,
                  platform_.seed),
        retry_(*platform_.context) {
    status_.id = spec_.id;
    SetState(LinkState::kStarting);
  }

  void Begin() {
    if (spec_.is_paused) return SetState(LinkState::kPaused);
    Attempt();
  }

  void Attempt() {
    SetState(LinkState::kStarting);
    run_ = ConnectedRun::Start(&platform_, spec_, attempts_, progress_, weak_from_this());
  }

  // ---- LinkRunner

  const LinkSpec& spec() const override { return spec_; }

  void SetData(std::shared_ptr<const LinkData> data) override {
    spec_.data = std::move(data);
    if (run_ != nullptr) run_->SetData(spec_.data);
  }

  void Restart() override {
    if (is_stopped_ || spec_.is_paused) return;
    retry_.cancel();
    attempts_.Reset();
    SetState(LinkState::kStarting);
    if (run_ == nullptr) return Attempt();
    std::exchange(run_, nullptr)->Stop(StopReason::kRestart, [self = shared_from_this()] {
      if (!self->is_stopped_ && self->run_ == nullptr) self->Attempt();
    });
  }

  void Stop(StopReason why, base::Callback<void()> stopped) override {
    is_stopped_ = true;
    retry_.cancel();
    if (run_ == nullptr) return stopped();
    std::exchange(run_, nullptr)->Stop(why, std::move(stopped));
  }

  LinkStatus status() const override {
    LinkStatus status = status_;
    status.counters = progress_->counters;
    status.last_message = progress_->last_message;
    status.backlog = progress_->backlog;
    if (status.state == LinkState::kRunning) {
      status.rate = progress_->throughput.rate();
      status.lag = progress_->throughput.Lag(status.backlog, spec_.workers);
    }
    status.data = spec_.data;
    if (run_ != nullptr) run_->Describe(&status);
    return status;
  }

  // ---- LinkRunOwner

  void OnRunning(ConnectedRun* run) override {
    if (run != run_.get()) return;
    status_.last_error.clear();
    SetState(LinkState::kRunning);
    log_.Info("link.running");
  }

  void OnFailed(ConnectedRun* run, const absl::Status& why, std::optional<End> end) override {
    if (run != run_.get()) return;
    run_->Describe(&status_);  // Keeps the URIs for the status.
    run_ = nullptr;
    const absl::Duration lasted = platform_.clock->WallNow() - status_.since;
    if (status_.state == LinkState::kRunning && lasted > kStableAfter) attempts_.Reset();
    ++status_.failures;
    status_.last_error = std::string(why.message());
    SetState(LinkState::kFailed);
    if (platform_.clock->Now() - created_ > spec_.retries_for) {
      log_.Warning("link.given_up", {{"why", status_.last_error}});
      return platform_.finished(spec_);
    }
    if (end && absl::IsDeadlineExceeded(why)) attempts_.OnTimeout(*end);
    const std::optional<absl::Duration> delay = attempts_.OnFailed(end);
    log_.Warning("link.failed", {{"why", status_.last_error},
                                 {"retry_in", delay.value_or(absl::InfiniteDuration())}});
    if (!delay) return;
    retry_.expires_after(absl::ToChronoNanoseconds(*delay));
    retry_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
      const auto self = weak.lock();
      if (!error && self != nullptr && !self->is_stopped_ && self->run_ == nullptr) {
        self->Attempt();
      }
    });
  }

  void OnFinished(ConnectedRun* run) override {
    if (run != run_.get()) return;
    run_ = nullptr;
    SetState(LinkState::kFinished);
    log_.Info("link.finished", {{"messages", progress_->counters.settled}});
    platform_.finished(spec_);
  }

 private:
  void SetState(LinkState state) {
    // While a failed link reconnects, its status stays "failed" since the first failure.
    const bool is_retry = state == LinkState::kStarting && status_.state == LinkState::kFailed;
    if (is_retry || (state == status_.state && status_.since != absl::Time())) return;
    status_.state = state;
    status_.since = platform_.clock->WallNow();
    if (platform_.changed != nullptr) platform_.changed(status());
  }

  const LinkPlatform& platform_;
  LinkSpec spec_;
  const base::MonotonicTime created_ = platform_.clock->Now();
  const base::Logger log_;
  Attempts attempts_;
  asio::steady_timer retry_;
  LinkStatus status_;
  const std::shared_ptr<LinkProgress> progress_ = std::make_shared<LinkProgress>();
  std::shared_ptr<ConnectedRun> run_;  // Null between two attempts.
  bool is_stopped_ = false;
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

std::shared_ptr<LinkRunner> LinkRunner::Start(const LinkPlatform* platform, LinkSpec spec) {
  auto runner = std::make_shared<LinkRunnerImpl>(platform, std::move(spec));
  runner->Begin();
  return runner;
}

}  // namespace warren::links
