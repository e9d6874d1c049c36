#include "links/supervisor/link_run.h"

#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/messages/message_position.h"
#include "broker/ports/link_extensions.h"
#include "links/amqp10/translated_channel.h"
#include "links/transfer.h"

namespace warren::links {
namespace {

using amqp::client::Connection;

// A link that makes no progress is reported as stalled after three to four seconds.
constexpr absl::Duration kCheckInterval = absl::Seconds(1);
constexpr uint32_t kMissedChecksMax = 3;
constexpr size_t kIsolatedBytesFree = 256 * 1024;  // A link with less still reads.
constexpr absl::Duration kStopTimeout = absl::Seconds(3);

}  // namespace

ConnectedRun::ConnectedRun(const LinkPlatform* platform, const LinkSpec& spec,
                           std::shared_ptr<LinkProgress> progress,
                           std::weak_ptr<LinkRunOwner> owner)
    : platform_(*platform),
      spec_(spec),
      progress_(std::move(progress)),
      owner_(std::move(owner)),
      wake_(platform->make_timer()),
      check_(platform->make_timer()),
      settled_seen_(progress_->counters.settled) {
  progress_->throughput = {};
}

std::shared_ptr<ConnectedRun> ConnectedRun::Start(const LinkPlatform* platform,
                                                  const LinkSpec& spec,
                                                  std::shared_ptr<LinkProgress> progress,
                                                  std::weak_ptr<LinkRunOwner> owner) {
  auto run = std::make_shared<ConnectedRun>(platform, spec, std::move(progress), std::move(owner));
  if (const absl::Status resolved = run->Resolve(End::kDestination); !resolved.ok()) {
    run->FailAt(End::kDestination, resolved);
    return run;
  }
  const std::optional<HttpServer>& server = run->At(End::kDestination).target.http;
  if (server) run->poster_ = platform->make_poster(*server);
  run->Connect(End::kSource);
  return run;
}

// ---- Connections --------------------------------------------------------------------------------

absl::Status ConnectedRun::Resolve(End end) {
  const End side = end == End::kDestination ? End::kDestination : End::kSource;
  const Attempts& attempts = progress_->attempts;
  Endpoint endpoint = side == End::kSource ? spec_.source : spec_.destination;
  if (end == End::kRefusedQueue && endpoint.amqp10 != nullptr)
    endpoint.amqp10 =
        std::make_shared<Translation>(Translation{.role = Translation::Role::kDestination});
  absl::StatusOr<Target> target = platform_.resolve(endpoint, attempts.uri(side));
  if (!target.ok()) return target.status();
  amqp::client::ConnectionOptions& options = target->options;
  options.open_timeout = attempts.OpenTimeout(side, options.open_timeout);
  options.connection_name = spec_.title;
  options.properties.Set("capabilities",
                         amqp::Table{{std::string(broker::kLinksCapability), true}});
  const Target& source = At(End::kSource).target;
  if (end == End::kDestination && source.is_local == target->is_local &&
      std::tie(source.options.host, source.options.port, source.options.vhost) ==
          std::tie(options.host, options.port, options.vhost))
    options.properties.Set(broker::kWithinVhostProperty, "true");
  At(end).target = *std::move(target);
  return absl::OkStatus();
}

void ConnectedRun::Connect(End end) {
  Disconnect(end);
  At(end).is_connecting = true;
  if (const absl::Status resolved = Resolve(end); !resolved.ok()) return OnOpened(end, resolved);
  platform_.connect(At(end).target, [self = shared_from_this(), end](auto opened) {
    self->OnOpened(end, std::move(opened));
  });
}

void ConnectedRun::OnOpened(End end, absl::StatusOr<std::shared_ptr<Connection>> opened) {
  EndState& state = At(end);
  state.is_connecting = false;
  if (is_over_) {
    if (opened.ok()) (*opened)->Close(nullptr);
    return;
  }
  if (!opened.ok()) {
    if (end == End::kSource) return FailAt(end, opened.status());
    for (auto& wanted : std::exchange(state.wanted_channels, {})) wanted(opened.status());
    return;
  }
  const std::shared_ptr<Connection> connection = state.connection = *std::move(opened);
  state.properties = connection->server_properties();
  if (end == End::kSource) {
    connection->OnClosed(
        [self = shared_from_this()](const absl::Status& why) { self->FailAt(End::kSource, why); });
    check_->Set(kCheckInterval, [this] { Check(); });
    logic_ = spec_.make_logic(spec_.data);
    return logic_->Begin(this);
  }
  if (end == End::kDestination) {
    connection->OnBlocked([weak = weak_from_this()](bool, std::string_view reason) {
      if (const auto self = weak.lock()) self->alarm_ = std::string(reason);
    });
    connection->OnWritable([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->UpdateReading();
    });
  }
  for (auto& wanted : std::exchange(state.wanted_channels, {})) OpenChannel(end, std::move(wanted));
}

void ConnectedRun::OpenChannel(End end, Connection::OnChannel opened) {
  if (is_over_) return opened(absl::CancelledError("the link has ended"));
  EndState& state = At(end);
  if (end == End::kSource || (state.connection != nullptr && state.connection->is_open())) {
    return state.connection->OpenChannel(std::move(opened));
  }
  state.wanted_channels.push_back(std::move(opened));
  if (!state.is_connecting) Connect(end);
}

bool ConnectedRun::Supports(End end, std::string_view capability) const {
  const amqp::Value* const all = At(end).properties.Find("capabilities");
  const amqp::Table* const table = all == nullptr ? nullptr : all->AsTable();
  const amqp::Value* const one = table == nullptr ? nullptr : table->Find(capability);
  return one != nullptr && one->AsBool().value_or(false);
}

// ---- Failures and ends --------------------------------------------------------------------------

absl::Status ConnectedRun::About(End end, const absl::Status& why) const {
  return absl::Status(why.code(),
                      absl::StrCat(end == End::kDestination ? "destination" : "source",
                                   Uri(end).empty() ? "" : " ", Uri(end), ": ", why.message()));
}

template <typename Notify>
void ConnectedRun::NotifyOwner(Notify notify) {
  platform_.post([self = shared_from_this(), notify = std::move(notify)] {
    if (const auto owner = self->owner_.lock()) notify(*owner);
  });
}

void ConnectedRun::FailAt(std::optional<End> end, const absl::Status& why) {
  if (is_over_) return;
  NotifyOwner([this, end, status = end ? About(*end, why) : why](LinkRunOwner& owner) {
    owner.OnFailed(this, status, end);
  });
  Close();
}

// When a connection is lost, its channels report the error to the LinkLogic, which calls Fail(),
// before OnClosed() is called.
void ConnectedRun::Fail(const absl::Status& why) {
  if (is_over_) return;
  const bool is_lost = !At(End::kSource).connection->is_open();
  FailAt(is_lost ? std::optional(End::kSource) : std::nullopt, why);
}

void ConnectedRun::OnDestinationFailed(const absl::Status& why) {
  if (is_over_) return;
  does_destination_work_ = false;
  awaits_retry_ = true;
  NotifyOwner([this, status = About(End::kDestination, why)](LinkRunOwner& owner) {
    owner.OnDestinationFailed(this, status);
  });
  Disconnect(End::kDestination);
}

void ConnectedRun::RetryDestination() {
  awaits_retry_ = false;
  if (!is_over_) transfer()->RetryDestination();
}

void ConnectedRun::OnDestinationWorks() {
  does_destination_work_ = true;
  if (is_set_up_) SetRunning();
}

void ConnectedRun::SetRunning() {
  is_set_up_ = true;
  if (is_over_ || (transfer() != nullptr && !does_destination_work_)) return;
  NotifyOwner([this](LinkRunOwner& owner) { owner.OnRunning(this); });
}

void ConnectedRun::Finish() {
  if (is_over_) return;
  NotifyOwner([this](LinkRunOwner& owner) { owner.OnFinished(this); });
  Close();
}

void ConnectedRun::Stop(base::Callback<void()> stopped) {
  owner_.reset();
  stopped_.push_back(std::move(stopped));
  if (is_over_) {
    ++closing_;
    return OnConnectionClosed();
  }
  if (transfer() == nullptr) return Close();
  is_lingering_ = true;
  logic_->BeforeStop([this] {
    is_lingering_ = false;
    const bool is_stuck = IsBlocked(End::kDestination) || checks_without_confirm_ > 1;
    if (is_stuck && !transfer()->source().MustEndBeforeStop()) return Close();
    check_->Set(kStopTimeout, [this] { Close(); });
    transfer()->Drain([this] { Close(); });
  });
}

void ConnectedRun::Close() {
  // Such a consumer holds its acknowledgements back while it waits for its end. This sends them.
  if (!is_over_ && !stopped_.empty() && transfer() != nullptr &&
      transfer()->source().options().must_not_cancel)
    transfer()->Drain([] {});
  if (std::exchange(is_over_, true)) return;
  wake_->Cancel();
  check_->Cancel();
  *platform_.held_bytes -= std::exchange(flowing_bytes_, 0) + std::exchange(isolated_bytes_, 0);
  if (transfer() != nullptr) NoteReturns();
  if (poster_ != nullptr) poster_->Close();
  ++closing_;
  for (const End end : {End::kSource, End::kDestination, End::kRefusedQueue}) Disconnect(end);
  OnConnectionClosed();
}

// Closing the connection returns the unsettled messages to the source, as a failure does.
void ConnectedRun::NoteReturns() {
  using Risk = NearLimit::Risk;
  LinkMemory& memory = progress_->memory;
  Risk worth_a_copy = stopped_.empty() ? Risk::kFewReturns : Risk::kDropped;
  if (!stopped_.empty() && transfer()->IsEndangeredByStops()) {
    memory.has_failed = true;
    worth_a_copy = Risk::kManyReturns;
  }
  memory.near_limit.KeepForNextAttempt(worth_a_copy, platform_.held_bytes);
}

void ConnectedRun::Disconnect(End end) {
  EndState& state = At(end);
  state.check_channel = nullptr;
  state.is_check_pending = false;
  state.missed_checks = 0;
  if (state.connection == nullptr) return;
  ++closing_;
  std::exchange(state.connection, nullptr)->Close([self = shared_from_this()] {
    self->OnConnectionClosed();
  });
}

// Posts the destruction of the LinkLogic, because the LinkLogic may have called this function.
void ConnectedRun::OnConnectionClosed() {
  if (--closing_ > 0 || !is_over_) return;
  platform_.post([self = shared_from_this()] {
    for (EndState& end : self->ends_) end.wanted_channels.clear();
    self->logic_.reset();
    for (auto& stopped : std::exchange(self->stopped_, {})) stopped();
  });
}

// ---- For the logic ------------------------------------------------------------------------------

void ConnectedRun::SetData(std::shared_ptr<const LinkData> data) {
  spec_.data = std::move(data);
  if (logic_ != nullptr && !is_over_) logic_->OnData(spec_.data);
}

void ConnectedRun::WakeAt(base::MonotonicTime time) {
  if (is_over_ || (wake_at_ && *wake_at_ <= time)) return;
  wake_at_ = time;
  wake_->Set(time - Now(), [this] {
    wake_at_.reset();
    logic_->OnWake();
  });
}

// An HTTP server gets the position in the field Idempotency-Key.
void ConnectedRun::RequestPositions(amqp::client::ConsumeSpec* consumer) {
  uses_positions_ =
      Supports(End::kSource, broker::kPositionsCapability) &&
      (poster_ != nullptr || Supports(End::kDestination, broker::kPositionsCapability));
  if (uses_positions_) consumer->arguments.Set(broker::kPositionHeader, true);
}

void ConnectedRun::Post(const HttpPost& post, base::Callback<void(absl::StatusOr<int>)> answered) {
  poster_->Post(post, std::move(answered));
}

bool ConnectedRun::IsBlocked(End end) const {
  return At(end).connection != nullptr && At(end).connection->blocked();
}

void ConnectedRun::OnForwarded() {
  ++progress_->counters.forwarded;
  progress_->last_message = platform_.clock->WallNow();
}

// ---- Memory -------------------------------------------------------------------------------------

void ConnectedRun::SetHeldBytes(size_t flowing, size_t isolated) {
  if (is_over_) return;
  *platform_.held_bytes += flowing + isolated;
  *platform_.held_bytes -=
      std::exchange(flowing_bytes_, flowing) + std::exchange(isolated_bytes_, isolated);
  UpdateReading();
}

// A link without messages always reads, so links that are stuck only slow the others down.
bool ConnectedRun::ExceedsMemoryLimits() const {
  const MemoryLimits& limits = platform_.limits;
  const bool holds_much = flowing_bytes_ > 0 || isolated_bytes_ > kIsolatedBytesFree;
  return flowing_bytes_ > limits.link_bytes_max ||
         (holds_much && *platform_.held_bytes > limits.node_bytes_max);
}

void ConnectedRun::UpdateReading() {
  if (is_over_) return;
  const std::shared_ptr<Connection>& destination = At(End::kDestination).connection;
  const bool pauses = ExceedsMemoryLimits() || (destination != nullptr && destination->is_open() &&
                                                destination->WouldBlock());
  if (std::exchange(is_source_paused_, pauses) == pauses) return;
  Connection& source = *At(End::kSource).connection;
  pauses ? source.PauseReading() : source.ResumeReading();
}

// ---- Checks -------------------------------------------------------------------------------------

void ConnectedRun::Check() {
  check_->Set(kCheckInterval, [this] { Check(); });
  if (!is_source_paused_) CheckEnd(End::kSource);
  CheckEnd(End::kDestination);
  const uint64_t settled = progress_->counters.settled;
  const uint64_t moved = settled - std::exchange(settled_seen_, settled);
  progress_->throughput.Add(moved);
  const bool is_waiting = moved == 0 && transfer() != nullptr && transfer()->AwaitsAnswers();
  checks_without_confirm_ = is_waiting ? checks_without_confirm_ + 1 : 0;
  if (is_lingering_ && awaits_retry_) RetryDestination();  // It has no owner any more.
}

// Sends basic.qos on a channel without consumers. It has no effect, but the broker must answer.
void ConnectedRun::CheckEnd(End end) {
  EndState& state = At(end);
  if (state.connection == nullptr) return;
  if (std::exchange(state.is_check_pending, true)) {
    ++state.missed_checks;
    return;
  }
  const auto answered = [self = shared_from_this(), end, asked = state.connection.get()](
                            std::shared_ptr<amqp::client::Channel> channel) {
    EndState& now = self->At(end);
    if (now.connection.get() != asked) return;
    now.is_check_pending = false;
    now.missed_checks = 0;
    if (channel != nullptr) now.check_channel = std::move(channel);
  };
  if (state.check_channel == nullptr) {
    return state.connection->OpenChannel(
        [answered](const auto& opened) { answered(opened.value_or(nullptr)); });
  }
  state.check_channel->SetPrefetch(1, amqp::client::PrefetchScope::kConsumer,
                                   [answered](const auto&) { answered(nullptr); });
}

std::string ConnectedRun::WhyStalled() const {
  const std::string problem = logic_->Problem();
  const std::string fault = FaultOfTransfer();
  return absl::StrCat(problem, problem.empty() || fault.empty() ? "" : "; ", fault);
}

std::string ConnectedRun::FaultOfTransfer() const {
  for (const End end : {End::kSource, End::kDestination}) {
    if (At(end).missed_checks < kMissedChecksMax) continue;
    return std::string(About(end, absl::UnavailableError("has stopped answering")).message());
  }
  if (transfer() == nullptr) return "";
  if (std::string problem = transfer()->Problem(); !problem.empty()) return problem;
  if (checks_without_confirm_ < kMissedChecksMax) return "";
  return absl::StrCat("destination ", Uri(End::kDestination), ": has stopped confirming messages");
}

void ConnectedRun::Describe(LinkStatus* status) const {
  status->source_uri = Uri(End::kSource);
  status->destination_uri = Uri(End::kDestination);
  status->flow = LinkFlow::kFree;
  if (logic_ == nullptr) return;
  status->details = logic_->Describe();
  if (is_over_) return;
  if (transfer() != nullptr) transfer()->Describe(status);
  if (IsBlocked(End::kDestination)) {
    status->flow = LinkFlow::kBlocked;
    status->last_error =
        absl::StrCat("destination ", status->destination_uri, ": accepts no messages: ", alarm_);
  } else if (std::string why = WhyStalled(); !why.empty()) {
    status->flow = LinkFlow::kStalled;
    const bool has_error = !does_destination_work_ && !status->last_error.empty();
    status->last_error = has_error ? absl::StrCat(status->last_error, "; ", why) : why;
  }
}

}  // namespace warren::links
