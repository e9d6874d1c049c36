#include "operations/statistics/samples.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::operations {

std::string ExchangeKey(const cluster::Exchange& exchange) {
  return absl::StrCat(exchange.vhost.size(), ":", exchange.vhost, exchange.name);
}

std::pair<std::string, std::string> SplitExchangeKey(const std::string& key) {
  size_t colon = 0;
  const size_t vhost_bytes = std::stoul(key, &colon);
  return {key.substr(colon + 1, vhost_bytes), key.substr(colon + 1 + vhost_bytes)};
}

void AddSample(std::shared_ptr<const Sample> sample, absl::Span<const Retention> retention,
               size_t objects_max, Samples* samples) {
  const absl::Time now = sample->time;
  // The previous sample has the same time if TakeSample() was called twice in an interval. It has a
  // later time if the clock was set back.
  while (!samples->empty() && samples->back()->time >= now) samples->pop_back();
  samples->push_back(std::move(sample));
  Samples kept;
  for (std::shared_ptr<const Sample>& each : *samples) {
    const auto* const window =
        std::find_if(retention.begin(), retention.end(),
                     [&](const Retention& it) { return now - each->time <= it.age; });
    if (window == retention.end()) continue;
    const int64_t interval = absl::ToInt64Seconds(window->interval);
    const auto slot = [interval](const Sample& of) {
      return absl::ToUnixSeconds(of.time) / interval;
    };
    if (kept.empty() || slot(*kept.back()) != slot(*each)) kept.push_back(std::move(each));
  }
  size_t objects = 0;
  const auto first_removed = std::find_if(kept.rbegin(), kept.rend(), [&](const auto& each) {
    if (now - each->time <= retention.front().age) return false;
    objects += each->objects();
    return objects > objects_max;
  });
  kept.erase(kept.begin(), first_removed.base());
  *samples = std::move(kept);
}

}  // namespace warren::operations
