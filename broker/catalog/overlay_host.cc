#include "broker/catalog/overlay_host.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "cluster/partitions/healing.h"
#include "replication/protocol/message.h"

namespace warren::broker {

using cluster::Change;
using replication::Reply;

namespace {

constexpr absl::Duration kCountTimeout = absl::Seconds(5);
constexpr size_t kFatesLogged = 100;

uint64_t MessagesIn(const queue::Counts& counts) {
  return counts.ready + counts.leased + counts.delayed + counts.retrying + counts.dead_letters;
}

}  // namespace

OverlayHost::OverlayHost(OverlayDisk disk, cluster::NodeId self, base::Logger logger)
    : logger_(std::move(logger)), self_(self), own_(self), file_(std::move(disk)) {
  absl::StatusOr<cluster::OwnDefinitions> found = file_.Load();
  if (found.ok()) {
    own_.Restore(*std::move(found));
  } else {
    logger_.Error("partition.definitions_damaged", {{"why", found.status().ToString()}});
  }
  Publish();
}

std::vector<Change> OverlayHost::ShowAll(const cluster::Catalog& cluster,
                                         std::span<const Change> changes) {
  std::vector<Change> shown = own_.Show(changes);
  own_.Describe(cluster, &shown);
  return shown;
}

void OverlayHost::Define(const cluster::Command& command, DoneFn done) {
  std::vector<Change> changes;
  cluster::Outcome outcome = own_.Define(command, platform_.cluster(), &changes);
  if (changes.empty() && !is_saving_) {
    done(std::move(outcome));
    return;
  }
  Save([this, changes = std::move(changes), outcome = std::move(outcome),
        done = std::move(done)](const absl::Status& saved) mutable {
    if (!changes.empty()) platform_.notify(changes);
    if (!saved.ok() && !outcome.error) {
      outcome.error = amqp::Refuse(
          amqp::ReplyCode::kResourceError,
          absl::StrCat("the definition could not be saved on this node: ", saved.message()));
    }
    done(std::move(outcome));
  });
}

// ---- The disk -----------------------------------------------------------------------------------

void OverlayHost::Save(ThenFn then) {
  waiting_.push_back(std::move(then));
  if (!is_saving_) SaveNow();
}

void OverlayHost::SaveNow() {
  is_saving_ = true;
  file_.Save(
      own_.Contents(), [this, told = std::exchange(waiting_, {})](absl::Status saved) mutable {
        platform_.node->Post(platform_.shard->shard(),
                             [this, told = std::move(told), saved = std::move(saved)](
                                 replication::Shard&) mutable { OnSaved(std::move(told), saved); });
      });
}

void OverlayHost::OnSaved(std::vector<ThenFn> told, const absl::Status& saved) {
  if (saved.ok()) {
    Publish();
  } else {
    logger_.Error("partition.definition_not_saved", {{"why", saved.ToString()}});
  }
  for (ThenFn& then : told) then(saved);
  is_saving_ = false;
  if (!waiting_.empty()) SaveNow();
}

void OverlayHost::Publish() {
  const absl::MutexLock lock(&mutex_);
  status_ = {.size = own_.size(), .seal = own_.seal()};
}

// ---- Merging after a partition ----------------------------------------------------------------

void OverlayHost::Execute(const cluster::Order& order) {
  if (const auto* const propose = std::get_if<cluster::Propose>(&order)) {
    platform_.propose(propose->entry);
  } else if (const auto* const hand_over = std::get_if<cluster::HandOver>(&order)) {
    own_.SetSeal(cluster::Seal{.round = hand_over->round, .is_loser = hand_over->is_loser});
    Save([this, round = hand_over->round](const absl::Status& saved) {
      if (saved.ok()) HandOver(round);
    });
  } else if (const auto* const settle = std::get_if<cluster::Settle>(&order)) {
    Settle(settle->round);
  } else if (const auto* const unseal = std::get_if<cluster::Unseal>(&order)) {
    if (!own_.seal() || own_.seal()->round != unseal->round) return;
    own_.SetSeal(std::nullopt);
    Save([](const absl::Status&) {});
  }
}

// Sends the local definitions with the number of messages in each queue. If a queue does not
// answer, it counts as not empty, so that it is not discarded.
void OverlayHost::HandOver(cluster::HealingRound round) {
  struct Counting {
    cluster::HandOverOverlay entry;
    size_t left = 1;
  };
  const auto counting = std::make_shared<Counting>();
  counting->entry = {.round = round, .node = self_, .overlay = own_.Contents().overlay};
  const auto counted = [this, counting] {
    if (--counting->left == 0) platform_.propose(counting->entry);
  };
  for (size_t i = 0; i < counting->entry.overlay.queues.size(); ++i) {
    ++counting->left;
    const cluster::DeclareQueue& declare = counting->entry.overlay.queues[i].declare;
    platform_.shard->Ask(declare.group, declare.members, replication::GetStats{}, kCountTimeout,
                         [counting, counted, i](const Reply& reply) {
                           const auto* stats = std::get_if<replication::QueueStats>(&reply.answer);
                           counting->entry.overlay.queues[i].messages =
                               stats == nullptr ? 1 : MessagesIn(stats->counts);
                           counted();
                         });
  }
  counted();
}

void OverlayHost::Settle(cluster::HealingRound round) {
  LogFates(round);
  std::vector<Change> changes;
  own_.Settle(platform_.cluster(), &changes);
  if (!changes.empty()) platform_.notify(changes);
  Save([](const absl::Status&) {});
}

void OverlayHost::LogFates(cluster::HealingRound round) {
  size_t logged = 0;
  for (const cluster::HealingRecord& record : platform_.healing().history()) {
    if (record.round != round) continue;
    for (const cluster::AdoptionResult& fate : record.fates) {
      if (fate.home != self_ || ++logged > kFatesLogged) continue;
      logger_.Warning("partition.object_merged",
                      {{"kind", cluster::ObjectKindName(fate.kind)},
                       {"vhost", fate.vhost},
                       {"name", fate.name},
                       {"fate", cluster::AdoptionOutcomeName(fate.fate)},
                       {"new_name", fate.new_name},
                       {"messages", fate.messages},
                       {"why", cluster::AdoptionReasonText(fate.reason)}});
    }
  }
}

}  // namespace warren::broker
