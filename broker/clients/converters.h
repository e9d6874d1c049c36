// Converters: memory that the clients of a shard share for converting messages.
#pragma once

#include <string>

#include "formats/amqp10/conversion/from_amqp091.h"
#include "formats/amqp10/conversion/to_amqp091.h"

namespace warren::broker {

// A result is valid until any client of the shard uses the same member again.
struct Converters {
  amqp10::FromAmqp091 from_amqp091;
  amqp10::ToAmqp091 to_amqp091;
  std::string envelope;
  std::string frame;
};

}  // namespace warren::broker
