#include "chaos/formation/world.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "chaos/seed_runs/draw.h"

namespace warren::formation_sim {

World::World(const FormationSetup& setup, const seed_runs::SeedTrace& trace)
    : setup_(setup),
      timeline_(setup.seed, trace),
      rng_(base::Rng(setup.seed).Fork(1)),
      cuts_(setup.nodes, std::vector<bool>(setup.nodes)) {
  for (size_t number = 0; number < setup.nodes; ++number) hosts_.emplace_back(this, number);
}

Host& World::HostAt(const std::string& address) {
  return hosts_.at(static_cast<size_t>(address.back() - '0'));
}

base::MonotonicTime World::Now() const {
  return base::MonotonicTime(absl::FromChrono(timeline_.simulated()));
}

void World::In(seed_runs::Duration delay, std::function<void()> action) {
  timeline_.In(delay, 0, std::move(action));
}

seed_runs::Duration World::Draw(seed_runs::Duration usual) {
  return seed_runs::DrawAround(rng_, usual * setup_.slowness);
}

void World::Note(const Host& host, std::string_view event) {
  timeline_.Trace([&] { return host.name() + " " + std::string(event) + " " + host.cluster(); });
  tally_.Add(absl::StrReplaceAll(std::string(event), {{" ", "_"}}), 1, "times");
}

// ---- Network and DNS ----------------------------------------------------------------------------

seed_runs::Duration World::DrawTravel(seed_runs::Duration usual) {
  const bool is_late = !is_healed_ && rng_.OneIn(setup_.delays_one_in);
  return Draw(usual) + (is_late ? Draw(seed_runs::Seconds(1)) : seed_runs::Duration(0));
}

void World::Call(const Host& from, const cluster::SeedCall& call, Exchange exchange) {
  const auto done = std::make_shared<std::function<void(const absl::Status&)>>(exchange.done);
  const auto finish = [&from, process = from.process(), done](const absl::Status& result) {
    if (*done && from.process() == process) std::exchange(*done, nullptr)(result);
  };
  In(absl::ToChronoMicroseconds(call.timeout),
     [finish] { finish(absl::DeadlineExceededError("timeout")); });
  if (Loses()) return;
  // DNS, TCP, TLS and the proof of the secret.
  In(DrawTravel(seed_runs::Milliseconds(40)),
     [this, caller = from.number(), &to = HostAt(call.address), finish,
      exchange = std::move(exchange)] {
       if (!IsLinked(caller, to.number()) || !to.is_running()) {
         if (!Loses()) finish(absl::UnavailableError("no connection"));
         return;
       }
       const absl::Status result = exchange.serve(to);
       if (!Loses()) In(DrawTravel(exchange.work), [finish, result] { finish(result); });
     });
}

cluster::Seeds World::LookUpSeeds(size_t host) {
  const SeedSource source = setup_.source;
  cluster::Seeds seeds;
  for (const Host& each : hosts_) {
    const bool is_shown = each.is_running() && (is_healed_ || !rng_.OneIn(4));
    if (source != SeedSource::kDns || is_shown) seeds.addresses.push_back(each.name());
  }
  seeds.is_first = source == SeedSource::kRotatedList || (source != SeedSource::kDns && host == 0);
  seeds.expected = source == SeedSource::kNoHint ? 0 : setup_.nodes;
  return seeds;
}

void World::OnAdmitted(Host& by) {
  if (is_healed_ || !rng_.OneIn(setup_.wipes_admitter_one_in)) return;
  In(seed_runs::Duration(0), [&by] {
    by.Wipe();
    by.Start();
  });
}

void World::Heal() {
  is_healed_ = true;
  for (std::vector<bool>& row : cuts_) std::fill(row.begin(), row.end(), false);
}

void World::CheckSingleCluster(const Host& stored) {
  for (const Host& other : hosts_) {
    if (other.cluster().empty() || other.cluster() == stored.cluster()) continue;
    if (setup_.AllowsSecondCluster()) return tally_.Add("second_cluster", 1, "times");
    return timeline_.Violated("OneCluster",
                              absl::StrCat(stored.name(), " is in ", stored.cluster(), ", but ",
                                           other.name(), " is in ", other.cluster()));
  }
}

}  // namespace warren::formation_sim
