// Planted bugs: mistakes that tests switch on to prove that the simulator finds them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/planted_bug.h"

namespace warren::cluster {

// Only the simulator sets these values.
enum class FormationPlantedBug : uint8_t {
  kNone,
  kCreatesAfterSilence,  // The first seed creates a cluster when the others do not answer.
  kStaleAnswers,         // One answer "empty" of each node is enough, however old it is.
  kJoiningIsEmpty,       // A node that waits for its admission counts as empty.
  kBothFirst,            // A first seed does not yield to another first seed.
  kPartOfDns,            // The nodes that DNS shows now are taken for all nodes.
  kFixedTimeout,         // The time limits of calls do not grow.
  kHalfIsMajority,       // A cluster with half of the expected nodes is not split off.
};
inline constexpr std::array<std::string_view, 8> kFormationPlantedBugNames = {
    "none",       "creates-after-silence", "stale-answers", "joining-is-empty",
    "both-first", "part-of-dns",           "fixed-timeout", "half-is-majority",
};

}  // namespace warren::cluster
