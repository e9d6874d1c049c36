#include "chaos/streams/simulation.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <utility>

#include "absl/functional/function_ref.h"

#include "chaos/broker/ending.h"
#include "chaos/broker/simulation.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/streams/amqp_users.h"
#include "chaos/streams/handle_users.h"
#include "fmt/format.h"

namespace warren::stream_sim {
namespace {

using ReaderKind = ChunkReader::Kind;

constexpr uint64_t kSetupStream = 0x53'5452'4541'4D53;  // Differs from that of the cluster's setup.
constexpr uint64_t kWatchLabel = 680;
constexpr uint64_t kMoveLabel = 681;
constexpr uint64_t kIsolateLabel = 682;
constexpr Duration kLookEvery = Milliseconds(50);
constexpr Duration kEndingMax = Seconds(45);
constexpr Duration kCutOffAfter = Milliseconds(500);
constexpr uint64_t kMembers = 3;
constexpr uint64_t kEntryBytesMax = 40'000;  // In these runs.

// Returns the bytes of the entries that the node's log keeps for the group; nullopt if it cannot
// read them.
std::optional<uint64_t> BytesInLog(Node& node, replication::GroupId group) {
  const absl::StatusOr<log::RecoveredGroup> found = node.log().Describe(group);
  if (!found.ok()) return std::nullopt;
  uint64_t bytes = 0;
  raft::Index next(found->live.First().value_or(found->base.id.index.value() + 1));
  while (next <= found->last.index) {
    raft::Index last = found->last.index;
    if (next <= found->base.id.index) {  // Only live entries are left there.
      const std::optional<base::IntervalSet::Run> run = found->live.NextRun(next.value());
      if (!run) {
        next = found->base.id.index + 1;
        continue;
      }
      next = raft::Index(run->first);
      last = raft::Index(run->last);
    }
    const auto entries = node.log().Read(group, next, last, SIZE_MAX);
    if (!entries.ok()) return std::nullopt;
    for (const raft::Entry& entry : *entries) bytes += entry.payload.size();
    next = entries->back().id.index + 1;
  }
  return bytes;
}

class Simulation {
 public:
  Simulation(const RunSetup& setup, const seed_runs::SeedTrace& trace)
      : setup_(setup),
        world_(setup.cluster, trace),
        timeline_(world_.timeline()),
        rng_(timeline_.MakeRng(node_sim::RngUse::kWorkload)) {}

  seed_runs::SeedResult Run() {
    if (world_.Prepare() && DeclareStreams(world_, setup_.streams)) {
      for (const StreamSetup& each : setup_.streams) AddUsers(books_.emplace_back(&world_, each));
      world_.AfterEachPass([this](Node& node, replication::Shard&) {
        for (StreamBook& book : books_) book.LookAt(node);
      });
      WatchForEver();
      timeline_.Run(Seconds(1));
      world_.StartFaults();
      if (setup_.cluster.move_every != Duration(0)) MoveForEver();
      if (setup_.isolates) Isolate();
      timeline_.Run(setup_.cluster.chaos);
      is_disturbed_ = false;
      if (timeline_.verdict().IsClean()) End();
    }
    seed_runs::SeedResult result = broker_sim::ResultOf(world_);
    for (const StreamBook& book : books_) book.AddTo(result.tally);
    return result;
  }

 private:
  template <typename UserT, typename... Arguments>
  UserT* Add(StreamBook& book, Arguments... arguments) {
    return world_.Add(std::make_unique<UserT>(&world_, &book, arguments...));
  }
  template <typename UserT, typename... Arguments>
  UserT* AddReader(StreamBook& book, Arguments... arguments) {
    ++readers_[book.group()];
    return Add<UserT>(book, arguments...);
  }

  void AddUsers(StreamBook& book) {
    Add<EntryPublisher>(book, "named");
    if (rng_.OneIn(3)) Add<EntryPublisher>(book, "");
    if (rng_.OneIn(2)) Add<AmqpPublisher>(book);
    if (rng_.OneIn(2)) Add<OffsetKeeper>(book);
    AddReader<AmqpReader>(book);
    for (int i = 0; i < 2; ++i) AddReader<ChunkReader>(book, ReaderKind::kRestless);
    for (int i = 0; i < 3 && HasGroup(book); ++i) {
      AddReader<ChunkReader>(book, ReaderKind::kMember, setup_.partition);
    }
  }
  bool HasGroup(const StreamBook& book) const {
    return book.setup().name == setup_.streams[setup_.stream_of_group].name;
  }

  // ---- Faults beyond those of the broker simulator

  void MoveForEver() {
    timeline_.In(seed_runs::DrawAround(rng_, setup_.cluster.move_every), kMoveLabel, [this] {
      if (!is_disturbed_) return;
      MoveForEver();
      cluster::PlaceQueue place = {.group = books_[rng_.Below(books_.size())].group(),
                                   .members = {}};
      while (place.members.size() < kMembers) {
        const NodeId node(rng_.Between(1, setup_.cluster.nodes));
        if (std::ranges::count(place.members, node) == 0) place.members.push_back(node);
      }
      if (const auto process = world_.AnyReady(rng_)) process->Submit(std::move(place), nullptr);
    });
  }

  void Isolate() {
    const NodeId alone(rng_.Between(1, setup_.cluster.nodes));
    const auto set_links = [this, alone](void (node_sim::Network::*set)(NodeId, NodeId)) {
      for (const auto& node : world_.nodes()) {
        if (node->id() == alone) continue;
        (world_.network().*set)(alone, node->id());
        (world_.network().*set)(node->id(), alone);
      }
    };
    const Duration begin = seed_runs::DrawBetween(rng_, Duration(0), Seconds(3));
    timeline_.In(begin, kIsolateLabel, [set_links] { set_links(&node_sim::Network::Cut); });
    timeline_.In(begin + seed_runs::DrawBetween(rng_, Seconds(6), Seconds(11)), kIsolateLabel,
                 [set_links] { set_links(&node_sim::Network::Heal); });
  }

  // Tells the books which nodes have been unreachable for another one for some time.
  void WatchForEver() {
    timeline_.In(kLookEvery, kWatchLabel, [this] { WatchForEver(); });
    for (const auto& observer : world_.nodes()) {
      for (const auto& node : world_.nodes()) {
        Time& reached = reached_at_[{observer->id(), node->id()}];
        if (!observer->IsUp() || observer->shard(0).Trusts(node->id())) reached = timeline_.now();
        if (timeline_.now() - reached < kCutOffAfter) continue;
        for (StreamBook& book : books_) book.OnCutOff(node->id());
      }
    }
  }

  // ---- The end

  void End() {
    broker_sim::Ending(&world_).Run();
    for (StreamBook& book : books_) {
      for (size_t i = 0; i < setup_.cluster.nodes; ++i) {
        AddReader<ChunkReader>(book, ReaderKind::kAuditor)->Finish();
      }
    }
    for (const StreamBook& book : books_) {
      Await(book, "ClientsAreAnswered", [this] { return WaitingUser(); });
      Await(book, "OneMemberIsActive", [&] {
        const bool is_right = book.active() == (HasGroup(book) ? 1 : 0);
        return is_right ? "" : fmt::format("{} members are active", book.active());
      });
      Await(book, "ReplicasSettle", [&] { return UnsettledReplica(book); });
      Await(book, "RetentionDeletes", [&] { return WrongSize(book); });
      book.CheckHistory();
    }
    for (const StreamBook& book : books_) {
      if (!timeline_.verdict().IsClean()) return;
      world_.Order(cluster::DeleteQueue{.vhost = "/", .name = book.setup().name, .group = {}});
      Await(book, "SubscriptionsEnd", [&] { return book.cursors() == 0 ? "" : "it has readers"; });
    }
  }

  // `what_is_missing` returns an empty text if the rule is met.
  void Await(const StreamBook& book, const char* rule,
             absl::FunctionRef<std::string()> what_is_missing) {
    for (const Time end = timeline_.now() + kEndingMax; timeline_.verdict().IsClean();) {
      const std::string missing = what_is_missing();
      if (missing.empty()) return;
      if (timeline_.now() >= end) return book.Violated(rule, missing);
      timeline_.Run(kLookEvery);
    }
  }

  std::string WaitingUser() const {
    for (const auto& user : world_.users()) {
      if (!user->IsDone()) return user->Describe();
    }
    return "";
  }

  std::string UnsettledReplica(const StreamBook& book) const {
    std::vector<raft::Index> applied;
    for (const auto& node : world_.nodes()) {
      const std::optional<broker::StreamStatus> status = book.StatusOn(*node);
      if (!status) continue;
      applied.push_back(node->Find(book.group())->last_applied().id.index);
      if (status->consumers == readers_.at(book.group())) continue;
      return fmt::format("n{} counts {} consumers instead of {}", node->id().value(),
                         status->consumers, readers_.at(book.group()));
    }
    const bool are_equal =
        applied.size() == kMembers && applied == std::vector(kMembers, applied[0]);
    return are_equal ? "" : "the replicas have not applied the same entries";
  }

  // Judges by the entries in the logs, not by the size that the stream reports.
  std::string WrongSize(const StreamBook& book) const {
    const StreamSetup& limits = book.setup();
    for (const auto& node : world_.nodes()) {
      const std::optional<broker::StreamStatus> status = book.StatusOn(*node);
      if (!status) continue;
      const std::string on = fmt::format("on n{}", node->id().value());
      if (limits.max_age && status->bytes > 0) return on + ", old entries remain";
      if (node->IsDamaged()) continue;  // Only a reader of the replica causes a repair.
      const std::optional<uint64_t> bytes = BytesInLog(*node, book.group());
      if (!bytes) return on + ", the log cannot be read";
      const uint64_t limit = limits.max_bytes.value_or(0);
      const std::string size = fmt::format("{}, the log has {} bytes", on, *bytes);
      if (status->first > Offset() && *bytes < limit) book.Violated("RetentionKeeps", size);
      const bool is_limited = limits.max_age || limits.max_bytes;
      if (is_limited && *bytes > limit + limits.segment_bytes + kEntryBytesMax) return size;
    }
    return "";
  }

  const RunSetup& setup_;
  std::deque<StreamBook> books_;  // Outlive the users.
  World world_;
  node_sim::Timeline& timeline_;
  base::Rng rng_;
  bool is_disturbed_ = true;
  std::map<replication::GroupId, uint64_t> readers_;
  std::map<std::pair<NodeId, NodeId>, Time> reached_at_;
};

}  // namespace

bool DeclareStreams(World& world, const std::vector<StreamSetup>& streams) {
  cluster::Batch batch;
  for (const StreamSetup& each : streams) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = each.name;
    declare.default_type = cluster::QueueType::kStream;
    amqp::Table& arguments = declare.arguments;
    arguments.Set("x-stream-max-segment-size-bytes", static_cast<int64_t>(each.segment_bytes));
    if (each.max_bytes) arguments.Set("x-max-length-bytes", static_cast<int64_t>(*each.max_bytes));
    if (each.max_age) arguments.Set("x-max-age", fmt::format("{}s", *each.max_age / Seconds(1)));
    for (uint64_t i = 0; i < kMembers; ++i) {
      declare.members.emplace_back((batch.steps.size() + i) % world.setup().nodes + 1);
    }
    batch.steps.emplace_back(std::move(declare));
  }
  const auto catalog = [&world]() -> const cluster::State& {
    return world.CatalogOf(*world.nodes().front());
  };
  const auto has_streams = [&] {
    return catalog().settings().protocol >= replication::kProtocolStreams;
  };
  return world.Await("StreamsAreDeclared", has_streams) && world.Order(std::move(batch)) &&
         world.Await("StreamsAreDeclared", [&] {
           return std::ranges::all_of(world.nodes(), [&](const auto& node) {
             return world.CatalogOf(*node).FindVhost("/")->queues.contains(streams.back().name);
           });
         });
}

RunSetup DrawSetup(uint64_t seed) {
  base::Rng rng(seed, kSetupStream);
  RunSetup setup;
  broker_sim::BrokerSetup& cluster = setup.cluster = broker_sim::DrawSetup(seed);
  if (cluster.nodes == 3 && rng.OneIn(2)) cluster.nodes = 4;
  if (cluster.nodes > 3 && rng.OneIn(2)) cluster.move_every = Seconds(2);
  if (rng.OneIn(12)) cluster.network.delay_min = cluster.network.delay_max = Milliseconds(150);
  setup.isolates = rng.OneIn(4);
  if (setup.isolates) cluster.chaos = Seconds(14);

  // Small, so that batches fill up and publishers wait for room.
  broker::QueueHandleConfig& handles = cluster.broker.handles;
  handles.session.batch_bytes_max = rng.Between(100, 4000);
  if (rng.OneIn(2)) handles.session.unresolved_bytes_max = rng.Between(200, 4000);
  if (rng.OneIn(2)) handles.leaderless_max = absl::Seconds(2);

  const auto draw_segment = [&rng] { return rng.Between(500, rng.OneIn(2) ? 5000 : 50'000); };
  setup.streams = {
      {.name = "kept", .segment_bytes = draw_segment()},
      {.name = "sized", .max_bytes = rng.Between(10'000, 80'000), .segment_bytes = draw_segment()},
      {.name = "aged",
       .max_age = Seconds(static_cast<int64_t>(rng.Between(1, 6))),
       .segment_bytes = draw_segment()}};
  setup.stream_of_group = rng.Below(setup.streams.size());
  if (rng.OneIn(2)) setup.partition = static_cast<uint32_t>(rng.Below(4));
  return setup;
}

std::string Describe(const RunSetup& setup) {
  std::string text = broker_sim::Describe(setup.cluster);
  if (setup.isolates) text += "            one node is cut off for a long time\n";
  for (const StreamSetup& each : setup.streams) {
    text += fmt::format("  stream    {}, in segments of {} bytes", each.name, each.segment_bytes);
    if (each.max_bytes) text += fmt::format(", keeps {} bytes", *each.max_bytes);
    if (each.max_age) text += fmt::format(", keeps {} s", *each.max_age / Seconds(1));
    text += "\n";
  }
  return text;
}

seed_runs::SeedResult Simulate(const RunSetup& setup, const seed_runs::SeedTrace& trace) {
  return Simulation(setup, trace).Run();
}

}  // namespace warren::stream_sim
