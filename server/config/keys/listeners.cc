// Keys: listeners and sockets for clients.
#include <algorithm>

#include "absl/strings/str_cat.h"

#include "server/config/key_builder.h"
#include "server/config/protocols.h"

namespace warren::server {
namespace {

constexpr char kListeners[] = "Listeners";
constexpr char kSockets[] = "Sockets";
constexpr char kEndpoint[] = "a port, or address:port";

void AddSocketKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::sockets, field}; };
  constexpr uint64_t kGibi = uint64_t{1} << 30;
  keys->push_back(NumberKey({"tcp_listen_options.backlog", kSockets,
                             "Maximum number of connections that wait to be accepted. The kernel "
                             "limits it to net.core.somaxconn. RabbitMQ's default is 128."},
                            place(&net::SocketSettings::backlog), {.min = 1, .max = 65'535}));
  keys->push_back(FlagKey(
      {"tcp_listen_options.nodelay", kSockets, "Send small packets without delay (TCP_NODELAY)."},
      place(&net::SocketSettings::nodelay)));
  keys->push_back(FlagKey({"tcp_listen_options.keepalive", kSockets,
                           "Let the kernel check idle connections (SO_KEEPALIVE)."},
                          place(&net::SocketSettings::keepalive)));
  keys->push_back(FlagKey({"tcp_listen_options.linger.on", kSockets,
                           "With linger.timeout = 0, abort connections with a TCP reset. After a "
                           "normal close, the client still receives the last frames."},
                          place(&net::SocketSettings::linger)));
  keys->push_back(DurationKey({"tcp_listen_options.linger.timeout", kSockets,
                               "0: see linger.on. Other values have no effect: the kernel delivers "
                               "written data in the background."},
                              place(&net::SocketSettings::linger_timeout),
                              {.unit = absl::Seconds(1), .max = absl::Minutes(10)}));
  Key receive = SizeKey({"tcp_listen_options.recbuf", kSockets,
                         "Size of the kernel's receive buffer of a connection (SO_RCVBUF)."},
                        place(&net::SocketSettings::receive_buffer_bytes),
                        {.min = 1024, .max = kGibi, .is_optional = true});
  receive.default_text = "the kernel's default";
  keys->push_back(std::move(receive));
  Key send = SizeKey({"tcp_listen_options.sndbuf", kSockets,
                      "Size of the kernel's send buffer of a connection (SO_SNDBUF)."},
                     place(&net::SocketSettings::send_buffer_bytes),
                     {.min = 1024, .max = kGibi, .is_optional = true});
  send.default_text = "the kernel's default";
  keys->push_back(std::move(send));
}

}  // namespace

void AddProtocolListenerKeys(Keys* keys, const std::string& section, std::string_view name) {
  const ProtocolEntry& protocol = *std::ranges::find(AllProtocols(), name, &ProtocolEntry::name);
  const auto part = protocol.listeners;
  for (const bool tls : {false, true}) {
    const std::string key = absl::StrCat(std::string(protocol.key_prefix), tls ? "ssl" : "tcp");
    const auto endpoints = tls ? &ProtocolListeners::tls : &ProtocolListeners::tcp;
    const auto enabled = tls ? &ProtocolListeners::tls_enabled : &ProtocolListeners::tcp_enabled;
    const std::string text = absl::StrCat(
        "A listener for ", std::string(name),
        tls ? absl::StrCat(" over TLS; the usual port is ",
                           protocol.default_port + (name == "MQTT"    ? 7000
                                                    : name == "STOMP" ? 1
                                                                      : -1),
                           ". Requires ssl_options.certfile and ssl_options.keyfile.")
            : ". Any number of listeners can be defined, each with its own name. The address is an "
              "IPv4 or IPv6 address or a host name; a port alone listens on all addresses. Port 0 "
              "selects a free port. Unix sockets are not supported.");
    Key& listener = keys->emplace_back(
        CustomKey({key + ".$name", section, text}, kEndpoint,
                  [part, endpoints](const KeyNames& names, std::string_view value, Config* config) {
                    const auto endpoint = ParseEndpoint(value);
                    if (endpoint.has_value()) (config->*part.*endpoints)[names[0]] = *endpoint;
                    return endpoint.has_value();
                  }));
    if (!tls) listener.default_text = absl::StrCat(key, ".default = ", protocol.default_port);
    keys->push_back(CustomKey(
        {key, section,
         tls ? "none: disable all listeners with TLS. This is the default."
             : "none: disable all listeners without TLS."},
        "none",
        [part, enabled](const KeyNames&, std::string_view value, Config* config) {
          if (value == "none") config->*part.*enabled = false;
          return value == "none";
        },
        [part, enabled](const Config& config) -> std::string {
          return config.*part.*enabled ? "" : "none";
        }));
  }
  const std::string_view scope =
      protocol.key_prefix.substr(0, protocol.key_prefix.find("listeners."));
  keys->push_back(FlagKey(
      {std::string(scope) + "proxy_protocol", section,
       "Require a PROXY protocol header, version 1 or 2, on each connection, and take the client's "
       "address from it. Use this only if no client can reach the listeners without the proxy."},
      Place{part, &ProtocolListeners::proxy_protocol}));
}

void AddListenerKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::sockets, field}; };
  AddProtocolListenerKeys(keys, kListeners, "AMQP");
  keys->push_back(
      DurationKey({"handshake_timeout", kListeners,
                   "Time limit from accepting a connection to connection.open. "
                   "Includes the PROXY header, TLS and authentication."},
                  place(&net::SocketSettings::handshake_timeout),
                  {.min = absl::Milliseconds(10), .max = absl::Minutes(10), .is_capped = true}));
  keys->push_back(DurationKey({"ssl_handshake_timeout", kListeners,
                               "Time limit for the TLS handshake, within handshake_timeout."},
                              place(&net::SocketSettings::tls_handshake_timeout),
                              {.min = absl::Milliseconds(10), .max = absl::Minutes(10)}));
  keys->push_back(
      NumberKey({"warren.half_open_max_per_address", kListeners,
                 "Maximum number of connections from one address that have not finished their "
                 "handshake. A further connection replaces one that has sent nothing for a second, "
                 "or is closed. 0: no limit."},
                place(&net::SocketSettings::half_open_per_address_max)));
  AddSocketKeys(keys);
}

}  // namespace warren::server
