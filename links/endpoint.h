#pragma once

#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "amqp/client/options.h"
#include "broker/topology/topology.h"
#include "links/link.h"

namespace warren::links {

struct HttpServer {
  amqp::client::ConnectionOptions options;  // Host, port and TLS.
  std::string target = "/";                 // Path and query.
  base::Secret authorization;               // The value of this field. Empty: none.
};

// The parameters of a connection to one URI of an endpoint.
struct Target {
  amqp::client::ConnectionOptions options;
  bool is_local = false;      // The URI refers to the broker of this process.
  bool is_anonymous = false;  // The server chooses the user.
  // For local connections without credentials: the user whose permissions apply; empty: the node.
  std::optional<std::string> acts_for;
  std::optional<HttpServer> http;  // For HTTP servers, instead of `options`.
  std::string uri;                 // Without credentials.
};

// Reads `endpoint.uris[uri]`. Returns INVALID_ARGUMENT for a malformed URI.
// Errors contain no credentials.
absl::StatusOr<Target> ResolveTarget(const Endpoint& endpoint, size_t uri);

}  // namespace warren::links
