#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"

#include "amqp/client/connection.h"
#include "amqp/client/options.h"
#include "bench/load/checker.h"
#include "bench/load/consumer.h"
#include "bench/load/options/options.h"
#include "bench/load/plan.h"
#include "bench/load/producer.h"
#include "bench/load/sockets/stream_connection.h"
#include "bench/load/stats.h"

namespace warren::load {

// The progress of a worker's producers and consumers.
struct Progress {
  Sample sample;
  bool producers_done = true;   // All of them have stopped.
  bool consumers_done = false;  // All of them have received the configured number of messages.
  bool confirm_overdue = false;
  uint64_t unconfirmed = 0;
  std::vector<std::string> failures;  // Connections and channels that were closed unexpectedly.
};

// One thread of a run, with its connections.
//
// Thread safety: start coroutines on context(); other threads can wait for them. Call the other
// functions only on the worker's thread.
class Worker {
 public:
  // Requires: all pointers remain valid during the lifetime of this object.
  Worker(const Options* options, const Plan* plan,
         const std::vector<amqp::client::ConnectionOptions>* servers, uint32_t thread);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  boost::asio::io_context* context() { return &context_; }

  boost::asio::awaitable<absl::Status> OpenIdle(uint32_t count);
  boost::asio::awaitable<absl::Status> OpenConsumers();
  boost::asio::awaitable<absl::Status> OpenProducers();
  boost::asio::awaitable<void> StartProducers(int64_t now);
  boost::asio::awaitable<void> StopProducers();
  boost::asio::awaitable<bool> IsProducing();
  boost::asio::awaitable<bool> IsConsuming();
  boost::asio::awaitable<uint64_t> CountReceived();
  boost::asio::awaitable<Progress> Look();  // Returns the measurements since the last call.
  // The number of different messages received from this worker's queues, and the number sent by its
  // producers. A message for several checkers counts once for each.
  boost::asio::awaitable<uint64_t> DistinctReceived();
  boost::asio::awaitable<uint64_t> DistinctSent();
  boost::asio::awaitable<void> Close();

  void Join();  // Ends the thread. Call the following functions only afterwards.
  const std::vector<std::unique_ptr<Producer>>& producers() const { return producers_; }
  // Null if another worker has the checker.
  Checker* checker(size_t number) const { return checkers_[number].get(); }

 private:
  using ConnectionPtr = std::shared_ptr<amqp::client::Connection>;
  // Indexes of the planned producers or consumers that share a connection.
  using Group = std::vector<size_t>;

  amqp::client::ConnectionOptions ServerOf(uint32_t number, const std::string& role) const;
  Producer::Place ProducerPlace(size_t planned) const;
  Consumer::Place ConsumerPlace(size_t planned) const;
  boost::asio::awaitable<absl::StatusOr<ConnectionPtr>> Connect(uint32_t number, std::string role);
  boost::asio::awaitable<absl::Status> OpenConsumerGroup(Group group);
  boost::asio::awaitable<absl::Status> OpenConsumer(ConnectionPtr connection, size_t planned);
  boost::asio::awaitable<absl::Status> OpenProducerGroup(Group group);
  boost::asio::awaitable<absl::StatusOr<Producer*>> OpenProducer(ConnectionPtr connection,
                                                                 size_t planned);
  boost::asio::awaitable<absl::StatusOr<StreamConnection::Ptr>> ConnectStream(uint32_t number,
                                                                              std::string role);
  boost::asio::awaitable<absl::Status> OpenStreamConsumers(Group group);
  boost::asio::awaitable<absl::Status> OpenStreamProducers(Group group);
  boost::asio::awaitable<absl::Status> OpenMqttConsumer(size_t planned);
  boost::asio::awaitable<absl::Status> OpenMqttProducer(size_t planned);
  boost::asio::awaitable<absl::Status> OpenIdleMqtt(uint32_t number);
  boost::asio::awaitable<absl::Status> OpenIdleOne(uint32_t number);
  // Calls `open` with the numbers from 0 to count - 1, several at the same time. Returns the first
  // error.
  boost::asio::awaitable<absl::Status> OpenMany(
      uint32_t count, std::function<boost::asio::awaitable<absl::Status>(uint32_t)> open);
  void Watch(const ConnectionPtr& connection, const std::string& name);
  void Watch(const std::shared_ptr<FramedSocket>& socket, const std::string& name);
  void WatchChannel(const ConnectionPtr& connection, amqp::client::Channel* channel,
                    const std::string& name);

  const Options* const options_;
  const Plan* const plan_;
  const std::vector<amqp::client::ConnectionOptions>* const servers_;
  const uint32_t thread_number_;
  boost::asio::io_context context_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> guard_;
  ThreadStats stats_;
  std::vector<ConnectionPtr> connections_;
  std::vector<std::shared_ptr<amqp::client::Channel>> idle_channels_;
  std::vector<std::shared_ptr<FramedSocket>> sockets_;
  std::vector<std::unique_ptr<Producer>> producers_;
  std::vector<std::unique_ptr<Consumer>> consumers_;
  std::vector<std::unique_ptr<Checker>> checkers_;  // See Plan::consumers_of.
  std::vector<std::string> failures_;
  bool closing_ = false;
  std::thread thread_;
};

}  // namespace warren::load
