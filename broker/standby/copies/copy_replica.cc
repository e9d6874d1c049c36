#include "broker/standby/copies/copy_replica.h"

#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "broker/ports/group_kinds.h"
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
    : stores_chunks_(kind == kStreamCopyKind),
      group_(group),
      logger_(std::move(logger)),
      bug_(bug),
      disk_room_(std::move(disk_room)),
      log_(NewMachine(), bug) {}

std::unique_ptr<standby::CopiedMachine> CopyReplica::NewMachine() const {
  if (stores_chunks_) return std::make_unique<streams::CopiedStream>();
  return std::make_unique<standby::CopiedQueue>(bug_);
}

std::string CopyReplica::InitialState(std::string machine) {
  return EncodeImage({.applied = Index(1), .machine = std::move(machine)});
}

queue::Counts CopyReplica::GetCounts() const {
  queue::Counts counts = machine().GetCounts();
  counts.consumers = counts.sessions = 0;  // They are connected to the other site.
  counts.oldest_leased.reset();
  return counts;
}

// ---- Applying

void CopyReplica::Apply(const raft::Entry& entry) {
  const Index index = entry.id.index;
  const bool removes =
      static_cast<uint8_t>(entry.payload.view().front()) == standby::CopyLog::kRemove;
  const std::optional<absl::StatusOr<standby::CopyRecord>> record = log_.Add(entry);
  if (!record && !removes) return;
  absl::Status status;
  salvage_.reset();
  if (removes) group_->Removed();
  if (record) status = record->ok() ? Execute(**record, index) : record->status();
  if (!proposed_ || proposed_->index != index) return;
  Answer(*proposed_, status);
  proposed_.reset();
  reusable_ = log_.loose();
}

absl::Status CopyReplica::Execute(const standby::CopyRecord& record, Index index) {
  const standby::CopyCall& call = record.call;
  WARREN_RETURN_IF_ERROR(log_.Check(call));
  if (const absl::Status released = log_.Execute(record); !released.ok()) {
    fault_ = std::string(released.message());
    logger_.Error("standby.copy_differs", {{"group", group_->group().value()}, {"why", fault_}});
  }
  if (!call.take_over) return absl::OkStatus();
  log_.TakeOver(call.release, *call.take_over, index);
  // The former queue of the other site needs the map, to stay as the copy.
  const bool has_legacy = call.take_over->is_planned && !log_.has_own_state();
  group_->Become(stores_chunks_ ? kStreamKind : GroupKind::kQueue, machine().State(),
                 has_legacy ? standby::Encode(log_.map()).Flatten() : base::Bytes());
  return absl::OkStatus();
}

absl::Status CopyReplica::Succeed(std::string_view state, const base::Bytes& note, Index index) {
  WARREN_RETURN_IF_ERROR(log_.Succeed(
      state, index, standby::Decode<standby::Succession>(note).value_or(standby::Succession())));
  imaged_at_ = index;
  live_ = DropUnneeded();
  return absl::OkStatus();
}

// ---- Snapshots

// Returns the own entries that must stay, up to imaged_at_.
base::IntervalSet CopyReplica::DropUnneeded() {
  const base::IntervalSet live = log_.DropUnneeded();
  base::IntervalSet own = log_.map().own;
  for (const standby::LooseEntry& each : log_.loose()) own.Insert(each.index.value());
  if (log_.has_own_state()) own.UnionWith(machine().Live(copy().own_through()));
  if (!stores_chunks_) return own;
  // Readers of a stream need the records between its chunks, also up to chunks that are to come.
  std::optional<Index> tail = log_.map().AtOrAfter(copy().applied() + 1);
  if (!tail && !log_.loose().empty()) tail = log_.loose().front().index;
  for (const base::IntervalSet::Run& run : live.Runs()) {
    const std::optional<Index> first = log_.map().AtOrAfter(Index(run.first));
    const std::optional<Index> last = log_.map().AtOrBefore(Index(run.last));
    if (!first || !last || *last < *first) continue;
    own.InsertRange(first->value(), last->value());
    if (run.last >= copy().applied().value()) tail = last;
  }
  if (tail && *tail <= imaged_at_) own.InsertRange(tail->value(), imaged_at_.value());
  own.Subtract(log_.dropped());
  return own;
}

replication::StateMachine::Image CopyReplica::TakeImage() {
  imaged_at_ = group_->last_applied().id.index;
  live_ = DropUnneeded();
  return {.live = live_, .state = EncodeImage(log_.TakeImage(imaged_at_))};
}

bool CopyReplica::IsLive(Index index) const {
  return index > imaged_at_ || live_.Contains(index.value());
}

absl::Status CopyReplica::Restore(std::string_view state) {
  WARREN_ASSIGN_OR_RETURN(imaged_at_, log_.Restore(state));
  salvage_.reset();
  live_ = DropUnneeded();
  return absl::OkStatus();
}

}  // namespace warren::broker
