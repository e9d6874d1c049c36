#include <chrono>
#include <memory>
#include <thread>

#include "absl/strings/str_cat.h"

#include "cli/building.h"
#include "cli/preview.h"
#include "cli/status_json.h"
#include "cli/status_text.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"
#include "proto/standby_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Nodes = admin::v1::NodeAdmin::Stub;
using Recovery = admin::v1::RecoveryAdmin::Stub;
using Membership = admin::v1::MembershipAdmin::Stub;

absl::Status ShowClusterStatus(Call& call) {
  admin::v1::ClusterStatus status;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&Nodes::GetClusterStatus, admin::v1::GetClusterStatusRequest(), &status));
  if (call.output().WritesText()) {
    call.output().Write(ClusterStatusText(call.node().ToText(), status));
    admin::v1::StandbyStatus pair;  // An older node does not know the call.
    const auto get = &admin::v1::StandbyAdmin::Stub::GetStandby;
    if (call.node().Ask(get, admin::v1::StandbyRequest(), &pair).ok() && pair.has_epoch()) {
      call.output().Write(absl::StrCat("\nStandby\n\nRole of this site: ", pair.role(), "\n",
                                       pair.summary(), "\n"));
    }
  } else if (call.output().WritesJson()) {
    call.output().Write(ClusterStatusJson(status));
  } else {
    call.output().Show(status);
  }
  return absl::OkStatus();
}

// Moving queues from a node takes time proportional to their size.
constexpr absl::Duration kMovingTimeout = absl::Minutes(10);

// Returns a command that resets the node, and waits until the new one accepts clients.
template <typename Request>
Command Resets(Command command, UnaryMethod<Membership, Request, admin::v1::Restarting> method,
               Edit<Request> edit = nullptr) {
  command.timeout = kMovingTimeout;
  command.run = [method, edit = std::move(edit)](Call& call) -> absl::Status {
    Request request;
    WARREN_RETURN_IF_ERROR(call.Fill(&request));
    if (edit) edit(call, &request);
    admin::v1::Restarting reply;
    WARREN_RETURN_IF_ERROR(call.node().Ask(method, request, &reply));
    WARREN_RETURN_IF_ERROR(call.node().AwaitRestart(reply.id()));
    call.PrintResult(reply);
    admin::v1::Pong pong;
    WARREN_RETURN_IF_ERROR(call.node().Ask(&Nodes::Ping, admin::v1::PingRequest(), &pong));
    if (pong.is_split_off()) {
      call.output().Remark(
          "the node accepts no clients while its seeds belong to another cluster; join that "
          "cluster, or restart the node with other seeds");
    }
    return absl::OkStatus();
  };
  return command;
}

constexpr Option kForGood = {"for-good", "", "proceed even if messages or queues are lost"};

absl::Status RunCreateCluster(Call& call) {
  constexpr std::chrono::milliseconds kAskToCreateAgain(100);
  while (true) {
    admin::v1::CreateClusterReply reply;
    WARREN_RETURN_IF_ERROR(
        call.node().Ask(&Membership::CreateCluster, admin::v1::CreateClusterRequest(), &reply));
    if (reply.is_created()) break;
    std::this_thread::sleep_for(kAskToCreateAgain);
  }
  WARREN_RETURN_IF_ERROR(call.node().AwaitReady());
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

Command CreateCluster() {
  return {.name = "create_cluster",
          .help =
              "Create a cluster on a node that waits for missing nodes; they join when they start. "
              "Run it on one node, and only if the missing nodes have no data. Otherwise there "
              "will be two clusters. Fails if a running seed belongs to a cluster.",
          .done = "the node has created a cluster",
          .is_harmful = true,
          .run = RunCreateCluster};
}

Command JoinCluster() {
  return Resets(
      {.name = "join_cluster",
       .help =
           "Join another cluster. The node is reset first: a standalone node loses its users, "
           "queues and all other definitions (save them with export_definitions); a cluster member "
           "moves its replicas of queues to other nodes. Fails if messages, or queues of a "
           "standalone node, would be lost.",
       .arguments = {{"member", "any node of that cluster: host, host:port or rabbit@host"}},
       .options = {kForGood, {"disc", "", "accepted and ignored"}},
       .done = "the node has joined the cluster of {member}; see cluster_status",
       .is_harmful = true},
      &Membership::JoinCluster);
}

Command Reset() {
  return Resets(
      {.name = "reset",
       .help = "Remove the node from its cluster and delete all its data. It restarts as an empty "
               "standalone node. Its replicas of queues move to other nodes first. Fails if "
               "messages, or queues of a standalone node, would be lost.",
       .options = {kForGood},
       .done = "the node is empty and standalone; add it to a cluster with join_cluster",
       .is_harmful = true,
       .preview = AsksForPreview(&Previews::PreviewReset)},
      &Membership::Reset);
}

Command ForceReset() {
  return Resets(
      {.name = "force_reset",
       .help =
           "Delete all data of a node that cannot reach a majority, without contacting its "
           "cluster. The other nodes list it as a member until you run forget_cluster_node there.",
       .done = "the node is empty and standalone; if it was in a cluster, run forget_cluster_node "
               "on a remaining member",
       .is_harmful = true},
      &Membership::Reset,
      [](const Call&, admin::v1::ResetRequest* request) { request->set_by_force(true); });
}

Command ForgetNode() {
  return Changes(
      {.name = "forget_cluster_node",
       .help = "Remove a permanently lost node from the cluster. Classic queues on "
               "that node are lost. Fails if a quorum queue or a stream has no replica on another "
               "node. After stop_app or drain, the node is reset as well, and restarts as an "
               "empty standalone node.",
       .arguments = {{"member", "the node's name"}},
       .options = {kForGood, {"offline", "", "accepted and ignored"}},
       .done = "node {member} is removed from the cluster",
       .timeout = kMovingTimeout,
       .is_harmful = true,
       .preview = AsksForPreview(&Previews::PreviewForgetMember)},
      &Nodes::ForgetMember);
}

// No command replaces a node: that happens when it starts without its data.
Command PreviewReplacement() {
  const auto show = AsksForPreview(&Previews::PreviewReplacement);
  return {.name = "preview_node_replacement",
          .help =
              "List what would change, and which messages would be lost, if a node started "
              "again with an empty data directory. Changes nothing.",
          .arguments = {{"member", "the node's name"}},
          .run = show,
          .preview = show};
}

Command RecoverMajority() {
  const auto unfinished = std::make_shared<size_t>();
  Command command = Lists(
      {.name = "recover_majority",
       .help = "Restore service after the permanent loss of a majority of the nodes, or of "
               "a queue's replicas. Lists the queues that can continue on the remaining "
               "nodes and those that are lost; add --for-good to carry it out. A named node "
               "that still runs, or returns, stops serving clients when it reaches the others.",
       .arguments = {{"lost",
                      "names of the lost nodes, separated by commas; omit nodes that were "
                      "forgotten, or have joined again without their data",
                      Count::kOptional}},
       .options = {{"for-good", "", "carry it out; data that only the lost nodes had is lost"},
                   {"queue-pattern", "regex", "only queues with a matching name continue"}},
       .is_harmful = true,
       .columns = {"name", "vhost", "type", "goes_on_at", "result"},
       .if_none = "no queue has lost its majority"},
      &Recovery::RecoverMajority, nullptr,
      [unfinished](const Call&, const admin::v1::Recovered& row) {
        *unfinished += row.is_unfinished() ? 1 : 0;
        return true;
      });
  command.run = [list = std::move(command.run), unfinished](Call& call) -> absl::Status {
    *unfinished = 0;
    WARREN_RETURN_IF_ERROR(list(call));
    if (*unfinished == 0) return absl::OkStatus();
    return absl::UnavailableError(absl::StrCat(
        *unfinished, " of the listed queues cannot continue yet; the column `result` says why"));
  };
  return command;
}

}  // namespace

CommandGroup ClusterCommands() {
  return {
      "Cluster",
      {
          {.name = "cluster_status",
           .help = "Show the cluster's members, which nodes each of them can reach, and alarms.",
           .run = ShowClusterStatus},
          Changes({.name = "set_cluster_name",
                   .help = "Set the cluster's name, which clients, metrics and definitions show.",
                   .arguments = {{"name", "new name"}},
                   .done = "the cluster name is '{name}'"},
                  &admin::v1::ControlAdmin::Stub::SetClusterName),
          Lists({.name = "partition_history",
                 .help = "List network partitions that this node has observed since it started.",
                 .columns = {"began", "ended", "cuts"},
                 .if_none = "no partitions since the node started"},
                &Nodes::ListPartitions),
          Changes(
              {.name = "heal",
               .help =
                   "Merge the definitions that nodes created during a partition. Required with "
                   "cluster_partition_handling = ignore; with autoheal it happens automatically.",
               .done = "definitions are merged; healing_history shows the result for each object"},
              &Nodes::Heal),
          Lists({.name = "healing_history",
                 .help = "List the queues, exchanges and bindings that nodes created during a "
                         "partition, and whether each was kept, renamed or discarded.",
                 .columns = {"healed", "node", "kind", "vhost", "name", "fate", "new_name",
                             "messages", "why"},
                 .if_none = "no definitions had to be merged"},
                &Nodes::ListHealings),
          CreateCluster(),
          JoinCluster(),
          Reset(),
          ForceReset(),
          Changes({.name = "evacuate",
                   .help = "Move the node's replicas of quorum queues and streams to other nodes "
                           "and take it out of "
                           "service, before it is removed permanently. Then stop it, and call "
                           "forget_cluster_node on another node. Fails if messages would be lost.",
                   .options = {kForGood},
                   .done = "the node has no queues and no clients, and can be removed",
                   .timeout = kMovingTimeout,
                   .is_harmful = true,
                   .preview = AsksForPreview(&Previews::PreviewEvacuate)},
                  &Membership::Evacuate),
          ForgetNode(),
          PreviewReplacement(),
          RecoverMajority(),
          Changes({.name = "resume_voting",
                   .help = "Let this node's replicas vote again after it has logged "
                           "group.cannot_vote. Use it on a node whose disk was not damaged. If two "
                           "nodes have lost data of a queue, confirmed messages can be lost.",
                   .done = "the replicas vote again; the node's log names their queues",
                   .is_harmful = true},
                  &Recovery::ResumeVoting),
      }};
}

}  // namespace warren::cli
