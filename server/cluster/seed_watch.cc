#include "server/cluster/seed_watch.h"

#include <utility>

#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"
#include "broker/settings/lost_nodes.h"
#include "server/cluster/join_client.h"
#include "server/cluster/recovery_files.h"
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
constexpr absl::Duration kPassingOnTimeout = absl::Seconds(2);

std::vector<cluster::ReportedMember> AsReported(
    const std::vector<replication::PeerAddress>& nodes) {
  std::vector<cluster::ReportedMember> members;
  members.reserve(nodes.size());
  for (const replication::PeerAddress& node : nodes)
    members.push_back({.node = node.node, .name = node.name, .address = node.address});
  return members;
}

// The members are read last, so they are at least as recent as the lost and former ones.
cluster::RecoveryWatch::Catalog ReadMembership(broker::Broker* broker) {
  cluster::RecoveryWatch::Catalog catalog;
  broker->ReadCatalog([&catalog](const cluster::Catalog& read) {
    catalog.lost = AsReported(broker::ListLostNodes(read.state()));
    for (const auto& member : read.state().former_members()) catalog.former.push_back(member->node);
  });
  for (const auto& [member, is_up] : broker->ListMembers()) {
    catalog.members.push_back(
        {.node = member.node, .name = member.name, .address = member.address});
    if (is_up) catalog.members_up.push_back(member.node);
  }
  return catalog;
}

}  // namespace

SeedWatch::SeedWatch(const Config* config, FormationPlatform platform, const Formation& formed,
                     cluster::RecoveryWatch::Stored stored)
    : config_(*config),
      platform_(std::move(platform)),
      began_(platform_.clock->Now()),
      is_superseded_(stored.superseded_by.has_value()),
      own_{.stage = cluster::NodeReport::Stage::kMember,
           .node = formed.node,
           .name = config_.node.name,
           .address = AdvertisedAddress(config_),
           .cluster = formed.cluster,
           .members = AsReported(formed.peers)},
      recovery_(own_, stored),
      looks_up_at_(began_),
      saved_(std::move(stored)) {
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
  base::WaitFor(stepped_, lock, kFirstResultsTimeout, [this] {
    return !detector_.AwaitsFirstResults() && !recovery_.AwaitsFirstResults();
  });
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
  SaveRecovery();
  SetBroker(nullptr);
}

bool SeedWatch::HasNotedStart() const {
  const std::lock_guard lock(mutex_);
  return own_.has_noted_start;
}

void SeedWatch::OnStartNoted() {
  const std::lock_guard lock(mutex_);
  own_.has_noted_start = true;
}

void SeedWatch::SetMembers(const std::vector<replication::PeerAddress>& members) {
  const std::lock_guard lock(mutex_);
  own_.members = AsReported(members);
}

cluster::NodeReport SeedWatch::Answer(const std::optional<cluster::NodeReport>& from) {
  const std::lock_guard lock(mutex_);
  if (from.has_value()) {
    // A question about a recovery can go to an address that is no seed of the asking node.
    if (!from->recovery) detector_.OnQuestion(*from);
    Hear(*from);
  }
  cluster::NodeReport report = Report();
  recovery_.AddTo(&report);
  return report;
}

cluster::SecondCluster SeedWatch::DescribeSecondCluster() const {
  const std::lock_guard lock(mutex_);
  return recovery_.Describe();
}

void SeedWatch::Hear(const cluster::NodeReport& report) {
  recovery_.OnReport(report, platform_.clock->Now());
  if (recovery_.IsSuperseded() && !is_superseded_.exchange(true)) calls_.Wake();
}

std::string SeedWatch::WhyNotStarted() const {
  const std::lock_guard lock(mutex_);
  if (recovery_.IsSuperseded()) return recovery_.Describe().why_superseded;
  return broker_ == nullptr ? detector_.WhyNotStarted() : "";
}

cluster::NodeReport SeedWatch::Report() const {
  cluster::NodeReport report = own_;
  report.is_split_off = recovery_.IsSuperseded() || !detector_.FindSplit().empty();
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
    const bool waits = IsPassingOn();
    if (!waits) ReportSplit();
    SaveRecovery();
    if (!waits) LogSecondCluster();
    for (const BackgroundCalls::Handler& handle : calls_.Await(kWatchStep)) {
      const std::lock_guard lock(mutex_);
      handle();
    }
  }
}

void SeedWatch::Step() {
  std::unique_lock lock(mutex_);
  broker::Broker* const broker = broker_;
  lock.unlock();  // ReadMembership() waits for the shard that calls SetMembers().
  std::optional<cluster::RecoveryWatch::Catalog> catalog;
  if (broker != nullptr) catalog = ReadMembership(broker);
  lock.lock();
  const base::MonotonicTime now = platform_.clock->Now();
  std::optional<std::vector<raft::NodeId>> up;
  if (catalog) {
    up = catalog->members_up;
    recovery_.SetCatalog(*std::move(catalog));
  }
  is_superseded_ = recovery_.IsSuperseded();
  for (const cluster::SeedCall& call : recovery_.Step(now)) AskAboutRecovery(call);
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
      if (report.ok()) Hear(*report);
    };
  });
}

void SeedWatch::AskAboutRecovery(const cluster::SeedCall& call) {
  std::optional<cluster::NodeReport> own = Report();
  recovery_.AddTo(&*own);
  if (!own->recovery) own.reset();
  calls_.Start([this, call, own = std::move(own), settings = config_.cluster] {
    return [this, address = call.address, report = AskForReport(call, own, settings)] {
      if (report.ok() && report->has_noted_start && report->cluster == own_.cluster &&
          !report->is_split_off)
        own_.has_noted_start = true;
      recovery_.OnAnswer(address, report, platform_.clock->Now());
    };
  });
}

// The other members must know before this node disconnects its clients. Otherwise they would delete
// the auto-delete queues of these clients.
bool SeedWatch::IsPassingOn() {
  const std::lock_guard lock(mutex_);
  if (!recovery_.IsPassingOn()) return false;
  const base::MonotonicTime now = platform_.clock->Now();
  if (!passes_on_until_) passes_on_until_ = now + kPassingOnTimeout;
  return now < *passes_on_until_;
}

void SeedWatch::SaveRecovery() {
  std::unique_lock lock(mutex_);
  const cluster::RecoveryWatch::Stored now = recovery_.stored();
  const raft::NodeId node = own_.node;
  lock.unlock();  // Questions of other nodes must not wait for the disk.
  const absl::Status saved = SaveRecoveryFiles(config_.node.data_dir, node, saved_, now);
  if (saved.ok()) saved_ = now;
  if (!std::exchange(has_logged_failed_save_, !saved.ok()) && !saved.ok())
    platform_.log.Error("cluster.recovery_not_saved", {{"why", saved}});
}

void SeedWatch::LogSecondCluster() {
  const cluster::SecondCluster now = DescribeSecondCluster();
  const cluster::SecondCluster before = std::exchange(logged_second_, now);
  if (now.why_superseded != before.why_superseded) {
    if (now.why_superseded.empty()) {
      platform_.log.Warning("cluster.no_longer_superseded");
    } else {
      platform_.log.Error("cluster.superseded", {{"why", now.why_superseded}});
    }
  }
  if (now.stopped_nodes != before.stopped_nodes && !now.stopped_nodes.empty()) {
    platform_.log.Warning(
        "cluster.lost_nodes_returned",
        {{"nodes", now.stopped_nodes},
         {"hint", "they serve no clients; their logs say how to save their messages"}});
  }
  if (now.serving_nodes != before.serving_nodes && !now.serving_nodes.empty()) {
    platform_.log.Error(
        "cluster.lost_nodes_not_stopped",
        {{"nodes", now.serving_nodes},
         {"hint",
          "after recover_majority, they may serve clients as a second cluster; stop one side"}});
  }
}

void SeedWatch::LogFindings() {
  const std::lock_guard lock(mutex_);
  const std::string foreign = detector_.ListForeignNodes();
  if (std::exchange(logged_foreign_, foreign) != foreign && !foreign.empty()) {
    platform_.log.Warning("cluster.foreign_seeds", {{"nodes", foreign}});
  }
  const bool is_removed = !recovery_.IsSuperseded() && !detector_.FindRemover().empty();
  if (!std::exchange(has_logged_removal_, is_removed) && is_removed) {
    platform_.log.Error("cluster.node_removed", {{"why", detector_.WhyNotStarted()}});
  }
}

void SeedWatch::ReportSplit() {
  const std::lock_guard telling(split_mutex_);
  if (!split_) return;
  std::unique_lock lock(mutex_);
  const bool is_superseded = recovery_.IsSuperseded();
  is_superseded_ = is_superseded;
  const std::string split =
      is_superseded ? recovery_.Describe().why_superseded : detector_.FindSplit();
  lock.unlock();  // split_() waits for the shards.
  if (std::exchange(told_split_, split) == split) return;
  if (!split.empty() && !is_superseded) platform_.log.Error("cluster.split", {{"why", split}});
  split_(split);
}

}  // namespace warren::server
