// OldCluster: reads the cluster that a migration replaces.
#pragma once

#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "amqp/uri.h"
#include "cli/migration/blocking_clients.h"

namespace warren::cli {

// By default, RabbitMQ updates the statistics of a queue every 5 seconds.
inline constexpr std::chrono::seconds kStatisticsAgeMax(6);

// Returns a text such as "queue 'orders' in vhost '/'".
std::string Describe(const std::string& kind, const std::string& vhost, const std::string& name);

// A count is nullopt if the old cluster does not report it.
struct OldQueue {
  std::string vhost{};
  std::string name{};
  bool is_internal = false;      // It belongs to a link, and is never federated.
  bool keeps_delivered = false;  // It never becomes empty.
  bool is_auto_delete = false;
  std::optional<uint64_t> ready{};      // Current.
  std::optional<uint64_t> consumers{};  // Current; with those of the links.
  // From the statistics, which are several seconds old.
  std::optional<uint64_t> unacked{};
  std::optional<uint64_t> total{};  // Includes dead letters that wait for their target queue.
};

struct OldConnection {
  std::string name{};
  std::string description{};  // With the user, and the name that the client has chosen.
  bool is_ours = false;       // It belongs to the migration.
};

// Uses RabbitMQ's management API, and AMQP for counts that must be current. Only Send() changes
// anything.
//
// Thread safety: a plain value.
class OldCluster {
 public:
  // `api` has a user and a password. `amqp_uris` have neither, and no virtual host; if there are
  // none, the host of `api` is used with the port that the cluster reports.
  static absl::StatusOr<OldCluster> Open(amqp::HttpUri api, std::vector<amqp::Uri> amqp_uris);

  // The name in the records of migrations. The reported one can change: unless it is configured,
  // each node of RabbitMQ reports its own.
  const std::string& name() const { return name_; }
  const std::string& reported_name() const { return reported_name_; }
  void SetName(std::string name) { name_ = std::move(name); }
  // Is new after an installation, but an import of definitions can copy it. May be empty.
  const std::string& id() const { return id_; }
  const std::set<std::string>& running_nodes() const { return running_nodes_; }
  const std::string& version() const { return version_; }
  bool IsOlderThan(int major, int minor) const;
  bool is_warren() const { return is_warren_; }
  bool may_impersonate() const { return may_impersonate_; }  // Publish with any user-id.
  std::string user() const { return api_.server.username.value_or(""); }
  // From now on, all lists leave out the objects of other virtual hosts. Nullopt: no limit.
  void LimitTo(std::optional<std::set<std::string>> vhosts) { vhosts_ = std::move(vhosts); }
  // Returns the URIs of a virtual host for the parameter of a link. They contain the password.
  boost::json::array UrisOf(const std::string& vhost) const;
  // The possible addresses of the stream protocol, with the login. Empty: it is not enabled.
  const std::vector<amqp::Uri>& stream_uris() const { return stream_uris_; }

  // `path` begins with "/api/".
  absl::StatusOr<boost::json::value> Get(const std::string& path) const;
  absl::StatusOr<boost::json::array> List(const std::string& path) const;
  // See SelectDefinitions().
  absl::StatusOr<boost::json::value> ReadDefinitions() const;
  absl::Status Send(const std::string& method, const std::string& path,
                    std::string body = "") const;

  // Returns an error unless the user can open an AMQP connection to the virtual host.
  absl::Status CheckAccess(const std::string& vhost) const;
  // See QueueProbe::confirms_zero.
  enum class Zeros : uint8_t { kTrusted, kConfirmed };
  // Leaves out exclusive queues, which end with their connections.
  absl::StatusOr<std::vector<OldQueue>> ReadQueues(Zeros zeros) const;
  // Returns the current connections to the nodes that are running.
  absl::StatusOr<std::vector<OldConnection>> ReadConnections() const;
  // Returns one sentence for each client, link, stopped node and delaying exchange. While there are
  // any, messages can still arrive or be hidden.
  absl::StatusOr<std::vector<std::string>> ReadObstacles() const;

 private:
  OldCluster() = default;
  std::optional<uint64_t> ReadTotal(const boost::json::value& queue) const;
  absl::StatusOr<std::vector<ProbedCounts>> CountReady(const std::string& vhost,
                                                       const std::vector<QueueProbe>& queues) const;

  amqp::HttpUri api_;
  std::vector<amqp::Uri> amqp_uris_;
  std::vector<amqp::Uri> stream_uris_;
  std::string name_;
  std::string reported_name_;
  std::string id_;
  std::set<std::string> running_nodes_;
  std::string version_;
  std::optional<std::set<std::string>> vhosts_;
  bool is_warren_ = false;
  bool may_impersonate_ = false;
};

// Returns the definitions of `vhosts` (nullopt: of all), without the users that only have
// permissions in other ones. Always leaves out the exchanges of a migration, and parameters that
// claim to be its state.
boost::json::value SelectDefinitions(boost::json::value definitions,
                                     const std::optional<std::set<std::string>>& vhosts);

// The exchanges that a migration declares in the old cluster: docs/formats/moved-counts.md.
inline constexpr char kWatchExchange[] = "warren-migration-watch";
inline constexpr char kDeclaredExchangePrefix[] = "warren-migration-declared.";
bool IsMigrationExchange(const std::string& name);

// Returns whether a runtime parameter defines a shovel or an upstream.
bool IsLink(const boost::json::value& parameter);
// Returns whether a parameter defines a shovel from an exchange of its own cluster, or an upstream
// in that cluster. Such a link must run in both clusters: it only sees local publishers, and misses
// messages while it is paused.
bool ReadsOwnExchange(const boost::json::value& parameter);

}  // namespace warren::cli
