#include "server/monitoring/link_metrics.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace warren::server {

void AddLinkMetrics(const NodeSnapshot& node, MetricsText* page) {
  using Type = MetricsText::Type;
  std::map<std::pair<std::string, std::string>, uint64_t> counts;  // Type and state.
  for (const LinkSample& link : node.links) {
    if (link.component == "shovel") ++counts[{link.type, link.state}];
  }
  for (const char* const type : {"dynamic", "static"}) {
    page->Family(std::string("shovel_") + type, Type::kGauge, "Shovels on this node, by state.");
    for (const auto& [key, count] : counts) {
      if (key.first == type) page->Value(count, {{"status", key.second}});
    }
  }
  std::map<std::string, uint64_t> federation;  // By state.
  for (const LinkSample& link : node.links) {
    if (link.component == "federation") ++federation[link.state];
  }
  page->Family("federation_links", Type::kGauge, "Federation links on this node, by state.");
  for (const auto& [state, count] : federation) page->Value(count, {{"status", state}});
  const auto add = [&](std::string_view name, Type type, std::string_view help, auto value) {
    page->Family(name, type, help);
    for (const LinkSample& link : node.links) {
      const std::optional<uint64_t> number = value(link);
      if (!number) continue;
      if (link.worker == 0) {
        page->Value(*number,
                    {{"component", link.component}, {"vhost", link.vhost}, {"name", link.name}});
        continue;
      }
      page->Value(*number, {{"component", link.component},
                            {"vhost", link.vhost},
                            {"name", link.name},
                            {"worker", std::to_string(link.worker + 1)}});
    }
  };
  using Number = std::optional<uint64_t>;
  add("warren_link_messages_total", Type::kCounter, "Messages that a link has forwarded.",
      [](const LinkSample& link) { return Number(link.forwarded); });
  add("warren_link_skipped_total", Type::kCounter,
      "Messages that a link's source stream could not deliver.",
      [](const LinkSample& link) { return Number(link.skipped); });
  add("warren_link_failures_total", Type::kCounter, "How often a link has failed.",
      [](const LinkSample& link) { return Number(link.failures); });
  add("warren_link_held_bytes", Type::kGauge, "Memory for the messages that a link holds.",
      [](const LinkSample& link) { return Number(link.held_bytes); });
  add("warren_link_isolated_messages", Type::kGauge,
      "Messages that a link holds because the destination refuses their content.",
      [](const LinkSample& link) { return Number(link.isolated_messages); });
  add("warren_link_backlog", Type::kGauge, "Messages that wait in a link's source queue.",
      [](const LinkSample& link) { return link.backlog; });
  add("warren_link_lag_seconds", Type::kGauge,
      "How long a message waits that arrives in a link's source queue now.",
      [](const LinkSample& link) { return link.lag_seconds; });
}

}  // namespace warren::server
