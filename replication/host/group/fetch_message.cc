#include "replication/host/group/fetch_message.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "raft/codec.h"

namespace warren::replication {
namespace {

constexpr uint8_t kVersion = 1;
constexpr uint8_t kVersionWithDetails = 2;

absl::Status Damaged(std::string_view what) {
  return absl::DataLossError(absl::StrCat("fetch: ", absl::string_view(what.data(), what.size())));
}

// Returns whether the message has details.
absl::StatusOr<bool> CheckVersion(std::optional<uint8_t> version) {
  if (!version.has_value()) return Damaged("empty");
  if (*version == kVersion || *version == kVersionWithDetails) return *version != kVersion;
  return absl::UnimplementedError(absl::StrCat("fetch: version ", int{*version},
                                               " is unknown; this program supports ",
                                               int{kVersionWithDetails}));
}

absl::StatusOr<base::IntervalSet> ReadIndexes(base::Reader& reader) {
  const auto bytes = reader.LengthPrefixed(kFetchIndexesBytesMax);
  if (!bytes.has_value()) return Damaged("indexes are truncated, or there are too many");
  return base::IntervalSet::Deserialize(*bytes);
}

}  // namespace

base::BytesChain EncodeFetchRequest(const FetchRequest& request) {
  std::string out;
  base::PutFixed8(&out, request.wants_details ? kVersionWithDetails : kVersion);
  base::PutVarint64(&out, request.number);
  base::PutVarint64(&out, request.bytes_max);
  base::PutVarint64(&out, request.needed_above.value());
  base::PutLengthPrefixed(&out, request.indexes.Serialize());
  return base::BytesChain(base::Bytes::Adopt(std::move(out)));
}

absl::StatusOr<FetchRequest> DecodeFetchRequest(const base::Bytes& bytes) {
  base::Reader reader(bytes.view());
  FetchRequest request;
  WARREN_ASSIGN_OR_RETURN(request.wants_details, CheckVersion(reader.Fixed8()));
  request.number = reader.Varint64().value_or(0);
  request.bytes_max = reader.Varint64().value_or(0);
  request.needed_above = raft::Index(reader.Varint64().value_or(0));
  WARREN_ASSIGN_OR_RETURN(request.indexes, ReadIndexes(reader));
  if (!reader.AtEnd()) return Damaged("a request is truncated, or followed by other bytes");
  return request;
}

base::BytesChain EncodeFetchAnswer(raft::GroupId group, const FetchAnswer& answer) {
  std::string out;
  base::PutFixed8(&out, answer.has_details ? kVersionWithDetails : kVersion);
  base::PutVarint64(&out, answer.number);
  base::PutVarint64(&out, answer.last_considered.value());
  base::PutLengthPrefixed(&out, answer.dead.Serialize());
  base::PutVarint64(&out, answer.entries.size());
  for (const raft::Entry& entry : answer.entries) {
    base::PutVarint64(&out, raft::kEntryHeaderBytes + entry.payload.size());
  }
  base::BytesChain chain(base::Bytes::Adopt(std::move(out)));
  for (const raft::Entry& entry : answer.entries) {
    chain.Append(raft::EncodeEntry(group, entry, entry.PayloadCrc()));
  }
  if (answer.has_details) chain.Append(base::Bytes::Copy(answer.has_damaged ? "d" : "-"));
  if (answer.snapshot != nullptr) chain.Append(raft::EncodeSnapshot(group, *answer.snapshot));
  return chain;
}

absl::StatusOr<FetchAnswer> DecodeFetchAnswer(raft::GroupId group, const base::Bytes& bytes) {
  base::Reader reader(bytes.view());
  FetchAnswer answer;
  WARREN_ASSIGN_OR_RETURN(answer.has_details, CheckVersion(reader.Fixed8()));
  answer.number = reader.Varint64().value_or(0);
  answer.last_considered = raft::Index(reader.Varint64().value_or(0));
  WARREN_ASSIGN_OR_RETURN(answer.dead, ReadIndexes(reader));
  const auto count = reader.Varint64();
  if (!count.has_value() || *count > kFetchEntriesMax || *count > reader.remaining()) {
    return Damaged("entries are truncated, or there are too many");
  }
  std::vector<uint64_t> sizes(*count);
  for (uint64_t& size : sizes) size = reader.Varint64().value_or(0);
  for (const uint64_t size : sizes) {
    const size_t at = bytes.size() - reader.remaining();
    if (!reader.View(size).has_value()) return Damaged("an entry is truncated");
    WARREN_ASSIGN_OR_RETURN(raft::Entry entry,
                            raft::DecodeEntry(group, std::nullopt, bytes.Slice(at, size)));
    if (!answer.entries.empty() && entry.id.index <= answer.entries.back().id.index) {
      return Damaged("entries are not sorted");
    }
    answer.entries.push_back(std::move(entry));
  }
  if (answer.has_details) {
    const std::optional<std::string_view> mark = reader.View(1);
    if (mark != "d" && mark != "-") return Damaged("the details are missing");
    answer.has_damaged = mark == "d";
    if (reader.AtEnd()) return answer;
    WARREN_ASSIGN_OR_RETURN(
        raft::Snapshot snapshot,
        raft::DecodeSnapshot(group, std::nullopt, bytes.Slice(bytes.size() - reader.remaining())));
    answer.snapshot = std::make_shared<raft::Snapshot>(std::move(snapshot));
    return answer;
  }
  if (!reader.AtEnd()) return Damaged("an answer is truncated, or followed by other bytes");
  return answer;
}

}  // namespace warren::replication
