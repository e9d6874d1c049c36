// AdminContext: the shared context of the admin API's services.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/status.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/broker.h"
#include "broker/member_list.h"
#include "cluster/catalog/records/command.h"
#include "operations/reporter.h"
#include "proto/admin.pb.h"
#include "server/admin/call_audit.h"
#include "server/admin/plugin_switches.h"
#include "server/admin/process_control.h"
#include "server/cluster/partition_log.h"
#include "server/cluster/peer_admin_clients.h"
#include "server/config/settings_in_force.h"

namespace warren::server {

namespace api = ::warren::admin::v1;
namespace reports = ::warren::reports::v1;
using broker::AuditEntry;
using broker::MemberList;

// A port on which the node listens.
struct PortFacts {
  std::string interface;
  uint16_t port = 0;
  std::string protocol;
  std::string purpose;
};

grpc::Status ToGrpc(const absl::Status& status);

// Thread safety: any thread except a shard's; calls wait for the broker.
class AdminContext {
 public:
  struct Platform {
    operations::Reporter* reporter = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log;
    PeerAdminClients peer_admins;
    const PartitionLog* partitions = nullptr;
    std::shared_ptr<const SettingsInForce> settings;
    // Start and end maintenance mode.
    std::function<absl::Status(absl::Duration within)> drain;
    std::function<absl::Status()> revive;
    std::function<bool()> is_split_off;  // The seeds belong to another cluster.
    // With false, new clients cannot connect; connected clients stay.
    std::function<absl::Status(bool accepts)> accept_clients;
    ProcessControl process{};
    PluginSwitches* plugins = nullptr;
    std::function<absl::Status()> plugins_switched;  // Applies the current state of the plugins.
    // Only maintenance mode or suspended listeners keep clients out.
    std::function<bool()> is_closed_by_operator = [] { return false; };
    // Restarts the node. It continues with the reset that its data directory describes.
    std::function<void()> restart_for_reset;
    const Config* config = nullptr;  // Must outlive the AdminContext.
  };
  explicit AdminContext(Platform platform)
      : platform_(std::move(platform)),
        context_(platform_.reporter->context()),
        calls_(context_.broker.config().audit) {}

  broker::Broker& broker() const { return context_.broker; }
  const Platform& platform() const { return platform_; }
  const operations::NodeFacts& facts() const { return context_.host.facts(); }
  const operations::Context& context() const { return context_; }
  // For operations that ask other nodes or wait: these end with the call. The call's trailing
  // metadata names the nodes whose reports were missing.
  operations::Context For(grpc::ServerContext& call) const;

  const CallAudit& calls() const { return calls_; }
  // Publishes an event about this node that names the caller.
  void Announce(const grpc::ServerContext& call, std::string event) const;

  // Submits the command, and records the result in the audit log. A success is also mentioned in
  // the node's log. If the entry's user or vhost does not exist, the error message names it.
  grpc::Status Change(const grpc::ServerContext& call, const AuditEntry& entry,
                      cluster::Command command) const;
  // The same for an operation that has already ended with `status`.
  grpc::Status Done(const grpc::ServerContext& call, const AuditEntry& entry,
                    const absl::Status& status) const;
  // For calls that a command repeats each second. Records one success in ten minutes for each
  // caller, object and first detail, and every failure.
  grpc::Status DoneRepeatedly(const grpc::ServerContext& call, const AuditEntry& entry,
                              const absl::Status& status) const;
  // Calls Broker::AwaitPolicies(), and adds its warning to the call's trailing metadata.
  void AwaitPolicies(grpc::ServerContext& call, std::string_view vhost) const;
  // Adds the notes on the policy to the warnings of the call.
  void WarnAbout(grpc::ServerContext& call, const cluster::Policy& policy) const;

  // Return NOT_FOUND if the object does not exist.
  grpc::Status FindUser(const std::string& name) const { return ToGrpc(context_.FindUser(name)); }
  grpc::Status FindVhost(const std::string& name) const { return ToGrpc(context_.FindVhost(name)); }

 private:
  const Platform platform_;
  const operations::Context context_;
  const CallAudit calls_;
  mutable std::mutex repeated_mutex_;  // For the next two.
  mutable std::set<std::vector<std::string>> repeated_;
  mutable std::chrono::steady_clock::time_point repeated_until_{};
};

// Writes rows until the end, or until the client has gone.
template <typename Writer, typename Rows, typename ToRow>
grpc::Status WriteAll(Writer* writer, const Rows& rows, ToRow to_row) {
  for (const auto& each : rows) {
    if (!writer->Write(to_row(each))) break;
  }
  return grpc::Status::OK;
}

// The same for rows that need no conversion.
template <typename Row>
grpc::Status WriteAll(grpc::ServerWriter<Row>* writer,
                      const absl::StatusOr<std::vector<std::type_identity_t<Row>>>& rows) {
  return rows.ok() ? WriteAll(writer, *rows, std::identity()) : ToGrpc(rows.status());
}

}  // namespace warren::server
