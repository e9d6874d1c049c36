// Fingerprint(): a short identifier for state that belongs to one user.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren::cluster {

// Returns 64 bits of the SHA-256 digest of both names. No user can choose a `name` that gives the
// fingerprint of another user. Queues store fingerprints, so the function must never change.
uint64_t Fingerprint(std::string_view user, std::string_view name = {});

}  // namespace warren::cluster
