// The kinds of replicated groups that the broker has besides queues.
#pragma once

#include <array>
#include <utility>

#include "replication/protocol/group_traits.h"
#include "replication/protocol/types.h"

namespace warren::broker {

inline constexpr replication::GroupKind kCatalogKind{2};
inline constexpr replication::GroupKind kStreamKind{3};
// Copies of another cluster's queue or stream.
inline constexpr replication::GroupKind kQueueCopyKind{4};
inline constexpr replication::GroupKind kStreamCopyKind{5};

constexpr bool IsCopy(replication::GroupKind kind) {
  return kind == kQueueCopyKind || kind == kStreamCopyKind;
}

// The broker decides itself whether a lost group starts again, so all have `may_start_again`.
inline constexpr auto kGroupKinds =
    std::to_array<std::pair<replication::GroupKind, replication::GroupTraits>>({
        // The author of a change gets its answer when all members have applied it.
        {kCatalogKind,
         {.announces_commits = true,
          .follows_without_disk = true,
          .logs_tickets = true,
          .may_start_again = true}},
        // Consumers read on followers, and skip lost chunks.
        {kStreamKind,
         {.announces_commits = true,
          .stores_entries_in_files = true,
          .continues_after_lost_entries = true,
          .logs_tickets = true,
          .may_start_again = true}},
        {kQueueCopyKind,
         {.tracks_entry_sizes = true,
          .logs_tickets = true,
          .may_start_again = true,
          .copy_of = replication::GroupKind::kQueue}},
        {kStreamCopyKind,
         {.stores_entries_in_files = true,
          .logs_tickets = true,
          .may_start_again = true,
          .copy_of = kStreamKind}},
    });

}  // namespace warren::broker
