// ConnectedRun: one attempt to run a link, from connecting until all connections are closed.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "amqp/client/channel.h"
#include "amqp/client/connection.h"
#include "base/callback.h"
#include "links/endpoint.h"
#include "links/link_logic.h"
#include "links/link_platform.h"
#include "links/link_status.h"
#include "links/supervisor/attempts.h"
#include "links/supervisor/throughput.h"

namespace warren::links {

// The progress of a link since its definition was loaded. Each time the link connects again, the
// new run updates the same LinkProgress.
struct LinkProgress {
  Attempts attempts;
  base::Logger log{};  // With the names of the link.
  LinkCounters counters{};
  LinkMemory memory{};
  std::optional<absl::Time> last_message{};
  std::optional<uint64_t> backlog{};
  Throughput throughput{};  // Of settled messages.
};

class ConnectedRun;

// Receives the result of an attempt. No function is called from within a call of the ConnectedRun.
class LinkRunOwner {
 public:
  virtual ~LinkRunOwner() = default;
  virtual void OnRunning(ConnectedRun* run) = 0;
  // `end`: the end that failed, if it is known.
  virtual void OnFailed(ConnectedRun* run, const absl::Status& why, std::optional<End> end) = 0;
  // The run continues. Call ConnectedRun::RetryDestination() later, or stop it.
  virtual void OnDestinationFailed(ConnectedRun* run, const absl::Status& why) = 0;
  virtual void OnFinished(ConnectedRun* run) = 0;
};

// Connects the source, then creates the LinkLogic. Both objects live until the connections are
// closed, because callbacks refer to them.
//
// Threads: the links' thread.
class ConnectedRun final : public LinkRun, public std::enable_shared_from_this<ConnectedRun> {
 public:
  static std::shared_ptr<ConnectedRun> Start(const LinkPlatform* platform, const LinkSpec& spec,
                                             std::shared_ptr<LinkProgress> progress,
                                             std::weak_ptr<LinkRunOwner> owner);
  ConnectedRun(const LinkPlatform* platform, const LinkSpec& spec,
               std::shared_ptr<LinkProgress> progress, std::weak_ptr<LinkRunOwner> owner);

  void SetData(std::shared_ptr<const LinkData> data);
  void RetryDestination();
  // Waits for LinkLogic::BeforeStop(), then for the confirms of messages that were sent, and closes
  // the connections. No function of the owner is called after this.
  void Stop(base::Callback<void()> stopped);
  bool IsLingering() const { return is_lingering_ && !is_over_; }  // In LinkLogic::BeforeStop().
  bool OnSuccessor(Successor successor) { return logic_->OnSuccessor(successor); }
  void Close();
  void Describe(LinkStatus* status) const;

  // ---- LinkRun
  void OpenChannel(End end, amqp::client::Connection::OnChannel opened) override;
  const amqp::Table& ServerProperties(End end) const override { return At(end).properties; }
  bool Supports(End end, std::string_view capability) const override;
  const std::string& User(End end) const override { return At(end).target.options.username; }
  const std::string& Uri(End end) const override { return At(end).target.uri; }
  base::MonotonicTime Now() const override { return platform_.clock->Now(); }
  absl::Time WallNow() const override { return platform_.clock->WallNow(); }
  void WakeAt(base::MonotonicTime time) override;
  const base::Logger& log() const override { return progress_->log; }
  LinkCounters& counters() override { return progress_->counters; }
  LinkMemory& memory() override { return progress_->memory; }
  LinkBug planted_bug() const override { return platform_.planted_bug; }
  void SetRunning() override;
  void Fail(const absl::Status& why) override;
  void FailAt(std::optional<End> end, const absl::Status& why) override;
  bool IsOver() const override { return is_over_; }
  void Finish() override;
  std::unique_ptr<Timer> MakeTimer() const override { return platform_.make_timer(); }
  const std::string& identity() const override { return spec_.identity; }
  void RequestPositions(amqp::client::ConsumeSpec* consumer) override;
  bool UsesPositions() const override { return uses_positions_; }
  void OnDestinationFailed(const absl::Status& why) override;
  void OnDestinationWorks() override;
  bool IsBlocked(End end) const override;
  void Post(const HttpPost& post, base::Callback<void(absl::StatusOr<int>)> answered) override;
  void OnForwarded() override;
  void SetHeldBytes(size_t flowing, size_t isolated) override;
  void SetBacklog(uint64_t messages) override { progress_->backlog = messages; }

 private:
  struct EndState {
    Target target;
    // Null until it is open, after a failure, and for HTTP servers.
    std::shared_ptr<amqp::client::Connection> connection;
    bool is_connecting = false;
    std::vector<amqp::client::Connection::OnChannel> wanted_channels;  // Meanwhile.
    amqp::Table properties;
    std::shared_ptr<amqp::client::Channel> check_channel;
    bool is_check_pending = false;  // The broker has not answered the latest check.
    uint32_t missed_checks = 0;     // Since the latest answer.
  };

  EndState& At(End end) { return ends_[static_cast<size_t>(end)]; }
  const EndState& At(End end) const { return ends_[static_cast<size_t>(end)]; }
  Transfer* transfer() const { return logic_ == nullptr ? nullptr : logic_->transfer(); }
  absl::Status Resolve(End end);
  void Connect(End end);
  void OnOpened(End end, absl::StatusOr<std::shared_ptr<amqp::client::Connection>> opened);
  absl::Status About(End end, const absl::Status& why) const;
  template <typename Notify>  // Notify(LinkRunOwner&)
  void NotifyOwner(Notify notify);
  void NoteReturns();
  void Disconnect(End end);
  void OnConnectionClosed();
  bool ExceedsMemoryLimits() const;
  void UpdateReading();
  void Check();
  void CheckEnd(End end);
  std::string WhyStalled() const;       // The logic's problem and FaultOfTransfer().
  std::string FaultOfTransfer() const;  // Empty: the checks have found no fault.

  const LinkPlatform& platform_;
  LinkSpec spec_;
  const std::shared_ptr<LinkProgress> progress_;
  std::weak_ptr<LinkRunOwner> owner_;
  std::array<EndState, 3> ends_;
  std::shared_ptr<Poster> poster_;  // For an HTTP server as destination.
  std::unique_ptr<LinkLogic> logic_;
  const std::unique_ptr<Timer> wake_;
  std::optional<base::MonotonicTime> wake_at_;  // While the timer is set.
  const std::unique_ptr<Timer> check_;  // For the next check. Stop() uses it as its timeout.
  bool is_set_up_ = false;
  bool does_destination_work_ = false;
  bool uses_positions_ = false;
  bool awaits_retry_ = false;  // Of the destination.
  bool is_lingering_ = false;
  bool is_over_ = false;
  bool is_source_paused_ = false;
  size_t flowing_bytes_ = 0;
  size_t isolated_bytes_ = 0;
  std::string alarm_;   // The reason in connection.blocked from the destination.
  size_t closing_ = 0;  // The number of connections that are being closed.
  std::vector<base::Callback<void()>> stopped_;

  uint64_t settled_seen_;  // At the latest check.
  uint32_t checks_without_confirm_ = 0;
};

}  // namespace warren::links
