#include "cli/migration/stream_move.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdlib>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/stored_state.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

constexpr char kStreamParameterPrefix[] = "warren-migration-stream ";
constexpr char kGapsParameterPrefix[] = "warren-migration-gaps-";
constexpr size_t kStreamNameBytesMax = 200;  // Within the name of the parameter.
// Limits the changes of the catalog for idle streams. doctor allows several times as much.
constexpr int64_t kCopiedAtStepSeconds = 60;
constexpr size_t kKeptRunsMax = 100'000;  // In memory. Each offset stored in RabbitMQ ends a run.

const char* KeyOfWay(StreamWay way) { return way == StreamWay::kIn ? "in" : "back"; }
const char* KeyOfOtherWay(StreamWay way) { return way == StreamWay::kIn ? "back" : "in"; }
std::string GapsPrefixOf(StreamWay way) {
  return absl::StrCat(kGapsParameterPrefix, KeyOfWay(way), " ");
}

}  // namespace

absl::StatusOr<StreamParameters> ReadStreamParameters(Node& node) {
  StreamParameters values;
  const auto add = [&values](const api::GlobalParameter& row) {
    if (!row.name().starts_with(kStreamParameterPrefix) &&
        !row.name().starts_with(kGapsParameterPrefix))
      return;
    boost::system::error_code ignored;
    values[row.name()] = json::parse(row.value().text(), ignored);
  };
  WARREN_RETURN_IF_ERROR(node.Read(&api::ParameterAdmin::Stub::ListGlobalParameters,
                                   api::ListGlobalParametersRequest(), add));
  return values;
}

absl::Status ResetStreamCounts(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(StreamParameters stored, ReadStreamParameters(migration.call().node()));
  for (auto& [name, value] : stored) {
    if (!migration.scope().vhosts.contains(TextOf(value, "vhost"))) continue;
    if (name.starts_with(kGapsParameterPrefix)) {
      if (absl::Status status = ClearGlobal(migration.call(), name); !status.ok()) return status;
      continue;
    }
    for (const char* const way : {"in", "back"}) {
      StreamRecord record = StreamRecord::FromJson(FieldOf(value, way));
      record.counts = {};
      EditField(value, way) = record.ToJson();
    }
    EditField(value, "copied_at") = 0;
    const json::value parameter = json::object{{"name", name}, {"value", value}};
    WARREN_RETURN_IF_ERROR(StoreGlobal(migration.call(), parameter));
  }
  return absl::OkStatus();
}

StreamMove::StreamMove(const Migration* migration, api::Queue stream, StreamWay way)
    : migration_(*migration),
      stream_(std::move(stream)),
      way_(way),
      here_(OpenStreamHere(&migration->call().node(), stream_)) {}

std::string StreamMove::ParameterName(const std::string& prefix) const {
  const auto hash = [](const std::string& text) {
    return absl::StrCat(absl::Hex(base::Crc32c(text), absl::kZeroPad8));
  };
  const std::string& name = stream_.name();
  size_t end = std::min(name.size(), kStreamNameBytesMax);
  while (end > 0 && (static_cast<uint8_t>(name[end]) & 0xC0) == 0x80) --end;  // Within UTF-8.
  return absl::StrCat(prefix, hash(migration_.old().name()), hash(stream_.vhost()), hash(name), " ",
                      name.substr(0, end));
}

void StreamMove::Load(const StreamParameters& stored) {
  const auto found = stored.find(ParameterName(kStreamParameterPrefix));
  const json::value value = found == stored.end() ? json::value() : found->second;
  // A consumer that lags needs more runs than are stored.
  boost::system::error_code ignored;
  if (value.is_object() && value == json::parse(saved_, ignored) &&
      record_.runs.size() <= kKeptRunsMax)
    return LoadGaps(stored);
  record_ = StreamRecord::FromJson(FieldOf(value, KeyOfWay(way_)));
  opposite_ = StreamRecord::FromJson(FieldOf(value, KeyOfOtherWay(way_)));
  copied_at_ = static_cast<int64_t>(CountOf(value, "copied_at").value_or(0));
  saved_ = Serialize();
  LoadGaps(stored);
  const std::string names = migration_.call().Get("offsets", "");
  for (const absl::string_view name : absl::StrSplit(names, ',', absl::SkipEmpty()))
    record_.names.emplace(name);
}

// Any command may replace the record with one that is older than a gap. So the gaps also have a
// parameter of their own, which only a command that finds one writes.
void StreamMove::LoadGaps(const StreamParameters& stored) {
  for (const StreamWay way : {StreamWay::kIn, StreamWay::kBack}) {
    StreamRecord::Counts& counts = way == way_ ? record_.counts : opposite_.counts;
    const auto found = stored.find(ParameterName(GapsPrefixOf(way)));
    const json::value gaps = found == stored.end() ? json::value() : found->second;
    const uint64_t skipped = CountOf(gaps, "skipped").value_or(0);
    if (skipped <= counts.skipped) continue;
    counts.skipped = skipped;
    counts.source_checked = std::max(counts.source_checked, CountOf(gaps, "source_checked"));
  }
  saved_skipped_ = record_.counts.skipped;
}

absl::StatusOr<StreamCopy> StreamMove::Open(MissingStream missing) {
  if (there_ == nullptr) {
    WARREN_ASSIGN_OR_RETURN(there_, OpenStreamThere(&migration_.old(), stream_, missing));
  }
  StreamCopy earlier({target(), source(), &opposite_, &record_, migration_.old().name()});
  StreamCopy copy({source(), target(), &record_, &opposite_, migration_.old().name()});
  WARREN_RETURN_IF_ERROR(earlier.ForgetReplacedStreams());
  WARREN_RETURN_IF_ERROR(copy.ForgetReplacedStreams());
  WARREN_RETURN_IF_ERROR(earlier.Compare());
  return copy;
}

absl::Status StreamMove::Copy(StreamExtent extent) {
  const absl::Status status = CopyMessages(extent);
  if (!status.ok()) {
    Disconnect();
    saved_.clear();  // Load() then drops what this attempt has added to the record.
  }
  return base::Annotate(status, name());
}

absl::Status StreamMove::CopyMessages(StreamExtent extent) {
  const absl::Time began = base::SystemClock().WallNow();
  const int64_t until_ms = extent == StreamExtent::kToEnd ? INT64_MAX : absl::ToUnixMillis(began);
  const bool is_in = way_ == StreamWay::kIn;
  absl::StatusOr<StreamCopy> copy = Open(is_in ? MissingStream::kReport : MissingStream::kCreate);
  if (is_in && there_ == nullptr && absl::IsNotFound(copy.status())) {
    copied_at_ = 0;
    return Save();
  }
  WARREN_RETURN_IF_ERROR(copy.status());
  if (extent == StreamExtent::kRecent) copy->GiveNoTimes();
  // Before the messages, so that these include all that the consumers have processed.
  WARREN_ASSIGN_OR_RETURN(StoredOffsets offsets, ReadOffsets());
  while (true) {
    WARREN_RETURN_IF_ERROR(copy->Compare());
    WARREN_RETURN_IF_ERROR(MoveOffsets(record_.source_next, &offsets));
    if (copy->copied_time_ms() > until_ms) break;
    WARREN_ASSIGN_OR_RETURN(const bool has_copied, copy->CopyMore([this] { return Save(); }));
    if (!has_copied) break;
  }
  WARREN_RETURN_IF_ERROR(MoveOffsets(UINT64_MAX, &offsets));
  const int64_t now = absl::ToUnixSeconds(base::SystemClock().WallNow());
  if (std::abs(now - copied_at_) >= kCopiedAtStepSeconds) copied_at_ = now;
  return Save();
}

StreamProgress StreamMove::RecordedProgress() const {
  const StreamRecord::Counts& counts = record_.counts;
  StreamProgress progress{.moved = counts.moved,
                          .is_exact = counts.is_exact,
                          .skipped = counts.skipped,
                          .skipped_opposite = opposite_.counts.skipped,
                          .runs = record_.runs};
  if (there_ != nullptr && counts.is_exact && (counts.skipped == 0 || source()->is_dense()))
    progress.dropped = counts.skipped;
  return progress;
}

absl::StatusOr<StreamProgress> StreamMove::Inspect() {
  absl::StatusOr<StreamProgress> progress = CountMessages();
  if (progress.ok()) return progress;
  Disconnect();
  return base::Annotate(progress.status(), name());
}

absl::StatusOr<StreamProgress> StreamMove::CountMessages() {
  absl::StatusOr<StreamCopy> copy = Open(MissingStream::kReport);
  if (there_ == nullptr && absl::IsNotFound(copy.status())) {
    StreamProgress progress = RecordedProgress();
    if (way_ == StreamWay::kIn) return progress;
    if (!stream_.has_messages()) return absl::UnavailableError("its length is unknown");
    progress.left = stream_.messages();
    return progress;
  }
  WARREN_RETURN_IF_ERROR(copy.status());
  WARREN_RETURN_IF_ERROR(copy->Compare());
  WARREN_ASSIGN_OR_RETURN(const StreamEntries left, copy->ReadUncopied());
  StreamProgress progress = RecordedProgress();
  uint64_t count = 0;
  for (const StreamEntry& each : left) count += each.end - each.offset;
  progress.left = count;
  if (left.empty()) return progress;
  WARREN_ASSIGN_OR_RETURN(const StreamEntries further, source()->Read(left.back().end));
  progress.has_more_left = !further.empty();
  return progress;
}

absl::StatusOr<StoredOffsets> StreamMove::ReadOffsets() {
  absl::StatusOr<StoredOffsets> offsets = source()->ListOffsets();
  const auto is_of_link = [](const auto& each) { return each.first.starts_with("warren-link-"); };
  if (offsets.ok()) std::erase_if(*offsets, is_of_link);
  if (offsets.ok() || way_ == StreamWay::kBack) return offsets;
  // A failure of the moment does not show that there is no list.
  if (absl::IsUnavailable(offsets.status()) && !migration_.old().IsOlderThan(3, 13) &&
      record_.names.empty())
    return base::Annotate(offsets.status(), "cannot list the offsets (or use --offsets)");
  if (record_.names.empty())
    WarnOnce("", absl::StrCat(kNoListOfOffsets, " (", offsets.status().message(), ")"));
  StoredOffsets named;
  for (const std::string& name : record_.names) {
    WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> offset, source()->FindOffset(name));
    if (offset) named[name] = *offset;
  }
  return named;
}

// Finds the forgotten runs from `offset` on again. Their copies are just before the first known
// run, unless the target has other entries between them.
absl::Status StreamMove::RestoreRuns(uint64_t offset) {
  const uint64_t end = record_.target_forgotten;
  if (!target()->is_dense() || !record_.IsCopy(end)) return absl::OkStatus();
  const uint64_t room = end - std::prev(record_.copies.upper_bound(end))->first;
  StreamRecord found;
  for (uint64_t next = offset; next < record_.source_forgotten && found.target_next <= room;) {
    WARREN_ASSIGN_OR_RETURN(const StreamEntries entries, source()->Read(next));
    if (entries.empty()) return absl::OkStatus();
    for (const StreamEntry& each : entries) {
      if (each.offset >= record_.source_forgotten || opposite_.IsCopy(each.offset)) continue;
      found.AddCopy({each.offset, found.target_next, each.end - each.offset});
    }
    next = entries.back().end;
  }
  if (found.runs.empty() || found.target_next > room) return absl::OkStatus();
  // Retention may have deleted messages between two reads.
  WARREN_ASSIGN_OR_RETURN(const StreamEntries oldest, source()->Read(0));
  if (oldest.empty() || oldest.front().offset > found.runs.front().source) return absl::OkStatus();
  record_.source_forgotten = found.runs.front().source;
  record_.target_forgotten = end - found.target_next;
  for (StreamRecord::Run& run : found.runs) run.target += record_.target_forgotten;
  record_.runs.insert(record_.runs.begin(), found.runs.begin(), found.runs.end());
  return absl::OkStatus();
}

// A consumer that has moved keeps its later offset.
absl::Status StreamMove::MoveOffset(const std::string& name, uint64_t offset) {
  WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> stored, target()->FindOffset(name));
  if (offset < record_.source_forgotten) {
    if (stored >= record_.target_forgotten) return absl::OkStatus();
    WARREN_RETURN_IF_ERROR(RestoreRuns(offset));
  }
  const std::optional<uint64_t> translated = record_.Translate(offset, opposite_);
  if (translated > stored) return target()->StoreOffset(name, translated.value_or(0));
  const bool is_forgotten = offset < std::max(record_.source_forgotten, opposite_.target_forgotten);
  if (translated || (stored && !is_forgotten)) return absl::OkStatus();
  WarnOnce(name, absl::StrCat("the offset ", offset, " of '", name, "' has no translation: ",
                              stored ? "that consumer may get messages again"
                                     : "start that consumer at the first message"));
  return absl::OkStatus();
}

// Moves and removes the offsets before `end`.
absl::Status StreamMove::MoveOffsets(uint64_t end, StoredOffsets* offsets) {
  for (const auto& [name, offset] : *offsets) {
    if (offset >= end) continue;
    // Otherwise a consumer that has moved could not go back while its stream is followed.
    const std::pair<uint64_t, uint64_t> position(record_.generation, offset);
    if (translated_.contains(name) && translated_.at(name) == position) continue;
    WARREN_RETURN_IF_ERROR(MoveOffset(name, offset));
    if (offset < record_.source_next) translated_[name] = position;
  }
  std::erase_if(*offsets, [end](const auto& each) { return each.second < end; });
  return absl::OkStatus();
}

void StreamMove::WarnOnce(const std::string& topic, const std::string& text) {
  if (warned_.insert(topic).second)
    migration_.call().output().Warn(absl::StrCat(name(), ": ", text));
}

std::string StreamMove::Serialize() const {
  return json::serialize(json::object{{"vhost", stream_.vhost()},
                                      {"name", stream_.name()},
                                      {"copied_at", copied_at_},
                                      {KeyOfWay(way_), record_.ToJson()},
                                      {KeyOfOtherWay(way_), opposite_.ToJson()}});
}

absl::Status StreamMove::Save() {
  if (const StreamRecord::Counts& counts = record_.counts; counts.skipped > saved_skipped_) {
    const json::value gaps = json::object{
        {"name", ParameterName(GapsPrefixOf(way_))},
        {"value", json::object{{"vhost", stream_.vhost()},
                               {"skipped", counts.skipped},
                               {"source_checked", counts.source_checked.value_or(0)}}}};
    WARREN_RETURN_IF_ERROR(StoreGlobal(migration_.call(), gaps));
    saved_skipped_ = counts.skipped;
  }
  api::GlobalParameter request;
  request.set_name(ParameterName(kStreamParameterPrefix));
  request.mutable_value()->set_text(Serialize());
  if (request.value().text() == saved_) return absl::OkStatus();
  api::Done done;
  WARREN_RETURN_IF_ERROR(
      migration_.call().node().Ask(&api::ParameterAdmin::Stub::SetGlobalParameter, request, &done));
  saved_ = request.value().text();
  return absl::OkStatus();
}

}  // namespace warren::cli
