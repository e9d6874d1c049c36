// The file with the last known members of the cluster.
#pragma once

#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

#include "base/logging/logger.h"
#include "replication/transport/transport.h"

namespace warren::server {

// A restarted node must reach the other nodes before it has a catalog that contains them. It does
// not ask the configured seeds: only new nodes do.
//
// The file `peers` in the data directory has one line per node: id, name, address. An invalid file
// is treated like a missing one.
std::vector<replication::PeerAddress> LoadPeers(const std::string& data_directory);
// Replaces the file atomically and durably, and waits for the disk. Does not write if the file
// already contains these peers, so that a node can start while its disk is full.
absl::Status SavePeers(const std::string& data_directory,
                       const std::vector<replication::PeerAddress>& peers);

// PeersSaver: saves the peers on its own thread, because event loops must not wait for the disk.
//
// Thread safety: any thread.
class PeersSaver {
 public:
  // Logs errors.
  PeersSaver(std::string data_directory, base::Logger log);
  ~PeersSaver();  // Waits until the latest peers are saved.
  PeersSaver(const PeersSaver&) = delete;
  PeersSaver& operator=(const PeersSaver&) = delete;

  // Replaces earlier peers that are not saved yet.
  void Save(std::vector<replication::PeerAddress> peers);

 private:
  void Work();
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return stops_ || next_; }

  const std::string data_directory_;
  const base::Logger log_;
  absl::Mutex mutex_;
  std::optional<std::vector<replication::PeerAddress>> next_ ABSL_GUARDED_BY(mutex_);
  bool stops_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace warren::server
