#include "backup/flow_reader.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "backup/recorder.h"
#include "base/status_macros.h"

namespace warren::backup {

FlowReader::FlowReader(const Archive* archive, const Manifest* manifest, ProgressFn progress,
                       std::string activity)
    : archive_(*archive),
      manifest_(*manifest),
      progress_(std::move(progress)),
      activity_(std::move(activity)) {}

absl::StatusOr<std::optional<FlowReader::Read>> FlowReader::Next() {
  Read read;
  while (true) {
    if (next_frame_ == file_.frames.size()) {
      if (number_ == manifest_.files) return std::nullopt;
      WARREN_RETURN_IF_ERROR(ReadNextFile());
    } else if (file_.frames[next_frame_++].empty()) {
      read.begins_connection = true;
    } else {
      break;
    }
  }
  WARREN_ASSIGN_OR_RETURN(standby::Message message,
                          DecodeFrame(file_.frames[next_frame_ - 1].view()), path());
  auto* const batch = std::get_if<standby::Batch>(&message);
  if (batch == nullptr) return absl::DataLossError(path() + " is damaged");
  read.batch = std::move(*batch);
  return read;
}

absl::Status FlowReader::ReadNextFile() {
  progress_(absl::StrCat(activity_, " series ", manifest_.series, ": ",
                         100 * bytes_ / std::max<uint64_t>(manifest_.bytes, 1), " %"));
  const uint32_t previous = file_.checksum;
  WARREN_ASSIGN_OR_RETURN(file_, archive_.ReadFile(manifest_, ++number_));
  next_frame_ = 0;
  bytes_ += file_.bytes;
  if (file_.previous == previous &&
      (number_ < manifest_.files || file_.checksum == manifest_.checksum)) {
    return absl::OkStatus();
  }
  return absl::DataLossError(path() +
                             " does not fit its neighbours: two backups have written here");
}

}  // namespace warren::backup
