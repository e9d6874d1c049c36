#include "links/link_run.h"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::links {
namespace {

namespace asio = boost::asio;
using amqp::client::Connection;

// A link that makes no progress is reported as stalled after three to four seconds.
constexpr absl::Duration kCheckInterval = absl::Seconds(1);
constexpr uint32_t kMissedChecksMax = 3;
constexpr absl::Duration kStopTimeout = absl::Seconds(5);

const char* NameOf(End end) { return end == End::kSource ? "source" : "destination"; }

void Set(asio::steady_timer* timer, absl::Duration delay, absl::AnyInvocable<void()> task) {
  timer->expires_after(absl::ToChronoNanoseconds(std::max(delay, absl::ZeroDuration())));
  timer->async_wait([task = std::move(task)](const boost::system::error_code& error) mutable {
    if (!error) task();
  });
}

}  // namespace

ConnectedRun::ConnectedRun(const LinkPlatform* platform, const LinkSpec& spec,
                           std::shared_ptr<LinkProgress> progress,
                           std::weak_ptr<LinkRunOwner> owner)
    : platform_(*platform),
      spec_(spec),
      progress_(std::move(progress)),
      owner_(std::move(owner)),
      wake_(*platform->context),
      check_(*platform->context),
      unsettled_before_(progress_->counters.forwarded + progress_->counters.dropped -
                        progress_->counters.settled),
      settled_seen_(progress_->counters.settled) {
  progress_->throughput = {};
}

std::shared_ptr<ConnectedRun> ConnectedRun::Start(const LinkPlatform* platform,
                                                  const LinkSpec& spec, const Attempts& attempts,
                                                  std::shared_ptr<LinkProgress> progress,
                                                  std::weak_ptr<LinkRunOwner> owner) {
  auto run = std::make_shared<ConnectedRun>(platform, spec, std::move(progress), std::move(owner));
  const std::shared_ptr<const broker::Topology> topology = platform->topology();
  for (const End end : {End::kSource, End::kDestination}) {
    const Endpoint& endpoint = end == End::kSource ? spec.source : spec.destination;
    auto target = ResolveTarget(endpoint, attempts.uri(end), *topology);
    if (!target.ok()) {
      run->FailAt(end, target.status());
      return run;
    }
    target->options.open_timeout = attempts.OpenTimeout(end, target->options.open_timeout);
    run->At(end).target = *std::move(target);
  }
  run->Connect(End::kSource);
  run->Connect(End::kDestination);
  return run;
}

// ---- Connections --------------------------------------------------------------------------------

void ConnectedRun::Connect(End end) {
  Target& target = At(end).target;
  if (target.http) {  // HttpPoster connects when it posts the first message.
    poster_ = std::make_shared<HttpPoster>(platform_.context, *target.http);
    return;
  }
  target.options.connection_name = spec_.title;
  auto opened = [self = shared_from_this(), end](auto connection) {
    self->OnOpened(end, std::move(connection));
  };
  if (target.is_local) {
    Connection::Open(platform_.context, target.options, platform_.open_local(target.login),
                     std::move(opened));
  } else {
    Connection::Open(platform_.context, target.options, std::move(opened));
  }
}

void ConnectedRun::OnOpened(End end, absl::StatusOr<std::shared_ptr<Connection>> opened) {
  if (!opened.ok()) return FailAt(end, opened.status());
  const std::shared_ptr<Connection>& connection = *opened;
  if (is_over_) return connection->Close(nullptr);
  At(end).connection = connection;
  connection->OnClosed(
      [self = shared_from_this(), end](const absl::Status& why) { self->FailAt(end, why); });
  if (end == End::kDestination) {
    connection->OnBlocked([this](bool, std::string_view reason) { alarm_ = std::string(reason); });
  }
  if (!IsConnected()) return;
  if (poster_ == nullptr) {
    At(End::kDestination).connection->OnWritable([this] {
      if (!is_source_paused_ || At(End::kDestination).connection->WouldBlock()) return;
      is_source_paused_ = false;
      At(End::kSource).connection->ResumeReading();
    });
  }
  logic_ = spec_.make_logic(spec_.data);
  logic_->Begin(this);
}

bool ConnectedRun::IsConnected() const {
  const bool has_destination = poster_ != nullptr || At(End::kDestination).connection != nullptr;
  return At(End::kSource).connection != nullptr && has_destination;
}

void ConnectedRun::FailAt(std::optional<End> end, const absl::Status& why) {
  if (is_over_) return;
  const std::string text =
      end ? absl::StrCat(NameOf(*end), " ", At(*end).target.uri, ": ", why.message())
          : std::string(why.message());
  TellOwner([this, end, status = absl::Status(why.code(), text)](LinkRunOwner& owner) {
    owner.OnFailed(this, status, end);
  });
  Close();
}

// When a connection is lost, its channels report the error to the LinkLogic, which calls Fail(),
// before OnClosed() is called. So Fail() must find the end whose connection is closed.
void ConnectedRun::Fail(const absl::Status& why) {
  for (const End end : {End::kSource, End::kDestination}) {
    const std::shared_ptr<Connection>& connection = At(end).connection;
    if (connection != nullptr && !connection->is_open()) return FailAt(end, why);
  }
  FailAt(std::nullopt, why);
}

void ConnectedRun::Finish() {
  if (is_over_) return;
  TellOwner([this](LinkRunOwner& owner) { owner.OnFinished(this); });
  Close();
}

template <typename Tell>
void ConnectedRun::TellOwner(Tell tell) {
  asio::post(*platform_.context, [self = shared_from_this(), tell = std::move(tell)] {
    if (const auto owner = self->owner_.lock()) tell(*owner);
  });
}

void ConnectedRun::Stop(StopReason why, base::Callback<void()> stopped) {
  owner_.reset();
  stopped_.push_back(std::move(stopped));
  if (is_over_) {
    if (closing_ == 0) OnConnectionClosed();
    return;
  }
  if (logic_ == nullptr) return Close();
  Set(&check_, kStopTimeout, [self = shared_from_this()] { self->Close(); });
  logic_->Stop(why, [self = shared_from_this()] { self->Close(); });
}

void ConnectedRun::Close() {
  if (std::exchange(is_over_, true)) return;
  wake_.cancel();
  check_.cancel();
  if (poster_ != nullptr) poster_->Close();
  closing_ = 1;
  for (const EndState& end : ends_) {
    if (end.connection == nullptr) continue;
    ++closing_;
    end.connection->Close([self = shared_from_this()] { self->OnConnectionClosed(); });
  }
  OnConnectionClosed();
}

// Posts the destruction of the LinkLogic, because the LinkLogic may have called this function.
void ConnectedRun::OnConnectionClosed() {
  if (closing_ > 0 && --closing_ > 0) return;
  asio::post(*platform_.context, [self = shared_from_this()] {
    self->logic_.reset();
    for (EndState& end : self->ends_) end.check_channel.reset();
    for (auto& stopped : std::exchange(self->stopped_, {})) stopped();
  });
}

// ---- For the logic ------------------------------------------------------------------------------

void ConnectedRun::OpenChannel(End end, Connection::OnChannel opened) {
  At(end).connection->OpenChannel(std::move(opened));
}

const amqp::Table& ConnectedRun::ServerProperties(End end) const {
  static const amqp::Table kNone;  // HTTP servers have none.
  return At(end).connection == nullptr ? kNone : At(end).connection->server_properties();
}

void ConnectedRun::SetData(std::shared_ptr<const LinkData> data) {
  spec_.data = std::move(data);
  if (logic_ != nullptr && !is_over_) logic_->OnData(spec_.data);
}

void ConnectedRun::WakeAt(base::MonotonicTime time) {
  if (is_over_ || (wake_at_ && *wake_at_ <= time)) return;
  wake_at_ = time;
  Set(&wake_, time - Now(), [self = shared_from_this()] {
    self->wake_at_.reset();
    if (!self->is_over_) self->logic_->OnWake();
  });
}

void ConnectedRun::SetRunning() {
  if (is_over_) return;
  TellOwner([this](LinkRunOwner& owner) { owner.OnRunning(this); });
  for (const End end : {End::kSource, End::kDestination}) {
    if (At(end).connection == nullptr) continue;
    OpenChannel(end, [self = shared_from_this(), end](auto channel) {
      if (channel.ok()) self->At(end).check_channel = *channel;
    });
  }
  CheckLater();
}

void ConnectedRun::Post(const HttpPost& post, base::Callback<void(absl::StatusOr<int>)> answered) {
  poster_->Post(post, std::move(answered));
}

bool ConnectedRun::IsBlocked() const {
  const std::shared_ptr<Connection>& destination = At(End::kDestination).connection;
  return destination != nullptr && destination->blocked();
}

void ConnectedRun::OnForwarded() {
  progress_->last_message = platform_.clock->WallNow();
  if (poster_ != nullptr) return;
  if (is_source_paused_ || !At(End::kDestination).connection->WouldBlock()) return;
  is_source_paused_ = true;
  At(End::kSource).connection->PauseReading();
}

// ---- Checks -------------------------------------------------------------------------------------

void ConnectedRun::CheckLater() {
  Set(&check_, kCheckInterval, [self = shared_from_this()] { self->Check(); });
}

void ConnectedRun::Check() {
  if (is_over_) return;
  if (!is_source_paused_) CheckEnd(End::kSource);
  CheckEnd(End::kDestination);
  const uint64_t settled = progress_->counters.settled;
  const uint64_t moved = settled - std::exchange(settled_seen_, settled);
  progress_->throughput.Add(moved);
  const bool is_waiting = Unsettled() > 0 && moved == 0;
  checks_without_confirm_ = is_waiting ? checks_without_confirm_ + 1 : 0;
  CheckLater();
}

// Sends basic.qos on a channel without consumers. It has no effect, but the broker must answer.
void ConnectedRun::CheckEnd(End end) {
  EndState& state = At(end);
  if (state.is_check_pending) ++state.missed_checks;
  if (state.is_check_pending || state.check_channel == nullptr) return;
  if (!state.check_channel->is_open()) return;
  state.is_check_pending = true;
  state.check_channel->SetPrefetch(1, amqp::client::PrefetchScope::kConsumer,
                                   [self = shared_from_this(), end](const auto&) {
                                     self->At(end).is_check_pending = false;
                                     self->At(end).missed_checks = 0;
                                   });
}

uint64_t ConnectedRun::Unsettled() const {
  const LinkCounters& counters = progress_->counters;
  return counters.forwarded + counters.dropped - counters.settled - unsettled_before_;
}

std::string ConnectedRun::WhyStalled() const {
  if (std::string problem = logic_->Problem(); !problem.empty()) return problem;
  for (const End end : {End::kSource, End::kDestination}) {
    if (At(end).missed_checks < kMissedChecksMax) continue;
    return absl::StrCat(NameOf(end), " ", At(end).target.uri, ": has stopped answering");
  }
  if (checks_without_confirm_ < kMissedChecksMax) return "";
  return absl::StrCat(NameOf(End::kDestination), " ", At(End::kDestination).target.uri,
                      ": has stopped confirming messages");
}

void ConnectedRun::Describe(LinkStatus* status) const {
  status->source_uri = At(End::kSource).target.uri;
  status->destination_uri = At(End::kDestination).target.uri;
  status->flow = LinkFlow::kFree;
  if (logic_ == nullptr) return;
  status->details = logic_->Describe();
  if (IsBlocked()) {
    status->flow = LinkFlow::kBlocked;
    status->last_error = absl::StrCat(NameOf(End::kDestination), " ", status->destination_uri,
                                      ": accepts no messages: ", alarm_);
  } else if (std::string why = WhyStalled(); !why.empty()) {
    status->flow = LinkFlow::kStalled;
    status->last_error = std::move(why);
  }
}

}  // namespace warren::links
