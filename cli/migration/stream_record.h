// StreamRecord: which messages of a stream are copies of which, for one direction.
#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace warren::cli {

// It may lag behind the copies, because it follows from a comparison of both streams. It outlasts
// the migration, so that the way back returns only the messages that the other side lacks.
//
// Thread safety: a plain value.
struct StreamRecord {
  struct Run {  // Messages with consecutive offsets on both sides.
    uint64_t source = 0;
    uint64_t target = 0;
    uint64_t count = 0;
  };
  struct Counts {  // Of the current migration.
    uint64_t moved = 0;
    // Offsets that retention has deleted in the source before their copy. In RabbitMQ, not all of
    // them need have been messages.
    uint64_t skipped = 0;
    // Deletions before this offset are counted, or older than the first copy. Nullopt: no copy yet.
    std::optional<uint64_t> source_checked{};
    bool is_exact = true;  // False: more messages may have been moved or skipped.
  };
  static constexpr size_t kStoredRunsMax = 256;

  // Accepts any value.
  static StreamRecord FromJson(const boost::json::value& value);
  boost::json::value ToJson() const;

  // Both take the next entry of the target.
  void AddCopy(const Run& run);
  void AddOwn(uint64_t offset, uint64_t end, const StreamRecord& opposite);

  bool IsCopy(uint64_t target_offset) const;
  // Notes that the source has deleted the offsets from `first` to before `end`, which have no copy.
  void Skip(uint64_t first, uint64_t end, const StreamRecord& opposite);
  // Returns the offset for a consumer that has processed the source up to `offset`: the latest one
  // that hides no other message from it. Returns nullopt if it must begin at the first message.
  std::optional<uint64_t> Translate(uint64_t offset, const StreamRecord& opposite) const;

  uint64_t generation = 0;   // Increases when one of the streams is found to be a new one.
  uint64_t source_next = 0;  // The streams were compared up to these offsets.
  uint64_t target_next = 0;
  std::vector<Run> runs{};
  uint64_t source_forgotten = 0;  // Runs before these offsets were not stored.
  uint64_t target_forgotten = 0;
  std::map<uint64_t, uint64_t> copies{};  // Ranges of the target: first offset and end.
  bool ends_with_copy = false;
  uint64_t first_own = 0;  // The messages of the target that the source lacked are in this range.
  uint64_t own_end = 0;
  // Of the last entry of the last run. They tell a stream from a new one with the same name.
  std::optional<uint64_t> source_checksum{};
  std::optional<uint64_t> target_checksum{};
  uint64_t times = 0;             // The number of different times that the copies have.
  std::set<std::string> names{};  // Of stored offsets, from --offsets.
  Counts counts{};
};

}  // namespace warren::cli
