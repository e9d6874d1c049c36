// The pair of an active cluster and its standby: its status, and the commands that change roles.
#pragma once

#include <boost/json/object.hpp>
#include <span>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "broker/standby/site_status.h"
#include "operations/context/context.h"
#include "proto/standby_admin.pb.h"

namespace warren::operations {

// ---- standby.cc

broker::SiteStatus OwnSiteStatus(const Context& context);  // Asks no other node.
api::StandbyStatus GetStandby(const Context& context);
// For a health check. The active site first waits for a cut from after this call, at most for
// broker::kFollowingLagMax: a silent connection may have been lost since the last one.
api::StandbyStatus CheckStandby(const Context& context);
// GetStandby() with answers that the caller already has. `is_whole`: all running nodes have
// answered.
api::StandbyStatus GetStandby(const Context& context, const Report& report, bool is_whole);
// Sets `state`, `is_healthy` and `summary` from the other fields, and from what `own` knows.
void JudgeStandby(const broker::SiteStatus& own, bool is_whole, api::StandbyStatus* status);
// Names groups of the active site. `queues` are those of this site.
std::vector<api::StandbyStatus::IncompleteQueue> NameIncomplete(
    std::span<const replication::GroupId> groups, std::span<const broker::QueuePointer> queues,
    bool are_copies);
std::vector<broker::QueuePointer> AllQueuesOf(const Context& context);
boost::json::object ToJson(const api::StandbyStatus& status);  // Without unknown values.

// ---- standby_roles.cc. broker/standby/roles.h has the rules.

enum class Effect : bool { kPreview, kChange };  // A preview returns the errors of the change.

absl::StatusOr<api::PairingReply> AllowStandby(const Context& context,
                                               const api::PairingRequest& request, Effect effect);
// Returns the addresses at which the other site may reach the nodes of this one. `usual_port` is
// for nodes that report no listener.
std::vector<std::string> ListOwnAddresses(const Context& context, uint16_t usual_port);
// Without `force`, refuses to delete queues. A preview lists them instead.
absl::StatusOr<api::PairingReply> FollowActiveSite(const Context& context,
                                                   const api::PairingRequest& request,
                                                   Effect effect);
absl::Status EndPairing(const Context& context, Effect effect);

// The next two return when this site is active. After DEADLINE_EXCEEDED, the change continues.
absl::StatusOr<api::StandbyStatus> SwitchOver(const Context& context, absl::Duration timeout,
                                              Effect effect);
// Calls before() with the result of PreviewPromotion().
absl::StatusOr<api::StandbyStatus> Promote(
    const Context& context, absl::FunctionRef<void(const api::StandbyStatus&)> before);
// Also asks each copy, because one may have failed since the last cut.
absl::StatusOr<api::StandbyStatus> PreviewPromotion(const Context& context);
// Promotes a standby that no active site is connected to, and ends its pairing. First its links are
// paused, and get a new name and id, so that they take nothing from those of the active site.
absl::StatusOr<api::StandbyStatus> SplitOff(const Context& context, Effect effect);

absl::Status Rejoin(const Context& context, uint64_t planned_epoch);

// ---- standby_losses.cc: messages that only this site has

absl::StatusOr<api::RejoinPlan> PlanRejoin(const Context& context);
// Both return NOT_FOUND if this site has no such copy. After DEADLINE_EXCEEDED, the work continues.
absl::StatusOr<api::ReturnedCopy> ReturnCopy(const Context& context,
                                             const api::SetAsideRequest& request, Effect effect);
absl::Status DiscardCopy(const Context& context, uint64_t id);

}  // namespace warren::operations
