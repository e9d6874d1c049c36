// Functions that send definitions to the node.
#pragma once

#include <string>

#include "absl/status/statusor.h"

#include "cli/call.h"
#include "proto/admin.pb.h"

namespace warren::cli {

// Imports the definitions and prints the result. `settings` is a piece without text.
absl::Status ImportDefinitions(Call& call, const std::string& text, admin::v1::Piece settings);
// The same for --dry-run.
absl::Status PreviewImport(Call& call, const std::string& text, admin::v1::Piece settings);
// Prints nothing. Returns an error if an object was skipped.
absl::Status ImportQuietly(Call& call, const std::string& text);

// Returns the errors and skipped objects of an import, without changing anything.
absl::StatusOr<admin::v1::Imported> TryImport(Call& call, const std::string& text);

}  // namespace warren::cli
