// The parts of docs/formats/link_position.md that both links and a restore need.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

#include "cluster/access/fingerprint.h"
#include "cluster/catalog/records/federation_name.h"

namespace warren::cluster {

// The `stream` of a link that was restored to a time before it had a position. The hashes of real
// streams are odd.
inline constexpr uint64_t kUnreadStream = 2;

// Returns the name of a link's position, without the number of a node at its end.
inline std::string PrefixOfLinkPosition(const std::string& component, const std::string& vhost,
                                        const std::string& name, uint32_t worker) {
  // No user can choose a name that has the position of another vhost's link.
  const uint64_t hash = Fingerprint(vhost, absl::StrCat(component, " ", worker, " ", name));
  return absl::StrCat(kLinkPositionParameterPrefix, absl::Hex(hash, absl::kZeroPad16), "_");
}

}  // namespace warren::cluster
