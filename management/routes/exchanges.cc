// Routes for exchanges.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <map>
#include <utility>

#include "broker/local_client.h"
#include "broker/trace_route.h"
#include "cluster/definitions/table_json.h"
#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"

namespace warren::management {
namespace {

using net::HttpResponse;
using ExchangePointer = std::shared_ptr<const cluster::Exchange>;

// Returns the exchange in the path. "amq.default" is the default exchange, whose name is empty.
std::string ExchangeName(const Request& request) {
  const std::string& name = request.Argument("name");
  return name == "amq.default" ? "" : name;
}

json::object MakeExchange(const cluster::Exchange& exchange,
                          const operations::QueueFigures& messages, const Columns& columns) {
  Fields fields(columns);
  fields.Put("name", exchange.name);
  fields.Put("vhost", exchange.vhost);
  fields.Put("type", exchange.type);
  fields.Put("durable", exchange.durable);
  fields.Put("auto_delete", exchange.auto_delete);
  fields.Put("internal", exchange.internal);
  fields.Put("arguments", [&] { return cluster::TableToJson(exchange.arguments.Unpack()); });
  fields.Put("policy",
             exchange.policy.empty() ? json::value() : json::value(Text(exchange.policy)));
  fields.Put("user_who_performed_action",
             exchange.user.empty() ? std::string("rmq-internal") : exchange.user);
  if (columns.Has("message_stats")) {
    json::object counted = TrafficOf(messages, exchange);
    for (const char* const name : {"confirm", "return_unroutable", "drop_unroutable"}) {
      counted.erase(name);
      counted.erase(std::string(name) + "_details");
    }
    if (!counted.empty()) fields.Put("message_stats", std::move(counted));
  }
  return fields.Take();
}

std::vector<ExchangePointer> ExchangesIn(const std::vector<const broker::VhostView*>& vhosts) {
  std::vector<ExchangePointer> exchanges;
  for (const broker::VhostView* const vhost : vhosts) {
    const auto first = static_cast<ptrdiff_t>(exchanges.size());
    vhost->ForEachExchange([&](const broker::ExchangeView& exchange) {
      exchanges.push_back(exchange.record_pointer());
    });
    std::sort(exchanges.begin() + first, exchanges.end(),
              [](const auto& a, const auto& b) { return a->name < b->name; });
  }
  return exchanges;
}

HttpResponse AnswerExchanges(const Context& context, const Request& request,
                             const std::vector<ExchangePointer>& exchanges) {
  const operations::QueueFigures messages = FiguresFor(context, request);
  return AnswerPages(request,
                     {.size = exchanges.size(), .make = [&](size_t row, const Columns& columns) {
                        return MakeExchange(*exchanges[row], messages, columns);
                      }});
}

HttpResponse ListExchanges(const Context& context, const Request& request) {
  return AnswerExchanges(context, request, ExchangesIn(VisibleVhosts(context, request).vhosts()));
}

HttpResponse ListVhostExchanges(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  return vhost == nullptr ? NotFound() : AnswerExchanges(context, request, ExchangesIn({vhost}));
}

ExchangePointer FindExchange(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  const broker::ExchangeView* const exchange =
      vhost == nullptr ? nullptr : vhost->FindExchange(ExchangeName(request));
  return exchange == nullptr ? nullptr : exchange->record_pointer();
}

HttpResponse GetExchange(const Context& context, const Request& request) {
  const ExchangePointer exchange = FindExchange(context, request);
  if (exchange == nullptr) return NotFound();
  json::object row = MakeExchange(*exchange, FiguresFor(context, request), request.columns());
  row["incoming"] = json::array();
  row["outgoing"] = json::array();
  return AnswerObject(request, row);
}

HttpResponse PutExchange(const Context& context, const Request& request) {
  Body body(request.http.body);
  cluster::DeclareExchange command;
  command.name = ExchangeName(request);
  command.type = body.TextOr("type", "direct");
  command.durable = body.Flag("durable").value_or(false);
  command.auto_delete = body.Flag("auto_delete").value_or(false);
  command.internal = body.Flag("internal").value_or(false);
  command.arguments = body.Table("arguments");
  if (command.name.size() > 255 || command.type.size() > 255)
    body.Fail(Text("the exchange's name or type is longer than 255 bytes"));
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const bool is_new = FindExchange(context, request) == nullptr;
  const broker::Refusal refusal = context.ClientOf(request, request.Argument("vhost"))
                                      .Call(&broker::Declarer::DeclareExchange, command);
  return refusal ? Refused(*refusal) : Empty(is_new ? 201 : 204);
}

HttpResponse DeleteExchange(const Context& context, const Request& request) {
  if (FindExchange(context, request) == nullptr) return NotFound();
  const std::string name = ExchangeName(request);
  const broker::Refusal refusal =
      context.ClientOf(request, request.Argument("vhost"))
          .Call(&broker::Declarer::DeleteExchange, name, request.query.IsTrue("if-unused"));
  return refusal ? Refused(*refusal) : Empty(204);
}

// Returns the queues that a message would reach. Does not publish it.
HttpResponse TraceMessage(const Context& context, const Request& request) {
  Body body(request.http.body);
  const std::string key = body.TextOr("routing_key", "");
  const amqp::Table headers = body.Table("headers");
  if (key.size() > 255) body.Fail(Text("the routing key is longer than 255 bytes"));
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  const broker::ExchangeView* const exchange =
      vhost == nullptr ? nullptr : vhost->FindExchange(ExchangeName(request));
  if (exchange == nullptr) return NotFound("exchange_not_found");
  const absl::StatusOr<broker::TracedRoute> route =
      broker::TraceRoute(*topology, *vhost, *exchange,
                         {.routing_key = key,
                          .headers = headers,
                          .local_node = context.broker.node().identity().node});
  if (!route.ok()) return Refused(route.status());
  json::array queues;
  for (const broker::QueuePointer& queue : route->queues) queues.push_back(Text(queue->name));
  json::array delaying;
  for (const std::string& name : route->delaying_in) delaying.push_back(Text(name));
  return Json(200, json::value(json::object{{"queues", std::move(queues)},
                                            {"delaying_in", std::move(delaying)}}));
}

}  // namespace

void AddExchangeRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"GET", "/api/exchanges", Access::kManagement, ListExchanges,
        "Exchanges that the user may see"},
       {"GET", "/api/exchanges/{vhost}", Access::kVhostVisible, ListVhostExchanges,
        "Exchanges of a virtual host"},
       {"GET", "/api/exchanges/{vhost}/{name}", Access::kVhostVisible, GetExchange,
        "One exchange; amq.default is the default exchange"},
       {"PUT", "/api/exchanges/{vhost}/{name}", Access::kVhost, PutExchange,
        "Declares an exchange: type, durable, auto_delete, internal, arguments"},
       {"DELETE", "/api/exchanges/{vhost}/{name}", Access::kVhost, DeleteExchange,
        "Deletes an exchange. Parameter: if-unused"},
       {"POST", "/api/exchanges/{vhost}/{name}/route", Access::kVhostVisible, TraceMessage,
        "Returns the queues that a message would reach, without publishing it: routing_key, "
        "headers. Not in RabbitMQ"}});
}

}  // namespace warren::management
