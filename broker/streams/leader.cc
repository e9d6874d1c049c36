#include "broker/streams/leader.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/container/btree_map.h"

#include "base/crc32c.h"
#include "base/planted_bug.h"
#include "formats/stream/chunk_builder.h"

namespace warren::broker::streams {
namespace {

// The consumers of a node that is unreachable for this long are removed. The node's lease has ended
// before it is suspected; the delay only avoids handovers after short interruptions.
constexpr queue::Span kExpelAfter = 5 * queue::kSecond;
constexpr queue::Span kHousekeepingRetry = 20 * queue::kMillisecond;
// The times of chunks may differ from the cluster's wall clock by this much.
constexpr int64_t kChunkTimeErrorMaxMs = 500;

// The checksum of the data was computed on the publisher's node.
bool IsValid(const AppendCall& call, bool is_local) {
  const Content& content = call.content;
  const auto is_valid_run = [&](const AppendCall::Named& run) {
    return run.first + run.ids.size() <= content.entries;
  };
  const auto is_valid_stamp = [&](const AppendCall::Stamped& each) {
    return each.entry < content.entries && each.stamp.producer.size() <= queue::kProducerIdBytesMax;
  };
  const stream::ChunkHeader header = {.entries = content.entries,
                                      .records = content.records,
                                      .crc = content.crc,
                                      .data_bytes = static_cast<uint32_t>(content.data.size())};
  return std::ranges::all_of(call.named, is_valid_run) &&
         std::ranges::all_of(call.stamped, is_valid_stamp) &&
         (is_local || stream::IsIntact(header, content.data.view()));
}

// The filter stays as it is: it may match too much.
Content Without(const std::vector<bool>& is_dropped, const Content& content) {
  stream::ChunkBuilder builder({.data_bytes_max = UINT32_MAX});
  stream::EntryReader reader(content.data.view());
  for (const bool drops : is_dropped) {
    const std::optional<stream::Entry> entry = reader.Next();
    if (entry && !drops) builder.Add(*entry);
  }
  if (builder.empty()) return {};
  stream::BuiltChunk built = builder.Finish();
  return {built.header.entries, built.header.records, built.header.crc, content.filter,
          std::move(built.data)};
}

uint32_t VersionFor(uint32_t protocol) {
  if (protocol >= replication::kProtocolEras) return kFourthVersion;
  return protocol >= replication::kProtocolMirroredQueues ? kThirdVersion : kSecondVersion;
}

}  // namespace

Leader::Leader(replication::GroupHandle* group, const Machine* machine, const DroppedFn* on_dropped,
               PlantedBug bug)
    : group_(group),
      machine_(*machine),
      on_dropped_(*on_dropped),
      bug_(bug),
      since_(group->Clock()),
      version_(machine->version()),
      next_(machine->segments().end().offset) {
  if (base::IsPlanted<PlantedBug::kStreamOffsetsReused>(bug_)) {
    next_ = machine->segments().last_chunk().offset;
  }
  if (base::IsPlanted<PlantedBug::kStreamRetryStoredTwice>(bug_)) {
    duplicates_ = std::make_unique<Duplicates>();
  }
}

// ---- Batches ------------------------------------------------------------------------------------

void Leader::Append(const Asker& asker, AppendCall call) {
  const auto ask_again = [&](const char* why) {
    asker.Refuse(group_, absl::StatusCode::kResourceExhausted, why);
  };
  if (duplicates_ == nullptr) {
    if (!IsIdle()) return ask_again("earlier entries are pending");
    duplicates_ = std::make_unique<Duplicates>(machine_.duplicates());
  }
  const BatchNumber last = duplicates_->LastBatch(call.writer);
  if (call.number <= last) {
    const bool is_unknown = call.number <= duplicates_->LastBatchWithRefusals(call.writer);
    return AnswerInOrder({proposed_, asker, AnswerOf(AppendResult{.is_unknown = is_unknown})});
  }
  if (call.previous > last) return ask_again("an earlier batch is missing");
  if (call.content.entries > 0 && !group_->TakesMessages()) return ask_again("the disk is full");
  if (!IsValid(call, asker.node == group_->self())) return ask_again("the batch is damaged");
  // The sender of positions has learnt the cluster's version, possibly before this node.
  const bool may_upgrade =
      !call.positions.empty() || group_->protocol() >= replication::kProtocolUpgradingMachines;
  if (may_upgrade && !Upgrade()) return ask_again("the leader is busy");
  if (call.content.entries > 0 && !SetClockFor(call)) return ask_again("the leader is busy");

  AppendResult result;
  uint64_t old_ids = 0;
  Record record = RemoveDuplicates(std::move(call), &result, &old_ids);
  auto& batch = std::get<Appended>(record.change);
  batch.node = asker.node;
  if (!Propose(record, &asker)) return duplicates_.reset();
  duplicates_->Note(batch);
  if (old_ids > 0) on_dropped_(old_ids);
  const bool is_early = base::IsPlanted<PlantedBug::kStreamConfirmedEarly>(bug_);
  AnswerInOrder({is_early ? raft::Index() : proposed_, asker, AnswerOf(result)});
}

// Proposes a ClockSetting if the next chunk needs one. Returns false if the chunk must wait.
bool Leader::SetClockFor(const AppendCall& call) {
  const std::optional<replication::GroupHandle::Times> now = group_->ReadTimes();
  if (!now) return true;
  const stream::Timestamp wall = {absl::ToUnixMillis(now->wall)};
  const ClockSetting setting = {.logged = TimestampOf(now->log),
                                .shown = std::min(call.time.value_or(wall), wall),
                                .is_slow = now->is_slow};
  const int64_t error = clock_setting_.ShownAt(setting.logged).ms - setting.shown.ms;
  // Batches with the same given time share a setting, because their number is limited.
  if (call.time ? clock_setting_.shown == setting.shown : std::abs(error) <= kChunkTimeErrorMaxMs)
    return true;
  if (group_->protocol() < replication::kProtocolUpgradingMachines) {
    // A version without streams means that the node has not read the version from the catalog yet.
    return group_->protocol() >= replication::kProtocolStreams;
  }
  if (!Propose({.head = {.offset = next_}, .change = setting}, nullptr)) return false;
  clock_setting_ = setting;
  return true;
}

// A batch of duplicates still becomes an entry, so it is confirmed after the originals.
Record Leader::RemoveDuplicates(AppendCall call, AppendResult* result, uint64_t* old_ids) {
  Appended batch = {.writer = call.writer,
                    .node = {},
                    .incarnation = call.incarnation,
                    .number = call.number,
                    .offsets = std::move(call.offsets),
                    .attendance = std::move(call.attendance),
                    .positions = std::move(call.positions)};
  std::vector<bool> is_dropped;
  const auto drop = [&](size_t entry) {
    is_dropped.resize(call.content.entries);
    is_dropped[entry] = true;
  };

  absl::btree_map<std::string_view, std::optional<uint64_t>> last_ids;
  for (const AppendCall::Named& run : call.named) {
    std::optional<uint64_t>& last =
        last_ids.try_emplace(run.reference, duplicates_->LastId(run.reference)).first->second;
    for (size_t i = 0; i < run.ids.size(); ++i) {
      if (last && run.ids[i] <= *last) {
        drop(run.first + i);
        ++*old_ids;
      } else {
        last = run.ids[i];
      }
    }
  }
  for (const auto& [reference, last] : last_ids) {
    if (last) batch.publishers.push_back({std::string(reference), *last});
  }

  admitted_at_ = std::max({admitted_at_, machine_.now(), group_->Clock()});
  for (AppendCall::Stamped& each : call.stamped) {
    const queue::ProducerVerdict verdict =
        duplicates_->Admit(each.stamp, admitted_at_, machine_.config().producers);
    if (verdict != queue::ProducerVerdict()) drop(each.entry);
    if (verdict.refusal != queue::Refusal::kNone) {
      result->refused.push_back({.slot = each.entry, .reason = verdict.refusal});
    }
    batch.stamps.push_back(std::move(each.stamp));
  }
  batch.has_refusals = !result->refused.empty();
  if (!is_dropped.empty()) call.content = Without(is_dropped, call.content);
  const bool has_era = version_ >= kFourthVersion && call.content.entries > 0;
  return {.head = {.offset = next_,
                   .content = std::move(call.content),
                   .era = queue::Era(has_era ? group_->nonce() : 0)},
          .change = std::move(batch)};
}

// Waits for the first batch, so that an idle stream writes nothing.
bool Leader::Upgrade() {
  const uint32_t wanted = VersionFor(group_->protocol());
  if (version_ >= wanted) return true;
  const Record record = {.head = {.offset = next_}, .change = queue::Upgrade{wanted}};
  if (!Propose(record, nullptr)) return false;
  version_ = wanted;
  if (duplicates_ != nullptr) duplicates_->Upgrade(wanted);
  return true;
}

// Refuses the request of `asker`, if any, when it fails.
bool Leader::Propose(const Record& record, const Asker* asker) {
  replication::SealedPayload payload = {.bytes = Encode(record)};
  payload.crc = base::Crc32c(payload.bytes.view());
  if (asker != nullptr) payload = replication::WithTicket(asker->ticket, std::move(payload));
  const raft::StepResult result = group_->Propose({&payload, 1});
  if (result.outcome == raft::Outcome::kDone) {
    proposed_ = result.first.index;
    next_ = next_ + record.head.content.records;
    return true;
  }
  if (asker == nullptr) return false;
  if (result.outcome == raft::Outcome::kTooLarge) {
    asker->Refuse(group_, absl::StatusCode::kInvalidArgument, "the batch is too large");
  } else {
    asker->Refuse(group_, absl::StatusCode::kResourceExhausted, "the leader is busy");
  }
  return false;
}

// ---- Other requests -----------------------------------------------------------------------------

void Leader::Execute(const Asker& asker, Change change) {
  if (!Propose({.head = {.offset = next_}, .change = std::move(change)}, &asker)) return;
  AnswerInOrder({proposed_, asker, replication::Counted()});
}

// A publisher that reconnects must learn of the entries that it sent before, even if they are not
// committed yet. Otherwise it would use their ids for other messages.
void Leader::FindTracked(const Asker& asker, TrackedCall call) {
  AnswerInOrder({proposed_, asker, std::move(call)});
}

bool Leader::ProposeLoss(const Change& change) {
  return Upgrade() && Propose({.head = {.offset = next_}, .change = change}, nullptr);
}

void Leader::Watch(const Asker& asker, const WatchCall& call) {
  const ConsumerGroups& groups = machine_.groups();
  if (call.version != groups.version()) {
    return asker.Answer(group_, AnswerOf(groups.RolesOf(call.writer)), group_->self());
  }
  watched_version_ = call.version;
  watchers_[call.writer] = asker;
}

void Leader::AnswerInOrder(Pending pending) {
  const bool is_applied =
      pending.index == raft::Index() || pending.index < machine_.segments().end().index;
  is_applied ? Answer(std::move(pending)) : pending_.PushBack(std::move(pending));
}

void Leader::Answer(Pending pending) {
  if (const auto* const call = std::get_if<TrackedCall>(&pending.answer)) {
    pending.answer = AnswerOf(TrackedResult{machine_.FindTracked(*call)});
  }
  pending.asker.Answer(group_, std::get<replication::Answer>(std::move(pending.answer)),
                       group_->self());
}

void Leader::OnApplied(raft::Index index) {
  while (!pending_.empty() && pending_.front().index <= index) {
    Answer(std::move(pending_.front()));
    pending_.PopFront();
  }
  if (watched_version_ == machine_.groups().version()) return;
  for (const auto& [writer, asker] : std::exchange(watchers_, {})) {
    asker.Answer(group_, AnswerOf(machine_.groups().RolesOf(writer)), group_->self());
  }
}

void Leader::Stop(NodeId leader) {
  const auto refuse = [&](const Asker& asker) {
    asker.Refuse(group_, absl::StatusCode::kUnavailable, "is not the leader any more", leader);
  };
  for (const Pending& each : pending_) refuse(each.asker);
  for (const auto& [writer, asker] : watchers_) refuse(asker);
}

// ---- Retention by age, and consumers of lost nodes ----------------------------------------------

void Leader::OnNode(NodeId node, replication::NodeNews news, Incarnation incarnation) {
  Node& known = nodes_[node];
  known.incarnation = std::max(known.incarnation, incarnation);
  if (news == replication::NodeNews::kTrusted) known.suspected_since.reset();
  if (news == replication::NodeNews::kSuspected && !known.suspected_since) {
    known.suspected_since = group_->Clock();
  }
}

// Returns when the consumers of the shard are removed; the largest time for never.
raft::LogTime Leader::ExpulsionOf(const Attendant& attendant) const {
  const auto found = nodes_.find(attendant.node);
  if (found == nodes_.end()) return since_ + kExpelAfter;  // It has left the cluster.
  const Node& node = found->second;
  if (attendant.incarnation < node.incarnation) return since_;
  return node.suspected_since ? *node.suspected_since + kExpelAfter : raft::LogTime(UINT64_MAX);
}

std::optional<raft::LogTime> Leader::NextHousekeeping() const {
  constexpr raft::LogTime kNever(UINT64_MAX);
  raft::LogTime next = machine_.segments().NextDeadline(machine_.config()).value_or(kNever);
  for (const Attendant& each : machine_.groups().attendants()) {
    next = std::min(next, ExpulsionOf(each));
  }
  return next == kNever ? std::nullopt : std::optional(std::max(next, retry_at_));
}

std::optional<raft::LogTime> Leader::NextDeadline() const {
  const bool is_pending =
      housekeeping_ != raft::Index() && housekeeping_ >= machine_.segments().end().index;
  return is_pending ? std::nullopt : NextHousekeeping();
}

// Each entry runs retention, so an expulsion needs no Tick beside it.
void Leader::OnDeadline() {
  const raft::LogTime now = group_->Clock();
  if (const auto due = NextDeadline(); !due || now < *due) return;
  Record record = {.head = {.offset = next_}};
  for (const Attendant& each : machine_.groups().attendants()) {
    if (ExpulsionOf(each) <= now) record.change = Expelled{each.node, each.incarnation};
  }
  if (Propose(record, nullptr)) {
    housekeeping_ = proposed_;
  } else {
    retry_at_ = now + kHousekeepingRetry;
  }
}

}  // namespace warren::broker::streams
