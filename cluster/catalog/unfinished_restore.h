// UnfinishedRestore: the record of a restore that runs, or was interrupted.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/catalog/records/records.h"

namespace warren::cluster {

// Each record is a global parameter, whose name begins with this text. So it needs no version of
// the protocol, and is neither exported nor restored. See docs/formats/catalog.md.
inline constexpr char kRestoreParameterPrefix[] = "internal_restore_";
inline constexpr char kCatchUpParameterPrefix[] = "internal_restore_catch_up_";

struct UnfinishedRestore {
  // Messages on this route may lack a queue only because the restore has not added it yet.
  struct Route {
    enum class Kind : uint8_t { kWholeVhost, kExchange, kQueue };  // kQueue: the default exchange.
    std::string vhost;
    Kind kind = Kind::kWholeVhost;
    std::string name{};
    friend auto operator<=>(const Route&, const Route&) = default;
  };

  std::string backup{};  // Identifies the source of the backup.
  std::string vhost{};   // Empty: all.
  std::string queue{};   // Empty: all.
  std::string time{};    // For --time. Empty while it has changed nothing.
  std::set<Route> routes{};

  bool Includes(const std::string& other_vhost, const std::string& other_queue) const {
    return (vhost.empty() || vhost == other_vhost) && (queue.empty() || queue == other_queue);
  }
  // The "user" who has declared a restored queue is the restore, and ends with its time.
  bool HasAdded(const Queue& other) const { return !time.empty() && other.user.ends_with(time); }
  friend bool operator==(const UnfinishedRestore&, const UnfinishedRestore&) = default;
};

// If the routes are too many for a parameter, it has their whole vhosts instead.
std::string ToParameterValue(const UnfinishedRestore& restore);
// Returns nullopt for other parameters, and for invalid values.
std::optional<UnfinishedRestore> ReadUnfinishedRestore(const GlobalParameter& parameter);

// A *holding queue* takes the messages that an exchange in use routes to a queue, until a restore
// has filled that queue. Its "user" names the queue.
inline constexpr char kHoldingUserPrefix[] = "held for ";
std::string HoldingQueueName(const std::string& queue);
// Returns nullopt unless `queue` is a holding queue.
std::optional<std::string> HeldFor(const Queue& queue);
// Returns the queue whose permissions apply to a queue of this name.
std::string_view NameForPermissions(std::string_view queue);
// A record of this name, without routes, says that `queue` has its bindings again, but still lacks
// the last held messages. Its publishers wait, or they would overtake these.
std::string CatchUpParameterName(const Queue& queue);

}  // namespace warren::cluster
