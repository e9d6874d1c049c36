#include "bench/load/run.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/co.h"
#include "amqp/uri.h"
#include "base/status_macros.h"
#include "bench/load/clock.h"
#include "bench/load/on_worker.h"
#include "bench/load/topology.h"
#include "fmt/format.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;
namespace co = amqp::client::co;
using amqp::client::ConnectionOptions;

constexpr uint16_t kStreamPort = 5552, kStreamTlsPort = 5551, kMqttPort = 1883, kMqttTlsPort = 8883;

absl::StatusOr<std::vector<ConnectionOptions>> ServersOf(const Options& options) {
  std::vector<ConnectionOptions> servers;
  for (const std::string& uri : options.uris) {
    WARREN_ASSIGN_OR_RETURN(amqp::Uri parsed, amqp::ParseUri(AsAmqpUri(uri).value_or(uri)));
    if (options.protocol == Protocol::kStream && !parsed.port.has_value()) {
      parsed.port = parsed.tls ? kStreamTlsPort : kStreamPort;
    }
    if (options.protocol == Protocol::kMqtt && !parsed.port.has_value())
      parsed.port = parsed.tls ? kMqttTlsPort : kMqttPort;
    absl::StatusOr<ConnectionOptions> server = ConnectionOptions::FromUri(parsed);
    if (!server.ok()) return server.status();
    server->heartbeat_seconds = options.heartbeat_seconds;
    server->frame_max = options.frame_max;
    if (!options.tls_ca_file.empty()) {
      server->tls.ca_file = options.tls_ca_file;
    } else if (server->tls.ca_file.empty()) {
      server->tls.verify_peer = false;  // PerfTest does not verify them either.
    }
    servers.push_back(*std::move(server));
  }
  return servers;
}

}  // namespace

LoadRun::LoadRun(const Options& options, Say say)
    : options_(options),
      say_(std::move(say)),
      plan_(MakePlan(options)),
      context_(1),
      signals_(context_),
      timer_(context_) {
  summary_.id = options_.id;
  summary_.loss_allowed = options_.allow_loss;
}

absl::StatusOr<Summary> LoadRun::Execute() {
  boost::system::error_code ignored;
  signals_.add(SIGINT, ignored);
  signals_.add(SIGTERM, ignored);
  WaitForSignal();
  asio::co_spawn(context_, Flow(), [this](const std::exception_ptr& thrown) {
    if (thrown != nullptr && failed_.ok()) failed_ = absl::InternalError("an exception in Asio");
    context_.stop();
  });
  context_.run();
  for (const auto& worker : workers_) worker->Join();
  if (!failed_.ok()) return failed_;
  Judge();
  return std::move(summary_);
}

void LoadRun::WaitForSignal() {
  signals_.async_wait([this](const boost::system::error_code& error, int) {
    if (error) return;
    ++signals_seen_;
    timer_.cancel();
    WaitForSignal();
  });
}

asio::awaitable<void> LoadRun::SleepUntil(int64_t at) {
  timer_.expires_at(std::chrono::steady_clock::time_point(std::chrono::nanoseconds(at)));
  co_await timer_.async_wait(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<void> LoadRun::Flow() {
  failed_ = co_await Prepare();
  if (failed_.ok()) {
    co_await Measure();
    co_await Drain();
  }
  co_await CloseAll();
}

asio::awaitable<absl::Status> LoadRun::Prepare() {
  if (!options_.metrics_prometheus.empty()) {
    WARREN_CO_ASSIGN_OR_RETURN(metrics_,
                               MetricsServer::Start(&context_, options_.metrics_prometheus));
    say_(absl::StrCat("metrics are available at port ", metrics_->port()));
  }
  if (options_.sink) {
    WARREN_CO_ASSIGN_OR_RETURN(sink_, Sink::Start({.run = plan_.run, .size = options_.size}));
    ConnectionOptions server;
    server.port = sink_->port();
    servers_.push_back(std::move(server));
  } else {
    WARREN_CO_ASSIGN_OR_RETURN(servers_, ServersOf(options_));
  }
  if (options_.producers + options_.consumers > 0 && options_.protocol != Protocol::kMqtt) {
    WARREN_CO_RETURN_IF_ERROR(co_await OpenControl());
  }
  if (options_.idle_connections > 0 && options_.has_amqp10_producers)
    WARREN_CO_RETURN_IF_ERROR(co_await DeclareIdleQueue());
  co_return co_await OpenWorkers();
}

asio::awaitable<absl::Status> LoadRun::OpenControl() {
  ConnectionOptions server = servers_.front();
  server.connection_name = absl::StrCat(options_.id, "-control");
  if (options_.protocol == Protocol::kStream) {
    if (options_.predeclared) co_return absl::OkStatus();
    WARREN_CO_ASSIGN_OR_RETURN(stream_control_, co_await StreamConnection::Open(&context_, server));
    co_return co_await CreateStreams(stream_control_, &options_, &plan_, &declared_queues_);
  }
  WARREN_CO_ASSIGN_OR_RETURN(control_, co_await co::Open(&context_, std::move(server)));
  if (options_.predeclared) co_return absl::OkStatus();
  co_return co_await DeclareTopology(control_, &options_, &plan_, &declared_queues_);
}

asio::awaitable<absl::Status> LoadRun::DeclareIdleQueue() {
  WARREN_CO_ASSIGN_OR_RETURN(const co::ConnectionPtr connection,
                             co_await co::Open(&context_, servers_.front()));
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  amqp::client::QueueSpec queue(options_.IdleQueue());
  queue.auto_delete = true;
  const absl::Status declared = (co_await co::DeclareQueue(channel, std::move(queue))).status();
  co_await co::Close(connection);
  co_return declared;
}

asio::awaitable<absl::Status> LoadRun::OpenWorkers() {
  for (uint32_t i = 0; i < options_.threads; ++i) {
    workers_.push_back(std::make_unique<Worker>(&options_, &plan_, &servers_, i));
  }
  if (options_.idle_connections > 0) WARREN_CO_RETURN_IF_ERROR(co_await OpenIdle());
  for (const auto& worker : workers_) {
    WARREN_CO_RETURN_IF_ERROR(co_await On(worker.get(), worker->OpenConsumers()));
  }
  for (const auto& worker : workers_) {
    WARREN_CO_RETURN_IF_ERROR(co_await On(worker.get(), worker->OpenProducers()));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LoadRun::OpenIdle() {
  const int64_t before = NowNanos();
  for (uint32_t i = 0; i < options_.threads; ++i) {
    const uint32_t share = (options_.idle_connections + i) / options_.threads;
    WARREN_CO_RETURN_IF_ERROR(co_await On(workers_[i].get(), workers_[i]->OpenIdle(share)));
  }
  say_(fmt::format("{} idle connections are open, after {:.2f} s", options_.idle_connections,
                   static_cast<double>(NowNanos() - before) / 1e9));
  co_return absl::OkStatus();
}

asio::awaitable<Progress> LoadRun::LookAtAll() {
  Progress all;
  all.consumers_done = options_.consumer_messages > 0;
  for (const auto& worker : workers_) {
    Progress one = co_await On(worker.get(), worker->Look());
    all.sample.Merge(one.sample);
    all.producers_done = all.producers_done && one.producers_done;
    all.consumers_done = all.consumers_done && one.consumers_done;
    all.confirm_overdue = all.confirm_overdue || one.confirm_overdue;
    all.unconfirmed += one.unconfirmed;
    all.failures.insert(all.failures.end(), one.failures.begin(), one.failures.end());
  }
  co_return all;
}

void LoadRun::Note(const Progress& progress) {
  if (progress.sample.total.received != received_before_) active_at_ = progress.sample.at_nanos;
  received_before_ = progress.sample.total.received;
  summary_.failures = progress.failures;
  summary_.unconfirmed = progress.unconfirmed;
  if (progress.confirm_overdue) {
    summary_.failures.push_back(
        absl::StrCat("no confirm within ", absl::FormatDuration(options_.confirm_timeout)));
  }
}

asio::awaitable<void> LoadRun::Measure() {
  const Progress before = co_await LookAtAll();
  const int64_t now = NowNanos();
  // A consumer without producers in this run was already working since its start. With producers,
  // it may have received only messages of earlier runs.
  const bool has_begun = options_.producers == 0 && before.sample.consuming_nanos > 0;
  const int64_t start = has_begun ? before.sample.consuming_nanos : now;
  cpu_before_ = has_begun ? 0 : before.sample.cpu_nanos;
  summary_.series = Series(start, has_begun ? Counters() : before.sample.total);
  if (has_begun) summary_.series.AddLate(before.sample);
  active_at_ = start;
  for (const auto& worker : workers_) co_await On(worker.get(), worker->StartProducers(now));
  const int64_t interval = absl::ToInt64Nanoseconds(options_.interval);
  const int64_t end = options_.time > absl::ZeroDuration()
                          ? now + absl::ToInt64Nanoseconds(options_.time)
                          : INT64_MAX;
  int64_t next = now + interval;
  while (true) {
    co_await AwaitTick(std::min(next, end));
    const Progress progress = co_await LookAtAll();
    Note(progress);
    const Interval& done = summary_.series.Add(progress.sample);
    if (!options_.quiet) say_(LineOf(options_, done));
    if (metrics_ != nullptr) {
      metrics_->Set(MetricsText(options_.id, summary_.series.total(), done));
    }
    summary_.cpu_seconds = static_cast<double>(progress.sample.cpu_nanos - cpu_before_) / 1e9;
    if (NowNanos() >= end) break;
    if (co_await EndsBecause(progress)) {
      // The time of the last message is known only with confirms or consumers.
      const bool is_known = options_.consumers > 0 || options_.confirm > 0;
      const bool by_itself = is_known && signals_seen_ == 0 && summary_.failures.empty();
      if (by_itself && progress.sample.active_nanos > start) {
        summary_.series.EndAt(progress.sample.active_nanos);
      }
      break;
    }
    next = std::max(next + interval, NowNanos());
  }
  for (const auto& worker : workers_) co_await On(worker.get(), worker->StopProducers());
}

// Waits until `at`, or until the run is finished.
asio::awaitable<void> LoadRun::AwaitTick(int64_t at) {
  const bool counts = options_.producer_messages > 0 || options_.consumer_messages > 0;
  const bool until_empty = options_.exit_when == ExitWhen::kEmpty;
  uint64_t looks = 0;
  while ((counts || until_empty) && NowNanos() + kLookNanos < at) {
    co_await SleepUntil(NowNanos() + kLookNanos);
    if (signals_seen_ > 0) co_return;
    const bool done = counts && co_await IsDone();
    // The query puts load on the server. So it is sent only sometimes, and only if no messages
    // arrive.
    const bool asks = until_empty && ++looks % kLooksPerCount == 0 && co_await IsQuiet();
    if (done || (asks && co_await IsEmpty())) co_return;
  }
  co_await SleepUntil(at);
}

// True if all producers or all consumers have processed their configured number of messages.
asio::awaitable<bool> LoadRun::IsDone() {
  bool producing = false;
  bool consuming = false;
  for (const auto& worker : workers_) {
    if (!producing) producing = co_await On(worker.get(), worker->IsProducing());
    if (!consuming) consuming = co_await On(worker.get(), worker->IsConsuming());
  }
  if (options_.producers > 0 && !producing) co_return true;
  co_return options_.consumer_messages > 0 && options_.consumers > 0 && !consuming;
}

// True if no message has arrived since the last call.
asio::awaitable<bool> LoadRun::IsQuiet() {
  uint64_t received = 0;
  for (const auto& worker : workers_) {
    received += co_await On(worker.get(), worker->CountReceived());
  }
  co_return std::exchange(received_when_asked_, received) == received;
}

// Also true after an error, because the run cannot continue then.
asio::awaitable<bool> LoadRun::IsEmpty() {
  if (control_ == nullptr) co_return false;
  const absl::StatusOr<uint64_t> ready = co_await CountReady(control_, &plan_);
  if (!ready.ok()) summary_.failures.push_back(std::string(ready.status().message()));
  co_return !ready.ok() || *ready == 0;
}

asio::awaitable<bool> LoadRun::EndsBecause(Progress progress) {
  if (signals_seen_ > 0 || !summary_.failures.empty()) co_return true;
  if (options_.producers > 0 && progress.producers_done) co_return true;
  if (options_.consumers > 0 && progress.consumers_done) co_return true;
  const bool idle = NowNanos() - active_at_ > absl::ToInt64Nanoseconds(options_.idle_after);
  if (options_.exit_when == ExitWhen::kIdle) co_return idle;
  co_return options_.exit_when == ExitWhen::kEmpty&& co_await IsEmpty();
}

}  // namespace warren::load
