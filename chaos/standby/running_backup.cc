#include "chaos/standby/running_backup.h"

#include <deque>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <variant>

#include "broker/messages/message_position.h"
#include "broker/settings/cluster_name.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/standby/depot_watch.h"
#include "cli/backup/replay.h"
#include "cli/backup/testing/memory_store.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

constexpr uint64_t kBackupStream = 713;
constexpr Duration kBackupConnectsAfter = Milliseconds(300);
constexpr Duration kBackupBreaksEvery = Seconds(15);
constexpr uint64_t kFilesOfSeries = 6;

// Like server/admin/services/backup_admin.cc.
std::string ClusterOfBackup(const broker::Topology& topology) {
  std::string cluster;
  for (const char* const name : {broker::kClusterIdParameter, broker::kHistoryParameter}) {
    const cluster::GlobalParameter* const parameter = topology.FindGlobalParameter(name);
    cluster += (parameter == nullptr ? "" : parameter->value_json) + "/";
  }
  const cluster::Site& site = topology.site();
  if (site.role != cluster::SiteRole::kStandby) return cluster;
  return fmt::format("{}standby {} of site {}", cluster, site.origin, site.peer_id);
}

}  // namespace

struct RunningBackup::Connection {
  std::weak_ptr<BrokerProcess> process{};
  broker::SiteLinkId id{};
  std::deque<std::string> frames{};  // From the node.
  bool is_closed = false;

  // Runs after all earlier ones, unless the process ends before.
  void Post(absl::AnyInvocable<void(broker::SiteHost&)> task) const {
    const std::shared_ptr<BrokerProcess> own = process.lock();
    if (own == nullptr) return;
    own->Post(own->core().catalog().shard(),
              [host = own.get(), task = std::move(task)](replication::Shard&) mutable {
                task(SiteHostOf(*host));
              });
  }
};

class RunningBackup::Link final : public broker::SiteLink {
 public:
  explicit Link(std::shared_ptr<Connection> connection) : connection_(std::move(connection)) {}
  ~Link() override { connection_->is_closed = true; }
  void Send(base::BytesChain message) override {
    connection_->frames.push_back(standby::Compress(message.Flatten().view()));
  }

 private:
  const std::shared_ptr<Connection> connection_;
};

RunningBackup::RunningBackup(World* world, const DepositBook* deposits)
    : world_(*world),
      deposits_(*deposits),
      rng_(world->timeline().MakeRng(node_sim::RngUse::kWorkload, kBackupStream)),
      archive_(std::make_unique<backup::MemoryStore>(), base::Secret()) {
  Start();
}

bool RunningBackup::Succeeds(const absl::Status& status) {
  if (!status.ok()) world_.timeline().Violated("BackupFollows", status.ToString());
  return status.ok();
}

// ---- The command

void RunningBackup::Start() {
  backup::RecorderOptions options{.follows = true, .retention = {.series = 1}};
  options.files_max = kFilesOfSeries;
  options.warn = [this](const std::string& text) {
    world_.timeline().Trace([&] { return fmt::format("-- the backup warns: {} --", text); });
  };
  recorder_.emplace(&archive_, std::move(options));
}

void RunningBackup::Step() {
  const bool is_due = world_.timeline().now() >= next_change_;
  if (connection_ == nullptr) return is_due ? Connect() : void();
  if (is_due) {
    if (rng_.OneIn(2)) Start();  // The process is killed.
    return Disconnect();
  }
  for (std::string& frame : std::exchange(connection_->frames, {})) {
    const auto next = recorder_->OnFrame(std::move(frame));
    if (!Succeeds(next.status()) || next->kind != backup::Recorder::Next::Kind::kSend)
      return Disconnect();
    Send(next->text);
  }
  if (connection_->is_closed || connection_->process.expired()) Disconnect();
}

void RunningBackup::Connect() {
  using Peer = broker::SiteHost::Peer;
  const Time now = world_.timeline().now();
  next_change_ = now + kBackupConnectsAfter;
  const std::shared_ptr<BrokerProcess> process = world_.AnyReady(rng_);
  if (process == nullptr) return;
  const std::shared_ptr<const broker::Topology> topology = process->core().publisher().Get();
  const bool is_standby = topology->site().role == cluster::SiteRole::kStandby;
  const absl::StatusOr<std::string> start = recorder_->OnConnected(
      ClusterOfBackup(*topology),
      topology->settings().protocol >= replication::kProtocolUpgradingMachines,
      /*has_exact_cuts=*/is_standby);
  if (!Succeeds(start.status())) return;
  next_change_ = now + seed_runs::DrawAround(rng_, kBackupBreaksEvery);
  connection_ = std::make_shared<Connection>(Connection{.process = process});
  connection_->Post([connection = connection_, is_standby](broker::SiteHost& host) {
    connection->id = host.Accept(std::make_unique<Link>(connection),
                                 is_standby ? Peer::kBackupOfStandby : Peer::kBackup);
  });
  Send(*start);
}

void RunningBackup::Disconnect() {
  connection_->Post([connection = connection_](broker::SiteHost& host) {
    host.OnClosed(connection->id, absl::OkStatus());
  });
  connection_ = nullptr;
  next_change_ = world_.timeline().now() + kBackupConnectsAfter;
  Succeeds(recorder_->Flush());
}

void RunningBackup::Send(const std::string& frame) {
  connection_->Post([connection = connection_, message = *standby::Decompress(frame)](
                        broker::SiteHost& host) { host.OnMessage(connection->id, message); });
}

// ---- The target

std::vector<backup::Manifest> RunningBackup::RestorableSeries() {
  std::vector<backup::Manifest> all;
  const std::vector<uint64_t> numbers = *archive_.ListSeries();
  for (const uint64_t number : numbers) {
    absl::StatusOr<backup::Manifest> series = archive_.ReadManifest(number);
    if (Succeeds(series.status()) && series->IsRestorable()) all.push_back(*std::move(series));
  }
  return all;
}

// Has the two passes of a restore.
RunningBackup::Restored RunningBackup::Restore(const backup::Manifest& series) {
  const backup::ProgressFn silent = [](const std::string&) {};
  backup::FlowReader outlines(&archive_, &series, silent, "");
  backup::Replay replay(
      &series, [](const cluster::Queue& queue) { return queue.name.starts_with(kDepotPrefix); });
  if (!Succeeds(replay.Run(&outlines, raft::LogTime(UINT64_MAX)))) return {};
  std::map<raft::GroupId, base::IntervalSet> live;
  for (const backup::ReplayedQueue& queue : replay.queues()) {
    if (queue.machine != nullptr) live[queue.source] = queue.machine->Live(queue.last);
  }
  Restored restored{.cut = replay.cut()};
  const auto add = [&](const standby::Piece& piece) {
    for (const raft::Entry& entry : piece.entries) {
      if (!live[piece.queue].Contains(entry.id.index.value())) continue;
      for (const DepositId id : DepositBook::FindIn(entry.payload.view()))
        restored.deposits.insert(id);
    }
  };
  backup::FlowReader contents(&archive_, &series, silent, "");
  while (true) {
    const auto read = contents.Next([](raft::GroupId) { return true; });
    if (!Succeeds(read.status()) || !read->has_value()) return restored;
    for (const standby::Item& item : (*read)->batch.items) {
      if (const auto* const piece = std::get_if<standby::Piece>(&item)) add(*piece);
    }
  }
}

Deposits RunningBackup::RestoreAll() {
  Deposits all;
  for (const backup::Manifest& series : RestorableSeries()) all.merge(Restore(series).deposits);
  return all;
}

void RunningBackup::OnLoss() { before_losses_.merge(RestoreAll()); }

std::string RunningBackup::WhyNoCutAfter(raft::LogTime time) {
  const std::vector<backup::Manifest> all = RestorableSeries();
  if (all.empty() || all.back().last <= time) return "the backup has no recent cut";
  const standby::Cut cut = Restore(all.back()).cut;
  return cut.time > time && cut.incomplete.empty() ? "" : "the backup's cut is old or incomplete";
}

void RunningBackup::Check(World& active, raft::LogTime time) {
  const Deposits newest = Restore(RestorableSeries().back()).deposits;
  const auto expect = [&](const Deposits& wanted, const Deposits& had, const char* rule) {
    for (const DepositId id : wanted) {
      if (!deposits_.IsWaitingSince(id, time)) continue;
      ++checked_;
      if (!had.contains(id))
        return active.timeline().Violated(rule, fmt::format("deposit {} cannot be restored", id));
      only_in_old_series_ += newest.contains(id) ? 0 : 1;
    }
  };
  expect(before_losses_, RestoreAll(), "BackupKeepsLostMessages");
  BrokerProcess* const process = MostCurrentIn(active);
  if (process == nullptr) return;
  for (const auto& [name, queue] : active.CatalogOf(process->node()).FindVhost("/")->queues) {
    if (name.starts_with(kDepotPrefix))
      expect(DepositsIn(active, queue->group, {}).value_or(Deposits()), newest, "BackupIsCurrent");
  }
}

void RunningBackup::AddTo(seed_runs::Tally& tally) const {
  tally.Add("backup.checked", checked_, "messages");
  tally.Add("backup.only_in_old_series", only_in_old_series_, "messages");
}

}  // namespace warren::standby_sim
