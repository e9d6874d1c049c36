// The settings of MQTT. server/config/keys/mqtt.cc describes them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/catalog/records/records.h"

namespace warren::broker::mqtt {

struct Config {
  std::string vhost = "/";
  std::string exchange = "amq.topic";
  bool allows_anonymous = true;
  bool certificate_login = false;
  bool disconnects_unauthorized = true;
  std::optional<uint32_t> session_expiry_seconds_max = 86'400;
  uint16_t prefetch = 10;  // >= 1
  cluster::QueueType durable_queue_type = cluster::QueueType::kClassic;
  uint32_t first_packet_bytes_max = 65'536;  // Before the login.
  uint32_t packet_bytes_max = 16 << 20;
  uint16_t topic_aliases_max = 16;
  uint16_t keep_alive_seconds_max = 0;  // 0: the client decides.
  uint64_t qos0_bytes_max = uint64_t{16} << 20;
  // Copied to ClientConfig, because wills need them too.
  uint64_t retained_messages_max = 1'000'000;
  uint64_t retained_bytes_max = uint64_t{1} << 30;
};

}  // namespace warren::broker::mqtt
