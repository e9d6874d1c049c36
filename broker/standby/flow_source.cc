#include "broker/standby/flow_source.h"

#include <algorithm>
#include <atomic>
#include <utility>
#include <variant>

#include "base/coding.h"
#include "broker/catalog/queue_types.h"
#include "broker/ports/group_kinds.h"
#include "replication/session/queue_replica.h"
#include "standby/copy_log.h"

namespace warren::broker {
namespace {

using raft::Index;
using replication::Group;
using replication::NodeId;
using replication::Shard;
using replication::ShardNo;

// See docs/formats/envelope.md.
constexpr std::string_view kNotePrefix("\0\0\0\0\0\0\0\0\3", 9);
constexpr size_t kPieceBytes = 256 << 10;
constexpr size_t kReadsPerPiece = 512;
constexpr uint64_t kEntriesPerDigest = 256;
constexpr absl::Duration kWatchWithoutPolls = absl::Minutes(5);
constexpr absl::Duration kReadersAreAwayAfter = absl::Seconds(2);
constexpr absl::Duration kKeepImage = absl::Seconds(30);
constexpr size_t kCoverageMarksMax = 512;
constexpr size_t kDeletedGroupsMax = 10'000;

bool Leads(const Group& group) {
  return group.IsRunning() && group.leads() && group.core()->role().role == raft::Role::kLeader &&
         group.core()->term() == group.last_applied().id.term;
}

// `before` saves the cost of asking for amnesia, which only a start or a new replica can bring.
std::optional<standby::ReplicaState> StateOf(const Group* group,
                                             const std::optional<standby::ReplicaState>& before) {
  if (group == nullptr || !group->IsRunning() || group->IsRemoved() ||
      group->durability() != replication::Durability::kOnDisk)
    return std::nullopt;
  const raft::Core& core = *group->core();
  if ((!before || before->term != core.term()) && core.GetStatus().hard_state.amnesiac)
    return std::nullopt;
  if (!Leads(*group)) return standby::ReplicaState{.term = core.term()};
  return standby::ReplicaState{
      .term = core.term(),
      .leads = true,
      .applied = group->last_applied().id.index,
      .voters = core.membership().AllVoters(),
      .applied_term = core.term(),
      .applied_branch = group->history().BranchAt(group->history().last())};
}

// A reader needs only the places of entries that are not for the machine.
raft::Entry ForReader(const raft::Entry& entry) {
  if (entry.type == raft::EntryType::kNormal && !standby::CopyLog::IsRecord(entry) &&
      !Group::IsBecomeCopy(entry))
    return entry;
  return {.id = entry.id, .time = entry.time, .payload = {}};
}

// For a live entry that the queue has lost; see standby::IsStandIn().
raft::Entry StandInFor(const raft::Entry& lost) {
  return {.id = lost.id, .time = lost.time, .payload = replication::QueueReplica::StandIn()};
}

}  // namespace

struct FlowSource::CatchUp {
  NodeId asker;
  standby::Read request;
  bool restarts = false;
  std::shared_ptr<Image> image;
  Index read_through;
  standby::History history{};  // Empty unless the reader wants branches.
  uint64_t backlog_bytes = 0;
  std::vector<raft::Entry> entries{};
  size_t bytes = 0;
  size_t reads = 0;
  bool is_consumed = false;
};

void FlowSource::OnApplied(const Group& group, Index previous, const raft::Entry& entry) {
  // A reader learns of a deletion from the catalog.
  if (group.group() < cluster::kFirstQueueGroup || group.IsRemoved() ||
      group.durability() != replication::Durability::kOnDisk)
    return;
  const bool is_copy = IsCopy(group.kind());
  if (is_copy && !watch_->has_read_copies) return;
  // The reader of a copy's log applies its records.
  const raft::Entry kept =
      is_copy && entry.type == raft::EntryType::kNormal ? entry : ForReader(entry);
  watch_->recent.AdvanceTo(
      platform_.recent_total->fetch_add(raft::AccountedBytes(kept), std::memory_order_relaxed));
  // Only a snapshot leads from the log of a queue to that of a copy, or back.
  const bool changes_kind =
      Group::IsBecomeCopy(entry) || (!IsCopy(group.kind()) && standby::CopyLog::IsRecord(entry));
  watch_->recent.Add(group.group(), changes_kind ? entry.id.index : previous, kept);
}

void FlowSource::Tick() {
  if (watch_ == nullptr) return;
  watch_->recent.AdvanceTo(*platform_.recent_total);
  const base::MonotonicTime now = platform_.shard->Now();
  std::erase_if(watch_->images,
                [now](const auto& each) { return now - each.second->used_at > kKeepImage; });
  if (now - watch_->polled_at > kReadersAreAwayAfter) watch_->recent.PauseIfOutrun();
  if (now - watch_->polled_at <= kWatchWithoutPolls) return;
  platform_.shard->SetWatcher(nullptr);
  watch_.reset();
}

// ---- Notes

void FlowSource::Send(NodeId to, ShardNo shard, standby::Note note) {
  if (to != platform_.shard->self()) {
    base::BytesChain bytes(base::Bytes::Copy(kNotePrefix));
    bytes.Append(standby::Encode(note));
    platform_.shard->SendNote(to, shard, std::move(bytes));
    return;
  }
  platform_.node->Post(shard, [this, to, shard, note = std::move(note)](Shard&) mutable {
    platform_.source_of(shard)->On(to, std::move(note));
  });
}

bool FlowSource::TakeNote(NodeId from, const base::Bytes& note) {
  if (!note.view().starts_with(kNotePrefix)) return false;
  auto decoded = standby::Decode<standby::Note>(note.Slice(kNotePrefix.size()));
  if (decoded.ok()) On(from, *std::move(decoded));
  return true;
}

void FlowSource::On(NodeId from, standby::Note note) {
  if (auto* const poll = std::get_if<standby::Poll>(&note)) return OnPoll(from, std::move(*poll));
  const auto* const read = std::get_if<standby::Read>(&note);
  if (read == nullptr) return platform_.on_answer(from, std::move(note));
  const ShardNo home = platform_.node->ShardOfGroup(read->queue);
  if (home == platform_.shard->shard()) return OnRead(from, *read);
  platform_.node->Post(home, [this, from, home, read = *read](Shard&) {
    platform_.source_of(home)->OnRead(from, read);
  });
}

// ---- Polls

// The last shard that reports sends the answer.
void FlowSource::OnPoll(NodeId from, standby::Poll poll) {
  struct Gathering {
    standby::Poll poll;
    std::vector<standby::ShardReport> reports;
    std::atomic<ShardNo> left;
  };
  const ShardNo shards = platform_.node->shards();
  const auto all = std::make_shared<Gathering>();
  all->poll = std::move(poll);
  all->reports.resize(shards);
  all->left = shards;
  for (ShardNo shard = 0; shard < shards; ++shard) {
    platform_.node->Post(shard, [this, from, shard, all](Shard&) {
      FlowSource& source = *platform_.source_of(shard);
      all->reports[shard] = source.Report(all->poll);
      if (--all->left > 0) return;
      source.Send(from, all->poll.reply_to.shard,
                  standby::PollAnswer{all->poll.reply_to, std::move(all->reports)});
    });
  }
}

standby::ShardReport FlowSource::Report(const standby::Poll& poll) {
  Shard& shard = *platform_.shard;
  if (watch_ == nullptr) {
    watch_ = std::make_unique<Watch>(
        Watch{.polled_at = {}, .recent = standby::RecentEntries(platform_.recent_bytes_max)});
    shard.SetWatcher(this);
  }
  watch_->polled_at = shard.Now();
  watch_->recent.AdvanceTo(*platform_.recent_total);
  watch_->recent.OnPoll();
  UpdateKnown();
  standby::Cursor cursor;
  if (shard.shard() < poll.cursors.size()) cursor = poll.cursors[shard.shard()];
  const bool is_whole = cursor.table != watch_->table;
  if (is_whole) cursor = {};
  if (poll.news) TakeNews(*poll.news, cursor.mark);
  if (poll.news && poll.news->covered) TakeCoverage(*poll.news->covered, !is_whole);
  HeldConfirms& confirms = platform_.handles->confirms();
  standby::ShardReport report{.cursor = {watch_->table, watch_->version, confirms.TakeMark()},
                              .is_whole = is_whole,
                              .holds_confirms = !confirms.empty(),
                              .serves_clients = platform_.serves_clients()};
  report.is_quiet = !report.serves_clients && confirms.empty() && platform_.handles->AreQuiet();
  for (auto at = watch_->by_version.upper_bound(cursor.version); at != watch_->by_version.end();
       ++at) {
    std::optional<standby::ReplicaState> state = watch_->known.at(at->second).state;
    if (state && !poll.wants_branches) state->applied_branch = {};
    report.replicas.push_back({at->second, std::move(state)});
  }
  if (!poll.wants_digests) return report;
  shard.ForEachGroup([&report](const Group& group) {
    if (group.group() < cluster::kFirstQueueGroup || !Leads(group) || IsCopy(group.kind())) return;
    report.digests.push_back(
        {group.group(), group.last_applied().id.index, group.machine()->Digest()});
  });
  return report;
}

void FlowSource::TakeNews(const standby::StandbyNews& news, uint64_t mark) {
  if (!news.cut) return;
  platform_.handles->confirms().Release(mark, news.cut->incomplete);
  lag_.AddCut(news.cut->time, news.cut->incomplete);
  lag_.SetClock(news.cut->time + news.cut_age_us, platform_.shard->Now());
  if (news_ && news_->cut.time > news.cut->time) return;
  const absl::Duration age = std::min(absl::Microseconds(news.cut_age_us), absl::Hours(24));
  news_ = {*news.cut, platform_.shard->Now() + -age, news.bytes_behind};
}

// A mark that this poll takes does not count yet: the poll may have arrived after later ones began.
void FlowSource::TakeCoverage(const standby::CoverageNews& news, bool has_own_marks) {
  lag_.Add(news.coverage);
  lag_.SetClock(news.polled_at, platform_.shard->Now());
  HeldConfirms& confirms = platform_.handles->confirms();
  if (confirms.empty()) return marks_.clear();
  if (marks_.size() >= kCoverageMarksMax) {
    bool drops = true;  // The first one stays, for the queue that is furthest behind.
    std::erase_if(marks_, [&drops](const auto&) { return drops = !drops; });
  }
  const ShardNo shard = platform_.shard->shard();
  if (has_own_marks && shard < news.marks.size())
    marks_[{news.gateway, news.polled_at}] = news.marks[shard];
  confirms.ReleaseEach([&](GroupId queue) -> uint64_t {
    auto found = marks_.upper_bound({news.gateway, news.coverage.TimeOf(queue)});
    if (found == marks_.begin()) return 0;
    --found;
    return found->first.first == news.gateway ? found->second : 0;
  });
}

void FlowSource::UpdateKnown() {
  Watch& watch = *watch_;
  if (watch.table == 0 || watch.known.size() > platform_.shard->groups() + kDeletedGroupsMax) {
    watch.table = platform_.random() | 1;
    watch.known.clear();
    watch.by_version.clear();
    platform_.shard->ForEachGroup([&](const Group& group) { watch.changed.insert(group.group()); });
  }
  std::vector<GroupId> changed(watch.changed.begin(), watch.changed.end());
  watch.changed.clear();
  std::ranges::sort(changed);  // So that runs of the simulator are reproducible.
  for (const GroupId id : changed) {
    const auto found = watch.known.find(id);
    const Known before = found == watch.known.end() ? Known() : found->second;
    std::optional<standby::ReplicaState> state = StateOf(platform_.shard->Find(id), before.state);
    if (state == before.state) continue;
    watch.by_version.erase(before.version);
    watch.by_version.emplace(++watch.version, id);
    watch.known[id] = {std::move(state), watch.version};
  }
}

// ---- Reads

void FlowSource::OnRead(NodeId from, const standby::Read& read) {
  standby::ReadAnswer answer{.reply_to = read.reply_to};
  Group* const group = platform_.shard->Find(read.queue);
  if (watch_ == nullptr || group == nullptr || !Leads(*group) || group->IsRemoved() ||
      IsCopy(group->kind()) != read.is_of_copy)
    return Send(from, read.reply_to.shard, std::move(answer));
  watch_->has_read_copies = watch_->has_read_copies || read.is_of_copy;
  const auto [applied, term] = group->last_applied().id;
  const standby::History none;
  const standby::History& history = read.wants_branches ? group->history() : none;
  if (read.from.IsOfPredecessor()) answer.piece = ReadForPredecessor(*group, read.from);
  if (answer.piece) return Send(from, read.reply_to.shard, std::move(answer));
  const bool restarts = read.from.IsOfPredecessor() ||
                        standby::IsRewound({group->history(), term, group->TermAt(read.from.as_of)},
                                           read.from, platform_.bug);
  if (read.full_entries) {
    if (restarts || std::max(read.from.through, read.from.as_of) > applied)
      return Send(from, read.reply_to.shard, std::move(answer));
    return ReadForFullCopy(from, read, *group);
  }
  if (!restarts) answer.piece = watch_->recent.Read(read.queue, read.from, kPieceBytes);
  const bool is_at_end = !restarts && read.from.IsComplete() && read.from.through == applied;
  // A position from an earlier version gets its branch, even if the queue is idle.
  if (is_at_end && read.from.branch != history.BranchAt(applied))
    answer.piece = {.queue = read.queue, .from = read.from, .to = {applied, applied, term}};
  if (answer.piece) {
    const Index to = answer.piece->to.through;
    if (to == applied &&
        to.value() / kEntriesPerDigest != read.from.through.value() / kEntriesPerDigest)
      answer.piece->digest = group->machine()->Digest();
    standby::AddBranch(history, &*answer.piece);
    answer.bytes_behind = watch_->recent.BytesAfter(read.queue, to);
  }
  if (answer.piece || is_at_end || (!restarts && read.from.through > applied))
    return Send(from, read.reply_to.shard, std::move(answer));
  const standby::Position position = restarts ? standby::Position() : read.from;
  const QueueMachineType* const type =
      position == standby::Position() ? FindTypeOf(*group) : nullptr;
  ReadMore(std::make_unique<CatchUp>(CatchUp{
      .asker = from,
      .request = {read.reply_to, read.queue, position},
      .restarts = restarts,
      .image = ImageFor(*group, position),
      .read_through = position.through,
      .history = history,
      .backlog_bytes = type == nullptr ? 0 : type->counts(*group->machine()).total_bytes()}));
}

// Returns nullopt if this log has lost the take-over, or if this replica has forgotten its map.
std::optional<standby::Piece> FlowSource::ReadForPredecessor(Group& group, standby::Position from) {
  if (from.branch.IsNone() || group.history().BranchAt(from.as_of) != from.branch)
    return std::nullopt;
  const auto taken = standby::Decode<standby::IndexMap>(group.LegacyAt(from.as_of));
  // Not the image of an earlier attempt: the reader asks again until messages have expired here.
  const std::shared_ptr<Image> image = ImageFor(group, standby::Position());
  std::optional<standby::Piece> piece =
      KeptPiece(image->replica, from, taken.value_or(standby::IndexMap()));
  if (piece) standby::AddBranch(group.history(), &*piece);
  return piece;
}

std::shared_ptr<FlowSource::Image> FlowSource::ImageFor(Group& group, standby::Position from) {
  std::shared_ptr<Image>& image = watch_->images[group.group()];
  const bool continues = image != nullptr && !from.IsComplete() && from.as_of != Index() &&
                         image->replica.applied >= from.as_of;
  if (!continues) {
    replication::StateMachine::Image taken = group.machine()->TakeImage();
    const raft::EntryId last = group.last_applied().id;
    image = std::make_shared<Image>(
        Image{{group.group(), last.index, std::move(taken.live),
               [state = std::move(taken.state)] { return state; }, last.term}});
  }
  image->used_at = platform_.shard->Now();
  return image;
}

// Only a snapshot frees the consumed messages of a copy that lacks later entries. It may bring one
// piece of contents, if it frees at least twice as many entries.
void FlowSource::ReadForFullCopy(NodeId from, const standby::Read& read, Group& group) {
  auto work = std::make_unique<CatchUp>(CatchUp{.asker = from,
                                                .request = read,
                                                .image = ImageFor(group, standby::Position()),
                                                .read_through = read.from.through});
  if (read.wants_branches) work->history = group.history();
  watch_->images.erase(read.queue);
  const base::IntervalSet& live = work->image->replica.live;
  const uint64_t needed = live.Rank(read.from.through.value() + 1);
  const uint64_t freed = *read.full_entries - std::min(needed, *read.full_entries);
  work->is_consumed = needed == 0 && freed > 0;
  if (live.size() - needed > freed / 2) return Finish(*work);
  ReadMore(std::move(work));
}

void FlowSource::ReadMore(std::unique_ptr<CatchUp> work) {
  const base::IntervalSet& live = work->image->replica.live;
  const auto next = live.NextRun(work->read_through.value() + 1);
  Group* const group = platform_.shard->Find(work->request.queue);
  if (!next || group == nullptr || work->bytes >= kPieceBytes || ++work->reads > kReadsPerPiece)
    return Finish(*work);
  const size_t bytes_max = kPieceBytes - work->bytes;
  auto on_read = [this, is_of_queue = group->kind() == replication::GroupKind::kQueue,
                  work = std::move(work)](absl::StatusOr<std::vector<raft::Entry>> read) mutable {
    if (!read.ok() || read->empty()) {  // It was consumed meanwhile, so the image is too old.
      if (watch_ != nullptr) watch_->images.erase(work->request.queue);
      return Finish(*work);
    }
    for (const raft::Entry& entry : *read) {
      if (!work->image->replica.live.Contains(entry.id.index.value())) continue;
      work->entries.push_back(is_of_queue && entry.payload.empty() ? StandInFor(entry)
                                                                   : ForReader(entry));
      work->bytes += raft::AccountedBytes(entry);
    }
    work->read_through = read->back().id.index;
    ReadMore(std::move(work));
  };
  group->ReadRange(Index(next->first), Index(*live.Last()), bytes_max, std::move(on_read));
}

void FlowSource::Finish(CatchUp& work) {
  const standby::ReplicaImage& replica = work.image->replica;
  const size_t bytes_each = work.bytes / std::max<size_t>(work.entries.size(), 1);
  standby::ReadAnswer answer{
      .reply_to = work.request.reply_to,
      .piece = CatchUpPiece(replica, work.request.from, std::move(work.entries), platform_.bug)};
  if (work.request.full_entries && answer.piece && !answer.piece->to.IsComplete())
    answer.piece.reset();
  answer.is_consumed = work.is_consumed && !answer.piece;
  if (answer.piece) {
    answer.piece->restarts = work.restarts;
    standby::AddBranch(work.history, &*answer.piece);
    if (!answer.piece->history.empty()) answer.piece->backlog_bytes = work.backlog_bytes;
    const uint64_t sent = replica.live.Rank(answer.piece->to.through.value() + 1);
    answer.bytes_behind = bytes_each * (replica.live.size() - sent);
    if (answer.piece->to.IsComplete() && watch_ != nullptr) watch_->images.erase(replica.queue);
  }
  Send(work.asker, work.request.reply_to.shard, std::move(answer));
}

}  // namespace warren::broker
