#include "replication/log/files/entry_file_directory.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/coding.h"
#include "base/status_macros.h"
#include "raft/codec.h"
#include "replication/log/disk/aligned_buffer.h"

namespace warren::log {
namespace {

// With smaller writes, retirements fall behind a busy write-ahead log on the same disk. Larger ones
// would delay its writes for longer.
constexpr size_t kWriteBytes = size_t{2} << 20;
// A large file is synced in parts. One long sync would delay the syncs of the write-ahead log.
constexpr uint64_t kUnsyncedBytesMax = uint64_t{8} << 20;
// The size of each read that searches for damage.
constexpr uint64_t kVerifyEntriesMax = 4096;
constexpr size_t kVerifyBytesMax = size_t{1} << 20;

std::string FileNameOf(const EntryFile& file) {
  return absl::StrCat(file.group.value(), "-", file.segment.value(), "-", file.first.value(), "-",
                      file.last.value(), "-", file.bytes, ".v1");
}

std::optional<EntryFile> ParseFileName(const std::string& name) {
  const std::vector<std::string> parts = absl::StrSplit(name, absl::ByAnyChar("-."));
  std::array<uint64_t, 5> numbers{};
  if (parts.size() != numbers.size() + 1) return std::nullopt;
  for (size_t i = 0; i < numbers.size(); ++i) {
    if (!absl::SimpleAtoi(parts[i], &numbers[i]) || numbers[i] > raft::kOrdinalMax) {
      return std::nullopt;
    }
  }
  const EntryFile file = {.group = GroupNo(numbers[0]),
                          .segment = SegmentNo(numbers[1]),
                          .first = raft::Index(numbers[2]),
                          .last = raft::Index(numbers[3]),
                          .bytes = static_cast<uint32_t>(numbers[4])};
  if (file.first > file.last || file.count() > file.bytes || FileNameOf(file) != name) {
    return std::nullopt;
  }
  return file;
}

// Returns fewer bytes at the end of the file.
absl::StatusOr<base::Bytes> ReadUpTo(const File& file, uint64_t offset, size_t size) {
  base::BytesBuilder bytes(size);
  WARREN_ASSIGN_OR_RETURN(const size_t read, file.Read(offset, size, bytes.Extend(size)));
  return bytes.Freeze().Slice(0, read);
}

// Returns the start of the first entry of `table`, and the ends of the entries to read. Stops
// before an offset that cannot be right.
std::vector<uint32_t> OffsetsToRead(std::string_view table, const EntryFile& file,
                                    size_t bytes_max) {
  base::Reader reader(table);
  std::vector<uint32_t> offsets = {reader.Fixed32().value_or(0)};
  while (const std::optional<uint32_t> end = reader.Fixed32()) {
    if (*end <= offsets.back() || *end > file.bytes) break;
    if (offsets.size() > 1 && *end - offsets.front() > bytes_max) break;
    offsets.push_back(*end);
  }
  return offsets;
}

// Appends to a new file with aligned writes. Does nothing after the first error.
class BlockWriter {
 public:
  explicit BlockWriter(File* file) : file_(file) {}

  void Append(std::string_view bytes) {
    while (!bytes.empty()) {
      const size_t taken = bytes.copy(buffer_.data() + buffered_, kWriteBytes - buffered_);
      bytes.remove_prefix(taken);
      buffered_ += taken;
      if (buffered_ == kWriteBytes) Flush();
    }
  }
  // Requires: size() is a multiple of kBlockBytes.
  void Flush() {
    if (status_.ok() && buffered_ > 0)
      status_ = file_->Write(written_, {buffer_.data(), buffered_});
    written_ += std::exchange(buffered_, 0);
    if (status_.ok() && written_ % kUnsyncedBytesMax == 0) status_ = file_->Sync();
  }

  uint64_t size() const { return written_ + buffered_; }
  const absl::Status& status() const { return status_; }

 private:
  File* const file_;
  AlignedBuffer buffer_{kWriteBytes};
  size_t buffered_ = 0;
  uint64_t written_ = 0;
  absl::Status status_;
};

}  // namespace

std::string EntryFileDirectory::PathOf(const EntryFile& file) const {
  return absl::StrCat(directory_, "/", FileNameOf(file));
}

bool EntryFileDirectory::IsAbsent(const EntryFile& file) const {
  return absl::IsNotFound(files_->Open(PathOf(file), OpenMode::kRead, Caching::kBuffered).status());
}

absl::StatusOr<std::vector<EntryFile>> EntryFileDirectory::List() const {
  std::vector<EntryFile> found;
  const absl::StatusOr<std::vector<std::string>> names = files_->List(directory_);
  if (absl::IsNotFound(names.status())) return found;
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (const std::optional<EntryFile> file = ParseFileName(name)) found.push_back(*file);
  }
  std::stable_sort(found.begin(), found.end(),
                   [](const EntryFile& a, const EntryFile& b) { return a.segment < b.segment; });
  return found;
}

absl::Status EntryFileDirectory::Write(const EntryFile& file, Caching caching,
                                       std::span<const uint32_t> sizes, Source source) {
  WARREN_RETURN_IF_ERROR(files_->CreateDirectories(directory_));
  is_synced_ = false;
  absl::Status filled = Fill(file, caching, sizes, source);
  if (!filled.ok()) WARREN_RETURN_IF_ERROR(Remove(file), filled.ToString());
  return filled;
}

absl::Status EntryFileDirectory::Fill(const EntryFile& file, Caching caching,
                                      std::span<const uint32_t> sizes, Source source) {
  WARREN_ASSIGN_OR_RETURN(const std::unique_ptr<File> out,
                          files_->Open(PathOf(file), OpenMode::kCreate, caching));
  const size_t padding = (kBlockBytes - file.bytes % kBlockBytes) % kBlockBytes;
  WARREN_RETURN_IF_ERROR(out->Allocate(file.bytes + padding));
  std::string table;
  auto offset = static_cast<uint32_t>(TableBytes(sizes.size()));
  base::PutFixed32(&table, offset);
  for (const uint32_t size : sizes) base::PutFixed32(&table, offset += size);
  BlockWriter writer(out.get());
  writer.Append(table);
  while (writer.status().ok() && writer.size() < file.bytes) {
    source([&writer](std::string_view bytes) { writer.Append(bytes); });
  }
  writer.Append(std::string(padding, '\0'));
  writer.Flush();
  WARREN_RETURN_IF_ERROR(writer.status());
  return base::IsPlanted<PlantedBug::kEntryFileNotSynced>(bug_) ? absl::OkStatus() : out->Sync();
}

absl::Status EntryFileDirectory::Remove(const EntryFile& file) {
  const absl::Status removed = files_->Remove(PathOf(file));
  if (removed.ok()) is_synced_ = false;
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

absl::Status EntryFileDirectory::Sync() {
  if (is_synced_) return absl::OkStatus();
  // An operator may have deleted the directory. The entries in it are then lost like any others.
  WARREN_RETURN_IF_ERROR(files_->CreateDirectories(directory_));
  WARREN_RETURN_IF_ERROR(files_->SyncDirectory(directory_));
  is_synced_ = true;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<base::Bytes>> EntryFileDirectory::Read(const EntryFile& file,
                                                                  raft::Index first,
                                                                  raft::Index last,
                                                                  size_t bytes_max) const {
  const size_t count = last - first + 1;
  const auto in = files_->Open(PathOf(file), OpenMode::kRead, Caching::kBuffered);
  if (absl::IsNotFound(in.status())) return std::vector<base::Bytes>(count);
  if (!in.ok()) return in.status();
  WARREN_ASSIGN_OR_RETURN(
      const base::Bytes table,
      ReadUpTo(**in, (first - file.first) * sizeof(uint32_t), TableBytes(count)));
  if (table.size() < TableBytes(1)) return std::vector<base::Bytes>(count);
  const std::vector<uint32_t> offsets = OffsetsToRead(table.view(), file, bytes_max);
  if (offsets.size() == 1) return std::vector<base::Bytes>(1);
  const uint32_t begin = offsets.front();
  WARREN_ASSIGN_OR_RETURN(const base::Bytes all, ReadUpTo(**in, begin, offsets.back() - begin));
  std::vector<base::Bytes> entries(offsets.size() - 1);
  for (size_t i = 0; i < entries.size() && offsets[i + 1] - begin <= all.size(); ++i) {
    entries[i] = all.Slice(offsets[i] - begin, offsets[i + 1] - offsets[i]);
  }
  return entries;
}

absl::StatusOr<base::IntervalSet> EntryFileDirectory::FindDamage(const EntryFile& file,
                                                                 raft::GroupId group) const {
  base::IntervalSet damaged;
  for (raft::Index index = file.first; index <= file.last;) {
    const raft::Index last = std::min(file.last, index + (kVerifyEntriesMax - 1));
    WARREN_ASSIGN_OR_RETURN(const std::vector<base::Bytes> entries,
                            Read(file, index, last, kVerifyBytesMax));
    for (const base::Bytes& encoded : entries) {
      if (!raft::DecodeEntry(group, index, encoded).ok()) damaged.Insert(index.value());
      index = index + 1;
    }
  }
  return damaged;
}

}  // namespace warren::log
