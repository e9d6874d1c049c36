// SiteLink: a connection between this cluster and another site, or a backup.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "base/bytes_chain.h"
#include "base/identity.h"
#include "cluster/catalog/records/site.h"

namespace warren::broker {

using SiteLinkId = base::Identity<struct SiteLinkIdTag>;

// Carries encoded standby::Messages in order. Its owner passes incoming ones to SiteHost. The
// destructor closes the connection after the last message, and does not wait.
class SiteLink {
 public:
  virtual ~SiteLink() = default;
  virtual void Send(base::BytesChain message) = 0;  // Does not wait. The flow has its own window.
};

// Timers and connections for a SiteHost. The functions are called on the catalog's shard, and call
// nothing back before they return.
struct SitePlatform {
  // Runs the task on the catalog's shard.
  std::function<void(absl::Duration delay, absl::AnyInvocable<void()> task)> after;
  // Failures arrive in SiteHost::OnClosed().
  std::function<std::unique_ptr<SiteLink>(SiteLinkId id, const std::string& address,
                                          const std::string& secret)>
      connect;
  // Called at the start, and when the record's version or SiteHost::why_no_clients() has changed.
  std::function<void(const cluster::Site& site)> changed;
};

}  // namespace warren::broker
