// Parses amqp:// and amqps:// URIs in RabbitMQ's format.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/secret.h"

namespace warren::amqp {

// amqp[s]://user:password@host:port/vhost?name=value&name=value, percent-encoded. Missing parts are
// nullopt. "amqp://host" has no vhost, "amqp://host/" has the vhost with an empty name, and
// "amqp://host/%2f" has the vhost "/".
struct Uri {
  bool tls = false;
  std::optional<std::string> username;
  std::optional<base::Secret> password;
  std::string host;  // Without the brackets of an IPv6 address; empty if not given.
  std::optional<uint16_t> port;
  std::optional<std::string> vhost;
  // For example heartbeat, connection_timeout, channel_max, auth_mechanism, cacertfile, certfile,
  // keyfile, verify, server_name_indication. The caller decides which ones it supports. If a name
  // is repeated, as RabbitMQ allows for auth_mechanism, its first value counts.
  std::map<std::string, std::string> parameters;

  uint16_t PortOrDefault() const { return port.value_or(tls ? 5671 : 5672); }
  // Returns the URI without the password and without parameters whose names indicate a secret.
  std::string ToText() const;
};

// Returns INVALID_ARGUMENT for a malformed URI. The message does not quote the input, because it
// may contain a password.
absl::StatusOr<Uri> ParseUri(std::string_view text);

// http[s]://user:password@host:port/path?query, to which shovels post messages. Query parameters
// that configure TLS in AMQP URIs (cacertfile, certfile, keyfile, verify, server_name_indication)
// have the same effect here, and are not sent to the server.
struct HttpUri {
  Uri server;          // Without a vhost.
  std::string target;  // Path and other query parameters, as sent to the server.

  uint16_t PortOrDefault() const { return server.port.value_or(server.tls ? 443 : 80); }
  // Returns only scheme, host and port: the path may be a secret, too.
  std::string ToText() const;
};
absl::StatusOr<HttpUri> ParseHttpUri(std::string_view text);

// Returns an AMQP URI with only scheme, host, port and vhost, or an HTTP URI with only scheme, host
// and port. Returns "" for a malformed URI.
std::string WithoutCredentials(std::string_view uri);

}  // namespace warren::amqp
