// The cluster name in the upstream queues of exchange links, for a cluster that replaces another.
//
// These queues keep messages while no link runs. A promoted standby has a name of its own, but
// must continue with the queues of its source. After a restore, an operator decides that.
#pragma once

namespace warren::cluster {

// A global parameter with a JSON string. If it is not set, the links use the cluster's own name.
inline constexpr char kFederationNameParameter[] = "internal_federation_name";
// See federation::FormerNames. A standby gets it, but a restore leaves it out.
inline constexpr char kFormerNamesParameter[] = "internal_federation_former_names";

}  // namespace warren::cluster
