// FilterSet: the filters of a source.
#pragma once

#include <string>
#include <vector>

#include "amqp/table.h"
#include "formats/amqp10/filters/filter.h"
#include "protocols/amqp10/frames.h"

namespace warren::broker::amqp10_protocol {

// A filter that cannot be applied is left out, and the answering attach shows that to the client.
struct FilterSet {
  // Only streams have filters.
  static FilterSet Read(const Value& filters, bool is_for_stream);

  amqp::Table arguments;  // Those that a consumer of AMQP 0-9-1 would have.
  amqp10::FilterPointer filter;
  std::string applied;                // An encoded map; empty if there is none.
  std::vector<std::string> left_out;  // The reasons, for the log.
};

// Takes FilterSet::applied, and returns it as the HTTP API shows it.
amqp::Array DescribeFilters(const std::string& applied);

}  // namespace warren::broker::amqp10_protocol
