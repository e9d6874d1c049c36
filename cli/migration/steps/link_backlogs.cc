#include "cli/migration/steps/link_backlogs.h"

#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"

#include "amqp/uri.h"
#include "base/status_macros.h"
#include "cli/migration/json_fields.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;
namespace json = boost::json;

// One look per second. A link counts its backlog only every five seconds.
constexpr int kLooksWithoutBacklog = 7;

template <typename Row>
bool HasCaughtUp(const Row& link) {
  return link.has_lag_seconds() && link.lag_seconds() < 1;
}

// Returns for each link that is not paused whether it has caught up.
absl::StatusOr<std::map<Migration::Link, bool>> ReadExchangeLinks(const Migration& migration) {
  std::map<Migration::Link, bool> links;
  const auto add = [&](const Migration::Link& link, bool has_caught_up) {
    if (migration.scope().links.contains(link))
      links.try_emplace(link, true).first->second &= has_caught_up;
  };
  Node& node = migration.call().node();
  WARREN_RETURN_IF_ERROR(node.Read(&api::FederationAdmin::Stub::ListFederationLinks,
                                   api::ListFederationLinksRequest(),
                                   [&](const api::FederationLink& link) {
                                     if (link.type() != "exchange" || link.status() == "paused")
                                       return;
                                     add({"federation-upstream", link.vhost(), link.upstream()},
                                         HasCaughtUp(link) && link.error().empty());
                                   }));
  WARREN_RETURN_IF_ERROR(node.Read(&api::ShovelAdmin::Stub::ListShovels, api::ListShovelsRequest(),
                                   [&](const api::Shovel& link) {
                                     if (link.source_exchange().empty() || link.state() == "paused")
                                       return;
                                     add({"shovel", link.vhost(), link.name()},
                                         HasCaughtUp(link) && link.blocked_status() == "running");
                                   }));
  return links;
}

// Without its management plugins, RabbitMQ shows no states. A link then counts if it is defined.
absl::StatusOr<std::set<Migration::Link>> ReadRunningThere(const OldCluster& old) {
  WARREN_ASSIGN_OR_RETURN(const json::array parameters, old.List("/api/parameters"));
  const auto upstreams = old.List("/api/federation-links");
  const auto shovels = old.List("/api/shovels");
  std::set<Migration::Link> running;
  for (const json::value& each : parameters) {
    const std::string component = TextOf(each, "component");
    if (!(component == "shovel" ? shovels : upstreams).ok())
      running.emplace(component, TextOf(each, "vhost"), TextOf(each, "name"));
  }
  for (const json::value& each : shovels.value_or(json::array())) {
    if (TextOf(each, "state") == "running")
      running.emplace("shovel", TextOf(each, "vhost"), TextOf(each, "name"));
  }
  std::set<Migration::Link> failing;
  for (const json::value& each : upstreams.value_or(json::array())) {
    (TextOf(each, "status") == "running" ? running : failing)
        .emplace("federation-upstream", TextOf(each, "vhost"), TextOf(each, "upstream"));
  }
  for (const Migration::Link& link : failing) running.erase(link);
  return running;
}

std::string DescribeLink(const Migration::Link& link) {
  const auto& [component, vhost, name] = link;
  return Describe(component, vhost, name);
}

// Returns whether the URI leads to another cluster, or to a vhost that does not migrate.
bool IsOutside(const Migration::Scope& scope, const std::string& text,
               const std::string& default_vhost) {
  const auto uri = amqp::ParseUri(text);
  return uri.ok() &&
         (!uri->host.empty() || !scope.vhosts.contains(uri->vhost.value_or(default_vhost)));
}

}  // namespace

absl::StatusOr<std::set<Migration::Link>> ReadInboundLinks(const Migration& migration) {
  const Migration::Scope& scope = migration.scope();
  std::set<Migration::Link> links;
  Node& node = migration.call().node();
  WARREN_RETURN_IF_ERROR(node.Read(
      &api::FederationAdmin::Stub::ListFederationLinks, api::ListFederationLinksRequest(),
      [&](const api::FederationLink& link) {
        // The link of a queue fetches only for consumers.
        if (link.type() == "exchange" && link.status() != "paused" &&
            IsOutside(scope, link.uri(), link.vhost()) && scope.vhosts.contains(link.vhost()))
          links.emplace("federation-upstream", link.vhost(), link.upstream());
      }));
  WARREN_RETURN_IF_ERROR(
      node.Read(&api::ShovelAdmin::Stub::ListShovels, api::ListShovelsRequest(),
                [&](const api::Shovel& link) {
                  const auto to = amqp::ParseUri(link.destination());
                  if (link.state() != "paused" && !link.name().starts_with(kMigrationName) &&
                      IsOutside(scope, link.source(), "/") && to.ok() && to->host.empty() &&
                      scope.vhosts.contains(to->vhost.value_or("/")))
                    links.emplace("shovel", link.vhost(), link.name());
                }));
  return links;
}

absl::Status RequireNoOtherInboundLinks(const Migration& migration) {
  WARREN_ASSIGN_OR_RETURN(const std::set<Migration::Link> links, ReadInboundLinks(migration));
  std::string obstacles;
  for (const Migration::Link& link : links) {
    if (!migration.scope().links.contains(link))
      absl::StrAppend(&obstacles, "\n  ", DescribeLink(link));
  }
  if (obstacles.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "these links would go on bringing messages to this cluster. Define them in the old cluster, ",
      "and pause them here when they have no backlog; a static shovel in its configuration file:",
      obstacles));
}

absl::Status AwaitLinkBacklogs(const Migration& migration) {
  std::map<Migration::Link, bool> links;
  int looks_left = kLooksWithoutBacklog;
  WARREN_RETURN_IF_ERROR(migration.Await([&]() -> absl::StatusOr<std::string> {
    WARREN_ASSIGN_OR_RETURN(links, ReadExchangeLinks(migration));
    if (links.empty()) return "";
    WARREN_ASSIGN_OR_RETURN(const std::set<Migration::Link> there,
                            ReadRunningThere(migration.old()));
    for (const auto& [link, has_caught_up] : links) {
      if (has_caught_up && there.contains(link)) continue;
      looks_left = kLooksWithoutBacklog;
      return absl::StrCat(DescribeLink(link),
                          there.contains(link)
                              ? " to move its backlog here"
                              : " to run in the old cluster; define it there if it is missing",
                          ". If you pause it here instead, its messages stay at its source");
    }
    return --looks_left > 0 ? "the links to stay without a backlog" : "";
  }));
  for (const auto& [link, has_caught_up] : links) {
    migration.call().output().Warn(absl::StrCat(
        DescribeLink(link),
        " will be paused here, but its queue at the source goes on collecting copies. ",
        "If this cluster will not be used again, resume the link and delete it"));
  }
  return absl::OkStatus();
}

}  // namespace warren::cli
