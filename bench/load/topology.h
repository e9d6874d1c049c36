// Declares the queues, the exchange and the bindings of a run, and deletes the queues afterwards.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"

#include "amqp/client/connection.h"
#include "bench/load/options/options.h"
#include "bench/load/plan.h"
#include "bench/load/sockets/stream_connection.h"

namespace warren::load {

// Declares the queues and bindings, and the exchange unless it exists. Adds each queue to
// `declared` when the broker has accepted it. Requires: all pointers remain valid until it is
// finished.
boost::asio::awaitable<absl::Status> DeclareTopology(
    std::shared_ptr<amqp::client::Connection> connection, const Options* options, const Plan* plan,
    std::vector<std::string>* declared);

// A queue that never had a consumer is not deleted automatically, even if it is auto-delete.
boost::asio::awaitable<void> DeleteQueues(std::shared_ptr<amqp::client::Connection> connection,
                                          std::vector<std::string> queues);

// Returns the number of ready messages in all queues.
boost::asio::awaitable<absl::StatusOr<uint64_t>> CountReady(
    std::shared_ptr<amqp::client::Connection> connection, const Plan* plan);

// Like DeclareTopology() and DeleteQueues(), over the stream protocol.
boost::asio::awaitable<absl::Status> CreateStreams(StreamConnection::Ptr connection,
                                                   const Options* options, const Plan* plan,
                                                   std::vector<std::string>* declared);
boost::asio::awaitable<void> DeleteStreams(StreamConnection::Ptr connection,
                                           std::vector<std::string> streams);

// Returns the arguments of basic.consume.
amqp::Table ConsumerArgumentsOf(const Options& options);

}  // namespace warren::load
