#include "server/config/protocols.h"

#include <array>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/shard/shard_broker.h"
#include "protocols/amqp091/connection.h"
#include "protocols/amqp10/connection.h"
#include "protocols/header_switch.h"
#include "protocols/mqtt/connection.h"
#include "protocols/stomp/connection.h"
#include "protocols/stream/connection.h"

namespace warren::server {
namespace {

using ConversationPointer = std::unique_ptr<net::Conversation>;

ConversationPointer BeginAmqp(const Config&, broker::ShardBroker& shard, const net::Peer& peer,
                              net::ConversationPort* port, const std::atomic<bool>&) {
  namespace v10 = broker::amqp10_protocol;
  static constexpr std::array kHeaders = {v10::kSaslHeader, v10::kAmqpHeader, v10::kTlsHeader};
  auto first =
      shard.NewClient<broker::amqp091::Connection>(peer, [port] { port->WantsAttention(); });
  if (first == nullptr) return nullptr;
  return std::make_unique<broker::HeaderSwitch>(
      std::move(first), kHeaders, [&shard, port](const net::Peer& client) {
        return shard.NewClient<v10::Connection>(client, "AMQP", [port] { port->WantsAttention(); });
      });
}

ConversationPointer BeginWebAmqp(const Config& config, broker::ShardBroker& shard,
                                 const net::Peer& peer, net::ConversationPort* port,
                                 const std::atomic<bool>& is_open) {
  const auto begin = [&shard, &is_open, port](const net::Peer& client) -> ConversationPointer {
    if (!is_open) return nullptr;
    return shard.NewClient<broker::amqp10_protocol::Connection>(client, "Web AMQP",
                                                                [port] { port->WantsAttention(); });
  };
  return net::BeginWebSocket(&config.web_amqp, peer, port,
                             {.names = {"amqp", "AMQPWSB10"},
                              .message_size = broker::amqp10_protocol::SizeOfSentFrame,
                              .begin = begin});
}

ConversationPointer BeginMqtt(const Config& config, broker::ShardBroker& shard,
                              const net::Peer& peer, net::ConversationPort* port,
                              const std::atomic<bool>&) {
  return shard.NewClient<broker::mqtt::Connection>(
      peer, "MQTT", &config.mqtt, [port] { port->WantsAttention(); }, port);
}

ConversationPointer BeginWebMqtt(const Config& config, broker::ShardBroker& shard,
                                 const net::Peer& peer, net::ConversationPort* port,
                                 const std::atomic<bool>& is_open) {
  const auto begin = [&config, &shard, &is_open,
                      port](const net::Peer& client) -> ConversationPointer {
    if (!is_open) return nullptr;
    return shard.NewClient<broker::mqtt::Connection>(
        client, "Web MQTT", &config.mqtt, [port] { port->WantsAttention(); }, port);
  };
  return net::BeginWebSocket(&config.web_mqtt, peer, port,
                             {.names = {"mqtt", "mqttv3.1"},
                              .message_size = broker::mqtt::SizeOfSentPacket,
                              .begin = begin});
}

ConversationPointer BeginStomp(const Config& config, broker::ShardBroker& shard,
                               const net::Peer& peer, net::ConversationPort* port,
                               const std::atomic<bool>&) {
  return shard.NewClient<broker::stomp::Connection>(peer, "STOMP", &config.stomp,
                                                    [port] { port->WantsAttention(); });
}

ConversationPointer BeginWebStomp(const Config& config, broker::ShardBroker& shard,
                                  const net::Peer& peer, net::ConversationPort* port,
                                  const std::atomic<bool>& is_open) {
  const auto begin = [&config, &shard, &is_open,
                      port](const net::Peer& client) -> ConversationPointer {
    if (!is_open) return nullptr;
    return shard.NewClient<broker::stomp::Connection>(client, "Web STOMP", &config.stomp,
                                                      [port] { port->WantsAttention(); });
  };
  return net::BeginWebSocket(&config.web_stomp, peer, port,
                             {.names = {"v12.stomp", "v11.stomp", "v10.stomp"},
                              .message_size = broker::stomp::SizeOfSentFrame,
                              .begin = begin});
}

ConversationPointer BeginStream(const Config& config, broker::ShardBroker& shard,
                                const net::Peer& peer, net::ConversationPort* port,
                                const std::atomic<bool>&) {
  return shard.NewClient<broker::stream_protocol::Connection>(peer, &config.stream,
                                                              [port] { port->WantsAttention(); });
}

constexpr auto kProtocols = std::to_array<ProtocolEntry>({
    {.name = "AMQP",
     .title = "AMQP 0-9-1",
     .listener = "amqp",
     .tls_listener = "amqp/ssl",
     .plugin = "",
     .key_prefix = "listeners.",
     .default_port = 5672,
     .listeners = &Config::listeners,
     .tls = &Config::tls,
     .begin = BeginAmqp},
    {.name = "Web AMQP",
     .title = "AMQP 1.0 over WebSocket",
     .listener = "http/web-amqp",
     .tls_listener = "https/web-amqp",
     .plugin = "rabbitmq_web_amqp",
     .key_prefix = "web_amqp.",
     .default_port = 15678,
     .listeners = &Config::web_amqp_listeners,
     .tls = &Config::web_amqp_tls,
     .begin = BeginWebAmqp},
    {.name = "MQTT",
     .title = "MQTT",
     .listener = "mqtt",
     .tls_listener = "mqtt/ssl",
     .plugin = "rabbitmq_mqtt",
     .key_prefix = "mqtt.listeners.",
     .default_port = 1883,
     .listeners = &Config::mqtt_listeners,
     .tls = &Config::tls,
     .begin = BeginMqtt},
    {.name = "Web MQTT",
     .title = "MQTT over WebSocket",
     .listener = "http/web-mqtt",
     .tls_listener = "https/web-mqtt",
     .plugin = "rabbitmq_web_mqtt",
     .key_prefix = "web_mqtt.",
     .default_port = 15675,
     .listeners = &Config::web_mqtt_listeners,
     .tls = &Config::web_mqtt_tls,
     .begin = BeginWebMqtt},
    {.name = "STOMP",
     .title = "STOMP",
     .listener = "stomp",
     .tls_listener = "stomp/ssl",
     .plugin = "rabbitmq_stomp",
     .key_prefix = "stomp.listeners.",
     .default_port = 61613,
     .listeners = &Config::stomp_listeners,
     .tls = &Config::tls,
     .begin = BeginStomp},
    {.name = "Web STOMP",
     .title = "STOMP over WebSocket",
     .listener = "http/web-stomp",
     .tls_listener = "https/web-stomp",
     .plugin = "rabbitmq_web_stomp",
     .key_prefix = "web_stomp.",
     .default_port = 15674,
     .listeners = &Config::web_stomp_listeners,
     .tls = &Config::web_stomp_tls,
     .begin = BeginWebStomp},
    {.name = broker::stream_protocol::kProtocolName,
     .title = "RabbitMQ's stream protocol",
     .listener = "stream",
     .tls_listener = "stream/ssl",
     .plugin = "rabbitmq_stream",
     .key_prefix = "stream.listeners.",
     .default_port = 5552,
     .listeners = &Config::stream_listeners,
     .tls = &Config::tls,
     .begin = BeginStream},
});

}  // namespace

std::span<const ProtocolEntry> AllProtocols() { return kProtocols; }

std::vector<net::ListenerSettings> ListenersOf(const ProtocolEntry& protocol,
                                               const Config& config) {
  std::vector<net::ListenerSettings> listeners;
  for (const bool tls : {false, true}) {
    const ProtocolListeners& all = config.*protocol.listeners;
    for (const auto& [name, endpoint] : tls ? all.tls : all.tcp) {
      listeners.push_back(
          {.name = name,
           .key = absl::StrCat(base::Text(protocol.key_prefix), tls ? "ssl." : "tcp.", name),
           .endpoint = endpoint,
           .tls = tls});
    }
  }
  return listeners;
}

}  // namespace warren::server
