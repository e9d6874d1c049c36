// Decides what happens to the provisional definitions of a partition when it heals.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"
#include "cluster/partitions/overlay.h"
#include "cluster/partitions/planted_bug.h"
#include "cluster/partitions/policy.h"

namespace warren::cluster {

enum class AdoptionOutcome : uint8_t {
  kAdopted,    // The catalog contains the object under its own name.
  kRenamed,    // The catalog contains it under a new name, because its name was taken.
  kDiscarded,  // The object was deleted.
};
enum class ObjectKind : uint8_t { kQueue, kExchange, kBinding };
enum class AdoptionReason : uint8_t {
  kNone,
  kNameTaken,   // The name belongs to another object.
  kTransient,   // A transient or exclusive queue of a loser.
  kEndGone,     // A binding whose queue or exchange was renamed, discarded or deleted.
  kVhostGone,   // The vhost was deleted during the partition.
  kNodeCutOff,  // A transient or exclusive queue of a node that the majority could not reach.
};
std::string_view AdoptionOutcomeName(AdoptionOutcome fate);  // For example "adopted".
std::string_view ObjectKindName(ObjectKind kind);            // For example "queue".
std::string_view AdoptionReasonText(AdoptionReason reason);  // For example "its vhost was deleted".

// The result for one object, for operators and for the node on which it was defined.
struct AdoptionResult {
  NodeId home;
  ObjectKind kind = ObjectKind::kQueue;
  std::string vhost;
  std::string name;  // For a binding: "SOURCE -> DESTINATION (KEY)".
  AdoptionOutcome fate = AdoptionOutcome::kAdopted;
  std::string new_name = {};  // Only if it was renamed.
  uint64_t messages = 0;
  AdoptionReason reason = AdoptionReason::kNone;  // Why it was renamed or discarded.
  friend bool operator==(const AdoptionResult&, const AdoptionResult&) = default;
};

// The provisional definitions of one node.
struct HandedOver {
  Member home;
  bool has_won = false;
  Overlay overlay;
};

struct Adoption {
  std::vector<Step> steps;            // Commands for the catalog, in order.
  std::vector<AdoptionResult> fates;  // One for each object in the overlays.
};

// Merges overlays into the catalog: first those of winners, then those of losers. If the name of an
// exchange is taken, the exchange is discarded unless both are equal. If the name of a queue is
// taken, the queue is renamed to NAME.healed.NODE.N; a loser's queue without messages is discarded
// instead. Transient and exclusive queues of losers are always discarded.
//
// A renamed queue has no bindings: its messages can be consumed, but it receives no new ones.
//
// If a vhost was deleted during the partition, the provisional objects in it are discarded, too.
Adoption Adopt(const std::vector<HandedOver>& overlays, const State& catalog,
               PartitionPlantedBug bug = PartitionPlantedBug::kNone);

}  // namespace warren::cluster
