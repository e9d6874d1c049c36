// Course: the procedures that lose data.
#include <string>

#include "broker/standby/site_status.h"
#include "chaos/broker/procedures.h"
#include "chaos/seed_runs/draw.h"
#include "chaos/standby/course.h"
#include "fmt/format.h"

namespace warren::standby_sim {

using broker_sim::Procedure;

// Data is lost at one site at a time, and only while the other site has all messages that were
// promised. So no procedure destroys the last copy of one.
bool Course::Suffer(const Loss& loss) {
  if (!PrepareFor(loss)) return false;
  if (devices_) devices_->Excuse();
  const bool is_of_old_role = loss.procedure == Procedure::kRestoreOldRole;
  const bool will_change_role = is_of_old_role && loss.switchovers % 2 == 1;
  const Side side = loss.is_at_standby != will_change_role ? standby() : active();
  const bool ends_set_aside = !salvage_.FindSetAside(side).empty() || rng_.OneIn(2);
  if (ends_set_aside && !loss.is_early && !EndSetAside()) return false;
  const uint64_t id = record(side).id;
  World& world = sites_.world(side);
  if (!RunProcedure(loss, side, loss.procedure)) return false;
  if (loss.next && side == active()) {
    RestoreLink();
    timeline_.Run(seed_runs::DrawBetween(rng_, Duration(0), Seconds(2)));
    sites_.wan().SetSevered(loss.link != Loss::Link::kWorks);
    if (!RunProcedure(loss, side, *loss.next)) return false;
  }
  if (loss.deletes_depot && side == active() && !DeleteADepot()) return false;
  const bool is_new = !world.admits_users();
  if (loss.is_at_standby && loss.link == Loss::Link::kFailover && !is_new) {
    sites_.book().OnUnrepairedStandby();
    MustFailOver();
  }
  if (is_of_old_role && side == active()) {  // The standby does not follow an earlier epoch.
    RestoreLink();
    timeline_.Run(seed_runs::DrawBetween(rng_, Duration(0), Seconds(8)));
    MustFailOver();
  }
  ResumeFaults();
  RestoreLink();
  if (is_new && !ReplaceStandby(id)) return false;
  if (!TendUntil(timeline_.now() + seed_runs::DrawBetween(rng_, Duration(0), Seconds(3))))
    return false;
  // After a loss at the active site, the next promotion may precede the new copies.
  if (side == active() && rng_.OneIn(2)) return true;
  SuspendFaults();
  const bool follows = AwaitFreshCut();
  world.set_admits_users(true);
  ResumeFaults();
  return follows;
}

bool Course::PrepareFor(const Loss& loss) {
  SuspendFaults();
  if (!loss.is_early && !AwaitFreshCut()) return false;
  if (!Await("SitesAreUpgraded", [this] { return WhyNotUpgraded(); })) return false;
  if (!loss.is_early) return true;
  sites_.RunUntil(timeline_.now() + kTimeout, [this] { return !sites_.depots().Copied().empty(); });
  timeline_.Run(seed_runs::DrawBetween(rng_, Duration(0), Milliseconds(800)));
  sites_.wan().SetSevered(true);
  return sites_.IsClean();
}

// Earlier versions set no copies aside.
std::string Course::WhyNotUpgraded() {
  for (World* const world : sites_.worlds()) {
    BrokerProcess* const process = MostCurrentIn(*world);
    if (process == nullptr || !SiteHostOf(*process).context().HasHistories())
      return "a site does not use the latest protocol";
  }
  return "";
}

bool Course::RunProcedure(const Loss& loss, Side side, Procedure procedure) {
  World& world = sites_.world(side);
  if (world.nodes().size() == 1) procedure = broker_sim::ForSingleNode(procedure);
  const bool fails_over = !loss.is_at_standby && (procedure == Procedure::kNewCluster ||
                                                  loss.link == Loss::Link::kFailover);
  if (!fails_over) sites_.world(OtherSide(side)).ResumeFaults();
  sites_.wan().SetCalm(false);
  broker_sim::Procedures procedures(
      &world, &rng_,
      {.on_loss = [&] { OnLoss(loss, side, fails_over); },
       .promote = [&] { return SwitchOverCalmly(loss.switchovers); }});
  if (!procedures.Run(procedure)) return false;
  tally_.Add(fmt::format("procedure.{}", NameOf(procedure)), 1, "times");
  sites_.watch().AfterLoss(side);
  // The last cut may be of the lost nodes, which have served meanwhile. It promises their messages,
  // and not those of the nodes that have replaced them.
  if (procedure == Procedure::kLostNodesReturn && side == active()) {
    sites_.depots().SuspendUntil(timeline_.now() +
                                 Seconds(absl::ToInt64Seconds(broker::kFollowingLagMax)));
  }
  return true;
}

void Course::OnLoss(const Loss& loss, Side side, bool fails_over) {
  sites_.depots().PassingCut();
  if (fails_over) {
    MustFailOver();
  } else if (loss.link != Loss::Link::kWorks) {
    sites_.wan().SetSevered(true);
    timeline_.Run(seed_runs::DrawBetween(rng_, Duration(0), Seconds(1)));
  }
  if (!loss.is_at_standby) {
    sites_.deposits().OnLoss(side, sites_.depots().last_passing_cut(),
                             loss.is_early ? sites_.depots().Copied() : Deposits());
  }
  if (loss.procedure == Procedure::kRestoreOldRole) sites_.book().OnOldRole();
  if (sites_.backup() != nullptr) sites_.backup()->OnLoss();
  sites_.book().OnLoss(side);
  sites_.watch().OnLoss(side);
}

bool Course::SwitchOverCalmly(int times) {
  SuspendFaults();
  for (; times > 0; --times) {
    if (!AwaitFreshCut()) return false;
    timeline_.Trace([] { return "-- switchover --"; });
    const auto request = [](const cluster::Site& site) {
      return broker::RequestSwitchover(site, absl::Seconds(30));
    };
    const Side side = standby();
    const bool has_switched = Await("SwitchoverSucceeds", [&]() -> std::string {
      if (side == active()) return "";
      sites_.Order(side, request);
      return "the roles have not changed. " + record(side).switchover_failure;
    });
    if (!has_switched) return false;
  }
  return AwaitFreshCut() && EndSetAside();
}

// The operator gives up the messages that the depot has, but not those that it has lost.
bool Course::DeleteADepot() {
  World& world = sites_.world(active());
  world.SuspendFaults();
  const std::string name = seed_runs::DrawOneOf(rng_, setup_.depots).name();
  cluster::Shared<cluster::Queue> depot;
  const DepositId first = sites_.deposits().next();
  timeline_.Run(Milliseconds(500));  // Until all earlier deposits have arrived.
  const bool is_deleted = Await("ProceduresSucceed", [&]() -> std::string {
    BrokerProcess* const process = MostCurrentIn(world);
    if (process == nullptr) return "a node does not serve";
    const auto* const found = world.CatalogOf(process->node()).FindQueue("/", name);
    if (depot != nullptr && (found == nullptr || (*found)->group != depot->group)) return "";
    const auto had = found == nullptr ? std::nullopt : DepositsIn(world, (*found)->group, {});
    if (!had) return name + " has no leader";
    for (const DepositId id : *had) sites_.deposits().Release(id);
    depot = *found;
    process->Submit(cluster::DeleteQueue{depot->vhost, depot->name, depot->group}, nullptr);
    return name + " is not deleted";
  });
  timeline_.Trace([&] { return fmt::format("-- {} is deleted --", name); });
  timeline_.Run(Milliseconds(500));  // Until all nodes know it.
  sites_.deposits().OnDeletion(first);
  tally_.Add("depots_deleted", 1, "times");
  return is_deleted;
}

void Course::MustFailOver() {
  if (!FailOver(timeline_.now() + kTimeout) && sites_.IsClean())
    timeline_.Violated("PromotionSucceeds", "the standby has not become active");
}

// Pairs a new cluster in place of the one with this id.
bool Course::ReplaceStandby(uint64_t id) {
  SuspendFaults();
  const bool is_paired = Await("SitesArePaired", [&]() -> std::string {
    if (record(standby()).id == id) return "the new cluster does not serve";
    // A late greeting of the lost cluster may arrive after the command, which is then repeated.
    if (record(active()).peer_id == id) return Pair(active());
    const bool have_met = record(active()).peer_id != 0;
    return PairIfAlone(standby()) + (have_met ? "" : "the sites have not met");
  });
  ResumeFaults();
  return is_paired;
}

// Requires: AwaitFreshCut().
bool Course::EndSetAside() {
  if (salvage_.FindSetAside(0).empty() && salvage_.FindSetAside(1).empty()) return true;
  const auto fate = setup_.discards ? Salvage::Fate::kDiscarded : Salvage::Fate::kReturned;
  // Returned messages are new to the active site, although their confirms are old.
  sites_.depots().SuspendUntil(Time::max());
  const bool has_ended =
      Await("CopiesCanBeReturned", [&] { return salvage_.EndSetAside(fate); }) && AwaitFreshCut();
  sites_.depots().SuspendUntil(timeline_.now());
  return has_ended;
}

}  // namespace warren::standby_sim
