// Merges the annotations of consumers into a stored message.
#pragma once

#include <string_view>

#include "base/bytes.h"

namespace warren::broker {

// Returns false for the annotations that the broker or its links read or write.
bool MayConsumersAnnotate(std::string_view name);

// Returns the message with the annotations (queue/annotations.h) in its headers and in its
// envelope. Each value is an encoded value of AMQP 1.0. Copies the body, unless there are none.
// Leaves out invalid annotations, and returns a damaged message unchanged.
base::Bytes WithAnnotations(const base::Bytes& content, const base::Bytes& annotations);

}  // namespace warren::broker
