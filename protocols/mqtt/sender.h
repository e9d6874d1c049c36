// Sender: sends messages to a client, within its window.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"

#include "base/containers/ring.h"
#include "broker/clients/client_channel.h"
#include "broker/mqtt/requests.h"
#include "protocols/mqtt/subscriptions.h"

namespace warren::broker::mqtt {

class MqttSession;

// The packet id of a message in the session's own queue follows from its key, so a redelivery has
// the same id on any node. Other messages have the upper half of the ids.
//
// In a stored session, a packet id with QoS 2 is stored before its message is sent. PUBREC is
// stored before the message is acknowledged, and PUBREL follows both. So after a crash the client
// gets either PUBLISH or PUBREL again. PUBREL also frees the id of a message that has left its
// queue.
//
// The messages of queues wait while a page of retained messages is read and sent. So a retained
// message never follows a newer one of its topic.
//
// Thread safety: its shard only.
class Sender {
 public:
  struct RetainedRequest {
    Scan scan = {};
    SubscriptionOptions options = {};
  };
  Sender(MqttSession* session, QuotaCharge memory)
      : session_(*session), memory_(std::move(memory)) {}

  void Resume(const Part& part);  // Ignores the parts of others.
  void Start();                   // Call after CONNACK.
  void Stop() { is_stopped_ = true; }
  void Hold(bool holds);  // Makes the messages of queues wait.
  bool TakesMessages() const;

  void Deliver(const Deliveries& deliveries);
  void KeepRelayed();  // Takes the relay's messages, because a filter moves to a queue.
  void SendRetained(RetainedRequest request);
  void CancelRetained(std::string_view filter);
  void OnAcknowledgement(Type type, const Acknowledgement& packet);
  void Flush();

 private:
  struct Outgoing {
    base::Bytes content = {};
    uint64_t tag = 0;  // 0: the message is not acknowledged to a queue.
    uint64_t key = 0;  // Only in the session's own queue.
    bool is_redelivered = false;
    // Only a retained message has it before it is sent.
    std::optional<Selection> selection = {};
    QueuePointer queue = {};  // Null for a retained message.
    enum class Access : uint8_t { kUnknown, kAsked, kAllowed, kRefused };
    Access access = Access::kUnknown;  // To the message's own key.
  };
  struct InFlight {
    enum class Awaits : uint8_t { kPuback, kPubrec, kStore, kPubcomp };
    Awaits awaits = Awaits::kPuback;
    uint64_t tag = 0;
    uint64_t mark = 0;  // Identifies a message of the session's own queue.
    cluster::GroupId group = {};
  };
  struct Repeatable {
    uint64_t mark = 0;
    bool is_settling = false;  // Its queue has delivered it again.
  };

  // A packet that waits until its id is stored, or for an earlier packet.
  struct Unwritten {
    PacketWriter packet;
    base::Bytes payload = {};
    bool awaits_store = false;
  };

  void Push(base::Ring<Outgoing>* line, Outgoing outgoing);
  void SendAll();
  bool TakeRelayed();
  void SendRelayed();
  bool SendFrom(base::Ring<Outgoing>* line);
  bool HasTurn();
  void CountSteps(uint64_t steps);
  bool Send(base::Ring<Outgoing>* line);
  void CheckAccess(base::Ring<Outgoing>* line, std::string key);
  static bool FollowsRepetitions(const Outgoing& outgoing, const Message& message);
  bool WasReceived(const Outgoing& outgoing, const Message& message, uint16_t id);
  void ForgetReceived(uint16_t id);
  bool WasBegun(const Outgoing& outgoing, const Message& message, uint16_t id);
  bool Write(const Outgoing& outgoing, const Message& message, const std::string& topic,
             uint16_t id);
  void OnIdStored();
  uint16_t NextFreeId();
  void Settle(uint64_t tag, queue::Verdict verdict);
  void OnReceived(uint16_t id, InFlight* flight);
  void WhenSettled(cluster::GroupId group, base::Callback<void()> then);
  void ReadRetained();

  MqttSession& session_;
  base::Ring<Outgoing> retained_;
  base::Ring<Outgoing> unacknowledged_;  // From the queue for QoS 0, or the relay.
  base::Ring<Outgoing> acknowledged_;    // From the other queues.
  std::list<RetainedRequest> scans_;
  absl::btree_map<uint16_t, InFlight> in_flight_;
  // The messages that the client has received from an earlier connection, by their ids.
  // Their queue may deliver them again, until it has stored their acknowledgements.
  std::map<uint16_t, Repeatable> received_;
  // The marks of messages that an earlier connection may have sent, and that have no PUBREC.
  std::map<uint16_t, uint64_t> unanswered_;
  std::list<Unwritten> unwritten_;  // The first one awaits the store.
  std::map<std::string, uint16_t, std::less<>> aliases_;
  uint64_t held_bytes_ = 0;  // In the three lines and the aliases.
  QuotaCharge memory_;       // For those that are left after a flush.
  uint64_t steps_ = 0;       // Until the vhost is charged for them.
  uint16_t last_free_id_ = 0;
  bool awaits_turn_ = false;
  bool is_held_ = true;
  bool is_reading_ = false;  // A page.
  bool is_stopped_ = false;
};

}  // namespace warren::broker::mqtt
