// CatalogMachine: the catalog as a replicated state machine.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/containers/ring.h"
#include "base/logging/logger.h"
#include "broker/catalog/apply_progress.h"
#include "broker/catalog/catalog_call.h"
#include "broker/catalog/link_roster.h"
#include "broker/ports/planted_bug.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/records/change.h"
#include "cluster/partitions/healing.h"
#include "replication/protocol/state_machine.h"

namespace warren::broker {

// Receives changes of the catalog. Called on the catalog's shard of every member.
class CatalogListener {
 public:
  virtual ~CatalogListener() = default;
  // The catalog was replaced; `changes` contain everything.
  virtual void OnRestored(std::span<const cluster::Change> changes) = 0;
  // All changes of this pass.
  virtual void OnChanged(std::span<const cluster::Change> changes) = 0;
  // All entries up to `index` have been applied and reported.
  virtual void OnApplied(raft::Index index) { static_cast<void>(index); }
  // The end of a pass in which the group has changed, possibly only its members.
  virtual void OnPass() {}
  // true: this member has become the leader and has applied all previously committed entries.
  // false: it is no longer the leader.
  virtual void OnLeads(bool leads) { static_cast<void>(leads); }
};

// On the leader, proposes the commands that arrive from all nodes, as one batch per pass. The
// sender gets its answer when all reachable nodes have applied the command, or after a second.
//
// Thread safety: owned by the group's shard.
class CatalogMachine final : public replication::StateMachine {
 public:
  // All arguments must outlive it.
  CatalogMachine(replication::GroupHandle* group, CatalogListener* listener, base::Logger logger,
                 PlantedBug planted_bug = PlantedBug::kNone);
  ~CatalogMachine() override;

  // Returns the initial state of a new catalog's group (GroupSpec::state).
  static std::string InitialState();

  void SetTimeoutFactor(uint32_t factor) { roster_.SetTimeoutFactor(factor); }
  bool leads() const { return leads_; }
  // The last applied entry that was reported to the listener.
  raft::Index told() const { return told_; }
  raft::Index applied() const { return applied_; }
  const cluster::Catalog& catalog() const { return *catalog_; }
  // The state of merges after partitions, stored in the same log.
  const cluster::Healing& healing() const { return healing_; }
  uint64_t healing_version() const { return healing_version_; }  // Increases with each change.
  std::optional<cluster::Outcome> Confirm(const cluster::Command& command) const {
    return catalog_->Confirm(command);
  }

  void Apply(const raft::Entry& entry) override;
  replication::Reply LastResult() const override;
  bool DelaysResult(replication::NodeId to, replication::ShardNo shard,
                    const replication::Reply& result) override;
  Image TakeImage() override;
  bool IsLive(raft::Index) const override { return false; }
  absl::Status Restore(std::string_view state) override;
  uint64_t Digest() const override;
  void StartLeading(raft::Term term) override;
  void StopLeading(replication::NodeId leader) override;
  void OnMessage(replication::NodeId from, replication::NodeId leader,
                 replication::SessionMessage message) override;
  void OnRead(uint64_t, absl::StatusOr<std::vector<raft::Entry>>) override {}
  void OnNode(replication::NodeId node, replication::NodeNews news,
              replication::Incarnation incarnation) override;
  std::optional<raft::LogTime> NextDeadline() const override;
  void OnDeadline() override { retry_at_.reset(); }
  void Flush() override;

 private:
  struct Asker {
    replication::NodeId node;
    replication::ShardNo shard = 0;
    replication::RequestId request;
  };
  struct Asked {
    replication::SealedPayload payload;
    Asker asker;
  };
  struct UnderWay {
    raft::EntryId id;
    Asker asker;
  };
  struct Answered {  // Kept until the other nodes have applied the entry.
    Asker asker;
    CatalogReply reply;
    raft::LogTime until;
  };
  static std::string StateAt(raft::Index applied, const cluster::State& state,
                             const cluster::Healing& healing);
  cluster::Outcome ApplyCommand(const raft::Entry& entry);
  cluster::Outcome ApplyHealing(const raft::Entry& entry);
  cluster::Outcome NotUnderstood(const raft::Entry& entry, const absl::Status& why);
  void TakeSteps(std::vector<cluster::Step> steps);
  void Propose();
  void AnswerWithRoster(const Asker& asker);
  void Answer(const Asker& asker, absl::StatusCode code, std::string_view text,
              replication::Answer answer = {});
  void NotifyFollowers();
  void SendAnswers();
  void AnswerTooEarly(const Asked& asked);

  replication::GroupHandle* const group_;
  CatalogListener* const listener_;
  base::Logger logger_;
  const PlantedBug planted_bug_;
  std::unique_ptr<cluster::Catalog> catalog_;
  cluster::Healing healing_;
  uint64_t healing_version_ = 0;
  raft::Index applied_;
  CatalogReply last_reply_;  // For the last applied entry.
  raft::Index told_;
  bool leads_ = false;
  bool leads_told_ = false;
  bool restored_untold_ = false;

  std::vector<Asked> asked_;  // Proposed at the end of this pass.
  base::Ring<UnderWay> under_way_;
  std::deque<Answered> answers_;  // Ordered by `until`.
  ApplyProgress spread_;
  LinkRoster roster_;
  std::vector<cluster::Change> changes_;  // Changes in this pass.
  std::optional<raft::LogTime> retry_at_;
};

}  // namespace warren::broker
