// FlowFollower: stores the flow of the active site in the catalog and the copies of a standby.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "broker/ports/lifetime.h"
#include "broker/standby/follower/copy_delay_limit.h"
#include "broker/standby/follower/removal_budget.h"
#include "broker/standby/site_context.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "standby/receiver.h"

namespace warren::broker {

// The host of a standby::Receiver, for one connection. It takes the next generation, so that the
// catalog and the copies refuse earlier followers. After any error, the next connection begins
// where the copies are.
//
// A copy that does not answer is *skipped*: the cuts go on, and name it as incomplete. A copy on a
// node that is low on disk is *full*: it gets only pieces that make it smaller. Both last for the
// connection. While the cuts lack a queue, the other copies keep their consumed messages, within a
// RemovalBudget.
//
// A copy is never overwritten, and deleted only if its source was deleted on purpose. Otherwise it
// is *set aside*, and the next connection fills a new one.
//
//   flow_follower.cc             items, definitions and cuts
//   flow_follower_copies.cc      which copies take part in the connection
//   flow_follower_set_aside.cc   copies whose sources have lost messages
//   flow_follower_own_queues.cc  the queues that the site has had before a switchover
//
// Thread safety: the catalog's shard only.
class FlowFollower {
 public:
  FlowFollower(const SiteContext* context, Conversation active, CopyDelayLimit* delay_limit,
               RemovalBudget* removals);

  void OnMessage(standby::Message message);
  void OnSiteChanged();
  void Tick();
  bool has_recorded() const { return recorded_.has_value(); }
  // Returns why copies cannot follow although the connection works; empty if they can.
  const std::string& problem() const { return problem_; }
  // From then on, only the active site knows whether the switchover takes place.
  bool has_sent_ready() const { return has_sent_ready_; }
  bool has_generation() const { return has_generation_; }

 private:
  using GroupId = replication::GroupId;
  struct Unstored {
    standby::RoundPiece piece;
    uint64_t batch = 0;
  };
  struct Target {
    GroupId group;  // Of the copy. None: it was deleted, so that pieces are dropped.
    bool has_pieces = false;
    bool is_skipped = false;
    bool is_full = false;
    bool is_busy = false;
    base::MonotonicTime called_at{};  // While it is busy.
    bool needs_release = false;
    bool keeps_removals = false;  // As in its last call.
    std::vector<Unstored> waiting{};
    size_t storing = 0;          // The first ones are in the current call.
    standby::Position stored{};  // After the current call.
    uint64_t hosts = 0;          // A hash of the copy's members and their incarnations.
    std::optional<cluster::SetAside::Cause> loss{};  // It gets no more pieces, and is set aside.
  };
  struct Comparison {
    size_t awaited = 0;
    size_t equal = 0;
  };

  const cluster::Queue* FindCopy(const Target& target) const;
  standby::Round released() const { return recorded_ ? recorded_->round : standby::Round(); }

  // flow_follower_copies.cc
  void OpenCopies();
  void Open(GroupId source, Target& target);
  void OnOpened(GroupId source, const absl::StatusOr<standby::CopyAnswer>& answer);
  void Skip(GroupId source, const std::string& why);
  void CountOpened();
  void Watch(GroupId source, Target& target);
  bool HasLostItsNode(const cluster::Queue& copy) const;
  void WatchHosts(bool asks_again);
  cluster::DeclareQueue NewCopyOf(const cluster::Queue& queue, GroupId source) const;
  void AddNewCopy(const cluster::Queue& old, std::vector<cluster::Step>* steps) const;
  std::string WhyFull(const cluster::Queue& copy) const;  // Empty: it has room.
  bool KeepsRemovals(GroupId source, const cluster::Queue& copy) const;
  std::vector<cluster::Step> ReplaceConsumedCopies();
  void BeginIncludedCopies(std::vector<cluster::Step>* steps);

  // flow_follower.cc
  void FollowClock(const standby::Batch& batch);
  void Pump();
  void Take(standby::Item& item, uint64_t batch);
  void FollowDefinitions();
  cluster::RecordCut CutWithoutLacking() const;
  void FindTargets();
  void Store(GroupId source, Target& target);
  void OnStored(GroupId source, GroupId group, const absl::StatusOr<standby::CopyAnswer>& answer);
  void Drop(GroupId source, Target& target);
  void Finish(const Unstored& unstored);
  void FinishItem(uint64_t batch);
  void Record();
  void OnRecorded(const standby::Cut& cut);
  void NoteKept(GroupId source, const standby::CopyAnswer& answer);
  void CountStoredBatches();
  void SendProgress();
  void Fail(const std::string& why);
  void Fail(const cluster::Queue& copy, const absl::Status& why);
  void Compare(const standby::Digests& digests);

  // flow_follower_set_aside.cc
  void TakeSourceState(const standby::SourceState& state);
  void NoteLoss(GroupId source, cluster::SetAside::Cause cause);
  bool FindLosses();
  cluster::PutSetAside SettingAside(const cluster::Queue& copy, GroupId source,
                                    cluster::SetAside::Cause cause) const;
  bool SetCopiesAside();
  void FindPredecessors();
  bool WaitsForRoom(GroupId source) const;
  bool StopsForLowDisk();
  void StopForRoom(GroupId source);
  void SubmitAndReconnect(std::vector<cluster::Step> steps, std::string why);

  // flow_follower_own_queues.cc
  std::vector<cluster::Shared<cluster::Queue>> FindOwnQueues() const;
  void AskForSuccessors();
  void OnSuccessors(const standby::SiteAnswer& answer);
  void KeepQueues(std::vector<cluster::Step> steps);
  bool SetOwnQueuesAside();
  void StopOwnQueues();

  const SiteContext& context_;
  const Conversation active_;
  CopyDelayLimit& delay_limit_;
  RemovalBudget& removals_;
  const standby::Generation generation_;
  bool has_generation_ = false;
  bool awaits_successors_ = false;
  bool has_failed_ = false;

  absl::btree_map<GroupId, Target> targets_;  // By the group of the active site.
  size_t unopened_ = 0;
  base::MonotonicTime last_opened_at_;
  absl::Duration longest_opening_;  // Between two answers.
  standby::Positions opened_;
  std::vector<standby::FullCopy> full_;
  absl::btree_set<GroupId> consumed_;  // See standby::Batch.
  std::string problem_;
  std::optional<standby::Receiver> receiver_;

  std::deque<std::pair<standby::Item, uint64_t>> items_;  // With their batches.
  uint64_t batches_stored_ = 0;
  uint64_t batches_reported_ = 0;
  std::deque<size_t> unfinished_;  // For each later batch, the number of its items.
  base::MonotonicTime batch_at_;
  bool is_idle_ = false;  // The last batch has only shown that the active site is idle.
  uint64_t bytes_behind_ = 0;
  // How far this site's clock is behind the other one, at least. It must not hide a lag.
  uint64_t clock_behind_ = 0;
  // A batch that acknowledges `batches` was sent after `at`.
  struct Probe {
    uint64_t batches = 0;
    base::MonotonicTime at;
  };
  std::optional<Probe> probe_;

  cluster::CopiedDefinitions wanted_;
  bool is_wanted_complete_ = false;
  bool must_define_ = false;
  bool is_defining_ = false;  // Items wait meanwhile.
  std::vector<cluster::Step> last_steps_;

  // The end of the source's catalog. It is recorded only when all lost copies were set aside.
  std::optional<standby::History> source_catalog_;
  std::string catalog_to_record_;
  // Declared in a catalog that has gone backwards. No cut has had them since.
  absl::btree_set<GroupId> doubted_;
  // The copies that were set aside and wait for their successors, by their sources.
  std::map<GroupId, cluster::Shared<cluster::Queue>> predecessors_;

  absl::btree_set<GroupId> lacking_;  // Copies that are skipped, or were deleted before their cut.
  absl::btree_set<GroupId> unkept_;   // See standby::Progress.
  // Queues that were not copied before, until they are complete. Earlier cuts did not wait for
  // them.
  absl::btree_set<GroupId> included_;
  std::optional<standby::Cut> recorded_;
  bool is_recording_ = false;
  bool has_asked_to_switch_ = false;
  bool has_sent_ready_ = false;
  Lifetime lifetime_;
};

}  // namespace warren::broker
