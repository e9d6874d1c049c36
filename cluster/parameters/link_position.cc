#include "cluster/parameters/link_position.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "cluster/parameters/json_text.h"

namespace warren::cluster {
namespace {

constexpr int64_t kLossesJoinedSeconds = int64_t{7} * 24 * 3600;

std::optional<int64_t> StartOfLoss(const boost::json::value& loss) {
  const auto* const since = loss.is_object() ? loss.get_object().if_contains("since") : nullptr;
  if (since == nullptr || !since->is_int64() || since->get_int64() < 0) return std::nullopt;
  return since->get_int64();
}

}  // namespace

PutGlobalParameter JoinWithEarlierLoss(PutGlobalParameter loss, const State& state) {
  const auto found = state.global_parameters().find(loss.parameter.name);
  if (found == state.global_parameters().end()) return loss;
  boost::json::value record = ParseStoredJson(loss.parameter.value_json);
  const std::optional<int64_t> start = StartOfLoss(record);
  const std::optional<int64_t> earlier = StartOfLoss(ParseStoredJson(found->second->value_json));
  if (!start || !earlier || *earlier >= *start || *start - *earlier > kLossesJoinedSeconds)
    return loss;
  record.get_object()["since"] = *earlier;
  loss.parameter.value_json = boost::json::serialize(record);
  return loss;
}

}  // namespace warren::cluster
