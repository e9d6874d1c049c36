// AccessCache: checks the permissions of one client, and waits for late answers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"

#include "base/callback.h"
#include "broker/access/principal.h"
#include "broker/ports/lifetime.h"
#include "broker/ports/platform.h"

namespace warren::broker {

// What the caches of one shard share.
struct ShardAccess {
  cluster::AccessRules rules;
  std::map<std::string, bool> first_answers;  // For PlantedBug::kPermissionsCheckedOnce.
};

// Keeps the decisions of a principal for one vhost, because a publisher needs the same permission
// for each message. They are valid while the versions of the topology and of the principal are
// unchanged. The size is limited.
//
// If a decision is pending, the check passes and IsPending() becomes true. So a request asks for
// all its permissions at once. It must have no effect, not even a refusal, until it has been
// checked again with the answers; WhenDecided() does that. Late answers are kept until then, so a
// request completes however slow the backend is.
//
// Thread safety: its shard only.
class AccessCache {
 public:
  using Kind = AccessRequest::Kind;

  // `platform` and the texts must outlive the cache.
  AccessCache(const ClientPlatform* platform, PrincipalPointer principal, std::string_view vhost,
              std::string_view client_id = {})
      : platform_(*platform),
        principal_(std::move(principal)),
        vhost_(vhost),
        client_id_(client_id) {}

  const Principal& principal() const { return *principal_; }

  bool Allows(const Topology& topology, Right right, Kind kind, std::string_view name,
              std::string_view key = {});
  // The following functions return the error for the client.
  Refusal Check(const Topology& topology, Right right, Kind kind, std::string_view name);
  // For passive declarations, which need any permission for the exchange or the queue.
  Refusal CheckAny(const Topology& topology, Kind kind, std::string_view name);
  Refusal CheckKey(const Topology& topology, Right right, std::string_view exchange,
                   std::string_view key);
  // Checks the exchange, and also the key if the exchange has the type topic.
  Refusal CheckRoute(const Topology& topology, Right right, std::string_view exchange,
                     std::string_view key);
  // For a client that makes the broker publish to `exchange` on its behalf, such as dead letters.
  // Checks the topic permission for `key`; without a key, the permission must allow all keys.
  Refusal CheckForwarding(const Topology& topology, std::string_view exchange,
                          const std::string* key);

  bool IsPending() const { return unanswered_ > 0; }
  // Calls `retry` when all answers have arrived. Requires: IsPending().
  void WhenAnswered(base::Callback<void()> retry) { waiting_.push_back(std::move(retry)); }
  // Calls check(const Topology&), which must have no effects, until no decision is pending. Then
  // calls then(the result of `check`), possibly during this call.
  template <typename CheckFn, typename Then>
  void WhenDecided(CheckFn check, Then then);
  void Stop() { waiting_.clear(); }  // Drops the waiting requests.

 private:
  static constexpr size_t kEntriesMax = 64;
  void DropOutdated(const Topology& topology);
  Decision Decide(const AccessRequest& request, const Topology& topology);
  void OnAnswer(const std::string& key, bool is_allowed);

  const ClientPlatform& platform_;
  const PrincipalPointer principal_;
  const std::string_view vhost_;
  const std::string_view client_id_;
  const Topology* topology_ = nullptr;  // Only compared, never dereferenced.
  uint64_t topology_version_ = 0;
  uint64_t principal_version_ = 0;
  absl::flat_hash_map<std::string, Decision> known_;
  std::string key_;  // A member to reuse its memory.
  uint32_t unanswered_ = 0;
  bool is_retrying_ = false;
  std::vector<base::Callback<void()>> waiting_;
  Lifetime lifetime_;
};

template <typename CheckFn, typename Then>
void AccessCache::WhenDecided(CheckFn check, Then then) {
  const std::shared_ptr<const Topology> topology = platform_.topology();
  auto result = check(*topology);
  if (!IsPending()) return then(std::move(result));
  WhenAnswered([this, check = std::move(check), then = std::move(then)]() mutable {
    WhenDecided(std::move(check), std::move(then));
  });
}

}  // namespace warren::broker
