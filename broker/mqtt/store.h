// Store: the sessions, wills and retained messages of MQTT in all vhosts.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/logging/logger.h"
#include "broker/mqtt/requests.h"
#include "broker/ports/platform.h"

namespace warren::broker::mqtt {

// Each vhost has a Table in the stream cluster::kMqttStateStream, which the first client declares.
//
// The requests of one thread are executed in their order. Callbacks are called on the store's
// shard; see OnShard(). UNAVAILABLE: the stream has no leader, and a change may still take effect.
//
// Thread safety: requests may be made on any thread after Begin(). The rest belongs to one shard.
class Store {
 public:
  Store();
  ~Store();

  // `platform` belongs to the store's shard, and must be valid until Stop().
  void Begin(const ClientPlatform* platform, base::Logger logger);
  void Tick(const Duties& duties);  // Call about once a second while this site is active.
  void CloseAll();                  // Evicts all clients. A request or a tick opens a table again.
  void Stop();                      // The same, for good. Needed only if is_used().
  bool is_used() const { return is_used_; }
  // How long the latest successful Take() has taken, even if its client has not waited.
  absl::Duration time_to_take() const { return absl::Milliseconds(ms_to_take_.load()); }

  // ---- For connections. See Sessions and Retained.

  void Take(std::string vhost, Claim claim, AnswerFn<Claimed> done);
  void Release(std::string vhost, uint64_t connection, Farewell farewell);
  void SetPart(std::string vhost, uint64_t connection, std::string name,
               std::optional<std::string> value, AnswerFn<queue::ProducerStamp> done);
  void Retain(std::string vhost, uint64_t connection, base::Bytes message, AnswerFn<Done> done);
  // Waits until the queues have stored or refused the wills that Take() has found.
  void AwaitWills(std::string vhost, std::string client_id, AnswerFn<Done> done);
  // Waits for all changes that were complete before this call. Returns the version for a Scan.
  void CatchUp(std::string vhost, AnswerFn<uint64_t> done);
  void Read(std::string vhost, Scan scan, AnswerFn<Page> done);  // An empty filter matches all.

  // ---- For operators. All requests except Take() return NOT_FOUND if the vhost has no state.

  void ListSessions(std::string vhost, std::string after, AnswerFn<std::vector<SessionInfo>> done);
  void DeleteSession(std::string vhost, std::string client_id, AnswerFn<Done> done);
  void DeleteRetained(std::string vhost, std::string topic, AnswerFn<Done> done);

 private:
  class Vhost;
  using Task = base::Callback<void(absl::StatusOr<Vhost*>)>;
  enum class IfMissing : bool { kFail, kDeclare };
  template <typename Result, typename Fn>  // fn(Vhost&, AnswerFn<Result>)
  void Run(std::string vhost, AnswerFn<Result> done, Fn fn,
           IfMissing if_missing = IfMissing::kFail);
  void WhenReady(const std::string& vhost, IfMissing if_missing, Task task);
  void ReadInTurn(const std::string& vhost, Scan scan, AnswerFn<Page> done);
  absl::Status Open(const std::string& vhost, IfMissing if_missing);
  void Declare(const std::string& vhost);
  void RunWaiting(const std::string& vhost, const absl::StatusOr<Vhost*>& result);
  void Discard(const std::string& vhost, const absl::Status& why);

  const ClientPlatform* platform_ = nullptr;
  base::Logger logger_;
  std::map<std::string, std::unique_ptr<Vhost>> vhosts_;
  std::vector<std::unique_ptr<Vhost>> ended_;         // Destroyed by the next tick.
  std::map<std::string, std::vector<Task>> waiting_;  // For a stream or a table, by vhost.
  std::optional<uint64_t> searched_version_;          // Of the topology.
  std::atomic<bool> is_used_ = false;
  std::atomic<int64_t> ms_to_take_ = 0;
  bool is_stopped_ = false;
};

}  // namespace warren::broker::mqtt
