#include "broker/accounting/recurrences.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "absl/hash/hash.h"

namespace warren::broker {
namespace {

size_t HashOfTopic(const Recurrences::Topic& topic) {
  return absl::HashOf(topic.kind, topic.subject, topic.detail);
}

int64_t IntervalAt(base::MonotonicTime time) {
  return (time - base::MonotonicTime()) / Recurrences::kInterval;
}

std::string Bounded(std::string_view text) {
  return std::string(text.substr(0, Recurrences::kTextBytesMax));
}

}  // namespace

void Recurrences::Entry::MoveTo(int64_t current) {
  if (current <= interval) return;
  const int64_t passed = std::min<int64_t>(current - interval, kIntervals);
  interval = current;
  std::shift_right(row.counts.begin(), row.counts.end(), passed);
  std::fill_n(row.counts.begin(), passed, 0);
  sum = std::accumulate(row.counts.begin(), row.counts.end(), uint64_t{0});
}

void Recurrences::Count(const Topic& topic, uint64_t times, base::MonotonicTime now) {
  auto vhost = by_vhost_.find(topic.vhost);
  if (vhost == by_vhost_.end()) vhost = by_vhost_.emplace(topic.vhost, Entries()).first;
  Entries& entries = vhost->second;
  const int64_t current = IntervalAt(now);
  const size_t hash = HashOfTopic(topic);
  auto found = entries.find(hash);
  if (found == entries.end()) {
    if (entries.size() >= kTopicsMax) {
      for (auto& each : entries) each.second.MoveTo(current);
      entries.erase(std::ranges::min_element(entries, {}, [](const auto& each) {
        return std::tuple(each.second.sum, each.second.row.counts[0]);
      }));
    }
    const Row row{.topic = {.vhost = std::string(topic.vhost),
                            .kind = Bounded(topic.kind),
                            .subject = Bounded(topic.subject),
                            .detail = Bounded(topic.detail)}};
    found = entries.emplace(hash, Entry{.row = row, .interval = current}).first;
  }
  found->second.MoveTo(current);
  found->second.row.counts[0] += times;
  found->second.sum += times;
}

void Recurrences::SetExample(const Topic& topic, std::string_view example) {
  const auto vhost = by_vhost_.find(topic.vhost);
  if (vhost == by_vhost_.end()) return;
  const auto found = vhost->second.find(HashOfTopic(topic));
  if (found != vhost->second.end())
    found->second.row.example.assign(example.substr(0, 2 * kTextBytesMax));
}

void Recurrences::Forget(std::string_view vhost) {
  if (const auto found = by_vhost_.find(vhost); found != by_vhost_.end()) by_vhost_.erase(found);
}

std::vector<Recurrences::Row> Recurrences::List(base::MonotonicTime now) {
  std::vector<Row> rows;
  for (auto& [vhost, entries] : by_vhost_) {
    for (auto& [hash, entry] : entries) {
      entry.MoveTo(IntervalAt(now));
      if (entry.sum > 0) rows.push_back(entry.row);
    }
    absl::erase_if(entries, [](const auto& each) { return each.second.sum == 0; });
  }
  return rows;
}

}  // namespace warren::broker
