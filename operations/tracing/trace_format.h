// Formats traced messages in the same way as RabbitMQ's plugin rabbitmq_tracing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "amqp/table.h"

namespace warren::operations {

enum class TraceFormat : uint8_t { kText, kJson };
std::optional<TraceFormat> FindTraceFormat(std::string_view name);  // "text" or "json"
std::string_view TraceFormatName(TraceFormat format);

// A message from the exchange amq.rabbitmq.trace; broker/events/firehose.h describes it. Borrowed.
struct TracedCopy {
  std::string_view routing_key;
  const amqp::Table& headers;
  std::string_view body;
};

// Returns the record of a message. Cuts the payload after `payload_bytes_max`.
std::string FormatTrace(TraceFormat format, const TracedCopy& copy, absl::Time time,
                        size_t payload_bytes_max);

}  // namespace warren::operations
