#include "cli/migration/old_cluster.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "cli/migration/json_fields.h"

namespace warren::cli {
namespace {

namespace json = boost::json;

std::optional<amqp::Uri> FindAmqpListener(const amqp::HttpUri& api, const json::value& overview) {
  for (const json::value& listener : ListOf(overview, "listeners")) {
    if (TextOf(listener, "protocol") != (api.server.tls ? "amqp/ssl" : "amqp")) continue;
    amqp::Uri uri = api.server;  // With its TLS parameters.
    uri.port = static_cast<uint16_t>(CountOf(listener, "port").value_or(0));
    return uri;
  }
  return std::nullopt;
}

// Listeners do not tell under which name a node can be reached, so each host gets each port.
std::vector<amqp::Uri> FindStreamListeners(const std::vector<amqp::Uri>& hosts,
                                           const json::value& overview) {
  std::map<std::string, amqp::Uri> found;
  for (amqp::Uri uri : hosts) {
    for (const json::value& listener : ListOf(overview, "listeners")) {
      if (TextOf(listener, "protocol") != (uri.tls ? "stream/ssl" : "stream")) continue;
      uri.port = static_cast<uint16_t>(CountOf(listener, "port").value_or(0));
      found.emplace(uri.ToText(), uri);
    }
  }
  std::vector<amqp::Uri> uris;
  uris.reserve(found.size());
  for (const auto& [text, uri] : found) uris.push_back(uri);
  return uris;
}

bool SupportsGet(const json::value& queue) {
  const std::string type = TextOf(queue, "type");
  return type == "quorum" ? !IsTrue(FieldOf(queue, "arguments"), "x-single-active-consumer")
                          : type != "stream";
}

template <typename Predicate>
void EraseRows(json::array* rows, Predicate is_erased) {
  rows->erase(std::remove_if(rows->begin(), rows->end(), is_erased), rows->end());
}

bool IsOutside(const std::optional<std::set<std::string>>& vhosts, const std::string& vhost) {
  return vhosts && !vhost.empty() && !vhosts->contains(vhost);
}

}  // namespace

namespace {

// Federation within a cluster names its objects "federation: EXCHANGE -> CLUSTER", perhaps followed
// by ":VHOST:EXCHANGE" or " A". No link of another cluster would read their copies.
void DropOwnFederationObjects(json::value& definitions) {
  const json::array& parameters = ListOf(definitions, "parameters");
  const auto is_own_upstream = [](const json::value& each) {
    return TextOf(each, "component") == "federation-upstream" && ReadsOwnExchange(each);
  };
  if (std::none_of(parameters.begin(), parameters.end(), is_own_upstream))
    return;  // Objects with that name then belong to another site.
  const std::string own = " -> " + TextOf(definitions, "original_cluster_name");
  const auto is_own = [&own](const std::string& name) {
    return name.starts_with("federation: ") &&
           (absl::StrContains(name + " ", own + " ") || absl::StrContains(name, own + ":"));
  };
  for (auto& section : definitions.get_object()) {
    const bool is_binding = section.key() == "bindings";
    if (!section.value().is_array() ||
        (!is_binding && section.key() != "queues" && section.key() != "exchanges"))
      continue;
    EraseRows(&section.value().get_array(), [&](const json::value& row) {
      return is_own(TextOf(row, is_binding ? "destination" : "name"));
    });
  }
}

}  // namespace

json::value SelectDefinitions(json::value definitions,
                              const std::optional<std::set<std::string>>& vhosts) {
  if (!definitions.is_object()) return definitions;
  DropOwnFederationObjects(definitions);
  std::map<std::string, bool> is_needed;  // For the users that have permissions.
  for (const json::value& each : ListOf(definitions, "permissions")) {
    is_needed[TextOf(each, "user")] |= !IsOutside(vhosts, TextOf(each, "vhost"));
  }
  for (const json::value& each : ListOf(definitions, "topic_permissions")) {
    if (!IsOutside(vhosts, TextOf(each, "vhost"))) is_needed[TextOf(each, "user")] = true;
  }
  for (auto& section : definitions.get_object()) {
    if (!section.value().is_array()) continue;
    EraseRows(&section.value().get_array(), [&](const json::value& row) {
      const std::string name = TextOf(row, "name");
      if (section.key() == "users") return is_needed.contains(name) && !is_needed[name];
      if (section.key().ends_with("parameters") && name.starts_with(kMigrationName)) return true;
      if (section.key() == "exchanges" && IsMigrationExchange(name)) return true;
      if (section.key() == "bindings" && IsMigrationExchange(TextOf(row, "source"))) return true;
      return IsOutside(vhosts, section.key() == "vhosts" ? name : TextOf(row, "vhost"));
    });
  }
  return definitions;
}

std::string Describe(const std::string& kind, const std::string& vhost, const std::string& name) {
  return absl::StrCat(kind, " '", name, "' in vhost '", vhost, "'");
}

bool IsMigrationExchange(const std::string& name) {
  return name == kWatchExchange || name.starts_with(kDeclaredExchangePrefix) ||
         name.starts_with(absl::StrCat(kMigrationName, "."));
}

bool IsLink(const json::value& parameter) {
  const std::string component = TextOf(parameter, "component");
  return component == "shovel" || component == "federation-upstream";
}

bool ReadsOwnExchange(const json::value& parameter) {
  const json::value& link = FieldOf(parameter, "value");
  const bool is_shovel = TextOf(parameter, "component") == "shovel";
  const char* const key = is_shovel ? "src-uri" : "uri";
  const json::array& list = ListOf(link, key);
  const auto uri = amqp::ParseUri(list.empty() ? TextOf(link, key) : TextOf(list.front()));
  return (!is_shovel || FieldOf(link, "src-exchange").is_string()) && uri.ok() && uri->host.empty();
}

absl::StatusOr<OldCluster> OldCluster::Open(amqp::HttpUri api, std::vector<amqp::Uri> amqp_uris) {
  OldCluster old;
  old.api_ = std::move(api);
  // Other users get lists that leave out objects without saying so.
  WARREN_ASSIGN_OR_RETURN(const json::array users, old.List("/api/users"));
  for (const json::value& user : users) {
    if (TextOf(user, "name") != old.user()) continue;
    // The tags are a list, or in old versions one string.
    old.may_impersonate_ =
        absl::StrContains(json::serialize(FieldOf(user, "tags")), "impersonator");
  }
  WARREN_ASSIGN_OR_RETURN(const json::value overview, old.Get("/api/overview"));
  old.name_ = old.reported_name_ = TextOf(overview, "cluster_name");
  WARREN_ASSIGN_OR_RETURN(const json::array globals, old.List("/api/global-parameters"));
  for (const json::value& each : globals) {
    if (TextOf(each, "name") == "internal_cluster_id") old.id_ = TextOf(each, "value");
  }
  for (const json::value& listener : ListOf(overview, "listeners"))
    old.running_nodes_.insert(TextOf(listener, "node"));
  old.version_ = TextOf(overview, "rabbitmq_version");
  old.is_warren_ = TextOf(overview, "product_name") == "Warren";
  if (amqp_uris.empty()) {
    std::optional<amqp::Uri> uri = FindAmqpListener(old.api_, overview);
    if (!uri) return absl::InvalidArgumentError("the AMQP port is unknown: use --amqp");
    amqp_uris.push_back(*std::move(uri));
  }
  for (amqp::Uri& uri : amqp_uris) {
    uri.username = old.api_.server.username;
    uri.password = old.api_.server.password;
  }
  old.stream_uris_ = FindStreamListeners(amqp_uris, overview);
  old.amqp_uris_ = std::move(amqp_uris);
  return old;
}

bool OldCluster::IsOlderThan(int major, int minor) const {
  const std::vector<std::string> parts = absl::StrSplit(version_, '.');
  std::pair<int, int> own;
  return parts.size() > 1 && absl::SimpleAtoi(parts[0], &own.first) &&
         absl::SimpleAtoi(parts[1], &own.second) && own < std::pair(major, minor);
}

absl::Status OldCluster::Send(const std::string& method, const std::string& path,
                              std::string body) const {
  const absl::Status sent = HttpSend(api_, method, path, std::move(body)).status();
  if (sent.ok()) return sent;
  return base::Annotate(sent, absl::StrCat("cannot ", method, " ", path, " at ", api_.ToText()));
}

json::array OldCluster::UrisOf(const std::string& vhost) const {
  json::array uris;
  for (amqp::Uri uri : amqp_uris_) {
    uri.vhost = vhost;
    std::string text = uri.ToText();
    text.insert(text.find('@'), absl::StrCat(":", base::EncodePercent(uri.password->Reveal())));
    uris.push_back(ToJsonString(text));
  }
  return uris;
}

absl::StatusOr<json::value> OldCluster::Get(const std::string& path) const {
  const std::string request = absl::StrCat("cannot read ", path, " from ", api_.ToText());
  WARREN_ASSIGN_OR_RETURN(const std::string body, HttpGet(api_, path), request);
  boost::system::error_code error;
  json::value value = json::parse(body, error);
  if (error) return absl::UnavailableError(absl::StrCat(request, ": the answer is not JSON"));
  return value;
}

absl::StatusOr<json::array> OldCluster::List(const std::string& path) const {
  WARREN_ASSIGN_OR_RETURN(json::value value, Get(path));
  if (!value.is_array()) return absl::UnavailableError(absl::StrCat(path, " is not a list"));
  EraseRows(&value.get_array(),
            [this](const json::value& row) { return IsOutside(vhosts_, TextOf(row, "vhost")); });
  return std::move(value.get_array());
}

absl::StatusOr<json::value> OldCluster::ReadDefinitions() const {
  WARREN_ASSIGN_OR_RETURN(json::value all, Get("/api/definitions"));
  EditField(all, "original_cluster_name") = ToJsonString(reported_name_);  // RabbitMQ 3 omits it.
  json::value selected = SelectDefinitions(std::move(all), vhosts_);
  if (!ListOf(selected, "vhosts").empty()) return selected;
  return absl::FailedPreconditionError(
      vhosts_ && !vhosts_->empty()
          ? absl::StrCat("the old cluster has no vhost '", *vhosts_->begin(), "'")
          : "the old cluster has no virtual hosts");
}

absl::StatusOr<std::vector<ProbedCounts>> OldCluster::CountReady(
    const std::string& vhost, const std::vector<QueueProbe>& queues) const {
  absl::Status failure;
  for (amqp::Uri uri : amqp_uris_) {
    uri.vhost = vhost;
    auto counts = CountReadyMessages(uri, queues);
    if (counts.ok()) return counts;
    failure = base::Annotate(counts.status(), absl::StrCat("cannot connect to ", uri.ToText()));
  }
  return failure;
}

absl::Status OldCluster::CheckAccess(const std::string& vhost) const {
  return CountReady(vhost, {}).status();
}

// The list can lack the length of a stream. That is only needed if streams cannot be copied.
std::optional<uint64_t> OldCluster::ReadTotal(const json::value& queue) const {
  const std::optional<uint64_t> listed = CountOf(queue, "messages");
  if (listed || TextOf(queue, "type") != "stream" || !stream_uris_.empty()) return listed;
  const absl::StatusOr<json::value> one =
      Get(absl::StrCat("/api/queues/", base::EncodePercent(TextOf(queue, "vhost")), "/",
                       base::EncodePercent(TextOf(queue, "name"))));
  return one.ok() ? CountOf(*one, "messages") : std::nullopt;
}

absl::StatusOr<std::vector<OldQueue>> OldCluster::ReadQueues(Zeros zeros) const {
  // With these parameters, RabbitMQ also reports counts if its statistics are disabled.
  WARREN_ASSIGN_OR_RETURN(const json::array listed,
                          List("/api/queues?disable_stats=true&enable_queue_totals=true"));
  std::map<std::string, std::vector<const json::value*>> vhosts;
  for (const json::value& queue : listed) {
    if (!IsTrue(queue, "exclusive")) vhosts[TextOf(queue, "vhost")].push_back(&queue);
  }
  std::vector<OldQueue> queues;
  for (const auto& [vhost, rows] : vhosts) {
    std::vector<QueueProbe> probes;
    for (const json::value* const row : rows) {
      probes.push_back({TextOf(*row, "name"), zeros == Zeros::kConfirmed && SupportsGet(*row)});
    }
    WARREN_ASSIGN_OR_RETURN(const auto counts, CountReady(vhost, probes));
    for (size_t i = 0; i < rows.size(); ++i) {
      queues.push_back(
          {.vhost = vhost,
           .name = probes[i].name,
           .is_internal = !FieldOf(FieldOf(*rows[i], "arguments"), "x-internal-purpose").is_null(),
           .keeps_delivered = TextOf(*rows[i], "type") == "stream",
           .is_auto_delete = IsTrue(*rows[i], "auto_delete"),
           .ready = counts[i].ready,
           .consumers = counts[i].consumers,
           .unacked = CountOf(*rows[i], "messages_unacknowledged"),
           .total = ReadTotal(*rows[i])});
    }
  }
  return queues;
}

absl::StatusOr<std::vector<OldConnection>> OldCluster::ReadConnections() const {
  // The statistics have the details, but may lack new connections and contain closed ones.
  WARREN_ASSIGN_OR_RETURN(const json::array detailed, List("/api/connections"));
  WARREN_ASSIGN_OR_RETURN(const json::array current, List("/api/connections?disable_stats=true"));
  std::map<std::string, std::string> titles;
  for (const json::value& each : detailed) {
    const json::value& properties = FieldOf(each, "client_properties");
    if (properties.is_null()) continue;
    titles[TextOf(each, "name")] = TextOf(properties, "connection_name");
  }
  std::vector<OldConnection> connections;
  for (const json::value& each : current) {
    const std::string name = TextOf(each, "name");
    const std::string user = TextOf(each, "user");
    const bool has_details = titles.contains(name);
    const std::string title = has_details ? titles[name] : "";
    connections.push_back(
        {.name = name,
         .description = absl::StrCat(name, " of user '", user, "'",
                                     title.empty() ? "" : absl::StrCat(" (", title, ")")),
         .is_ours = user == api_.server.username &&
                    (!has_details || absl::StrContains(title, kMigrationName))});
  }
  return connections;
}

absl::StatusOr<std::vector<std::string>> OldCluster::ReadObstacles() const {
  std::vector<std::string> obstacles;
  WARREN_ASSIGN_OR_RETURN(const json::array nodes, List("/api/nodes"));
  for (const json::value& node : nodes) {
    if (IsTrue(node, "running")) continue;
    obstacles.push_back(absl::StrCat("node ", TextOf(node, "name"),
                                     " is not running: start it, or remove it from its cluster"));
  }
  WARREN_ASSIGN_OR_RETURN(const json::array parameters, List("/api/parameters"));
  for (const json::value& each : parameters) {
    if (!IsLink(each)) continue;
    const std::string component = TextOf(each, "component");
    obstacles.push_back(absl::StrCat(
        Describe(component, TextOf(each, "vhost"), TextOf(each, "name")), " is still defined: use ",
        component == "shovel" ? "resume_shovel" : "resume_upstream",
        " here, then clear_parameter there"));
  }
  WARREN_ASSIGN_OR_RETURN(const json::array exchanges, List("/api/exchanges?disable_stats=true"));
  for (const json::value& each : exchanges) {
    if (TextOf(each, "type") != "x-delayed-message") continue;
    obstacles.push_back(absl::StrCat(
        Describe("exchange", TextOf(each, "vhost"), TextOf(each, "name")),
        " may hold delayed messages: delete it there when the longest delay has passed"));
  }
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldConnection> connections, ReadConnections());
  for (const OldConnection& each : connections) {
    if (!each.is_ours) obstacles.push_back(absl::StrCat(each.description, " is still connected"));
  }
  return obstacles;
}

}  // namespace warren::cli
