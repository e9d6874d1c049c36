// Tells operators where a policy works differently than they may expect.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/records/records.h"
#include "cluster/catalog/state.h"
#include "operations/context/context.h"

namespace warren::operations {

struct MirroringNote {
  bool needs_action = false;   // The queues are less available than the policy suggests.
  std::string_view summary{};  // A literal; see Finding::summary.
  std::string detail{};        // Sentences, like `advice`.
  std::string_view advice{};   // A literal.
};

// Returns nothing for a policy that mirrors no queues. The policy need not be part of `state`.
std::vector<MirroringNote> NotesOnMirroring(const cluster::Policy& policy,
                                            const cluster::State& state);

// Returns all notes for the operator who sets the policy. They are fit for a header of HTTP.
std::vector<std::string> NotesOnPolicy(const Context& context, const cluster::Policy& policy);

}  // namespace warren::operations
