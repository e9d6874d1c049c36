#include "broker/streams/subscriptions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/planted_bug.h"
#include "broker/streams/read_service.h"
#include "broker/streams/shared_chunk.h"
#include "raft/quorum.h"

namespace warren::broker::streams {
namespace {

// Reads begin small, so that a subscription starts quickly and an idle one needs little memory.
constexpr uint32_t kReadBytesMin = 64 << 10;
constexpr uint32_t kReadBytesMax = 1 << 20;
constexpr size_t kHeldBytesMax = size_t{32} << 20;  // Of one shard.
constexpr size_t kSharedBytesMin = 16 << 10;
// How long a call may wait at a replica before it is renewed.
constexpr absl::Duration kRenewAfter = absl::Seconds(30);
// A lost call is repeated less and less often until its timeout, which delays the next chunk.
constexpr std::chrono::minutes kReadTimeoutMax(8);
constexpr size_t kMembersMax = 1024;  // Of one shard. They are part of the stream's snapshots.
// A node stops reaching a leader before the leader suspects it. The leader then waits for longer
// than this many checks take: kExpelAfter in leader.cc.
constexpr uint32_t kChecksUntilCutOff = 2;

size_t MemoryOf(const StreamChunk& chunk) { return sizeof(chunk) + chunk.data.size(); }

// Returns a copy of the entries from the one with the message `from` on, as far as they fit.
std::optional<StreamChunk> PartOf(const StreamChunk& chunk, stream::Offset from, size_t bytes_max) {
  stream::ChunkHeader header;
  header.first_offset = chunk.header.first_offset;
  size_t skipped = 0;
  size_t bytes = 0;
  stream::EntryReader reader(chunk.data.view());
  while (const std::optional<stream::Entry> entry = reader.Next()) {
    if (header.first_offset + entry->records() <= from && bytes == 0) {
      header.first_offset = header.first_offset + entry->records();
      skipped += entry->EncodedSize();
      continue;
    }
    if (sizeof(StreamChunk) + bytes + entry->EncodedSize() > bytes_max) break;
    header.records += entry->records();
    bytes += entry->EncodedSize();
  }
  if (bytes == 0) return std::nullopt;
  return StreamChunk{header, base::Bytes::Copy(chunk.data.view().substr(skipped, bytes)),
                     chunk.era};
}

}  // namespace

// ---- One subscription ---------------------------------------------------------------------------

Subscription::Subscription(Subscriptions* owner, Listener* listener,
                           std::optional<ConsumerGroupName> group)
    : owner_(*owner),
      listener_(listener),
      id_(++owner->shard_.last_member),
      group_(std::move(group)),
      read_timeout_(absl::ToChronoNanoseconds(kRenewAfter), kReadTimeoutMax) {
  owner_.Add(this);
}

Subscription::~Subscription() {
  StopReading();
  owner_.Remove(this);
}

void Subscription::Start(const StreamSelection& selection) {
  StopReading();
  if (is_ended_) return;
  first_read_ = {.from = {},
                 .bytes_max = kReadBytesMin,
                 .filter_values = selection.filter_values,
                 .matches_unfiltered = selection.matches_unfiltered};
  owner_.writer_.CatchUp(start_.Guard([this, start = selection.start](CaughtUp) {
    locating_ = owner_.writer_.AskNow<LocateResult>(
        LocateCall{start}, start_.Guard([this, start](const absl::StatusOr<LocateResult>& found) {
          // The offset 0 stands for the first message.
          const auto* const offset = std::get_if<stream::Offset>(&start);
          if (offset != nullptr && found.ok()) CountMissed(*offset, found->message);
          OnLocated(found);
        }));
  }));
}

void Subscription::OnLocated(const absl::StatusOr<LocateResult>& found) {
  if (!found.ok())
    return EndWith(absl::IsNotFound(found.status()) ? End::kDeleted : End::kUnavailable);
  next_read_ = std::exchange(first_read_, {});
  next_read_->from = found->chunk.index;
  listener_->OnStarted(found->message);
}

// A stream without a leader has nothing to read for now.
// A stream without a leader is not empty, so the question is repeated.
void Subscription::FindEnd(base::Callback<void()> found) {
  using Located = absl::StatusOr<LocateResult>;
  const auto locate = [this](stream::NamedOffset offset, auto then) {
    owner_.caller_.Ask<LocateResult>(LocateCall{offset}, owner_.caller_.leaderless_max(),
                                     finding_end_.Guard(std::move(then)));
  };
  auto find_next = [this, locate, found = std::move(found)](const Located& last) mutable {
    locate(stream::NamedOffset::kNext,
           [this, last, then = std::move(found)](const Located& next) mutable {
             if (absl::IsUnavailable(last.status()) || absl::IsUnavailable(next.status()))
               return FindEnd(std::move(then));
             const bool has_chunks = last.ok() && next.ok() && last->message < next->message;
             end_ = has_chunks ? last->chunk.index + 1 : raft::Index();
             then();
           });
  };
  owner_.writer_.CatchUp(
      finding_end_.Guard([locate, then = std::move(find_next)](CaughtUp) mutable {
        locate(stream::NamedOffset::kLast, std::move(then));
      }));
}

void Subscription::Stop() {
  StopReading();
  if (turn_ <= released_) return;
  released_ = turn_;
  owner_.writer_.OnAttendanceChanged();
}

void Subscription::StopReading() {
  start_.End();
  KeepOnly(0);
  owner_.caller_.GiveUp(std::exchange(locating_, {}));
  owner_.caller_.GiveUp(std::exchange(reading_, {}));
  next_read_.reset();
  awaits_turn_ = false;
  unread_ = {};
}

const StreamChunk* Subscription::Peek(stream::Offset wanted) {
  wanted_ = wanted;
  if (!chunks_.empty()) return &chunks_.front().chunk;
  Read();
  return nullptr;
}

std::optional<StreamChunk> Subscription::Next() {
  std::optional<StreamChunk> chunk;
  if (!chunks_.empty()) {
    chunk = PopFront().chunk;
    if (next_read_->filter_values.empty()) CountMissed(unread_, chunk->header.first_offset);
    unread_ = chunk->header.next_offset();
  }
  Read();
  return chunk;
}

void Subscription::CountMissed(stream::Offset wanted, stream::Offset got) const {
  if (wanted == stream::Offset() || got <= wanted) return;
  const cluster::Queue& queue = *owner_.caller_.queue();
  owner_.shard_.losses->Record({queue.vhost, LossReason::kMissed, queue.name},
                               {.messages = got - wanted});
}

void Subscription::Hold(std::vector<StreamChunk> chunks) {
  ShardState& shard = owner_.shard_;
  const size_t held_before = chunks_.size();
  const stream::Offset end = chunks_.empty() ? unread_ : chunks_.back().chunk.header.next_offset();
  for (size_t i = 0; i < chunks.size(); ++i) {
    if (chunks[i].header.next_offset() <= end) continue;
    Held held = {std::move(chunks[i]), next_read_->from + i};
    if (held.chunk.data.size() >= kSharedBytesMin) {
      held.shared = SharedChunk::Of(&shard, owner_.caller_.queue()->group, held.chunk);
      held.chunk.data = held.shared->data();
    }
    PushBack(std::move(held));
  }
  if (chunks_.size() == held_before) return;
  shard.holders.splice(shard.holders.end(), shard.holders, holder_);
  MakeRoom();
}

// The shares add up to half of the limit. The other half is for the latest reads.
void Subscription::MakeRoom() {
  ShardState& shard = owner_.shard_;
  const size_t share = kHeldBytesMax / 2 / shard.holders.size();
  while (shard.held_bytes > kHeldBytesMax && shard.holders.front() != this) {
    Subscription& oldest = *shard.holders.front();
    shard.holders.splice(shard.holders.end(), shard.holders, oldest.holder_);
    if (oldest.chunks_bytes_ <= share) continue;
    size_t cost = 0;
    for (const Held& held : oldest.chunks_) cost += held.Cost();
    if (cost > share) oldest.KeepOnly(share);
  }
}

// Copies the chunks that stay, because each of them would keep all data of its read in memory. The
// listener knows that there were chunks, so it will call Next() or Peek() again.
void Subscription::KeepOnly(size_t bytes_max) {
  if (chunks_.empty()) return;
  owner_.caller_.GiveUp(std::exchange(reading_, {}));
  next_read_->bytes_max = static_cast<uint32_t>(std::clamp<size_t>(bytes_max, 1, kReadBytesMin));
  std::vector<Held> kept;
  for (size_t room = bytes_max; !chunks_.empty();) {
    Held held = PopFront();
    if (held.Cost() > room) {
      next_read_->from = held.read_from;
      // Finding the part takes a step for each entry. Without one, the chunk is read again.
      VhostTurns& turns = owner_.shard_.delivering;
      const std::string& vhost = owner_.caller_.queue()->vhost;
      if (!wanted_ || room <= sizeof(StreamChunk) || turns.MustWait(vhost)) break;
      turns.Count(vhost, std::max<uint64_t>(held.chunk.header.entries, held.chunk.header.records));
      std::optional<StreamChunk> part = PartOf(held.chunk, *wanted_, room);
      if (!part) break;
      if (kept.empty()) {  // The listener has had the messages before the part.
        if (next_read_->filter_values.empty()) CountMissed(unread_, held.chunk.header.first_offset);
        unread_ = part->header.first_offset;
      }
      kept.push_back({*std::move(part), held.read_from});
      break;
    }
    room -= held.Cost();
    if (held.shared.use_count() <= 1) {
      held.shared = nullptr;
      held.chunk.data = base::Bytes::Copy(held.chunk.data.view());
    }
    kept.push_back(std::move(held));
  }
  while (!chunks_.empty()) PopFront();
  chunks_ = {};
  for (Held& held : kept) PushBack(std::move(held));
}

size_t Subscription::Held::Cost() const {
  return MemoryOf(chunk) / std::max<size_t>(static_cast<size_t>(shared.use_count()), 1);
}

void Subscription::PushBack(Held held) {
  ShardState& shard = owner_.shard_;
  if (chunks_.empty()) holder_ = shard.holders.insert(shard.holders.end(), this);
  chunks_bytes_ += MemoryOf(held.chunk);
  if (held.shared == nullptr) shard.held_bytes += MemoryOf(held.chunk);
  chunks_.PushBack(std::move(held));
}

Subscription::Held Subscription::PopFront() {
  ShardState& shard = owner_.shard_;
  Held held = std::move(chunks_.front());
  chunks_.PopFront();
  chunks_bytes_ -= MemoryOf(held.chunk);
  if (held.shared == nullptr) shard.held_bytes -= MemoryOf(held.chunk);
  if (chunks_.empty()) shard.holders.erase(holder_);
  return held;
}

// A filter that matches nothing reads the whole stream without any credit.
bool Subscription::HasTurnToFilter() {
  constexpr uint64_t kStepsPerValue = 10;  // Each read encodes and hashes it.
  VhostTurns& turns = owner_.shard_.delivering;
  const std::string& vhost = owner_.caller_.queue()->vhost;
  if (!turns.MustWait(vhost)) {
    turns.Count(vhost, kFilterStepsMax + kStepsPerValue * next_read_->filter_values.size());
    return true;
  }
  if (std::exchange(awaits_turn_, true)) return false;
  turns.Wait(vhost, start_.Guard([this] {
    awaits_turn_ = false;
    Read();
  }));
  return false;
}

void Subscription::Read() {
  if (!next_read_ || !reading_.IsNone() || chunks_bytes_ > next_read_->bytes_max) return;
  if (!next_read_->filter_values.empty() && !HasTurnToFilter()) return;
  const absl::Duration timeout =
      absl::FromChrono(read_timeout_.limit()) * owner_.caller_.context().shard->timeout_factor();
  reading_ = owner_.caller_.Ask<ReadResult>(
      *next_read_, timeout,
      start_.Guard([this](absl::StatusOr<ReadResult> result) { OnRead(std::move(result)); }));
}

void Subscription::OnRead(absl::StatusOr<ReadResult> result) {
  reading_ = {};
  if (absl::IsUnavailable(result.status())) {  // Usually there was no new chunk.
    next_read_->bytes_max = kReadBytesMin;
    read_timeout_.OnTimeout();
    return Read();
  }
  if (!result.ok()) {
    return EndWith(absl::IsNotFound(result.status()) ? End::kDeleted : End::kUnavailable);
  }
  read_timeout_.Reset();  // The duration of a read that has waited for a chunk tells nothing.
  const bool was_empty = chunks_.empty();
  const bool is_behind =
      !result->chunks.empty() && result->chunks.back().header.first_offset < result->last_chunk;
  Hold(std::move(result->chunks));
  next_read_->from = result->next;
  next_read_->bytes_max = std::min(2 * next_read_->bytes_max, kReadBytesMax);
  last_chunk_ = std::max(last_chunk_, result->last_chunk);
  const bool has_new_chunks = was_empty && !chunks_.empty();
  // The log is read while the listener sends these chunks, unless it has not taken the last ones.
  if (chunks_.empty() || (was_empty && is_behind)) Read();
  if (has_new_chunks || IsAtEnd()) listener_->OnChunks();
}

void Subscription::OnRole(const WatchResult::Role* role) {
  if (role == nullptr && !is_active_) return;  // It has not been added yet.
  if (role != nullptr && role->role == GroupRole::kRefused) return EndWith(End::kRefused);
  const bool has_turn = role != nullptr && role->role != GroupRole::kWaiting &&
                        role->turn > std::max(released_, revoked_);
  const bool is_new = has_turn && std::exchange(turn_, role->turn) != role->turn;
  const bool is_active = has_turn && role->role == GroupRole::kActive;
  // A turn that ends before the listener has heard of it is given up at once.
  if (is_new && !is_active && is_active_ != true) Stop();
  if (std::exchange(is_active_, is_active) != is_active || (is_new && is_active)) {
    listener_->OnTurn(is_active);
  }
}

// The turn is given up as usual, when the listener calls Stop().
void Subscription::OnCutOff() {
  revoked_ = turn_;
  if (is_active_ != true) return;
  is_active_ = false;
  listener_->OnTurn(false);
}

void Subscription::EndWith(End why) {
  if (std::exchange(is_ended_, true)) return;
  StopReading();
  owner_.Remove(this);
  listener_->OnEnd(why);
}

// ---- All subscriptions --------------------------------------------------------------------------

void Subscriptions::Add(Subscription* subscription) {
  if (is_ended_) return EndLater(subscription, StreamSubscription::End::kDeleted);
  if (subscription->group_ && members_ == kMembersMax) {
    return EndLater(subscription, StreamSubscription::End::kRefused);
  }
  members_ += subscription->group_ ? 1 : 0;
  all_.emplace(subscription->id_, subscription);
  writer_.OnAttendanceChanged();
  Watch();
  if (!subscription->group_) return;
  writer_.CatchUp(subscription->lifetime_.Guard([this, subscription](CaughtUp result) {
    if (result == CaughtUp::kLeaderless) {
      EndLater(subscription, StreamSubscription::End::kUnavailable);
    }
  }));
}

void Subscriptions::Remove(Subscription* subscription) {
  if (all_.erase(subscription->id_) == 0) return;
  members_ -= subscription->group_ ? 1 : 0;
  writer_.OnAttendanceChanged();
  if (members_ == 0) failed_checks_ = 0;
  all_.empty() ? StopWatching() : Watch();
}

void Subscriptions::EndLater(Subscription* subscription, StreamSubscription::End why) {
  caller_.Defer(subscription->lifetime_.Guard([subscription, why] { subscription->EndWith(why); }));
}

void Subscriptions::End() {
  is_ended_ = true;
  for (const auto& [id, each] : all_) EndLater(each, StreamSubscription::End::kDeleted);
}

void Subscriptions::OnMoved() {
  for (const auto& [id, each] : all_) {
    if (each->reading_.IsNone()) continue;
    caller_.GiveUp(std::exchange(each->reading_, {}));
    each->Read();
  }
}

Attendance Subscriptions::GetAttendance() const {
  Attendance attendance = {.consumers = all_.size()};
  for (const auto& [id, each] : all_) {
    if (each->group_) attendance.members.push_back({id, *each->group_, each->released_});
  }
  return attendance;
}

// The local replica knows the voters. The catalog also names members that are still being added.
bool Subscriptions::ReachesMajority() const {
  if (base::IsPlanted<PlantedBug::kStreamCutOffMemberStays>(shard_.planted_bug)) return true;
  replication::Shard& shard = *caller_.context().shard;
  const replication::Connectivity& network = shard.connectivity();
  const auto is_reached = [&](NodeId node) {
    return node == shard.self() || network.reached.Contains(node) ||
           std::ranges::count(network.routes, node, &replication::Route::to) > 0;
  };
  const auto has_majority = [&](const auto& nodes) {
    const auto reached = std::count_if(nodes.begin(), nodes.end(), is_reached);
    return static_cast<size_t>(reached) >= raft::MajorityOf(nodes.size());
  };
  const replication::Group* const replica = shard.Find(caller_.queue()->group);
  if (replica != nullptr && replica->IsRunning() &&
      replica->core()->membership().IsVoter(shard.self())) {
    return has_majority(replica->core()->membership().voters);
  }
  return has_majority(caller_.queue()->members);
}

// A replaced leader on the same side of a partition still states the old roles. So the shard does
// not watch while it is cut off.
void Subscriptions::CheckReach() {
  if (members_ == 0 || ReachesMajority()) {
    failed_checks_ = 0;
    return Watch();
  }
  if (failed_checks_ == kChecksUntilCutOff || ++failed_checks_ < kChecksUntilCutOff) return;
  StopWatching();
  version_ = 0;
  std::vector<MemberId> ids;
  for (const auto& [id, each] : all_) ids.push_back(id);
  for (const MemberId id : ids) {  // A listener may destroy other subscriptions.
    if (const auto found = all_.find(id); found != all_.end()) found->second->OnCutOff();
  }
}

void Subscriptions::StopWatching() {
  watch_.End();
  caller_.GiveUp(watching_);
  is_watching_ = false;
}

// Waits for the latest attendance first, so that the answer shows whether the stream has it.
void Subscriptions::Watch() {
  if (all_.empty() || is_ended_ || failed_checks_ == kChecksUntilCutOff) return;
  if (std::exchange(is_watching_, true)) return;
  writer_.CatchUp(watch_.Guard([this](CaughtUp) {
    auto on_answer = [this](const absl::StatusOr<WatchResult>& result) {
      is_watching_ = false;
      if (result.ok()) OnWatched(*result);
      Watch();
    };
    watching_ = caller_.Ask<WatchResult>(WatchCall{shard_.writer, version_}, kRenewAfter,
                                         watch_.Guard(on_answer));
  }));
}

void Subscriptions::OnWatched(const WatchResult& result) {
  version_ = result.version;
  if (!result.is_attending) writer_.OnAttendanceChanged();
  absl::btree_map<MemberId, const WatchResult::Role*> roles;
  for (const auto& [id, each] : all_) {
    if (each->group_) roles.emplace(id, nullptr);
  }
  for (const WatchResult::Role& role : result.roles) roles[role.id] = &role;
  for (const auto& [id, role] : roles) {  // A listener may destroy other subscriptions.
    if (const auto found = all_.find(id); found != all_.end()) found->second->OnRole(role);
  }
}

}  // namespace warren::broker::streams
