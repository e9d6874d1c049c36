// The fuzz targets in the program fuzz_replay.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace warren {

using FuzzTarget = int (*)(const uint8_t* data, size_t size);

// Returns the targets by their names. CMake generates the definition from fuzz_targets.cc.in.
std::map<std::string, FuzzTarget> AllFuzzTargets();

}  // namespace warren
