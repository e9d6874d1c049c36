// Super streams. A super stream is a direct exchange with one binding to each of its partitions,
// which are streams.
//
// Declarer::CreateSuperStream() and Declarer::DeleteSuperStream() change them; other threads call
// these through LocalClient::Call().
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "broker/topology/vhost_view.h"

namespace warren::broker {

inline constexpr std::string_view kSuperStreamArgument = "x-super-stream";  // Of the exchange.
inline constexpr std::string_view kPartitionOrderArgument = "x-stream-partition-order";

struct SuperStream {
  std::string name = {};
  std::vector<std::string> partitions = {};    // The names of the streams.
  std::vector<std::string> binding_keys = {};  // One for each partition.
  // For all partitions, such as "x-max-age". The type is added, and a leader locator if none is
  // set.
  amqp::Table arguments = {};
};

// Returns a super stream with a partition "NAME-KEY" for each key.
SuperStream SuperStreamWithKeys(const std::string& name, std::vector<std::string> binding_keys);

// Returns the bindings of the exchange to streams, in the order of the partitions. Bindings without
// an order come last. Valid as long as the topology.
std::vector<const cluster::Binding*> PartitionsOf(const ExchangeView& exchange);

}  // namespace warren::broker
