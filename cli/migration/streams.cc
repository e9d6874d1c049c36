#include "cli/migration/streams.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/stream_copy.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

constexpr int kStreamAttemptsMax = 60;  // Without progress, a second apart.
constexpr char kNoStreamProtocol[] =
    "its messages can only be copied if the plugin rabbitmq_stream is enabled in RabbitMQ";
constexpr char kNoListOfOffsets[] =
    "RabbitMQ cannot list its stored offsets, which needs version 3.13 and the plugin "
    "rabbitmq_stream_management: give their names with --offsets";

// Each stream has a global parameter with the records of both directions.
std::string ParameterOfStream(const Migration& migration, const api::Queue& stream) {
  const auto hash = [](const std::string& text) {
    return absl::StrCat(absl::Hex(base::Crc32c(text), absl::kZeroPad8));
  };
  return absl::StrCat(kMigrationName, "-stream ", hash(migration.old().name()),
                      hash(stream.vhost()), hash(stream.name()), " ", stream.name().substr(0, 200));
}

absl::StatusOr<std::map<std::string, json::value>> ReadStreamParameters(Node& node) {
  std::map<std::string, json::value> values;
  const auto add = [&values](const api::GlobalParameter& row) {
    boost::system::error_code ignored;
    values[row.name()] = json::parse(row.value().text(), ignored);
  };
  WARREN_RETURN_IF_ERROR(node.Read(&api::ParameterAdmin::Stub::ListGlobalParameters,
                                   api::ListGlobalParametersRequest(), add));
  return values;
}

const char* KeyOfWay(StreamWay way) { return way == StreamWay::kIn ? "in" : "back"; }

// Copies one stream with its offsets.
class StreamMove {
 public:
  StreamMove(const Migration& migration, const api::Queue& stream, StreamWay way,
             const json::value& stored)
      : migration_(migration),
        stream_(stream),
        way_(way),
        other_way_(way == StreamWay::kIn ? StreamWay::kBack : StreamWay::kIn),
        record_(StreamRecord::FromJson(FieldOf(stored, KeyOfWay(way_)))),
        opposite_(StreamRecord::FromJson(FieldOf(stored, KeyOfWay(other_way_)))),
        saved_(Serialize()) {
    const std::string names = migration.call().Get("offsets", "");
    for (const absl::string_view name : absl::StrSplit(names, ',', absl::SkipEmpty()))
      record_.names.emplace(name);
  }

  // Tries again while a node of either side fails.
  absl::Status Run(StreamExtent extent) {
    const int64_t until_ms = extent == StreamExtent::kToEnd
                                 ? INT64_MAX
                                 : absl::ToUnixMillis(base::SystemClock().WallNow());
    return migration_.Await([&]() -> absl::StatusOr<std::string> {
      const absl::Status status = base::Annotate(Try(extent, until_ms), Name());
      if (status.ok()) return "";
      if (!absl::IsUnavailable(status) || ++failures_ == kStreamAttemptsMax) return status;
      return std::string(status.message());
    });
  }

 private:
  std::string Name() const { return Describe("stream", stream_.vhost(), stream_.name()); }
  void Warn(const std::string& text) const {
    migration_.call().output().Warn(absl::StrCat(Name(), ": ", text));
  }

  absl::Status Try(StreamExtent extent, int64_t until_ms) {
    const bool is_in = way_ == StreamWay::kIn;
    const auto there = OpenStreamThere(&migration_.old(), stream_,
                                       is_in ? MissingStream::kReport : MissingStream::kCreate);
    if (is_in && absl::IsNotFound(there.status())) return absl::OkStatus();
    WARREN_RETURN_IF_ERROR(there.status());
    const auto here = OpenStreamHere(&migration_.call().node(), stream_);
    StreamEnd* const source = is_in ? there->get() : here.get();
    StreamEnd* const target = is_in ? here.get() : there->get();
    StreamCopy earlier({target, source, &opposite_, &record_, migration_.old().name()});
    StreamCopy copy({source, target, &record_, &opposite_, migration_.old().name()});
    WARREN_RETURN_IF_ERROR(earlier.ForgetReplacedStreams());
    WARREN_RETURN_IF_ERROR(copy.ForgetReplacedStreams());
    WARREN_RETURN_IF_ERROR(earlier.Compare());
    if (extent == StreamExtent::kVerify) return Verify(&copy);
    // Before the messages, so that these include all that the consumers have processed.
    WARREN_ASSIGN_OR_RETURN(StoredOffsets offsets, ReadOffsets(source));
    while (true) {
      WARREN_RETURN_IF_ERROR(copy.Compare());
      WARREN_RETURN_IF_ERROR(MoveOffsets(record_.source_next, target, &offsets));
      if (copy.copied_time_ms() > until_ms) break;
      WARREN_ASSIGN_OR_RETURN(const bool has_copied, copy.CopyMore([this] { return Save(); }));
      if (!has_copied) break;
      failures_ = 0;
    }
    WARREN_RETURN_IF_ERROR(MoveOffsets(UINT64_MAX, target, &offsets));
    return Save();
  }

  static absl::Status Verify(StreamCopy* copy) {
    WARREN_RETURN_IF_ERROR(copy->Compare());
    WARREN_ASSIGN_OR_RETURN(const StreamEntries left, copy->ReadUncopied());
    if (left.empty()) return absl::OkStatus();
    return absl::FailedPreconditionError(
        "it has received messages since its copy: move their publisher, and repeat this step");
  }

  absl::StatusOr<StoredOffsets> ReadOffsets(StreamEnd* source) {
    absl::StatusOr<StoredOffsets> offsets = source->ListOffsets();
    const auto is_of_link = [](const auto& each) { return each.first.starts_with("warren-link-"); };
    if (offsets.ok()) std::erase_if(*offsets, is_of_link);
    if (offsets.ok() || way_ == StreamWay::kBack) return offsets;
    // A failure of the moment does not show that there is no list.
    if (absl::IsUnavailable(offsets.status()) && !migration_.old().IsOlderThan(3, 13) &&
        record_.names.empty())
      return base::Annotate(offsets.status(), "cannot list the offsets (or use --offsets)");
    if (record_.names.empty() && !std::exchange(has_warned_, true))
      Warn(absl::StrCat(kNoListOfOffsets, " (", offsets.status().message(), ")"));
    StoredOffsets named;
    for (const std::string& name : record_.names) {
      WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> offset, source->FindOffset(name));
      if (offset) named[name] = *offset;
    }
    return named;
  }

  // Moves and removes the offsets before `end`. A consumer that has moved keeps its later offset.
  absl::Status MoveOffsets(uint64_t end, StreamEnd* target, StoredOffsets* offsets) {
    for (const auto& [name, offset] : *offsets) {
      if (offset >= end) continue;
      const std::optional<uint64_t> translated = record_.Translate(offset, opposite_);
      WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> stored, target->FindOffset(name));
      if (translated > stored) {
        if (absl::Status status = target->StoreOffset(name, translated.value_or(0)); !status.ok())
          return status;
      } else if (!stored) {
        Warn(absl::StrCat("the offset ", offset, " of '", name,
                          "' has no translation: start that consumer at the first message"));
      }
    }
    std::erase_if(*offsets, [end](const auto& each) { return each.second < end; });
    return absl::OkStatus();
  }

  std::string Serialize() const {
    return json::serialize(json::object{{"vhost", stream_.vhost()},
                                        {KeyOfWay(way_), record_.ToJson()},
                                        {KeyOfWay(other_way_), opposite_.ToJson()}});
  }

  absl::Status Save() {
    api::GlobalParameter request;
    request.set_name(ParameterOfStream(migration_, stream_));
    request.mutable_value()->set_text(Serialize());
    if (request.value().text() == saved_) return absl::OkStatus();
    api::Done done;
    WARREN_RETURN_IF_ERROR(migration_.call().node().Ask(
        &api::ParameterAdmin::Stub::SetGlobalParameter, request, &done));
    saved_ = request.value().text();
    return absl::OkStatus();
  }

  const Migration& migration_;
  const api::Queue& stream_;
  const StreamWay way_;
  const StreamWay other_way_;
  StreamRecord record_;
  StreamRecord opposite_;
  std::string saved_;
  int failures_ = 0;
  bool has_warned_ = false;  // That offsets cannot be listed.
};

}  // namespace

absl::Status CopyStreams(const Migration& migration, StreamWay way, StreamExtent extent) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_ASSIGN_OR_RETURN(auto stored, ReadStreamParameters(migration.call().node()));
  for (const api::Queue& queue : queues) {
    if (queue.type() != "stream") continue;
    if (migration.old().stream_uris().empty()) {
      if (extent == StreamExtent::kVerify) break;
      migration.call().output().Warn(
          absl::StrCat(Describe("stream", queue.vhost(), queue.name()), ": ", kNoStreamProtocol));
      continue;
    }
    StreamMove move(migration, queue, way, stored[ParameterOfStream(migration, queue)]);
    WARREN_RETURN_IF_ERROR(move.Run(extent));
  }
  return absl::OkStatus();
}

absl::Status ShowStreamOffsets(const Migration& migration, StreamWay way) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration.ReadQueues());
  WARREN_ASSIGN_OR_RETURN(auto stored, ReadStreamParameters(migration.call().node()));
  const bool is_in = way == StreamWay::kIn;
  Output& output = migration.call().output();
  for (const api::Queue& queue : queues) {
    if (queue.type() != "stream") continue;
    const std::string name = Describe("stream", queue.vhost(), queue.name());
    const StreamRecord record =
        StreamRecord::FromJson(FieldOf(stored[ParameterOfStream(migration, queue)], KeyOfWay(way)));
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
  }
  return absl::OkStatus();
}

StreamFinding CheckStream(const OldCluster& old, const json::value& stream) {
  if (old.stream_uris().empty()) return {.detail = kNoStreamProtocol};
  api::Queue queue;
  queue.set_vhost(TextOf(stream, "vhost"));
  queue.set_name(TextOf(stream, "name"));
  const absl::Status opened = OpenStreamThere(&old, queue, MissingStream::kReport).status();
  if (!opened.ok()) return {.detail = absl::StrCat("cannot be copied now: ", opened.message())};
  const auto offsets = ListOffsetsThere(old, queue.vhost(), queue.name());
  if (!offsets.ok()) return {.detail = absl::StrCat("is copied, but ", kNoListOfOffsets)};
  return {.works = true,
          .detail = absl::StrCat("is copied with its times and ", offsets->size(),
                                 " stored offsets, but without publishing ids")};
}

}  // namespace warren::cli
