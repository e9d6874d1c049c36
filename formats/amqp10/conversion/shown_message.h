// ShownMessage: a message of AMQP 1.0 for operators.
#pragma once

#include "amqp/table.h"
#include "base/bytes.h"

namespace warren::amqp10 {

struct ShownMessage {
  // A malformed message is shown as a body without sections.
  static ShownMessage Of(const base::Bytes& message);

  // The keys are header, message_annotations, properties, application_properties, footer, and body,
  // which is the kind of the body. Values that would exceed 16 KiB together are left out, and the
  // key is_incomplete says so.
  amqp::Table sections;
  base::Bytes body;          // A value that is a string or a binary has no encoding around it.
  bool fits_amqp091 = true;  // Properties and body of AMQP 0-9-1 show the same.
};

}  // namespace warren::amqp10
