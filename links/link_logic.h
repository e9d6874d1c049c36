// The interface between links/ and the components that define what a link does.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "amqp/client/connection.h"
#include "amqp/table.h"
#include "base/callback.h"
#include "base/logging/logger.h"
#include "base/monotonic_time.h"
#include "links/link.h"
#include "links/near_limit.h"
#include "links/stream_position.h"

namespace warren::links {

class Transfer;

// Totals of a link since its definition was loaded on this node. They survive reconnections.
struct LinkCounters {
  uint64_t forwarded = 0;  // Messages published at the destination.
  uint64_t settled = 0;    // Messages acknowledged at the source.
  uint64_t refused = 0;    // Times that the destination did not accept a message.
  uint64_t dropped = 0;    // Messages that were settled without reaching the destination.
  uint64_t set_aside = 0;  // Messages moved to the queue for refused messages.
  uint64_t skipped = 0;    // Messages of a source stream that it could not deliver.
};

// The state that a link keeps between its attempts on this node. This state also survives a pause,
// and a change of the definition that keeps the source.
struct LinkMemory {
  bool has_failed = false;      // And the destination has accepted no message since.
  int64_t most_returns = 0;     // Of a message in the latest attempt that has taken one.
  std::string queue;            // The source queue of that attempt.
  uint32_t delivery_limit = 0;  // As assumed by that attempt.
  NearLimit near_limit;
  StreamPosition stream_position;
  std::string known_stream;  // The latest queue that the source has reported as a stream.
  std::string last_gap;      // Describes the latest messages that a source stream has skipped.
};

// A message for an HTTP server. Valid only during the call.
struct HttpPost {
  std::string_view fields;  // Header fields, each one with its line end.
  std::string_view body;
};

// Runs a task later, on the links' thread. The task does not run after Cancel(), another Set(), or
// the destruction of the timer.
class Timer {
 public:
  virtual ~Timer() = default;
  virtual void Set(absl::Duration delay, base::Callback<void()> task) = 0;
  virtual void Cancel() = 0;
};

// The functions that a LinkLogic can call while the source is connected. Valid until the LinkLogic
// is destroyed. Callbacks run after the function has returned, except that OpenChannel() may report
// an error immediately.
class LinkRun {
 public:
  virtual ~LinkRun() = default;

  // A failed declaration closes its channel, but the connection stays open. Open a new channel
  // then. Ends other than the source are connected by this call, also after a lost connection.
  virtual void OpenChannel(End end, amqp::client::Connection::OnChannel opened) = 0;
  // The properties that the broker sent in connection.start, such as "cluster_name". Empty before
  // the first connection.
  virtual const amqp::Table& ServerProperties(End end) const = 0;
  virtual bool Supports(End end, std::string_view capability) const = 0;
  // The user of the connection. Empty if the link connects to this cluster and has all permissions
  // there.
  virtual const std::string& User(End end) const = 0;
  // The URI in use, without a password.
  virtual const std::string& Uri(End end) const = 0;

  virtual base::MonotonicTime Now() const = 0;
  virtual absl::Time WallNow() const = 0;
  // Calls LinkLogic::OnWake() once at this time, or earlier if an earlier time is already set.
  virtual void WakeAt(base::MonotonicTime time) = 0;
  virtual const base::Logger& log() const = 0;
  virtual LinkCounters& counters() = 0;
  virtual LinkMemory& memory() = 0;
  virtual LinkBug planted_bug() const = 0;

  // Reports that the set-up is complete. The link is running as soon as its Transfer works, too.
  virtual void SetRunning() = 0;
  // Closes all connections. The link starts again after its reconnect delay.
  virtual void Fail(const absl::Status& why) = 0;
  virtual void FailAt(std::optional<End> end, const absl::Status& why) = 0;
  // Returns true after the link has failed or ended. Ignore messages that arrive after that.
  virtual bool IsOver() const = 0;
  // Ends the link because its work is done. Its provider then deletes the definition.
  virtual void Finish() = 0;

  // ---- For Transfer and its parts

  virtual std::unique_ptr<Timer> MakeTimer() const = 0;
  virtual const std::string& identity() const = 0;  // LinkSpec::identity
  // Requests message positions from the source if both ends can use them. The destination then
  // stores each message once, even if the link fails between the confirm and the acknowledgement.
  virtual void RequestPositions(amqp::client::ConsumeSpec* consumer) = 0;
  virtual bool UsesPositions() const = 0;
  // Closes only the connection to the destination. Calls Transfer::RetryDestination() after the
  // reconnect delay. The link has the state "failed" until OnDestinationWorks().
  virtual void OnDestinationFailed(const absl::Status& why) = 0;
  virtual void OnDestinationWorks() = 0;
  // Returns true while the broker has an alarm and accepts no messages.
  virtual bool IsBlocked(End end) const = 0;
  // For HTTP destinations: posts a message and calls `answered` with the HTTP status. If the link
  // ends first, `answered` is not called. Must not be called again before the answer.
  virtual void Post(const HttpPost& post, base::Callback<void(absl::StatusOr<int>)> answered) = 0;
  virtual void OnForwarded() = 0;  // Call when a message is sent for the first time.
  // The link does not read from the source while these bytes exceed the MemoryLimits, or while the
  // connection to the destination accepts no more output.
  virtual void SetHeldBytes(size_t flowing, size_t isolated) = 0;
  virtual void SetBacklog(uint64_t messages) = 0;  // That wait in the source queue.
};

// LinkLogic: the behaviour of one kind of link. An object is created when the source is connected.
// If the source fails, the next attempt creates a new object.
//
//   Begin() -> set-up by callbacks -> a Transfer, run->SetRunning() -> messages ... -> run->Fail()
//
// The channels of `amqp/client/` need no socket, clock or thread. So implementations can be tested
// with links/testing/test_run.h, which has brokers in memory.
//
// Threads: the links' thread, which all links of a node share. When a connection closes, its
// pending callbacks are called with an error. The object is destroyed after all connections have
// closed. After run->Fail(), calls of `run` have no effect.
class LinkLogic {
 public:
  virtual ~LinkLogic() = default;

  virtual void Begin(LinkRun* run) = 0;
  virtual Transfer* transfer() { return nullptr; }  // Null during the set-up.
  virtual void OnWake() {}
  // NOLINTNEXTLINE(performance-unnecessary-value-param): subclasses keep the pointer.
  virtual void OnData(std::shared_ptr<const LinkData> /*data*/) {}
  // Called when the link is told to stop. It goes on until `done`, without a time limit.
  virtual void BeforeStop(base::Callback<void()> done) { done(); }
  // Called regularly during BeforeStop(). Returns true if the successor should start on this node
  // already.
  virtual bool OnSuccessor(Successor /*successor*/) { return false; }
  // Returns why messages may be missing although both ends are connected. Empty if all is well.
  virtual std::string Problem() const { return {}; }
  // Returns additional fields for the status of the link, with RabbitMQ's names.
  virtual boost::json::object Describe() const { return {}; }
};

}  // namespace warren::links
