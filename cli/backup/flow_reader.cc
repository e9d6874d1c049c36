#include "cli/backup/flow_reader.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/backup/recorder.h"

namespace warren::backup {

FlowReader::FlowReader(const Archive* archive, const Manifest* manifest, ProgressFn progress,
                       std::string activity)
    : archive_(*archive),
      manifest_(*manifest),
      progress_(std::move(progress)),
      activity_(std::move(activity)),
      total_bytes_(manifest->TotalBytes()) {}

absl::StatusOr<std::optional<FlowReader::Read>> FlowReader::Next(Need is_needed) {
  Read read;
  if (!batch_) WARREN_RETURN_IF_ERROR(ReadNextBatch(&read));
  if (!batch_) return std::nullopt;
  std::vector<standby::Item> items = std::exchange(batch_->items, {});
  read.batch = *batch_;
  batch_->items = std::move(items);
  for (; next_item_ < batch_->items.size(); ++next_item_) {
    standby::Item& item = batch_->items[next_item_];
    auto* const piece = std::get_if<standby::Piece>(&item);
    const bool lacks_chunks = piece != nullptr && LacksChunks(*piece);
    if (lacks_chunks && !read.batch.items.empty()) return read;
    const bool needs_chunks = lacks_chunks && is_needed(piece->queue);
    if (needs_chunks && !begun_.contains(piece->queue)) {
      WARREN_ASSIGN_OR_RETURN(std::optional<standby::Piece> reused, ReadReused(piece->queue));
      if (reused) read.batch.items.emplace_back(*std::move(reused));
      if (!read.batch.items.empty()) return read;
      piece->from = std::exchange(reusing_, Reusing()).position;
    }
    if (needs_chunks) WARREN_RETURN_IF_ERROR(AddChunks(piece));
    if (piece != nullptr && manifest_.shares_streams) begun_.insert(piece->queue);
    read.batch.items.push_back(std::move(item));
  }
  batch_.reset();
  ++batches_;
  return read;
}

// Sets no batch at the end of the series.
absl::Status FlowReader::ReadNextBatch(Read* read) {
  while (true) {
    if (next_frame_ < file_.frames.size()) {
      if (!file_.frames[next_frame_++].empty()) break;
      read->begins_connection = true;
      continue;
    }
    if (number_ == manifest_.files) return absl::OkStatus();
    WARREN_RETURN_IF_ERROR(ReadNextFile());
  }
  WARREN_ASSIGN_OR_RETURN(standby::Message message,
                          DecodeFrame(file_.frames[next_frame_ - 1].view()), path());
  auto* const batch = std::get_if<standby::Batch>(&message);
  if (batch == nullptr) return absl::DataLossError(path() + " is damaged");
  batch_ = std::move(*batch);
  next_item_ = 0;
  return absl::OkStatus();
}

bool FlowReader::LacksChunks(const standby::Piece& piece) const {
  if (!manifest_.shares_streams) return false;
  if (!begun_.contains(piece.queue) && piece.from != standby::Position()) return true;
  return std::ranges::count(file_.attached, piece.queue, &StreamFolder::stream) > 0;
}

// Returns one file at a time.
absl::StatusOr<std::optional<standby::Piece>> FlowReader::ReadReused(raft::GroupId stream) {
  for (; reusing_.folder < manifest_.streams.size(); ++reusing_.folder, reusing_.files = 0) {
    const StreamFolder& folder = manifest_.streams[reusing_.folder];
    if (folder.stream != stream || folder.series == manifest_.series ||
        reusing_.files == folder.files)
      continue;
    if (reusing_.files == 0) bytes_ += folder.bytes;
    ShowProgress();
    standby::Piece piece{.queue = stream,
                         .kind = standby::Piece::Kind::kContents,
                         .from = reusing_.position,
                         .to = {}};
    WARREN_ASSIGN_OR_RETURN(piece.entries, archive_.ReadChunks(folder, ++reusing_.files));
    piece.to.through = piece.entries.back().id.index;
    piece.live.InsertRange(1, piece.to.through.value());
    reusing_.position = piece.to;
    return piece;
  }
  return std::nullopt;
}

absl::Status FlowReader::AddChunks(standby::Piece* piece) {
  const auto folder = std::ranges::find(file_.attached, piece->queue, &StreamFolder::stream);
  if (folder == file_.attached.end()) return absl::OkStatus();
  std::vector<raft::Entry>& chunks = chunks_[piece->queue];
  if (chunks.empty()) {
    WARREN_ASSIGN_OR_RETURN(chunks, archive_.ReadChunks(*folder, folder->files));
    const auto whole = std::ranges::find(manifest_.streams, folder->id, &StreamFolder::id);
    if (whole != manifest_.streams.end() && folder->files == 1) bytes_ += whole->bytes;
  }
  const auto index_of = [](const raft::Entry& each) { return each.id.index; };
  for (raft::Entry& entry : piece->entries) {
    const auto found = std::ranges::lower_bound(chunks, entry.id.index, {}, index_of);
    if (found != chunks.end() && found->id == entry.id) entry = *found;
  }
  return absl::OkStatus();
}

void FlowReader::ShowProgress() const {
  progress_(absl::StrCat(activity_, " series ", manifest_.series, ": ",
                         100 * bytes_ / std::max<uint64_t>(total_bytes_, 1), " %"));
}

absl::Status FlowReader::ReadNextFile() {
  ShowProgress();
  chunks_.clear();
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
