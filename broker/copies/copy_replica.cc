#include "broker/copies/copy_replica.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "broker/streams/copied_stream.h"
#include "standby/copied_queue.h"

namespace warren::broker {
namespace {

using raft::Index;
using replication::GroupKind;

std::string EncodeImage(const standby::CopyImage& image) {
  return std::string(standby::Encode(image).Flatten().view());
}

}  // namespace

CopyReplica::CopyReplica(GroupKind kind, replication::Group* group, base::Logger logger,
                         standby::PlantedBug bug, std::function<uint64_t()> disk_room)
    : is_stream_(kind == GroupKind::kStreamCopy),
      group_(group),
      logger_(std::move(logger)),
      bug_(bug),
      disk_room_(std::move(disk_room)),
      machine_(NewMachine()),
      copy_(bug) {}

std::unique_ptr<standby::CopiedMachine> CopyReplica::NewMachine() const {
  if (is_stream_) return std::make_unique<streams::CopiedStream>();
  return std::make_unique<standby::CopiedQueue>(bug_);
}

std::string CopyReplica::InitialState(std::string machine) {
  return EncodeImage({.applied = Index(1), .machine = std::move(machine)});
}

bool CopyReplica::IsRecord(const raft::Entry& entry) {
  return !entry.payload.empty() && static_cast<uint8_t>(entry.payload.view().front()) >= kRecord;
}

queue::Counts CopyReplica::GetCounts() const {
  queue::Counts counts = machine_->GetCounts();
  counts.consumers = counts.sessions = 0;  // They are connected to the other site.
  counts.oldest_leased.reset();
  return counts;
}

// ---- Applying
// -------------------------------------------------------------------------------------

void CopyReplica::Apply(const raft::Entry& entry) {
  const Index index = entry.id.index;
  const auto tag = static_cast<uint8_t>(entry.payload.view().front());
  if (tag < kRemove) {
    return loose_.push_back({index, entry.time, entry.PayloadCrc(), entry.payload.size()});
  }
  absl::Status status;
  salvage_.reset();
  if (tag == kRemove) {
    group_->Removed();
  } else {
    if ((tag & kFirstPart) != 0) unfinished_record_.clear();
    unfinished_record_.append(entry.payload.view().substr(1));
    if ((tag & kLastPart) == 0) return;
    const auto record = standby::Decode<standby::CopyRecord>(
        base::Bytes::Adopt(std::exchange(unfinished_record_, {})));
    status = record.ok() ? Execute(*record, index) : record.status();
  }
  if (!proposed_ || proposed_->index != index) return;
  Answer(*proposed_, status);
  proposed_.reset();
  reusable_ = loose_;
}

bool CopyReplica::HasStored(const standby::CopyCall& call) const {
  return call.pieces.empty() || call.pieces.back().piece.to == copy_.position();
}

absl::Status CopyReplica::Check(const standby::CopyCall& call) const {
  const bool only_asks = call.generation == standby::Generation() && call.pieces.empty();
  if (call.generation < copy_.generation() && !only_asks && !call.take_over)
    return absl::FailedPreconditionError("another node follows the active site now");
  if (HasStored(call)) return absl::OkStatus();
  standby::Position position = copy_.position();
  for (const auto& [round, piece] : call.pieces) {
    // Not for a late repetition of the call.
    if (piece.restarts &&
        std::pair(piece.to.term, piece.to.as_of) > std::pair(position.term, position.as_of))
      position = {};
    if (piece.from != position || round.generation != call.generation) {
      return absl::FailedPreconditionError(
          absl::StrCat("it has the entries up to ", position.through.value(),
                       ", but the next ones follow entry ", piece.from.through.value()));
    }
    position = piece.to;
  }
  return absl::OkStatus();
}

absl::Status CopyReplica::Execute(const standby::CopyRecord& record, Index index) {
  const standby::CopyCall& call = record.call;
  WARREN_RETURN_IF_ERROR(Check(call));
  copy_.Open(call.generation);
  auto contents = record.contents.begin();
  for (const auto& [round, piece] :
       std::span(call.pieces).first(HasStored(call) ? 0 : call.pieces.size())) {
    if (piece.restarts) {
      machine_->Clear();
      map_ = {};
    }
    copy_.Store(round, piece);
    for (const raft::Entry& entry : piece.entries) {
      const Index own = contents == record.contents.end() ? Index() : *contents++;
      if (own != Index()) map_.Add(entry.id.index, own);
    }
  }
  const uint64_t last_named = map_.own.Last().value_or(0);
  std::erase_if(loose_,
                [last_named](const auto& each) { return each.index.value() <= last_named; });
  if (const absl::Status released = copy_.Release(call.release, machine_.get()); !released.ok()) {
    fault_ = std::string(released.message());
    logger_.Error("standby.copy_differs", {{"group", group_->group().value()}, {"why", fault_}});
    // It may have dropped contents that the source still has, so a snapshot is not enough. A copy
    // with a history stays as it is, because its cluster can set it aside.
    if (!call.take_over && copy_.history().empty()) {
      copy_ = standby::Copy({.generation = copy_.generation()}, bug_);
      machine_->Clear();
      map_ = {};
    }
  }
  if (call.take_over) TakeOver(call, index);
  return absl::OkStatus();
}

void CopyReplica::TakeOver(const standby::CopyCall& call, Index index) {
  const std::vector<raft::Entry> held = copy_.TakeOver(call.release, machine_.get());
  DropUnneeded();  // Other replicas have done that at other times, but must get the same result.
  // Most entries are requested in their order, and the next one is much cheaper to find.
  base::IntervalSet::Run next_in_source;
  base::IntervalSet::Run next_own;
  const auto entry_of = [&](Index source) {
    const bool is_next = source.value() == next_in_source.first && next_own.first != 0;
    const Index own = is_next ? Index(next_own.first) : map_.AtOrAfter(source).value_or(index);
    if (!is_next && !map_.source.Contains(source.value())) return own;
    next_in_source = map_.source.NextRun(source.value() + 1).value_or(base::IntervalSet::Run());
    next_own = map_.own.NextRun(own.value() + 1).value_or(base::IntervalSet::Run());
    return own;
  };
  machine_->TakeOver(held, *call.take_over, {.entry_of = entry_of, .last = index});
  group_->Become(is_stream_ ? GroupKind::kStream : GroupKind::kQueue, machine_->State());
}

// ---- Snapshots
// ------------------------------------------------------------------------------------

// Returns the own entries that must stay, up to imaged_at_.
base::IntervalSet CopyReplica::DropUnneeded() {
  const base::IntervalSet live = machine_->Live(copy_.applied());
  base::IntervalSet needed = live;
  needed.UnionWith(copy_.ahead());
  map_.KeepOnly(needed);
  base::IntervalSet own = map_.own;
  for (const standby::LooseEntry& each : loose_) own.Insert(each.index.value());
  if (!is_stream_) return own;
  // Readers of a stream need the records between its chunks, also up to chunks that are to come.
  std::optional<Index> tail = map_.AtOrAfter(copy_.applied() + 1);
  if (!tail && !loose_.empty()) tail = loose_.front().index;
  for (const base::IntervalSet::Run& run : live.Runs()) {
    const std::optional<Index> first = map_.AtOrAfter(Index(run.first));
    const std::optional<Index> last = map_.AtOrBefore(Index(run.last));
    if (!first || !last || *last < *first) continue;
    own.InsertRange(first->value(), last->value());
    if (run.last >= copy_.applied().value()) tail = last;
  }
  if (tail && *tail <= imaged_at_) own.InsertRange(tail->value(), imaged_at_.value());
  return own;
}

replication::StateMachine::Image CopyReplica::TakeImage() {
  imaged_at_ = group_->last_applied().id.index;
  live_ = DropUnneeded();
  return {.live = live_,
          .state = EncodeImage({imaged_at_, machine_->State(), copy_.TakeImage(), map_, loose_,
                                unfinished_record_})};
}

bool CopyReplica::IsLive(Index index) const {
  return index > imaged_at_ || live_.Contains(index.value());
}

absl::Status CopyReplica::Restore(std::string_view state) {
  WARREN_ASSIGN_OR_RETURN(standby::CopyImage image,
                          standby::Decode<standby::CopyImage>(base::Bytes::Copy(state)));
  WARREN_RETURN_IF_ERROR(machine_->Restore(image.machine));
  salvage_.reset();
  copy_ = standby::Copy(std::move(image.copy), bug_);
  map_ = std::move(image.map);
  loose_ = std::move(image.loose);
  unfinished_record_ = std::move(image.unfinished_record);
  imaged_at_ = image.applied;
  live_ = DropUnneeded();
  return absl::OkStatus();
}

}  // namespace warren::broker
