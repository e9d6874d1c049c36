#pragma once

#include <cstdint>
#include <string>

#include "amqp/client/session.h"
#include "base/bytes.h"

namespace warren::amqp::client {

// A message of which some frames have not arrived yet. Its parts are copies, because the read
// buffer is reused.
struct ClientSession::Assembly {
  std::string method;  // The payload of the method frame.
  bool has_header = false;
  std::string properties;
  uint64_t body_size = 0;
  base::BytesBuilder body;
};

}  // namespace warren::amqp::client
