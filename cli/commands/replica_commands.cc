#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Replicas = admin::v1::ReplicaAdmin::Stub;

constexpr Option kMembership{"membership", "kind",
                             "accepted and ignored: a replica votes once it is up to date"};

bool IsChangeShown(const Call& call, const admin::v1::ChangedQueue& queue) {
  return !call.Has("errors-only") || queue.result() != "ok";
}

}  // namespace

CommandGroup ReplicaCommands() {
  const Argument queue = {"queue", "the queue's name"};
  const Argument member = {"member", "name of a cluster node"};
  const std::vector<Option> patterns = {
      {"vhost-pattern", "regex", "only virtual hosts whose names match"},
      {"queue-pattern", "regex", "only queues whose names match"}};
  std::vector<Option> changes = patterns;
  changes.push_back({"errors-only", "", "list only queues that could not be changed"});
  std::vector<Option> additions = changes;
  additions.push_back(kMembership);
  return {
      "Replicas of quorum queues and streams",
      {
          Changes({.name = "add_member",
                   .help = "Add a replica of a quorum queue or a stream on a node.",
                   .arguments = {queue, member},
                   .options = {kMembership},
                   .aliases = {"add_replica"},
                   .done = "queue '{queue}' has a replica on {member}"},
                  &Replicas::AddMember),
          Changes({.name = "delete_member",
                   .help = "Remove the replica of a quorum queue or a stream from a node.",
                   .arguments = {queue, member},
                   .aliases = {"delete_replica"},
                   .done = "queue '{queue}' has no replica on {member}",
                   .is_harmful = true},
                  &Replicas::DeleteMember),
          Changes({.name = "transfer_leadership",
                   .help = "Make another node the leader, and the preferred leader, of a quorum "
                           "queue or a stream.",
                   .arguments = {queue, member},
                   .done = "the leader of queue '{queue}' is {member}"},
                  &Replicas::TransferLeadership),
          Lists(
              {.name = "grow",
               .help = "Add replicas of quorum queues and streams on a node.",
               .arguments =
                   {member, {"which", "all; or even: only queues with an even number of replicas"}},
               .options = additions,
               .timeout = absl::Minutes(10),
               .if_none = "nothing to change"},
              &Replicas::Grow,
              [](const Call& call, admin::v1::ChangeMembersRequest* request) {
                request->set_even_sizes_only(call.Get("which") == "even");
              },
              IsChangeShown),
          Lists(
              {.name = "shrink",
               .help =
                   "Remove the replicas of quorum queues and streams from a node. The last replica "
                   "of a queue stays, and the command then fails.",
               .arguments = {member},
               .options = changes,
               .timeout = absl::Minutes(10),
               .is_harmful = true,
               .if_none = "nothing to change"},
              &Replicas::Shrink, nullptr, IsChangeShown),
          Lists(
              {.name = "rebalance",
               .help =
                   "Distribute the leaders of replicated queues and streams evenly over the nodes.",
               .arguments = {{"type", "classic, quorum, stream or all"}},
               .options = patterns},
              &Replicas::Rebalance),
          Lists({.name = "post_upgrade",
                 .help = "Distribute all leaders evenly, after all nodes were upgraded."},
                &Replicas::Rebalance),
      }};
}

}  // namespace warren::cli
