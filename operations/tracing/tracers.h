// Tracers: the traces that this node writes to files.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/broker.h"
#include "broker/local_client.h"
#include "operations/context/host.h"
#include "operations/tracing/trace_folder.h"
#include "operations/tracing/trace_format.h"

namespace warren::operations {

struct TraceSettings {
  std::string vhost;
  std::string name;  // The trace writes to the file NAME.log.
  TraceFormat format = TraceFormat::kText;
  // A binding pattern. The routing keys of copies are "publish.EXCHANGE" and "deliver.QUEUE".
  std::string pattern;
  std::optional<uint64_t> payload_bytes_max;
  std::string username;  // From the client's request; empty: none.
};

// Each trace is a client in this process. It consumes the copies of messages that the
// exchange amq.rabbitmq.trace receives, and writes them to a file. If copies arrive faster than
// they can be written, the oldest ones are dropped. A trace ends when the node stops.
//
// Does not enable tracing in the vhost; see cluster::PutVhost::tracing.
//
// Thread safety: any thread except a shard's.
class Tracers {
 public:
  static constexpr size_t kTracesMax = 16;

  struct Platform {  // Borrowed.
    broker::Broker* broker = nullptr;
    const Host* host = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log{};
  };
  explicit Tracers(Platform platform);
  ~Tracers();
  void StopAll();

  // Starts a trace with the permissions of `user`. Returns ALREADY_EXISTS if a trace writes to the
  // same file, RESOURCE_EXHAUSTED if there are too many traces or files, and PERMISSION_DENIED if
  // the broker refuses the client.
  absl::Status Start(const TraceSettings& settings, const std::string& user);
  // Returns false if there is no such trace. Waits until its file is complete.
  bool Stop(std::string_view vhost, std::string_view name);

  struct Running {
    TraceSettings settings;
    std::string queue;
  };
  std::vector<Running> List() const;
  TraceFolder folder() const;

 private:
  struct Trace {
    ~Trace();  // Ends the trace, and waits until its file is complete.
    Running running;
    std::unique_ptr<broker::LocalClient> client;
    std::unique_ptr<TraceFolder::Writer> file;
    std::atomic<bool> stops = false;
    std::atomic<bool> has_ended = false;
    std::thread thread;
  };
  void Write(Trace* trace) const;
  absl::Status WriteUntilStopped(Trace* trace) const;
  // Writes the next message. Returns true if there is none at the moment.
  absl::StatusOr<bool> WriteNext(Trace* trace) const;
  std::string Record(const TraceSettings& settings,
                     const broker::LocalClient::Received& message) const;

  const Platform platform_;
  mutable absl::Mutex mutex_;
  std::vector<std::unique_ptr<Trace>> traces_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::operations
