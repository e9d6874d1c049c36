// World: the hosts of a run, and the network and DNS between them.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "chaos/formation/catalogs.h"
#include "chaos/formation/host.h"
#include "chaos/formation/setup.h"
#include "chaos/seed_runs/seed_program.h"
#include "chaos/seed_runs/timeline.h"

namespace warren::formation_sim {

class World {
 public:
  World(const FormationSetup& setup, const seed_runs::SeedTrace& trace);

  const FormationSetup& setup() const { return setup_; }
  seed_runs::Timeline& timeline() { return timeline_; }
  base::Rng& rng() { return rng_; }
  seed_runs::Tally& tally() { return tally_; }
  Catalogs& catalogs() { return catalogs_; }
  std::deque<Host>& hosts() { return hosts_; }
  Host& host(size_t number) { return hosts_[number]; }
  Host& HostAt(const std::string& address);

  base::MonotonicTime Now() const;
  void In(seed_runs::Duration delay, std::function<void()> action);
  seed_runs::Duration Draw(seed_runs::Duration usual);  // Returns a delay in this slow world.
  raft::NodeId NewId() { return raft::NodeId(++last_id_); }
  void Note(const Host& host, std::string_view event);  // For the trace and the tally.

  // ---- Network and DNS

  struct Exchange {
    seed_runs::Duration work;                       // The usual time that the callee needs.
    std::function<absl::Status(Host&)> serve;       // May also run after a timeout.
    std::function<void(const absl::Status&)> done;  // Once, unless the caller's process has ended.
  };
  void Call(const Host& from, const cluster::SeedCall& call, Exchange exchange);
  cluster::Seeds LookUpSeeds(size_t host);
  bool IsLinked(size_t a, size_t b) const { return !cuts_[a][b]; }
  // While a link is cut, calls over it are refused or lost.
  void SetCut(size_t a, size_t b, bool is_cut) { cuts_[a][b] = cuts_[b][a] = is_cut && a != b; }
  void OnAdmitted(Host& by);  // May strike at this moment.
  void Heal();                // Ends cuts, losses, unusual delays and incomplete DNS answers.

  // Checks that no other disk belongs to another cluster, unless the setup allows that.
  void CheckSingleCluster(const Host& stored);

 private:
  seed_runs::Duration DrawTravel(seed_runs::Duration usual);
  bool Loses() { return !is_healed_ && rng_.OneIn(setup_.loses_one_in); }

  const FormationSetup setup_;
  seed_runs::Timeline timeline_;
  base::Rng rng_;
  seed_runs::Tally tally_;
  Catalogs catalogs_{this};
  std::deque<Host> hosts_;
  std::vector<std::vector<bool>> cuts_;
  bool is_healed_ = false;
  uint64_t last_id_ = 0;
};

}  // namespace warren::formation_sim
