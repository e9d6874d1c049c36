// Routes for clients of RabbitMQ's stream protocol. Warren does not have this protocol, so all
// lists are empty.
#include "management/route.h"

namespace warren::management {
namespace {

net::HttpResponse ListNothing(const Context&, const Request&) { return JsonText(200, "[]"); }

}  // namespace

void AddStreamRoutes(Routes* routes) {
  constexpr std::string_view kNone = "Always empty: there are no stream clients";
  for (const std::string_view path :
       {"/api/stream/connections", "/api/stream/publishers", "/api/stream/consumers"}) {
    routes->push_back({"GET", path, Access::kManagement, ListNothing, kNone});
  }
  for (const std::string_view path :
       {"/api/stream/connections/{vhost}", "/api/stream/publishers/{vhost}",
        "/api/stream/consumers/{vhost}"}) {
    routes->push_back({"GET", path, Access::kVhostVisible, ListNothing, kNone});
  }
}

}  // namespace warren::management
