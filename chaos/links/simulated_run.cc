#include "chaos/links/simulated_run.h"

#include <algorithm>
#include <utility>

#include "broker/messages/message_position.h"
#include "fmt/format.h"

namespace warren::link_sim {
namespace {

namespace client = amqp::client;
using links::End;

constexpr uint64_t kWakeLabel = 661;

}  // namespace

SimulatedRun::SimulatedRun(const Platform& platform, links::LinkSpec spec)
    : platform_(platform), spec_(std::move(spec)) {
  Connect(End::kSource, spec_.source);
  Connect(End::kDestination, spec_.destination);
}

// The logic receives the errors of its connections, so it is destroyed after they were cut.
SimulatedRun::~SimulatedRun() {
  *exists_ = false;
  is_over_ = true;
  Cut(End::kSource);
  Cut(End::kDestination);
  logic_.reset();
}

void SimulatedRun::Connect(End end, const links::Endpoint& endpoint) {
  const std::string_view uri = endpoint.uris.front().Reveal();
  const bool is_local = uri == "amqp://";
  const auto broker = is_local ? platform_.world->ProcessOn(platform_.node->id())
                               : platform_.world->AnyReady(*platform_.rng);
  if (broker == nullptr) return Fail(absl::UnavailableError("no node serves clients"));
  client::ConnectionOptions options;
  options.vhost = is_local ? endpoint.vhost : client::ConnectionOptions::FromUri(uri)->vhost;
  options.heartbeat_seconds = 0;
  ends_[static_cast<size_t>(end)] = std::make_unique<LinkConnection>(
      platform_.node, broker, options,
      LinkConnection::Events{.opened = [this] { OnOpened(); },
                             .closed = [this](const absl::Status& why) { Fail(why); }});
}

void SimulatedRun::OnOpened() {
  if (++opened_ < ends_.size() || is_over_) return;
  source_properties_ = At(End::kSource)->session().server_properties();
  if (platform_.hides_positions) {
    amqp::Table capabilities = *source_properties_.Find("capabilities")->AsTable();
    capabilities.Erase(broker::kPositionsCapability);
    source_properties_.Set("capabilities", std::move(capabilities));
  }
  logic_ = spec_.make_logic(spec_.data);
  logic_->Begin(this);
}

void SimulatedRun::SetData(std::shared_ptr<const links::LinkData> data) {
  spec_.data = std::move(data);
  if (logic_ != nullptr && !is_over_) logic_->OnData(spec_.data);
}

void SimulatedRun::Stop(links::StopReason why) {
  if (logic_ == nullptr || is_over_) return Close();
  logic_->Stop(why, [this] { Close(); });
}

void SimulatedRun::Cut(End end) {
  if (At(end) != nullptr) At(end)->Cut();
}

void SimulatedRun::Close() {
  if (std::exchange(is_over_, true)) return;
  for (const auto& connection : ends_) {
    if (connection != nullptr) connection->session().Close();
  }
}

void SimulatedRun::OpenChannel(End end, client::Connection::OnChannel opened) {
  const auto held = std::make_shared<std::shared_ptr<client::Channel>>();
  const auto done = std::make_shared<client::Connection::OnChannel>(std::move(opened));
  auto channel = At(end)->session().OpenChannel([held, done](const auto& reply) {
    std::shared_ptr<client::Channel> open = std::exchange(*held, nullptr);
    if (!reply.ok()) return (*done)(reply.status());
    (*done)(std::move(open));
  });
  if (!channel.ok()) return (*done)(channel.status());
  *held = *std::move(channel);
}

const amqp::Table& SimulatedRun::ServerProperties(End end) const {
  return end == End::kSource ? source_properties_ : At(end)->session().server_properties();
}

void SimulatedRun::WakeAt(base::MonotonicTime time) {
  if (is_over_ || (wake_at_ && *wake_at_ <= time)) return;
  wake_at_ = time;
  const Duration delay(std::max<int64_t>(absl::ToInt64Microseconds(time - Now()), 0) + 1000);
  platform_.node->In(delay, kWakeLabel, [this, exists = exists_, time] {
    if (!*exists || is_over_ || wake_at_ != time) return;
    wake_at_.reset();
    logic_->OnWake();
  });
}

void SimulatedRun::Fail(const absl::Status& why) {
  if (is_over_) return;
  platform_.world->timeline().Trace([&] {
    return fmt::format("n{}: link {} fails: {}", platform_.node->id().value(), spec_.id.name,
                       why.ToString());
  });
  Close();
}

void SimulatedRun::Finish() {
  platform_.world->timeline().Violated(
      "LinksDoNotFinish", fmt::format("link {} has ended without a limit", spec_.id.name));
}

}  // namespace warren::link_sim
