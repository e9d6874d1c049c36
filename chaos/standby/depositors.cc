#include "chaos/standby/depositors.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "amqp/table.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

constexpr Duration kDepositEvery = Milliseconds(200);
constexpr Duration kCollectTakes = Milliseconds(800);
// All publishers choose the same name, also those on two sides of a partition.
constexpr Duration kNewDepotEvery = Seconds(5);
constexpr int64_t kNewDepotsMax = 6;
constexpr size_t kLargeDepositBytes = 30'000;

class Depositor final : public SiteUser {
 public:
  using SiteUser::SiteUser;

  void OnOpen() override {
    unconfirmed_.clear();
    client_.Call(amqp::ConfirmSelect{}, IgnoreReply);
    DepositForEver();
  }

  // The queue was lost, or is from after a restored directory.
  void OnMessage(const broker_sim::ReceivedMessage& returned) override {
    for (const DepositId id : DepositBook::FindIn(returned.body)) ground_.deposits.Release(id);
    declared_.clear();
  }

  void OnConfirm(uint64_t last, bool multiple, bool is_stored) override {
    const auto first = multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(last);
    const auto end = unconfirmed_.upper_bound(last);
    for (auto at = first; at != end && is_stored; ++at) {
      ground_.deposits.OnConfirmed(at->second, ground_.book.clock(ground_.side));
    }
    unconfirmed_.erase(first, end);
  }

 private:
  void DepositForEver() {
    if (is_finishing_) return;
    Later(kDepositEvery, [this] { DepositForEver(); });
    const std::vector<Depot>& depots = ground_.setup.depots;
    const size_t choice = rng_.Below(depots.size() + 1);
    const bool is_new = choice == depots.size();
    const Depot& depot = depots[is_new ? 0 : choice];
    auto confirm = DepositBook::Confirm::kLocal;
    if (is_new && world_->setup().DefinesAlone()) confirm = DepositBook::Confirm::kProvisional;
    if (depot.confirms_in_both && WaitsForStandby()) confirm = DepositBook::Confirm::kBoth;
    const std::string queue = is_new ? DeclareLike(depot) : depot.name();
    const DepositId id = ground_.deposits.Publish(ground_.side, confirm);
    const std::string body = DepositBook::BodyOf(id) + std::string(PaddingBytes(), '.');
    unconfirmed_[client_.Publish("", queue, body, /*mandatory=*/true)] = id;
  }

  // A first copy can only be interrupted if it needs several pieces.
  size_t PaddingBytes() const {
    const StandbySetup& setup = ground_.setup;
    const bool is_wanted = !setup.losses.empty() && setup.losses.front().is_early;
    return is_wanted && world_->timeline().simulated() < setup.backlog ? kLargeDepositBytes : 0;
  }

  // The policy of `depot` applies to the new queue, too.
  std::string DeclareLike(const Depot& depot) {
    const int64_t number = world_->timeline().simulated() / kNewDepotEvery % kNewDepotsMax;
    std::string name = fmt::format("{}-{}", depot.name(), number);
    if (std::exchange(declared_, name) == name) return name;
    const std::string arguments = amqp::EncodeTable({{"x-queue-type", depot.type}});
    client_.Call(
        amqp::QueueDeclare{.queue = name, .durable = true, .arguments = amqp::TableView(arguments)},
        IgnoreReply);
    return name;
  }

  std::map<uint64_t, DepositId> unconfirmed_;
  std::string declared_;
};

class Collector final : public SiteUser {
 public:
  using SiteUser::SiteUser;

  void OnOpen() override {
    client_.Call(amqp::BasicQos{.prefetch_count = 1}, IgnoreReply);
    for (const Depot& depot : ground_.setup.depots) {
      if (is_finishing_ || depot.type == "stream") continue;
      const std::string queue = depot.name();
      client_.Call(amqp::BasicConsume{.queue = queue}, IgnoreReply);
    }
  }

  void OnMessage(const broker_sim::ReceivedMessage& message) override {
    Later(kCollectTakes, [this, tag = message.tag, ids = DepositBook::FindIn(message.body)] {
      for (const DepositId id : ids) ground_.deposits.Release(id);
      client_.Tell(amqp::BasicAck{.delivery_tag = tag});
    });
  }

  void Finish() override {
    if (!std::exchange(is_finishing_, true)) Reconnect();
  }
};

class Auditor final : public SiteUser {
 public:
  Auditor(const UserGround& ground, const cluster::Queue& depot)
      : SiteUser(ground), queue_(depot.name), has_offsets_(depot.traits().has_offsets) {}

  void OnOpen() override {
    received_.clear();
    const std::string arguments =
        amqp::EncodeTable(has_offsets_ ? amqp::Table{{"x-stream-offset", "first"}} : amqp::Table());
    client_.Call(amqp::BasicQos{.prefetch_count = UINT16_MAX}, IgnoreReply);
    client_.Call(amqp::BasicConsume{.queue = queue_, .arguments = amqp::TableView(arguments)},
                 IgnoreReply);
  }

  void OnMessage(const broker_sim::ReceivedMessage& message) override {
    for (const DepositId id : DepositBook::FindIn(message.body)) {
      ground_.deposits.Release(id);
      if (received_.insert(id).second || ground_.book.accepts_duplicates()) continue;
      world_->timeline().Violated("OnlyLackingMessagesReturn",
                                  fmt::format("{} has deposit {} twice", queue_, id));
    }
  }

 private:
  const std::string queue_;
  const bool has_offsets_;
  Deposits received_;  // It acknowledges nothing, so each connection gets a message once.
};

}  // namespace

void AddDepositors(const UserGround& ground) {
  for (int i = 0; i < 2; ++i) ground.world->Add(std::make_unique<Depositor>(ground));
  ground.world->Add(std::make_unique<Collector>(ground));
}

void AddAuditor(const UserGround& ground, const cluster::Queue& depot) {
  ground.world->Add(std::make_unique<Auditor>(ground, depot));
}

}  // namespace warren::standby_sim
