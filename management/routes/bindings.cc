// Routes for bindings.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/percent_encoding.h"
#include "broker/local_client.h"
#include "cluster/definitions/table_json.h"
#include "management/http/body.h"
#include "management/json/binding_hash.h"
#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"

namespace warren::management {
namespace {

using cluster::Binding;
using cluster::DestinationKind;
using net::HttpResponse;

// ---- Properties keys --------------------------------------------------------------------------

// Returns "KEY", "KEY~HASH" with arguments, or "~" with neither key nor arguments. The key is
// encoded like a form, where "~" is escaped.
std::string PropertiesKey(const Binding& binding) {
  const std::string key = EncodeForm(binding.key);
  if (!binding.arguments.empty())
    return absl::StrCat(key, "~", BindingHash(binding.arguments.Unpack()));
  return key.empty() ? "~" : key;
}

// ---- Reading ------------------------------------------------------------------------------------

json::object MakeBinding(const Binding& binding, const Columns& columns) {
  Fields fields(columns);
  fields.Put("source", binding.source);
  fields.Put("vhost", binding.vhost);
  fields.Put("destination", binding.destination);
  fields.Put("destination_type", binding.kind == DestinationKind::kQueue ? "queue" : "exchange");
  fields.Put("routing_key", binding.key);
  fields.Put("arguments", [&] { return cluster::TableToJson(binding.arguments.Unpack()); });
  fields.Put("properties_key", [&] { return Text(PropertiesKey(binding)); });
  return fields.Take();
}

// Selects bindings by source and destination; nullopt: any. Source "": the default exchange.
struct BindingFilter {
  std::optional<std::string> source{};
  std::optional<DestinationKind> kind{};
  std::optional<std::string> destination{};

  bool Match(const Binding& binding) const {
    return (!source || binding.source == *source) && (!kind || binding.kind == *kind) &&
           (!destination || binding.destination == *destination);
  }
};

// Returns the queue's binding to the default exchange. The catalog does not store these bindings.
Binding ImpliedBinding(const std::string& vhost, const std::string& queue) {
  return {.vhost = vhost,
          .source = "",
          .kind = DestinationKind::kQueue,
          .destination = queue,
          .key = queue,
          .arguments = {}};
}

using Bindings = std::vector<std::shared_ptr<const Binding>>;

// Adds the bindings of a vhost that may match the filter. Only applies the filter's source.
void AddStored(const cluster::VhostContent& content, const BindingFilter& filter,
               Bindings* stored) {
  if (filter.source) {
    for (auto& binding : content.bindings.FromSource(*filter.source)) {
      stored->push_back(std::move(binding));
    }
  } else {
    content.bindings.ForEach([&](const auto& binding) { stored->push_back(binding); });
  }
}

Bindings BindingsIn(const Context& context, const std::vector<std::string>& vhosts,
                    const BindingFilter& filter) {
  Bindings bindings;
  Bindings stored;
  std::vector<broker::QueuePointer> queues;
  context.broker.ReadCatalog([&](const cluster::Catalog& catalog) {
    for (const std::string& name : vhosts) {
      const cluster::VhostContent* const content = catalog.state().FindVhost(name);
      if (content == nullptr) continue;
      if (!filter.source || filter.source->empty()) {
        for (const auto& [queue_name, queue] : content->queues) queues.push_back(queue);
      }
      AddStored(*content, filter, &stored);
    }
  });
  for (const broker::QueuePointer& queue : queues) {
    const Binding implied = ImpliedBinding(queue->vhost, queue->name);
    if (filter.Match(implied)) bindings.push_back(std::make_shared<const Binding>(implied));
  }
  for (auto& binding : stored) {
    if (filter.Match(*binding)) bindings.push_back(std::move(binding));
  }
  std::stable_sort(bindings.begin(), bindings.end(),
                   [](const auto& a, const auto& b) { return a->vhost < b->vhost; });
  return bindings;
}

HttpResponse AnswerBindings(const Request& request, const Bindings& bindings) {
  return AnswerList(request,
                    {.size = bindings.size(), .make = [&](size_t row, const Columns& columns) {
                       return MakeBinding(*bindings[row], columns);
                     }});
}

std::string ExchangeNamed(const std::string& name) { return name == "amq.default" ? "" : name; }

// Returns the filter for the path's arguments.
BindingFilter FilterFor(const Request& request) {
  BindingFilter filter{.source = ExchangeNamed(request.Argument("source"))};
  const bool is_queue = request.Argument("kind") == "q";
  filter.kind = is_queue ? DestinationKind::kQueue : DestinationKind::kExchange;
  filter.destination =
      is_queue ? request.Argument("destination") : ExchangeNamed(request.Argument("destination"));
  return filter;
}

bool HasKind(const Request& request) {
  return request.Argument("kind") == "q" || request.Argument("kind") == "e";
}

HttpResponse ListBindings(const Context& context, const Request& request) {
  std::vector<std::string> vhosts;
  const VisibleVhosts visible(context, request);
  for (const auto* const vhost : visible.vhosts()) {
    vhosts.push_back(vhost->record().name);
  }
  return AnswerBindings(request, BindingsIn(context, vhosts, {}));
}

HttpResponse ListVhostBindings(const Context& context, const Request& request) {
  return AnswerBindings(request, BindingsIn(context, {request.Argument("vhost")}, {}));
}

HttpResponse ListBetween(const Context& context, const Request& request) {
  if (!HasKind(request)) return NotFound();
  return AnswerBindings(request,
                        BindingsIn(context, {request.Argument("vhost")}, FilterFor(request)));
}

HttpResponse ListFromExchange(const Context& context, const Request& request) {
  const BindingFilter filter{.source = ExchangeNamed(request.Argument("name"))};
  return AnswerBindings(request, BindingsIn(context, {request.Argument("vhost")}, filter));
}

HttpResponse ListToExchange(const Context& context, const Request& request) {
  const BindingFilter filter{.kind = DestinationKind::kExchange,
                             .destination = ExchangeNamed(request.Argument("name"))};
  return AnswerBindings(request, BindingsIn(context, {request.Argument("vhost")}, filter));
}

HttpResponse ListToQueue(const Context& context, const Request& request) {
  const BindingFilter filter{.kind = DestinationKind::kQueue,
                             .destination = request.Argument("name")};
  return AnswerBindings(request, BindingsIn(context, {request.Argument("vhost")}, filter));
}

// Finds a binding by its properties_key, or by its routing key if it has no arguments.
std::shared_ptr<const Binding> FindBinding(const Context& context, const Request& request) {
  if (!HasKind(request)) return nullptr;
  const std::string& wanted = request.Argument("properties");
  const Bindings bindings = BindingsIn(context, {request.Argument("vhost")}, FilterFor(request));
  for (const auto& binding : bindings) {
    if (PropertiesKey(*binding) == wanted) return binding;
  }
  // Clients put the key into the path without encoding it again, so it was decoded once too often.
  for (const auto& binding : bindings) {
    const bool has_hash = !binding->arguments.empty();
    if (!has_hash && wanted.contains('~')) continue;  // It separates key and hash.
    if ((!has_hash && binding->key == wanted) ||
        base::DecodePercent(PropertiesKey(*binding)) == wanted) {
      return binding;
    }
  }
  return nullptr;
}

HttpResponse GetBinding(const Context& context, const Request& request) {
  const std::shared_ptr<const Binding> binding = FindBinding(context, request);
  return binding == nullptr ? NotFound() : AnswerObject(request, MakeBinding(*binding, Columns()));
}

// ---- Changing -----------------------------------------------------------------------------------

// Returns the routing key as text; the field may have any simple type.
std::string ReadKey(Body* body) {
  const json::value* const key = body->Find("routing_key");
  if (key == nullptr) return "";
  if (key->is_string()) return body->RequireText("routing_key");
  if (!key->is_object() && !key->is_array()) return json::serialize(*key);
  body->Fail(json::array{"not_string", "routing_key"});
  return "";
}

HttpResponse PostBinding(const Context& context, const Request& request) {
  if (!HasKind(request)) return NotFound();
  Body body(request.http.body);
  const BindingFilter filter = FilterFor(request);
  Binding binding{.vhost = request.Argument("vhost"),
                  .source = *filter.source,
                  .kind = *filter.kind,
                  .destination = *filter.destination,
                  .key = ReadKey(&body),
                  .arguments = body.Table("arguments")};
  binding.arguments = binding.arguments.Sorted();
  if (binding.key.size() > 255) body.Fail(Text("the routing key is longer than 255 bytes"));
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const broker::Refusal refusal =
      context.ClientOf(request, binding.vhost).Call(&broker::Declarer::Bind, binding);
  if (refusal) return Refused(*refusal);
  HttpResponse response = Empty(201);
  response.headers.Add("location",
                       absl::StrCat(base::EncodePercent(request.Argument("destination")), "/",
                                    base::EncodePercent(PropertiesKey(binding))));
  return response;
}

HttpResponse DeleteBinding(const Context& context, const Request& request) {
  const std::shared_ptr<const Binding> binding = FindBinding(context, request);
  if (binding == nullptr) return NotFound();
  const broker::Refusal refusal =
      context.ClientOf(request, binding->vhost).Call(&broker::Declarer::Unbind, *binding);
  return refusal ? Refused(*refusal) : Empty(204);
}

}  // namespace

void AddBindingRoutes(Routes* routes) {
  constexpr std::string_view kBetween = "/api/bindings/{vhost?}/e/{source}/{kind}/{destination}";
  constexpr std::string_view kOne =
      "/api/bindings/{vhost}/e/{source}/{kind}/{destination}/{properties}";
  routes->insert(
      routes->end(),
      {{"GET", "/api/bindings", Access::kManagement, ListBindings,
        "Bindings that the user may see"},
       {"GET", "/api/bindings/{vhost}", Access::kVhostVisible, ListVhostBindings,
        "Bindings of a virtual host"},
       {"GET", kBetween, Access::kVhostVisible, ListBetween,
        "Bindings from an exchange to a queue (kind q) or to another exchange (kind e)"},
       {"POST", kBetween, Access::kVhost, PostBinding,
        "Creates a binding: routing_key, arguments. The response header Location contains the "
        "binding's path"},
       {"GET", kOne, Access::kVhostVisible, GetBinding, "One binding, by its properties_key"},
       {"DELETE", kOne, Access::kVhost, DeleteBinding, "Deletes a binding"},
       {"GET", "/api/exchanges/{vhost?}/{name}/bindings/source", Access::kVhostVisible,
        ListFromExchange, "Bindings with this exchange as the source"},
       {"GET", "/api/exchanges/{vhost?}/{name}/bindings/destination", Access::kVhostVisible,
        ListToExchange, "Bindings with this exchange as the destination"},
       {"GET", "/api/queues/{vhost?}/{name}/bindings", Access::kVhostVisible, ListToQueue,
        "Bindings with this queue as the destination"}});
}

}  // namespace warren::management
