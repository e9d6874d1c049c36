// RabbitMQ 3's commands for mirrored classic queues.
#include <boost/json/parse.hpp>
#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cli/building.h"
#include "cli/migration/json_fields.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::PolicyKind;
using Nodes = admin::v1::NodeAdmin::Stub;
using Queues = admin::v1::QueueAdmin::Stub;

// Returns an empty text if no mirrored queue needs the node.
absl::StatusOr<std::string> WhyMirrorsNeedNode(Call& call) {
  admin::v1::ListCriticalQueuesRequest request;
  request.set_only_mirrored(true);
  std::string first;
  size_t count = 0;
  WARREN_RETURN_IF_ERROR(call.node().Read(
      &Nodes::ListCriticalQueues, request, [&](const admin::v1::CriticalQueue& row) {
        if (++count > 1) return;
        first = absl::StrCat("this node is needed: ", row.name(), row.vhost().empty() ? "" : " in ",
                             row.vhost(), " ", row.why());
      }));
  return count > 1 ? absl::StrCat(first, ", and ", count - 1, " more") : first;
}

absl::Status CheckMirrorSyncCritical(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::string why, WhyMirrorsNeedNode(call));
  if (!why.empty()) return absl::UnavailableError(why);
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

absl::Status AwaitSynchronisedMirrors(Call& call) {
  constexpr std::chrono::seconds kAskAgain(1);
  std::string why_not;
  while (true) {
    const absl::StatusOr<std::string> why = WhyMirrorsNeedNode(call);
    if (why.ok() && why->empty()) break;
    absl::Status asked = why.status();
    admin::v1::StopAdvice advice;
    if (why.ok()) {
      why_not = *why;
      // The last nodes of a cluster that is being removed would wait for ever.
      asked = call.node().Ask(&Nodes::AskToStop, admin::v1::AskToStopRequest(), &advice);
    }
    if (absl::IsDeadlineExceeded(asked) && !why_not.empty())
      return absl::DeadlineExceededError(why_not);
    WARREN_RETURN_IF_ERROR(asked);
    if (advice.is_shutdown()) {
      call.output().Warn(absl::StrCat("the wait has ended, although ", why_not));
      return absl::OkStatus();
    }
    std::this_thread::sleep_for(kAskAgain);
  }
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

// Appends the policies with ha-mode of all virtual hosts.
absl::Status ReadMirroringPolicies(Call& call, PolicyKind kind,
                                   std::vector<admin::v1::Policy>* policies) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  const auto add = [policies](const admin::v1::Policy& policy) {
    boost::system::error_code error;
    const boost::json::value definition = boost::json::parse(policy.definition().text(), error);
    if (!FieldOf(definition, "ha-mode").is_null()) policies->push_back(policy);
  };
  for (const std::string& vhost : vhosts) {
    admin::v1::ListPoliciesRequest request;
    request.set_vhost(vhost);
    request.set_kind(kind);
    WARREN_RETURN_IF_ERROR(
        call.node().Read(&admin::v1::PolicyAdmin::Stub::ListPolicies, request, add));
  }
  return absl::OkStatus();
}

Command ListsMirroringPolicies(std::string_view name, std::string_view help, PolicyKind kind) {
  return {.name = name,
          .help = help,
          .row = admin::v1::Policy::descriptor(),
          .run = [kind](Call& call) -> absl::Status {
            std::vector<admin::v1::Policy> policies;
            WARREN_RETURN_IF_ERROR(ReadMirroringPolicies(call, kind, &policies));
            call.output().BeginRows(ColumnsOf(call.command(), call.line().columns));
            for (const admin::v1::Policy& policy : policies) call.output().AddRow(policy);
            call.output().EndRows("");
            return absl::OkStatus();
          }};
}

absl::Status CheckNoMirroringPolicy(Call& call) {
  std::vector<admin::v1::Policy> policies;
  for (const PolicyKind kind : {admin::v1::POLICY_KIND_USER, admin::v1::POLICY_KIND_OPERATOR})
    WARREN_RETURN_IF_ERROR(ReadMirroringPolicies(call, kind, &policies));
  if (!policies.empty()) {
    return absl::UnavailableError(absl::StrCat("policy '", policies.front().name(), "' in vhost '",
                                               policies.front().vhost(), "' has ha-mode"));
  }
  call.PrintResult(admin::v1::Done());
  return absl::OkStatus();
}

}  // namespace

CommandGroup MirrorCommands() {
  const Argument queue = {"queue", "the queue's name"};
  constexpr std::string_view kNotNeeded = "no mirrored queue needs this node";
  return {
      "Mirrored classic queues",
      {
          Changes({.name = "sync_queue",
                   .help = "Wait until the mirrors of a queue on running nodes have all its "
                           "messages. Mirrors are also synchronised without this command.",
                   .arguments = {queue},
                   .done = "the running mirrors of queue '{queue}' are synchronised",
                   .timeout = absl::InfiniteDuration()},
                  &Queues::SyncQueue),
          Changes({.name = "cancel_sync_queue",
                   .help = "Check that no mirror of a queue is being synchronised. That cannot be "
                           "cancelled, and does not block the queue.",
                   .arguments = {queue},
                   .done = "queue '{queue}' is not being synchronised"},
                  &Queues::CancelSyncQueue),
          {.name = "check_if_node_is_mirror_sync_critical",
           .help = "Check that each mirrored queue keeps a majority of synchronised replicas if "
                   "this node stops.",
           .done = kNotNeeded,
           .run = CheckMirrorSyncCritical},
          {.name = "await_online_synchronized_mirror",
           .help = "Wait until check_if_node_is_mirror_sync_critical succeeds. The wait also ends "
                   "like that of prepare_to_stop.",
           .done = kNotNeeded,
           .timeout = absl::InfiniteDuration(),
           .run = AwaitSynchronisedMirrors},
          ListsMirroringPolicies("list_policies_with_classic_queue_mirroring",
                                 "List the policies with ha-mode of all virtual hosts.",
                                 admin::v1::POLICY_KIND_USER),
          ListsMirroringPolicies("list_operator_policies_with_classic_queue_mirroring",
                                 "List the operator policies with ha-mode of all virtual hosts.",
                                 admin::v1::POLICY_KIND_OPERATOR),
          {.name = "check_if_cluster_has_classic_queue_mirroring_policy",
           .help = "Check that no policy has ha-mode. RabbitMQ 4 needs that; Warren does not.",
           .done = "no policy has ha-mode",
           .run = CheckNoMirroringPolicy},
      }};
}

}  // namespace warren::cli
