// ActiveSite: a model of a cluster, with real queue machines.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes_chain.h"
#include "chaos/cuts/run.h"
#include "queue/machine/machine.h"
#include "standby/copied_queue.h"
#include "standby/head_table.h"
#include "standby/sender.h"
#include "standby/source.h"

namespace warren::cut_sim {

using raft::GroupId;
using raft::Index;
using raft::NodeId;

// Each queue has one log of committed entries; Raft itself has other simulators. The model keeps
// its effects on a reader: followers lag, nodes crash, and a leader that is cut off from its
// group does not learn that it was replaced.
class ActiveSite {
 public:
  struct Replica {
    raft::Term term{1};
    bool leads = false;
    bool is_cut_off = false;
    Index applied{1};
    uint64_t changed = 0;  // When, as a number of changes of the site.
    std::unique_ptr<standby::CopiedQueue> machine = std::make_unique<standby::CopiedQueue>();
  };
  struct Queue {
    queue::Machine machine;           // At the end of the log.
    std::vector<raft::Entry> log{};   // From index 2 on. The first state has index 1.
    std::vector<uint64_t> digests{};  // From index 1 on.
    std::map<NodeId, Replica> replicas{};
    NodeId leader{};  // The real one, or none.
    bool is_deleted = false;

    Index last() const { return Index(digests.size()); }
    const raft::Entry& At(Index index) const { return log.at(index.value() - 2); }
    raft::Term TermAt(Index index) const {
      return index == Index(1) ? raft::Term(1) : At(index).id.term;
    }
  };
  // How far a Sender has got with the reports of a node.
  struct Cursor {
    uint64_t start = 0;
    uint64_t change = 0;
  };

  explicit ActiveSite(Run* run);

  GroupId Create(const queue::QueueConfig& config, size_t replicas);
  void Delete(GroupId id) { queues_.at(id).is_deleted = true; }
  bool IsAvailable(GroupId id) const;
  // Requires: IsAvailable().
  queue::Effects Commit(GroupId id, const queue::Command& command,
                        std::span<const base::BytesChain> contents = {});
  void InjectFault();

  // These return nullopt if the node is down.
  std::optional<standby::NodeReport> Report(NodeId node, Cursor* cursor) const;
  std::optional<standby::Piece> Read(const standby::ReadRequest& request);

  std::vector<GroupId> Catalog() const;
  const std::map<GroupId, Queue>& queues() const { return queues_; }

 private:
  struct Node {
    standby::RecentEntries recent;
    bool is_up = true;
    uint64_t start = 1;
  };

  bool TakesPart(const Queue& queue, NodeId node) const;
  void CatchUp(GroupId id, NodeId node, Index to);
  void Elect(GroupId id);
  void Crash(NodeId node);
  void CutOff(GroupId id, NodeId node);
  void Rejoin(GroupId id, NodeId node);

  Run& run_;
  std::map<NodeId, Node> nodes_;
  std::map<GroupId, Queue> queues_;
  uint64_t changes_ = 0;
};

}  // namespace warren::cut_sim
