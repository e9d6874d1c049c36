// The names of the queues that MQTT uses. See docs/mqtt.md.
#pragma once

#include <string_view>

namespace warren::cluster {

// The stream with the sessions and retained messages of a vhost. It follows no policy, no message
// is routed to it, and users have no permission for it. Requires: replication::kProtocolMqtt.
inline constexpr char kMqttStateStream[] = "amq.mqtt-state";

inline constexpr char kMqttQueuePrefix[] = "mqtt-subscription-";
inline bool IsMqttQueue(std::string_view name) { return name.starts_with(kMqttQueuePrefix); }

}  // namespace warren::cluster
