// Routes for replicas of quorum queues and streams.
#include "operations/queues/replicas.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "management/http/body.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;
using Change = operations::MemberChange;

// Replicas of all versions understand the same commands.
constexpr int kMachineVersion = 0;

// Uses the column names of `rabbitmq-queues quorum_status`.
HttpResponse GetStatus(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  const broker::QueuePointer* const queue =
      vhost == nullptr ? nullptr : vhost->FindQueue(request.Argument("name"));
  if (queue != nullptr && !(*queue)->is_movable()) {
    return Json(503, json::value(json::object{{"status", "failed"},
                                              {"reason", "classic_queue_not_supported"}}));
  }
  const auto replicas =
      operations::ListMembers(context, request.Argument("vhost"), request.Argument("name"));
  if (absl::IsNotFound(replicas.status())) return NotFound();
  if (!replicas.ok()) return Refused(replicas.status());
  json::array rows;
  for (const api::QueueMember& replica : *replicas) {
    const auto number = [](bool is_known, uint64_t value) {
      return is_known ? json::value(value) : json::value("");
    };
    rows.push_back(
        json::object{{"Node Name", Text(replica.node())},
                     {"Raft State", Text(replica.state())},
                     {"Membership", Text(replica.membership())},
                     {"Last Log Index", replica.last()},
                     {"Last Written", replica.last()},
                     {"Last Applied", number(replica.has_commit(), replica.commit())},
                     {"Commit Index", number(replica.has_commit(), replica.commit())},
                     {"Snapshot Index", number(replica.has_snapshot(), replica.snapshot())},
                     {"Term", replica.term()},
                     {"Machine Version", kMachineVersion}});
  }
  return Json(200, json::value(std::move(rows)));
}

HttpResponse ChangeOne(const Context& context, const Request& request, Change change) {
  Body body(request.http.body);
  api::ChangeMemberRequest asked;
  asked.set_vhost(request.Argument("vhost"));
  asked.set_queue(request.Argument("name"));
  asked.set_member(body.RequireText("node"));
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const absl::Status status = operations::ChangeMember(context, change, asked);
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse AddReplica(const Context& context, const Request& request) {
  return ChangeOne(context, request, Change::kAdd);
}
HttpResponse DeleteReplica(const Context& context, const Request& request) {
  return ChangeOne(context, request, Change::kDelete);
}

// Answers with the first error.
HttpResponse ChangeAll(const Context& context, const Request& request, Change change,
                       api::ChangeMembersRequest asked) {
  asked.set_member(request.Argument("node"));
  std::string error;
  const absl::Status status =
      operations::ChangeMembers(context, change, asked, [&error](const api::ChangedQueue& queue) {
        if (error.empty() && queue.result() != "ok")
          error = "queue '" + queue.name() + "': " + queue.result();
        return true;
      });
  if (!error.empty() && !absl::IsDeadlineExceeded(status)) return BadRequest(error);
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse Grow(const Context& context, const Request& request) {
  Body body(request.http.body);
  const std::string strategy = body.TextOr("strategy", "all");
  api::ChangeMembersRequest asked;
  asked.set_vhost_pattern(body.TextOr("vhost_pattern", ""));
  asked.set_queue_pattern(body.TextOr("queue_pattern", ""));
  asked.set_even_sizes_only(strategy == "even");
  if (strategy != "all" && strategy != "even") body.Fail("strategy must be all or even");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  return ChangeAll(context, request, Change::kAdd, asked);
}

HttpResponse Shrink(const Context& context, const Request& request) {
  return ChangeAll(context, request, Change::kDelete, {});
}

}  // namespace

void AddReplicaRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"POST", "/api/queues/quorum/replicas/on/{node}/grow", Access::kAdministrator, Grow,
        "Adds a replica of each matching quorum queue and stream on a node: strategy (all or "
        "even), "
        "vhost_pattern, queue_pattern"},
       {"DELETE", "/api/queues/quorum/replicas/on/{node}/shrink", Access::kAdministrator, Shrink,
        "Deletes the replicas of all quorum queues and streams on a node"},
       {"GET", "/api/queues/quorum/{vhost}/{name}/status", Access::kVhostVisible, GetStatus,
        "Replicas of a quorum queue or a stream, with their log positions"},
       {"POST", "/api/queues/quorum/{vhost}/{name}/replicas/add", Access::kAdministrator,
        AddReplica, "Adds a replica of a quorum queue or a stream: node"},
       {"DELETE", "/api/queues/quorum/{vhost}/{name}/replicas/delete", Access::kAdministrator,
        DeleteReplica, "Deletes a replica of a quorum queue or a stream: node"}});
}

}  // namespace warren::management
