// Archive: the folders with the chunks of streams.
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

#include "base/coding.h"
#include "base/status_macros.h"
#include "cli/backup/archive.h"
#include "standby/formats.h"

namespace warren::backup {

std::string StreamFolder::name() const {
  return absl::StrFormat("stream-%s-%020d", FolderName(series), id);
}

void PutStreamFolders(const std::vector<StreamFolder>& folders, std::string* out) {
  std::string bytes;
  for (const StreamFolder& each : folders) {
    for (const uint64_t number :
         {each.stream.value(), each.series, each.id, each.files, each.bytes, each.through.value()})
      base::PutVarint64(&bytes, number);
  }
  base::PutLengthPrefixed(out, bytes);
}

std::optional<std::vector<StreamFolder>> ReadStreamFolders(std::string_view bytes) {
  base::Reader in(bytes);
  const auto next = [&in] { return in.Varint64().value_or(0); };
  std::vector<StreamFolder> folders;
  while (in.ok() && !in.AtEnd())
    folders.push_back({raft::GroupId(next()), next(), next(), next(), next(), raft::Index(next())});
  return in.ok() ? std::optional(std::move(folders)) : std::nullopt;
}

uint64_t Manifest::TotalBytes() const {
  uint64_t total = bytes;
  for (const StreamFolder& folder : streams) total += folder.bytes;
  return total;
}

absl::StatusOr<std::vector<StreamFolder>> Archive::ListStreamFolders() const {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> names, store_->List(""));
  std::vector<StreamFolder> folders;
  for (const std::string& name : names) {
    const std::vector<std::string> parts = absl::StrSplit(name, '-');
    StreamFolder folder;
    if (parts.size() == 3 && absl::SimpleAtoi(parts[1], &folder.series) &&
        absl::SimpleAtoi(parts[2], &folder.id) && folder.name() == name)
      folders.push_back(folder);
  }
  return folders;
}

absl::StatusOr<std::vector<raft::Entry>> Archive::ReadChunks(const StreamFolder& folder,
                                                             uint64_t file) const {
  const std::string name = absl::StrCat(folder.name(), "/", FlowName(file));
  WARREN_ASSIGN_OR_RETURN(const Sealed sealed, Read(name, file));
  WARREN_ASSIGN_OR_RETURN(const base::Bytes bytes, standby::Decompress(sealed.body.view()),
                          PathOf(name));
  WARREN_ASSIGN_OR_RETURN(standby::Message message, standby::Decode<standby::Message>(bytes),
                          PathOf(name));
  auto* const batch = std::get_if<standby::Batch>(&message);
  auto* const piece = batch == nullptr || batch->items.empty()
                          ? nullptr
                          : std::get_if<standby::Piece>(&batch->items.front());
  if (sealed.id != folder.id || piece == nullptr || piece->entries.empty())
    return absl::DataLossError(PathOf(name) + " is damaged: it has the contents of another file");
  return std::move(piece->entries);
}

// Only one writer knows the id of the folder.
absl::Status Archive::AddChunks(std::vector<raft::Entry> chunks, StreamFolder* folder) {
  const raft::Index last = chunks.back().id.index;
  standby::Batch batch;
  batch.items.emplace_back(standby::Piece{.queue = folder->stream,
                                          .kind = standby::Piece::Kind::kContents,
                                          .from = {},
                                          .to = {.through = last, .as_of = last},
                                          .entries = std::move(chunks)});
  const base::Bytes encoded = standby::Encode(standby::Message(std::move(batch))).Flatten();
  Sealed sealed{.id = folder->id,
                .file = folder->files + 1,
                .body = base::Bytes::Adopt(standby::Compress(encoded.view()))};
  WARREN_RETURN_IF_ERROR(Write(absl::StrCat(folder->name(), "/", FlowName(sealed.file)), &sealed,
                               Store::IfExists::kReplace));
  folder->files = sealed.file;
  folder->bytes += sealed.bytes;
  return absl::OkStatus();
}

absl::Status Archive::Delete(const StreamFolder& folder) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> files, store_->List(folder.name()));
  for (const std::string& file : files)
    WARREN_RETURN_IF_ERROR(store_->Remove(absl::StrCat(folder.name(), "/", file)));
  return absl::OkStatus();
}

}  // namespace warren::backup
