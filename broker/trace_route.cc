#include "broker/trace_route.h"

#include <algorithm>
#include <random>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/messages/message.h"

namespace warren::broker {
namespace {

// The routing key, and those of the headers CC and BCC. They belong to the arguments.
std::vector<std::string_view> RoutingKeys(std::string_view routing_key,
                                          const amqp::Table& headers) {
  std::vector<std::string_view> keys = {routing_key};
  for (const char* const name : {"CC", "BCC"}) {
    const amqp::Value* const value = headers.Find(name);
    if (value == nullptr || value->AsArray() == nullptr) continue;
    for (const amqp::Value& key : *value->AsArray()) {
      if (key.AsString() != nullptr) keys.push_back(*key.AsString());
    }
  }
  return keys;
}

}  // namespace

absl::StatusOr<TracedRoute> TraceRoute(const Topology& topology, const VhostView& vhost,
                                       const ExchangeView& exchange, const RouteProbe& message) {
  amqp::Properties properties;
  properties.headers = message.headers;
  const std::string encoded = properties.Encode();
  const auto view = amqp::PropertiesView::Parse(encoded);
  if (!view.ok()) return view.status();
  const std::vector<std::string_view> keys = RoutingKeys(message.routing_key, message.headers);
  RouteInput input{.keys = keys,
                   .properties = &*view,
                   .random = std::random_device()(),
                   .local_node = message.local_node};
  RouteBuffer buffer;
  TracedRoute route;
  if (DelayOf(*view) > 0) {
    input.stops_at_delays = true;
    topology.Route(vhost, exchange, input, &buffer);
    for (const ExchangeView* const each : buffer.delaying()) {
      route.delaying_in.push_back(each->record().name);
    }
    input.stops_at_delays = false;
  }
  topology.Route(vhost, exchange, input, &buffer);
  if (buffer.IsExhausted()) {
    return absl::ResourceExhaustedError(
        absl::StrCat("routing the message takes more than ", kRouteStepsMax,
                     " steps; use fewer CC and BCC keys, or fewer '#' in binding keys"));
  }
  for (const QueuePointer* const queue : buffer.queues()) route.queues.push_back(*queue);
  std::sort(route.queues.begin(), route.queues.end(),
            [](const QueuePointer& a, const QueuePointer& b) { return a->name < b->name; });
  std::sort(route.delaying_in.begin(), route.delaying_in.end());
  return route;
}

}  // namespace warren::broker
