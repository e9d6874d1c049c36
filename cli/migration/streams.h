// Copies streams and their stored offsets during the steps of a migration.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>

#include "absl/status/status.h"

#include "cli/migration/migration.h"

namespace warren::cli {

enum class StreamWay : uint8_t { kIn, kBack };
// kToNow ends even if publishers are faster than the copy. kVerify copies nothing, and fails
// if the other side lacks a message.
enum class StreamExtent : uint8_t { kToNow, kToEnd, kVerify };

// Copies the messages that the other side lacks, and translates the stored offsets. Only warns if
// the other cluster does not have the stream protocol.
absl::Status CopyStreams(const Migration& migration, StreamWay way, StreamExtent extent);
// Prints which offsets of the source are which offsets of the target.
absl::Status ShowStreamOffsets(const Migration& migration, StreamWay way);

struct StreamFinding {
  bool works = false;
  std::string detail{};
};
// `stream` is a row of the old cluster's list of queues.
StreamFinding CheckStream(const OldCluster& old, const boost::json::value& stream);

}  // namespace warren::cli
