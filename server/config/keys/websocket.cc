// Keys: the listeners of protocols over WebSocket.
#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"

#include "server/config/key_builder.h"
#include "server/config/protocols.h"

namespace warren::server {
namespace {

// WebSocket has one listener of each kind. Its keys set the whole endpoint or a part of it.
void AddWebListenerKeys(Keys* keys, const ProtocolEntry& protocol, uint16_t default_port,
                        std::map<std::string, net::Endpoint> ProtocolListeners::*endpoints) {
  const bool is_tls = endpoints == &ProtocolListeners::tls;
  const std::string prefix = std::string(protocol.key_prefix) + (is_tls ? "ssl." : "tcp.");
  const std::string section(protocol.title);
  const auto all = protocol.listeners;
  const auto endpoint = [=](Config* config) -> net::Endpoint& {
    return ((config->*all).*endpoints)
        .try_emplace("port", net::Endpoint{.address = "", .port = default_port})
        .first->second;
  };
  Key& port = keys->emplace_back(
      CustomKey({prefix + "port", section,
                 is_tls ? absl::StrCat("The port with TLS; the usual one is ", default_port, ".")
                        : "The port without TLS."},
                "a port", [endpoint](const KeyNames&, std::string_view value, Config* config) {
                  const std::optional<net::Endpoint> parsed = ParseEndpoint(value);
                  if (parsed && parsed->address.empty()) endpoint(config).port = parsed->port;
                  return parsed && parsed->address.empty();
                }));
  if (!is_tls) port.default_text = absl::StrCat(default_port);
  keys->push_back(CustomKey({prefix + "ip", section, "The address of this port."}, "an IP address",
                            [endpoint](const KeyNames&, std::string_view value, Config* config) {
                              endpoint(config).address = value;
                              return net::Network::Parse(value).has_value();
                            }));
  keys->back().default_text = "all addresses";
  keys->push_back(CustomKey(
      {prefix + "listener", section, "The address and the port together. none: no such listener."},
      "a port, address:port, or none",
      [endpoint, all, is_tls](const KeyNames&, std::string_view value, Config* config) {
        ProtocolListeners& listeners = config->*all;
        if (value == "none") (is_tls ? listeners.tls_enabled : listeners.tcp_enabled) = false;
        const std::optional<net::Endpoint> parsed = ParseEndpoint(value);
        if (parsed) endpoint(config) = *parsed;
        return parsed || value == "none";
      }));
}

}  // namespace

void AddWebSocketKeys(Keys* keys, const WebSocketKeys& web) {
  const ProtocolEntry& protocol =
      *std::ranges::find(AllProtocols(), web.protocol, &ProtocolEntry::name);
  const std::string prefix(protocol.key_prefix);
  const std::string section(protocol.title);
  const auto settings = web.settings;
  AddWebListenerKeys(keys, protocol, protocol.default_port, &ProtocolListeners::tcp);
  AddWebListenerKeys(keys, protocol, web.tls_port, &ProtocolListeners::tls);
  AddTlsServerKeys(keys, section, prefix + "ssl.", protocol.tls);
  keys->push_back(FlagKey({prefix + "proxy_protocol", section, "Like proxy_protocol."},
                          Place{protocol.listeners, &ProtocolListeners::proxy_protocol}));
  keys->push_back(TextKey({prefix + "ws_path", section, "The path in the URL."},
                          Place{settings, &net::WebSocketSettings::path}));
  Key& origins = keys->emplace_back(CustomKey(
      {prefix + "allow_origins.$n", section,
       "A web site whose pages may connect, such as https://app.example.com. Only these pages can "
       "log in with the browser's client certificate."},
      "an origin", [settings](const KeyNames&, std::string_view value, Config* config) {
        (config->*settings).origins.emplace_back(value);
        return !value.empty();
      }));
  origins.begin = [settings](Config* config) { (config->*settings).origins.clear(); };
  origins.default_text = "all";
}

}  // namespace warren::server
