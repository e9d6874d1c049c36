// Copies streams and their stored offsets during the steps of a migration.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"
#include "cli/migration/stream_record.h"

namespace warren::cli {

enum class StreamWay : uint8_t { kIn, kBack };
enum class StreamExtent : uint8_t {
  kToNow,  // Ends even if publishers are faster than the copy.
  kToEnd,
  kRecent,  // Like kToNow, but the copies get the current time: a stream keeps few given ones.
};

// Copies the messages that the other side lacks, and translates the stored offsets. Only warns if
// the other cluster does not have the stream protocol.
absl::Status CopyStreams(const Migration& migration, StreamWay way, StreamExtent extent);
// Prints which offsets of the source are which offsets of the target.
absl::Status ShowStreamOffsets(const Migration& migration, StreamWay way);
// Makes the next migration count from 0. Keeps the translation of offsets.
absl::Status ResetStreamCounts(const Migration& migration);

struct StreamProgress {
  uint64_t moved = 0;
  bool is_exact = true;               // False: more may have been moved, or lost.
  std::optional<uint64_t> left{};     // Nullopt: unknown, or there is no source.
  bool has_more_left = false;         // `left` is a lower bound.
  uint64_t skipped = 0;               // See StreamRecord.
  uint64_t skipped_opposite = 0;      // The same for the other direction of this migration.
  std::optional<uint64_t> dropped{};  // The messages at the skipped offsets.
  std::vector<StreamRecord::Run> runs{};
  absl::Status failure{};  // Why the streams could not be compared.

  std::string DescribeGaps() const;  // Empty if there are none.
};
// By vhost and name. Empty if the other cluster does not have the stream protocol.
using StreamProgresses = std::map<std::pair<std::string, std::string>, StreamProgress>;

// Asks both clusters once, and changes nothing.
absl::StatusOr<StreamProgresses> InspectStreams(const Migration& migration, StreamWay way);
// Waits for failed nodes. Returns FAILED_PRECONDITION if the target lacks a message of the source.
absl::StatusOr<StreamProgresses> VerifyStreams(const Migration& migration, StreamWay way);
// Returns FAILED_PRECONDITION if a stream has gaps, unless the call accepts them.
absl::Status RequireNoGaps(const Call& call, const StreamProgresses& streams);

struct StreamFinding {
  bool works = false;
  std::string detail{};
};
// `stream` is a row of the old cluster's list of queues.
StreamFinding CheckStream(const OldCluster& old, const boost::json::value& stream);

inline constexpr char kNoStreamProtocol[] =
    "its messages can only be copied if the plugin rabbitmq_stream is enabled in RabbitMQ";
inline constexpr char kNoListOfOffsets[] =
    "RabbitMQ cannot list its stored offsets, which needs version 3.13 and the plugin "
    "rabbitmq_stream_management: give their names with --offsets";

}  // namespace warren::cli
