// Host: a simulated node with its disk. It drives the decisions as server::NewNode and
// server::SeedWatch do.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/seed_runs/time.h"
#include "cluster/formation/cluster_finder.h"
#include "cluster/formation/split_detector.h"

namespace warren::formation_sim {

class World;

class Host {
 public:
  Host(World* world, size_t number);

  void Start();
  void Kill();
  void Wipe();  // Also kills the node.
  void CreateWithoutMissing();

  size_t number() const { return number_; }
  const std::string& name() const { return self_.name; }  // Also its address.
  raft::NodeId id() const { return self_.node; }
  const std::string& cluster() const { return cluster_; }  // On its disk; empty for none.
  bool is_running() const { return is_running_; }
  bool has_started() const { return has_started_; }  // It has reached a majority since Start().
  uint64_t process() const { return process_; }      // Changes with each Start() and Kill().
  bool IsSplitOff() const { return detector_ && !detector_->FindSplit().empty(); }
  bool SaysRemoved() const { return detector_ && !detector_->FindRemover().empty(); }
  std::string Describe() const;

 private:
  // Runs `action` after the delay, unless the process has ended.
  void Later(seed_runs::Duration delay, std::function<void()> action);
  void Tick();
  void Find();
  void Join(const cluster::SeedCall& call);
  void Store();
  void BeginMember();
  void Watch();
  void Ask(const cluster::SeedCall& call, std::optional<cluster::NodeReport> own);
  cluster::NodeReport Answer(const std::optional<cluster::NodeReport>& from);
  cluster::NodeReport MemberReport() const;

  World& world_;
  const size_t number_;
  cluster::ReportedMember self_;
  std::string cluster_;
  std::vector<cluster::ReportedMember> members_;  // On its disk.

  uint64_t process_ = 0;
  bool is_running_ = false;
  bool has_started_ = false;
  bool is_storing_ = false;
  std::string admitted_to_;
  std::optional<cluster::ClusterFinder> finder_;
  std::optional<cluster::SplitDetector> detector_;
};

}  // namespace warren::formation_sim
