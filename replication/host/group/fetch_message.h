// FetchRequest and FetchAnswer: messages for fetching missing log entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/containers/interval_set.h"
#include "raft/snapshot.h"
#include "raft/types.h"

namespace warren::replication {

// Asks another member for entries.
struct FetchRequest {
  uint64_t number = 0;  // Chosen by the sender; returned in the answer.
  base::IntervalSet indexes;
  uint64_t bytes_max = 0;  // Approximate maximum size of the answer.
  // Entries above this index are needed for replay, even if they are dead.
  raft::Index needed_above;
  bool wants_details = false;  // See FetchAnswer. Requires: kProtocolDamageCounts.
};

// FetchAnswer::last_considered of a node that has no replica of the group.
inline constexpr raft::Index kNoReplica(base::IntervalSet::kPositionMax);

// Each requested index up to `last_considered` is either in `entries`, or in `dead`, or not
// available at this member.
struct FetchAnswer {
  uint64_t number = 0;
  raft::Index last_considered;
  base::IntervalSet dead;  // Entries that were committed and are no longer needed.
  std::vector<raft::Entry> entries;

  // ---- Only if the request wants details. They concern the entries above its `needed_above`.
  bool has_details = false;
  bool has_damaged = false;              // The member's log has one of them, but cannot read it.
  raft::SnapshotRef snapshot = nullptr;  // It covers one that is not available.
};

inline constexpr size_t kFetchIndexesBytesMax = size_t{1} << 20;
inline constexpr size_t kFetchEntriesMax = size_t{1} << 16;

// Format: docs/formats/envelope.md. Decoding accepts any bytes and returns DATA_LOSS, UNIMPLEMENTED
// or INVALID_ARGUMENT, like raft/codec.h. Each entry has its own checksum, which includes `group`.
base::BytesChain EncodeFetchRequest(const FetchRequest& request);
absl::StatusOr<FetchRequest> DecodeFetchRequest(const base::Bytes& bytes);
base::BytesChain EncodeFetchAnswer(raft::GroupId group, const FetchAnswer& answer);
absl::StatusOr<FetchAnswer> DecodeFetchAnswer(raft::GroupId group, const base::Bytes& bytes);

}  // namespace warren::replication
