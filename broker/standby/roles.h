// How the role of a site changes: by an operator's command, or by what the other site says.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "cluster/catalog/records/site.h"
#include "standby/formats.h"

namespace warren::broker {

// Each function returns the record for the command cluster::PutSite, or FAILED_PRECONDITION or
// INVALID_ARGUMENT with a text for the operator. None of them asks what would be lost.

inline constexpr size_t kSiteSecretBytesMin = 32;

struct Pairing {
  std::string secret{};                       // Empty: keep the current one.
  std::vector<std::string> peer_addresses{};  // At least one, each as host:port.
  std::string kept_user{};                    // Empty: keep the current one.
};
// For a cluster that has never been paired: what its configuration says.
struct FirstRole {
  cluster::SiteRole role = cluster::SiteRole::kAlone;  // Or kActive, or kStandby.
  Pairing pairing{};
  // Not empty: this file shows that the node has belonged to a standby, which has lost its data.
  std::string standby_mark{};
};

// The next two may be repeated, to change the pairing. `random` must be unpredictable, and not 0.
// Makes the cluster the active site. A repetition accepts another cluster as its standby.
absl::StatusOr<cluster::Site> AllowStandby(cluster::Site site, Pairing pairing, uint64_t random);
// Makes the cluster a standby, which deletes all its queues and definitions.
absl::StatusOr<cluster::Site> FollowActiveSite(cluster::Site site, Pairing pairing,
                                               uint64_t random);
// Makes a standby delete its copies, and follow whichever active site knows the secret.
absl::StatusOr<cluster::Site> StartOver(cluster::Site site, uint64_t random);
// Ends the pairing of an active site.
absl::StatusOr<cluster::Site> EndPairing(cluster::Site site);
// Makes a standby forget the active site, which must never learn of the promotion that follows.
absl::StatusOr<cluster::Site> BeginSplit(cluster::Site site, std::string new_secret);
// Returns true from BeginSplit() until the take-over ends the pairing, or the site follows again.
bool IsSplitting(const cluster::Site& site);

// For the standby. It succeeds when the role is kActive; it has failed when the role is kStandby
// and switchover_timeout is 0 again.
absl::StatusOr<cluster::Site> RequestSwitchover(cluster::Site site, absl::Duration timeout);
// For a standby, or a site that was replaced. It is complete when the role is kActive.
absl::StatusOr<cluster::Site> ForcePromotion(cluster::Site site);
// Makes a replaced site the standby, which deletes all its queues. The RejoinPlanner says which of
// their messages the other site has.
absl::StatusOr<cluster::Site> Rejoin(cluster::Site site, uint64_t random);

// Empty if the site serves clients.
std::string WhyNoClients(const cluster::Site& site, const FirstRole& first = {});

standby::Greeting GreetingOf(const cluster::Site& site, uint32_t protocol);
struct Reaction {
  std::optional<cluster::Site> next{};
  std::string refusal{};  // Not empty: the sites must not talk further.
};
Reaction ReactTo(const standby::Greeting& peer, const cluster::Site& site, uint64_t random);

}  // namespace warren::broker
