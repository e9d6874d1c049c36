#include "chaos/standby/salvage.h"

#include <algorithm>

#include "absl/strings/match.h"

#include "fmt/format.h"

namespace warren::standby_sim {

std::shared_ptr<Salvage::Command> Salvage::Start(Side side, Task task) {
  const std::shared_ptr<BrokerProcess> process = sites_.world(side).AnyReady(sites_.rng());
  auto command = std::make_shared<Command>(Command{.process = process});
  if (process == nullptr) return command;
  process->Post(process->core().catalog().shard(),
                [own = process.get(), command, task = std::move(task)](
                    replication::Shard&) mutable { task(SiteHostOf(*own), command); });
  return command;
}

// ---- Rejoin

// After a switchover, the site must become the standby by itself.
void Salvage::RejoinIfReplaced() {
  const Side side = sites_.standby();
  const cluster::Site& site = sites_.record(side);
  if (!sites_.book().has_failed_over() || site.role != cluster::SiteRole::kReplaced) return;
  const std::optional<broker::RejoinPlan>& plan = planning_->plan;
  if (plan && plan->epoch == site.epoch && saved_epoch_ != site.epoch && Save(*plan))
    saved_epoch_ = site.epoch;
  if (saved_epoch_ == site.epoch) {
    return sites_.Order(
        side, [this](const cluster::Site& now) { return broker::Rejoin(now, sites_.NewId()); });
  }
  if (planning_->IsRunning()) return;
  planning_ = Start(side, [](broker::SiteHost& host, const std::shared_ptr<Command>& command) {
    host.rejoin().Plan([command](absl::StatusOr<broker::RejoinPlan> planned) {
      command->is_answered = true;
      if (planned.ok()) command->plan = *std::move(planned);
    });
  });
}

// Returns false while a backup would wait for a node or a queue.
bool Salvage::Save(const broker::RejoinPlan& plan) {
  World& world = sites_.world(sites_.standby());
  if (MostCurrentIn(world) == nullptr) return false;
  for (const auto& node : world.nodes()) {
    if (world.CatalogOf(*node).site()->role != cluster::SiteRole::kReplaced) return false;
  }
  Deposits all;
  for (const broker::RejoinPlan::Queue& queue : plan.queues) {
    if (!queue.record->name.starts_with(kDepotPrefix)) continue;
    std::optional<Deposits> saved = DepositsIn(world, queue.record->group, queue.after);
    if (!saved) return false;
    if (queue.doubt.empty()) CheckLacking(queue, *saved);
    all.merge(*saved);
  }
  sites_.timeline().Trace(
      [&] { return fmt::format("-- rejoin saves {} deposits --", all.size()); });
  for (const DepositId id : all) sites_.deposits().Release(id);
  deposits_saved_ += all.size();
  return true;
}

void Salvage::CheckLacking(const broker::RejoinPlan::Queue& queue, const Deposits& saved) {
  World& world = sites_.world(sites_.active());
  BrokerProcess* const process = MostCurrentIn(world);
  if (process == nullptr) return;
  const auto* const other = world.CatalogOf(process->node()).FindQueue("/", queue.record->name);
  if (other == nullptr || (*other)->copy_of) return;
  for (const DepositId id : DepositsIn(world, (*other)->group, {}).value_or(Deposits())) {
    if (!saved.contains(id)) continue;
    return sites_.timeline().Violated(
        "OnlyLackingMessagesReturn",
        fmt::format("the rejoin saves deposit {} of {} without a warning, but both sites have it",
                    id, queue.record->name));
  }
}

// ---- Copies that were set aside

std::vector<cluster::Shared<cluster::Queue>> Salvage::SetAsideAt(Side side) {
  BrokerProcess* const process = MostCurrentIn(sites_.world(side));
  if (process == nullptr) return {};
  return cluster::SetAsideIn(sites_.world(side).CatalogOf(process->node()));
}

std::string Salvage::FindSetAside(Side side) {
  if (MostCurrentIn(sites_.world(side)) == nullptr) return "a node does not serve";
  const auto copies = SetAsideAt(side);
  if (copies.empty()) return "";
  return fmt::format("site {} has set a copy of {} aside. {}", kSideNames[side],
                     copies.front()->set_aside->name, returning_->status.ToString());
}

std::string Salvage::FindUncompared(Side side) {
  for (const auto& copy : SetAsideAt(side)) {
    if (copy->set_aside->messages) continue;
    return fmt::format("site {} has not compared its old copy of {}", kSideNames[side],
                       copy->set_aside->name);
  }
  return "";
}

std::string Salvage::EndSetAside(Fate fate) {
  const Side side = FindSetAside(0).empty() ? 1 : 0;
  std::string left = FindSetAside(side);
  const auto copies = SetAsideAt(side);
  if (copies.empty() || returning_->IsRunning()) return left;
  const cluster::Queue& copy = *copies.front();
  ended_.emplace(side, copy.group);
  if (fate == Fate::kDiscarded) sites_.deposits().OnDiscard();
  // These queues have no consumers. They may be full, or of another type, so a return can fail.
  if (fate == Fate::kDiscarded || copy.set_aside->name.starts_with("extra-")) {
    MostCurrentIn(sites_.world(side))
        ->Submit(cluster::DeleteQueue{copy.vhost, copy.name, copy.group}, nullptr);
    return left;
  }
  const bool needs_force = absl::StartsWith(returning_->status.message(), "Warren cannot know");
  const broker::ReturnOptions options{.accepts_duplicates = !copy.set_aside->shared || needs_force};
  if (options.accepts_duplicates) sites_.book().AcceptDuplicates();
  const absl::Status last_error = returning_->status;
  returning_ = Start(side, [id = copy.group, options](broker::SiteHost& host,
                                                      const std::shared_ptr<Command>& command) {
    host.set_aside().Return(id, options,
                            [command](const absl::StatusOr<broker::ReturnResult>& result) {
                              command->is_answered = true;
                              command->status = result.status();
                            });
  });
  returning_->status = last_error;
  return left;
}

void Salvage::AddTo(seed_runs::Tally& tally) const {
  tally.Add("deposits.saved_by_rejoin", deposits_saved_, "messages");
  tally.Add("set_aside", ended_.size(), "copies");
}

}  // namespace warren::standby_sim
