#include "chaos/broker/user.h"

#include <utility>

#include "chaos/broker/world.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

constexpr uint64_t kActLabel = 620;
constexpr uint64_t kConnectLabel = 621;

}  // namespace

User::User(World* world, uint64_t number, std::string name)
    : world_(world),
      number_(number),
      name_(std::move(name)),
      rng_(world->timeline().MakeRng(node_sim::RngUse::kClient, number)),
      client_(this) {}

void User::At(Time at, absl::AnyInvocable<void()> action) {
  world_->timeline().At(at, kActLabel,
                        [this, connection = connection_, action = std::move(action)]() mutable {
                          if (connection == connection_ && IsConnected()) action();
                        });
}

void User::Later(Duration mean, absl::AnyInvocable<void()> action) {
  At(world_->timeline().now() + seed_runs::DrawAround(rng_, mean), std::move(action));
}

void User::ActLater(absl::AnyInvocable<void()> action) {
  Later(world_->setup().act_every, std::move(action));
}

void User::ConnectSoon() {
  world_->timeline().In(seed_runs::DrawBetween(rng_, Milliseconds(1), Milliseconds(200)),
                        kConnectLabel, [this] { Connect(); });
}

void User::Connect() {
  if (IsConnected()) return;
  if (!world_->admits_users()) return ConnectSoon();
  const BrokerSetup& setup = world_->setup();
  std::shared_ptr<BrokerProcess> process =
      world_->ProcessOn(world_->nodes()[number_ % setup.nodes]->id());
  const bool is_ready = process != nullptr && process->IsReady();
  if (!is_ready || !(prefers_one_node_ || setup.DefinesAlone())) process = world_->AnyReady(rng_);
  if (process == nullptr) return ConnectSoon();
  ++connection_;
  process_ = process;
  Open(process);
}

void User::Reconnect() {
  Break();
  OnLost();
}

void User::OnLost() {
  ++connection_;
  ConnectSoon();
}

// A node without a majority refuses some requests. So the user connects to another node.
void User::OnChannelClosed(uint16_t code, std::string_view text) {
  world_->timeline().Trace(
      [&] { return fmt::format("user {}: channel closed: {} {}", number_, code, text); });
  Reconnect();
}

}  // namespace warren::broker_sim
