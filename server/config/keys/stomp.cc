// Keys: STOMP, and STOMP over WebSocket.
#include <string>

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kStomp[] = "STOMP";
constexpr char kWebStomp[] = "STOMP over WebSocket";

// WebSocket has one listener of each kind. Its keys set the whole endpoint or a part of it.
void AddWebListenerKeys(Keys* keys, const std::string& prefix, uint16_t default_port,
                        std::map<std::string, net::Endpoint> ProtocolListeners::*endpoints) {
  const auto endpoint = [=](Config* config) -> net::Endpoint& {
    return (config->web_stomp_listeners.*endpoints)
        .try_emplace("port", net::Endpoint{.address = "", .port = default_port})
        .first->second;
  };
  const bool is_tls = endpoints == &ProtocolListeners::tls;
  Key& port = keys->emplace_back(
      CustomKey({prefix + "port", kWebStomp,
                 is_tls ? "The port with TLS; the usual one is 15673." : "The port without TLS."},
                "a port", [endpoint](const KeyNames&, std::string_view value, Config* config) {
                  const std::optional<net::Endpoint> parsed = ParseEndpoint(value);
                  if (parsed && parsed->address.empty()) endpoint(config).port = parsed->port;
                  return parsed && parsed->address.empty();
                }));
  if (!is_tls) port.default_text = "15674";
  keys->push_back(CustomKey({prefix + "ip", kWebStomp, "The address of this port."},
                            "an IP address",
                            [endpoint](const KeyNames&, std::string_view value, Config* config) {
                              endpoint(config).address = value;
                              return net::Network::Parse(value).has_value();
                            }));
  keys->back().default_text = "all addresses";
  keys->push_back(
      CustomKey({prefix + "listener", kWebStomp,
                 "The address and the port together. none: no such listener."},
                "a port, address:port, or none",
                [endpoint, is_tls](const KeyNames&, std::string_view value, Config* config) {
                  ProtocolListeners& listeners = config->web_stomp_listeners;
                  if (value == "none")
                    (is_tls ? listeners.tls_enabled : listeners.tcp_enabled) = false;
                  const std::optional<net::Endpoint> parsed = ParseEndpoint(value);
                  if (parsed) endpoint(config) = *parsed;
                  return parsed || value == "none";
                }));
}

void AddWebStompKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::web_stomp, field}; };
  AddWebListenerKeys(keys, "web_stomp.tcp.", 15674, &ProtocolListeners::tcp);
  AddWebListenerKeys(keys, "web_stomp.ssl.", 15673, &ProtocolListeners::tls);
  AddTlsServerKeys(keys, kWebStomp, "web_stomp.ssl.", &Config::web_stomp_tls);
  keys->push_back(FlagKey({"web_stomp.proxy_protocol", kWebStomp, "Like proxy_protocol."},
                          Place{&Config::web_stomp_listeners, &ProtocolListeners::proxy_protocol}));
  keys->push_back(TextKey({"web_stomp.ws_path", kWebStomp, "The path in the URL."},
                          place(&net::WebSocketSettings::path)));
  keys->push_back(ChoiceKey<decltype(place(&net::WebSocketSettings::sends_binary)), bool>(
      {"web_stomp.ws_frame", kWebStomp,
       "The type of sent messages. Messages that are not UTF-8 are always binary."},
      place(&net::WebSocketSettings::sends_binary), {{"text", false}, {"binary", true}}));
  Key& origins = keys->emplace_back(CustomKey(
      {"web_stomp.allow_origins.$n", kWebStomp,
       "A web site whose pages may connect, such as https://app.example.com. Only these pages can "
       "log in with the browser's client certificate."},
      "an origin", [](const KeyNames&, std::string_view value, Config* config) {
        config->web_stomp.origins.emplace_back(value);
        return !value.empty();
      }));
  origins.begin = [](Config* config) { config->web_stomp.origins.clear(); };
  origins.default_text = "all";
}

}  // namespace

void AddStompKeys(Keys* keys) {
  using Stomp = broker::stomp::Config;
  const auto place = [](auto field) { return Place{&Config::stomp, field}; };
  const auto about = [](const char* key, const char* text) {
    return KeyDescription{std::string("stomp.") + key, kStomp, text};
  };
  AddProtocolListenerKeys(keys, kStomp, "STOMP");
  keys->push_back(TextKey(about("default_user", "For clients that send no login header."),
                          place(&Stomp::default_user)));
  keys->push_back(SecretKey(about("default_pass", "For clients that send no passcode header."),
                            place(&Stomp::default_password)));
  keys->push_back(TextKey(about("default_vhost", "For clients that send no host header."),
                          place(&Stomp::default_vhost)));
  keys->push_back(
      TextKey(about("default_topic_exchange", "The exchange of the destinations /topic/KEY."),
              place(&Stomp::topic_exchange)));
  keys->push_back(FlagKey(about("ssl_cert_login",
                                "Clients with a certificate that send no login header are the user "
                                "that the certificate names."),
                          place(&Stomp::certificate_login)));
  keys->push_back(FlagKey(about("implicit_connect", "Clients may omit the CONNECT frame."),
                          place(&Stomp::implicit_connect)));
  keys->push_back(
      FlagKey(about("default_nack_requeue", "NACK without a requeue header requeues the message."),
              place(&Stomp::nack_requeues)));
  keys->push_back(
      FlagKey(about("hide_server_info", "Omit the server header."), place(&Stomp::hides_server)));
  keys->push_back(
      SizeKey(about("max_frame_size", "Maximum size of a frame. max_message_size also applies."),
              place(&Stomp::frame_bytes_max), {.min = 1024, .max = uint64_t{512} << 20}));
  keys->push_back(
      SizeKey(about("max_frame_size_unauthenticated", "Maximum size of a frame before the login."),
              place(&Stomp::first_frame_bytes_max), {.min = 1024, .max = uint64_t{4} << 20}));
  AddWebStompKeys(keys);
}

}  // namespace warren::server
