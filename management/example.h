// An example request for each route, for docs/http-api.md and for tests.
#pragma once

#include <string>

#include "management/route.h"

namespace warren::management {

struct Example {
  std::string path;  // With a query, if the route needs one.
  std::string body;  // Empty: none.
};

// The examples use the vhost "orders", the user "alice", the queue "invoices", the exchange
// "events", and the node "warren@node1".
Example ExampleOf(const Route& route);

}  // namespace warren::management
