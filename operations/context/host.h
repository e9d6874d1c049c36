// Host: the interface through which operations use the server process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"

#include "cluster/catalog/records/records.h"
#include "cluster/formation/second_cluster.h"
#include "links/supervisor/link_supervisor.h"
#include "proto/admin.pb.h"
#include "proto/reports.pb.h"

namespace warren::auth {
class Backends;
}

namespace warren::operations {

namespace api = ::warren::admin::v1;
namespace reports = ::warren::reports::v1;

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
  // An older backup is overdue. 0: it depends on the kind of the last backup. Unset: none is.
  std::optional<absl::Duration> backup_age_max = absl::ZeroDuration();
};

struct Descriptors {
  uint64_t used = 0;
  uint64_t limit = 0;
};

struct LoginCounts {
  uint64_t accepted = 0;
  uint64_t refused = 0;
};

// Implemented by server/.
//
// Thread safety: any thread except a shard's, because functions may wait for other nodes.
class Host {
 public:
  virtual ~Host() = default;

  virtual const NodeFacts& facts() const = 0;
  virtual absl::Duration uptime() const = 0;
  enum class Expiry : uint8_t { kOmit, kRead };  // Whether to read the files of certificates.
  virtual std::vector<api::Listener> Listeners(Expiry expiry) const = 0;
  virtual Descriptors CountDescriptors() const = 0;
  virtual LoginCounts CountHttpLogins() const = 0;
  // Returns the settings in use, in the format of the configuration file, without secrets.
  virtual std::string Configuration() const = 0;
  virtual bool HasStarted() const = 0;
  virtual bool IsDrained() const = 0;
  virtual std::string WhyNotReady() const = 0;     // Empty: the node is ready for clients.
  virtual std::string WhyNotOperable() const = 0;  // The same, apart from the role of the site.
  virtual std::string WhyStuck() const = 0;        // Empty: all threads make progress.
  virtual cluster::SecondCluster DescribeSecondCluster() const = 0;
  virtual bool IsPluginEnabled(std::string_view name) const = 0;
  // The shovels and federation links of this node. Null if the node does not serve clients.
  virtual links::LinkSupervisor* links() const = 0;
  virtual auth::Backends& backends() const = 0;

  struct Answer {
    std::string node;
    absl::Status status{};
    std::vector<std::string> messages{};
    bool is_starting = false;  // The node has answered that it is starting or stopping.
  };
  // Sends the question to all other running nodes in parallel, or only to Question::node. The
  // messages of an answer are the pieces of a report. Without a timeout, waits seconds, and longer
  // if the nodes have been slow.
  virtual std::vector<Answer> AskOthers(const reports::Question& question,
                                        std::optional<absl::Duration> timeout) const = 0;
  // Calls a method of one node's admin API, such as "RecoveryAdmin/GoOnAlone".
  virtual Answer Call(cluster::NodeId node, std::string_view method,
                      const google::protobuf::Message& request, absl::Duration timeout) const = 0;
};

}  // namespace warren::operations
