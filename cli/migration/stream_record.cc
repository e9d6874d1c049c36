#include "cli/migration/stream_record.h"

#include <algorithm>
#include <iterator>

#include "cli/migration/json_fields.h"

namespace warren::cli {

StreamRecord StreamRecord::FromJson(const boost::json::value& value) {
  const auto number = [](const boost::json::value& object, const char* name) {
    return CountOf(object, name).value_or(0);
  };
  StreamRecord record{.generation = number(value, "generation"),
                      .source_next = number(value, "source_next"),
                      .target_next = number(value, "target_next"),
                      .source_forgotten = number(value, "source_forgotten"),
                      .target_forgotten = number(value, "target_forgotten"),
                      .ends_with_copy = IsTrue(value, "ends_with_copy"),
                      .first_own = number(value, "first_own"),
                      .own_end = number(value, "own_end"),
                      .source_checksum = CountOf(value, "source_checksum"),
                      .target_checksum = CountOf(value, "target_checksum"),
                      .times = number(value, "times")};
  record.counts = {.moved = number(value, "moved"),
                   .skipped = number(value, "skipped"),
                   .source_checked = CountOf(value, "source_checked"),
                   .is_exact = value.is_null() || IsTrue(value, "is_exact")};
  for (const auto& each : ListOf(value, "runs")) {
    if (number(each, "count") == 0) continue;
    record.runs.push_back({number(each, "source"), number(each, "target"), number(each, "count")});
  }
  for (const auto& each : ListOf(value, "copies"))
    record.copies[number(each, "first")] = number(each, "end");
  for (const auto& each : ListOf(value, "names")) record.names.insert(TextOf(each));
  return record;
}

boost::json::value StreamRecord::ToJson() const {
  namespace json = boost::json;
  const size_t dropped = runs.size() - std::min(runs.size(), kStoredRunsMax);
  json::array stored_runs;
  for (size_t i = dropped; i < runs.size(); ++i) {
    stored_runs.push_back(json::object{
        {"source", runs[i].source}, {"target", runs[i].target}, {"count", runs[i].count}});
  }
  json::array ranges;
  for (const auto& [first, end] : copies)
    ranges.push_back(json::object{{"first", first}, {"end", end}});
  json::array stored_names;
  for (const std::string& name : names) stored_names.push_back(ToJsonString(name));
  json::object all{{"generation", generation},
                   {"source_next", source_next},
                   {"target_next", target_next},
                   {"runs", stored_runs},
                   {"source_forgotten", dropped > 0 ? runs[dropped].source : source_forgotten},
                   {"target_forgotten", dropped > 0 ? runs[dropped].target : target_forgotten},
                   {"copies", ranges},
                   {"ends_with_copy", ends_with_copy},
                   {"first_own", first_own},
                   {"own_end", own_end},
                   {"times", times},
                   {"moved", counts.moved},
                   {"skipped", counts.skipped},
                   {"is_exact", counts.is_exact},
                   {"names", stored_names}};
  if (counts.source_checked) all["source_checked"] = *counts.source_checked;
  if (source_checksum) all["source_checksum"] = *source_checksum;
  if (target_checksum) all["target_checksum"] = *target_checksum;
  return all;
}

void StreamRecord::AddCopy(const Run& run) {
  counts.moved += run.count;
  source_next = run.source + run.count;
  target_next = run.target + run.count;
  copies[ends_with_copy && !copies.empty() ? copies.rbegin()->first : run.target] = target_next;
  ends_with_copy = true;
  if (!runs.empty() && runs.back().source + runs.back().count == run.source &&
      runs.back().target + runs.back().count == run.target) {
    runs.back().count += run.count;
  } else {
    runs.push_back(run);
  }
}

void StreamRecord::AddOwn(uint64_t offset, uint64_t end, const StreamRecord& opposite) {
  target_next = end;
  ends_with_copy = false;
  // The source has the messages before opposite.source_next.
  if (own_end <= opposite.source_next) first_own = offset;
  own_end = end;
}

bool StreamRecord::IsCopy(uint64_t target_offset) const {
  const auto after = copies.upper_bound(target_offset);
  return after != copies.begin() && target_offset < std::prev(after)->second;
}

void StreamRecord::Skip(uint64_t first, uint64_t end, const StreamRecord& opposite) {
  uint64_t count = end - first;
  for (const auto& [from, to] : opposite.copies) {  // The target has their originals.
    const uint64_t begin = std::max(from, first);
    count -= std::min(count, std::max(std::min(to, end), begin) - begin);
  }
  counts.skipped += count;
  counts.source_checked = end;
}

std::optional<uint64_t> StreamRecord::Translate(uint64_t offset,
                                                const StreamRecord& opposite) const {
  if (offset + 1 < std::max(source_forgotten, opposite.target_forgotten)) return std::nullopt;
  std::vector<Run> all = runs;
  for (const Run& run : opposite.runs) all.push_back({run.target, run.source, run.count});
  uint64_t unread =
      own_end > opposite.source_next ? std::max(first_own, opposite.source_next) : UINT64_MAX;
  for (const Run& run : all) {
    const uint64_t read = offset < run.source ? 0 : offset - run.source + 1;
    if (read < run.count) unread = std::min(unread, run.target + read);
  }
  std::optional<uint64_t> latest;
  for (const Run& run : all) {
    if (run.target >= unread) continue;
    latest = std::max(latest.value_or(0), std::min(run.target + run.count, unread) - 1);
  }
  return latest;
}

}  // namespace warren::cli
