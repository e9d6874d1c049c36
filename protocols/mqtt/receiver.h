// Receiver: publishes the messages of a client, and acknowledges them in their order.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"

#include "base/containers/ring.h"
#include "broker/access/principal.h"
#include "broker/mqtt/requests.h"
#include "protocols/mqtt/conversion.h"
#include "queue/effect.h"

namespace warren::broker::mqtt {

class MqttSession;

// A retained message is stored before it is routed, so a new subscriber finds it in one place or
// the other.
//
// A stored session keeps a part for each message with QoS 2 until its PUBREL. The part is written
// before the message is published with the part's stamp. If the client repeats the message, on any
// node, it gets the same stamp, and each queue stores it once.
//
// Thread safety: its shard only.
class Receiver {
 public:
  struct Flags {
    uint16_t id = 0;
    uint8_t qos = 0;
    bool retains = false;
    bool is_repeated = false;
  };
  explicit Receiver(MqttSession* session) : session_(*session) {}

  void Resume(const Part& part);  // Ignores the parts of others.
  // `refusal` is the result of an earlier check. Requires: !IsFull().
  void Receive(Flags flags, Published message, const Refusal& refusal);
  void OnRelease(uint16_t id);
  bool IsFull() const;
  // True until each message with QoS 2 is routed, and the session has noted its outcome.
  bool HasOpenExchanges() const {
    return (!unpublished_.empty() && !unreleased_.empty()) || unanswered_once_ > 0;
  }
  bool HasUnfinished() const { return !unpublished_.empty() || unanswered_once_ > 0; }

  // ---- For the publisher
  void Continue();
  void OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue, queue::Refusal reason);
  void SendAnswers();
  void Stop();

 private:
  struct Incoming {
    Flags flags = {};
    Published message = {};
    uint8_t awaited_writes = 0;
    std::optional<queue::ProducerStamp> stamp = {};
    std::optional<Error> result = {};  // If it is set, the message is only answered.
  };
  struct Answer {
    Flags flags = {};
    uint64_t confirm = 0;  // The number that it waits for; 0: none.
    Error result = {};
  };
  // A message with QoS 2 before its PUBREL.
  struct Unreleased {
    enum class State : uint8_t { kInterrupted, kPublishing, kPublished };
    uint64_t hash = 0;  // A client that has lost its own state uses the id for another message.
    State state = State::kPublishing;
    queue::ProducerStamp stamp = {};  // Only for kInterrupted.
  };
  struct Failure {
    Error error;
    bool is_stamp_refused = false;
  };

  bool BeginOnce(Incoming* incoming);
  void Retain(Incoming* incoming);
  Incoming& OnWritten(uint64_t number);
  bool Publish(Incoming* incoming);
  Error Judge(const amqp::ReplyError& error, const Flags& flags);
  bool EndOnce(const Answer& answer, bool is_stamp_refused);

  MqttSession& session_;
  base::Ring<Incoming> unpublished_;
  uint64_t first_unpublished_ = 0;  // Numbers them for callbacks.
  uint64_t unpublished_bytes_ = 0;
  base::Ring<Answer> answers_;
  absl::btree_set<uint64_t> unconfirmed_;
  std::map<uint64_t, Failure> failures_;  // By confirm.
  absl::flat_hash_map<uint16_t, Unreleased> unreleased_;
  uint32_t unanswered_once_ = 0;  // The answers to QoS 2, in a stored session.
  uint32_t releases_ = 0;         // PUBCOMP waits for the store.
  bool is_forgetting_ = false;    // The first answer waits for the store.
  bool is_stopped_ = false;
};

}  // namespace warren::broker::mqtt
