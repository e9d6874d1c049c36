#include "server/monitoring/quota_metrics.h"

#include <optional>
#include <string_view>

namespace warren::server {

void AddQuotaMetrics(const NodeSnapshot& node, MetricsText* page) {
  using broker::QuotaUse;
  const auto add = [&](std::string_view name, std::string_view help, auto value_of) {
    page->Family(name, MetricsText::Type::kGauge, help);
    for (const operations::VhostUse& row : node.vhosts) {
      for (const QuotaUse& use : row.quotas) {
        const auto value = value_of(use);
        if (value) page->Value(*value, {{"vhost", row.vhost}, {"quota", use.name}});
      }
    }
  };
  add("warren_vhost_quota_used", "Use of a limit in the whole cluster, if this node knows it.",
      [](const QuotaUse& use) { return use.used; });
  add("warren_vhost_quota_limit", "The limit of a virtual host, or its default.",
      [](const QuotaUse& use) { return use.limit; });
  add("warren_vhost_quota_used_ratio", "The part of a limit above 0 that is known to be used.",
      [](const QuotaUse& use) {
        return use.limit.value_or(0) > 0 ? use.KnownFill() : std::nullopt;
      });
}

}  // namespace warren::server
