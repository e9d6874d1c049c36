// How the links of a cluster that replaces another one find what its links have left.
//
// Queues and positions at the sources keep messages while no link runs. A promoted standby has a
// name and an id of its own, but must continue with those of its source. After a restore, an
// operator decides that.
#pragma once

namespace warren::cluster {

// A global parameter with a JSON string. If it is not set, the links use the cluster's own name.
inline constexpr char kFederationNameParameter[] = "internal_federation_name";
// The same for the cluster's id, which names the queues of shovels and the positions in streams.
inline constexpr char kLinkIdParameter[] = "internal_link_id";
// In a cluster that was split off, the JSON of kLinkIdParameter begins with this text.
inline constexpr char kSplitIdPrefix[] = "\"split-";
// This global parameter pauses all static shovels. A split sets it, and a restore leaves it out.
inline constexpr char kStaticShovelsPausedParameter[] = "internal_static_shovels_paused";
// See federation::FormerNames. A standby gets it, but a restore leaves it out.
inline constexpr char kFormerNamesParameter[] = "internal_federation_former_names";
// See links::StoredPositions. A standby and a restore get these global parameters.
inline constexpr char kLinkPositionParameterPrefix[] = "internal_link_position_";
// Precedes the last part of the name, in the copy of a position that a restore adds.
inline constexpr char kRestoredPositionMark[] = "restored";

}  // namespace warren::cluster
