// MqttSession: executes the packets of an MQTT client after its login.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/clients/client_channel.h"
#include "broker/mqtt/relay.h"
#include "broker/mqtt/store.h"
#include "protocols/mqtt/connection.h"
#include "protocols/mqtt/receiver.h"
#include "protocols/mqtt/sender.h"
#include "protocols/mqtt/subscriptions.h"

namespace warren::broker::mqtt {

// Takes the client id, resumes or ends its earlier session, and keeps the queues and bindings of
// the subscriptions. Its Receiver has the client's messages, and its Sender those for the client.
//
// Thread safety: its shard only.
class MqttSession final : public ClientChannel, private RelayReader::Listener {
 public:
  explicit MqttSession(Connection* connection);

  void Open(const std::optional<Publish>& will);  // Accepts or fails the connection, later.
  void Execute(const FixedHeader& header, const base::Bytes& body);  // Requires: not busy.
  bool IsBusy() const { return is_busy_ || receiver_.IsFull(); }
  bool HasUnfinishedMessages() const { return receiver_.HasUnfinished(); }
  void Flush();
  void FlushLater() override { connection_.RequestFlush(); }
  void CheckPermissions();
  void Release() override;

  // ---- For its parts
  Connection& connection() const { return connection_; }
  bool is_stored() const { return connection_.terms().expiry_seconds > 0; }
  Doubt doubt() const { return doubt_; }
  uint64_t publisher_hash() const { return publisher_hash_; }  // See Envelope::publisher.
  const Subscriptions& subscriptions() const { return subscriptions_; }
  RelayReader* relay() const { return relay_.get(); }  // May be null.
  Store& store() const { return *connection_.platform().mqtt; }
  using ClientChannel::Guard;
  using ClientChannel::ReportError;
  // Returns a callback for the store that calls fn(Result) on this shard, or fails the connection.
  template <typename Result, typename Fn>
  AnswerFn<Result> WhenStored(Fn fn);
  void CheckReading(std::string key, base::Callback<void(Refusal)> done);  // Like Require().
  // Writes a part of the session, or erases it. `then` may be null.
  void SetPart(std::string name, std::optional<std::string> value,
               base::Callback<void(const queue::ProducerStamp&)> then);

 private:
  // A stored session has a part for each of its own queues, so that it notices their deletion.
  static constexpr char kQueuePart = 'q';
  using Step = base::Callback<void(Refusal)>;
  // The SUBSCRIBE or UNSUBSCRIBE that is being executed.
  struct Request {
    base::Bytes body;
    FilterList filters;
    QuotaCharge memory;
    std::string codes = {};
    std::vector<Sender::RetainedRequest> retained = {};
    std::map<std::string_view, size_t> places = {};  // In `retained`, by filter.
  };

  // session.cc
  void Inspect(base::Callback<void()> then);
  void LoadSubscriptions(uint8_t qos, base::Callback<void()> then);
  void LoadInTurn(Directory::Bindings bindings, size_t next, base::Callback<void()> then);
  bool HasRoomToResume();
  QueueAccess::Needs NeedsOfSubscriptions() const;
  void Take(std::optional<Will> will, uint64_t confirmed_version = 0);
  void OnTaken(Claimed claimed);
  void Resume(std::vector<Part> parts);
  void CheckQueue(const Part& part);
  bool IgnoresQos2() const;
  void EndOldSession();
  void DeleteOldQueues(std::vector<QueuePointer> queues);
  void ResumeQueues(uint8_t qos, std::vector<Subscription> shared);
  std::optional<Error> ResolveAlias(Publish* packet);
  void PublishAfterWills(uint8_t first, const base::Bytes& body);
  void OnPublish(uint8_t first, const base::Bytes& body);
  void OnAcknowledgement(Type type, const Acknowledgement& packet);
  void OnDisconnect(const Acknowledgement& packet);
  bool AwaitsQueues() { return publisher().has_waiting() || receiver_.HasOpenExchanges(); }
  void ContinueDisconnecting();
  void OnClaimEnded(Eviction why);
  void EndConnection();
  void ReleaseClaim();
  void Finish();
  QueuePointer FindQueue(const std::string& name) const;

  // subscribing.cc
  void BeginRequest(const base::Bytes& body, const FilterList& filters);
  void NextFilter();
  void EndFilter(uint8_t code);
  void Subscribe(const FilterList::Entry& entry);
  void AskForRetained(std::string_view filter, SubscriptionOptions options);
  void Unsubscribe(std::string_view name);
  void RefuseFilter(const amqp::ReplyError& error);
  void AnswerRequest();
  void Add(Subscription added, Step done);
  void AddWithQueue(Subscription added, Step done);
  QueueAccess::Needs NeedsOf(const Subscription& subscription) const;
  void ConsumeFrom(const Subscription& subscription, Step done);
  void StartConsumer(const QueuePointer& queue, Step done);
  void Bind(Subscription added, Step done);
  void BindRelay(Subscription added, Step done);
  void Replace(Subscription added, Step done);
  void Remove(const Subscription& subscription, Step done);
  void RemoveBindings(std::string key, std::vector<cluster::Binding> bindings, Step done);
  void LeaveShare(const std::string& queue, Step done);
  void ChargeSubscriptions();  // Requires: the client has no aliases yet.

  void Deliver(const Deliveries& deliveries) override { sender_.Deliver(deliveries); }
  void OnCancelledByBroker(const std::string& tag, ConsumerEnd why) override;
  bool TakesMessages() const override { return sender_.TakesMessages(); }
  void OnRelayed() override { FlushLater(); }
  void OnRelayEnded(const amqp::ReplyError& why) override {
    connection_.Fail(Error{Reason::kUnavailable, why.text});
  }
  void OnRoom() override { receiver_.Continue(); }
  void OnAccessDecided() override { receiver_.Continue(); }
  void OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue,
                 queue::Refusal reason) override {
    receiver_.OnRefused(first, last, queue, reason);
  }

  Connection& connection_;
  const uint64_t publisher_hash_;
  Subscriptions subscriptions_;
  QuotaCharge memory_;  // For the subscriptions and the aliases.
  Receiver receiver_{this};
  Sender sender_{this, QuotaCharge(connection_.quota(), VhostQuota::Gauge::kSocketBuffers)};
  std::unique_ptr<RelayReader> relay_;
  std::unique_ptr<Request> request_;
  std::vector<std::string> aliases_;      // The topics of the client's aliases, from 1 on.
  std::string will_key_;                  // Empty: no will.
  std::vector<std::string> will_topics_;  // Until it publishes to one; see Claimed.
  Farewell farewell_{.sends_will = false};
  std::vector<std::string>
      lost_parts_;  // Of deleted queues and refused shares, until the client knows.
  std::set<std::string> idle_shares_;  // The queues of shares that it has joined, but not resumed.
  Doubt doubt_ = Doubt::kNone;
  bool has_claimed_ = false;
  bool may_configure_ = false;  // The queues of the session.
  bool is_present_ = false;     // As CONNACK reports it.
  bool is_busy_ = false;
  bool is_disconnecting_ = false;
  bool awaits_release_ = false;
  bool is_displaced_ = false;  // By a takeover, before its client has left.
};

template <typename Result, typename Fn>
AnswerFn<Result> MqttSession::WhenStored(Fn fn) {
  return OnShard<absl::StatusOr<Result>>(
      connection_.platform(),
      Guard([this, fn = std::move(fn)](absl::StatusOr<Result> result) mutable {
        connection_.OnOpeningStep();
        result.ok() ? fn(*std::move(result)) : connection_.Fail(result.status());
      }));
}

}  // namespace warren::broker::mqtt
