// The parts of docs/formats/link_position.md that links share with a promotion and a restore.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"

#include "cluster/access/fingerprint.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/state.h"
#include "queue/types.h"

namespace warren::cluster {

// `vhost` is the Fingerprint() of its name. Without one, the loss concerns all vhosts.
inline std::string NameOfLoss(std::optional<uint64_t> vhost = std::nullopt) {
  std::string name = absl::StrCat(kLinkPositionParameterPrefix, "loss");
  if (vhost) absl::StrAppend(&name, "_", absl::Hex(*vhost, absl::kZeroPad16));
  return name;
}
inline bool IsLoss(std::string_view name) { return name.starts_with(NameOfLoss()); }

// Tells links that the cluster may lack what they have moved after `since`.
inline PutGlobalParameter RecordOfLoss(const std::optional<std::string>& vhost, queue::Time since,
                                       queue::Time now) {
  return {{vhost ? NameOfLoss(Fingerprint(*vhost)) : NameOfLoss(),
           absl::StrCat(R"({"since":)", since.value() / 1'000'000, R"(,"recorded":)", now.value(),
                        "}")}};
}

// Links that have not run since an earlier loss still need its time. So a RecordOfLoss() keeps that
// of the record which it replaces, if that is at most a week earlier.
PutGlobalParameter JoinWithEarlierLoss(PutGlobalParameter loss, const State& state);

}  // namespace warren::cluster
