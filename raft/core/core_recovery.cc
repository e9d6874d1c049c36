// Recovery steps that only an operator can order, because the protocol cannot verify that they are
// safe.
#include <algorithm>
#include <variant>
#include <vector>

#include "raft/core/core.h"
#include "raft/core/leader.h"
#include "raft/core/member.h"

namespace warren::raft {

StepResult Core::On(const EndAmnesia&) {
  if (!member_->amnesia) return {.outcome = Outcome::kRefused, .first = {}};
  member_->amnesia.reset();
  member_->AddNote(NoteKind::kAmnesiaCured);
  return {};
}

// Removes the lost members with ordinary configuration entries, so that members added later derive
// the same membership, but commits these entries without a majority. This member votes for itself
// in the new term, so it cannot help to elect another leader in that term.
StepResult Core::On(const GoOnAlone& event) {
  const StepResult refused{.outcome = Outcome::kRefused, .first = {}};
  Log& log = member_->log;
  const Index first_unapplied = member_->apply.applied() + 1;
  if (AsLeader() != nullptr || log.HasPendingSnapshot()) return refused;
  Membership members = member_->membership;
  for (Index i = first_unapplied; i <= log.Last().index; i = i + 1) {
    if (log.At(i).type != EntryType::kConfig) continue;
    const auto change = DecodeConfigChange(log.At(i).payload.view());
    if (!change.ok()) return refused;
    const ChangeResult result = Change(members, *change);
    if (const auto* next = std::get_if<Membership>(&result)) members = *next;
  }
  if (!members.Contains(member_->config.id)) return refused;
  member_->amnesia.reset();
  BecomeFollower(member_->term + 1, NodeId());
  member_->vote = member_->config.id;
  const EntryId first{.index = log.Last().index + 1, .term = member_->term};
  for (const ConfigChange& step : ChangesToSoleMember(members, member_->config.id)) {
    log.Append(member_->term, {.id = {},
                               .time = event.clock,
                               .type = EntryType::kConfig,
                               .payload = EncodeConfigChange(step)});
  }
  log.CommitTo(log.Last().index);
  return {.outcome = Outcome::kDone, .first = first};
}

}  // namespace warren::raft
