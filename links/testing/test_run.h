// Runs the logic of a link in one thread, between two brokers in memory.
#pragma once

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "broker/testing/in_memory_broker.h"
#include "links/supervisor/link_run.h"
#include "links/testing/session_connection.h"
#include "protocols/amqp091/connection.h"

namespace warren::links::testing {

// A client session that is connected to a broker. Nothing moves until Pump().
class MemoryClient final : public SessionConnection {
 public:
  explicit MemoryClient(broker::testing::InMemoryBroker* broker,
                        const amqp::client::ConnectionOptions& options = {},
                        const bool* is_blocked = nullptr);
  ~MemoryClient() override;

  // Moves bytes in both directions. Returns false if there were none.
  bool Pump();
  // Breaks the connection. Data that was sent but not processed is lost.
  void Cut(const absl::Status& why);

  void OnOutput() override {}
  bool blocked() const override { return is_blocked_ != nullptr && *is_blocked_; }

 private:
  broker::testing::InMemoryBroker& broker_;
  const bool* const is_blocked_;
  std::unique_ptr<broker::amqp091::Connection> connection_;
  std::string to_broker_;
  std::string from_broker_;
};

// Lets `broker` announce none of Warren's extensions, so that links treat it like RabbitMQ.
void ImitateRabbitMq(broker::testing::InMemoryBroker* broker);

// Runs the real ConnectedRun. A failed destination is tried again after a second. Both brokers have
// the user "guest", and the vhost "/". They may be the same one.
//
//   InMemoryBroker source, destination;
//   TestRun run(&source, &destination);
//   run.Begin(std::make_unique<MyLogic>(data));
//   EXPECT_TRUE(run.is_running);
class TestRun {
 public:
  TestRun(broker::testing::InMemoryBroker* source, broker::testing::InMemoryBroker* destination);
  ~TestRun();  // Breaks the connections.

  // Starts an attempt. Requires: there is none, or IsOver().
  void Begin(std::unique_ptr<LinkLogic> logic);
  void Run();                      // Until nothing is left to do.
  void Step(End end);              // As Run(), but only for the connections to this broker.
  void Pass(absl::Duration span);  // Advances the time of the link and of both brokers, then Run().
  void Cut(End end);               // Breaks the connections to this broker.
  void Stop() { run_->Stop(nullptr); }
  LinkLogic& logic() { return *logic_; }  // Requires: !IsOver().
  bool IsOver() const { return run_->IsOver(); }
  const LinkCounters& counters() const { return progress_->counters; }
  std::optional<uint64_t> backlog() const { return progress_->backlog; }
  LinkStatus status() const;

  // Results reported by the run.
  bool is_running = false;
  bool is_finished = false;
  std::optional<absl::Status> failure;  // Until the link is running again.

  LinkPlatform platform;
  std::string identity;              // Differs from that of other TestRuns, unless it is changed.
  bool is_blocked = false;           // The destination has an alarm.
  bool is_destination_down = false;  // It accepts no new connections.
  absl::Duration latency;            // Run() lets this time pass whenever it has moved data.
  size_t turns_left = SIZE_MAX;      // Of Run(). Afterwards nothing moves, as if the node had died.

  // Messages that were posted to an HTTP destination: header fields and body.
  bool is_http = false;
  std::vector<std::pair<std::string, std::string>> posts;
  // Answers the latest post. Requires: it has no answer yet.
  void Answer(absl::StatusOr<int> status);

 private:
  class Ports;
  class TestTimer;

  void Connect(const Target& target, amqp::client::Connection::OnOpened opened);
  bool RunTasks();
  bool Pump(End end);
  void Advance(absl::Duration span);

  const std::array<broker::testing::InMemoryBroker*, 2> brokers_;
  base::ManualClock clock_;
  std::vector<TestTimer*> timers_;
  std::deque<base::Callback<void()>> posted_;
  std::array<std::vector<std::shared_ptr<MemoryClient>>, 2> clients_;
  const std::shared_ptr<Ports> ports_;
  const std::shared_ptr<LinkProgress> progress_;
  std::unique_ptr<Timer> retry_;
  std::shared_ptr<ConnectedRun> run_;
  std::unique_ptr<LinkLogic> next_logic_;
  LinkLogic* logic_ = nullptr;
  Poster::OnAnswer answered_;
};

}  // namespace warren::links::testing
