#include "chaos/cuts/failover.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

#include "standby/take_over.h"

namespace warren::cut_sim {
namespace {

struct Promoted {
  Index applied;
  Index kept;
  std::multiset<queue::Position> messages;  // With the indexes of the active site.
};

class Failover {
 public:
  Failover(Run& run, const ActiveSite& source, const Workers& workers, standby::Cut cut)
      : run_(run), source_(source), workers_(workers), cut_(std::move(cut)) {}

  void Promote(GroupId id, const StandbySite::QueueCopy& original) {
    standby::Copy copy = original.copy;
    standby::CopiedQueue clone;
    WARREN_CHECK(clone.Restore(original.machine->State()).ok());
    const std::vector<raft::Entry> held = copy.TakeOver(cut_.round, &clone);
    Promoted& promoted = queues_[id] = {copy.applied(), copy.kept(), {}};
    queue::Machine machine = *queue::Machine::Restore(clone.State());
    std::map<queue::EntryIndex, Index> moved;
    queue::Effects effects;
    for (const standby::TakeOverStep& step : standby::PlanTakeOver(
             machine, held, queue::SessionId(2), queue::Time(run_.Now().value()), run_.setup.bug)) {
      const queue::EntryIndex index = machine.applied() + 1;
      machine.Apply(index, step.time, step.command, effects);
      moved[index] = step.contents;
    }
    for (queue::MessageView& view : machine.ListMessages(
             {.from = {}, .state = {}, .priority = {}, .messages_max = SIZE_MAX})) {
      const auto found = moved.find(view.position.entry);
      const Index index = found == moved.end() ? Index(view.position.entry.value()) : found->second;
      promoted.messages.insert({queue::EntryIndex(index.value()), view.position.slot});
      const auto entry = original.entries.find(index);
      if (entry == original.entries.end()) return Violated("ContentsAreKept", id, index);
      jobs_.insert(*JobIn(entry->second, view.position.slot));
      if (view.state == queue::MessageState::kLeased || view.failed > 0)
        Violated("DeliveriesDoNotCount", id, index);
    }
    CheckMessages(id, promoted);
  }

  void CheckCut() {
    for (const auto& [id, queue] : source_.queues()) {
      if (queue.is_deleted || IsIncomplete(id)) continue;
      const auto first_lost = std::max(queues_[id].kept + 1, Index(2));
      if (first_lost <= queue.last() && queue.At(first_lost).time < cut_.time)
        Violated("LossIsAfterTheCut", id, first_lost);
    }
    for (size_t number = 0; number < workers_.jobs().size(); ++number) {
      const Workers::Job& job = workers_.jobs()[number];
      if (!job.confirmed || *job.confirmed >= cut_.time || jobs_.contains(number)) continue;
      if (job.done && *job.done <= queues_[workers_.third()].applied) continue;
      if (std::ranges::any_of(job.queues, [this](GroupId id) { return IsIncomplete(id); }))
        continue;
      run_.timeline.Violated("NoWorkIsLost", absl::StrCat("job ", number, " is in no queue"));
    }
  }

 private:
  // A message that the active site has refused may be there or not.
  void CheckMessages(GroupId id, const Promoted& promoted) {
    if (source_.queues().at(id).log.empty()) return;
    const Workers::Messages& book = workers_.MessagesOf(id);
    for (const auto& [position, message] : book) {
      const Index index(position.entry.value());
      const bool is_removed = message.removed && *message.removed <= promoted.applied;
      const size_t expected = index <= promoted.kept && !is_removed ? 1 : 0;
      const size_t found = promoted.messages.count(position);
      if (found < expected && !message.is_refused) Violated("KeptMessagesStay", id, index);
      if (found > expected) Violated("RemovedMessagesStayAway", id, index);
    }
    for (const queue::Position& position : promoted.messages) {
      if (!book.contains(position))
        Violated("NoMessageIsAddedTwice", id, Index(position.entry.value()));
    }
  }

  bool IsIncomplete(GroupId id) const { return std::ranges::count(cut_.incomplete, id) > 0; }

  void Violated(const char* rule, GroupId id, Index index) {
    run_.timeline.Violated(rule, absl::StrCat("queue ", id.value(), ", entry ", index.value()));
  }

  Run& run_;
  const ActiveSite& source_;
  const Workers& workers_;
  const standby::Cut cut_;
  std::map<GroupId, Promoted> queues_;
  std::set<size_t> jobs_;  // In any queue.
};

}  // namespace

void CheckFailover(Run& run, const ActiveSite& source, const Workers& workers,
                   const StandbySite& standby) {
  if (!standby.recorded()) return;
  run.Count("failovers");
  Failover failover(run, source, workers, *standby.recorded());
  for (const auto& [id, copy] : standby.copies()) failover.Promote(id, copy);
  failover.CheckCut();
}

}  // namespace warren::cut_sim
