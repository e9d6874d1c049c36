// Routes for queues.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/clients/client_id.h"
#include "broker/local_client.h"
#include "management/http/body.h"
#include "management/json/preview_json.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/queues/mirrors.h"
#include "operations/queues/queue_type.h"
#include "operations/statistics/stream_lag.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// Returns the queues sorted by vhost and name.
std::vector<broker::QueuePointer> QueuesIn(const std::vector<const broker::VhostView*>& vhosts) {
  std::vector<broker::QueuePointer> queues;
  for (const broker::VhostView* const vhost : vhosts) {
    const auto first = static_cast<ptrdiff_t>(queues.size());
    vhost->ForEachQueue([&](const broker::QueuePointer& queue) { queues.push_back(queue); });
    std::sort(queues.begin() + first, queues.end(),
              [](const auto& a, const auto& b) { return a->name < b->name; });
  }
  return queues;
}

HttpResponse AnswerQueues(const Context& context, const Request& request,
                          const std::vector<broker::QueuePointer>& queues) {
  const QueueRows rows(context, request);
  return AnswerPages(request,
                     {.size = queues.size(), .make = [&](size_t row, const Columns& columns) {
                        return rows.Make(*queues[row], columns);
                      }});
}

HttpResponse ListQueues(const Context& context, const Request& request) {
  return AnswerQueues(context, request, QueuesIn(VisibleVhosts(context, request).vhosts()));
}

// Lists the queues that the user in the path has declared.
HttpResponse ListUserQueues(const Context& context, const Request& request) {
  std::vector<broker::QueuePointer> queues = QueuesIn(VisibleVhosts(context, request).vhosts());
  std::erase_if(queues, [&](const broker::QueuePointer& queue) {
    return queue->user != request.Argument("user");
  });
  return AnswerQueues(context, request, queues);
}

HttpResponse ListVhostQueues(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  if (vhost == nullptr) return NotFound();
  return AnswerQueues(context, request, QueuesIn({vhost}));
}

// Returns the connection that owns an exclusive queue.
json::object OwnerOf(const Context& context, const cluster::Queue& queue) {
  const std::string pid =
      broker::ConnectionPid(context.Nodes().NameOf(queue.owner->node), queue.owner->connection);
  const operations::ClusterReport report = context.AskAll(Question::CONNECTIONS);
  for (const reports::Connection& each : report.all.connections()) {
    if (each.row().pid() == pid)
      return PeerToJson(each.row().name(), each.row().peer_host(), each.row().peer_port());
  }
  return {};
}

// Adds the position of a stream's consumer. `state` may be null.
json::object WithOffset(const reports::Consumer& consumer, const reports::QueueState* state) {
  json::object row = ToJson(consumer);
  if (!consumer.has_next_offset()) return row;
  row["offset"] = operations::OffsetBefore(consumer.next_offset());
  if (state != nullptr)
    row["offset_lag"] =
        operations::OffsetLag(state->stream().next_offset(), consumer.next_offset());
  return row;
}

HttpResponse GetQueue(const Context& context, const Request& request) {
  const broker::QueuePointer queue = FindQueue(context, request);
  if (queue == nullptr) return NotFound();
  const Columns columns = request.columns();
  const QueueRows rows(context, request, queue.get());
  json::object row = rows.Make(*queue, columns);
  if (columns.Has("consumer_details") || columns.Has("readers")) {
    json::array consumers;
    std::map<std::string, uint64_t> readers;  // By node.
    Question question;
    question.set_topic(Question::CONSUMERS);
    question.set_vhost(queue->vhost);
    const operations::ClusterReport report = context.AskAll(question);
    for (const reports::Consumer& each : report.all.consumers()) {
      if (each.row().queue_name() != queue->name) continue;
      consumers.push_back(WithOffset(each, rows.figures().StateOf(*queue)));
      ++readers[each.channel().node()];
    }
    row["consumer_details"] = std::move(consumers);
    if (queue->traits().has_offsets) row["readers"] = json::object(readers.begin(), readers.end());
  }
  row["incoming"] = json::array();
  row["deliveries"] = json::array();
  if (queue->owner && columns.Has("owner_pid_details")) {
    row["owner_pid_details"] = OwnerOf(context, *queue);
  }
  return AnswerObject(request, row);
}

bool IsAlwaysDurable(std::string_view type_name) {
  const std::optional<cluster::QueueType> type = cluster::FindQueueType(type_name);
  return type && cluster::TraitsOf(*type).is_always_durable;
}

// Returns the type of queues that are declared without one.
std::string DefaultTypeIn(const Context& context, const std::string& vhost) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view != nullptr && !view->record().default_queue_type.empty())
    return view->record().default_queue_type;
  return std::string(cluster::QueueTypeName(context.broker.config().clients.default_queue_type));
}

HttpResponse PutQueue(const Context& context, const Request& request) {
  const std::string& name = request.Argument("name");
  const std::string& vhost = request.Argument("vhost");
  if (name.size() > 255) {
    return BadRequest(
        absl::StrCat("queue should be less than 255 bytes, actually was ", name.size()));
  }
  Body body(request.http.body);
  const amqp::Table arguments = body.Table("arguments");
  const std::optional<bool> durable = body.Flag("durable");
  const bool auto_delete = body.Flag("auto_delete").value_or(false);
  const std::string node = body.TextOr("node", "");
  if (!node.empty() && context.Nodes().Find(node) == nullptr) {
    body.Fail(Text(absl::StrCat("Node ", node, " is not a cluster member")));
  }
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  // If the request does not contain `durable`, quorum queues and streams are durable, and other
  // queues are transient.
  const amqp::Value* const type = arguments.Find("x-queue-type");
  const bool is_durable = type == nullptr
                              ? IsAlwaysDurable(DefaultTypeIn(context, vhost)) && !auto_delete
                              : type->AsString() != nullptr && IsAlwaysDurable(*type->AsString());
  const bool is_new = FindQueue(context, request) == nullptr;
  const broker::Refusal refusal =
      context.ClientOf(request, vhost)
          .Call(&broker::Declarer::DeclareQueue,
                broker::QueueDeclaration{.name = name,
                                         .durable = durable.value_or(is_durable),
                                         .auto_delete = auto_delete,
                                         .arguments = arguments});
  return refusal ? Refused(*refusal) : Empty(is_new ? 201 : 204);
}

HttpResponse DeleteQueue(const Context& context, const Request& request) {
  if (FindQueue(context, request) == nullptr) return NotFound();
  const broker::Refusal refusal =
      context.ClientOf(request, request.Argument("vhost"))
          .Call(&broker::Declarer::DeleteQueue, request.Argument("name"),
                broker::DeleteConditions{.if_unused = request.query.IsTrue("if-unused"),
                                         .if_empty = request.query.IsTrue("if-empty")});
  return refusal ? Refused(*refusal) : Empty(204);
}

HttpResponse PurgeQueue(const Context& context, const Request& request) {
  if (FindQueue(context, request) == nullptr) return NotFound();
  const broker::Refusal refusal =
      context.ClientOf(request, request.Argument("vhost"))
          .Call(&broker::Declarer::PurgeQueue, request.Argument("name"));
  return refusal ? Refused(*refusal) : Empty(204);
}

// Like RabbitMQ, does not wait for the mirrors, and accepts both actions for any queue.
HttpResponse ActOnQueue(const Context& context, const Request& request) {
  const broker::QueuePointer queue = FindQueue(context, request);
  if (queue == nullptr) return NotFound("queue_not_found");
  Body body(request.http.body);
  const std::string action = body.RequireText("action");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (action == "cancel_sync" && operations::HasMirrors(*queue)) {
    const absl::Status status = operations::CancelSyncQueue(context, queue->vhost, queue->name);
    if (!status.ok()) return Refused(status);
  }
  if (action == "sync" || action == "cancel_sync") return Empty(204);
  return BadRequestWith(json::value(json::array{"unknown", Text(action)}));
}

HttpResponse PutQueueType(const Context& context, const Request& request) {
  if (FindQueue(context, request) == nullptr) return NotFound();
  Body body(request.http.body);
  api::ChangeQueueTypeRequest asked;
  asked.set_vhost(request.Argument("vhost"));
  asked.set_queue(request.Argument("name"));
  asked.set_type(body.RequireText("type"));
  if (body.Find("dry_run") != nullptr)
    body.Fail("dry_run belongs into the query, as ?dry_run=true; nothing was changed");
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  if (request.is_dry_run) {
    const absl::StatusOr<api::Preview> preview = operations::PreviewQueueType(context, asked);
    return preview.ok() ? AnswerPreview(*preview) : Refused(preview.status());
  }
  const auto changed = operations::ChangeQueueType(context, asked, context.auditor);
  if (!changed.ok()) return Refused(changed.status());
  json::array differences;
  for (const std::string& each : changed->differences()) differences.emplace_back(Text(each));
  json::array warnings;
  for (const std::string& each : changed->warnings()) warnings.emplace_back(Text(each));
  return Json(200, json::value(json::object{{"old_type", Text(changed->old_type())},
                                            {"type", Text(changed->type())},
                                            {"differences", std::move(differences)},
                                            {"warnings", std::move(warnings)}}));
}

}  // namespace

void AddQueueRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"GET", "/api/queues", Access::kManagement, ListQueues, "Queues that the user may see"},
       {"GET", "/api/queues/detailed", Access::kManagement, ListQueues, "Same as /api/queues"},
       {"GET", "/api/users/{user}/queues", Access::kManagement, ListUserQueues,
        "Queues that a user has declared"},
       {"GET", "/api/queues/{vhost}", Access::kVhostVisible, ListVhostQueues,
        "Queues of a virtual host"},
       {"GET", "/api/queues/{vhost}/{name}", Access::kVhostVisible, GetQueue,
        "One queue, with its consumers"},
       {"PUT", "/api/queues/{vhost}/{name}", Access::kVhost, PutQueue,
        "Declares a queue: durable, auto_delete, arguments"},
       {"DELETE", "/api/queues/{vhost}/{name}", Access::kVhost, DeleteQueue,
        "Deletes a queue. Parameters: if-empty, if-unused"},
       {"DELETE", "/api/queues/{vhost}/{name}/contents", Access::kVhost, PurgeQueue,
        "Deletes all ready messages"},
       WithDryRun({"PUT", "/api/queues/{vhost}/{name}/type", Access::kAdministrator, PutQueueType,
                   "Turns a classic queue into a quorum queue or back: type. Not in RabbitMQ"}),
       {"POST", "/api/queues/{vhost}/{name}/actions", Access::kAdministrator, ActOnQueue,
        "For mirrored queues: sync is automatic, and cancel_sync fails while it lasts"}});
}

}  // namespace warren::management
