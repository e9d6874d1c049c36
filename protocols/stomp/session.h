// StompSession: executes the frames of a STOMP client after CONNECT.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_set.h"

#include "broker/clients/client_channel.h"
#include "protocols/stomp/connection.h"
#include "protocols/stomp/conversion.h"

namespace warren::broker::stomp {

// Translates each frame to requests of its ClientChannel. A frame that STOMP itself does not allow
// gets an ERROR frame, and has no effect. If the broker refuses a request, the connection closes.
//
// Receipts are sent in the order of their frames. That of a SEND frame waits for the confirm.
//
// Thread safety: its shard only.
class StompSession final : public ClientChannel {
 public:
  explicit StompSession(Connection* connection)
      : ClientChannel(connection, 1), connection_(*connection) {}

  void Execute(Frame frame);  // Requires: not busy.
  bool IsBusy() const { return is_busy_ || receipt_bytes_ > kReceiptBytesMax; }
  void Flush();
  void FlushLater() override { connection_.RequestFlush(); }
  // Closes the connection if the user may no longer subscribe to one of its topics or exchanges.
  void CheckBindings();
  bool TakesMessages() const override {
    return !connection_.is_peer_gone() && connection_.TakesMessages();
  }

 private:
  static constexpr size_t kReceiptBytesMax = size_t{1} << 20;  // Of waiting receipts.
  struct Subscription {
    std::string id = {};  // Empty if the client has given none.
    std::string queue = {};
    bool has_own_queue = false;  // The queue was declared for a topic or an exchange.
    std::string exchange = {};   // With the key, the binding of its own queue.
    std::string key = {};
    bool acknowledges = false;
    bool is_cumulative = false;
    uint64_t first_tag = UINT64_MAX;  // Lower ones belong to an earlier subscription with this id.
    absl::btree_set<uint64_t> unacked = {};  // Delivery tags.
  };
  struct Receipt {
    std::string header;
    uint64_t confirm = 0;  // The number of the confirm that it waits for; 0: none.
  };
  struct OpenTransaction {
    std::vector<std::string> receipts;                      // Of its SEND frames.
    std::vector<std::pair<std::string, uint64_t>> settled;  // Consumer tags and delivery tags.
  };

  // session.cc: each frame ends with one call of Finish(), Reject() or a refusal in
  // ContinueUnless().
  void Finish(uint64_t confirm = 0);
  void Reject(std::string_view message, std::string_view detail);
  bool ContinueUnless(const Refusal& refusal);
  template <typename Result, typename Fn>
  ResultFn<Result> Then(Fn fn);  // The session is busy until the frame ends.
  void AddReceipt(std::string header, uint64_t confirm);
  void SendReceipts();
  // These return false or nullopt if they have rejected the frame.
  std::optional<Address> ReadDestination(const char* header);
  bool ReadTransaction(Transaction** transaction);
  void Begin();
  void EndTransaction();
  void Send();
  void PrepareReplies();
  void Publish();
  void OnRoom() override { Finish(confirm_); }
  void OnAccessDecided() override { Publish(); }

  // subscriptions.cc
  std::string ConsumerTag() const;
  void Subscribe();
  void DeclareAndConsume(const Address& source, Subscription subscription,
                         Consumer::Options options);
  void StartConsumer(Subscription subscription, Consumer::Options options,
                     base::Callback<void()> then);
  void Unsubscribe();
  void Requeue(uint64_t tag);
  void Acknowledge();
  void Deliver(const Deliveries& deliveries) override;
  void OnCancelledByBroker(const std::string& tag, ConsumerEnd why) override;
  void OnEvicted(const std::string& tag) override;
  void EndSubscription(const std::string& tag, const char* reason);

  Connection& connection_;
  bool is_busy_ = false;
  Frame frame_;  // The current frame. The next three are for SEND.
  Address target_;
  amqp::Properties properties_;
  uint64_t confirm_ = 0;
  bool prepares_message_ = false;  // The publisher has not seen the message of the SEND yet.

  std::deque<Receipt> receipts_;
  size_t receipt_bytes_ = 0;
  bool has_refused_message_ = false;  // The connection closes, and no receipts follow.
  absl::btree_set<uint64_t> unconfirmed_;
  absl::flat_hash_set<std::string>
      declared_;  // Queues of SEND frames. Forgotten if there are many.
  std::map<std::string, Subscription, std::less<>> subscriptions_;  // By consumer tag.
  std::map<std::string, OpenTransaction, std::less<>> open_transactions_;
};

template <typename Result, typename Fn>
ResultFn<Result> StompSession::Then(Fn fn) {
  is_busy_ = true;
  return Guard([this, fn = std::move(fn)](DirectoryResult<Result> result) mutable {
    if (ContinueUnless(RefusalOf(result))) fn(std::get<Result>(result));
  });
}

}  // namespace warren::broker::stomp
