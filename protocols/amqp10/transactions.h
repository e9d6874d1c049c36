// LocalTransactions: the transactions of a session (part 4 of the specification).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/callback.h"
#include "protocols/amqp10/frames.h"
#include "protocols/amqp10/outcome.h"
#include "queue/command.h"

namespace warren::broker::amqp10_protocol {

class Session;

// Returns the id in a transactional-state or a discharge. Shortens one that is too long to be ours.
std::string TransactionIdIn(const Value& composite);

// Adds the ids and the deliveries of this protocol to broker::Transactions. So a commit is atomic
// for each queue. A refusal ends the session. A transaction that has lost a part of its work is
// *doomed*: it can only be rolled back.
class LocalTransactions {
 public:
  struct Retired {  // A delivery to which the client has given an outcome within a transaction.
    std::optional<uint32_t> handle;  // Not set after the end of its link.
    uint64_t delivery_id = 0;
    uint64_t tag = 0;

    Code outcome = Code::kAccepted;
  };

  explicit LocalTransactions(Session* session) : session_(*session) {}

  // Returns the id; empty after a refusal.
  std::string Declare(uint32_t coordinator);
  // A message of the transaction has begun. It is doomed unless OnArrived() follows.
  void Expect(const std::string& id);
  void OnArrived(const std::string& id);
  void Retire(const std::string& id, const Retired& delivery, const Outcome& outcome,
              bool is_settled);
  // Returns how many of the deliveries are retired and were not settled before.
  uint64_t OnDisposition(DeliveryRange range, bool is_settled);
  void Doom(const std::string& id);  // Ignores an unknown id.
  void DoomDeliveriesOf(uint32_t handle);
  bool Has(const std::string& id) const { return open_.contains(id); }
  bool IsDoomed(const std::string& id) const;
  void Commit(const std::string& id, base::Callback<void()> done);  // A request of the session.
  void RollBack(const std::string& id);
  // Rolls back the transactions that this link has declared, and forgets that deliveries were its.
  void ForgetLink(uint32_t handle);

 private:
  struct Open {
    uint32_t coordinator = 0;
    std::vector<Retired> retired = {};
    uint64_t expected = 0;
    bool is_doomed = false;
  };

  Session& session_;
  std::set<uint64_t> unsettled_;  // Delivery ids of retired deliveries.
  std::map<std::string, Open> open_;
};

}  // namespace warren::broker::amqp10_protocol
