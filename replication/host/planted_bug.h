// Mistakes that can be switched on to verify that the simulator finds them.
#pragma once

#include <cstdint>

#include "base/planted_bug.h"

namespace warren::replication {

// Each is checked in the code that would contain the mistake. Only tests set them.
enum class HostBug : uint8_t {
  kNone,
  kInstallBeforeBodies,   // A snapshot counts as installed before its entries are synced.
  kLiveEntryDropped,      // A snapshot omits one live entry.
  kUncommittedDelivered,  // Entries are applied when they are appended, before they are committed.
  // An idle leader gets no ticks, although members wait for the commit index.
  kLastCommitNeverSent,
  kGroupRevived,          // The number of a removed group is not recorded.
  kAmnesiacCounted,       // A replica that was created by a message does not start as an amnesiac.
  kWallClockInLog,        // Entries get the wall clock of the leader's machine.
  kFetchIgnoresSize,      // A member reads eight entries for a fetch before it checks their size.
  kLateFetchDiscarded,    // A fetch has a fixed timeout, and a late answer is discarded.
  kFixedElectionTimeout,  // The election timeout does not grow in a slow network.
  kRequestWithoutTicket,  // Requests that change a group are sent and repeated without a ticket.
  kTicketUsedAgain,       // A leader executes each copy of a request with a ticket.
  kStalledLeaderStays,    // A leader whose disk hangs does not transfer its leadership.
};

}  // namespace warren::replication
