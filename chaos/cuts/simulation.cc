#include "chaos/cuts/simulation.h"

#include <algorithm>
#include <deque>

#include "chaos/cuts/connection.h"
#include "chaos/cuts/failover.h"

namespace warren::cut_sim {
namespace {

class Sites {
 public:
  explicit Sites(Run* run)
      : run_(*run),
        source_(run),
        workers_(run, &source_),
        standby_(run, &source_, [this] { TryFailover(); }) {}

  void RunWithFaults() {
    // A standby often begins with a backlog.
    run_.In(run_.UpTo(Seconds(2)), [this] { ReplaceHost(); });
    run_.Repeat(run_.setup.source_faults, [this] { source_.InjectFault(); });
    run_.Repeat(run_.setup.link_breaks, [this] {
      if (!connections_.empty()) connections_.back().Close();
    });
    run_.Repeat(run_.setup.standby_faults,
                [this] { run_.rng.OneIn(3) ? ReplaceHost() : standby_.StallACopy(); });
    run_.Repeat(Milliseconds(300), [this] { TryFailover(); });
    run_.timeline.Run(run_.setup.length);
  }

  void ExpectEqualSites() {
    run_.has_faults = false;
    workers_.Stop();
    if (!run_.timeline.Run(Seconds(120), [this] { return AreEqual(); }))
      return run_.timeline.Violated("StandbyCatchesUp", "the sites differ after the faults");
    TryFailover();
    const uint64_t pieces = CountPieces();
    run_.timeline.Run(Seconds(2));
    if (CountPieces() != pieces) run_.timeline.Violated("IdleQueuesSendNothing", "");
  }

 private:
  void TryFailover() { CheckFailover(run_, source_, workers_, standby_); }

  // The previous host goes on for a while.
  void ReplaceHost() {
    standby_.StartHost([this](StandbySite::Host* host) {
      KeepConnected(host, nullptr);
      if (StandbySite::Host* const old = std::exchange(host_, host))
        run_.Within(Milliseconds(200), [old] { old->is_alive = false; });
    });
  }

  void KeepConnected(StandbySite::Host* host, Connection* connection) {
    if (!host->is_alive) return connection->Close();
    if (connection == nullptr || !connection->is_open())
      connection = &connections_.emplace_back(&run_, &source_, &standby_, host);
    run_.Within(Milliseconds(100), [this, host, connection] { KeepConnected(host, connection); });
  }

  bool AreEqual() const {
    const std::vector<GroupId> catalog = source_.Catalog();
    return standby_.recorded() && standby_.recorded()->incomplete.empty() &&
           standby_.copies().size() == catalog.size() &&
           std::ranges::all_of(catalog, [this](GroupId id) {
             const auto found = standby_.copies().find(id);
             return found != standby_.copies().end() &&
                    found->second.copy.applied() == source_.queues().at(id).last();
           });
  }

  uint64_t CountPieces() const {
    return run_.tally.Of("entries") + run_.tally.Of("contents") + run_.tally.Of("snapshots");
  }

  Run& run_;
  ActiveSite source_;
  Workers workers_;
  StandbySite standby_;
  StandbySite::Host* host_ = nullptr;
  std::deque<Connection> connections_;
};

}  // namespace

seed_runs::SeedResult Simulate(const CutSetup& setup, const seed_runs::SeedTrace& trace) {
  Run run{.setup = setup, .timeline = {setup.seed, trace}};
  Sites sites(&run);
  sites.RunWithFaults();
  sites.ExpectEqualSites();
  return {.violation = run.timeline.verdict().first(),
          .hash = run.timeline.hash(),
          .simulated = run.timeline.simulated(),
          .tally = run.tally};
}

}  // namespace warren::cut_sim
