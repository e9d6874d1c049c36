// NameResolver: resolves the names of other nodes in the background, and keeps their addresses.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace warren::replication {

struct IpAddress {
  std::string host;  // Numeric, without brackets.
  std::string port;
  friend auto operator<=>(const IpAddress&, const IpAddress&) = default;
};
using IpAddresses = std::vector<IpAddress>;  // In the order in which they are tried; not empty.

// Returns the target of a gRPC channel that needs no lookup.
std::string GrpcTarget(const IpAddresses& addresses);

// A lookup has no time limit besides those of the system's resolver, and runs on its own thread.
// Each name has at most one lookup at a time. A failed lookup does not remove known addresses: DNS
// may fail, or may have cached "no such name", while the node still runs.
//
// All `address` parameters are host:port. Errors are UNAVAILABLE.
//
// Must be owned by a shared_ptr, which pending lookups share. Thread safety: any thread.
class NameResolver : public std::enable_shared_from_this<NameResolver> {
 public:
  // Returns numeric hosts, or an error. May block, and may run after its creator has ended.
  using LookUp = std::function<absl::StatusOr<std::vector<std::string>>(const std::string& host)>;

  explicit NameResolver(LookUp look_up) : look_up_(std::move(look_up)) {}
  // Returns the resolver that streams and calls share. It uses getaddrinfo().
  static std::shared_ptr<NameResolver> OfProcess();

  // Returns the last addresses, or the last error if there never were any. Returns nullopt until a
  // lookup has ended. Numeric addresses need no lookup. Does not block.
  std::optional<absl::StatusOr<IpAddresses>> Known(const std::string& address);
  // Starts a lookup unless one is pending. Does not block.
  void Refresh(const std::string& address);
  // Calls Refresh(), waits for the lookup, and returns Known().
  absl::StatusOr<IpAddresses> Resolve(const std::string& address);
  // Moves `silent` to the end if it is the first address.
  void Demote(const std::string& address, const IpAddress& silent);

 private:
  struct Entry {
    std::optional<absl::StatusOr<IpAddresses>> known;
    bool is_fixed = false;  // The address is numeric or malformed.
    bool is_pending = false;
    uint64_t lookups_ended = 0;
  };

  Entry& EntryOf(const std::string& address);            // Requires mutex_.
  void Start(const std::string& address, Entry& entry);  // Requires mutex_.
  void Run(const std::string& address);

  const LookUp look_up_;
  std::mutex mutex_;
  std::condition_variable ended_;
  // Guarded by mutex_. Never shrinks; it contains only the addresses of seeds and members.
  std::map<std::string, Entry> entries_;
};

}  // namespace warren::replication
