#include "chaos/standby/wan.h"

#include <algorithm>
#include <deque>
#include <optional>

#include "absl/strings/numbers.h"

#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

constexpr uint64_t kWanLabel = 700;
constexpr uint64_t kAfterLabel = 701;
constexpr Duration kRetryEvery = Milliseconds(20);

// Runs the task on the catalog's shard, unless the process ends before.
void RunOnSiteShard(BrokerProcess& process, Duration delay, absl::AnyInvocable<void()> task) {
  process.node().In(delay, kAfterLabel, [&process, task = std::move(task)]() mutable {
    process.Post(process.core().catalog().shard(),
                 [task = std::move(task)](replication::Shard&) mutable { task(); });
  });
}

}  // namespace

// One end of a connection. Its events are on the timeline of its site.
struct Wan::End {
  Side side = 0;
  std::weak_ptr<BrokerProcess> process{};
  broker::SiteLinkId id{};
  bool is_connected = false;
  bool is_closed = false;
  bool is_transmitting = false;
  Time stalled_until{};
  std::deque<std::optional<base::Bytes>> incoming{};  // nullopt: the other end has closed.
};

class Wan::Link final : public broker::SiteLink {
 public:
  Link(Wan* wan, EndPointer own, EndPointer other)
      : wan_(wan->self_), own_(std::move(own)), other_(std::move(other)) {}
  ~Link() override {
    own_->is_closed = true;
    if (*wan_ == nullptr) return;
    const bool has_lost_power = own_->process.expired() && (*wan_)->rng_.OneIn(2);
    if (has_lost_power) other_->incoming.clear();
    if (!has_lost_power) Push(std::nullopt);
  }
  void Send(base::BytesChain message) override {
    if (!own_->is_closed) Push(base::Bytes::Copy(message.Flatten().view()));
  }

 private:
  void Push(std::optional<base::Bytes> message) {
    other_->incoming.push_back(std::move(message));
    if (*wan_ != nullptr) (*wan_)->Transmit(other_);
  }

  const std::shared_ptr<Wan*> wan_;
  const EndPointer own_;
  const EndPointer other_;
};

std::vector<std::string> AddressesOf(Side side, const StandbySetup& setup) {
  std::vector<std::string> addresses;
  for (size_t node = 1; node <= setup.sites[side].nodes; ++node) {
    addresses.push_back(fmt::format("{}:{}", kSideNames[side], node));
  }
  return addresses;
}

broker::SiteHost& SiteHostOf(BrokerProcess& process) {
  return process.core().on(process.core().catalog().shard()).sites();
}

Wan::Wan(const WanSetup& setup, Worlds worlds)
    : setup_(setup), worlds_(worlds), rng_(TimelineOf(1).MakeRng(node_sim::RngUse::kWorkload)) {}

Wan::~Wan() { *self_ = nullptr; }

void Wan::LookAt(Side side, Node& node) {
  const std::shared_ptr<BrokerProcess> process = worlds_[side]->ProcessOn(node.id());
  if (!process->IsReady() || std::exchange(begun_[{side, node.id()}], node.life()) == node.life())
    return;
  BrokerProcess* const own = process.get();
  broker::SitePlatform platform;
  platform.after = [own](absl::Duration delay, absl::AnyInvocable<void()> task) {
    RunOnSiteShard(*own, Duration(absl::ToInt64Microseconds(delay)), std::move(task));
  };
  platform.connect = [this, side, weak = std::weak_ptr(process)](broker::SiteLinkId id,
                                                                 const std::string& address,
                                                                 const std::string& secret) {
    return Connect(std::make_shared<End>(End{side, weak, id, true}), address, secret);
  };
  platform.changed = [](const cluster::Site&) {};
  RunOnSiteShard(*own, Duration(0), [own, platform] { SiteHostOf(*own).Begin(platform, {}); });
}

// ---- Connections --------------------------------------------------------------------------------

std::unique_ptr<broker::SiteLink> Wan::Connect(EndPointer from, const std::string& address,
                                               const std::string& secret) {
  const auto to = std::make_shared<End>(End{.side = OtherSide(from->side)});
  std::erase_if(connections_,
                [](const auto& each) { return each.first->is_closed || each.second->is_closed; });
  connections_.emplace_back(from, to);
  uint64_t number = 0;
  WARREN_CHECK(absl::SimpleAtoi(address.substr(address.find(':') + 1), &number));
  TimelineOf(to->side).In(3 * setup_.delay, kWanLabel, [=, this] {
    if (is_severed_) return;
    const NodeId node = worlds_[to->side]->nodes()[number - 1]->id();
    const std::shared_ptr<BrokerProcess> process = worlds_[to->side]->ProcessOn(node);
    const bool listens = process != nullptr && HasBegun(to->side, process->node());
    if (!listens || (is_disturbed_ && !is_calm_ && setup_.refused_one_in > 0 &&
                     rng_.OneIn(setup_.refused_one_in)))
      return Reset(from, "connection refused");
    to->process = process;
    Accept(from, to, secret);
  });
  return std::make_unique<Link>(this, std::move(from), to);
}

void Wan::Accept(const EndPointer& from, const EndPointer& to, const std::string& secret) {
  Deliver(to, [=, this](broker::SiteHost& host) {
    if (host.context().site().secret != secret) return Reset(from, "the secrets differ");
    to->id = host.Accept(std::make_unique<Link>(this, to, from), broker::SiteHost::Peer::kSite);
    to->is_connected = true;
    Transmit(to);
  });
}

void Wan::Transmit(const EndPointer& to) {
  if (!to->is_connected || to->is_closed || to->is_transmitting || to->incoming.empty()) return;
  node_sim::Timeline& timeline = TimelineOf(to->side);
  const uint64_t bytes = to->incoming.front().value_or(base::Bytes()).size();
  const bool waits = is_severed_ || timeline.now() < to->stalled_until;
  to->is_transmitting = true;
  const uint64_t rate =
      std::max(setup_.bytes_per_second, is_calm_ ? WanSetup().bytes_per_second : 0);
  const Duration takes(static_cast<int64_t>(bytes * 1'000'000 / rate));
  timeline.In(waits ? kRetryEvery : takes, kWanLabel, [this, to, waits, &timeline] {
    to->is_transmitting = false;
    if (waits || to->incoming.empty()) return Transmit(to);
    const std::optional<base::Bytes> message = std::move(to->incoming.front());
    to->incoming.pop_front();
    if (!message) return Reset(to, "the peer has closed the connection");
    timeline.In(setup_.delay, kWanLabel, [this, to, message] {
      Deliver(to, [to, message](broker::SiteHost& host) { host.OnMessage(to->id, *message); });
    });
    Transmit(to);
  });
}

void Wan::Deliver(const EndPointer& to, absl::AnyInvocable<void(broker::SiteHost&)> action) {
  const std::shared_ptr<BrokerProcess> process = to->process.lock();
  if (process == nullptr) return;
  RunOnSiteShard(*process, Duration(0),
                 [to, own = process.get(), action = std::move(action)]() mutable {
                   if (!to->is_closed) action(SiteHostOf(*own));
                 });
}

// The messages that were transmitted before still arrive.
void Wan::Reset(const EndPointer& end, const std::string& why) {
  if (!std::exchange(end->is_connected, false)) return;
  end->incoming.clear();
  TimelineOf(end->side).In(setup_.delay, kWanLabel, [this, end, why] {
    Deliver(end, [end, why](broker::SiteHost& host) {
      end->is_closed = true;
      host.OnClosed(end->id, absl::UnavailableError(why));
    });
  });
}

// ---- Faults -------------------------------------------------------------------------------------

void Wan::StartFaults() {
  is_disturbed_ = true;
  if (setup_.fault_every != Duration(0)) StrikeForEver();
}

void Wan::CalmDown() {
  is_disturbed_ = is_severed_ = false;
  is_calm_ = true;
}

void Wan::StrikeForEver() {
  TimelineOf(0).In(seed_runs::DrawAround(rng_, setup_.fault_every), kWanLabel, [this] {
    if (!is_disturbed_) return;
    StrikeForEver();
    if (is_calm_ || connections_.empty()) return;
    auto [one, other] = seed_runs::DrawOneOf(rng_, connections_);
    if (rng_.OneIn(2)) std::swap(one, other);
    const bool stalls = rng_.OneIn(2);
    ++faults_;
    TimelineOf(0).Trace([&] { return stalls ? "-- the link stalls --" : "-- the link breaks --"; });
    if (stalls) {
      one->stalled_until =
          TimelineOf(one->side).now() + seed_runs::DrawBetween(rng_, Duration(0), Seconds(4));
      return;
    }
    Reset(one, "connection reset");
    if (!rng_.OneIn(3)) Reset(other, "connection reset");
  });
}

}  // namespace warren::standby_sim
