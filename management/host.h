// Host: the interface through which the management API uses the server process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "links/link_supervisor.h"

namespace warren::management {

// Constant while the node runs.
struct NodeFacts {
  std::string name;          // "warren@a"
  std::string version;       // The version of Warren.
  std::string cluster_name;  // The configured name.
  std::string data_directory;
  std::vector<std::string> config_files;
  std::vector<std::string> log_files;
  bool has_statistics = true;            // If false, the API returns counters without rates.
  bool locks_operator_policies = false;  // Requests cannot change operator policies.
  bool locks_replicas = false;           // Requests cannot add or delete replicas.
  uint32_t target_nodes = 1;             // A health check fails while fewer nodes are running.
};

struct ListenerFacts {
  std::string protocol;  // "amqp", "amqp/ssl", "http", "http/prometheus", "clustering"
  std::string ip_address;
  uint16_t port = 0;
  bool tls = false;
};

struct ProcessFacts {
  uint64_t descriptors_used = 0;
  uint64_t descriptors_max = 0;
  uint64_t sockets_used = 0;
};

// The certificate of a listener, and the certificate of its authority.
struct CertificateFacts {
  std::string file;
  std::string authority_file;
  absl::Time expires;
  std::optional<absl::Time> authority_expires;
  ListenerFacts listener;
};

// Implemented by server/.
//
// Thread safety: any thread except a shard's, because functions may wait for other nodes.
class Host {
 public:
  virtual ~Host() = default;

  virtual const NodeFacts& facts() const = 0;
  virtual absl::Duration uptime() const = 0;
  virtual std::vector<ListenerFacts> Listeners() const = 0;
  virtual std::vector<CertificateFacts> Certificates() const = 0;
  virtual ProcessFacts Process() const = 0;
  // Returns the settings in use, in the format of the configuration file, without secrets.
  virtual std::string Configuration() const = 0;
  virtual std::string WhyNotReady() const = 0;  // Empty: the node is ready for clients.
  virtual std::string WhyStuck() const = 0;     // Empty: all threads make progress.
  virtual bool IsPluginEnabled(std::string_view name) const = 0;

  // The answer of another node's NodeReporter.
  struct Answer {
    std::string node;
    std::optional<std::string> text;  // Null: the node did not answer in time.
  };
  // Asks all other running nodes in parallel, and waits a few seconds at most.
  virtual std::vector<Answer> AskOthers(const std::string& question) const = 0;

  // The shovels and federation links of this node. Null if the node does not serve clients.
  virtual links::LinkSupervisor* links() const = 0;

  // Distributes the leaders of queues evenly over the nodes.
  virtual absl::Status RebalanceQueues() const = 0;

  // A reason not to stop a node, as `warrenctl list_critical_queues` shows it.
  struct Critical {
    std::string type;  // "quorum", "catalog", or "node" for a node that did not answer.
    std::string vhost;
    std::string name;
    std::string why;
  };
  virtual absl::StatusOr<std::vector<Critical>> ListCritical(const std::string& node) const = 0;

  // A replica of a quorum queue, as the queue's leader sees it.
  struct Replica {
    std::string node;
    std::string state;       // "leader", "follower", ...
    std::string membership;  // "voter", "non_voter"
    uint64_t last = 0;       // The index of the last log entry.
    uint64_t term = 0;
    std::optional<uint64_t> commit;  // Only known for the leader.
    std::optional<uint64_t> snapshot;
  };
  virtual absl::StatusOr<std::vector<Replica>> ListReplicas(const std::string& vhost,
                                                            const std::string& queue) const = 0;
  enum class ReplicaChange : uint8_t { kAdd, kDelete };
  // Adds or deletes the replica of a quorum queue on a node.
  virtual absl::Status ChangeReplica(ReplicaChange change, const std::string& node,
                                     const std::string& vhost, const std::string& queue) const = 0;
  struct QueuePatterns {  // Regular expressions; empty: all.
    std::string vhost;
    std::string queue;
    bool even_sizes_only = false;  // Only queues with an even number of replicas.
  };
  // Adds or deletes the node's replicas of all quorum queues that match. Returns the first error.
  virtual absl::Status ChangeReplicas(ReplicaChange change, const std::string& node,
                                      const QueuePatterns& patterns) const = 0;
};

}  // namespace warren::management
