// ClientContext: one logged-in client in one vhost, whatever its protocol.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"

#include "amqp/packed_table.h"
#include "base/callback.h"
#include "broker/access/authenticator.h"
#include "broker/limits/vhost_quota.h"
#include "broker/ports/client.h"
#include "broker/ports/lifetime.h"
#include "broker/ports/platform.h"

namespace warren::broker {

struct Actor;
class Auditor;
class ClientChannel;

// How long a rate may delay a client with Protocol::is_request.
inline constexpr absl::Duration kRequestDelayMax = absl::Seconds(10);

// The base class of a protocol's connection. It has the rules that all protocols share: login,
// admission and limits, alarms, the reaction to changed permissions, and the deletion of temporary
// queues. Its channels declare, publish and consume.
//
//   LogIn  ->  EnterVhost  ->  AddChannel ...  ->  Leave  ->  End
//
// End() may come at any time, and is required. Callbacks are dropped after it.
//
// Thread safety: its shard only.
class ClientContext : public Client {
 public:
  using Channels = absl::btree_map<uint16_t, std::unique_ptr<ClientChannel>>;

  // `id` must be unique on this node; see ShardBroker::NewClient().
  ClientContext(const ClientPlatform* platform, uint64_t id, Peer peer, Protocol protocol);
  ~ClientContext() override;
  ClientContext(const ClientContext&) = delete;
  ClientContext& operator=(const ClientContext&) = delete;

  // ---- Client
  uint64_t id() const final { return id_; }
  const Protocol& protocol() const final { return protocol_; }
  const Peer& peer() const final { return peer_; }
  const std::string& user() const final { return user_; }
  const UserIdentity& identity() const final { return identity_; }
  const std::string& vhost() const final { return vhost_; }
  ConnectionRow Describe() const override;  // The subclass adds the fields of its protocol.
  void AddTo(std::vector<ChannelRow>* rows) const final;
  void AddTo(std::vector<ConsumerRow>* rows) const override;
  void AddTo(std::vector<ChannelCountersRow>* rows) const final;
  void AddTo(Counters* counters) const final;
  void SetBlocked(std::string_view reason) final;
  void OnOutage(Outage outage) override;
  void OnPermissionsChanged() final;
  void OnExclusiveQueue() final { has_exclusive_queues_ = true; }
  void OnReply(const ReplyAddress& address, const base::Bytes& content) final;

  bool EvictConsumer(uint16_t channel, std::string_view tag);  // See ClientChannel::Evict().

  // ---- For its channels
  const ClientPlatform& platform() const { return platform_; }
  const ClientConfig& config() const { return *platform_.config; }
  const PrincipalPointer& principal() const { return principal_; }  // Null before the login.
  virtual std::string_view client_id() const { return {}; }         // See AccessRequest.
  Counters* counters() const { return counters_; }                  // Of the shard and protocol.
  const std::shared_ptr<Auditor>& auditor();                        // Requires: logged in.
  std::string DistinctUser() const;  // See DistinctName(). Uses the topology.
  uint64_t* route_steps() { return &route_steps_; }
  // Parsing counts like routing, so that large values take turns with the work of other clients.
  void CountParsing(size_t bytes);
  cluster::ExclusiveOwner owner() const;
  // Call before an exclusive queue is declared. Returns the callback for the declaration.
  ResultFn<QueueDeclared> ExpectOwnQueue(ResultFn<QueueDeclared> done);
  // Returns the prefix and 22 characters in URL-safe base 64: 132 unpredictable bits.
  std::string GenerateName(std::string_view prefix) const;
  // Call when the client has sent data that may need much memory, such as a part of a message.
  // During an alarm, the client is blocked from then on.
  void NotePublisher() {
    if (!blocking_.alarm.empty()) Block(blocking_.alarm);
  }
  // Returns whether the publishers of the queue must wait for the standby. Uses the topology.
  bool IsHeldBack(const cluster::Queue& queue) const;
  // Blocks the client until none of the queues is held back. Then calls `resume`.
  void AwaitStandby(std::vector<QueuePointer> queues, base::Callback<void()> resume);
  bool awaits_standby() const { return !standby_waits_.empty(); }

  // ---- Quotas: client_quota.cc
  const std::shared_ptr<VhostQuota>& quota() const { return quota_; }  // May be null.
  virtual bool Consumes() const;  // It has consumers or unacknowledged messages.
  // Returns an error with this code unless the vhost may use these further bytes.
  Refusal AdmitMemory(uint64_t bytes, amqp::ReplyCode code) const;
  // For a publisher: calls `retry` later. If the wait is long, the client is told that it is
  // blocked. Unlike an alarm, this does not pause the client.
  void AwaitQuota(const QuotaWait& wait, base::Callback<void()> retry);
  void NoteAtQuota(const QuotaWait& wait);  // Only tells the client.
  // Calls `done` when the rates permit the demand, possibly during the call. Refuses a demand that
  // would have to wait for longer than `wait_max`.
  void AwaitRate(const RateDemand& demand, absl::Duration wait_max,
                 base::Callback<void(Refusal)> done, RateTurn turn = {});
  bool awaits_quota() const { return quota_waits_ > 0; }

  // Acknowledgements of this client may wait in the handle of this queue.
  void NoteAcknowledged(cluster::GroupId queue);
  // Sends the waiting acknowledgements of all channels. Does not wait for their execution.
  void SendAcknowledgements();
  void CheckChannelsAt(base::MonotonicTime at);  // Calls ClientChannel::CheckDeadlines() then.
  void ContinueLeaving();                        // A channel has deleted its temporary queues.
  virtual bool TakesMessages() const = 0;  // False while the client does not read its messages.
  virtual bool TakesReplies() const = 0;   // False: direct replies are dropped.

 protected:
  // The results of IsPaused() or NextDeadline() may have changed.
  virtual void Wake() = 0;
  // The client was blocked, or unblocked if `reason` is empty.
  virtual void OnBlocked(std::string_view /*reason*/) {}
  virtual void OnAlarmChanged() {}  // See alarm() and Protocol::has_windows.
  // Permissions may have changed. For a protocol without channels, which check themselves.
  virtual void CheckPermissions() {}

  void SetProtocolVersion(std::string_view version) { protocol_.version = version; }
  // Calls `done` later. `mechanism` is for operators. Repeated failures delay the answer.
  void LogIn(Credentials credentials, std::string mechanism,
             base::Callback<void(bool is_accepted)> done);
  void LogInAs(PrincipalPointer principal);  // For a client within this process.
  // For a client that acts for a request of another interface. Null has no effect.
  void SetAuditor(std::shared_ptr<Auditor> auditor) { auditor_ = std::move(auditor); }
  void ReportRefusedLogin(std::string_view user, std::string_view why);
  // May call `done` during the call. Requires: logged in.
  void EnterVhost(const std::string& vhost, base::Callback<void(Refusal)> done);
  // Replaces credentials that expire by a new secret of the same user. Has no effect for other
  // credentials. May call `done` during the call. Requires: has_entered().
  void UpdateSecret(base::Secret secret, base::Callback<void(Refusal)> done);
  // The same, but also verifies the secret if the credentials do not expire.
  enum class Renewal : uint8_t { kAccepted, kRefused, kOtherUser, kVhostRefused };
  void LogInAgain(base::Secret secret, base::Callback<void(Renewal)> done);
  bool has_entered() const { return has_entered_; }  // Stays true.

  Refusal AdmitChannel();  // If the channel is admitted, AddChannel() must follow.
  void AddChannel(std::unique_ptr<ClientChannel> channel);
  void RemoveChannel(uint16_t number);
  void RemoveChannels();  // The destructor of the subclass must call it.
  const Channels& channels() const { return channels_; }

  const std::string& alarm() const { return blocking_.alarm; }  // The reason; empty: no alarm.
  bool is_blocked() const { return blocking_.is_active; }
  bool is_told_blocked() const { return blocking_.is_told; }  // Also by a quota.
  // Returns whether the client's next request must wait: for a login, while it is blocked, or
  // because routing has used up the turn.
  bool IsPaused() const {
    return is_logging_in_ || blocking_.is_active || route_steps_ > kRouteStepsPerTurn;
  }
  void EndTurn();
  std::optional<base::MonotonicTime> Deadline() const;
  void OnTime(base::MonotonicTime now);

  // Deletes the auto-delete queues that lose their last consumer, shuts the channels, and deletes
  // the exclusive queues. So a client that connects after `done` can use their names again.
  void Leave(base::Callback<void()> done);
  // Abandons a login and ignores alarms, so that the answer of the client is read. Part of Leave().
  void BeginClosing();
  // Removes the client at once. `reason` is for the log; empty after a regular close.
  void End(std::string_view reason);

 private:
  struct PendingLogin;
  class RenewablePrincipal;
  struct StandbyWait {
    std::vector<QueuePointer> queues;
    base::Callback<void()> resume;
  };
  struct OwnQueue {
    std::string name;
    cluster::GroupId group;
  };
  struct Checks {  // When each is due.
    std::optional<base::MonotonicTime> expiry;
    std::optional<base::MonotonicTime> access;
    std::optional<base::MonotonicTime> channels;
    std::optional<base::MonotonicTime> standby;
  };
  struct Blocking {
    std::string alarm;       // Its reason. The client is blocked only when it publishes.
    bool is_active = false;  // The client is not read.
    bool is_told = false;    // Also about a quota, which does not stop the reading.
  };
  struct AtQuota {
    base::MonotonicTime until;  // At least.
    StoreDemand demand = {};    // The size for which the vhost had no room.
  };
  void OnLogin(Login login);
  void AnswerLogin();
  // Calls `done` with the answer of `principal`, possibly during this call.
  void AskForVhost(const Principal& principal, const std::string& vhost,
                   base::Callback<void(bool is_allowed)> done);
  void Renew(PrincipalPointer principal, base::Callback<void(Renewal)> done);
  void SetDeadlinesOfPrincipal();
  Refusal Admit(const Topology& topology, const std::string& vhost, bool is_allowed);
  Refusal RefuseVhost(const std::string& vhost, const std::string& why) const;
  Refusal RefuseForLimit(const std::string& vhost, const std::string& why) const;
  Actor ActorAs(std::string_view user) const;
  void Block(std::string_view reason);
  void Announce(std::string_view reason);
  void MaybeUnblock();
  uint64_t MemoryOfConnection() const;
  void AwaitConnectionRate(const std::string& vhost, base::Callback<void(Refusal)> done);
  void RetryAfter(const QuotaWait& wait, base::Callback<void()> retry);
  void CheckQuota();
  void CheckStandby(base::MonotonicTime now);
  void NoteOwnQueue(const cluster::Queue& queue);
  QueuePointer FindOwnQueue(const OwnQueue& own) const;  // Returns null if it was deleted.
  void DropExclusiveQueues(ResultFn<Changed> done);

  const ClientPlatform& platform_;
  const uint64_t id_;
  const Peer peer_;
  Protocol protocol_;
  Counters* const counters_;
  PrincipalPointer principal_;
  std::shared_ptr<Auditor> auditor_;         // Created when it is first needed.
  RenewablePrincipal* renewable_ = nullptr;  // Equals principal_ if the credentials expire.
  std::string user_;
  UserIdentity identity_;
  std::string vhost_;
  std::string mechanism_;
  std::unique_ptr<PendingLogin> login_;
  Checks checks_;
  std::vector<StandbyWait> standby_waits_;
  std::shared_ptr<VhostQuota> quota_;
  QuotaCharge memory_;
  std::optional<AtQuota> at_quota_;
  uint32_t quota_waits_ = 0;
  Channels channels_;
  std::vector<cluster::GroupId> acknowledged_;  // Since SendAcknowledgements(). Sorted.
  std::vector<OwnQueue> own_queues_;            // Some may have been deleted.
  Blocking blocking_;
  uint64_t route_steps_ = 0;  // Since EndTurn().
  bool is_logging_in_ = false;
  bool has_entered_ = false;
  bool is_leaving_ = false;
  bool has_exclusive_queues_ = false;
  base::Callback<void()> left_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
