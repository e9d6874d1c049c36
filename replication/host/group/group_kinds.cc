// Group: a copy becomes the original, or the other way round. The entries stay where they are.
#include <memory>
#include <string>
#include <utility>

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "replication/host/group/group.h"

namespace warren::replication {

void Group::Become(GroupKind kind, std::string state, base::Bytes legacy) {
  succession_.SetSuccessor({.kind = kind, .state = std::move(state)});
  succession_.SetLegacy({.index = applied_.index() + 1, .bytes = std::move(legacy)});
}

base::Bytes Group::LegacyAt(raft::Index index) const {
  const Succession::Legacy* const legacy = succession_.legacy();
  return legacy != nullptr && legacy->index == index ? legacy->bytes : base::Bytes();
}

// RESOURCE_EXHAUSTED makes the sender ask again.
absl::Status Group::OnBecomeCopy(const BecomeCopy& request) {
  if (!CanBeCopy() || durability() != Durability::kOnDisk)
    return absl::InvalidArgumentError("the group is in memory, or its kind has no copies");
  if (request.version <= succession_.copy_version()) return absl::OkStatus();
  if (!succession_.IsCopyProposed(core_->term())) {
    base::BytesBuilder entry;
    base::PutFixed8(&entry, kBecomeCopy);
    base::PutVarint64(&entry, request.version);
    entry.Append(request.note.view());
    SealedPayload payload{.bytes = entry.Freeze()};
    payload.crc = base::Crc32c(payload.bytes.view());
    // The next entries have the times of their source, which may be earlier than the current one.
    if (ProposeAt(payload, raft::LogTime()).outcome == raft::Outcome::kDone)
      succession_.OnCopyProposed(core_->term());
  }
  return absl::ResourceExhaustedError("the group is becoming a copy");
}

absl::Status Group::ApplyBecomeCopy(const raft::Entry& entry) {
  base::Reader reader(entry.payload.view().substr(1));
  const uint64_t version = reader.Varint64().value_or(0);
  if (!succession_.OnCopyApplied(version) || traits_.copy_of) return absl::OkStatus();
  const std::string state = machine_->TakeImage().state;
  succession_.SetLegacy({});
  WARREN_RETURN_IF_ERROR(ChangeKind(*FindCopyKind(machines_, kind_)));
  return machine_->Succeed(state, base::Bytes::Copy(reader.rest()), entry.id.index);
}

// The caller gives the new machine its state.
absl::Status Group::ChangeKind(GroupKind kind) {
  // StartOrStopLeading() tells the new machine.
  if (lead_.StopServing()) machine_->StopLeading(NodeId());
  reads_.DropThoseOfTheMachine();
  snapshots_.Want();
  return MakeMachine(kind);
}

}  // namespace warren::replication
