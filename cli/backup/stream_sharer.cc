#include "cli/backup/stream_sharer.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "base/coding.h"
#include "base/containers/interval_set.h"
#include "base/status_macros.h"
#include "broker/streams/formats.h"
#include "cli/backup/crypto.h"
#include "standby/copy_log.h"

namespace warren::backup {
namespace {

constexpr size_t kChunkFileBytesMin = 256 << 10;
constexpr size_t kChunkFileBytesMax = 8 << 20;
// For all streams together: the new chunks, and those that wait for a file.
constexpr size_t kHeldChunkBytesMax = size_t{64} << 20;
// A folder is deleted as a whole. Folders grow with their stream, so that manifests stay small.
constexpr uint64_t kStreamFolderBytes = 32 << 20;
constexpr uint64_t kFoldersPerStreamSize = 64;

bool IsChunk(const raft::Entry& entry) {
  if (entry.payload.empty() || standby::CopyLog::IsRecord(entry)) return false;
  const auto head = broker::streams::Decode<broker::streams::RecordHead>(entry.payload);
  return head && head->content.records > 0;
}

StreamFolder* LastFolderOf(raft::GroupId stream, Manifest* manifest) {
  const auto found = std::find_if(manifest->streams.rbegin(), manifest->streams.rend(),
                                  [stream](const auto& each) { return each.stream == stream; });
  return found == manifest->streams.rend() ? nullptr : &*found;
}

using ChunkIndexes = std::map<raft::GroupId, base::IntervalSet>;

void RemoveChunks(const ChunkIndexes& written, standby::Batch* batch) {
  for (standby::Item& item : batch->items) {
    auto* const piece = std::get_if<standby::Piece>(&item);
    const auto found = piece == nullptr ? written.end() : written.find(piece->queue);
    if (found == written.end()) continue;
    for (raft::Entry& entry : piece->entries) {
      if (found->second.Contains(entry.id.index.value()))
        entry = {.id = entry.id, .time = entry.time, .payload = {}};
    }
  }
}

}  // namespace

// The position is incomplete, so that the cluster sends a snapshot. Its branch is that of the end
// of the earlier series, which proves all chunks before.
void StreamSharer::Reuse(const Manifest& earlier, Manifest* manifest) {
  std::set<raft::GroupId> ended;
  for (const StreamFolder& folder : earlier.streams) {
    const auto end = earlier.positions.find(folder.stream);
    if (folder.through == raft::Index() || end == earlier.positions.end() ||
        end->second.branch.IsNone())
      ended.insert(folder.stream);
    if (ended.contains(folder.stream)) continue;
    standby::Position& position = manifest->positions[folder.stream] = end->second;
    position.through = std::min(folder.through, position.as_of - 1);
    manifest->streams.push_back(folder);
    reused_.insert(folder.stream);
  }
}

std::optional<size_t> StreamSharer::Add(standby::Batch* batch, const cluster::State& definitions,
                                        Manifest* manifest) {
  std::optional<size_t> bytes;
  for (standby::Item& item : batch->items) {
    if (auto* const piece = std::get_if<standby::Piece>(&item)) {
      if (reused_.contains(piece->queue) || IsStream(piece->queue, definitions))
        bytes = bytes.value_or(0) + AddPiece(piece, manifest);
    } else if (const auto* const gone = std::get_if<standby::Deletion>(&item)) {
      OnDeletion(gone->queue, manifest);
    }
  }
  return bytes;
}

// The series needs the folders for its earlier times, unless the stream has had no piece.
void StreamSharer::OnDeletion(raft::GroupId queue, Manifest* manifest) {
  stores_chunks_.erase(queue);
  streams_.erase(queue);
  if (reused_.erase(queue) > 0)
    std::erase_if(manifest->streams, [queue](const auto& each) { return each.stream == queue; });
  for (StreamFolder& folder : manifest->streams) {
    if (folder.stream == queue) folder.through = {};
  }
}

bool StreamSharer::IsStream(raft::GroupId queue, const cluster::State& definitions) {
  if (const auto known = stores_chunks_.find(queue); known != stores_chunks_.end())
    return known->second;
  for (const auto& [vhost, content] : definitions.vhosts()) {
    for (const auto& [name, each] : content.queues) {
      if (each->copy_of)
        stores_chunks_.try_emplace(each->copy_of->source, each->traits().stores_chunks);
    }
  }
  return stores_chunks_[queue];
}

size_t StreamSharer::AddPiece(standby::Piece* piece, Manifest* manifest) {
  const auto [at, is_first] = streams_.try_emplace(piece->queue);
  Stream& stream = at->second;
  if (is_first) {
    if (const StreamFolder* const last = LastFolderOf(piece->queue, manifest))
      stream.stored = last->through;
    stream.has_gap = piece->from.through > stream.stored;
  }
  if (reused_.erase(piece->queue) > 0) {  // The stream's own retention has deleted some chunks.
    const raft::Index first(piece->live.First().value_or(piece->to.as_of.value() + 1));
    std::erase_if(manifest->streams, [&](const StreamFolder& each) {
      return each.stream == piece->queue && each.through < first;
    });
  }
  if (stream.has_gap) return 0;
  std::erase_if(piece->entries,
                [&](const raft::Entry& each) { return each.id.index <= stream.stored; });
  size_t bytes = 0;
  for (const raft::Entry& entry : piece->entries) {
    if (!IsChunk(entry)) continue;
    stream.chunks.push_back(entry);
    stream.chunks.back().payload = base::Bytes::Copy(entry.payload.view());  // Frees its frame.
    bytes += raft::AccountedBytes(entry);
  }
  stream.through = piece->to.through;
  stream.bytes += bytes;
  added_bytes_ += bytes;
  is_full_ = is_full_ || stream.bytes >= kChunkFileBytesMax || added_bytes_ >= kHeldChunkBytesMax;
  return bytes;
}

bool StreamSharer::HasRest(const Manifest& manifest) const {
  return std::ranges::any_of(manifest.streams, [this](const StreamFolder& folder) {
    const auto found = streams_.find(folder.stream);
    return found != streams_.end() && found->second.bytes > 0;
  });
}

absl::StatusOr<std::vector<StreamFolder>> StreamSharer::Write(
    std::span<standby::Batch* const> batches, Rest rest, Archive* archive, Manifest* manifest) {
  std::vector<StreamFolder> attached;
  ChunkIndexes written;
  size_t held_bytes = 0;
  for (auto& [id, stream] : streams_) {
    if (stream.has_gap) continue;
    StreamFolder* const last = LastFolderOf(id, manifest);
    if (stream.chunks.empty()) {
      if (last != nullptr && last->through != raft::Index())
        last->through = std::max(last->through, stream.through);
    } else if (stream.bytes >= kChunkFileBytesMin || (rest == Rest::kWrite && last != nullptr)) {
      for (const raft::Entry& chunk : stream.chunks) written[id].Insert(chunk.id.index.value());
      WARREN_ASSIGN_OR_RETURN(const StreamFolder folder, WriteFile(id, &stream, archive, manifest));
      attached.push_back(folder);
    } else if (held_bytes + stream.bytes <= kHeldChunkBytesMax) {
      held_bytes += stream.bytes;
    } else {
      stream = {.has_gap = true};
    }
  }
  for (standby::Batch* const batch : batches) RemoveChunks(written, batch);
  added_bytes_ = 0;
  is_full_ = false;
  return attached;
}

// An earlier run may have left a file after the last one of its folder, so each run has its own.
absl::StatusOr<StreamFolder> StreamSharer::WriteFile(raft::GroupId id, Stream* stream,
                                                     Archive* archive, Manifest* manifest) {
  uint64_t total = 0;
  for (const StreamFolder& each : manifest->streams) total += each.stream == id ? each.bytes : 0;
  StreamFolder* folder = LastFolderOf(id, manifest);
  if (folder == nullptr || folder->id != stream->folder ||
      folder->bytes >= std::max(kStreamFolderBytes, total / kFoldersPerStreamSize)) {
    stream->folder = *base::Reader(RandomBytes(8)).Fixed64() | 1;
    folder = &manifest->streams.emplace_back(
        StreamFolder{.stream = id, .series = manifest->series, .id = stream->folder});
  }
  WARREN_RETURN_IF_ERROR(archive->AddChunks(std::exchange(stream->chunks, {}), folder));
  stream->bytes = 0;
  folder->through = stream->through;
  return *folder;
}

}  // namespace warren::backup
