// Parts of the rows of operations/, in RabbitMQ's JSON.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "management/context.h"
#include "management/http/reply.h"
#include "operations/queues/queue_totals.h"
#include "operations/statistics/trends.h"

namespace warren::management {

using operations::Counters;

// Clients with typed decoders accept a missing NAME_details, but not an empty one.
inline bool HasDetails(const operations::Counter& counter) {
  return !counter.is_rate_unknown() || !counter.times().empty();
}
// The value of NAME_details: {"rate": 1.5}, with "avg", "avg_rate" and "samples" if there are any.
// Omits unknown values. Requires: HasDetails().
json::object DetailsOf(const operations::Counter& counter);
// Returns NAME and NAME_details for each counter, and the sum deliver_get if there are deliveries.
json::object ToJson(const Counters& counters);
void PutCounters(const Counters& counters, json::object* row);
// Returns the lengths, and unknown_queues unless it is 0.
json::object ToJson(const operations::QueueTotals& totals);

json::object ParseObject(const std::string& text);  // Empty if the text is no JSON object.
json::object ToJson(const api::CriticalQueue& row);
json::object ToJson(const reports::Consumer& consumer);
json::object PeerToJson(const std::string& name, const std::string& host, uint32_t port);
std::string AddressOf(const api::Listener& listener);  // Without brackets.
// Adds the node's listeners, and those for HTTP also to `contexts`.
void PutListeners(const reports::Node& node, json::array* listeners, json::array* contexts);

template <typename Range>
json::array Texts(const Range& texts) {
  json::array array;
  for (const std::string& text : texts) array.push_back(Text(text));
  return array;
}

}  // namespace warren::management
