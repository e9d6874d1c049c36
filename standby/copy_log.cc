#include "standby/copy_log.h"

#include <algorithm>
#include <span>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::standby {

bool CopyLog::IsRecord(const raft::Entry& entry) {
  return !entry.payload.empty() && static_cast<uint8_t>(entry.payload.view().front()) >= kRecord;
}

CopyLog::CopyLog(std::unique_ptr<CopiedMachine> machine, PlantedBug bug)
    : bug_(bug), machine_(std::move(machine)), copy_(bug) {}

std::optional<absl::StatusOr<CopyRecord>> CopyLog::Add(const raft::Entry& entry) {
  const auto tag = static_cast<uint8_t>(entry.payload.view().front());
  if (tag < kRemove)
    loose_.push_back({entry.id.index, entry.time, entry.PayloadCrc(), entry.payload.size()});
  if (tag < kRecord) return std::nullopt;
  if ((tag & kFirstPart) != 0) unfinished_record_.clear();
  unfinished_record_.append(entry.payload.view().substr(1));
  if ((tag & kLastPart) == 0) return std::nullopt;
  return Decode<CopyRecord>(base::Bytes::Adopt(std::exchange(unfinished_record_, {})));
}

bool CopyLog::HasStored(const CopyCall& call) const {
  return call.pieces.empty() || call.pieces.back().piece.to == copy_.position();
}

absl::Status CopyLog::Check(const CopyCall& call) const {
  const bool only_asks = call.generation == Generation() && call.pieces.empty();
  if (call.generation < copy_.generation() && !only_asks && !call.take_over)
    return absl::FailedPreconditionError("another node follows the active site now");
  if (HasStored(call)) return absl::OkStatus();
  Position position = copy_.position();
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

absl::Status CopyLog::Execute(const CopyRecord& record) {
  const CopyCall& call = record.call;
  copy_.Open(call.generation);
  auto contents = record.contents.begin();
  for (const auto& [round, piece] :
       std::span(call.pieces).first(HasStored(call) ? 0 : call.pieces.size())) {
    if (piece.restarts) {
      machine_->Clear();
      map_ = {};
    }
    copy_.Store(round, piece);
    if (piece.kind == Piece::Kind::kKept) map_ = {.source = piece.live, .own = piece.kept};
    for (const raft::Entry& entry : piece.entries) {
      const Index own = contents == record.contents.end() ? Index() : *contents++;
      if (own != Index()) map_.Add(entry.id.index, own);
    }
  }
  const uint64_t last_named = map_.own.Last().value_or(0);
  std::erase_if(loose_,
                [last_named](const auto& each) { return each.index.value() <= last_named; });
  absl::Status released = copy_.Release(call.release, machine_.get());
  // It may have dropped contents that the source still has, so a snapshot is not enough. A copy
  // with a history stays as it is, because its cluster can set it aside.
  if (!released.ok() && !call.take_over && copy_.history().empty()) {
    copy_ = Copy({.generation = copy_.generation()}, bug_);
    machine_->Clear();
    map_ = {};
  }
  return released;
}

void CopyLog::TakeOver(Round cut, const TakeOverOptions& options, Index last) {
  const std::vector<raft::Entry> held = copy_.TakeOver(cut, machine_.get());
  DropUnneeded();  // Other replicas have done that at other times, but must get the same result.
  if (has_own_state()) map_ = MapOfOwnState();
  // Most entries are requested in their order, and the next one is much cheaper to find.
  base::IntervalSet::Run next_in_source;
  base::IntervalSet::Run next_own;
  const auto entry_of = [&](Index source) {
    const bool is_next = source.value() == next_in_source.first && next_own.first != 0;
    const Index own = is_next ? Index(next_own.first) : map_.AtOrAfter(source).value_or(last);
    if (!is_next && !map_.source.Contains(source.value())) return own;
    next_in_source = map_.source.NextRun(source.value() + 1).value_or(base::IntervalSet::Run());
    next_own = map_.own.NextRun(own.value() + 1).value_or(base::IntervalSet::Run());
    return own;
  };
  machine_->TakeOver(held, options, {.entry_of = entry_of, .last = last, .dropped = &dropped_});
}

absl::Status CopyLog::Succeed(std::string_view state, Index last, Succession succession) {
  WARREN_RETURN_IF_ERROR(machine_->Restore(state));
  copy_ = Copy(Copy::OfOwnQueue(last, succession.source), bug_);
  copied_ = std::move(succession.own);
  // A stream may have holes where the log of its successor has no entries, and so no holes.
  const base::IntervalSet live = machine_->Live(last);
  if (!machine_->config().stream || live.empty()) return absl::OkStatus();
  dropped_.InsertRange(*live.First(), last.value());
  dropped_.Subtract(live);
  return absl::OkStatus();
}

IndexMap CopyLog::MapOfOwnState() const {
  const base::IntervalSet live = machine_->Live(copy_.own_through());
  return {.source = live, .own = live};
}

// The own entries are the source's only if this log still is the one that the source has copied.
bool CopyLog::LacksKept(const CopyCall& call, const History& history) const {
  return std::ranges::any_of(call.pieces, [&](const RoundPiece& each) {
    const Piece& piece = each.piece;
    if (piece.kind != Piece::Kind::kKept) return false;
    if (!has_own_state() || !piece.from.IsOfPredecessor()) return true;
    if (piece.kept.empty()) return false;
    base::IntervalSet lacking = piece.kept;
    lacking.Subtract(machine_->Live(copy_.own_through()));
    return !lacking.empty() || *piece.kept.Last() > copied_.last().value() ||
           !history.Contains(copied_);
  });
}

base::IntervalSet CopyLog::DropUnneeded() {
  base::IntervalSet live = has_own_state() ? base::IntervalSet() : machine_->Live(copy_.applied());
  base::IntervalSet needed = live;
  needed.UnionWith(copy_.ahead());
  map_.KeepOnly(needed);
  return live;
}

CopyImage CopyLog::TakeImage(Index applied) const {
  return {applied, machine_->State(),  copy_.TakeImage(), map_,
          loose_,  unfinished_record_, copied_,           dropped_};
}

absl::StatusOr<Index> CopyLog::Restore(std::string_view image) {
  WARREN_ASSIGN_OR_RETURN(CopyImage read, Decode<CopyImage>(base::Bytes::Copy(image)));
  WARREN_RETURN_IF_ERROR(machine_->Restore(read.machine));
  copy_ = Copy(std::move(read.copy), bug_);
  map_ = std::move(read.map);
  loose_ = std::move(read.loose);
  unfinished_record_ = std::move(read.unfinished_record);
  copied_ = std::move(read.copied);
  dropped_ = std::move(read.dropped);
  return read.applied;
}

}  // namespace warren::standby
