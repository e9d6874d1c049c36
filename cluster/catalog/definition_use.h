// DefinitionUse: the bytes that the definitions of a vhost count towards max-definition-bytes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"

#include "cluster/catalog/policy_matches.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

struct VhostContent;

// Estimates the memory that a node needs for the definitions: their records, their copies in
// routers and snapshots, and the links of shovels and federation. The result depends only on the
// records. It decides the outcome of log entries, so the formula is a part of the format; see
// docs/formats/catalog.md.
//
// A policy counts for all objects that it matches, even if another policy applies to them. So no
// deletion raises the use.
//
// Thread safety: a plain value.
class DefinitionUse {
 public:
  enum class Sign : int8_t { kRemoved = -1, kAdded = 1 };
  void Count(Sign sign, const Queue& queue, const PolicyMatches::Row& row);
  void Count(Sign sign, const Exchange& exchange, const PolicyMatches::Row& row);
  void Count(Sign sign, const Binding& binding);
  // Remove the earlier version of a policy before adding the new one.
  void Count(Sign sign, const CompiledPolicy& compiled, const VhostContent& vhost);
  void Count(Sign sign, const Parameter& parameter);

  uint64_t Bytes(const VhostContent& vhost) const;  // Requires: this object is `vhost.use`.

 private:
  // A policy whose cost grows with its objects: it federates them, or names their mirrors.
  struct Multiplier {
    CompiledPolicy compiled = {};
    int64_t bytes_of_queue = 0;
    int64_t queues = 0;
    int64_t exchanges = 0;
    void CountQueue(Sign sign, const PolicyMatches::Row& row);
    void CountExchange(Sign sign, std::string_view name, const PolicyMatches::Row& row);
  };
  int64_t UpstreamsOf(const Policy& policy) const;

  int64_t bytes_ = 0;                                     // Without the multipliers.
  absl::btree_map<std::string, Multiplier> multipliers_;  // By policy.
  absl::btree_map<std::string, int64_t> set_sizes_;       // By upstream set. Has no zeros.
  int64_t upstreams_ = 0;
  int64_t upstreams_of_all_queues_ = 0;
};

// Returns the vhost's max-definition-bytes; `default_bytes` if it is not set; nullopt for no limit.
inline std::optional<uint64_t> DefinitionQuota(const Vhost& vhost, uint64_t default_bytes) {
  const LimitValue& limit = vhost.limits.max_definition_bytes;
  return limit ? Enforced(limit) : default_bytes;
}

}  // namespace warren::cluster
