#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"

#include "links/link_platform.h"
#include "links/supervisor/assignment.h"
#include "links/supervisor/link_runner.h"
#include "links/supervisor/stored_positions.h"

namespace warren::links {

// The links that run on this node. Starts, stops and restarts them as the definitions and the lease
// require, and runs the links that clean up after deleted and changed definitions.
//
// A link starts only after its previous run on this node has stopped, so the new run does not
// receive messages that the old one is about to acknowledge.
//
// Threads: the links' thread. Call StopAll() before destruction.
class LinkSet {
 public:
  LinkSet(LinkPlatform platform, replication::NodeId self);
  LinkSet(const LinkSet&) = delete;
  LinkSet& operator=(const LinkSet&) = delete;

  // `specs`: all links of the cluster and of this node. They take effect with the next Update().
  void Define(std::vector<LinkSpec> specs, std::string cluster_id,
              const StoredPositions::Catalog& positions = {});
  struct Lease {
    bool may_run = false;                         // This node serves clients and has a majority.
    std::vector<replication::NodeId> nodes{};     // LinkLease::Nodes()
    absl::Duration handover{};                    // LinkLease::Handover()
    std::set<std::string> disabled_components{};  // This node runs none of their links.
  };
  // Call after each change, and every LinkLease::kRenewInterval unless IsIdle().
  void Update(const Lease& lease);
  bool IsIdle() const { return specs_.empty() && cleanups_.empty() && positions_.IsIdle(); }
  bool NeedsLease() const { return may_run_ && !shared_.empty(); }
  // Calls `stopped` when all connections are closed. No link starts afterwards.
  void StopAll(base::Callback<void()> stopped);
  std::vector<LinkStatus> ListLingering() const;
  void AbandonLingering();

  // See LinkSupervisor.
  std::vector<LinkStatus> List() const;
  absl::Status Restart(const LinkId& link);
  std::vector<LinkId> Started() const;

 private:
  struct Cleanup {
    LinkSpec spec;  // Its `source_objects` are those of the old definition.
    // For a retirement, which starts when this node runs the changed link.
    std::optional<base::MonotonicTime> awaits_link_until{};
    std::shared_ptr<LinkRunner> runner{};  // Null until it starts.
  };

  struct Legacy {  // Of a link that has stopped with a failure or with copies.
    Endpoint source;
    LinkMemory memory;
  };

  const LinkSpec* Find(const LinkId& link) const;
  std::string IdentityOf(const LinkSpec& spec) const;
  bool MayRun(const LinkSpec& spec) const;
  void StopOutdated();
  void StartMissing();
  void UpdateCleanups();
  std::shared_ptr<LinkRunner> Start(const LinkPlatform* platform, LinkSpec spec,
                                    LinkMemory memory = {});
  void Stop(const std::shared_ptr<LinkRunner>& runner);
  void Keep(LinkId link, Legacy legacy);
  void ReviewLegacies();
  void WritePositions();
  uint64_t CountLeftCopies(const LinkId& link) const;
  void AddStuckRetirements(LinkStatus* status) const;

  const LinkPlatform platform_;
  LinkPlatform cleanup_platform_;
  const replication::NodeId self_;
  Assignment assignment_;
  StoredPositions positions_;
  std::vector<LinkSpec> specs_;  // Sorted.
  std::vector<LinkId> shared_;   // The links that are distributed over the nodes.
  std::string cluster_id_;
  bool has_news_ = false;
  bool may_run_ = false;
  std::set<std::string> disabled_components_;
  bool is_stopped_ = false;

  std::map<LinkId, std::shared_ptr<LinkRunner>> runners_;
  std::list<Cleanup> cleanups_;
  std::multimap<LinkId, std::shared_ptr<LinkRunner>> stopping_;
  std::map<LinkId, Legacy> legacies_;  // Until the link starts on this node again.
  bool has_peers_ = false;             // Other nodes may run links, according to the last lease.
  uint64_t started_ = 0;
  base::Callback<void()> all_stopped_;
};

}  // namespace warren::links
