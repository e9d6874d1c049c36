// StreamEnd: a stream in this cluster or in the other one, as a migration uses it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/connection/node.h"
#include "cli/migration/old_cluster.h"
#include "proto/admin.pb.h"

namespace warren::cli {

// A message or a sub-batch.
struct StreamEntry {
  uint64_t offset = 0;
  uint64_t end = 0;       // The offset after its messages. Copies have it as their publishing id.
  int64_t time_ms = 0;    // Of its chunk.
  std::string encoded{};  // See formats/stream/entry.h.
};
using StreamEntries = std::vector<StreamEntry>;
using StoredOffsets = std::map<std::string, uint64_t>;

// All functions wait. After UNAVAILABLE, a new object may succeed.
class StreamEnd {
 public:
  virtual ~StreamEnd() = default;
  // Returns some entries that end after `offset`. Returns none only if the stream has none.
  virtual absl::StatusOr<StreamEntries> Read(uint64_t offset) = 0;
  // After a Read() without entries: the offsets before this one are deleted. 0 if that is unknown;
  // RabbitMQ never deletes its last segment.
  virtual uint64_t deleted_end() const { return 0; }
  // The time 0 stands for the time of the call. The stream drops entries whose ids it has had from
  // this publisher.
  virtual absl::Status Append(const std::string& publisher, const StreamEntries& entries) = 0;
  virtual absl::StatusOr<uint64_t> LastId(const std::string& publisher) = 0;  // 0: none.
  virtual absl::StatusOr<StoredOffsets> ListOffsets() = 0;
  virtual absl::StatusOr<std::optional<uint64_t>> FindOffset(const std::string& name) = 0;
  virtual absl::Status StoreOffset(const std::string& name, uint64_t offset) = 0;
  // Whether only messages take offsets. In RabbitMQ, stored offsets do so too.
  virtual bool is_dense() const = 0;
};

// The results borrow the node and the cluster.
std::unique_ptr<StreamEnd> OpenStreamHere(Node* node, const admin::v1::Queue& stream);
// Uses the stream protocol. Returns NOT_FOUND if the stream is missing there.
enum class MissingStream : uint8_t { kReport, kCreate };
absl::StatusOr<std::unique_ptr<StreamEnd>> OpenStreamThere(const OldCluster* old,
                                                           const admin::v1::Queue& stream,
                                                           MissingStream missing);
// Uses the management API. Returns UNIMPLEMENTED if that has no such list.
absl::StatusOr<StoredOffsets> ListOffsetsThere(const OldCluster& old, const std::string& vhost,
                                               const std::string& stream);

// Adds the entries of a chunk that end after `from`. `chunk.encoded` contains all of them.
absl::Status SplitChunk(const StreamEntry& chunk, uint64_t from, StreamEntries* entries);
// Returns an encoded entry without the header section of its message. RabbitMQ before 3.13 cannot
// read that section.
std::string WithoutHeaderSection(std::string_view encoded);

}  // namespace warren::cli
