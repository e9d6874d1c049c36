#include "protocols/stomp/session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "protocols/refused_messages.h"

namespace warren::broker::stomp {

void StompSession::Execute(Frame frame) {
  frame_ = std::move(frame);
  const std::string& command = frame_.command;
  if (command == "SEND") return Send();
  if (command == "ACK" || command == "NACK") return Acknowledge();
  SendSettlement();
  if (command == "SUBSCRIBE") return Subscribe();
  if (command == "UNSUBSCRIBE") return Unsubscribe();
  if (command == "BEGIN") return Begin();
  if (command == "COMMIT" || command == "ABORT") return EndTransaction();
  if (command != "DISCONNECT")
    return Reject("Bad command", absl::StrCat("Could not interpret command '", command, "'"));
  is_busy_ = true;  // Flush() closes the connection after the earlier receipts.
  publisher().RestartStallTimer();
  FlushLater();
}

void StompSession::Finish(uint64_t confirm) {
  AddReceipt(ReceiptHeader(frame_), confirm);
  frame_ = Frame();
  if (std::exchange(is_busy_, false)) connection_.Resume();
}

void StompSession::Reject(std::string_view message, std::string_view detail) {
  if (std::exchange(prepares_message_, false)) RecordRefused(connection_, 1, detail);
  SendReceipts();
  connection_.Report(message, detail, ReceiptHeader(frame_));
  frame_.headers.clear();
  Finish();
}

bool StompSession::ContinueUnless(const Refusal& refusal) {
  if (!refusal) return true;
  if (std::exchange(prepares_message_, false)) RecordRefused(connection_, 1, refusal->text);
  SendReceipts();
  connection_.Fail(*refusal, ReceiptHeader(frame_));
  return false;
}

std::optional<Address> StompSession::ReadDestination(const char* header) {
  const std::string* const text = frame_.Find(header);
  if (text == nullptr) {
    Reject("Missing destination",
           absl::StrCat("'", frame_.command, "' must include a 'destination' header"));
    return std::nullopt;
  }
  absl::StatusOr<Address> address = ParseDestination(*text, connection_.stomp_config());
  if (address.ok()) return *std::move(address);
  Reject(absl::IsNotFound(address.status()) ? "Unknown destination" : "Invalid destination",
         std::string(address.status().message()));
  return std::nullopt;
}

// ---- Receipts -----------------------------------------------------------------------------------

void StompSession::AddReceipt(std::string header, uint64_t confirm) {
  if (header.empty()) return;
  receipt_bytes_ += header.size();
  receipts_.push_back({.header = std::move(header), .confirm = confirm});
  if (confirm == 0) SendReceipts();
}

void StompSession::SendReceipts() {
  if (has_refused_message_) return;
  const bool was_busy = IsBusy();
  std::optional<uint64_t> refused;
  const auto first_of = [this](uint64_t last, bool multiple) {
    return multiple ? unconfirmed_.begin() : unconfirmed_.find(last);
  };
  publisher().SendConfirms(
      [&](uint64_t last, bool multiple) {
        if (!refused) unconfirmed_.erase(first_of(last, multiple), unconfirmed_.upper_bound(last));
      },
      [&](uint64_t last, bool multiple) { refused = refused.value_or(*first_of(last, multiple)); });
  for (; !receipts_.empty() && !unconfirmed_.contains(receipts_.front().confirm);
       receipts_.pop_front()) {
    receipt_bytes_ -= receipts_.front().header.size();
    connection_.Send("RECEIPT\n" + receipts_.front().header);
  }
  if (was_busy && !IsBusy()) connection_.Resume();
  if (!refused) return;
  has_refused_message_ = true;
  const auto receipt = std::ranges::find(receipts_, *refused, &Receipt::confirm);
  connection_.Fail(
      amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                   "a queue is full or unavailable, and has not confirmed the message"),
      receipt == receipts_.end() ? ReceiptHeader(frame_) : receipt->header);
}

void StompSession::Flush() {
  FlushConsumers();
  SendReceipts();
  if (frame_.command != "DISCONNECT" || !ContinueUnless(publisher().CheckStalled())) return;
  if (!receipts_.empty() || publisher().has_waiting()) return;
  const std::string receipt = ReceiptHeader(frame_);
  connection_.Close(receipt.empty() ? "" : "RECEIPT\n" + receipt);
}

// ---- SEND ---------------------------------------------------------------------------------------

void StompSession::Send() {
  constexpr size_t kDeclaredMax = 1024;
  Transaction* transaction = nullptr;
  prepares_message_ = true;
  std::optional<Address> target = ReadDestination("destination");
  if (!target || !ReadTransaction(&transaction)) return;
  if (target->kind == Address::Kind::kTemporary)
    return Reject("Invalid destination", "/temp-queue/ is only valid in reply-to");
  absl::StatusOr<amqp::Properties> properties = PropertiesOf(frame_);
  if (!properties.ok()) return Reject("Invalid header", std::string(properties.status().message()));
  target_ = *std::move(target);
  properties_ = *std::move(properties);
  const bool is_declared = target_.kind != Address::Kind::kQueue ||
                           (declared_.contains(target_.key) && declarer().HasQueue(target_.key));
  if (is_declared) return PrepareReplies();
  absl::StatusOr<QueueDeclaration> queue = QueueFor(target_, frame_);
  if (!queue.ok()) return Reject("Invalid header", std::string(queue.status().message()));
  declarer().DeclareQueue(*std::move(queue), Then<QueueDeclared>([this](const QueueDeclared&) {
    if (declared_.size() >= kDeclaredMax) declared_.clear();
    declared_.insert(target_.key);
    PrepareReplies();
  }));
}

// Each /temp-queue/NAME of the connection has an exclusive queue, and a subscription with that id.
void StompSession::PrepareReplies() {
  if (!properties_.reply_to) return Publish();
  const std::optional<Address> address = ReadDestination("reply-to");
  if (!address) return;
  if (address->kind != Address::Kind::kTemporary) return Publish();
  Consumer::Options options;
  options.tag = *properties_.reply_to;
  options.no_ack = true;
  if (const auto known = subscriptions_.find(options.tag); known != subscriptions_.end()) {
    properties_.reply_to = known->second.queue;
    return Publish();
  }
  declarer().DeclareQueue({.exclusive = true, .auto_delete = true},
                          Then<QueueDeclared>([this, options](const QueueDeclared& declared) {
                            properties_.reply_to = declared.queue->name;
                            StartConsumer({.id = options.tag, .queue = declared.queue->name},
                                          options, [this] { Publish(); });
                          }));
}

void StompSession::Publish() {
  prepares_message_ = false;
  const std::string* const name = frame_.Find("transaction");
  Transaction* const transaction = name == nullptr ? nullptr : transactions().Find(*name);
  const std::string properties = properties_.Encode();
  const base::BytesChain body(frame_.body);
  const ClientMessage message{
      .exchange = target_.exchange,
      .routing_key = target_.key,
      .properties = properties,
      .body = body,
      .wants_confirm = transaction == nullptr && frame_.Find("receipt") != nullptr,
      .waits_at_quota = true};  // A nack would close the connection.
  const Refusal refusal = transaction == nullptr ? publisher().Publish(message)
                                                 : transactions().Publish(transaction, message);
  if (refusal && publisher().TakeRejection() && transaction == nullptr)
    return Reject("Quota reached", refusal->text);
  if (!ContinueUnless(refusal)) return;
  const Publisher::State state = publisher().state();
  is_busy_ = is_busy_ || state != Publisher::State::kReady;
  if (state == Publisher::State::kAwaitsAccess) return;
  confirm_ = message.wants_confirm ? publisher().confirms().last() : 0;
  if (confirm_ != 0) unconfirmed_.insert(confirm_);
  if (std::string receipt = transaction == nullptr ? "" : ReceiptHeader(frame_); !receipt.empty()) {
    if (!ContinueUnless(transactions().Charge(transaction, sizeof(receipt) + receipt.size())))
      return;
    open_transactions_[*name].receipts.push_back(std::move(receipt));
    frame_.headers.erase("receipt");
  }
  if (state == Publisher::State::kReady) Finish(confirm_);
}

// ---- Transactions -------------------------------------------------------------------------------

bool StompSession::ReadTransaction(Transaction** transaction) {
  const std::string* const name = frame_.Find("transaction");
  *transaction = name == nullptr ? nullptr : transactions().Find(*name);
  if (name == nullptr || *transaction != nullptr) return true;
  Reject("Bad transaction", absl::StrCat("there is no open transaction '", *name, "'"));
  return false;
}

void StompSession::Begin() {
  const std::string* const name = frame_.Find("transaction");
  if (name == nullptr)
    return Reject("Missing transaction", "'BEGIN' must include a 'transaction' header");
  if (transactions().Find(*name) != nullptr)
    return Reject("Bad transaction", absl::StrCat("the transaction '", *name, "' is already open"));
  if (ContinueUnless(transactions().Begin(*name))) Finish();
}

void StompSession::EndTransaction() {
  Transaction* transaction = nullptr;
  if (!ReadTransaction(&transaction)) return;
  if (transaction == nullptr)
    return Reject("Missing transaction",
                  absl::StrCat("'", frame_.command, "' must include a 'transaction' header"));
  const std::string name = frame_.Get("transaction");
  OpenTransaction ended = std::move(open_transactions_[name]);
  open_transactions_.erase(name);
  if (frame_.command == "COMMIT") {
    return transactions().Commit(
        name, Then<Changed>([this, receipts = std::move(ended.receipts)](Changed) {
          for (const std::string& receipt : receipts) AddReceipt(receipt, 0);
          Finish();
        }));
  }
  transactions().Rollback(name);
  for (const auto& [consumer, tag] : ended.settled) {
    const auto found = subscriptions_.find(consumer);
    if (found == subscriptions_.end() || tag < found->second.first_tag) {
      Requeue(tag);
    } else {
      found->second.unacked.insert(tag);
    }
  }
  Finish();
}

}  // namespace warren::broker::stomp
