#include "server/cluster/seed_watch.h"

#include <utility>

#include "base/thread_name.h"
#include "base/timed_wait.h"
#include "server/cluster/join_client.h"
#include "server/cluster/seeds.h"
#include "server/discovery/registration.h"

namespace warren::server {
namespace {

constexpr absl::Duration kWatchStep = absl::Milliseconds(500);
constexpr absl::Duration kWatchLookupInterval = absl::Seconds(5);
// An ordinary start is over by then, and needs no calls.
constexpr absl::Duration kUsualStart = absl::Seconds(2);
// The longest delay of the start. Later answers still count.
constexpr absl::Duration kFirstResultsTimeout = absl::Seconds(5);

// Returns the members that the node reaches.
std::vector<raft::NodeId> MembersUp(broker::Broker* broker) {
  std::vector<raft::NodeId> up;
  for (const auto& [member, is_up] : broker->ListMembers()) {
    if (is_up) up.push_back(member.node);
  }
  return up;
}

}  // namespace

SeedWatch::SeedWatch(const Config* config, FormationPlatform platform, const Formation& formed)
    : config_(*config),
      platform_(std::move(platform)),
      began_(platform_.clock->Now()),
      own_{.stage = cluster::NodeReport::Stage::kMember,
           .node = formed.node,
           .name = config_.node.name,
           .address = AdvertisedAddress(config_),
           .cluster = formed.cluster},
      looks_up_at_(began_) {
  SetMembers(formed.peers);
  // Without DNS; a lookup adds the addresses of the backend dns later.
  detector_.SetSeeds(LookUpSeeds(config_.cluster, own_.address,
                                 [](const std::string&) { return std::vector<std::string>(); }));
  detector_.SetOwn(own_, std::nullopt);
}

void SeedWatch::Start() {
  thread_ = std::thread([this] { Run(); });
}

void SeedWatch::SetBroker(broker::Broker* broker) {
  const std::lock_guard lock(mutex_);
  broker_ = broker;
}

void SeedWatch::AwaitFirstResults() {
  calls_.Wake();
  std::unique_lock lock(mutex_);
  base::WaitFor(stepped_, lock, kFirstResultsTimeout,
                [this] { return !detector_.AwaitsFirstResults(); });
}

void SeedWatch::Serve(std::function<void(const std::string&)> split) {
  {
    const std::lock_guard lock(split_mutex_);
    split_ = std::move(split);
  }
  ReportSplit();
}

void SeedWatch::Stop() {
  if (!thread_.joinable()) return;
  stops_ = true;
  calls_.Wake();
  thread_.join();
  SetBroker(nullptr);
}

void SeedWatch::SetMembers(const std::vector<replication::PeerAddress>& members) {
  const std::lock_guard lock(mutex_);
  own_.members.clear();
  for (const replication::PeerAddress& member : members) {
    own_.members.push_back({.node = member.node, .name = member.name, .address = member.address});
  }
}

cluster::NodeReport SeedWatch::Answer(const std::optional<cluster::NodeReport>& from) {
  const std::lock_guard lock(mutex_);
  if (from.has_value()) detector_.OnQuestion(*from);
  return Report();
}

std::string SeedWatch::WhyNotStarted() const {
  const std::lock_guard lock(mutex_);
  return broker_ == nullptr ? detector_.WhyNotStarted() : "";
}

cluster::NodeReport SeedWatch::Report() const {
  cluster::NodeReport report = own_;
  report.is_split_off = !detector_.FindSplit().empty();
  report.has_queues = true;  // Unknown before the start, and the safer assumption.
  if (broker_ == nullptr) return report;
  report.has_majority = broker_->node().HoldsLease();
  report.has_queues = false;
  broker_->topology()->ForEachVhost([&report](const broker::VhostView& vhost) {
    report.has_queues = report.has_queues || vhost.queue_count() > 0;
  });
  return report;
}

// ---- The thread ---------------------------------------------------------------------------------

void SeedWatch::Run() {
  base::NameThisThread("seed watch");
  while (!stops_) {
    Step();
    stepped_.notify_all();
    LogFindings();
    ReportSplit();
    for (const BackgroundCalls::Handler& handle : calls_.Await(kWatchStep)) {
      const std::lock_guard lock(mutex_);
      handle();
    }
  }
}

void SeedWatch::Step() {
  std::unique_lock lock(mutex_);
  broker::Broker* const broker = broker_;
  lock.unlock();  // MembersUp() waits for the shard that calls SetMembers().
  std::optional<std::vector<raft::NodeId>> up;
  if (broker != nullptr) up = MembersUp(broker);
  lock.lock();
  const base::MonotonicTime now = platform_.clock->Now();
  detector_.SetOwn(Report(), std::move(up));
  if (broker == nullptr && now < began_ + kUsualStart) return;
  if (platform_.registration != nullptr) detector_.SetSeeds(platform_.registration->seeds());
  const bool uses_dns = config_.cluster.discovery == Discovery::kDns;
  if (uses_dns && detector_.IsAsking() && looks_up_at_ && now >= *looks_up_at_) LookUp();
  for (const cluster::SplitDetector::Question& question : detector_.Step(now)) Ask(question);
}

void SeedWatch::LookUp() {
  looks_up_at_.reset();
  calls_.Start([this, settings = config_.cluster, self = own_.address] {
    return [this, seeds = LookUpSeeds(settings, self)] {
      detector_.SetSeeds(seeds);
      looks_up_at_ = platform_.clock->Now() + kWatchLookupInterval;
    };
  });
}

void SeedWatch::Ask(const cluster::SplitDetector::Question& question) {
  std::optional<cluster::NodeReport> own;
  if (question.has_report) own = Report();
  calls_.Start([this, call = question.call, own = std::move(own), settings = config_.cluster] {
    return [this, address = call.address, report = AskForReport(call, own, settings)] {
      detector_.OnReport(address, report, platform_.clock->Now());
    };
  });
}

void SeedWatch::LogFindings() {
  const std::lock_guard lock(mutex_);
  const std::string foreign = detector_.ListForeignNodes();
  if (std::exchange(logged_foreign_, foreign) != foreign && !foreign.empty()) {
    platform_.log.Warning("cluster.foreign_seeds", {{"nodes", foreign}});
  }
  const bool is_removed = !detector_.FindRemover().empty();
  if (!std::exchange(has_logged_removal_, is_removed) && is_removed) {
    platform_.log.Error("cluster.node_removed", {{"why", detector_.WhyNotStarted()}});
  }
}

void SeedWatch::ReportSplit() {
  const std::lock_guard telling(split_mutex_);
  if (!split_) return;
  std::unique_lock lock(mutex_);
  const std::string split = detector_.FindSplit();
  lock.unlock();  // split_() waits for the shards.
  if (std::exchange(told_split_, split) == split) return;
  if (!split.empty()) platform_.log.Error("cluster.split", {{"why", split}});
  split_(split);
}

}  // namespace warren::server
