#include "cli/backup/standby_copy.h"

#include <algorithm>
#include <optional>

#include "base/status_macros.h"

namespace warren::backup {
namespace {

constexpr uint64_t kRecordsPerCleanUp = 4096;

}  // namespace

// The records have the outlines of the contents.
absl::StatusOr<StandbyCopy::Outline> StandbyCopy::ExtractOutline(const raft::Entry& entry) const {
  if (standby::CopyLog::IsRecord(entry))
    return Outline{.payload = base::Bytes::Copy(entry.payload.view())};
  WARREN_ASSIGN_OR_RETURN(const Outline inner, log_.machine().ExtractOutline(entry));
  return Outline{.has_contents = inner.has_contents};
}

// The replicas of the copy have ignored the same records, and have had the same errors.
void StandbyCopy::Execute(const raft::Entry& outline, Release release) {
  if (outline.payload.empty()) return;
  std::optional<absl::StatusOr<standby::CopyRecord>> record = log_.Add(outline);
  if (!record || !record->ok() || !log_.Check((*record)->call).ok()) return;
  if (release == Release::kSkip) (*record)->call.release = {};
  NoteCut((*record)->call.release);
  log_.Execute(**record).IgnoreError();
  if (++records_ % kRecordsPerCleanUp == 0) log_.DropUnneeded();
}

void StandbyCopy::TakeOver(std::span<const raft::Entry> held,
                           const standby::TakeOverOptions& options, const OtherLog& log) {
  for (const raft::Entry& outline : held) Execute(outline, Release::kSkip);
  log_.TakeOver(cut_, options, log.last);
}

bool StandbyCopy::HoldsSnapshot() const {
  return std::ranges::any_of(log_.copy().TakeImage().held,
                             [](const auto& held) { return held.state.has_value(); });
}

}  // namespace warren::backup
