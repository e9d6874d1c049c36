// Keys: MQTT, and MQTT over WebSocket.
#include <string>

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kMqtt[] = "MQTT";
using Mqtt = broker::mqtt::Config;

template <typename Field>
auto MqttPlace(Field field) {
  return Place{&Config::mqtt, field};
}

void AddMqttLimitKeys(Keys* keys) {
  constexpr SizeRange kPacket = {.min = 64, .max = 268'435'455};
  keys->push_back(LimitKey({"mqtt.max_session_expiry_interval_seconds", kMqtt,
                            "How long a session outlives its connection at most. Clients of "
                            "version 3 without a clean session get this time."},
                           MqttPlace(&Mqtt::session_expiry_seconds_max),
                           {.min = 0, .max = UINT32_MAX}));
  keys->push_back(NumberKey(
      {"mqtt.prefetch", kMqtt,
       "Maximum number of unacknowledged messages to a client. Its Receive Maximum also applies."},
      MqttPlace(&Mqtt::prefetch), {.min = 1, .max = 32'767, .is_capped = true}));
  keys->push_back(
      SizeKey({"mqtt.max_packet_size_unauthenticated", kMqtt, "Maximum size of CONNECT."},
              MqttPlace(&Mqtt::first_packet_bytes_max), kPacket));
  keys->push_back(SizeKey({"mqtt.max_packet_size_authenticated", kMqtt,
                           "Maximum size of other packets. max_message_size also applies."},
                          MqttPlace(&Mqtt::packet_bytes_max), kPacket));
  keys->push_back(NumberKey(
      {"mqtt.topic_alias_maximum", kMqtt, "Maximum number of topic aliases in each direction."},
      MqttPlace(&Mqtt::topic_aliases_max), {.min = 0, .max = UINT16_MAX}));
  keys->push_back(NumberKey({"mqtt.retained_message_store.max_messages", kMqtt,
                             "Maximum number of retained messages in each virtual host."},
                            MqttPlace(&Mqtt::retained_messages_max)));
  keys->push_back(SizeKey({"mqtt.retained_message_store.max_size_bytes", kMqtt,
                           "Maximum size of the retained messages in each virtual host. Each node "
                           "has all of them in memory."},
                          MqttPlace(&Mqtt::retained_bytes_max)));
  keys->push_back(NumberKey({"warren.mqtt.keep_alive_max_seconds", kMqtt,
                             "Clients of version 5 that ask for a longer keep alive, or for none, "
                             "get this one. 0: no limit."},
                            MqttPlace(&Mqtt::keep_alive_seconds_max),
                            {.min = 0, .max = UINT16_MAX}));
  keys->push_back(SizeKey({"warren.mqtt.qos0_backlog_max", kMqtt,
                           "If more messages wait for a subscription with QoS 0 whose session is "
                           "not stored, the oldest are dropped and counted."},
                          MqttPlace(&Mqtt::qos0_bytes_max),
                          {.min = 1024, .max = uint64_t{1} << 40}));
}

}  // namespace

void AddMqttKeys(Keys* keys) {
  AddProtocolListenerKeys(keys, kMqtt, "MQTT");
  keys->push_back(
      TextKey({"mqtt.vhost", kMqtt,
               "For clients whose user name, port and certificate select no virtual host."},
              MqttPlace(&Mqtt::vhost)));
  keys->push_back(
      TextKey({"mqtt.exchange", kMqtt, "The topic exchange of all messages and subscriptions."},
              MqttPlace(&Mqtt::exchange)));
  keys->push_back(FlagKey({"mqtt.allow_anonymous", kMqtt,
                           "Clients without credentials are the user anonymous_login_user."},
                          MqttPlace(&Mqtt::allows_anonymous)));
  keys->push_back(FlagKey({"mqtt.ssl_cert_login", kMqtt,
                           "Clients with a certificate and without a user name are the user that "
                           "the certificate names."},
                          MqttPlace(&Mqtt::certificate_login)));
  keys->push_back(FlagKey({"mqtt.disconnect_on_unauthorized", kMqtt,
                           "Disconnect a client that publishes or subscribes without a permission. "
                           "Otherwise it only gets a reason code, if its version has one."},
                          MqttPlace(&Mqtt::disconnects_unauthorized)));
  const auto type = MqttPlace(&Mqtt::durable_queue_type);
  keys->push_back(ChoiceKey<decltype(type), cluster::QueueType>(
      {"mqtt.durable_queue_type", kMqtt,
       "The type of the queues of a stored session. Use quorum in a cluster."},
      type, {{"classic", cluster::QueueType::kClassic}, {"quorum", cluster::QueueType::kQuorum}}));
  AddMqttLimitKeys(keys);
  AddWebSocketKeys(keys,
                   {.protocol = "Web MQTT", .tls_port = 15676, .settings = &Config::web_mqtt});
}

}  // namespace warren::server
