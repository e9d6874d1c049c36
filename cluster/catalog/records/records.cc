#include "cluster/catalog/records/records.h"

#include <algorithm>
#include <array>
#include <utility>

namespace warren::cluster {
namespace {

constexpr std::array<std::pair<ApplyTo, std::string_view>, 6> kApplyToNames = {{
    {ApplyTo::kAll, "all"},
    {ApplyTo::kQueues, "queues"},
    {ApplyTo::kClassicQueues, "classic_queues"},
    {ApplyTo::kQuorumQueues, "quorum_queues"},
    {ApplyTo::kStreams, "streams"},
    {ApplyTo::kExchanges, "exchanges"},
}};

}  // namespace

std::optional<QueueType> FindQueueType(std::string_view name) {
  for (const QueueType type : {QueueType::kClassic, QueueType::kQuorum, QueueType::kStream}) {
    if (name == QueueTypeName(type)) return type;
  }
  return std::nullopt;
}

std::string_view ApplyToName(ApplyTo apply_to) {
  const auto at = std::find_if(kApplyToNames.begin(), kApplyToNames.end(),
                               [apply_to](const auto& each) { return each.first == apply_to; });
  return at == kApplyToNames.end() ? "" : at->second;
}

std::optional<ApplyTo> FindApplyTo(std::string_view name) {
  const auto at = std::find_if(kApplyToNames.begin(), kApplyToNames.end(),
                               [name](const auto& each) { return each.second == name; });
  if (at == kApplyToNames.end()) return std::nullopt;
  return at->first;
}

}  // namespace warren::cluster
