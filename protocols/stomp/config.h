// The settings of STOMP. server/config/keys/stomp.cc describes them.
#pragma once

#include <cstdint>
#include <string>

#include "base/secret.h"

namespace warren::broker::stomp {

struct Config {
  std::string default_user = "guest";
  base::Secret default_password{"guest"};
  std::string default_vhost = "/";
  std::string topic_exchange = "amq.topic";
  bool certificate_login = false;
  bool implicit_connect = false;
  bool nack_requeues = true;
  bool hides_server = false;
  uint64_t frame_bytes_max = uint64_t{4} << 20;
  uint64_t first_frame_bytes_max = uint64_t{64} << 10;  // Before the login.
};

}  // namespace warren::broker::stomp
