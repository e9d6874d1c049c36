// The differences between two states of the catalog, in words for operators.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "cluster/catalog/records/change.h"
#include "cluster/catalog/state.h"
#include "operations/context/context.h"
#include "proto/preview.pb.h"

namespace warren::operations {

struct Difference {
  api::PreviewedChange row;  // Without numbers of messages.
  // For a queue: its records. One of them is null if it is created or deleted.
  broker::QueuePointer before = nullptr;
  broker::QueuePointer after = nullptr;
};

// Returns one difference for each object that was created, changed or deleted. `changes` led from
// `before` to `after`; they are only used for bindings, which are too many to compare. Details
// contain neither passwords nor the values of parameters, which may have passwords in URIs.
std::vector<Difference> ListDifferences(const cluster::State& before, const cluster::State& after,
                                        std::span<const cluster::Change> changes,
                                        const MemberList& nodes);

// Returns, for example, "max-length: none -> 5; policy: a -> b".
std::string ChangedSettings(const cluster::Queue& before, const cluster::Queue& after);

}  // namespace warren::operations
