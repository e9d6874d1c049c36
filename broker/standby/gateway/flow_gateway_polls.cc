// FlowGateway: asks all nodes how far their logs have got.
#include <algorithm>
#include <utility>

#include "broker/standby/gateway/flow_gateway.h"

namespace warren::broker {
namespace {

// Between the end of a poll and the next one.
constexpr absl::Duration kPauseWhileAwaited = absl::Milliseconds(5);
constexpr absl::Duration kPauseWhileBusy = absl::Milliseconds(30);
constexpr absl::Duration kPauseWhileIdle = absl::Milliseconds(60);
constexpr absl::Duration kPauseOfBackup = absl::Milliseconds(200);
// While definitions keep changing, about this many items of them wait at the standby.
constexpr int kDefinitionsUnderWay = 4;
constexpr size_t kLargeCatalogObjects = 1000;
constexpr absl::Duration kPauseMax = absl::Seconds(1);  // The nodes miss their readers after 2 s.
// How often an open poll looks for nodes that have failed, and whether the catalog has caught up.
constexpr absl::Duration kWatchPollEvery = absl::Milliseconds(25);
// Unless confirms wait for it.
constexpr absl::Duration kCoverageEvery = absl::Milliseconds(400);
constexpr size_t kMarksMax = 256;
constexpr size_t kUnstoredBatchesMax = 10'000;

}  // namespace

void FlowGateway::BeginPoll() {
  replication::Shard& shard = *context_.shard;
  // A reader that has stopped would otherwise get rounds without end.
  if (batches_.unstored() >= kUnstoredBatchesMax) {
    catalog_known_at_ = shard.Now();
    return context_.platform.after(kPauseOfBackup, lifetime_.Guard([this] { BeginPoll(); }));
  }
  if (coverage_.is_due) Flush();  // Urgent queues are still being read.
  polled_at_ = std::max(context_.Now(), polled_at_ + 1);
  sender_.BeginPoll(polled_at_);
  if (!queues_.removed.empty()) SendSourceState(/*is_whole=*/false);
  for (const GroupId queue : std::exchange(queues_.removed, {})) sender_.RemoveQueue(queue);
  const bool compares = switchover_ && switchover_->phase == Switchover::Phase::kComparing;
  poll_ = {.request = ++last_request_,
           .time = polled_at_,
           .began = shard.Now(),
           .wants_digests = compares};
  if (is_of_copies()) poll_->standby_cut = context_.site().cut;
  standby::Poll poll{.reply_to = {shard.shard(), reader_.id.value(), poll_->request},
                     .wants_digests = compares,
                     .wants_branches = has_branches_};
  if (is_for_standby()) poll.news = {cut_, cut_ ? polled_at_ - cut_->time : 0, BytesBehind()};
  if (has_coverage())
    poll.news->covered = standby::CoverageNews{id_, polled_at_, {}, coverage_.confirmed};
  poll_->awaited.Insert(shard.self());
  for (const auto& [node, member] : context_.state().members()) {
    if (shard.Trusts(node)) poll_->awaited.Insert(node);
  }
  for (const NodeId node : poll_->awaited) {
    poll.cursors = nodes_[node].cursors;
    if (has_coverage()) poll.news->covered->marks = std::exchange(nodes_[node].new_marks, {});
    context_.source->Ask(node, poll);
  }
  pace_.has_held_confirms = false;
  WatchPoll(poll_->request);
}

void FlowGateway::WatchPoll(uint64_t request) {
  context_.platform.after(kWatchPollEvery, lifetime_.Guard([this, request] {
    if (!poll_ || poll_->request != request) return;
    for (const NodeId node : raft::NodeSet(poll_->awaited)) {
      if (!context_.shard->Trusts(node)) poll_->awaited.Erase(node);
    }
    if (context_.shard->Now() - poll_->began > absl::FromChrono(poll_timeout_.limit())) {
      if (poll_->catalog_head) return EndPoll(/*knows_catalog=*/false);
      poll_timeout_.OnTimeout();
      poll_->is_complete = false;
      poll_->awaited = {};
    }
    WatchPoll(request);
    CheckPoll();
  }));
}

void FlowGateway::OnReport(NodeId from, standby::PollAnswer answer) {
  if (!poll_ || answer.reply_to.request != poll_->request || !poll_->awaited.Contains(from)) return;
  poll_->awaited.Erase(from);
  PolledNode& node = nodes_[from];
  const auto whole =
      static_cast<size_t>(std::ranges::count(answer.shards, true, &standby::ShardReport::is_whole));
  if (whole > 0 || answer.shards.size() != node.cursors.size()) node = {};
  // If only some shards have forgotten their versions, the next poll asks for everything.
  if (node.cursors.empty() && whole < answer.shards.size()) {
    poll_->is_complete = false;
    return CheckPoll();
  }
  node.cursors.resize(answer.shards.size());
  standby::NodeReport report{.node = from, .is_whole = whole > 0};
  standby::NodeReport of_catalog = report;
  std::vector<uint64_t> marks;
  bool holds_confirms = false;
  for (standby::ShardReport& shard : answer.shards) {
    standby::Cursor& cursor = node.cursors[marks.size()];
    cursor = {.table = shard.cursor.table, .version = shard.cursor.version, .mark = cursor.mark};
    marks.push_back(shard.cursor.mark);
    holds_confirms = holds_confirms || shard.holds_confirms;
    poll_->has_clients = poll_->has_clients || shard.serves_clients;
    poll_->is_quiet = poll_->is_quiet && shard.is_quiet;
    poll_->digests.insert(poll_->digests.end(), shard.digests.begin(), shard.digests.end());
    for (standby::ReplicaRow& row : shard.replicas) {
      (row.group == kCatalogGroup ? of_catalog : report)
          .replicas.emplace_back(row.group, std::move(row.state));
    }
  }
  if (holds_confirms && is_for_standby()) {
    pace_.has_held_confirms = true;
    node.new_marks = marks;
    if (node.marks.size() >= kMarksMax) node.marks.pop_back();
    node.marks.emplace_back(poll_->time, std::move(marks));
  }
  poll_->reports.push_back(std::move(report));
  poll_->of_catalog.push_back(std::move(of_catalog));
  CheckPoll();
}

// The poll counts only if this node knows all queues that were declared before it began.
void FlowGateway::CheckPoll() {
  if (!poll_->awaited.empty()) return;
  if (!poll_->catalog_head) {
    if (poll_->is_complete)
      poll_timeout_.OnSuccess(absl::ToChronoNanoseconds(context_.shard->Now() - poll_->began));
    catalog_heads_.Update(poll_->of_catalog);
    const std::optional<standby::Head> head = catalog_heads_.Find(kCatalogGroup);
    if (!head) return EndPoll(/*knows_catalog=*/false);
    poll_->catalog_head = head->index;
  }
  // This runs between two passes, so the catalog has reported the changes that it has applied.
  const replication::Group* const catalog = context_.shard->Find(kCatalogGroup);
  if (catalog != nullptr && catalog->last_applied().id.index >= *poll_->catalog_head)
    EndPoll(/*knows_catalog=*/true);
}

// The standby compares all its definitions after each change that it gets, which takes long in a
// large catalog. While it is behind, longer pauses put more changes into fewer items.
absl::Duration FlowGateway::PauseAfterDefinitions() const {
  const std::optional<base::MonotonicTime> since = batches_.DefinitionsWaitSince();
  if (!since) return absl::ZeroDuration();
  size_t objects = 0;
  for (const auto& [name, vhost] : context_.state().vhosts())
    objects += vhost.queues.size() + vhost.exchanges.size() + vhost.bindings.size();
  // Then the link or a disk is the cause, and a pause would only delay confirms.
  if (objects < kLargeCatalogObjects) return absl::ZeroDuration();
  return std::min((context_.shard->Now() - *since) / kDefinitionsUnderWay, kPauseMax);
}

void FlowGateway::EndPoll(bool knows_catalog) {
  const Polling poll = *std::exchange(poll_, {});
  // A description does not tell of queues that were deleted after the nodes had answered.
  if (!knows_catalog || definitions_.must_describe) sender_.CancelPoll();
  if (knows_catalog) catalog_known_at_ = context_.shard->Now();
  const absl::Duration pause_min =
      definitions_.steps.empty() ? absl::ZeroDuration() : PauseAfterDefinitions();
  if (knows_catalog || definitions_.were_sent) SendDefinitions();
  sender_.EndPoll(poll.reports);
  if (sender_.targets_time() == poll.time) standby_cut_ = poll.standby_cut;
  if (switchover_) AdvanceSwitchover(poll);
  // Each unstored batch may keep a coverage.
  coverage_.is_due = has_coverage() && definitions_.were_sent &&
                     ((pace_.has_held_confirms && batches_.unstored() < kMarksMax) ||
                      context_.shard->Now() - coverage_.taken_at >= kCoverageEvery);
  Pump();
  absl::Duration pause = pace_.rounds_without_items < 2 ? kPauseWhileBusy : kPauseWhileIdle;
  if (pace_.has_held_confirms || switchover_) pause = kPauseWhileAwaited;
  if (is_for_standby()) pause = std::max(pause, pause_min);
  // A fast queue must not outrun its recent entries in each pause, or no round would be safe.
  const bool hurries = std::exchange(pace_.has_sent_snapshot, false);
  context_.platform.after(is_for_standby() || hurries ? pause : kPauseOfBackup,
                          lifetime_.Guard([this] { BeginPoll(); }));
}

}  // namespace warren::broker
