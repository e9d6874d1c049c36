// The requests to the state of MQTT, and their results.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/callback.h"
#include "broker/mqtt/records.h"
#include "queue/command.h"

namespace warren::broker::mqtt {

template <typename T>
using AnswerFn = base::Callback<void(absl::StatusOr<T>)>;
struct Done {};

enum class Eviction : uint8_t {
  kTakenOver,
  kEnded,        // By an operator, or by the cluster, which has taken this node for dead.
  kUnavailable,  // This node no longer knows who owns the session.
};

struct Claim {
  std::string client_id = {};
  uint64_t connection = 0;  // Client::id().
  bool is_clean = false;
  std::string user = {};
  bool may_displace_users =
      false;  // Otherwise it gets PERMISSION_DENIED for the session of another.
  uint32_t expiry_seconds = 0;
  std::optional<Will> will = {};
  // If set, the claim may end or shorten a stored session that is in use only at this version.
  std::optional<uint64_t> confirmed_version = {};
  base::Callback<void(Eviction)> evicted = {};
};

// State that belongs to a session, and ends with it.
struct Part {
  std::string name = {};
  std::string value = {};
  queue::ProducerStamp stamp = {};  // Differs for each write of any part.
};

struct Claimed {
  enum class Past : uint8_t {
    kNone,  // Queues with the session's names were imported, and continue it.
    kResumed,
    kEnded,  // The owner must delete the queues of the earlier session.
  };
  Past past = Past::kNone;
  Doubt doubt = Doubt::kNone;
  std::vector<Part> parts = {};
  std::vector<std::string> will_topics = {};  // Of earlier connections. See Store::AwaitWills().
  // Not 0: nothing was claimed. Repeat the claim with this as `confirmed_version`.
  uint64_t version_to_confirm = 0;
};

struct Farewell {
  bool sends_will = true;
  std::optional<uint32_t> expiry_seconds = {};  // Replaces that of the claim.
};

// Reads retained messages in the order of their topics.
struct Scan {
  std::string filter = {};
  uint64_t version = UINT64_MAX;  // Later messages are left out.
  std::string after = {};         // A topic.
};
struct Page {
  std::vector<base::Bytes> messages = {};  // May be empty although more follow.
  std::optional<Scan> next = {};
};

struct SessionInfo {
  std::string client_id = {};
  SessionRecord record = {};
  std::optional<uint64_t> seconds_left = {};  // Only while it is offline, and if it expires.
};

// The tasks of this node for the whole cluster, such as ending the sessions of lost nodes.
struct Duties {
  bool has_alarm = false;  // Wills must wait.
  bool is_in_charge = false;
  std::vector<cluster::NodeId> lost_nodes = {};
};

}  // namespace warren::broker::mqtt
