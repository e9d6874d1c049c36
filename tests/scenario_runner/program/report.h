// Runs scripts and describes the results.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

#include "tests/scenario_runner/level.h"
#include "tests/scenario_runner/program/script_files.h"

namespace warren::scenario_runner {

struct Verdict {
  bool passed = false;
  std::string text;  // One line for the script and level, then the indented error if there is one.
};
Verdict Judge(const ScriptFile& file, Level level);

// Replaces the expected answers in the file by the actual ones. If that changes the file, the
// script fails, because the difference must be reviewed.
Verdict Rewrite(const ScriptFile& file);

// Returns FAILED_PRECONDITION unless all `files` are below a folder tests/scenarios. Scripts of
// other projects define the correct answers, so they must not be changed.
absl::Status CheckMayRewrite(const std::vector<ScriptFile>& files);

}  // namespace warren::scenario_runner
