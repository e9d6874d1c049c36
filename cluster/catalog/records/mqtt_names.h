// The names of the queues that MQTT uses. See docs/mqtt.md.
#pragma once

#include <string_view>

namespace warren::cluster {

// The stream with the sessions and retained messages of a vhost. It follows no policy, no message
// is routed to it, and users have no permission for it. Requires: replication::kProtocolMqtt.
inline constexpr char kMqttStateStream[] = "amq.mqtt-state";

inline constexpr char kMqttQueuePrefix[] = "mqtt-subscription-";
inline bool IsMqttQueue(std::string_view name) { return name.starts_with(kMqttQueuePrefix); }

// The exclusive queues of broker::mqtt::Relay. They follow no policy, only their bindings lead to
// them, and users have no permission for them.
inline constexpr char kMqttRelayPrefix[] = "amq.mqtt-relay-";
inline bool IsMqttRelay(std::string_view name) { return name.starts_with(kMqttRelayPrefix); }
// The LossSite::detail for messages that the reader of a relay has not taken in time.
inline constexpr char kMqttSlowSubscriber[] = "slow subscriber";

}  // namespace warren::cluster
