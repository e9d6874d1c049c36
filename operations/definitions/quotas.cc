#include "operations/definitions/quotas.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "broker/limits/vhost_quotas.h"
#include "cluster/catalog/definition_use.h"
#include "cluster/catalog/state.h"

namespace warren::operations {
namespace {

broker::QuotaUse UseOfLimit(std::string_view name, uint64_t used, std::optional<uint64_t> limit) {
  return {.name = name, .used = used, .limit = limit, .fill = broker::FillOf(used, limit)};
}

// Returns the limits that VhostQuota does not enforce.
std::vector<broker::QuotaUse> UseOfOtherLimits(broker::Broker& node,
                                               const cluster::VhostContent& content) {
  const cluster::Vhost& vhost = *content.vhost;
  broker::QuotaUse connections = UseOfLimit("max-connections", node.ConnectionsIn(vhost.name),
                                            cluster::Enforced(vhost.limits.max_connections));
  if (!node.quotas().context().is_complete) connections.used.reset();
  broker::QuotaUse definitions =
      UseOfLimit("max-definition-bytes", content.DefinitionBytes(),
                 cluster::DefinitionQuota(vhost, node.core().catalog().default_quota()));
  definitions.is_default = !vhost.limits.max_definition_bytes;
  return {
      connections,
      UseOfLimit("max-queues", content.queues.size(), cluster::Enforced(vhost.limits.max_queues)),
      definitions};
}

}  // namespace

std::vector<VhostUse> ListVhostUse(const Context& context, const std::optional<std::string>& only) {
  std::vector<VhostUse> rows;
  context.LookAtState([&](const cluster::State& state) {
    for (const auto& [name, content] : state.vhosts()) {
      if (only && name != *only) continue;
      rows.push_back({.vhost = name, .quotas = UseOfOtherLimits(context.broker, content)});
    }
  });
  for (VhostUse& row : rows) {
    const auto quota = context.broker.quotas().Find(row.vhost);
    if (quota == nullptr) continue;  // It has just been deleted.
    for (const broker::QuotaUse& each : quota->Describe()) row.quotas.push_back(each);
  }
  return rows;
}

}  // namespace warren::operations
