// NewNode: a node without data, until it has joined or created a cluster.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "cluster/formation/cluster_finder.h"
#include "server/cluster/background_calls.h"
#include "server/cluster/formation.h"

namespace warren::server {

// Makes the calls of a cluster::ClusterFinder, which has the rules. Meanwhile it listens on the
// port for other nodes, and answers that this node is empty.
//
// Thread safety: Form() is called once, by the owner; the other functions on any thread.
class NewNode {
 public:
  // Borrows `config`.
  NewNode(const Config* config, FormationPlatform platform);

  // Waits without a timeout, and logs the reason every few seconds. Calls `waits` before it waits
  // for the first time, and returns its error. Also fails if the port is in use, but never because
  // of another node.
  absl::StatusOr<Formation> Form(const std::function<absl::Status()>& waits);

  // See cluster::ClusterFinder.
  absl::Status CreateWithoutMissing();
  std::string WhyWaiting() const;

 private:
  // Returns false if the node still waits.
  bool Step();
  void LookUp();
  void Ask(const cluster::SeedCall& call);
  void Join(const cluster::SeedCall& call);
  absl::Status Wait();
  Formation Conclude();

  const Config& config_;
  const FormationPlatform platform_;
  const join::v1::Node self_;
  BackgroundCalls calls_;
  std::optional<join::v1::JoinReply> admitted_;
  base::MonotonicTime looks_up_at_;
  size_t expected_ = 0;
  mutable std::mutex mutex_;
  cluster::ClusterFinder finder_;  // Guarded by mutex_.
};

}  // namespace warren::server
