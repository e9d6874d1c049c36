// CatalogGroup: a model of the catalog's Raft group. Its log grows only with a majority, under one
// leader at a time.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "chaos/partitions/replica.h"
#include "chaos/partitions/setup.h"

namespace warren::partition_sim {

struct World;

// A model instead of Raft, which chaos/sim tests. It has Raft's guarantees: committed entries are
// permanent and have one order. Everything that Raft does not guarantee happens: proposals are
// lost, delayed or repeated. The leader is a node that reaches a majority.
class CatalogGroup {
 public:
  explicit CatalogGroup(World& world);

  void Start();
  void Propose(size_t from, decltype(LogEntry::what) what);

  const std::vector<LogEntry>& log() const { return log_; }
  const Replica& truth() const { return truth_; }  // The state after all committed entries.
  std::optional<size_t> leader() const { return leader_; }
  // Asks the leader for the number of committed entries, repeatedly until it answers.
  void Ask(size_t from, std::function<void(size_t entries)> answer);

 private:
  bool CanLead(size_t node) const;
  bool IsDeposed(size_t leader) const;
  void Tick();
  void Elect();
  void Receive(size_t leader, const decltype(LogEntry::what)& what);
  void Commit(const decltype(LogEntry::what)& what);

  World& world_;
  base::Rng rng_;
  std::optional<size_t> leader_;
  std::vector<LogEntry> log_;
  std::vector<decltype(LogEntry::what)> stragglers_;
  std::vector<decltype(LogEntry::what)> hand_overs_;  // Of all rounds; some are repeated later.
  Replica truth_;
};

}  // namespace warren::partition_sim
