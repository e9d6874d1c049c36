// Finds and reads script files.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "tests/scenario_runner/player.h"
#include "tests/scenario_runner/script.h"

namespace warren::scenario_runner {

struct ScriptFile {
  std::filesystem::path path;
  ScriptKind kind = ScriptKind::kInteraction;
  std::string label;  // Folder and file name, for example "quorum/joint_vote.txt".
};

// Returns the scripts below `place` in order. `place` is a directory with at least one of the
// folders interaction, quorum and confchange, or one of these folders, or one .txt file in it.
// Returns NOT_FOUND if there are no scripts.
absl::StatusOr<std::vector<ScriptFile>> FindScripts(const std::filesystem::path& place);

absl::StatusOr<std::string> ReadText(const std::filesystem::path& path);
// Replaces the file atomically: after a failure, it contains either the old or the new text.
absl::Status ReplaceText(const std::filesystem::path& path, const std::string& text);

}  // namespace warren::scenario_runner
