// AdminContext: the shared context of the admin API's services.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/status.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "base/clock.h"
#include "base/logging.h"
#include "broker/broker.h"
#include "broker/cluster_name.h"
#include "broker/member_list.h"
#include "cluster/catalog/command.h"
#include "links/link_supervisor.h"
#include "proto/admin.pb.h"
#include "server/admin/plugin_switches.h"
#include "server/admin/process_control.h"
#include "server/cluster/partition_log.h"
#include "server/cluster/peer_admin_clients.h"
#include "server/config/settings_in_force.h"

namespace warren::server {

namespace api = ::warren::admin::v1;
using broker::MemberList;

// A port on which the node listens.
struct PortFacts {
  std::string interface;
  uint16_t port = 0;
  std::string protocol;
  std::string purpose;
};

// Data about a node that is constant while it runs.
struct NodeFacts {
  std::string name;  // "warren@name"
  std::string version;
  std::string cluster_name;  // As configured.
  std::string data_directory;
  std::vector<std::string> log_files;  // "<stdout>" for the console.
  std::vector<PortFacts> ports;
  base::MonotonicTime began;
};

// A log entry for an operator's command, with the object that the command changes. If the user or
// the vhost does not exist, the error message names it.
struct AuditEntry {
  base::LogName event;
  std::string user{};
  std::string vhost{};
  std::string name{};
};

// Thread safety: any thread except a shard's; calls wait for the broker.
class AdminContext {
 public:
  struct Platform {
    broker::Broker* broker = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log;
    PeerAdminClients peer_admins;
    const PartitionLog* partitions = nullptr;
    std::shared_ptr<const SettingsInForce> settings;
    // Start and end maintenance mode.
    std::function<absl::Status(absl::Duration within)> drain;
    std::function<absl::Status()> revive;
    std::function<bool()> is_drained;
    std::function<bool()> is_split_off;          // The seeds belong to another cluster.
    std::function<std::string()> why_not_ready;  // Empty if clients can connect.
    // With false, new clients cannot connect; connected clients stay.
    std::function<absl::Status(bool accepts)> accept_clients;
    ProcessControl process{};
    PluginSwitches* plugins = nullptr;
    std::function<void()> plugins_switched;  // Applies the current state of the plugins.
    // Answers a request of another node's management API, as JSON.
    std::function<std::string(const std::string& question)> report;
    // Returns null until the node has started. The admin API may be open before that.
    std::function<links::LinkSupervisor*()> links = [] { return nullptr; };
    // Only maintenance mode or suspended listeners keep clients out.
    std::function<bool()> is_closed_by_operator = [] { return false; };
    std::function<std::string()> why_stuck = [] { return std::string(); };  // See LoopHeartbeats.
    // Restarts the node. It continues with the reset that its data directory describes.
    std::function<void()> restart_for_reset;
    const Config* config = nullptr;  // Must outlive the AdminContext.
  };
  AdminContext(Platform platform, NodeFacts facts)
      : platform_(std::move(platform)), broker_(*platform_.broker), facts_(std::move(facts)) {}

  broker::Broker& broker() const { return broker_; }
  const Platform& platform() const { return platform_; }
  const NodeFacts& facts() const { return facts_; }
  absl::Duration uptime() const { return platform_.clock->Now() - facts_.began; }
  std::string ClusterName() const {
    return broker::ClusterName(*broker_.topology(), facts_.cluster_name);
  }
  MemberList LookAtNodes() const;

  // ---- The other nodes

  // Returns whether another node has forwarded the call. Such calls must be answered for this node
  // only.
  static bool IsRelayed(const grpc::ServerContext& call);
  // Calls the other nodes one after the other until `each` returns false. `each` may change the
  // request for the next node. `method` has the form "QueueAdmin/ListQueues". Does nothing if the
  // call was forwarded.
  using EachFn = absl::FunctionRef<bool(const PeerAdminClients::Answer&)>;
  void AskOthers(const grpc::ServerContext& call, std::string_view method,
                 const google::protobuf::Message& request, EachFn each) const;
  PeerAdminClients::Answer Ask(cluster::NodeId node, std::string_view method,
                               const google::protobuf::Message& request,
                               absl::Duration patience = PeerAdminClients::kPatience) const;
  // Returns the rows of the other nodes. Nodes that do not answer are skipped and logged.
  template <typename Row>
  std::vector<Row> RowsOfOthers(const grpc::ServerContext& call, std::string_view method,
                                const google::protobuf::Message& request) const {
    std::vector<Row> rows;
    for (const std::string& message : MessagesOfOthers(call, method, request)) {
      if (Row row; row.ParseFromString(message)) rows.push_back(std::move(row));
    }
    return rows;
  }

  // Submits the command. If it succeeds, logs the operation with the caller's address.
  grpc::Status Change(const grpc::ServerContext& call, const AuditEntry& entry,
                      cluster::Command command) const;
  // The same for an operation that has already ended with `status`.
  grpc::Status Done(const grpc::ServerContext& call, const AuditEntry& entry,
                    const absl::Status& status) const;

  // Return NOT_FOUND if the object does not exist; for a user or vhost with an admin::v1::Absent.
  grpc::Status FindUser(const std::string& name) const;
  grpc::Status FindVhost(const std::string& name) const;
  grpc::Status FindNode(const std::string& name, MemberList::Node* node) const;
  grpc::Status FindQueue(const std::string& vhost, const std::string& name,
                         broker::QueuePointer* queue) const;

  // Calls look() with a vhost of the catalog. The catalog is locked meanwhile: only copy pointers.
  using LookFn = absl::FunctionRef<void(const cluster::VhostContent&)>;
  grpc::Status LookAtVhost(const std::string& name, LookFn look) const;
  void LookAtState(absl::FunctionRef<void(const cluster::State&)> look) const;

 private:
  std::vector<std::string> MessagesOfOthers(const grpc::ServerContext& call,
                                            std::string_view method,
                                            const google::protobuf::Message& request) const;
  void Note(const PeerAdminClients::Answer& answer, std::string_view method) const;

  const Platform platform_;
  broker::Broker& broker_;
  const NodeFacts facts_;
};

grpc::Status ToGrpc(const absl::Status& status);

// Writes rows until the end, or until the client has gone.
template <typename Writer, typename Rows, typename ToRow>
grpc::Status WriteAll(Writer* writer, const Rows& rows, ToRow to_row) {
  for (const auto& each : rows) {
    if (!writer->Write(to_row(each))) break;
  }
  return grpc::Status::OK;
}

}  // namespace warren::server
