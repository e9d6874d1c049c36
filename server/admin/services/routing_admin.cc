#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/trace_route.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/json.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

api::Exchange ToRow(const cluster::Exchange& exchange) {
  api::Exchange row;
  row.set_name(exchange.name);
  row.set_vhost(exchange.vhost);
  row.set_type(exchange.type);
  row.set_durable(exchange.durable);
  row.set_auto_delete(exchange.auto_delete);
  row.set_internal(exchange.internal);
  WriteTable(exchange.arguments.Unpack(), row.mutable_arguments());
  row.set_policy(exchange.policy);
  return row;
}

api::Binding ToRow(const cluster::Binding& binding) {
  api::Binding row;
  row.set_source_name(binding.source);
  row.set_source_kind("exchange");
  row.set_destination_name(binding.destination);
  row.set_destination_kind(binding.kind == cluster::DestinationKind::kQueue ? "queue" : "exchange");
  row.set_routing_key(binding.key);
  WriteTable(binding.arguments.Unpack(), row.mutable_arguments());
  row.set_vhost(binding.vhost);
  return row;
}

// Returns the binding of a queue to the default exchange, which the catalog does not contain.
cluster::Binding ImpliedBinding(const cluster::Queue& queue) {
  cluster::Binding binding;
  binding.vhost = queue.vhost;
  binding.destination = queue.name;
  binding.key = queue.name;
  return binding;
}

api::Hop ToHop(const char* kind, const std::string& name, std::string_view type) {
  api::Hop hop;
  hop.set_kind(kind);
  hop.set_name(name);
  hop.set_type(std::string(type));
  return hop;
}

class RoutingAdmin final : public api::RoutingAdmin::Service {
 public:
  explicit RoutingAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListExchanges(ServerContext*, const api::ListExchangesRequest* request,
                             grpc::ServerWriter<api::Exchange>* writer) override {
    std::vector<std::shared_ptr<const cluster::Exchange>> exchanges;
    grpc::Status found = ToGrpc(
        admin_.context().LookAtVhost(request->vhost(), [&](const cluster::VhostContent& content) {
          for (const auto& [name, exchange] : content.exchanges) exchanges.push_back(exchange);
        }));
    if (!found.ok()) return found;
    return WriteAll(writer, exchanges, [](const auto& exchange) { return ToRow(*exchange); });
  }

  grpc::Status ListBindings(ServerContext*, const api::ListBindingsRequest* request,
                            grpc::ServerWriter<api::Binding>* writer) override {
    std::vector<std::shared_ptr<const cluster::Queue>> queues;
    std::vector<std::shared_ptr<const cluster::Binding>> bindings;
    grpc::Status found = ToGrpc(
        admin_.context().LookAtVhost(request->vhost(), [&](const cluster::VhostContent& content) {
          for (const auto& [name, queue] : content.queues) queues.push_back(queue);
          content.bindings.ForEach([&](const auto& binding) { bindings.push_back(binding); });
        }));
    if (!found.ok()) return found;
    WriteAll(writer, queues, [](const auto& queue) { return ToRow(ImpliedBinding(*queue)); });
    return WriteAll(writer, bindings, [](const auto& binding) { return ToRow(*binding); });
  }

  grpc::Status TraceRoute(ServerContext*, const api::TraceRouteRequest* request,
                          grpc::ServerWriter<api::Hop>* writer) override {
    const std::shared_ptr<const broker::Topology> topology = admin_.broker().topology();
    const broker::VhostView* const vhost = topology->FindVhost(request->vhost());
    if (vhost == nullptr) return admin_.FindVhost(request->vhost());
    const broker::ExchangeView* const exchange = vhost->FindExchange(request->exchange());
    if (exchange == nullptr) {
      return {grpc::StatusCode::NOT_FOUND,
              absl::StrCat("no exchange '", request->exchange(), "' in virtual host '",
                           request->vhost(), "'")};
    }
    absl::StatusOr<amqp::Table> headers = ReadTable(request->headers());
    if (!headers.ok()) return ToGrpc(headers.status());
    const absl::StatusOr<broker::TracedRoute> route =
        broker::TraceRoute(*topology, *vhost, *exchange,
                           {.routing_key = request->routing_key(),
                            .headers = *headers,
                            .local_node = admin_.broker().node().identity().node});
    if (!route.ok()) return ToGrpc(route.status());
    std::vector<api::Hop> hops;
    for (const std::string& name : route->delaying_in) {
      const broker::ExchangeView* const delaying = vhost->FindExchange(name);
      hops.push_back(ToHop("exchange", name, delaying == nullptr ? "" : delaying->record().type));
    }
    for (const broker::QueuePointer& queue : route->queues) {
      hops.push_back(ToHop("queue", queue->name, cluster::QueueTypeName(queue->type)));
    }
    return WriteAll(writer, hops, [](const api::Hop& hop) { return hop; });
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeRoutingAdmin(const AdminContext* admin) {
  return std::make_unique<RoutingAdmin>(admin);
}

}  // namespace warren::server
