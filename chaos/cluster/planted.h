// The errors that can be planted, to prove that the simulator finds them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "chaos/cluster/setup.h"

namespace warren::cluster_sim {

// The values of replication::SessionPlantedBug, then those of HostBug, in the same order, then
// those of ConnectBug and ClockBug.
enum class PlantedBug : uint8_t {
  kNone,
  kStaleSettleAccepted,
  kPublishAppliedTwice,
  kLeaseLostOnAttach,
  kConfirmBeforeQuorum,
  kInstallBeforeBodies,
  kLiveEntryDropped,
  kUncommittedDelivered,
  kLastCommitNeverSent,
  kGroupRevived,
  kAmnesiacCounted,
  kWallClockInLog,
  kFetchIgnoresSize,
  kLateFetchDiscarded,
  kFixedElectionTimeout,
  kRequestWithoutTicket,
  kTicketUsedAgain,
  kStalledLeaderStays,
  kFixedConnectLimit,
  kClockCorrectionForgotten,
};
inline constexpr std::array<std::string_view, 20> kPlantedBugNames = {
    "none",
    "stale-settle-accepted",
    "publish-applied-twice",
    "lease-lost-on-attach",
    "confirm-before-quorum",
    "install-before-bodies",
    "live-entry-dropped",
    "uncommitted-delivered",
    "last-commit-never-sent",
    "group-revived",
    "amnesiac-counted",
    "wall-clock-in-log",
    "fetch-ignores-size",
    "late-fetch-discarded",
    "fixed-election-timeout",
    "request-without-ticket",
    "ticket-used-again",
    "stalled-leader-stays",
    "fixed-connect-limit",
    "clock-correction-forgotten",
};

// Enables the bug in the setup.
void Plant(PlantedBug bug, ClusterSetup& setup);

}  // namespace warren::cluster_sim
