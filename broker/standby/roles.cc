#include "broker/standby/roles.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cluster/access/fingerprint.h"

namespace warren::broker {
namespace {

using cluster::Site;
using cluster::SiteRole;

constexpr size_t kPeerAddressesMax = 64;

absl::Status WrongRole(const Site& site, const char* advice) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the role of this cluster is ", std::string(SiteRoleName(site.role)), "; ", advice));
}

Site Successor(Site site) {
  ++site.version;
  return site;
}

absl::Status Pair(Pairing pairing, uint64_t random, Site* site) {
  if (pairing.peer_addresses.empty() || pairing.peer_addresses.size() > kPeerAddressesMax)
    return absl::InvalidArgumentError("name 1 to 64 addresses of the other site's nodes");
  for (const std::string& address : pairing.peer_addresses) {
    const size_t colon = address.rfind(':');
    uint32_t port = 0;
    if (colon == 0 || colon == std::string::npos || address.contains('/') ||
        !absl::SimpleAtoi(address.substr(colon + 1), &port) || port == 0 || port > UINT16_MAX)
      return absl::InvalidArgumentError(absl::StrCat("'", address, "' is not host:port"));
  }
  if (!pairing.secret.empty()) site->secret = std::move(pairing.secret);
  if (site->secret.size() < kSiteSecretBytesMin) {
    return absl::InvalidArgumentError(absl::StrCat("the secret has ", site->secret.size(),
                                                   " bytes; it needs ", kSiteSecretBytesMin));
  }
  site->peer_addresses = std::move(pairing.peer_addresses);
  if (!pairing.kept_user.empty()) site->kept_user = std::move(pairing.kept_user);
  if (site->id == 0) site->id = random;
  return absl::OkStatus();
}

void ChangeRole(SiteRole role, Site* site) {
  site->role = role;
  site->switchover_timeout = 0;
  site->switchover_failure.clear();
  site->runs_alone = false;
  site->handed_over.clear();
  // A site that keeps its queues needs the record of their take-over for a later rejoin.
  if (site->taken_epoch != 0 && (role == SiteRole::kReplaced || role == SiteRole::kActive)) return;
  site->taken_from = site->taken_epoch = 0;
  site->taken.clear();
}

void BecomeStandby(uint64_t random, Site* site) {
  ChangeRole(SiteRole::kStandby, site);
  site->origin = random;
  site->is_planned = false;
}

bool Serves(SiteRole role) {
  return role == SiteRole::kActive || role == SiteRole::kHandingOver ||
         role == SiteRole::kTakingOver;
}

void ReactAsReplaced(const standby::Greeting& peer, uint64_t random, Site* site) {
  if (static_cast<SiteRole>(peer.role) != SiteRole::kActive || peer.epoch < site->epoch) return;
  // After a switchover, the other site has everything.
  if (site->is_planned && peer.is_planned && peer.epoch == site->epoch) {
    auto handed_over = std::move(site->handed_over);
    BecomeStandby(random, site);
    site->is_planned = true;  // It keeps its queues as the copies.
    site->handed_over = std::move(handed_over);
    return;
  }
  site->is_planned = false;
  site->epoch = peer.epoch;
}

std::string WhyStrangers(const standby::Greeting& peer, const Site& site) {
  if (site.role == SiteRole::kAlone || IsSplitting(site))
    return "one of the clusters is no longer paired";
  if (peer.id == site.id) return "an address of the other site leads to the cluster itself";
  if (peer.role > static_cast<uint32_t>(SiteRole::kTakingOver))
    return "one of the sites has an unknown role; upgrade the other one";
  if (site.peer_id != 0 && peer.id != site.peer_id) {
    return site.role == SiteRole::kStandby
               ? "the active site is not the cluster that the standby has copied. Promote the "
                 "standby, or let it start over with `warrenctl standby follow --force`"
               : "the other cluster is not the one that the active site knows. To accept it, "
                 "repeat `warrenctl standby allow` on the active site";
  }
  if (Serves(site.role) && Serves(static_cast<SiteRole>(peer.role)) && peer.epoch == site.epoch)
    return "both sites are active; run `warrenctl standby stop`, and then `follow`, on one of them";
  return "";
}

}  // namespace

absl::StatusOr<Site> AllowStandby(Site site, Pairing pairing, uint64_t random) {
  if (!site.ServesClients()) return WrongRole(site, "run this command on the active site");
  WARREN_RETURN_IF_ERROR(Pair(std::move(pairing), random, &site));
  if (site.secret_before_split == cluster::Fingerprint(site.secret)) {
    return absl::FailedPreconditionError(
        "this cluster was split off from a site with this secret, which could take it for its "
        "successor and stop. Use another secret");
  }
  site.role = SiteRole::kActive;
  site.epoch = std::max<uint64_t>(site.epoch, 1);
  site.peer_id = 0;
  return Successor(std::move(site));
}

absl::StatusOr<Site> FollowActiveSite(Site site, Pairing pairing, uint64_t random) {
  const bool is_new = site.role == SiteRole::kAlone;
  if (!is_new && site.role != SiteRole::kStandby && site.role != SiteRole::kReplaced)
    return WrongRole(site, "end its pairing with `warrenctl standby stop` first");
  WARREN_RETURN_IF_ERROR(Pair(std::move(pairing), random, &site));
  if (site.secret_before_split == cluster::Fingerprint(site.secret)) site.secret_before_split = 0;
  if (is_new) {
    BecomeStandby(random, &site);
    site.epoch = site.peer_id = 0;
  }
  return Successor(std::move(site));
}

absl::StatusOr<Site> StartOver(Site site, uint64_t random) {
  if (site.role != SiteRole::kStandby) return WrongRole(site, "only a standby can start over");
  BecomeStandby(random, &site);
  site.epoch = site.peer_id = 0;
  ++site.generation;  // Ends the current flow.
  return Successor(std::move(site));
}

absl::StatusOr<Site> EndPairing(Site site) {
  const bool has_never_followed = site.role == SiteRole::kStandby && site.generation == 0;
  if (site.role != SiteRole::kActive && !has_never_followed) {
    return WrongRole(site,
                     "end the pairing on the active site. To use this cluster on its own, then run "
                     "`warrenctl standby split` here");
  }
  if (IsSplitting(site)) site.id = 0;
  ChangeRole(SiteRole::kAlone, &site);
  site.secret.clear();
  site.peer_addresses.clear();
  site.peer_id = 0;
  return Successor(std::move(site));
}

absl::StatusOr<Site> BeginSplit(Site site, std::string new_secret) {
  if (site.role != SiteRole::kStandby) return WrongRole(site, "only a standby can be split off");
  if (!IsSplitting(site)) site.secret_before_split = cluster::Fingerprint(site.secret);
  site.secret = std::move(new_secret);
  site.peer_addresses.clear();
  ++site.generation;  // Ends the current flow.
  return Successor(std::move(site));
}

bool IsSplitting(const Site& site) {
  return site.role != SiteRole::kAlone && !site.secret.empty() && site.peer_addresses.empty();
}

absl::StatusOr<Site> RequestSwitchover(Site site, absl::Duration timeout) {
  if (site.role != SiteRole::kStandby) return WrongRole(site, "run this command on the standby");
  if (site.switchover_timeout != 0)
    return absl::FailedPreconditionError("a switchover is under way");
  timeout = std::clamp(timeout, absl::Milliseconds(1), absl::Hours(1));
  site.switchover_timeout = static_cast<queue::Span>(absl::ToInt64Microseconds(timeout));
  site.switchover_failure.clear();
  return Successor(std::move(site));
}

absl::StatusOr<Site> ForcePromotion(Site site) {
  const bool has_copies = site.role == SiteRole::kStandby;
  if (!has_copies && site.role != SiteRole::kReplaced)
    return WrongRole(site, "only a standby, or a site that was replaced, can be promoted");
  ChangeRole(has_copies ? SiteRole::kTakingOver : SiteRole::kActive, &site);
  // A standby that has never met the active site does not know its epoch, which is at least 1.
  site.epoch = std::max<uint64_t>(site.epoch, 1) + 1;
  site.is_planned = false;
  site.runs_alone = true;
  if (has_copies) site.taken_from = site.peer_id;
  site.peer_id = 0;  // The other site may have to be set up again.
  return Successor(std::move(site));
}

absl::StatusOr<Site> Rejoin(Site site, uint64_t random) {
  if (site.role != SiteRole::kReplaced)
    return WrongRole(site, "only a site that was replaced can rejoin");
  BecomeStandby(random, &site);
  return Successor(std::move(site));
}

std::string WhyNoClients(const Site& site, const FirstRole& first) {
  if (site.version == 0 && first.role == SiteRole::kStandby)
    return "the cluster is configured as a standby";
  if (site.version == 0 && !first.standby_mark.empty()) {
    return absl::StrCat(
        "this node belonged to a standby, and has lost its data. Run `warrenctl standby allow` on "
        "the active site, and `warrenctl standby follow` here. To use the cluster on its own, "
        "delete ",
        first.standby_mark, " and restart the node");
  }
  switch (site.role) {
    case SiteRole::kHandingOver:
      return "the cluster is handing over to its standby";
    case SiteRole::kReplaced:
      return site.HasHandedOver() ? "the cluster has handed over to its standby"
                                  : "the other site has replaced this cluster";
    case SiteRole::kStandby:
      return "the cluster is a standby";
    case SiteRole::kTakingOver:
      return "the cluster is being promoted";
    default:
      return "";
  }
}

standby::Greeting GreetingOf(const Site& site, uint32_t protocol) {
  // A connection from before the split may still exist, and the new epoch would stop production.
  if (IsSplitting(site)) return GreetingOf({.id = site.id}, protocol);
  standby::Greeting greeting{.protocol = protocol,
                             .id = site.id,
                             .role = static_cast<uint32_t>(site.role),
                             .epoch = site.epoch,
                             .is_planned = site.is_planned};
  const bool is_of_this_epoch = site.taken_epoch == 0 || site.taken_epoch == site.epoch;
  if (site.role != SiteRole::kActive || !site.runs_alone || !is_of_this_epoch) return greeting;
  greeting.taken_from = site.taken_from;
  for (const cluster::TakenQueue& queue : site.taken) {
    greeting.taken.push_back({queue.group, {.through = queue.through, .as_of = {}}});
  }
  return greeting;
}

Reaction ReactTo(const standby::Greeting& peer, const Site& site, uint64_t random) {
  if (std::string why = WhyStrangers(peer, site); !why.empty()) return {.refusal = std::move(why)};
  if (site.role == SiteRole::kTakingOver) return {};  // Nothing may interrupt that.
  const auto role = static_cast<SiteRole>(peer.role);
  const bool is_later = Serves(role) && peer.epoch > site.epoch;
  Site next = site;
  if (site.role != SiteRole::kStandby || Serves(role)) next.peer_id = peer.id;
  if (site.role == SiteRole::kReplaced) {
    ReactAsReplaced(peer, random, &next);
  } else if (site.role == SiteRole::kStandby) {
    const bool is_asked = role == SiteRole::kReplaced && peer.is_planned &&
                          peer.epoch == site.epoch + 1 && site.cut.has_value();
    if (is_asked) {
      ChangeRole(SiteRole::kTakingOver, &next);
      next.is_planned = true;
    }
    if (is_asked || is_later) next.epoch = peer.epoch;
  } else if (is_later) {
    ChangeRole(SiteRole::kReplaced, &next);
    next.epoch = peer.epoch;
    next.is_planned = false;
  }
  if (next == site) return {};
  return {.next = Successor(std::move(next))};
}

}  // namespace warren::broker
