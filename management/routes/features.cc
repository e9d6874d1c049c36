// Routes for feature flags and deprecated features.
#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string_view>
#include <vector>

#include "base/feature_flags.h"
#include "management/list.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;

HttpResponse GetFeatureFlags(const Context&, const Request& request) {
  std::vector<json::object> flags;
  for (const base::FeatureFlag& flag : base::AllFeatureFlags()) {
    flags.push_back({{"name", Text(flag.name)},
                     {"state", "enabled"},
                     {"stability", "stable"},
                     {"desc", Text(flag.description)},
                     {"doc_url", ""},
                     {"provided_by", "rabbit"}});
  }
  return AnswerList(request, RowsOf(std::move(flags)));
}

// All feature flags are always enabled.
HttpResponse EnableFeatureFlag(const Context&, const Request& request) {
  const std::string& name = request.Argument("name");
  const auto flags = base::AllFeatureFlags();
  const bool is_known =
      name == "all" || std::any_of(flags.begin(), flags.end(), [&](const base::FeatureFlag& flag) {
        return flag.name == name;
      });
  return is_known ? Empty(204) : BadRequest("unsupported");
}

// ---- Deprecated features ------------------------------------------------------------------------

bool HasTransientQueues(const Context& context) {
  bool found = false;
  context.broker.topology()->ForEachVhost([&found](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&found](const broker::QueuePointer& queue) {
      found = found || (!queue->durable && !queue->owner);
    });
  });
  return found;
}

bool HasChannelPrefetch(const Context& context) {
  return std::ranges::any_of(
      context.AskAll(Question::CHANNELS).all.channels(),
      [](const auto& each) { return each.row().global_prefetch_count() > 0; });
}

// Features that newer versions of RabbitMQ refuse. The setting deprecated_features.permit.$name
// permits them.
struct DeprecatedFeature {
  std::string_view name;
  std::string_view description;
  bool (*is_used)(const Context& context);
  bool broker::ClientConfig::*is_permitted;
};
constexpr std::array<DeprecatedFeature, 2> kDeprecated = {
    {{"global_qos", "A prefetch count for all consumers of a channel together", HasChannelPrefetch,
      &broker::ClientConfig::permits_global_qos},
     {"transient_nonexcl_queues", "Queues that are neither durable nor exclusive",
      HasTransientQueues, &broker::ClientConfig::permits_transient_queues}}};

json::object Describe(const DeprecatedFeature& feature) {
  return {{"name", Text(feature.name)},
          {"desc", Text(feature.description)},
          {"deprecation_phase", "permitted_by_default"},
          {"doc_url", ""},
          {"provided_by", "rabbit"}};
}

HttpResponse GetDeprecatedFeatures(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  for (const DeprecatedFeature& feature : kDeprecated) {
    const bool is_permitted = context.broker.config().clients.*feature.is_permitted;
    rows.push_back(Describe(feature));
    rows.back()["state"] = is_permitted ? "permitted" : "denied";
  }
  return AnswerList(request, RowsOf(std::move(rows)));
}

HttpResponse GetUsedFeatures(const Context& context, const Request& request) {
  std::vector<json::object> rows;
  for (const DeprecatedFeature& feature : kDeprecated) {
    if (feature.is_used(context)) rows.push_back(Describe(feature));
  }
  return AnswerList(request, RowsOf(std::move(rows)));
}

}  // namespace

void AddFeatureRoutes(Routes* routes) {
  constexpr Access kUsers = Access::kManagement;
  routes->insert(
      routes->end(),
      {{"GET", "/api/feature-flags", kUsers, GetFeatureFlags, "Feature flags"},
       {"PUT", "/api/feature-flags/{name}/enable", Access::kAdministrator, EnableFeatureFlag,
        "Has no effect: all flags are enabled"},
       {"GET", "/api/deprecated-features", kUsers, GetDeprecatedFeatures, "Deprecated features"},
       {"GET", "/api/deprecated-features/used", kUsers, GetUsedFeatures,
        "Deprecated features that clients use"}});
}

}  // namespace warren::management
