#include "cli/migration/streams.h"

#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/stream_move.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

constexpr int kStreamAttemptsMax = 60;  // Without progress, a second apart.

absl::Status ForEachStream(
    const Migration& migration, StreamWay way,
    const std::function<absl::Status(const api::Queue&, StreamMove&)>& visit) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_ASSIGN_OR_RETURN(const auto stored, ReadStreamParameters(migration.call().node()));
  for (const api::Queue& queue : queues) {
    if (queue.type() != "stream") continue;
    StreamMove move(&migration, queue, way);
    move.Load(stored);
    WARREN_RETURN_IF_ERROR(visit(queue, move));
  }
  return absl::OkStatus();
}

// Tries again while a node of either side fails.
absl::Status RetryStream(const Migration& migration, const StreamMove& move,
                         const std::function<absl::Status()>& attempt) {
  int failures = 0;
  return migration.Await([&]() -> absl::StatusOr<std::string> {
    const uint64_t position = move.record().source_next;
    const absl::Status status = attempt();
    if (status.ok()) return "";
    if (move.record().source_next != position) failures = 0;
    if (!absl::IsUnavailable(status) || ++failures == kStreamAttemptsMax) return status;
    return std::string(status.message());
  });
}

}  // namespace

std::string StreamProgress::DescribeGaps() const {
  if (skipped == 0) return "";
  return absl::StrCat("retention has deleted ",
                      dropped    ? ""
                      : is_exact ? "up to "
                                 : "about ",
                      skipped, " messages before they were copied");
}

absl::Status CopyStreams(const Migration& migration, StreamWay way, StreamExtent extent) {
  Output& output = migration.call().output();
  bool has_copied = false;
  const auto copy = [&](const api::Queue& /*queue*/, StreamMove& move) -> absl::Status {
    if (migration.old().stream_uris().empty()) {
      output.Warn(absl::StrCat(move.name(), ": ", kNoStreamProtocol));
      return absl::OkStatus();
    }
    has_copied = true;
    WARREN_RETURN_IF_ERROR(RetryStream(migration, move, [&] { return move.Copy(extent); }));
    const std::string gaps = move.RecordedProgress().DescribeGaps();
    if (!gaps.empty() && extent == StreamExtent::kToNow)  // Otherwise the proof follows.
      output.Warn(absl::StrCat(move.name(), ": ", gaps));
    return absl::OkStatus();
  };
  WARREN_RETURN_IF_ERROR(ForEachStream(migration, way, copy));
  if (has_copied && extent == StreamExtent::kToNow)
    output.Remark(
        "the streams were copied up to now; keep migrate follow running for new messages");
  return absl::OkStatus();
}

absl::StatusOr<StreamProgresses> InspectStreams(const Migration& migration, StreamWay way) {
  StreamProgresses streams;
  if (migration.old().stream_uris().empty()) return streams;
  const auto inspect = [&streams](const api::Queue& queue, StreamMove& move) {
    const absl::StatusOr<StreamProgress> found = move.Inspect();
    StreamProgress& progress = streams[{queue.vhost(), queue.name()}];
    progress = found.ok() ? *found : move.RecordedProgress();
    progress.failure = found.status();
    return absl::OkStatus();
  };
  WARREN_RETURN_IF_ERROR(ForEachStream(migration, way, inspect));
  return streams;
}

absl::StatusOr<StreamProgresses> VerifyStreams(const Migration& migration, StreamWay way) {
  StreamProgresses streams;
  if (migration.old().stream_uris().empty()) return streams;
  const auto verify = [&](const api::Queue& queue, StreamMove& move) -> absl::Status {
    StreamProgress& progress = streams[{queue.vhost(), queue.name()}];
    const auto inspect = [&]() -> absl::Status {
      WARREN_ASSIGN_OR_RETURN(progress, move.Inspect());
      return absl::OkStatus();
    };
    WARREN_RETURN_IF_ERROR(RetryStream(migration, move, inspect));
    if (progress.left.value_or(0) == 0) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        move.name(),
        ": it has received messages since its copy: move their publisher, and repeat this step"));
  };
  WARREN_RETURN_IF_ERROR(ForEachStream(migration, way, verify));
  WARREN_RETURN_IF_ERROR(RequireNoGaps(migration.call(), streams));
  return streams;
}

absl::Status RequireNoGaps(const Call& call, const StreamProgresses& streams) {
  std::string text;
  for (const auto& [key, progress] : streams) {
    if (progress.skipped == 0) continue;
    absl::StrAppend(&text, "\n  ", Describe("stream", key.first, key.second), ": ",
                    progress.DescribeGaps());
  }
  if (text.empty() || call.Has("accept-gaps")) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "consumers that have moved may have missed messages. To end the migration without these, "
      "add --accept-gaps:",
      text));
}

absl::Status ShowStreamOffsets(const Migration& migration, StreamWay way) {
  const bool is_in = way == StreamWay::kIn;
  Output& output = migration.call().output();
  return ForEachStream(migration, way, [&](const api::Queue& /*queue*/, StreamMove& move) {
    const std::string name = move.name();
    const StreamRecord& record = move.record();
    if (record.runs.empty()) output.Remark(absl::StrCat(name, ": no message was copied"));
    if (record.source_forgotten > 0) {
      output.Remark(absl::StrCat(name, ": the translation of offsets before ",
                                 record.source_forgotten, " was not kept"));
    }
    for (const StreamRecord::Run& run : record.runs) {
      output.Remark(absl::StrCat(name, ": offsets ", run.source, "-", run.source + run.count - 1,
                                 is_in ? " there are " : " here are ", run.target, "-",
                                 run.target + run.count - 1, is_in ? " here" : " there"));
    }
    return absl::OkStatus();
  });
}

StreamFinding CheckStream(const OldCluster& old, const json::value& stream) {
  if (old.stream_uris().empty()) return {.detail = kNoStreamProtocol};
  api::Queue queue;
  queue.set_vhost(TextOf(stream, "vhost"));
  queue.set_name(TextOf(stream, "name"));
  const absl::Status opened = OpenStreamThere(&old, queue, MissingStream::kReport).status();
  if (!opened.ok()) return {.detail = absl::StrCat("cannot be copied now: ", opened.message())};
  const auto offsets = ListOffsetsThere(old, queue.vhost(), queue.name());
  constexpr char kWhen[] = "is copied while start, follow or finish runs, ";
  if (!offsets.ok()) return {.detail = absl::StrCat(kWhen, "but ", kNoListOfOffsets)};
  return {.works = true,
          .detail = absl::StrCat(kWhen, "with its times and ", offsets->size(),
                                 " stored offsets, but without publishing ids")};
}

}  // namespace warren::cli
