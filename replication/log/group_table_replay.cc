#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "raft/codec.h"
#include "replication/log/group_table.h"

namespace warren::log {
namespace {

// Returns null if the snapshot is unreadable.
raft::SnapshotRef SnapshotOf(raft::GroupId group, const FoundItem& found) {
  if (found.body_lost) return nullptr;
  absl::StatusOr<raft::Snapshot> snapshot =
      raft::DecodeSnapshot(group, found.item.last.index, found.body);
  if (!snapshot.ok()) return nullptr;
  return std::make_shared<const raft::Snapshot>(*std::move(snapshot));
}

// The entries [first, last] of an item that are current at this point of the replay.
struct Piece {
  raft::Index first;
  raft::Index last;
};

// Returns the parts of an item that are still current. The store's record may include later frames
// that have replaced some of its entries. Index and term identify an entry.
std::vector<Piece> CurrentPieces(const GroupState& group, const Item& item) {
  std::vector<Piece> pieces;
  for (raft::Index index = item.first; index <= item.LastEntry(); index = index + 1) {
    if (group.TermAt(index) != item.term) continue;
    if (pieces.empty() || pieces.back().last + 1 != index) pieces.push_back({index, index});
    pieces.back().last = index;
  }
  return pieces;
}

void Place(GroupState& group, const FoundFrame& frame, const FoundItem& found, const Piece& piece) {
  const size_t begin = piece.first - found.item.first;
  const size_t end = piece.last - found.item.first + 1;
  const std::span<const uint32_t> offsets(found.entry_offsets);
  const uint32_t behind =
      end < offsets.size() ? offsets[end] : found.offset + found.item.body_bytes;
  const std::span<const uint32_t> own = offsets.subspan(begin, end - begin);
  if (found.item.kind == ItemKind::kEntries) {
    group.places().Append(piece.first, frame.header.number, own, behind);
  } else {
    group.places().AddBodies(piece.first, frame.header.number, own, behind);
  }
}

void ReplayEntries(GroupState& group, const FoundFrame& frame, const FoundItem& found) {
  const Item& item = found.item;
  const FrameNo number = frame.header.number;
  const bool placed = found.entry_offsets.size() == item.count;  // Otherwise all entries are lost.
  if (item.kind == ItemKind::kEntries) {
    group.places().TruncateFrom(item.first);
    group.ReplayEntries(number, item.first, item.count, item.term);
  }
  // Lost entries have no position, so nothing would update the store when their segment retires.
  // Record the frame here.
  if (!found.lost.empty() && (group.untold_from == FrameNo() || number < group.untold_from)) {
    group.untold_from = number;
  }
  for (const Piece& piece : CurrentPieces(group, item)) {
    if (item.kind == ItemKind::kBodies && placed) {
      group.ReplayBodies(number, piece.first, piece.last - piece.first + 1);
    }
    if (placed) Place(group, frame, found, piece);
    for (const base::IntervalSet::Run& lost : found.lost.Runs()) {
      const uint64_t first = std::max(lost.first, piece.first.value());
      const uint64_t last = std::min(lost.last, piece.last.value());
      for (uint64_t index = first; index <= last; ++index) group.Lose(raft::Index(index));
    }
  }
}

// The empty bodies that follow an unreadable snapshot of one group. Each may replace a lost entry,
// which only that snapshot has applied.
class Replacements {
 public:
  void Note(const GroupState& group, const FoundItem& found) {
    const Item& item = found.item;
    if (item.kind == ItemKind::kSnapshot && item.last.index > group.base().id.index)
      lost_snapshot_ = item.last.index;
    const std::vector<uint32_t>& offsets = found.entry_offsets;
    if (item.kind != ItemKind::kBodies || offsets.size() != item.count) return;
    for (size_t at = 0; at < offsets.size() && item.first + at <= lost_snapshot_; ++at) {
      const uint32_t end =
          at + 1 < offsets.size() ? offsets[at + 1] : found.offset + item.body_bytes;
      indexes_.Erase((item.first + at).value());
      if (end - offsets[at] == raft::kEntryHeaderBytes) indexes_.Insert((item.first + at).value());
    }
  }

  // The first entry of a term is always empty.
  void LoseIn(GroupState& group) {
    indexes_.EraseRange(0, group.base().id.index.value());
    while (const std::optional<uint64_t> first = indexes_.PopFirst()) {
      const raft::Index index(*first);
      if (group.TermAt(index) && group.TermAt(index) == group.TermAt(index - 1)) group.Lose(index);
    }
  }

 private:
  raft::Index lost_snapshot_;
  base::IntervalSet indexes_;
};

void ReplayOn(GroupState& group, const FoundFrame& frame, const FoundItem& found,
              FrameNo handled_through) {
  const Item& item = found.item;
  const FrameNo number = frame.header.number;
  const bool recorded = number <= group.as_of();
  if (!recorded && group.untold_from == FrameNo()) group.untold_from = number;
  switch (item.kind) {
    case ItemKind::kEntries:
    case ItemKind::kBodies:
      return ReplayEntries(group, frame, found);
    case ItemKind::kSnapshot: {
      if (recorded || !group.CanCover(item.last)) return;
      raft::SnapshotRef snapshot = SnapshotOf(group.id(), found);
      // If the snapshot is lost, the group uses an older one, whose entries still exist.
      if (snapshot != nullptr) group.TakeSnapshot(std::move(snapshot));
      return;
    }
    case ItemKind::kInstall:
      group.places().TruncateFrom(item.last.index + 1);
      return group.ReplayInstall(number, item.last, SnapshotOf(group.id(), found),
                                 number <= handled_through);
    case ItemKind::kHardState:
      if (!recorded) group.SetHardState(item.hard_state);
      return;
    case ItemKind::kCommit:
      if (!recorded) group.SetCommit(item.hard_state.commit);
      return;
    case ItemKind::kTruncate:
      group.places().TruncateFrom(item.first);
      return group.ReplayTruncate(number, item.first);
    default:
      return;
  }
}

}  // namespace

void GroupTable::TakeRecords(Store::Contents contents) {
  last_given_ = contents.log.groups_last;
  for (GroupRecord& record : contents.groups) Add(std::make_unique<GroupState>(std::move(record)));
}

bool GroupTable::Replay(const LogScan& scan) {
  // The store may not know a group that is destroyed later in the log. Earlier items of that group
  // are ignored.
  for (const FoundFrame& frame : scan.frames) {
    for (const FoundItem& found : frame.items) {
      if (found.item.kind == ItemKind::kRecovered) {
        handled_through_ = std::max(handled_through_, found.item.through);
      } else if (found.item.kind == ItemKind::kDestroy) {
        destroyed_.push_back({.no = found.item.group, .frame = frame.header.number});
      }
    }
  }
  bool known = true;
  std::map<GroupNo, Replacements> replacements;
  for (const FoundFrame& frame : scan.frames) {
    for (const FoundItem& found : frame.items) {
      known = ReplayItem(frame, found) && known;
      if (found.item.kind != ItemKind::kSnapshot && found.item.kind != ItemKind::kBodies) continue;
      if (const GroupState* const group = Find(found.item.group))
        replacements[found.item.group].Note(*group, found);
    }
  }
  for (const auto& [no, group] : groups_) {
    if (replacements.contains(no)) replacements[no].LoseIn(*group);
    group->FinishReplay();
  }
  return known;
}

bool GroupTable::ReplayCreation(const FoundFrame& frame, const Item& item) {
  last_given_ = std::max(last_given_, item.group);
  if (Find(item.group) != nullptr) return true;  // The group is already known from the store.
  if (Find(item.id) != nullptr) return false;
  auto created = std::make_unique<GroupState>(item.group, item.id);
  created->untold_from = frame.header.number;
  Add(std::move(created));
  return true;
}

bool GroupTable::ReplayItem(const FoundFrame& frame, const FoundItem& found) {
  const Item& item = found.item;
  if (item.kind == ItemKind::kRecovered) return true;
  if (item.kind == ItemKind::kCreate) return ReplayCreation(frame, item);
  GroupState* const group = Find(item.group);
  if (group == nullptr) return IsDestroyed(item.group);
  if (item.kind == ItemKind::kDestroy) {
    by_id_.erase(group->id());
    groups_.erase(item.group);
    return true;
  }
  ReplayOn(*group, frame, found, handled_through_);
  return true;
}

}  // namespace warren::log
