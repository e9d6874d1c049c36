// Transactions: the messages and acknowledgements of a channel that wait for a commit.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/consuming/subscriber.h"
#include "broker/limits/vhost_quota.h"
#include "broker/ports/lifetime.h"
#include "broker/ports/rows.h"
#include "broker/publishing/publisher.h"

namespace warren::broker {

struct Transaction {
  struct Settlement {
    UnsettledRun run;
    queue::Verdict verdict = queue::Verdict::kSettle;
    Modification modification = {};
  };
  std::vector<OutgoingMessage> messages;  // Those without a queue return to the client.
  std::vector<Settlement> settlements;
  size_t bytes = 0;
};

// A commit publishes one batch to each queue, which the queue stores completely or not at all. When
// all queues have answered, the settlements follow, as one command for each queue. When all queues
// have executed them, the commit is answered. If a commit fails in between, messages may have been
// published and may be delivered again, but none are lost.
//
// All transactions of the channel together are limited to ClientConfig::transaction_bytes_max. The
// caller must close the channel after a refusal.
//
// Thread safety: its shard only.
class Transactions {
 public:
  // All pointers must outlive it.
  Transactions(const ClientPlatform* platform, Publisher* publisher, Subscriber* subscriber)
      : platform_(*platform), publisher_(*publisher), subscriber_(*subscriber) {}

  Refusal Begin(const std::string& name);  // Requires: there is none with this name.
  // Returns null if there is none. The pointer is valid until the commit or the rollback.
  Transaction* Find(std::string_view name);
  Refusal Publish(Transaction* transaction, const ClientMessage& message);  // See Publisher.
  // Counts memory that the protocol keeps until the transaction ends.
  Refusal Charge(Transaction* transaction, size_t bytes);

  // Both functions end the transaction, which must exist. The channel must not publish or commit
  // before `done` is called.
  void Commit(std::string_view name, ResultFn<Changed> done);
  // Settled messages become unacknowledged again. They are not delivered again.
  void Rollback(std::string_view name);
  void Stop();  // Drops all transactions, and returns their settled messages to the queues.

  // A queue did not execute a settlement, because it had already taken the messages back.
  void OnSettledTooLate(const cluster::Queue& queue);
  void AddTo(ChannelRow* row) const;

 private:
  struct PendingCommit {
    std::vector<Transaction::Settlement> settlements;  // Until they are sent.
    ResultFn<Changed> done;
    size_t settling = 0;  // Queues that have not executed the settlements yet.
    bool lost_settlements = false;
  };
  Transaction Take(std::string_view name);
  void SendSettlements();
  void OnSettled();

  const ClientPlatform& platform_;
  Publisher& publisher_;
  Subscriber& subscriber_;
  std::map<std::string, Transaction, std::less<>> open_;
  QuotaCharge memory_ = ChargeMemory(publisher_.quota());  // Of all open transactions.
  std::unique_ptr<PendingCommit> commit_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
