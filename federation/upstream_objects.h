// The objects that exchange links declare upstream: their names, and their removal.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/synchronization/mutex.h"

#include "broker/topology/topology.h"
#include "federation/former_names.h"
#include "federation/link_channels.h"
#include "federation/link_data.h"
#include "federation/path_header.h"
#include "links/link_logic.h"

namespace warren::federation {

// "federation: EXCHANGE -> CLUSTER", with ":VHOST:NAME" of the local exchange at the end if the
// vhosts differ, or ":NAME" if only the names differ.
std::string UpstreamQueueName(const Origin& origin, const FederationLink& link);
// Returns whether a link of another vhost could have the same name, since VHOST and NAME can
// contain colons. The result depends only on names of vhosts, so that no tenant can stop another's
// link.
bool MayShareUpstreamQueue(const broker::Topology& topology, const FederationLink& link);
// `suffix`: 'A' or 'B'.
std::string UpstreamExchangeName(const std::string& queue, char suffix);

// The links that are defined now. The name of an upstream is not part of the name of its queue,
// so links to two upstreams share a queue if both lead to the same cluster. Thread safety: any.
class CurrentLinks {
 public:
  using Links = std::vector<std::shared_ptr<const FederationLink>>;
  void Set(std::shared_ptr<const broker::Topology> topology, Links links,
           std::set<FormerNames::Key> retired);
  // Returns the links that differ from `link` only in their upstreams.
  Links NamesakesOf(const FederationLink& link) const;
  // Returns the federation name that `link` has now; empty if it is no longer defined.
  std::string PresentNameOf(const FederationLink& link) const;
  // Returns whether some node has retired the queue that a link had under a former name.
  bool IsRetired(const FormerNames::Key& key) const;
  // Returns whether a link of another vhost may run, and would have the same queue at `origin`
  // under any one name of the cluster.
  bool HasRival(const Origin& origin, const FederationLink& link) const;

 private:
  mutable absl::Mutex mutex_;
  std::shared_ptr<const broker::Topology> topology_ ABSL_GUARDED_BY(mutex_);
  Links links_ ABSL_GUARDED_BY(mutex_);
  std::set<FormerNames::Key> retired_ ABSL_GUARDED_BY(mutex_);
};

// Deletes what an exchange link has declared upstream, after the link's definition was deleted.
// Leaves them to a link that uses them too. Needs no connection to this cluster.
class UpstreamRemoval final : public links::LinkLogic {
 public:
  // `current` may be null.
  explicit UpstreamRemoval(std::shared_ptr<const FederationLink> link,
                           std::shared_ptr<const CurrentLinks> current = nullptr)
      : link_(std::move(link)), current_(std::move(current)) {}
  void Begin(links::LinkRun* run) override;
  void OnWake() override;

 private:
  void Leave();
  void Delete();

  const std::shared_ptr<const FederationLink> link_;
  const std::shared_ptr<const CurrentLinks> current_;
  links::LinkRun* run_ = nullptr;
  std::optional<LinkChannels> channels_;
  std::string queue_;
  int looks_left_ = 0;
};

}  // namespace warren::federation
