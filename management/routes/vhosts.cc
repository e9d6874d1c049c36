// Routes for virtual hosts.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"
#include "operations/definitions/accounts.h"
#include "operations/reporter.h"

namespace warren::management {
namespace {

using net::HttpResponse;

class VhostRows {
 public:
  VhostRows(const Context& context, const Request& request)
      : context_(context),
        nodes_(context.Nodes()),
        figures_(FiguresFor(context, request)),
        expected_(context.statistics.CurrentlyExpected()) {}

  json::object Make(const broker::VhostView& view, const Columns& columns) const {
    const cluster::Vhost& vhost = view.record();
    const std::string type = operations::DefaultQueueType(context_, vhost);
    json::array tags;
    for (const std::string& tag : vhost.tags) tags.push_back(Text(tag));
    Fields fields(columns);
    fields.Put("name", vhost.name);
    fields.Put("description", vhost.description);
    fields.Put("tags", tags);
    fields.Put("default_queue_type", type);
    fields.Put("protected_from_deletion", vhost.protected_from_deletion);
    fields.Put("tracing", vhost.tracing);
    json::object metadata{{"description", Text(vhost.description)},
                          {"tags", std::move(tags)},
                          {"default_queue_type", Text(type)}};
    if (vhost.protected_from_deletion) metadata["protected_from_deletion"] = true;
    fields.Put("metadata", std::move(metadata));
    fields.Put("cluster_state", [this] {
      json::object state;
      for (const broker::MemberList::Node& node : nodes_.nodes()) {
        if (node.is_up) state[node.name] = "running";
      }
      return state;
    });
    if (columns.Has("unknown_queues") || columns.Has("messages") || columns.Has("messages_ready") ||
        columns.Has("messages_unacknowledged") || columns.Has("messages_details") ||
        columns.Has("messages_ready_details") || columns.Has("messages_unacknowledged_details")) {
      PutLengths(view, &fields);
    }
    fields.Put("message_stats", [&] { return TrafficOf(figures_, view); });
    return fields.Take();
  }

 private:
  void PutLengths(const broker::VhostView& view, Fields* fields) const {
    json::object lengths = ToJson(operations::TotalsOfVhosts(figures_, expected_, {&view}));
    for (auto& field : lengths) {
      fields->Put({field.key().data(), field.key().size()}, std::move(field.value()));
    }
  }

  const Context& context_;
  const broker::MemberList nodes_;
  const operations::QueueFigures figures_;
  const operations::ExpectedQueues expected_;
};

HttpResponse ListVhosts(const Context& context, const Request& request) {
  const VisibleVhosts visible(context, request);
  const VhostRows rows(context, request);
  return AnswerPages(
      request, {.size = visible.vhosts().size(), .make = [&](size_t row, const Columns& columns) {
                  return rows.Make(*visible.vhosts()[row], columns);
                }});
}

HttpResponse GetVhost(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  if (vhost == nullptr) return NotFound();
  return AnswerObject(request, VhostRows(context, request).Make(*vhost, request.columns()));
}

// An existing vhost keeps its type if the request contains none.
std::optional<std::string> ReadDefaultQueueType(Body* body) {
  for (const char* const field : {"default_queue_type", "defaultqueuetype"}) {
    const json::value* const value = body->Find(field);
    if (value == nullptr || value->is_null()) continue;
    const std::string type = body->RequireText(field);
    if (type == "undefined") return "";
    if (!cluster::FindQueueType(type)) body->Fail(Text("Unsupported default queue type"));
    return type;
  }
  return std::nullopt;
}

// Creates or changes a vhost. If the request does not contain the description or the tags, they are
// reset. Tracing, the default queue type and the protection keep their values.
HttpResponse PutVhost(const Context& context, const Request& request) {
  const std::string& name = request.Argument("vhost");
  Body body(request.http.body);
  cluster::PutVhost put;
  put.name = name;
  put.description = body.TextOr("description", "");
  put.tags.emplace();
  if (const json::value* const tags = body.Find("tags")) put.tags = body.Words(*tags);
  put.tracing = body.Flag("tracing");
  put.default_queue_type = ReadDefaultQueueType(&body);
  if (body.Has("protected_from_deletion")) {
    put.protected_from_deletion = body.Flag("protected_from_deletion");
  }
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const bool is_new = topology->FindVhost(name) == nullptr;
  cluster::Batch batch;
  batch.steps.emplace_back(std::move(put));
  // The creator gets permissions, so that scripts can use the vhost immediately.
  if (is_new && request.caller.principal->identity().is_internal() &&
      topology->FindUser(request.caller.user) != nullptr)
    batch.steps.emplace_back(broker::AllPermissions(request.caller.user, name));
  const absl::Status status = context.Submit(std::move(batch));
  return status.ok() ? Empty(is_new ? 201 : 204) : Refused(status);
}

HttpResponse DeleteVhost(const Context& context, const Request& request) {
  const std::string& name = request.Argument("vhost");
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(name);
  if (vhost == nullptr) return NotFound();
  if (vhost->record().protected_from_deletion) {
    return Failure(412, "precondition_failed",
                   Text("Refusing to delete virtual host '" + name +
                        "' because it is protected from deletion"));
  }
  const absl::Status status = context.Submit(cluster::DeleteVhost{.name = name});
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse Protect(const Context& context, const Request& request, bool is_protected) {
  cluster::PutVhost put;
  put.name = request.Argument("vhost");
  put.protected_from_deletion = is_protected;
  put.must_exist = true;
  const absl::Status status = context.Submit(std::move(put));
  return status.ok() ? Empty(204) : Refused(status);
}

HttpResponse ProtectVhost(const Context& context, const Request& request) {
  return Protect(context, request, true);
}
HttpResponse UnprotectVhost(const Context& context, const Request& request) {
  return Protect(context, request, false);
}

// Has no effect, because vhosts always run.
HttpResponse StartVhost(const Context& context, const Request& request) {
  const std::string& node = request.Argument("node");
  if (context.Nodes().Find(node) != nullptr) return Empty(204);
  return BadRequest("Request to node " + node + " failed with nodedown");
}

}  // namespace

void AddVhostRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"GET", "/api/vhosts", Access::kManagement, ListVhosts,
        "Virtual hosts that the user may see"},
       {"GET", "/api/vhosts/{vhost?}", Access::kAdministrator, GetVhost, "One virtual host"},
       {"PUT", "/api/vhosts/{vhost?}", Access::kAdministrator, PutVhost,
        "Creates or changes a virtual host: description, tags, tracing, default_queue_type"},
       {"DELETE", "/api/vhosts/{vhost?}", Access::kAdministrator, DeleteVhost,
        "Deletes a virtual host and everything in it"},
       {"POST", "/api/vhosts/{vhost}/deletion/protection", Access::kAdministrator, ProtectVhost,
        "Protects a virtual host from deletion"},
       {"DELETE", "/api/vhosts/{vhost}/deletion/protection", Access::kAdministrator, UnprotectVhost,
        "Removes a virtual host's protection from deletion"},
       {"POST", "/api/vhosts/{vhost}/start/{node}", Access::kAdministrator, StartVhost,
        "Has no effect: virtual hosts always run"}});
}

}  // namespace warren::management
