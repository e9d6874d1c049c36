#include "operations/streams/stream_contents.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "broker/limits/vhost_quota.h"
#include "operations/messages/batch_publisher.h"
#include "operations/messages/stream_access.h"
#include "operations/streams/streams.h"
#include "replication/protocol/versions.h"

namespace warren::operations {
namespace {

constexpr size_t kStreamReplyBytes = 4 << 20;
constexpr size_t kBytesPerRepliedChunk = 64;
// No broker tells the filter values of a chunk. A filter of this size matches all of them.
constexpr std::string_view kFilterOfUnknownValues = "*";
// A quota sees a copy only after this time, in which at most so many further requests arrive.
constexpr absl::Duration kMeasuringTime = absl::Milliseconds(400);
constexpr uint64_t kUnmeasuredRequestsMax = 32;

absl::Status AppendWithOneTime(const Context& context, const broker::QueuePointer& queue,
                               const std::vector<broker::StreamHandle::NewEntry>& entries) {
  // Chunks can only show different times if their log times differ by a millisecond.
  absl::SleepFor(absl::Milliseconds(2));
  for (const auto& outcome : BatchPublisher(&context.broker).Append(queue, entries)) {
    if (outcome.kind == replication::PublishOutcome::Kind::kConfirmed) continue;
    return absl::UnavailableError(absl::StrCat(
        "stream '", queue->name, "' does not confirm; see stream_status and the disk alarms"));
  }
  return absl::OkStatus();
}

absl::Status RequireRoom(const Context& context, const admin::v1::WriteStreamRequest& request) {
  const auto quota = context.broker.quotas().Find(request.vhost());
  if (quota == nullptr || !quota->limits_publishers()) return absl::OkStatus();
  uint64_t bytes = 0;
  for (const auto& each : request.entries()) bytes += each.encoded().size();
  if (quota->HasRoomFor({.bytes = bytes * kUnmeasuredRequestsMax}, broker::Overdraft::kNone))
    return absl::OkStatus();
  absl::SleepFor(kMeasuringTime);
  const auto full = quota->FindFull({.bytes = bytes}, broker::Overdraft::kNone);
  if (!full) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(quota->WhyStopped(*full), ": raise it or make room, and repeat this step"));
}

// Checks all entries first: the id of a later one would hide that an earlier one is missing.
absl::StatusOr<std::vector<std::vector<broker::StreamHandle::NewEntry>>> GroupEntriesByTime(
    const admin::v1::WriteStreamRequest& request, size_t bytes_max) {
  std::vector<std::vector<broker::StreamHandle::NewEntry>> groups;
  for (const auto& each : request.entries()) {
    stream::EntryReader reader(each.encoded());
    const std::optional<stream::Entry> entry = reader.Next();
    if (!entry || !reader.AtEnd() || !stream::IsAcceptable(*entry) || each.time_ms() < 0)
      return absl::InvalidArgumentError("an entry of the stream is invalid");
    if (each.encoded().size() > bytes_max)
      return absl::InvalidArgumentError("a message is too large: raise max_message_size");
    std::optional<stream::Timestamp> time;
    if (each.time_ms() > 0) time = stream::Timestamp{each.time_ms()};
    if (groups.empty() || groups.back().back().time != time) groups.emplace_back();
    groups.back().push_back({.entry = *entry,
                             .reference = request.reference(),
                             .id = stream::PublishingId(each.publishing_id()),
                             .chunk_filter = kFilterOfUnknownValues,
                             .time = time});
  }
  return groups;
}

}  // namespace

absl::Status ReadStream(const Context& context, const admin::v1::ReadStreamRequest& request,
                        admin::v1::StreamChunks* reply) {
  WARREN_ASSIGN_OR_RETURN(const auto queue, FindStream(context, request.vhost(), request.stream()));
  size_t bytes = 0;
  const auto add = [&](const broker::StreamChunk& chunk) {
    admin::v1::StreamChunks::Chunk& added = *reply->add_chunks();
    added.set_offset(chunk.header.first_offset.value());
    added.set_time_ms(chunk.header.timestamp.ms);
    added.set_entries(std::string(chunk.data.view()));
    bytes += chunk.data.size() + kBytesPerRepliedChunk;
    return bytes < kStreamReplyBytes;
  };
  StreamAccess access(&context.broker, queue);
  WARREN_RETURN_IF_ERROR(access.ReadChunks(stream::Offset(request.offset()), add));
  if (!reply->chunks().empty()) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(const broker::StreamStatus status, access.GetStatus());
  reply->set_first_offset(status.first.value());
  return absl::OkStatus();
}

absl::Status WriteStream(const Context& context, const admin::v1::WriteStreamRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const auto queue, FindStream(context, request.vhost(), request.stream()));
  if (!context.broker.topology()->site().ServesClients() || queue->copy_of)
    return absl::FailedPreconditionError("the stream is only a copy in this cluster");
  if (context.broker.topology()->settings().protocol < replication::kProtocolMirroredQueues)
    return absl::FailedPreconditionError("streams can be copied when all nodes are upgraded");
  if (request.reference().empty() || request.reference().size() > broker::kReferenceBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the reference must have 1 to ", broker::kReferenceBytesMax, " bytes"));
  }
  const size_t bytes_max = context.broker.config().handles.session.message_bytes_max;
  WARREN_ASSIGN_OR_RETURN(const auto groups, GroupEntriesByTime(request, bytes_max));
  WARREN_RETURN_IF_ERROR(RequireRoom(context, request));
  for (const auto& group : groups) WARREN_RETURN_IF_ERROR(AppendWithOneTime(context, queue, group));
  if (!request.has_stored_offset()) return absl::OkStatus();
  return StreamAccess(&context.broker, queue)
      .StoreOffset(request.reference(), stream::Offset(request.stored_offset()));
}

}  // namespace warren::operations
