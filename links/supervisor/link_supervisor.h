#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/broker.h"
#include "links/link.h"
#include "links/link_status.h"
#include "links/supervisor/link_access.h"

namespace warren::links {

// Lists the links of a component, for example those that its runtime parameters define. Each
// component implements this interface.
class LinkProvider {
 public:
  virtual ~LinkProvider() = default;
  // Returns all links of the component in the cluster, whichever node runs them. Called after the
  // catalog has changed, at most ten times per second, always on the same thread. May block: links
  // run on another thread. A link that is missing in the list counts as deleted.
  virtual std::vector<LinkSpec> List(const std::shared_ptr<const broker::Topology>& topology) = 0;
  // Called on the same thread after LinkRun::Finish(). Delete the definition of the link, unless it
  // has changed since. Return false to be called again: the link would run again on another node.
  virtual bool OnFinished(const LinkSpec& /*link*/) { return true; }
};

// Runs the links of this node on a separate thread, the links' thread.
//
// Each link runs on one node of the cluster (links/supervisor/placement.h). If a node loses its
// lease (links/supervisor/link_lease.h), is drained or stops serving clients, it stops its links.
// Other nodes start them in about two seconds.
//
// Threads: any.
class LinkSupervisor {
 public:
  struct Platform {  // The pointers must outlive the supervisor.
    broker::Broker* broker = nullptr;
    const base::Clock* clock = nullptr;
    base::Logger log{};
    uint64_t seed = 0;  // For the random choice of the first URI.
    MemoryLimits limits{};
    LinkAccess access{};
    std::function<void()> beat{};  // Called once a second on the links' thread. May be null.
    // Called when the state of a link of this node has changed, or the link was deleted. Must not
    // block. May be null.
    std::function<void(const LinkStatus&, LinkChange)> changed{};
    std::function<void()> prolongs_stop{};  // See Stop(), on whose thread it runs. May be null.
  };
  // `providers` must outlive the supervisor.
  static std::unique_ptr<LinkSupervisor> Start(Platform platform,
                                               std::vector<LinkProvider*> providers);
  // Must be destroyed before the broker.
  virtual ~LinkSupervisor() = default;

  // Stops all links, and waits until their connections are closed, for six seconds at most, or 21
  // if a link lingers. While the backlog of such links shrinks, calls `prolongs_stop` and waits
  // longer. Must be called before the broker is stopped.
  virtual void Stop() = 0;

  // This node runs links only while this is true; initially it is false. Returns without waiting
  // until links have stopped.
  virtual void SetServing(bool serves) = 0;
  // The links of these components that are assigned to this node stop, and are listed as paused.
  virtual void SetDisabledComponents(std::set<std::string> components) = 0;

  // Returns the links that this node runs or will soon start, sorted. First waits, for a second at
  // most, until changed definitions have taken effect: links with an old definition then move no
  // more messages. Like Restart(), returns UNAVAILABLE if the links' thread is stuck.
  virtual absl::StatusOr<std::vector<LinkStatus>> List() = 0;
  // Restarts the link with all its workers. Returns NOT_FOUND if this node runs none of them.
  virtual absl::Status Restart(const LinkId& link) = 0;
};

}  // namespace warren::links
