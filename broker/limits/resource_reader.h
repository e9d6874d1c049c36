// ResourceReader: measures the resources of the node without waiting for a disk that hangs.
#pragma once

#include <functional>
#include <memory>
#include <mutex>

#include "absl/status/statusor.h"

#include "base/threads/blocking_worker.h"
#include "broker/limits/alarms.h"

namespace warren::broker {

// A network file system can block the question for its free space, and the callers are shards.
//
// Thread safety: any thread.
class ResourceReader {
 public:
  using ReadFn = std::function<absl::StatusOr<Resources>()>;
  explicit ResourceReader(ReadFn read);  // Calls `read` once, and waits for it.

  // If the disk does not answer, returns its last free space together with the current memory.
  absl::StatusOr<Resources> Read();

 private:
  struct Shared {
    ReadFn read;
    std::mutex mutex;
    absl::StatusOr<Resources> last;
  };
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  base::BlockingWorker worker_{"resources"};
};

}  // namespace warren::broker
