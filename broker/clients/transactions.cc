#include "broker/clients/transactions.h"

#include <utility>

#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"

namespace warren::broker {
namespace {

// Approximate memory of a transaction, or of a message without its content.
constexpr size_t kOverheadBytes = 256;

amqp::ReplyError PartialCommit(const char* why) {
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                      absl::StrCat("partial tx completion: ", why));
}

void PutBack(const std::vector<Transaction::Settlement>& settlements, Subscriber& subscriber) {
  for (const Transaction::Settlement& each : settlements) subscriber.PutBack(each.run);
}

}  // namespace

Refusal Transactions::Begin(const std::string& name) {
  return Charge(&open_[name], kOverheadBytes + name.size());
}

Transaction* Transactions::Find(std::string_view name) {
  const auto found = open_.find(name);
  return found == open_.end() ? nullptr : &found->second;
}

Refusal Transactions::Publish(Transaction* transaction, const ClientMessage& message) {
  const size_t before = transaction->messages.size();
  if (Refusal refusal = publisher_.Publish(message, &transaction->messages)) return refusal;
  size_t bytes = 0;
  for (OutgoingMessage& kept : std::span(transaction->messages).subspan(before)) {
    kept.content = base::BytesChain(kept.content.Flatten());  // A slice keeps the whole read.
    bytes += kept.content.size() + kOverheadBytes + kept.to.size() * sizeof(QueuePointer);
  }
  return Charge(transaction, bytes);
}

Refusal Transactions::Charge(Transaction* transaction, size_t bytes) {
  transaction->bytes += bytes;
  memory_.Set(memory_.bytes() + bytes);
  if (memory_.IsFarBeyondMemory()) {
    return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                        memory_.quota()->WhyStopped(Quota::kMemoryBytes));
  }
  const uint64_t bytes_max = platform_.config->transaction_bytes_max;
  if (memory_.bytes() <= bytes_max) return std::nullopt;
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                      absl::StrCat("transaction is larger than configured max size ", bytes_max));
}

Transaction Transactions::Take(std::string_view name) {
  Transaction transaction = std::move(open_.extract(open_.find(name)).mapped());
  memory_.Set(memory_.bytes() - transaction.bytes);
  return transaction;
}

void Transactions::Rollback(std::string_view name) { PutBack(Take(name).settlements, subscriber_); }

void Transactions::Commit(std::string_view name, ResultFn<Changed> done) {
  Transaction transaction = Take(name);
  commit_ = std::make_unique<PendingCommit>(
      PendingCommit{.settlements = std::move(transaction.settlements), .done = std::move(done)});
  // The commit may wait for long.
  QuotaCharge memory = ChargeMemory(publisher_.quota(), transaction.bytes);
  if (Refusal refusal = publisher_.CheckRoom(transaction.messages))
    return std::exchange(commit_->done, nullptr)(*std::move(refusal));
  publisher_.Commit(
      std::move(transaction.messages), [this, memory = std::move(memory)](bool is_stored) {
        if (is_stored) return SendSettlements();
        // Stop() returns the settled messages.
        std::exchange(commit_->done, nullptr)(PartialCommit("a queue refused a message"));
      });
}

void Transactions::SendSettlements() {
  absl::btree_map<cluster::GroupId, QueuePointer> queues;
  for (const Transaction::Settlement& each : std::exchange(commit_->settlements, {})) {
    subscriber_.Settle(each.run, each.verdict, each.modification);
    const QueuePointer& queue = each.run.holder->handle->queue();
    queues.emplace(queue->group, queue);
  }
  subscriber_.SendSettlement();
  commit_->settling = queues.size() + 1;
  for (const auto& [group, queue] : queues) {
    platform_.handles->CatchUp(group, lifetime_.Guard([this, queue](CaughtUp result) {
      if (result != CaughtUp::kExecuted) OnSettledTooLate(*queue);
      OnSettled();
    }));
  }
  OnSettled();
}

// If the queue was deleted, its messages no longer exist, so there is nothing to settle.
void Transactions::OnSettledTooLate(const cluster::Queue& queue) {
  if (commit_ == nullptr) return;
  const VhostView* const vhost = platform_.topology()->FindVhost(queue.vhost);
  const QueuePointer* const known = vhost == nullptr ? nullptr : vhost->FindQueue(queue.name);
  if (known != nullptr && (*known)->group == queue.group) commit_->lost_settlements = true;
}

// Called once for each queue that has executed the settlements, and once more.
void Transactions::OnSettled() {
  if (--commit_->settling > 0) return;
  const std::unique_ptr<PendingCommit> commit = std::move(commit_);
  if (!commit->lost_settlements) return commit->done(Changed());
  commit->done(PartialCommit("a queue did not carry out an acknowledgement"));
}

void Transactions::Stop() {
  lifetime_.End();
  if (commit_ != nullptr) PutBack(commit_->settlements, subscriber_);
  commit_.reset();
  for (const auto& [name, transaction] : std::exchange(open_, {}))
    PutBack(transaction.settlements, subscriber_);
  memory_.Set(0);
}

void Transactions::AddTo(ChannelRow* row) const {
  for (const auto& [name, transaction] : open_) {
    row->transactional = true;
    row->uncommitted += transaction.messages.size();
    for (const Transaction::Settlement& each : transaction.settlements) {
      row->acks_uncommitted += each.run.keys.size();
    }
  }
}

}  // namespace warren::broker
