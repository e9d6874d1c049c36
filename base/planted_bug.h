// Planted bugs: faults that can be switched on to show that tests and simulators would find them.
#pragma once

namespace warren::base {

// Whether this build contains planted bugs (CMake: WARREN_PLANTED_BUGS). Packages and images do
// not.
#ifdef WARREN_PLANTED_BUGS
inline constexpr bool kHasPlantedBugs = true;
#else
inline constexpr bool kHasPlantedBugs = false;
#endif

// A symbol for each planted bug that a program contains; tools/cmake/planted_bugs.sh lists them.
template <auto kBug>
struct PlantedBugMark {
  [[gnu::used]] static inline const char mark = 0;  // NOLINT(readability-identifier-naming)
};

// Returns whether `chosen`, the bug that is switched on, is kBug. Check for planted bugs only with
// this function: in a build without them it is false at compile time, and the compiler removes the
// faulty code.
template <auto kBug>
constexpr bool IsPlanted(decltype(kBug) chosen) {
  if constexpr (kHasPlantedBugs) {
    (void)PlantedBugMark<kBug>::mark;
    return chosen == kBug;
  }
  return false;
}

}  // namespace warren::base
