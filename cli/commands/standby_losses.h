// The steps of `standby` for messages that only this site has. All obey --dry-run.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

#include "cli/call.h"

namespace warren::cli {

absl::Status SaveAndRejoin(Call& call);  // See SaveMessagesOf().

// `words` are ids of copies that were set aside, or names of their queues; none means all. A copy
// that fails does not stop those of other queues.
absl::Status ReturnSetAside(Call& call, const std::vector<std::string>& words);
absl::Status DiscardSetAside(Call& call, const std::vector<std::string>& words);

}  // namespace warren::cli
