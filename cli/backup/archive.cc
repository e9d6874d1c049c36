#include "cli/backup/archive.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "cli/backup/crypto.h"

namespace warren::backup {
namespace {

constexpr std::string_view kMagic = "WARRENBK";
constexpr uint8_t kArchiveVersion = 1;
constexpr size_t kSaltBytes = 16;
constexpr size_t kChecksumBytes = 4;
constexpr size_t kKeyBytesMin = 32;
constexpr size_t kKeyBytesMax = 4096;
// The flags of a manifest.
constexpr uint64_t kIsPartial = 1;
constexpr uint64_t kHasHistories = 2;
constexpr uint64_t kSharesStreams = 4;
constexpr uint64_t kIsIncomplete = 8;
constexpr uint64_t kHasExactCuts = 16;
constexpr uint64_t kIsFollowed = 32;
constexpr char kIndexFolder[] = "index";

std::string NameOf(uint64_t series, uint64_t file) {
  return absl::StrCat(FolderName(series), "/", file == 0 ? "manifest" : FlowName(file));
}

// Ignores all names that name_of() does not produce.
absl::StatusOr<std::vector<uint64_t>> NumbersIn(Store& store, const std::string& folder,
                                                std::string (*name_of)(uint64_t)) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> names, store.List(folder));
  std::vector<uint64_t> numbers;
  for (const std::string& name : names) {
    uint64_t number = 0;
    if (absl::SimpleAtoi(name.substr(0, name.find('.')), &number) && number > 0 &&
        name_of(number) == name) {
      numbers.push_back(number);
    }
  }
  std::ranges::sort(numbers);
  return numbers;
}

void PutPositions(const standby::Positions& positions, std::string* out) {
  base::PutVarint64(out, positions.size());
  for (const auto& [queue, at] : positions) {
    for (const uint64_t number :
         {queue.value(), at.through.value(), at.as_of.value(), at.term.value()}) {
      base::PutVarint64(out, number);
    }
  }
}

standby::Positions ReadPositions(base::Reader& in) {
  const auto next = [&in] { return in.Varint64().value_or(0); };
  standby::Positions positions;
  for (uint64_t count = next(); count > 0 && in.ok(); --count) {
    standby::Position& at = positions[raft::GroupId(next())];
    at = {raft::Index(next()), raft::Index(next()), raft::Term(next())};
  }
  return positions;
}

// Empty if an earlier version could have written the manifest.
std::string EncodeHistories(const Manifest& manifest) {
  std::string bytes;
  const auto has_branch = [](const auto& each) { return !each.second.branch.IsNone(); };
  if (!manifest.is_kept && manifest.catalog == standby::History() && manifest.doubted.empty() &&
      std::ranges::none_of(manifest.positions, has_branch))
    return bytes;
  base::PutVarint64(&bytes, uint64_t{manifest.is_kept});
  base::PutLengthPrefixed(&bytes, manifest.catalog.Encode());
  for (const auto& [queue, at] : manifest.positions) base::PutFixed64(&bytes, at.branch.value());
  for (const raft::GroupId queue : manifest.doubted) base::PutVarint64(&bytes, queue.value());
  return bytes;
}

bool ReadHistories(base::Reader in, Manifest* manifest) {
  manifest->is_kept = in.Varint64().value_or(0) != 0;
  const auto catalog = standby::History::Decode(in.LengthPrefixed().value_or(""));
  manifest->catalog = catalog.value_or(standby::History());
  for (auto& [queue, at] : manifest->positions)
    at.branch = standby::BranchId(in.Fixed64().value_or(0));
  while (in.ok() && !in.AtEnd()) manifest->doubted.emplace_back(in.Varint64().value_or(0));
  return catalog && in.ok();
}

absl::StatusOr<base::Secret> ReadKey(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    return absl::InvalidArgumentError(
        absl::StrCat("--key-file: cannot read ", path, ": ", std::strerror(errno)));
  }
  std::string key(kKeyBytesMax + 1, '\0');
  key.resize(static_cast<size_t>(file.read(key.data(), kKeyBytesMax + 1).gcount()));
  const bool is_too_long = key.size() > kKeyBytesMax;
  if (key.size() > kKeyBytesMin && key.ends_with('\n')) key.pop_back();
  if (key.size() >= kKeyBytesMin && !is_too_long) return base::Secret(std::move(key));
  return absl::InvalidArgumentError(
      absl::StrCat("--key-file: ", path, " must have ", kKeyBytesMin, " to ", kKeyBytesMax,
                   " random bytes; create it with `openssl rand -base64 32`"));
}

}  // namespace

std::string FolderName(uint64_t series) { return absl::StrFormat("%06d", series); }
std::string FlowName(uint64_t file) { return absl::StrFormat("%08d.flow", file); }
std::string IndexName(uint64_t series) {
  return absl::StrCat(kIndexFolder, "/", FolderName(series));
}

std::string ToText(raft::LogTime time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ",
                          absl::FromUnixMicros(static_cast<int64_t>(time.value())),
                          absl::UTCTimeZone());
}

std::string WarningOfKept(const Manifest& manifest) {
  return absl::StrCat("the cluster has lost messages or gone backwards after series ",
                      manifest.series,
                      ", so later series may lack messages that it has. It is kept until you delete"
                      " its folder and ",
                      IndexName(manifest.series), "; to restore it, use --time ",
                      ToText(manifest.Shown(manifest.last)));
}

absl::StatusOr<Archive> Archive::Open(const std::string& target, const std::string& key_file) {
  base::Secret key;
  if (!key_file.empty()) {
    WARREN_ASSIGN_OR_RETURN(key, ReadKey(key_file));
  }
  if (target.starts_with("s3://")) {
    WARREN_ASSIGN_OR_RETURN(std::unique_ptr<Store> bucket, OpenBucket(target));
    return Archive(std::move(bucket), std::move(key));
  }
  if (target.empty() || target.contains("://"))
    return absl::InvalidArgumentError("the target must be a directory or s3://bucket/prefix");
  return Archive(OpenDirectory(target), std::move(key));
}

Archive::Archive(std::unique_ptr<Store> store, base::Secret key)
    : store_(std::move(store)), key_(std::move(key)) {}

std::string Archive::PathOf(uint64_t series, uint64_t file) const {
  return store_->PathOf(NameOf(series, file));
}

absl::StatusOr<std::vector<uint64_t>> Archive::ListSeries() const {
  return NumbersIn(*store_, "", FolderName);
}

absl::StatusOr<std::vector<uint64_t>> Archive::ListFiles(uint64_t series) const {
  return NumbersIn(*store_, FolderName(series), FlowName);
}

absl::StatusOr<std::vector<uint64_t>> Archive::ListIndex() const {
  return NumbersIn(*store_, kIndexFolder, FolderName);
}

absl::Status Archive::CheckSizes(const Manifest& manifest) const {
  for (const StreamFolder& folder : manifest.streams)
    WARREN_RETURN_IF_ERROR(CheckFolder(folder.name(), folder.files, folder.bytes));
  return CheckFolder(FolderName(manifest.series), manifest.files, manifest.bytes);
}

absl::Status Archive::CheckFolder(const std::string& folder, uint64_t files,
                                  uint64_t expected) const {
  WARREN_ASSIGN_OR_RETURN(const Store::Sizes sizes, store_->ListSizes(folder));
  uint64_t bytes = 0;
  for (uint64_t file = 1; file <= files; ++file) {
    const auto found = sizes.find(FlowName(file));
    if (found == sizes.end())
      return absl::NotFoundError(PathOf(folder + "/" + FlowName(file)) + " is missing");
    bytes += found->second;
  }
  if (bytes == expected) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(PathOf(folder), " is damaged: its files have ", bytes,
                                          " bytes instead of ", expected));
}

// The series of a repeated rejoin have the same cluster, so only the last one of them is named.
absl::StatusOr<std::vector<std::string>> Archive::NameHiddenSeries(const Manifest& chosen,
                                                                   bool is_incomplete) const {
  WARREN_ASSIGN_OR_RETURN(std::vector<uint64_t> all, ListSeries());
  std::ranges::reverse(all);
  std::set<std::string> named;
  std::vector<std::string> warnings;
  for (const uint64_t series : all) {
    const absl::StatusOr<Manifest> other = ReadManifest(series);
    if (!other.ok() || !other->IsUsable() || other->is_being_deleted) continue;
    if (other->is_kept && series < chosen.series) warnings.push_back(WarningOfKept(*other));
    const bool is_own = other->cluster == chosen.cluster;
    if (is_own && (!is_incomplete || series >= chosen.series)) continue;
    if (!named.insert(other->cluster).second) continue;
    const char* what = "is of another cluster, or of this one before a promotion or recovery";
    if (other->is_partial) what = "has the messages of another rejoin";
    if (is_own) what = "is earlier, and may have the missing messages";
    warnings.push_back(absl::StrCat("series ", series, " of ", path(), " ", what,
                                    "; to restore it, use --time ",
                                    ToText(other->Shown(other->last))));
  }
  return warnings;
}

absl::Status Archive::Write(const std::string& name, Sealed* sealed, Store::IfExists rule) {
  std::string bytes(kMagic);
  base::PutFixed8(&bytes, kArchiveVersion);
  base::PutFixed8(&bytes, key_.empty() ? 0 : 1);
  base::PutFixed64(&bytes, sealed->id);
  base::PutFixed64(&bytes, sealed->file);
  base::PutFixed32(&bytes, sealed->previous);
  bytes += RandomBytes(kSaltBytes);
  if (key_.empty()) {
    bytes += sealed->body.view();
  } else {
    bytes += Encrypt(key_.Reveal(), bytes, sealed->body.view());
  }
  sealed->checksum = base::Crc32c(bytes);
  base::PutFixed32(&bytes, sealed->checksum);
  sealed->bytes = bytes.size();
  return store_->Write(name, bytes, rule);
}

absl::StatusOr<Archive::Sealed> Archive::Read(const std::string& name, uint64_t file) const {
  const std::string path = PathOf(name);
  WARREN_ASSIGN_OR_RETURN(std::string stored, store_->Read(name));
  const base::Bytes all = base::Bytes::Adopt(std::move(stored));
  const std::string_view covered =
      all.view().substr(0, all.size() - std::min(all.size(), kChecksumBytes));
  Sealed sealed{.checksum = base::Crc32c(covered), .bytes = all.size()};
  base::Reader in(covered);
  if (base::Reader(all.view().substr(covered.size())).Fixed32() != sealed.checksum ||
      in.View(kMagic.size()) != kMagic) {
    return absl::DataLossError(path + " is damaged");
  }
  if (in.Fixed8() != kArchiveVersion)
    return absl::UnimplementedError(path + " was written by a later version of Warren");
  const bool is_encrypted = in.Fixed8() == 1;
  sealed.id = in.Fixed64().value_or(0);
  sealed.file = in.Fixed64().value_or(0);
  sealed.previous = in.Fixed32().value_or(0);
  if (!in.View(kSaltBytes) || sealed.file != file)
    return absl::DataLossError(path + " is damaged: it has the contents of another file");
  if (is_encrypted == key_.empty()) {
    return absl::InvalidArgumentError(path + (is_encrypted ? " is encrypted; use --key-file"
                                                           : " is not encrypted; omit --key-file"));
  }
  const size_t header_bytes = covered.size() - in.remaining();
  sealed.body = all.Slice(header_bytes, in.remaining());
  if (!is_encrypted) return sealed;
  auto plain = Decrypt(key_.Reveal(), covered.substr(0, header_bytes), in.rest());
  if (!plain) return absl::InvalidArgumentError(path + " has another key, or was altered");
  sealed.body = base::Bytes::Adopt(*std::move(plain));
  return sealed;
}

absl::Status Archive::WriteManifest(const Manifest& manifest, Store::IfExists rule) {
  return WriteManifestTo(NameOf(manifest.series, 0), manifest, rule);
}

absl::StatusOr<Manifest> Archive::ReadManifest(uint64_t series) const {
  return ReadManifestFrom(NameOf(series, 0), series);
}

absl::Status Archive::WriteIndex(const Manifest& manifest) {
  return WriteManifestTo(IndexName(manifest.series), manifest, Store::IfExists::kReplace);
}

absl::StatusOr<Manifest> Archive::ReadIndex(uint64_t series) const {
  return ReadManifestFrom(IndexName(series), series);
}

absl::Status Archive::RemoveFromIndex(uint64_t series) { return store_->Remove(IndexName(series)); }

absl::Status Archive::WriteManifestTo(const std::string& name, const Manifest& manifest,
                                      Store::IfExists rule) {
  const std::string histories = EncodeHistories(manifest);
  const uint64_t flags =
      (manifest.is_partial ? kIsPartial : 0) | (histories.empty() ? 0 : kHasHistories) |
      (manifest.shares_streams ? kSharesStreams : 0) |
      (manifest.has_exact_cuts ? kHasExactCuts : 0) | (manifest.is_followed ? kIsFollowed : 0) |
      (manifest.shares_streams && manifest.is_incomplete ? kIsIncomplete : 0);
  std::string body;
  for (const uint64_t number :
       {manifest.files, manifest.bytes, manifest.base_bytes, manifest.first.value(),
        manifest.last.value(), uint64_t{manifest.is_being_deleted}, flags}) {
    base::PutVarint64(&body, number);
  }
  base::PutLengthPrefixed(&body, manifest.cluster);
  PutPositions(manifest.start, &body);
  PutPositions(manifest.positions, &body);
  if (!histories.empty()) base::PutLengthPrefixed(&body, histories);
  if (manifest.shares_streams) PutStreamFolders(manifest.streams, &body);
  manifest.clock.AppendTo(&body);
  Sealed sealed{.id = manifest.id,
                .previous = manifest.checksum,
                .body = base::Bytes::Adopt(std::move(body))};
  return Write(name, &sealed, rule);
}

absl::StatusOr<Manifest> Archive::ReadManifestFrom(const std::string& name, uint64_t series) const {
  WARREN_ASSIGN_OR_RETURN(const Sealed sealed, Read(name, 0));
  base::Reader in(sealed.body.view());
  const auto next = [&in] { return in.Varint64().value_or(0); };
  Manifest manifest{.series = series, .id = sealed.id, .checksum = sealed.previous};
  manifest.files = next();
  manifest.bytes = next();
  manifest.base_bytes = next();
  manifest.first = raft::LogTime(next());
  manifest.last = raft::LogTime(next());
  manifest.is_being_deleted = next() != 0;
  const uint64_t flags = next();
  manifest.is_partial = (flags & kIsPartial) != 0;
  manifest.cluster = in.LengthPrefixed().value_or("");
  manifest.start = ReadPositions(in);
  manifest.positions = ReadPositions(in);
  const bool is_valid = (flags & kHasHistories) == 0 ||
                        ReadHistories(base::Reader(in.LengthPrefixed().value_or("")), &manifest);
  manifest.is_incomplete = (flags & kIsIncomplete) != 0;
  manifest.has_exact_cuts = (flags & kHasExactCuts) != 0;
  manifest.is_followed = (flags & kIsFollowed) != 0;
  manifest.shares_streams = (flags & kSharesStreams) != 0;
  auto streams = ReadStreamFolders(manifest.shares_streams ? in.LengthPrefixed().value_or("") : "");
  manifest.clock = ClockHistory::Read(in);
  if (!is_valid || !streams || !in.AtEnd())
    return absl::DataLossError(PathOf(name) + " is damaged");
  manifest.streams = *std::move(streams);
  return manifest;
}

absl::StatusOr<FlowFile> Archive::ReadFile(const Manifest& manifest, uint64_t file) const {
  WARREN_ASSIGN_OR_RETURN(const Sealed sealed, Read(NameOf(manifest.series, file), file));
  const std::string path = PathOf(manifest.series, file);
  if (manifest.id != 0 && sealed.id != manifest.id)
    return absl::DataLossError(path + " is damaged: it belongs to another series");
  FlowFile result{.previous = sealed.previous, .checksum = sealed.checksum, .bytes = sealed.bytes};
  for (base::Reader in(sealed.body.view()); !in.AtEnd();) {
    const std::optional<std::string_view> frame = in.LengthPrefixed();
    if (!frame) return absl::DataLossError(path + " is damaged");
    const size_t end = sealed.body.size() - in.remaining();
    result.frames.push_back(sealed.body.Slice(end - frame->size(), frame->size()));
  }
  if (!manifest.shares_streams) return result;
  auto attached =
      result.frames.empty() ? std::nullopt : ReadStreamFolders(result.frames.front().view());
  if (!attached) return absl::DataLossError(path + " is damaged");
  result.attached = *std::move(attached);
  result.frames.erase(result.frames.begin());
  return result;
}

absl::Status Archive::AddFile(const std::vector<base::Bytes>& frames, Manifest* manifest,
                              const std::vector<StreamFolder>& attached) {
  std::string body;
  if (manifest->shares_streams) PutStreamFolders(attached, &body);
  for (const base::Bytes& frame : frames) base::PutLengthPrefixed(&body, frame.view());
  Sealed sealed{.id = manifest->id,
                .file = manifest->files + 1,
                .previous = manifest->checksum,
                .body = base::Bytes::Adopt(std::move(body))};
  WARREN_RETURN_IF_ERROR(
      Write(NameOf(manifest->series, sealed.file), &sealed, Store::IfExists::kFail));
  manifest->files = sealed.file;
  manifest->checksum = sealed.checksum;
  manifest->bytes += sealed.bytes;
  return absl::OkStatus();
}

// After an interruption, the rest of the series must not look like damage.
absl::Status Archive::Delete(Manifest manifest) {
  manifest.is_being_deleted = true;
  WARREN_RETURN_IF_ERROR(WriteManifest(manifest, Store::IfExists::kReplace));
  WARREN_RETURN_IF_ERROR(RemoveFromIndex(manifest.series));
  WARREN_ASSIGN_OR_RETURN(std::vector<uint64_t> files, ListFiles(manifest.series));
  files.push_back(0);
  for (const uint64_t file : files)
    WARREN_RETURN_IF_ERROR(store_->Remove(NameOf(manifest.series, file)));
  return absl::OkStatus();
}

}  // namespace warren::backup
