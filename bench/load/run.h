#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

#include "amqp/client/connection.h"
#include "amqp/client/options.h"
#include "bench/load/metrics.h"
#include "bench/load/options/options.h"
#include "bench/load/plan.h"
#include "bench/load/sink.h"
#include "bench/load/sockets/stream_connection.h"
#include "bench/load/summary.h"
#include "bench/load/worker.h"

namespace warren::load {

// A complete run:
//
//   prepare (topology, consumers, producers) --> measure --> drain --> evaluate
//
// The calling thread controls the run; workers publish and consume. SIGINT and SIGTERM end the
// measurement, and a second signal ends the draining.
class LoadRun {
 public:
  // Called with each line of output during the run.
  using Say = std::function<void(const std::string& line)>;

  LoadRun(const Options& options, Say say);

  // Returns after the run is finished. Returns an error if the run could not start.
  absl::StatusOr<Summary> Execute();

 private:
  static constexpr int64_t kLookNanos = 20'000'000;  // Time between two checks of the progress.
  // Number of checks between two queries to the server.
  static constexpr uint64_t kLooksPerCount = 5;

  boost::asio::awaitable<void> Flow();
  boost::asio::awaitable<absl::Status> Prepare();
  boost::asio::awaitable<absl::Status> OpenControl();
  boost::asio::awaitable<absl::Status> DeclareIdleQueue();
  boost::asio::awaitable<absl::Status> OpenWorkers();
  boost::asio::awaitable<absl::Status> OpenIdle();
  boost::asio::awaitable<void> Measure();
  boost::asio::awaitable<void> Drain();
  boost::asio::awaitable<void> AwaitConfirms();
  boost::asio::awaitable<void> CloseAll();
  boost::asio::awaitable<Progress> LookAtAll();
  boost::asio::awaitable<Progress> LookLate();
  boost::asio::awaitable<bool> AllReceived();
  boost::asio::awaitable<bool> EndsBecause(Progress progress);
  boost::asio::awaitable<void> SleepUntil(int64_t at);
  boost::asio::awaitable<void> AwaitTick(int64_t at);
  boost::asio::awaitable<bool> IsDone();
  boost::asio::awaitable<bool> IsQuiet();
  boost::asio::awaitable<bool> IsEmpty();
  void Judge();
  void Note(const Progress& progress);
  void WaitForSignal();

  const Options options_;
  const Say say_;
  const Plan plan_;
  boost::asio::io_context context_;
  boost::asio::signal_set signals_;
  boost::asio::steady_timer timer_;
  std::unique_ptr<Sink> sink_;
  std::unique_ptr<MetricsServer> metrics_;
  std::vector<amqp::client::ConnectionOptions> servers_;
  std::shared_ptr<amqp::client::Connection> control_;  // Used to declare the topology.
  StreamConnection::Ptr stream_control_;  // Replaces control_ with the stream protocol.
  std::vector<std::unique_ptr<Worker>> workers_;
  absl::Status failed_;  // An error before the start of the run.
  Summary summary_;
  int signals_seen_ = 0;
  bool drained_ = false;
  std::vector<std::string> declared_queues_;
  int64_t cpu_before_ = 0;
  uint64_t received_before_ = 0;  // Value at the last check.
  uint64_t received_when_asked_ = 0;
  int64_t active_at_ = 0;  // When the last message was received.
};

}  // namespace warren::load
