// Encoding of commands and snapshots. The format is specified in docs/formats/catalog.md.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {

// The versions that this program writes and the latest ones that it reads.
inline constexpr char kCommandVersion = 1;
inline constexpr char kSnapshotVersion = 1;

// `acting_user` has asked for the command. Earlier versions ignore it. `default_quota` is for
// Catalog::ApplyWithinQuota(), and requires kProtocolTenants.
std::string EncodeCommand(const Command& command, std::string_view acting_user = {},
                          std::optional<uint64_t> default_quota = {});

// Returns UNIMPLEMENTED for a later version or an unknown command, and INVALID_ARGUMENT for damaged
// bytes.
absl::StatusOr<Command> DecodeCommand(std::string_view bytes, std::string* acting_user = nullptr,
                                      std::optional<uint64_t>* default_quota = nullptr);

// Equal states produce equal bytes.
std::string EncodeSnapshot(const State& state);

// Snapshots do not contain the effects of policies on queues and exchanges; they are calculated
// again by the rules of this version. Errors as for commands, and DATA_LOSS if the end is missing.
absl::StatusOr<std::unique_ptr<State>> DecodeSnapshot(std::string_view bytes);

}  // namespace warren::cluster
