// The versions of the protocol between nodes.
#pragma once

#include <cstdint>

namespace warren::replication {

// The range of protocol versions that this program supports. A version covers the messages between
// nodes and everything within them, such as log entries and snapshots. The nodes of a cluster write
// the latest version that all of them support. See docs/formats/peer_frames.md.
inline constexpr uint32_t kProtocolMin = 1;
inline constexpr uint32_t kProtocolMax = 16;
inline constexpr uint32_t kProtocolCompressingStates = 2;
inline constexpr uint32_t kProtocolLinkConsumers = 3;
inline constexpr uint32_t kProtocolListingLostQueues = 4;
inline constexpr uint32_t kProtocolStreams = 5;
inline constexpr uint32_t kProtocolAnnouncingFrames = 6;
inline constexpr uint32_t kProtocolCopies = 7;  // For a standby and for backups.
// The state machines of queues, streams and the catalog have a second version of their rules.
inline constexpr uint32_t kProtocolUpgradingMachines = 8;
// Classic queues can have replicas, and a queue can change its type.
inline constexpr uint32_t kProtocolMirroredQueues = 9;
// Vhosts have quotas, and the identity of a user includes its backend.
inline constexpr uint32_t kProtocolTenants = 10;
// Queues count how their messages arrive and leave.
inline constexpr uint32_t kProtocolBalances = 11;
// The messages of queues and streams have eras: queue/machine/eras.h.
inline constexpr uint32_t kProtocolEras = 12;
// A command of a session can wait for a shared round.
inline constexpr uint32_t kProtocolSharedRounds = 13;
// A stored message can have an envelope, for AMQP 1.0. Consumers can annotate messages.
// Sessions skip lost messages.
inline constexpr uint32_t kProtocolEnvelopes = 14;
// Queues count the messages whose content is lost.
inline constexpr uint32_t kProtocolDamageCounts = 15;
// A stream can keep its messages from a stored offset on. Envelopes can be those of MQTT.
inline constexpr uint32_t kProtocolMqtt = 16;

}  // namespace warren::replication
