#include "broker/standby/follower/flow_follower.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

namespace warren::broker {
namespace {

using standby::CopyAnswer;

constexpr absl::Duration kCopyDigestTimeout = absl::Minutes(1);
// Two nodes that begin at the same time must not submit equal records, which would both succeed.
constexpr uint64_t kGenerationStepMax = uint64_t{1} << 24;
constexpr size_t kCallBytes = size_t{2} << 20;
constexpr size_t kStepsPerBatch = 2000;
constexpr uint64_t kBatchesPerProgress = 4;
// The active site sends the rounds of an idle cluster after longer pauses, and all others at once.
constexpr absl::Duration kPauseBeforeIdleRound = absl::Milliseconds(400);
constexpr absl::Duration kSiteClockErrorMax = absl::Seconds(1);

bool IsOnlyASafeRound(const standby::Batch& batch) {
  if (batch.items.size() != 1) return false;
  const auto* const end = std::get_if<standby::RoundEnd>(&batch.items.front());
  return end != nullptr && end->is_safe;
}

}  // namespace

FlowFollower::FlowFollower(const SiteContext* context, Conversation active,
                           CopyDelayLimit* delay_limit, RemovalBudget* removals)
    : context_(*context),
      active_(std::move(active)),
      delay_limit_(*delay_limit),
      removals_(*removals),
      generation_(context->site().generation + 1 + context->random() % kGenerationStepMax) {
  cluster::Site site = context_.site();
  site.generation = generation_.value();
  context_.Put(std::move(site), lifetime_.Guard([this](const absl::Status& status) {
    if (!status.ok()) return Fail(absl::StrCat("the standby: ", status.message()));
    has_generation_ = true;
    StopOwnQueues();
    AskForSuccessors();
  }));
}

const cluster::Queue* FlowFollower::FindCopy(const Target& target) const {
  const auto* const found = context_.state().FindQueue(target.group);
  return found == nullptr ? nullptr : found->get();
}

void FlowFollower::Fail(const std::string& why) {
  has_failed_ = true;
  active_.fail(why);
}

void FlowFollower::Fail(const cluster::Queue& copy, const absl::Status& why) {
  Fail(absl::StrCat("the copy of ", NameOfQueue(copy), ": ", why.message()));
}

void FlowFollower::OnSiteChanged() {
  const cluster::Site& site = context_.site();
  if (has_generation_ && site.generation != generation_.value())
    return Fail("another node follows the active site now");
  if (site.switchover_timeout == 0) has_asked_to_switch_ = false;
  if (site.switchover_timeout == 0 || !recorded_ || std::exchange(has_asked_to_switch_, true))
    return;
  active_.send(standby::HandOver{site.switchover_timeout});
}

void FlowFollower::Tick() {
  if (receiver_ && !has_failed_) {
    FindPredecessors();
    if (SetCopiesAside() || StopsForLowDisk()) return;
    WatchHosts(/*asks_again=*/true);
  }
  for (auto& [source, target] : targets_) {
    if (!has_failed_ && !target.group.IsNone()) Watch(source, target);
  }
  if (receiver_ && !has_failed_ && batches_stored_ > batches_reported_) SendProgress();
}

// ---- Items

void FlowFollower::OnMessage(standby::Message message) {
  if (const auto* const answer = std::get_if<standby::SiteAnswer>(&message))
    return OnSuccessors(*answer);
  if (!receiver_) return;
  if (const auto* const digests = std::get_if<standby::Digests>(&message)) return Compare(*digests);
  auto* const batch = std::get_if<standby::Batch>(&message);
  if (batch == nullptr) return;
  bytes_behind_ = batch->bytes_behind;
  FollowClock(*batch);
  const base::MonotonicTime now = context_.shard->Now();
  const bool follows_pause = now - std::exchange(batch_at_, now) >= kPauseBeforeIdleRound;
  is_idle_ = follows_pause && unfinished_.empty() && IsOnlyASafeRound(*batch);
  for (const GroupId source : batch->doubted) NoteLoss(source, cluster::SetAside::Cause::kMissing);
  consumed_.insert(batch->consumed.begin(), batch->consumed.end());
  must_define_ = must_define_ || !consumed_.empty();
  const uint64_t number = batches_stored_ + unfinished_.size();
  unfinished_.push_back(batch->items.size());
  for (standby::Item& item : batch->items) items_.emplace_back(std::move(item), number);
  if (batch->items.empty()) CountStoredBatches();
  Pump();
}

// Copies have the log times of the active site. So the standby uses that site's log clock;
// otherwise a failover would change the ages of all messages.
void FlowFollower::FollowClock(const standby::Batch& batch) {
  replication::Shard& shard = *context_.shard;
  const raft::LogTime now = context_.Now();
  if (batch.now > now) clock_behind_ = std::max(clock_behind_, batch.now - now);
  // The delay of the batch makes the other clock seem later than it is.
  const absl::Duration behind =
      absl::Microseconds(batch.now.value()) - absl::Microseconds(now.value());
  absl::Duration delay_max = absl::InfiniteDuration();
  if (probe_ && batch.acknowledged >= probe_->batches) {
    delay_max = shard.Now() - probe_->at;
    probe_.reset();
  }
  const bool differs = behind > kSiteClockErrorMax || behind + delay_max < -kSiteClockErrorMax;
  if (!differs || shard.protocol() < replication::kProtocolUpgradingMachines) return;
  context_.logger.Info("standby.clock_moved", {{"by", absl::FormatDuration(behind)}});
  shard.MoveClusterTime(behind);
  clock_behind_ = 0;
}

void FlowFollower::Pump() {
  std::vector<GroupId> with_pieces;
  while (!is_defining_ && !has_failed_) {
    const bool is_definition =
        !items_.empty() && std::holds_alternative<standby::Definitions>(items_.front().first);
    if (must_define_ && is_wanted_complete_ && !is_definition) {
      FollowDefinitions();
      continue;
    }
    if (items_.empty()) break;
    auto [item, batch] = std::move(items_.front());
    items_.pop_front();
    if (const auto* const piece = std::get_if<standby::Piece>(&item))
      with_pieces.push_back(piece->queue);
    Take(item, batch);
  }
  for (const GroupId source : with_pieces) {
    if (targets_.contains(source)) Store(source, targets_.at(source));
  }
  Record();
}

void FlowFollower::Take(standby::Item& item, uint64_t batch) {
  if (auto* const piece = std::get_if<standby::Piece>(&item)) {
    const std::optional<standby::Round> round = receiver_->OnPiece(*piece);
    if (!round) return Fail("a piece does not continue its queue");
    Target& target = targets_[piece->queue];
    target.has_pieces = true;
    const GroupId source = piece->queue;
    using Cause = cluster::SetAside::Cause;
    if (piece->restarts)
      NoteLoss(source, target.stored.IsOfPredecessor() ? Cause::kSwitchover : Cause::kRewound);
    if (target.loss) return Finish({{*round, std::move(*piece)}, batch});
    target.waiting.push_back({{*round, std::move(*piece)}, batch});
    if (target.group.IsNone()) Drop(source, target);
    return;
  }
  if (const auto* const definitions = std::get_if<standby::Definitions>(&item)) {
    if (definitions->is_first) wanted_ = cluster::CopiedDefinitions();
    const absl::Status applied = wanted_.Apply(definitions->steps);
    if (!applied.ok()) return Fail(std::string(applied.message()));
    is_wanted_complete_ = definitions->is_last;
    must_define_ = true;
  } else if (const auto* const deletion = std::get_if<standby::Deletion>(&item)) {
    receiver_->OnDeletion(*deletion);
  } else if (const auto* const state = std::get_if<standby::SourceState>(&item)) {
    TakeSourceState(*state);
  } else {
    receiver_->OnRoundEnd(std::get<standby::RoundEnd>(std::move(item)));
  }
  FinishItem(batch);
}

void FlowFollower::FinishItem(uint64_t batch) {
  --unfinished_.at(batch - batches_stored_);
  CountStoredBatches();
}

void FlowFollower::CountStoredBatches() {
  for (; !unfinished_.empty() && unfinished_.front() == 0; unfinished_.pop_front()) {
    ++batches_stored_;
  }
  if (is_idle_) return;  // The report of its cut follows at once.
  const uint64_t unreported = batches_stored_ - batches_reported_;
  if (unreported >= (unfinished_.empty() ? 1 : kBatchesPerProgress)) SendProgress();
}

void FlowFollower::NoteKept(GroupId source, const CopyAnswer& answer) {
  if (targets_.at(source).loss) return;
  unkept_.erase(source);
  if (answer.kept != answer.position.through) unkept_.insert(source);
  if (answer.kept != raft::Index()) included_.erase(source);
}

void FlowFollower::SendProgress() {
  if (!probe_ && batches_stored_ > batches_reported_)
    probe_ = Probe{.batches = batches_stored_, .at = context_.shard->Now()};
  batches_reported_ = batches_stored_;
  standby::Progress progress{batches_stored_, recorded_};
  if (active_.protocol() >= replication::kProtocolUpgradingMachines)
    progress.unkept.emplace(unkept_.begin(), unkept_.end());
  active_.send(std::move(progress));
}

// ---- Definitions

void FlowFollower::FollowDefinitions() {
  if (SetOwnQueuesAside()) return;
  is_defining_ = FindLosses();  // Then Tick() ends the connection.
  if (is_defining_) return;
  if (source_catalog_) catalog_to_record_ = source_catalog_->Encode();
  const auto is_needed = [this](GroupId source) {
    const auto found = targets_.find(source);
    return found != targets_.end() && found->second.has_pieces;
  };
  std::vector<cluster::Step> steps = StepsTowards(wanted_.state(), context_.state(), is_needed);
  if (steps.size() > kStepsPerBatch) steps.erase(steps.begin() + kStepsPerBatch, steps.end());
  if (steps.empty()) steps = ReplaceConsumedCopies();
  if (steps.empty()) {
    must_define_ = false;
    last_steps_.clear();
    return FindTargets();
  }
  if (std::exchange(last_steps_, steps) == steps)
    return Fail("the standby cannot make its definitions equal to those of the active site");
  for (const cluster::Step& step : steps) {
    const auto* const deletion = std::get_if<cluster::DeleteQueue>(&step);
    if (deletion == nullptr) continue;
    const auto& copy_of = (*context_.state().FindQueue(deletion->group))->copy_of;
    const auto found = copy_of ? targets_.find(copy_of->source) : targets_.end();
    if (found != targets_.end() && found->second.group == deletion->group)
      Drop(found->first, found->second);
  }
  BeginIncludedCopies(&steps);
  context_.queues->PlaceAll(&steps);
  steps.insert(steps.begin(), CutWithoutLacking());
  is_defining_ = true;
  auto on_defined = [this](const cluster::Outcome& outcome) {
    if (outcome.error) return Fail("the standby refuses a definition: " + outcome.error->text);
    is_defining_ = false;
    Pump();
  };
  context_.catalog->SubmitHere(cluster::Batch{std::move(steps)}, lifetime_.Guard(on_defined));
}

// The recorded cut must not vouch for a copy that is gone.
cluster::RecordCut FlowFollower::CutWithoutLacking() const {
  std::optional<cluster::SiteCut> cut = context_.site().cut;
  if (cut) cut->incomplete.assign(lacking_.begin(), lacking_.end());
  if (cut) cut->incomplete.insert(cut->incomplete.end(), included_.begin(), included_.end());
  return {generation_.value(), std::move(cut), catalog_to_record_};
}

void FlowFollower::FindTargets() {
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!queue->copy_of || queue->copy_of->origin != context_.site().origin) continue;
      Target& target = targets_[queue->copy_of->source];
      if (target.group == queue->group) continue;
      // The queue was left out for a moment, so the next connection must begin its copy again.
      if (target.has_pieces || target.is_skipped) Fail("a copy was replaced");
      target.group = queue->group;
    }
  }
  // Such a copy was deleted again before it became a target.
  absl::erase_if(included_, [this](GroupId source) { return !targets_.contains(source); });
}

// The queue was deleted, and its copy cannot wait for the cut, because another queue has its name.
void FlowFollower::Drop(GroupId source, Target& target) {
  const bool is_awaited = target.has_pieces;
  unkept_.insert(source);
  included_.erase(source);
  for (const Unstored& each : std::exchange(target.waiting, {})) Finish(each);
  target = {.group = {}, .has_pieces = is_awaited, .is_skipped = target.is_skipped};
  if (is_awaited) {
    lacking_.insert(source);
  } else {
    lacking_.erase(source);
    unkept_.erase(source);
    // The active site skips it for the whole connection, even if it gets a new copy.
    if (!target.is_skipped) targets_.erase(source);
  }
}

// ---- Copies

void FlowFollower::Store(GroupId source, Target& target) {
  if (has_failed_ || target.is_busy || target.group.IsNone() ||
      (target.waiting.empty() && !target.needs_release))
    return;
  const cluster::Queue* const copy = FindCopy(target);
  if (copy == nullptr) return Fail("a copy was lost with its node");
  standby::CopyCall call{.generation = generation_};
  if (!target.loss) call.release = released();  // Later cuts do not vouch for its removals.
  call.keeps_removals = target.keeps_removals = KeepsRemovals(source, *copy);
  for (size_t bytes = 0; bytes < kCallBytes && call.pieces.size() < target.waiting.size();) {
    standby::RoundPiece& next = target.waiting[call.pieces.size()].piece;
    bytes += SizeOf(next.piece);
    if (call.keeps_removals && next.piece.kind == standby::Piece::Kind::kEntries)
      removals_.OnPiece(SizeOf(next.piece));
    target.stored = next.piece.to;
    if (predecessors_.contains(source)) call.needs_bytes += next.piece.backlog_bytes;
    call.pieces.push_back({next.round, std::move(next.piece)});
  }
  const bool has_entries = std::ranges::any_of(
      call.pieces, [](const standby::RoundPiece& each) { return !each.piece.entries.empty(); });
  if (const std::string why = has_entries && !target.is_full ? WhyFull(*copy) : ""; !why.empty())
    return Fail(why);
  target.storing = call.pieces.size();
  target.is_busy = true;
  target.called_at = context_.shard->Now();
  target.needs_release = false;
  context_.Call(*copy, call, delay_limit_.StoreTimeout(),
                lifetime_.Guard([this, source, group = target.group](const auto& answer) {
                  OnStored(source, group, answer);
                }));
}

void FlowFollower::OnStored(GroupId source, GroupId group,
                            const absl::StatusOr<CopyAnswer>& answer) {
  const auto found = targets_.find(source);
  if (found == targets_.end() || found->second.group != group) return;
  Target& target = found->second;
  const cluster::Queue* const copy = FindCopy(target);
  if (copy == nullptr) return Fail("a copy was lost with its node");
  if (!answer.ok()) return Fail(*copy, answer.status());
  if (!answer->fault.empty()) return Fail(*copy, absl::DataLossError(answer->fault));
  if (answer->lacks_room) return StopForRoom(source);
  if (answer->lacks_kept) {
    NoteLoss(source, cluster::SetAside::Cause::kSwitchover);
    target.stored = answer->position;
    target.storing = target.waiting.size();  // All are dropped.
  }
  if (answer->position != target.stored)
    return Fail(*copy, absl::DataLossError("it has lost entries, and is filled again"));
  NoteKept(source, *answer);
  const auto end = target.waiting.begin() + static_cast<ptrdiff_t>(target.storing);
  std::for_each(target.waiting.begin(), end, [this](const Unstored& each) { Finish(each); });
  target.waiting.erase(target.waiting.begin(), end);
  target.is_busy = false;
  if (!target.waiting.empty()) Store(source, target);
  Record();
}

void FlowFollower::Finish(const Unstored& unstored) {
  receiver_->OnStored(unstored.piece.round);
  FinishItem(unstored.batch);
}

// ---- Cuts

void FlowFollower::Record() {
  std::optional<standby::Cut> cut = receiver_->cut();
  if (has_failed_ || is_recording_ || !cut || (recorded_ && recorded_->round == cut->round)) return;
  for (const auto& [source, target] : targets_) {
    if (!target.group.IsNone() && FindCopy(target) == nullptr)
      return Fail("a copy was lost with its node");
  }
  absl::btree_set<GroupId> incomplete = lacking_;
  incomplete.insert(included_.begin(), included_.end());
  incomplete.insert(cut->incomplete.begin(), cut->incomplete.end());
  cut->incomplete.assign(incomplete.begin(), incomplete.end());
  is_recording_ = true;
  const cluster::SiteCut record{
      cut->round.generation.value(), cut->round.number,
      queue::Time(cut->time.value() - std::min(clock_behind_, cut->time.value())), cut->incomplete,
      bytes_behind_};
  auto on_recorded = [this, cut = *std::move(cut)](const cluster::Outcome& outcome) {
    if (outcome.error) return Fail("the standby cannot record a cut: " + outcome.error->text);
    OnRecorded(cut);
  };
  context_.catalog->SubmitHere(cluster::RecordCut{generation_.value(), record, catalog_to_record_},
                               lifetime_.Guard(std::move(on_recorded)));
}

// A busy copy is released with its next pieces, any other one by Tick().
void FlowFollower::OnRecorded(const standby::Cut& cut) {
  is_recording_ = false;
  recorded_ = cut;
  if (cut.incomplete.empty()) {
    removals_.OnCompleteCut();
  } else {
    removals_.OnIncompleteCut(context_.shard->Now());
  }
  absl::erase_if(doubted_, [&](GroupId source) {
    return !std::ranges::binary_search(cut.incomplete, source);
  });
  const standby::Receiver::Releases releases = receiver_->OnRecorded(cut);
  for (const GroupId source : releases.changed) {
    if (!targets_.contains(source)) continue;
    targets_.at(source).needs_release = true;
    if (unkept_.contains(source)) Store(source, targets_.at(source));  // Confirms may wait.
  }
  for (const GroupId source : releases.deleted) {
    const auto found = targets_.find(source);
    if (found == targets_.end()) continue;
    found->second.has_pieces = false;
    if (found->second.group.IsNone()) Drop(source, found->second);
    must_define_ = true;
  }
  SendProgress();
  OnSiteChanged();
  Pump();
}

// Messages may expire during a switchover, so a queue can have got beyond its copy.
void FlowFollower::Compare(const standby::Digests& digests) {
  const auto work = std::make_shared<Comparison>(Comparison{.awaited = 1});
  const auto count = [this, work] {
    if (--work->awaited > 0 || has_failed_) return;
    context_.logger.Info("standby.digests_compared", {{"queues", work->equal}});
    has_sent_ready_ = true;
    active_.send(standby::Ready());
  };
  for (const standby::QueueDigest& digest : digests.queues) {
    const auto found = targets_.find(digest.queue);
    const cluster::Queue* const copy = found == targets_.end() ? nullptr : FindCopy(found->second);
    if (copy == nullptr) continue;
    ++work->awaited;
    auto compare = [this, work, count, digest,
                    name = NameOfQueue(*copy)](const absl::StatusOr<CopyAnswer>& answer) {
      if (!answer.ok()) return Fail(absl::StrCat(name, ": ", answer.status().message()));
      const bool is_comparable = answer->applied == digest.index;
      if (is_comparable && answer->digest != digest.digest)
        return Fail(absl::StrCat("the copy of ", name, " differs from it"));
      work->equal += is_comparable ? 1 : 0;
      count();
    };
    context_.Call(*copy, {.generation = generation_, .release = released(), .wants_digest = true},
                  kCopyDigestTimeout, lifetime_.Guard(std::move(compare)));
  }
  count();
}

}  // namespace warren::broker
