// Assemble: converts settings to a configuration.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/config/conf_file.h"
#include "server/config/config.h"
#include "server/config/fault.h"

namespace warren::server {

// A setting that is in effect. Secrets are "<redacted>".
struct EffectiveSetting {
  std::string key;
  std::string value;
  std::string section;
  Origin origin;
};

struct Assembled {
  Config config;  // Complete if there are no faults.
  std::vector<EffectiveSetting> effective;
  Remarks remarks;
  std::vector<std::string> referenced_files{};  // Of values such as $(<FILE).
};

// Whether to check that the files named in the settings are readable.
enum class FileCheck : uint8_t { kLeaveOut, kReadable };

// Converts settings to a configuration. If a key is set more than once, the last setting counts.
// Reports all faults, including values that contradict each other (check.h).
Assembled Assemble(const std::vector<Setting>& settings, FileCheck files = FileCheck::kLeaveOut);

}  // namespace warren::server
