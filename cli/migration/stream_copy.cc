#include "cli/migration/stream_copy.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/status_macros.h"

namespace warren::cli {
namespace {

// Less than the number of times that a stream can be given, which leaves room for steps of clocks.
constexpr uint64_t kGivenTimesMax = 800;
constexpr size_t kClusterNameBytesMax = 200;  // Within the name of a publisher.

class EntryCursor {
 public:
  // `known` are the first entries, if they were read before.
  EntryCursor(StreamEnd* stream, uint64_t offset, StreamEntries known = {})
      : stream_(*stream),
        next_(known.empty() ? offset : known.back().end),
        entries_(std::move(known)) {}

  // Returns null at the end. The entry is valid until the next call.
  absl::StatusOr<const StreamEntry*> Next() {
    if (taken_ == entries_.size()) {
      WARREN_ASSIGN_OR_RETURN(entries_, stream_.Read(next_));
      taken_ = 0;
      if (entries_.empty()) return nullptr;
      next_ = entries_.back().end;
    }
    return &entries_[taken_++];
  }

 private:
  StreamEnd& stream_;
  uint64_t next_;
  StreamEntries entries_;
  size_t taken_ = 0;
};

// Returns whether the stream can be the one that had an entry with this end and checksum.
absl::StatusOr<bool> HadEntry(StreamEnd* stream, uint64_t end, std::optional<uint64_t> checksum) {
  if (end == 0) return true;
  WARREN_ASSIGN_OR_RETURN(const StreamEntries entries, stream->Read(end - 1));
  if (entries.empty()) return stream->deleted_end() >= end;
  const bool is_deleted = entries.front().offset >= end;  // By retention.
  return is_deleted || !checksum || *checksum == base::Crc32c(entries.front().encoded);
}

bool IsSameMessage(const StreamEntry& original, const StreamEntry& copy) {
  return original.encoded == copy.encoded || WithoutHeaderSection(original.encoded) == copy.encoded;
}

}  // namespace

std::string StreamCopy::PublisherOf(const StreamRecord& record) const {
  return absl::StrCat(kMigrationName, " ", record.generation, " ",
                      parts_.cluster.substr(0, kClusterNameBytesMax));
}

absl::Status StreamCopy::ForgetReplacedStreams() {
  if (record_.source_next == 0) return absl::OkStatus();
  const StreamRecord::Run last =
      record_.runs.empty()
          ? StreamRecord::Run{.source = record_.source_next, .target = record_.target_next}
          : record_.runs.back();
  WARREN_ASSIGN_OR_RETURN(const bool has_source, HadEntry(parts_.source, last.source + last.count,
                                                          record_.source_checksum));
  WARREN_ASSIGN_OR_RETURN(const bool has_target, HadEntry(parts_.target, last.target + last.count,
                                                          record_.target_checksum));
  WARREN_ASSIGN_OR_RETURN(const uint64_t copied, parts_.target->LastId(Publisher()));
  WARREN_ASSIGN_OR_RETURN(const bool is_long_enough,
                          HadEntry(parts_.source, record_.source_next, std::nullopt));
  if (has_source && is_long_enough && (has_target || copied > 0)) return absl::OkStatus();
  StreamRecord::Counts counts = record_.counts;
  if (counts.source_checked) {  // The earlier source may have had messages without a copy.
    counts.source_checked = std::max(*counts.source_checked, record_.source_next);
    counts.is_exact = false;
  }
  if (!has_target && copied == 0) counts.moved = 0;
  record_ = {.generation = record_.generation + 1,
             .times = record_.times,
             .names = record_.names,
             .counts = counts};
  return absl::OkStatus();
}

// Returns OK if retention may have deleted the copy.
absl::Status StreamCopy::ExplainMissingCopy(const StreamEntry& original,
                                            uint64_t searched_from) const {
  WARREN_ASSIGN_OR_RETURN(const StreamEntries first, parts_.target->Read(0));
  if (first.empty() || first.front().offset > searched_from) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat("the message at offset ", original.offset,
                                          " has no copy: save what only the stream's copy has, "
                                          "delete that copy, and repeat this step"));
}

// Compare() cannot count the copies of another attempt if their originals are deleted.
absl::Status StreamCopy::CheckInterruptedCopy() {
  const uint64_t next = std::max(record_.source_next, record_.counts.source_checked.value_or(0));
  WARREN_ASSIGN_OR_RETURN(const StreamEntries first, parts_.source->Read(0));
  if (first.empty() || first.front().offset > next) record_.counts.is_exact = false;
  return absl::OkStatus();
}

absl::Status StreamCopy::Compare() {
  WARREN_ASSIGN_OR_RETURN(const uint64_t copied, parts_.target->LastId(Publisher()));
  const uint64_t known_end = appended_.empty() ? record_.source_next : appended_.back().end;
  if (known_end < copied) WARREN_RETURN_IF_ERROR(CheckInterruptedCopy());
  EntryCursor originals(parts_.source, record_.source_next, std::exchange(appended_, {}));
  EntryCursor copies(parts_.target, record_.target_next);
  const StreamEntry* copy = nullptr;  // Read, but not yet in the record.
  while (record_.source_next < copied) {
    WARREN_ASSIGN_OR_RETURN(const StreamEntry* const original, originals.Next());
    if (original == nullptr || original->end > copied) break;
    if (original->end <= record_.source_next || parts_.opposite->IsCopy(original->offset)) continue;
    const uint64_t count = original->end - original->offset;
    WARREN_ASSIGN_OR_RETURN(copy, copy == nullptr ? copies.Next() : copy);
    if (copy != nullptr && parts_.target->is_dense() && copy->offset > record_.target_next) {
      record_.AddCopy({original->offset, record_.target_next, count});  // Retention has deleted it.
      record_.source_checksum = base::Crc32c(original->encoded);
      record_.target_checksum.reset();
      continue;
    }
    const uint64_t searched_from = record_.target_next;
    while (copy != nullptr && !IsSameMessage(*original, *copy)) {
      record_.AddOwn(copy->offset, copy->end, *parts_.opposite);
      WARREN_ASSIGN_OR_RETURN(copy, copies.Next());
    }
    if (copy == nullptr) {
      if (absl::Status status = ExplainMissingCopy(*original, searched_from); !status.ok())
        return status;
      break;
    }
    record_.source_checksum = base::Crc32c(original->encoded);
    record_.target_checksum = base::Crc32c(copy->encoded);
    record_.AddCopy({original->offset, std::exchange(copy, nullptr)->offset, count});
  }
  record_.source_next = std::max(record_.source_next, copied);
  return absl::OkStatus();
}

// So that Compare() cannot take an earlier message with the same content for a copy.
absl::StatusOr<StreamRecord> StreamCopy::PassOwnMessages() const {
  StreamRecord passed = record_;
  const int64_t began_ms = absl::ToUnixMillis(base::SystemClock().WallNow());
  EntryCursor own(parts_.target, record_.target_next);
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const StreamEntry* const entry, own.Next());
    if (entry == nullptr || entry->time_ms > began_ms) return passed;
    passed.AddOwn(entry->offset, entry->end, *parts_.opposite);
  }
}

// Divides the time since the first entry into slots, using half of the times that are left. Entries
// get the latest time in their slot, so a consumer that starts at a time misses none.
void StreamCopy::LimitTimes(StreamEntries* entries) {
  if (slot_ms_ == 0) {
    const int64_t now_ms = absl::ToUnixMillis(base::SystemClock().WallNow());
    const auto slots =
        static_cast<int64_t>((kGivenTimesMax - std::min(record_.times, kGivenTimesMax)) / 2 + 1);
    slot_ms_ = std::max<int64_t>(now_ms - std::max<int64_t>(entries->front().time_ms, 0), 0);
    slot_ms_ = slot_ms_ / slots + 1;
  }
  for (auto first = entries->begin(); first != entries->end();) {
    const int64_t slot = first->time_ms / slot_ms_;
    const auto end = std::find_if(first, entries->end(), [&](const StreamEntry& each) {
      return each.time_ms / slot_ms_ != slot;
    });
    // A slot that continues from the last call takes its end, and so at most two times.
    const bool continues = given_time_ms_ >= 0 && given_time_ms_ / slot_ms_ == slot;
    const int64_t time_ms = continues ? (slot + 1) * slot_ms_ - 1 : std::prev(end)->time_ms;
    if (std::exchange(given_time_ms_, time_ms) != time_ms) ++record_.times;
    for (; first != end; ++first) first->time_ms = time_ms;
  }
}

// `entries` were read from `next` on. Removes those after a later jump in a stream where only
// retention causes jumps, so that the next call finds it at the front.
absl::Status StreamCopy::FindGaps(uint64_t next, StreamEntries* entries) {
  StreamEnd& source = *parts_.source;
  const uint64_t first = entries->empty() ? source.deleted_end() : entries->front().offset;
  const auto jump = std::ranges::adjacent_find(
      *entries, [](const StreamEntry& a, const StreamEntry& b) { return a.end != b.offset; });
  if (source.is_dense() && jump != entries->end()) entries->erase(jump + 1, entries->end());
  if (!record_.counts.source_checked) record_.counts.source_checked = first;
  next = std::max(next, *record_.counts.source_checked);
  if (first <= next) return absl::OkStatus();
  if (!source.is_dense() && next > 0) {  // Stored offsets can have taken the offsets in between.
    WARREN_ASSIGN_OR_RETURN(const StreamEntries earlier, source.Read(next - 1));
    if (!earlier.empty() && earlier.front().offset < next) return absl::OkStatus();
  }
  record_.Skip(next, first, *parts_.opposite);
  return absl::OkStatus();
}

absl::StatusOr<StreamEntries> StreamCopy::ReadUncopied() {
  WARREN_ASSIGN_OR_RETURN(uint64_t next, parts_.target->LastId(Publisher()));
  if (next == 0) next = record_.source_next;  // A stream forgets old publishers.
  StreamEntries entries;
  while (entries.empty()) {
    // After `back`, the whole stream may consist of copies.
    if (parts_.opposite->IsCopy(next))
      next = std::prev(parts_.opposite->copies.upper_bound(next))->second;
    WARREN_ASSIGN_OR_RETURN(entries, parts_.source->Read(next));
    WARREN_RETURN_IF_ERROR(FindGaps(next, &entries));
    if (entries.empty()) break;
    next = entries.back().end;
    std::erase_if(entries,
                  [this](const StreamEntry& each) { return parts_.opposite->IsCopy(each.offset); });
  }
  return entries;
}

absl::StatusOr<bool> StreamCopy::CopyMore(const std::function<absl::Status()>& save) {
  WARREN_ASSIGN_OR_RETURN(StreamEntries entries, ReadUncopied());
  WARREN_ASSIGN_OR_RETURN(StreamRecord passed, entries.empty()
                                                   ? absl::StatusOr<StreamRecord>(record_)
                                                   : PassOwnMessages());
  // Copies of an interrupted attempt can arrive at any time, and must not pass as the target's own.
  WARREN_ASSIGN_OR_RETURN(const uint64_t copied, parts_.target->LastId(Publisher()));
  if (copied > record_.source_next) return true;
  if (entries.empty()) return false;
  // The entries may be copies from the target, which the opposite record does not have yet.
  WARREN_ASSIGN_OR_RETURN(const uint64_t returned,
                          parts_.source->LastId(PublisherOf(*parts_.opposite)));
  if (returned > parts_.opposite->source_next)
    return absl::UnavailableError("another command copies it in the other direction");
  record_ = std::move(passed);
  const int64_t last_time_ms = entries.back().time_ms;
  if (gives_times_) {
    LimitTimes(&entries);
  } else {
    for (StreamEntry& each : entries) each.time_ms = 0;
  }
  WARREN_RETURN_IF_ERROR(save());
  WARREN_RETURN_IF_ERROR(parts_.target->Append(Publisher(), entries));
  appended_ = std::move(entries);
  copied_time_ms_ = last_time_ms;
  return true;
}

}  // namespace warren::cli
