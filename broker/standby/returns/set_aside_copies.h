// SetAsideCopies: compares the copies that were set aside with their sources, and returns them.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"

#include "broker/ports/lifetime.h"
#include "broker/standby/site_context.h"

namespace warren::broker {

struct ReturnOptions {
  // If it is unknown which messages the active site lacks, return all instead of failing.
  bool accepts_duplicates = false;
  bool is_dry_run = false;  // Only count them.
  // Fail with RESOURCE_EXHAUSTED, before any change, if they exceed one page. Until a copy is
  // deleted, its returned messages need room twice, so large copies must not return together.
  bool only_if_small = false;
};
struct ReturnResult {
  uint64_t messages = 0;
  bool is_exact = false;  // Otherwise the active site may have, or have delivered, some of them.
};

// The FlowFollower sets copies aside. To discard one, delete its record.
//
// Thread safety: the catalog's shard only.
class SetAsideCopies {
 public:
  SetAsideCopies(const SiteContext* context, AskSiteFn ask_active_site);

  // For the catalog's leader. Records which messages the active site lacks, and deletes the copies
  // that have none. A copy with a successor waits until that one is complete: until then, only the
  // old copy has the messages that a failover needs.
  void Tick();

  // On any node. Publishes the messages that the active site lacks, and deletes the copy. After an
  // error, a repetition adds no message twice. NOT_FOUND: there is no such copy.
  // FAILED_PRECONDITION: an operator must act. `done` may be called at once; it is not called after
  // End().
  using ReturnedFn = base::Callback<void(absl::StatusOr<ReturnResult>)>;
  void Return(cluster::GroupId copy, ReturnOptions options, ReturnedFn done);
  void End() { lifetime_.End(); }

 private:
  struct Work;
  using WorkPointer = std::shared_ptr<Work>;
  using AnswerFn = base::Callback<void(standby::CopyAnswer)>;

  bool HasSameSource(const cluster::SetAside& copy) const;
  bool CanCount(const standby::CopyAnswer& copy) const;
  void Call(const WorkPointer& work, const cluster::Queue& copy, const standby::CopyCall& call,
            AnswerFn then);
  void CompareWithTaken(const cluster::Shared<cluster::Queue>& copy);
  void Examine(const WorkPointer& work);
  void Record(const WorkPointer& work);
  void CompareWithSource(const WorkPointer& work);
  void OnVerdicts(const WorkPointer& work, const std::vector<standby::LogVerdict>& verdicts);
  void BeginReturn(const WorkPointer& work);
  void BeginIfSmall(const WorkPointer& work);
  void EndReturn(const WorkPointer& work);
  void ReturnPage(const WorkPointer& work, raft::Index after);
  void OnPage(const WorkPointer& work, standby::SalvagePage page);
  void Submit(const WorkPointer& work, const cluster::Command& command);

  const SiteContext& context_;
  const AskSiteFn ask_active_site_;
  absl::btree_set<cluster::GroupId> examined_;  // At the moment.
  absl::btree_set<cluster::GroupId> compared_with_taken_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
