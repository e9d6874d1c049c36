#include "links/endpoint.h"

#include <cstdint>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "amqp/uri.h"
#include "base/status_macros.h"
#include "base/text/text.h"
#include "broker/ports/link_extensions.h"
#include "links/amqp10/translating_stream.h"

namespace warren::links {
namespace {

// Shorter than usual, so that a link soon detects a broker that no longer answers.
constexpr uint16_t kHeartbeatSeconds = 10;

absl::StatusOr<Target> HttpTarget(const std::string& text) {
  WARREN_ASSIGN_OR_RETURN(const amqp::HttpUri uri, amqp::ParseHttpUri(text));
  HttpServer server;
  WARREN_ASSIGN_OR_RETURN(server.options, amqp::client::ConnectionOptions::FromUri(uri.server));
  server.options.port = uri.PortOrDefault();
  server.target = uri.target;
  if (uri.server.username) {
    const std::string password = uri.server.password ? uri.server.password->Reveal() : "";
    server.authorization = base::Secret(
        "Basic " + absl::Base64Escape(absl::StrCat(*uri.server.username, ":", password)));
  }
  Target target;
  target.http = std::move(server);
  target.uri = uri.ToText();
  return target;
}

}  // namespace

absl::StatusOr<Target> ResolveTarget(const Endpoint& endpoint, size_t number) {
  const std::string& text = endpoint.uris[number].Reveal();
  if (endpoint.is_http) return HttpTarget(text);
  WARREN_ASSIGN_OR_RETURN(const amqp::Uri uri, amqp::ParseUri(text));
  Target target;
  WARREN_ASSIGN_OR_RETURN(target.options, amqp::client::ConnectionOptions::FromUri(text));
  if (!uri.vhost) target.options.vhost = endpoint.vhost;
  target.is_local = uri.host.empty();
  if (target.is_local) {
    target.options.heartbeat_seconds = 0;   // A connection within a process cannot be lost.
    target.options.frame_max = UINT32_MAX;  // The broker's limit applies.
    if (!endpoint.moves_to.empty())
      target.options.properties.Set(broker::kMoveToProperty, endpoint.moves_to);
    if (!uri.username) {
      target.acts_for = endpoint.user;
      target.options.username = endpoint.user;
    }
  } else if (!uri.parameters.contains("heartbeat")) {
    target.options.heartbeat_seconds = kHeartbeatSeconds;
  }
  target.is_anonymous = target.options.mechanism == amqp::client::Mechanism::kAnonymous;
  if (endpoint.amqp10 != nullptr) {
    WARREN_RETURN_IF_ERROR(UseAmqp10(uri, *endpoint.amqp10, &target.options));
    target.is_anonymous = Amqp10SaslOf(uri, target.options) == "anon";
  }
  target.uri = amqp::WithoutCredentials(text);
  return target;
}

}  // namespace warren::links
