#include "broker/standby/gateway/flow_gateway.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/queue_type_change.h"

namespace warren::broker {
namespace {

constexpr size_t kBatchBytes = 256 << 10;
constexpr size_t kStepsPerItem = 2000;
// The rounds of an idle cluster only show that the reader is not behind.
constexpr absl::Duration kIdleRoundOfStandby = absl::Milliseconds(500);
constexpr absl::Duration kIdleRoundOfBackup = absl::Seconds(1);
// Longer than an idle round, whose batch carries the coverage at no cost.
constexpr absl::Duration kCoverageAwaitsBatch = absl::Milliseconds(700);

standby::Positions PositionsIn(const standby::Start& start) {
  standby::Positions positions;
  for (const auto& [queue, position] : start.positions) positions[queue] = position;
  return positions;
}

standby::SenderConfig SenderConfigFor(cluster::CopiedQueues which, standby::SenderConfig config) {
  config.skips_first_poll = which == cluster::CopiedQueues::kCopies;
  return config;
}

}  // namespace

FlowGateway::FlowGateway(const SiteContext* context, Conversation reader,
                         cluster::CopiedQueues which, const standby::Start& start)
    : context_(*context),
      reader_(std::move(reader)),
      which_(which),
      is_upgraded_(context->HasHistories()),
      has_branches_(is_upgraded_ && (is_for_standby() || start.wants_branches)),
      sender_(SenderConfigFor(which, context->sender), PositionsIn(start), context->Now()),
      queues_{.skipped = {start.skipped.begin(), start.skipped.end()}},
      catalog_known_at_(context->shard->Now()),
      id_(context->random()),
      origin_(context->site().origin),
      began_at_(context->Now()) {
  for (const standby::QueuePosition& each : start.positions) queues_.copied.insert(each.queue);
  for (const standby::FullCopy& each : start.full) {
    sender_.SetFull(each.queue, each.entries);
    full_.queues.try_emplace(each.queue);
  }
  last_request_ = context_.random() >> 16;  // Answers for an earlier process may still arrive.
  BeginPoll();
}

void FlowGateway::OnMessage(const standby::Message& message) {
  if (const auto* const progress = std::get_if<standby::Progress>(&message))
    return OnProgress(*progress);
  if (!is_for_standby()) return reader_.fail("a backup has sent an unexpected message");
  if (const auto* const request = std::get_if<standby::HandOver>(&message)) OnHandOver(*request);
  if (std::holds_alternative<standby::Ready>(message)) OnReady();
}

void FlowGateway::OnAnswer(NodeId from, standby::Note note) {
  if (auto* const report = std::get_if<standby::PollAnswer>(&note))
    OnReport(from, std::move(*report));
  if (auto* const read = std::get_if<standby::ReadAnswer>(&note)) OnRead(std::move(*read));
}

bool FlowGateway::MustRecordStandby() const {
  return is_for_standby() && context_.site().runs_alone && cut_ && cut_->incomplete.empty();
}

void FlowGateway::Tick() {
  const base::MonotonicTime now = context_.shard->Now();
  // The reader then tries another node.
  const absl::Duration limit = 5 * absl::FromChrono(poll_timeout_.limit());
  if (context_.catalog->is_alone() || now - catalog_known_at_ > limit)
    return reader_.fail(absl::StrCat("the node of the ", is_of_copies() ? "standby" : "active site",
                                     " cannot reach a majority of its cluster"));
  if (is_of_copies() && !HasSameCopies()) return reader_.fail("the role of the site has changed");
  if (!is_upgraded_ && context_.HasHistories())
    return reader_.fail("the active site has been upgraded, so the flow begins again");
  reads_.EndLate(
      now, [this](NodeId node) { return context_.shard->Trusts(node); },
      [this](GroupId queue) { sender_.OnRead(queue, std::nullopt); });
  if (switchover_request_) TryBeginSwitchover();
  if (!switchover_ && MustRecordStandby()) {
    cluster::Site site = context_.site();
    site.runs_alone = false;
    context_.Put(std::move(site));
  }
}

// ---- Definitions

void FlowGateway::OnChanges(std::span<const cluster::Change> changes) {
  if (!definitions_.were_sent) return;
  // A catalog that was restored from a snapshot describes itself, and reports no deletions.
  if (!changes.empty() && std::holds_alternative<cluster::SettingsPut>(changes.front()))
    definitions_.must_describe = true;
  for (const cluster::Change& change : changes) {
    // The reader knows neither the bindings nor the messages of a queue that was in memory.
    const auto* const put = std::get_if<cluster::QueuePut>(&change);
    if (put != nullptr && put->queue->uses_disk && put->queue->has_moved &&
        !definitions_.durable.contains(std::pair(put->queue->vhost, put->queue->name))) {
      definitions_.must_describe = true;
      queues_.untaken.insert(put->queue->group);
    }
    AddChange(change);
  }
}

void FlowGateway::AddChange(const cluster::Change& change) {
  if (const auto* const put = std::get_if<cluster::QueuePut>(&change)) {
    const cluster::Queue& queue = *put->queue;
    if (!queue.is_on_disk()) return;
    const bool is_copied = IsCopied(queue, which_);
    SetCopied(queue.group, is_copied);
    FollowPolicies(queue);
    if (!is_copied) queues_.untaken.erase(queue.group);
    if (!is_copied && queue.copy_of && queue.copy_of->origin == context_.site().origin)
      queues_.untaken.insert(queue.group);
    const auto [known, is_new] =
        definitions_.durable.try_emplace({queue.vhost, queue.name}, is_copied);
    // It may have old messages, of which the current round knows nothing.
    if (is_copied && !known->second) queues_.untaken.insert(queue.group);
    definitions_.must_describe = definitions_.must_describe || known->second != is_copied;
    if (!is_new && !cluster::HasChangedType(queue)) return;
  } else if (const auto* const gone = std::get_if<cluster::QueueGone>(&change)) {
    definitions_.durable.erase(std::pair(gone->queue->vhost, gone->queue->name));
    if (queues_.copied.contains(gone->queue->group) || queues_.skipped.contains(gone->queue->group))
      ReviewDeletion(gone->queue->group, gone->queue->members);
    SetCopied(gone->queue->group, false);
    queues_.untaken.erase(gone->queue->group);
    queues_.awaited.erase(gone->queue->group);
  }
  const auto is_durable = [this](const cluster::Binding& binding) {
    return definitions_.durable.contains(std::pair(binding.vhost, binding.destination));
  };
  AppendSteps(change, which_, is_durable, &definitions_.steps);
}

void FlowGateway::SetCopied(GroupId queue, bool is_copied) {
  if (!is_copied) {
    if (queues_.copied.erase(queue) > 0) queues_.removed.insert(queue);
    ForgetFull(queue);
  } else if (!queues_.skipped.contains(queue)) {
    queues_.copied.insert(queue);
    queues_.removed.erase(queue);
    sender_.AddQueue(queue);
  }
}

void FlowGateway::FollowPolicies(const cluster::Queue& queue) {
  if (!is_for_standby()) return;
  const bool is_urgent = queue.standby_mode == cluster::StandbyMode::kBoth;
  sender_.SetLane(queue.group, is_urgent ? standby::Lane::kUrgent : standby::Lane::kOrdinary);
  queues_.awaited.erase(queue.group);
  if (is_urgent || queue.standby_lag_max != 0) queues_.awaited.insert(queue.group);
}

// The standby reports a doubted queue as incomplete until it has set the copy aside. So the
// coverage does not advance, and a later connection doubts the queue again.
void FlowGateway::ReviewDeletion(GroupId queue, std::span<const NodeId> members) {
  const cluster::State& state = context_.state();
  if (!is_for_standby() || state.FindQueue(queue) != nullptr || state.IsLost(queue) ||
      state.settings().protocol < replication::kProtocolMirroredQueues)
    return;
  const raft::LogTime read_at = context_.source->lag().coverage().TimeOf(queue);
  if (!context_.rewinds.MayHaveRewoundSince(read_at, members)) return;
  const std::optional<standby::Position> sent = sender_.SentOf(queue);
  if (!sent || !HasLostNothing(state.LastHistoryOf(queue), *sent))
    batches_.open().doubted.push_back(queue);
}

void FlowGateway::Describe() {
  queues_.removed.merge(queues_.copied);
  queues_.copied.clear();
  definitions_.durable.clear();
  queues_.awaited.clear();
  absl::erase_if(queues_.untaken, [this](GroupId id) { return !context_.state().FindQueue(id); });
  definitions_.steps.clear();
  std::vector<cluster::Change> changes;
  context_.catalog->catalog()->Describe(&changes);
  for (const cluster::Change& change : changes) AddChange(change);
  for (const GroupId queue : queues_.removed) ReviewDeletion(queue, {});
  for (const GroupId queue : queues_.skipped) ReviewDeletion(queue, {});
}

void FlowGateway::SendDefinitions() {
  const bool is_whole = std::exchange(definitions_.must_describe, false);
  if (is_whole) Describe();
  if (!is_whole && definitions_.steps.empty()) return;
  TakeItems();
  SendSourceState(is_whole);
  const std::vector<cluster::Step> steps = std::exchange(definitions_.steps, {});
  for (size_t at = 0; at == 0 || at < steps.size(); at += kStepsPerItem) {
    const auto part = std::span(steps).subspan(at, std::min(kStepsPerItem, steps.size() - at));
    const base::Bytes bytes =
        base::Bytes::Adopt(cluster::EncodeCommand(cluster::Batch{{part.begin(), part.end()}}));
    batches_.Add(standby::Definitions{.is_first = is_whole && at == 0,
                                      .is_last = at + part.size() == steps.size(),
                                      .steps = bytes},
                 bytes.size(), standby::Lane::kOrdinary);
    if (batches_.open_bytes() >= kBatchBytes) SendBatch();
  }
  definitions_.were_sent = true;
  pace_.rounds_without_items = 0;
}

// A backup compares the whole state with an earlier series, whose queues are unknown here.
void FlowGateway::SendSourceState(bool is_whole) {
  if (!has_branches_) return;
  const cluster::State& state = context_.state();
  absl::btree_set<GroupId> lost = queues_.removed;
  lost.insert(queues_.skipped.begin(), queues_.skipped.end());
  if (is_whole) lost.insert(state.lost_groups().begin(), state.lost_groups().end());
  if (is_whole && is_of_copies()) {
    for (const auto& copy : cluster::SetAsideIn(state)) lost.insert(copy->group);
  }
  // The flow has no copy that was set aside, so only the reader's earlier pieces have its messages.
  absl::erase_if(lost, [&](GroupId id) {
    const auto* const queue = state.FindQueue(id);
    return !state.IsLost(id) && !(is_of_copies() && queue != nullptr && (*queue)->set_aside);
  });
  batches_.open().items.emplace_back(standby::SourceState{
      .catalog = context_.CatalogHistory().Tail(is_whole ? standby::History::kBranchesMax : 1),
      .lost = {lost.begin(), lost.end()}});
}

// ---- Pieces

void FlowGateway::Pump() {
  if (!definitions_.were_sent) return;
  TakeItems();
  StartReads(standby::Lane::kUrgent);
  StartReads(standby::Lane::kOrdinary);
  const bool is_urgent = batches_.HasUrgentItems() || coverage_.is_due;
  if (reads_.empty() || (is_urgent && !reads_.IsReading(standby::Lane::kUrgent))) Flush();
}

// Each lane has a whole window. So an urgent queue never waits for room that others have taken, and
// a flood of urgent messages leaves half of the link to the others.
void FlowGateway::StartReads(standby::Lane lane) {
  const bool is_short = !queues_.awaited.empty() && has_coverage();
  const size_t window = is_short ? batches_.window().bytes() : standby::SendWindow::kBytesMax;
  while (reads_.HasRoom(lane, batches_.BytesOf(lane), window)) {
    const std::optional<standby::ReadRequest> read = sender_.NextRead(lane);
    if (!read) break;
    reads_.Add(++last_request_, {read->queue, read->node, context_.shard->Now(), lane, polled_at_});
    const standby::ReplyAddress reply_to{context_.shard->shard(), reader_.id.value(),
                                         last_request_};
    context_.source->Ask(read->node,
                         standby::Read{reply_to, read->queue, read->from, read->full_entries,
                                       has_branches_, is_of_copies()});
  }
}

void FlowGateway::OnRead(standby::ReadAnswer answer) {
  const std::optional<PieceReads::Reading> found = reads_.Take(answer.reply_to.request);
  if (!found) return;
  const PieceReads::Reading& reading = *found;
  if (answer.piece && answer.piece->queue != reading.queue) answer.piece.reset();
  HoldRemovals(reading, &answer);
  if (answer.piece)
    reads_.OnPiece(reading, SizeOf(*answer.piece), answer.bytes_behind, context_.shard->Now());
  if (answer.is_consumed && std::ranges::count(batches_.open().consumed, reading.queue) == 0)
    batches_.open().consumed.push_back(reading.queue);
  sender_.OnRead(reading.queue, std::move(answer.piece));
  Pump();
}

void FlowGateway::TakeItems() {
  const base::MonotonicTime now = context_.shard->Now();
  for (standby::Item& item : sender_.TakeItems()) {
    auto* const end = std::get_if<standby::RoundEnd>(&item);
    const auto standby_cut = end != nullptr && is_of_copies() ? UseStandbyCut(end) : std::nullopt;
    const bool is_safe_end = end != nullptr && end->is_safe;
    if (is_safe_end) {
      const absl::Duration idle = is_for_standby() ? kIdleRoundOfStandby : kIdleRoundOfBackup;
      const bool is_awaited =
          pace_.rounds_without_items < 2 || pace_.has_held_confirms || switchover_;
      if (!is_awaited && now - pace_.round_sent_at < idle) continue;
      pace_.round_sent_at = now;
      batches_.open().standby_cut = standby_cut;
      end->incomplete.insert(end->incomplete.end(), queues_.untaken.begin(), queues_.untaken.end());
      if (switchover_) CountSafeRound(*end);
    }
    pace_.rounds_without_items = is_safe_end ? std::min(pace_.rounds_without_items + 1, 2) : 0;
    const auto* const piece = std::get_if<standby::Piece>(&item);
    if (piece != nullptr && piece->to.IsComplete()) queues_.untaken.erase(piece->queue);
    if (piece != nullptr && piece->kind == standby::Piece::Kind::kSnapshot)
      pace_.has_sent_snapshot = true;
    const size_t bytes = piece != nullptr ? SizeOf(*piece) : raft::kEntryOverheadBytes;
    const standby::Lane lane =
        piece != nullptr ? sender_.LaneOf(piece->queue) : standby::Lane::kOrdinary;
    if (const auto* const gone = std::get_if<standby::Deletion>(&item))
      reads_.ForgetQueue(gone->queue);
    batches_.Add(std::move(item), bytes, lane);
    if (is_safe_end || batches_.open_bytes() >= kBatchBytes) SendBatch();
  }
}

// A coverage needs an answer of the standby, so it may need an empty batch.
void FlowGateway::Flush() {
  TakeItems();
  const bool cannot_wait =
      pace_.has_held_confirms || context_.shard->Now() - coverage_.taken_at >= kCoverageAwaitsBatch;
  if (!batches_.open().items.empty() ||
      (coverage_.is_due && cannot_wait && batches_.unstored() == 0))
    SendBatch();
  if (!std::exchange(coverage_.is_due, false) || batches_.unstored() == 0) return;
  coverage_.taken_at = context_.shard->Now();
  standby::Coverage coverage = sender_.GetCoverage();
  coverage.Exclude(std::vector<GroupId>(queues_.skipped.begin(), queues_.skipped.end()));
  coverage.Exclude(std::vector<GroupId>(queues_.untaken.begin(), queues_.untaken.end()));
  batches_.AttachCoverage(std::move(coverage));
}

void FlowGateway::SendBatch() {
  batches_.open().now = context_.Now();
  if (context_.shard->protocol() >= replication::kProtocolUpgradingMachines) {
    if (is_for_standby()) {
      batches_.open().acknowledged = batches_.stored();
    } else {
      batches_.open().clock_correction_us =
          absl::ToInt64Microseconds(context_.shard->ClockCorrection());
    }
  }
  batches_.open().bytes_behind = reads_.UnreadBytes();
  reader_.send(batches_.Close(context_.shard->Now()));
}

void FlowGateway::OnProgress(const standby::Progress& progress) {
  std::optional<standby::Coverage> stored =
      batches_.OnStored(progress.batches, context_.shard->Now());
  if (stored && progress.unkept) {
    coverage_.confirmed = *std::move(stored);
    coverage_.confirmed.Exclude(*progress.unkept);
  }
  if (progress.cut && progress.cut->time <= polled_at_) {
    cut_ = progress.cut;
    std::ranges::sort(cut_->incomplete);
    for (auto& [id, node] : nodes_) {
      for (; !node.marks.empty() && node.marks.front().first < cut_->time; node.marks.pop_front()) {
        const std::vector<uint64_t>& marks = node.marks.front().second;
        for (size_t i = 0; i < marks.size(); ++i) node.cursors[i].mark = marks[i];
      }
    }
  }
  Pump();
}

}  // namespace warren::broker
