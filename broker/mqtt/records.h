// The rows of a vhost's table. Format: docs/formats/mqtt_state.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker::mqtt {

// The first byte of a key. Client ids contain no zero byte.
inline constexpr char kClearedRow = 'c';   // Then a part of a topic's hash; see Retained.
inline constexpr char kPartRow = 'p';      // Then the client id, a zero byte and the part's name.
inline constexpr char kRetainedRow = 'r';  // Then the topic. The value is a stored message.
inline constexpr char kSessionRow = 's';   // Then the client id.
inline constexpr char kWaitingWillRow = 'v';  // Then like the next.
inline constexpr char kWillRow = 'w';         // Then the client id, a zero byte and a number.

// The first byte of a part's name. The protocol chooses the rest, except for this one: it is
// followed by the name of a queue, which is deleted when no session has such a part.
inline constexpr char kSharedPart = 's';
// The session reads from a relay. That protects its client id like a queue.
inline constexpr char kRelayPart[] = "r";
// The client has sent DISCONNECT, but its connection still needs the session.
inline constexpr char kNoWillPart[] = "w";

std::string RowKey(char kind, std::string_view name);
std::string RowPrefix(char kind, std::string_view client_id);  // With the zero byte.

struct Will {
  base::Bytes message = {};  // As a queue stores it.
  uint32_t delay_seconds = 0;
  // An internal user whose permission is checked again. Other users cannot always be looked up.
  std::string user = {};
};

// Whether changes of a session were lost, so that its client knows packet ids that it does not.
enum class Doubt : uint8_t {
  kNone,
  kSlight,  // All nodes have restarted. The remedy must do no harm if nothing was lost.
  kStrong,
};

struct SessionRecord {
  static constexpr uint32_t kNeverExpires = UINT32_MAX;

  // Identifies the stream to which it was written. Differs after a promotion or a restore.
  uint64_t origin = 0;
  uint64_t history = 0;  // See VhostContext, also for the next.
  uint64_t start = 0;
  Doubt doubt = Doubt::kNone;
  cluster::ExclusiveOwner owner = {};  // Has no node while the client is offline.
  std::string user = {};
  uint32_t expiry_seconds = 0;
  uint64_t left_ms = 0;    // When the client disconnected, by the log clock.
  bool is_ending = false;  // Its queues are being deleted.
  std::optional<Will> will = {};

  bool is_connected() const { return !owner.node.IsNone(); }
  std::string Encode() const;
  static SessionRecord Decode(const base::Bytes& bytes);  // A malformed one has no origin.
};

// A will that must be published.
struct DueWill {
  uint64_t origin = 0;
  uint64_t series = 0;  // See VhostContext::Series().
  Will will = {};

  std::string Encode() const;
  static DueWill Decode(const base::Bytes& bytes);  // A malformed one has no origin.
};

// A will that some queues have not stored yet.
struct WaitingWill {
  cluster::NodeId node = {};  // It tries again.
  uint64_t version = 0;       // Of the row that the will had while it was due.
  std::vector<std::string> queues = {};
  base::Bytes due = {};  // An encoded DueWill.

  std::string Encode() const;
  static WaitingWill Decode(const base::Bytes& bytes);  // A malformed one has no `due`.
};

// The queues of a session have RabbitMQ's names, unless these would be too long.
std::string QueueOfSession(std::string_view client_id, uint8_t qos);
std::string QueueOfShare(std::string_view shared_filter);  // With its prefix "$share/".
bool IsQueueOfShare(const cluster::Queue& queue);
inline constexpr char kShareArgument[] = "x-mqtt-shared-subscription";

}  // namespace warren::broker::mqtt
