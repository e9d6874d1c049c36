#include "replication/host/group_spec.h"

#include <zstd.h>

#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/coding.h"
#include "base/status_macros.h"
#include "replication/host/removed_groups.h"
#include "replication/transport/hello.h"

namespace warren::replication {
namespace {

constexpr uint8_t kPlainState = 1;
constexpr uint8_t kCompressedState = 2;
constexpr uint8_t kStateWithResults = 3;
constexpr uint8_t kStateWithHistory = 4;
constexpr uint8_t kStateWithCopyVersion = 5;
constexpr uint8_t kStateWithLegacy = 6;
constexpr uint8_t kStateWithEntrySizes = 7;
constexpr size_t kCompressedFrom = size_t{64} << 10;
constexpr int kCompressionLevel = 1;     // Fast, because the shard waits meanwhile.
constexpr size_t kBlockHeaderBytes = 3;  // Defined by the zstd format.
constexpr uint8_t kVersion = 2;
constexpr size_t kVotersMax = 64;

absl::Status Damaged(std::string_view what) {
  return absl::DataLossError(absl::StrCat("group: ", absl::string_view(what.data(), what.size())));
}

bool IsDurability(uint8_t durability) {
  return durability <= static_cast<uint8_t>(Durability::kInMemory);
}

base::Bytes Compress(GroupKind kind, std::string_view state) {
  std::string sealed(2 + ZSTD_compressBound(state.size()), '\0');
  sealed[0] = static_cast<char>(kCompressedState);
  sealed[1] = static_cast<char>(kind);
  const size_t size = ZSTD_compress(sealed.data() + 2, sealed.size() - 2, state.data(),
                                    state.size(), kCompressionLevel);
  WARREN_CHECK_MSG(ZSTD_isError(size) == 0, ZSTD_getErrorName(size));
  sealed.resize(2 + size);
  return base::Bytes::Copy(sealed);  // The copy does not have the unused capacity.
}

absl::StatusOr<base::Bytes> Decompress(std::string_view compressed) {
  const uint64_t size = ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  // The claimed size comes from another node and may be wrong. Memory is allocated only for what
  // the blocks can contain. Both error values are larger than any size.
  const uint64_t blocks = compressed.size() / kBlockHeaderBytes;
  if (size > blocks * ZSTD_BLOCKSIZE_MAX) {
    return Damaged("the size of a snapshot's state is missing or too large");
  }
  std::string state(size, '\0');
  const size_t done =
      ZSTD_decompress(state.data(), state.size(), compressed.data(), compressed.size());
  if (ZSTD_isError(done) != 0 || done != size) {
    return Damaged("a snapshot's state cannot be decompressed");
  }
  return base::Bytes::Adopt(std::move(state));
}

absl::StatusOr<KindAndState> OpenMachineState(const base::Bytes& state) {
  base::Reader reader(state.view());
  const auto version = reader.Fixed8();
  const auto kind = reader.Fixed8();
  if (!reader.ok()) return Damaged("the kind of a snapshot's state is missing");
  const bool is_known = *version == kPlainState || *version == kCompressedState;
  if (!is_known || *kind == 0) {
    return absl::UnimplementedError(absl::StrCat("group: version ", int{*version}, " or kind ",
                                                 int{*kind}, " of a snapshot's state is unknown"));
  }
  KindAndState opened{
      .kind = static_cast<GroupKind>(*kind), .protocol = kProtocolMin, .bytes = state, .begin = 2};
  if (*version == kPlainState) return opened;
  opened.protocol = kProtocolCompressingStates;
  WARREN_ASSIGN_OR_RETURN(opened.bytes, Decompress(reader.rest()));
  opened.begin = 0;
  return opened;
}

base::Bytes AddPart(uint8_t version, std::string_view part, base::Bytes sealed) {
  if (part.empty()) return sealed;
  base::BytesBuilder whole(2 + base::Varint64Size(part.size()) + part.size() + sealed.size());
  base::PutFixed8(&whole, version);
  base::PutFixed8(&whole, static_cast<uint8_t>(KindOfState(sealed)));
  base::PutLengthPrefixed(&whole, part);
  whole.Append(sealed.view());
  return whole.Freeze();
}

// Removes what AddPart() has added. Returns no bytes if the state has no such part.
absl::StatusOr<base::Bytes> TakePart(uint8_t version, base::Bytes* state) {
  base::Reader reader(state->view());
  if (reader.Fixed8() != version) return base::Bytes();
  const auto kind = reader.Fixed8();
  const std::optional<std::string_view> part = reader.LengthPrefixed();
  if (!reader.ok()) return Damaged("the results or the history in a snapshot are truncated");
  base::Bytes taken = base::Bytes::Copy(*part);
  *state = state->Slice(state->size() - reader.remaining());
  if (KindOfState(*state) != static_cast<GroupKind>(*kind))
    return Damaged("a snapshot has two kinds");
  return taken;
}

}  // namespace

const char* Name(Durability durability) {
  return durability == Durability::kInMemory ? "in memory" : "on disk";
}

absl::Status Validate(const GroupSpec& spec) {
  if (spec.group.IsNone() || spec.group == kNodeGroup) {
    return absl::InvalidArgumentError(
        absl::StrCat("group ", spec.group.value(), ": invalid group number"));
  }
  if (spec.kind == GroupKind()) {
    return absl::InvalidArgumentError(
        absl::StrCat("group ", spec.group.value(), ": the kind is missing"));
  }
  if (spec.durability == Durability::kInMemory && spec.voters.size() != 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("group ", spec.group.value(),
                     ": a group in memory has exactly one member, not ", spec.voters.size()));
  }
  return absl::OkStatus();
}

base::Bytes SealState(GroupKind kind, std::string_view state, uint32_t protocol) {
  const bool may_compress = protocol >= kProtocolCompressingStates;
  if (may_compress && state.size() >= kCompressedFrom) return Compress(kind, state);
  base::BytesBuilder sealed(2 + state.size());
  base::PutFixed8(&sealed, kPlainState);
  base::PutFixed8(&sealed, static_cast<uint8_t>(kind));
  sealed.Append(state);
  return sealed.Freeze();
}

base::Bytes AddResults(base::Bytes sealed, std::string_view results) {
  return AddPart(kStateWithResults, results, std::move(sealed));
}

base::Bytes AddHistory(base::Bytes sealed, const History& history) {
  return AddPart(kStateWithHistory, history.empty() ? "" : history.Encode(), std::move(sealed));
}

base::Bytes AddCopyVersion(base::Bytes sealed, uint64_t version) {
  std::string part;
  if (version != 0) base::PutVarint64(&part, version);
  return AddPart(kStateWithCopyVersion, part, std::move(sealed));
}

base::Bytes AddLegacy(base::Bytes sealed, raft::Index index, std::string_view legacy) {
  std::string part;
  base::PutVarint64(&part, index.value());
  part.append(legacy);
  return AddPart(kStateWithLegacy, part, std::move(sealed));
}

base::Bytes AddEntrySizes(base::Bytes sealed, const EntrySizes& sizes) {
  return AddPart(kStateWithEntrySizes, sizes.Encode(), std::move(sealed));
}

absl::StatusOr<KindAndState> OpenState(const base::Bytes& state) {
  base::Bytes rest = state;
  WARREN_ASSIGN_OR_RETURN(const base::Bytes size_bytes, TakePart(kStateWithEntrySizes, &rest));
  std::optional<EntrySizes> sizes = EntrySizes::Decode(size_bytes.view());
  if (!sizes) return Damaged("the sizes of entries in a snapshot's state are invalid");
  WARREN_ASSIGN_OR_RETURN(const base::Bytes legacy, TakePart(kStateWithLegacy, &rest));
  WARREN_ASSIGN_OR_RETURN(const base::Bytes copy_version, TakePart(kStateWithCopyVersion, &rest));
  WARREN_ASSIGN_OR_RETURN(const base::Bytes history_bytes, TakePart(kStateWithHistory, &rest));
  WARREN_ASSIGN_OR_RETURN(const base::Bytes results, TakePart(kStateWithResults, &rest));
  std::optional<History> history = History::Decode(history_bytes.view());
  if (!history) return Damaged("the history in a snapshot's state is invalid");
  WARREN_ASSIGN_OR_RETURN(KindAndState opened, OpenMachineState(rest));
  if (rest.size() < state.size()) opened.protocol = kProtocolUpgradingMachines;
  if (base::Reader reader(legacy.view()); const auto index = reader.Varint64()) {
    opened.protocol = kProtocolMirroredQueues;
    opened.legacy_index = raft::Index(*index);
    opened.legacy = base::Bytes::Copy(reader.rest());
  }
  if (!size_bytes.empty()) opened.protocol = kProtocolTenants;
  opened.entry_sizes = *std::move(sizes);
  opened.results = results;
  opened.copy_version = base::Reader(copy_version.view()).Varint64().value_or(0);
  opened.history = *std::move(history);
  return opened;
}

GroupKind KindOfState(const base::Bytes& state) {
  return state.size() < 2 ? GroupKind() : static_cast<GroupKind>(state.view()[1]);
}

absl::Status UnknownKindError(GroupId group, GroupKind kind, NodeId node) {
  return absl::UnimplementedError(absl::StrCat(
      "group ", group.value(), ": node ", node.value(), " has no state machine of kind ",
      static_cast<int>(kind), "; run a version of the program that registers this kind"));
}

raft::Recovered FirstOf(const GroupSpec& spec, Incarnation incarnation) {
  const raft::EntryHead first = {.id = {.index = raft::Index(1), .term = raft::Term(1)},
                                 .time = {}};
  auto snapshot = std::make_shared<raft::Snapshot>();
  snapshot->last = first;
  snapshot->membership.voters = spec.voters;
  snapshot->terms = raft::TermRuns(first.id);
  snapshot->state = SealState(spec.kind, spec.state, kProtocolMin);
  raft::Recovered recovered;
  recovered.hard_state = {
      .term = first.id.term, .vote = {}, .commit = first.id.index, .amnesiac = false};
  recovered.base = first;
  recovered.membership = snapshot->membership;
  recovered.applied = first.id.index;
  recovered.snapshot = std::move(snapshot);
  recovered.incarnation = incarnation;
  return recovered;
}

base::BytesChain EncodeGroupSpec(const GroupSpec& spec) {
  std::string out;
  base::PutFixed8(&out, kVersion);
  base::PutFixed8(&out, static_cast<uint8_t>(spec.kind));
  base::PutFixed8(&out, static_cast<uint8_t>(spec.durability));
  base::PutVarint64(&out, spec.group.value());
  base::PutVarint64(&out, spec.voters.size());
  for (const NodeId voter : spec.voters) base::PutFixed64(&out, voter.value());
  base::PutLengthPrefixed(&out, spec.state);
  return base::BytesChain(base::Bytes::Adopt(std::move(out)));
}

absl::StatusOr<GroupSpec> DecodeGroupSpec(const base::Bytes& bytes) {
  base::Reader reader(bytes.view());
  const auto version = reader.Fixed8();
  const auto kind = reader.Fixed8();
  const auto durability = reader.Fixed8();
  if (!reader.ok()) return Damaged("the specification is truncated");
  if (*version != kVersion || *kind == 0 || !IsDurability(*durability)) {
    return absl::UnimplementedError(absl::StrCat("group: version ", int{*version}, ", kind ",
                                                 int{*kind}, " or durability ", int{*durability},
                                                 " is unknown"));
  }
  GroupSpec spec;
  spec.kind = static_cast<GroupKind>(*kind);
  spec.durability = static_cast<Durability>(*durability);
  spec.group = GroupId(reader.Varint64().value_or(0));
  const uint64_t voters = reader.Varint64().value_or(0);
  if (voters == 0 || voters > kVotersMax) {
    return Damaged(absl::StrCat(voters, " voters; 1 to ", kVotersMax, " are allowed"));
  }
  for (uint64_t i = 0; i < voters; ++i) {
    const NodeId voter(reader.Fixed64().value_or(0));
    if (voter.IsNone() || !spec.voters.Insert(voter)) return Damaged("a voter is invalid");
  }
  spec.state = reader.LengthPrefixed().value_or("");
  if (!reader.AtEnd() || spec.group.IsNone()) {
    return Damaged("the specification is truncated, names no group, or is followed by other bytes");
  }
  return spec;
}

}  // namespace warren::replication
