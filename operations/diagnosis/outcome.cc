#include "operations/diagnosis/outcome.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <tuple>

namespace warren::operations {
namespace {

uint64_t Gain(uint64_t from, uint64_t to) { return to - std::min(from, to); }

double PartOf(uint64_t part, uint64_t whole) {
  return whole == 0 ? 0 : std::min(1.0, static_cast<double>(part) / static_cast<double>(whole));
}

bool IsActive(uint64_t count) { return count > 0; }

}  // namespace

reports::Increase QueueOutcome::Left(std::initializer_list<queue::Departure> ways) const {
  reports::Increase sum;
  for (const queue::Departure way : ways) {
    sum.set_earlier(sum.earlier() + Gain(first.out[way], middle.out[way]));
    sum.set_later(sum.later() + Gain(middle.out[way], last.out[way]));
  }
  return sum;
}

reports::Increase QueueOutcome::Finished() const {
  return Left({queue::Departure::kAcknowledged, queue::Departure::kSentWithoutAck});
}

reports::Increase QueueOutcome::DeadLettered() const {
  constexpr queue::Fate kFate = queue::Fate::kDeadLettered;
  reports::Increase increase;
  increase.set_earlier(Gain(first.fates[kFate], middle.fates[kFate]));
  increase.set_later(Gain(middle.fates[kFate], last.fates[kFate]));
  return increase;
}

double QueueOutcome::Share(queue::Departure way) const {
  return PartOf(Gain(first.out[way], last.out[way]), Gain(first.out.Sum(), last.out.Sum()));
}

double QueueOutcome::PastShare(queue::Departure way) const {
  return PartOf(first.out[way], first.out.Sum());
}

bool QueueOutcome::HasRisen(queue::Departure way) const {
  constexpr uint64_t kPastMin = 200;
  constexpr double kFactor = 4;
  return first.out.Sum() >= kPastMin && Share(way) > kFactor * PastShare(way);
}

uint64_t Recurrence::Total() const {
  return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
}

size_t Recurrence::ActiveIntervals() const {
  return static_cast<size_t>(std::ranges::count_if(counts, IsActive));
}

absl::Duration Recurrence::SinceLast() const {
  const auto quiet = std::ranges::find_if(counts, IsActive) - counts.begin();
  return broker::Recurrences::kInterval * std::max<int64_t>(quiet - 1, 0);
}

absl::Duration Recurrence::SinceFirst() const {
  return broker::Recurrences::kInterval *
         (counts.rend() - std::find_if(counts.rbegin(), counts.rend(), IsActive));
}

std::vector<Recurrence> SumRecurrences(const reports::Report& report) {
  std::map<std::tuple<std::string, std::string, std::string, std::string>, Recurrence> sums;
  for (const reports::Recent& node : report.recent()) {
    for (const reports::Recent::Recurrence& each : node.recurrences()) {
      Recurrence& sum = sums[{each.vhost(), each.kind(), each.subject(), each.detail()}];
      sum.topic = {each.vhost(), each.kind(), each.subject(), each.detail()};
      if (!each.example().empty()) sum.example = each.example();
      size_t interval = 0;
      for (const uint64_t count : each.counts()) {
        if (interval < sum.counts.size()) sum.counts[interval++] += count;
      }
    }
  }
  std::vector<Recurrence> rows;
  for (auto& [topic, sum] : sums) rows.push_back(std::move(sum));
  return rows;
}

}  // namespace warren::operations
