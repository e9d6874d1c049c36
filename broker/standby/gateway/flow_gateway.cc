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
constexpr size_t kReadingsMax = 64;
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
      skipped_(start.skipped.begin(), start.skipped.end()),
      sender_(SenderConfigFor(which, context->sender), PositionsIn(start), context->Now()),
      catalog_known_at_(context->shard->Now()),
      id_(context->random()),
      origin_(context->site().origin),
      began_at_(context->Now()) {
  for (const standby::QueuePosition& each : start.positions) copied_.insert(each.queue);
  for (const standby::FullCopy& each : start.full) {
    sender_.SetFull(each.queue, each.entries);
    full_.try_emplace(each.queue);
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
  const absl::Duration patience = absl::FromChrono(read_timeout_.limit());
  bool is_slow = false;
  std::erase_if(readings_, [&](const auto& each) {
    const bool is_reachable = context_.shard->Trusts(each.second.node);
    if (is_reachable && now - each.second.began < patience) return false;
    is_slow = is_slow || is_reachable;
    --LoadOf(each.second.lane).readings;
    sender_.OnRead(each.second.queue, std::nullopt);
    return true;
  });
  if (is_slow) read_timeout_.OnTimeout();
  if (switchover_request_) TryBeginSwitchover();
  if (!switchover_ && MustRecordStandby()) {
    cluster::Site site = context_.site();
    site.runs_alone = false;
    context_.Put(std::move(site));
  }
}

// ---- Definitions
// ----------------------------------------------------------------------------------

void FlowGateway::OnChanges(std::span<const cluster::Change> changes) {
  if (!has_sent_definitions_) return;
  // A catalog that was restored from a snapshot describes itself, and reports no deletions.
  if (!changes.empty() && std::holds_alternative<cluster::SettingsPut>(changes.front()))
    must_describe_ = true;
  for (const cluster::Change& change : changes) {
    // The reader knows neither the bindings nor the messages of a queue that was in memory.
    const auto* const put = std::get_if<cluster::QueuePut>(&change);
    if (put != nullptr && put->queue->uses_disk && put->queue->has_moved &&
        !durable_.contains(std::pair(put->queue->vhost, put->queue->name))) {
      must_describe_ = true;
      untaken_.insert(put->queue->group);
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
    if (!is_copied) untaken_.erase(queue.group);
    if (!is_copied && queue.copy_of && queue.copy_of->origin == context_.site().origin)
      untaken_.insert(queue.group);
    const auto [known, is_new] = durable_.try_emplace({queue.vhost, queue.name}, is_copied);
    // It may have old messages, of which the current round knows nothing.
    if (is_copied && !known->second) untaken_.insert(queue.group);
    must_describe_ = must_describe_ || known->second != is_copied;
    if (!is_new && !cluster::HasChangedType(queue)) return;
  } else if (const auto* const gone = std::get_if<cluster::QueueGone>(&change)) {
    durable_.erase(std::pair(gone->queue->vhost, gone->queue->name));
    if (copied_.contains(gone->queue->group) || skipped_.contains(gone->queue->group))
      ReviewDeletion(gone->queue->group, gone->queue->members);
    SetCopied(gone->queue->group, false);
    untaken_.erase(gone->queue->group);
    awaited_.erase(gone->queue->group);
  }
  const auto is_durable = [this](const cluster::Binding& binding) {
    return durable_.contains(std::pair(binding.vhost, binding.destination));
  };
  AppendSteps(change, which_, is_durable, &steps_);
}

void FlowGateway::SetCopied(GroupId queue, bool is_copied) {
  if (!is_copied) {
    if (copied_.erase(queue) > 0) removed_.insert(queue);
    ForgetFull(queue);
  } else if (!skipped_.contains(queue)) {
    copied_.insert(queue);
    removed_.erase(queue);
    sender_.AddQueue(queue);
  }
}

void FlowGateway::FollowPolicies(const cluster::Queue& queue) {
  if (!is_for_standby()) return;
  const bool is_urgent = queue.standby_mode == cluster::StandbyMode::kBoth;
  sender_.SetLane(queue.group, is_urgent ? standby::Lane::kUrgent : standby::Lane::kOrdinary);
  awaited_.erase(queue.group);
  if (is_urgent || queue.standby_lag_max != 0) awaited_.insert(queue.group);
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
  if (!sent || !HasLostNothing(state.LastHistoryOf(queue), *sent)) batch_.doubted.push_back(queue);
}

void FlowGateway::Describe() {
  removed_.merge(copied_);
  copied_.clear();
  durable_.clear();
  awaited_.clear();
  absl::erase_if(untaken_, [this](GroupId id) { return !context_.state().FindQueue(id); });
  steps_.clear();
  std::vector<cluster::Change> changes;
  context_.catalog->catalog()->Describe(&changes);
  for (const cluster::Change& change : changes) AddChange(change);
  for (const GroupId queue : removed_) ReviewDeletion(queue, {});
  for (const GroupId queue : skipped_) ReviewDeletion(queue, {});
}

void FlowGateway::SendDefinitions() {
  const bool is_whole = std::exchange(must_describe_, false);
  if (is_whole) Describe();
  if (!is_whole && steps_.empty()) return;
  TakeItems();
  SendSourceState(is_whole);
  const std::vector<cluster::Step> steps = std::exchange(steps_, {});
  for (size_t at = 0; at == 0 || at < steps.size(); at += kStepsPerItem) {
    const auto part = std::span(steps).subspan(at, std::min(kStepsPerItem, steps.size() - at));
    const base::Bytes bytes =
        base::Bytes::Adopt(cluster::EncodeCommand(cluster::Batch{{part.begin(), part.end()}}));
    batch_.items.emplace_back(standby::Definitions{.is_first = is_whole && at == 0,
                                                   .is_last = at + part.size() == steps.size(),
                                                   .steps = bytes});
    batch_bytes_ += bytes.size();
    if (batch_bytes_ >= kBatchBytes) SendBatch();
  }
  has_sent_definitions_ = true;
  rounds_without_items_ = 0;
}

// A backup compares the whole state with an earlier series, whose queues are unknown here.
void FlowGateway::SendSourceState(bool is_whole) {
  if (!has_branches_) return;
  const cluster::State& state = context_.state();
  absl::btree_set<GroupId> lost = removed_;
  lost.insert(skipped_.begin(), skipped_.end());
  if (is_whole) lost.insert(state.lost_groups().begin(), state.lost_groups().end());
  if (is_whole && is_of_copies()) {
    for (const auto& copy : cluster::SetAsideIn(state)) lost.insert(copy->group);
  }
  // The flow has no copy that was set aside, so only the reader's earlier pieces have its messages.
  absl::erase_if(lost, [&](GroupId id) {
    const auto* const queue = state.FindQueue(id);
    return !state.IsLost(id) && !(is_of_copies() && queue != nullptr && (*queue)->set_aside);
  });
  batch_.items.emplace_back(standby::SourceState{
      .catalog = context_.CatalogHistory().Tail(is_whole ? standby::History::kBranchesMax : 1),
      .lost = {lost.begin(), lost.end()}});
}

// ---- Pieces
// ---------------------------------------------------------------------------------------

void FlowGateway::Pump() {
  if (!has_sent_definitions_) return;
  TakeItems();
  StartReads(standby::Lane::kUrgent);
  StartReads(standby::Lane::kOrdinary);
  const bool is_urgent = urgent_batch_bytes_ > 0 || is_coverage_due_;
  if (readings_.empty() || (is_urgent && LoadOf(standby::Lane::kUrgent).readings == 0)) Flush();
}

// Each lane has a whole window. So an urgent queue never waits for room that others have taken, and
// a flood of urgent messages leaves half of the link to the others.
void FlowGateway::StartReads(standby::Lane lane) {
  const bool is_short = !awaited_.empty() && has_coverage();
  const size_t window = is_short ? window_.bytes() : standby::SendWindow::kBytesMax;
  const size_t urgent = urgent_unstored_bytes_ + urgent_batch_bytes_;
  const size_t used =
      lane == standby::Lane::kUrgent ? urgent : unstored_bytes_ + batch_bytes_ - urgent;
  LaneLoad& load = LoadOf(lane);
  for (; load.readings < kReadingsMax && used + load.readings * load.piece_bytes < window;
       ++load.readings) {
    const std::optional<standby::ReadRequest> read = sender_.NextRead(lane);
    if (!read) break;
    readings_.emplace(++last_request_,
                      Reading{read->queue, read->node, context_.shard->Now(), lane, polled_at_});
    const standby::ReplyAddress reply_to{context_.shard->shard(), reader_.id.value(),
                                         last_request_};
    context_.source->Ask(read->node,
                         standby::Read{reply_to, read->queue, read->from, read->full_entries,
                                       has_branches_, is_of_copies()});
  }
}

void FlowGateway::OnRead(standby::ReadAnswer answer) {
  const auto found = readings_.extract(answer.reply_to.request);
  if (found.empty()) return;
  const Reading& reading = found.mapped();
  LaneLoad& load = LoadOf(reading.lane);
  --load.readings;
  if (answer.piece && answer.piece->queue != reading.queue) answer.piece.reset();
  HoldRemovals(reading, &answer);
  if (answer.piece) {
    read_timeout_.OnSuccess(absl::ToChronoNanoseconds(context_.shard->Now() - reading.began));
    load.piece_bytes =
        std::max(SizeOf(*answer.piece), load.piece_bytes - load.piece_bytes / kReadingsMax);
    unread_bytes_[reading.queue] = answer.bytes_behind;
    if (answer.bytes_behind == 0) unread_bytes_.erase(reading.queue);
  }
  if (answer.is_consumed && std::ranges::count(batch_.consumed, reading.queue) == 0)
    batch_.consumed.push_back(reading.queue);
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
      const bool is_awaited = rounds_without_items_ < 2 || has_held_confirms_ || switchover_;
      if (!is_awaited && now - round_sent_at_ < idle) continue;
      round_sent_at_ = now;
      batch_.standby_cut = standby_cut;
      end->incomplete.insert(end->incomplete.end(), untaken_.begin(), untaken_.end());
      if (switchover_) CountSafeRound(*end);
    }
    rounds_without_items_ = is_safe_end ? std::min(rounds_without_items_ + 1, 2) : 0;
    const auto* const piece = std::get_if<standby::Piece>(&item);
    if (piece != nullptr && piece->to.IsComplete()) untaken_.erase(piece->queue);
    if (piece != nullptr && piece->kind == standby::Piece::Kind::kSnapshot)
      has_sent_snapshot_ = true;
    const size_t bytes = piece != nullptr ? SizeOf(*piece) : raft::kEntryOverheadBytes;
    batch_bytes_ += bytes;
    if (piece != nullptr && sender_.LaneOf(piece->queue) == standby::Lane::kUrgent)
      urgent_batch_bytes_ += bytes;
    if (const auto* const gone = std::get_if<standby::Deletion>(&item))
      unread_bytes_.erase(gone->queue);
    batch_.items.push_back(std::move(item));
    if (is_safe_end || batch_bytes_ >= kBatchBytes) SendBatch();
  }
}

// A coverage needs an answer of the standby, so it may need an empty batch.
void FlowGateway::Flush() {
  TakeItems();
  const bool cannot_wait =
      has_held_confirms_ || context_.shard->Now() - coverage_taken_at_ >= kCoverageAwaitsBatch;
  if (!batch_.items.empty() || (is_coverage_due_ && cannot_wait && unstored_.empty())) SendBatch();
  if (!std::exchange(is_coverage_due_, false) || unstored_.empty()) return;
  coverage_taken_at_ = context_.shard->Now();
  standby::Coverage& coverage = unstored_.back().coverage.emplace(sender_.GetCoverage());
  coverage.Exclude(std::vector<GroupId>(skipped_.begin(), skipped_.end()));
  coverage.Exclude(std::vector<GroupId>(untaken_.begin(), untaken_.end()));
}

void FlowGateway::SendBatch() {
  batch_.now = context_.Now();
  if (context_.shard->protocol() >= replication::kProtocolUpgradingMachines) {
    if (is_for_standby()) {
      batch_.acknowledged = batches_stored_;
    } else {
      batch_.clock_correction_us = absl::ToInt64Microseconds(context_.shard->ClockCorrection());
    }
  }
  batch_.bytes_behind = BytesBehind() - batch_bytes_ - unstored_bytes_;
  unstored_.push_back({batch_bytes_, urgent_batch_bytes_, unstored_bytes_, context_.shard->Now()});
  unstored_.back().has_definitions = std::ranges::any_of(batch_.items, [](const auto& item) {
    return std::holds_alternative<standby::Definitions>(item);
  });
  unstored_bytes_ += std::exchange(batch_bytes_, 0);
  urgent_unstored_bytes_ += std::exchange(urgent_batch_bytes_, 0);
  reader_.send(std::exchange(batch_, {}));
}

uint64_t FlowGateway::BytesBehind() const {
  uint64_t bytes = batch_bytes_ + unstored_bytes_;
  for (const auto& [queue, unread] : unread_bytes_) bytes += unread;
  return bytes;
}

void FlowGateway::OnProgress(const standby::Progress& progress) {
  std::optional<standby::Coverage> stored;
  for (; batches_stored_ < progress.batches && !unstored_.empty(); ++batches_stored_) {
    SentBatch& batch = unstored_.front();
    window_.OnStored(batch.bytes, batch.bytes_ahead, context_.shard->Now() - batch.at);
    unstored_bytes_ -= batch.bytes;
    urgent_unstored_bytes_ -= batch.urgent_bytes;
    if (batch.coverage) stored = std::move(batch.coverage);
    unstored_.pop_front();
  }
  if (stored && progress.unkept) {
    coverage_ = *std::move(stored);
    coverage_.Exclude(*progress.unkept);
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
