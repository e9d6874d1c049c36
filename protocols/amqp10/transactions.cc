#include "protocols/amqp10/transactions.h"

#include <algorithm>
#include <utility>

#include "protocols/amqp10/consuming_link.h"
#include "protocols/amqp10/session.h"

namespace warren::broker::amqp10_protocol {

std::string TransactionIdIn(const Value& composite) {
  constexpr size_t kIdBytesMax = 32;
  return std::string(composite.elements().Next().AsBytes().value_or("").substr(0, kIdBytesMax));
}

std::string LocalTransactions::Declare(uint32_t coordinator) {
  std::string id = session_.connection().NewTransactionId();
  if (const Refusal refusal = session_.transactions().Begin(id)) {
    session_.Fail(Error::Of(*refusal));
    return "";
  }
  open_.emplace(id, Open{coordinator});
  return id;
}

// A transaction cannot span sessions. If it is another session's, it must not commit without this.
void LocalTransactions::Expect(const std::string& id) {
  const auto found = open_.find(id);
  if (found == open_.end()) return session_.connection().DoomTransaction(id);
  ++found->second.expected;
}

void LocalTransactions::OnArrived(const std::string& id) {
  const auto found = open_.find(id);
  if (found != open_.end() && found->second.expected > 0) --found->second.expected;
}

uint64_t LocalTransactions::OnDisposition(DeliveryRange range, bool is_settled) {
  if (!is_settled) return unsettled_.contains(range.first) ? range.last - range.first + 1 : 0;
  const size_t before = unsettled_.size();
  unsettled_.erase(unsettled_.lower_bound(range.first), unsettled_.upper_bound(range.last));
  return before - unsettled_.size();
}

void LocalTransactions::Doom(const std::string& id) {
  if (const auto found = open_.find(id); found != open_.end()) found->second.is_doomed = true;
}

// The end of a temporary queue is that of its reader, and no loss.
bool LocalTransactions::IsDoomed(const std::string& id) const {
  const Transaction* const transaction = session_.transactions().Find(id);
  if (transaction == nullptr || open_.at(id).is_doomed || open_.at(id).expected > 0) return true;
  const std::shared_ptr<const Topology> topology = session_.connection().platform().topology();
  const VhostView* const vhost = topology->FindVhost(session_.connection().vhost());
  const auto is_deleted = [vhost](const QueuePointer& queue) {
    if (queue->owner || queue->auto_delete) return false;
    const QueuePointer* const now = vhost == nullptr ? nullptr : vhost->FindQueue(queue->name);
    return now == nullptr || (*now)->group != queue->group;
  };
  return std::ranges::any_of(transaction->messages, [&](const OutgoingMessage& each) {
    return std::ranges::any_of(each.to, is_deleted);
  });
}

void LocalTransactions::DoomDeliveriesOf(uint32_t handle) {
  for (auto& [id, transaction] : open_)
    transaction.is_doomed |=
        std::ranges::count(transaction.retired, std::optional(handle), &Retired::handle) > 0;
}

void LocalTransactions::Retire(const std::string& id, const Retired& delivery,
                               const Outcome& outcome, bool is_settled) {
  const auto found = open_.find(id);
  if (found == open_.end()) {
    session_.connection().DoomTransaction(id);
    return session_.Fail({Condition::kUnknownTransaction, "the session has no such transaction"});
  }
  if (!is_settled) unsettled_.insert(delivery.delivery_id);
  Transaction* const transaction = session_.transactions().Find(id);
  session_.Settle(delivery.tag, /*multiple=*/false, *outcome.verdict, transaction,
                  outcome.modification);
  found->second.retired.push_back(delivery);
  if (const Refusal refusal = session_.transactions().Charge(
          transaction, sizeof(Retired) + sizeof(Transaction::Settlement) +
                           outcome.modification.annotations.size()))
    session_.Fail(Error::Of(*refusal));
}

// A failed commit may have taken effect in some queues, so it is not reported as a rollback.
void LocalTransactions::Commit(const std::string& id, base::Callback<void()> done) {
  session_.SendSettlement();  // If these outcomes come too late, that is no fault of the commit.
  session_.BeginRequest();
  auto finish = [this, retired = std::move(open_.extract(id).mapped().retired),
                 done = std::move(done)](const DirectoryResult<Changed>& result) mutable {
    if (const Refusal refusal = RefusalOf(result)) return session_.Fail(Error::Of(*refusal));
    for (const Retired& each : retired) {
      if (unsettled_.erase(each.delivery_id) == 0 || !each.handle) continue;
      const auto own = static_cast<uint32_t>(each.delivery_id);
      session_.SendDisposition(Session::Role::kSender, {own, own}, Session::Settles::kYes,
                               [&each](Writer& writer) { WriteComposite(writer, each.outcome); });
    }
    done();
    session_.EndRequest();
  };
  session_.transactions().Commit(id, std::move(finish));
}

// The client cannot settle a delivery twice, so one that it has settled returns to its queue.
void LocalTransactions::RollBack(const std::string& id) {
  const Open ended = std::move(open_.extract(id).mapped());
  session_.transactions().Rollback(id);
  for (const Retired& each : ended.retired) {
    if (unsettled_.erase(each.delivery_id) == 0 || !each.handle) {
      session_.Settle(each.tag, /*multiple=*/false, queue::Verdict::kFail, nullptr);
    } else {
      static_cast<ConsumingLink&>(*session_.FindLink(*each.handle))
          .PutBack(each.delivery_id, each.tag);
    }
  }
}

void LocalTransactions::ForgetLink(uint32_t handle) {
  std::vector<std::string> declared;
  for (auto& [id, transaction] : open_) {
    if (transaction.coordinator == handle) declared.push_back(id);
    for (Retired& each : transaction.retired) {
      if (each.handle == handle) each.handle.reset();
    }
  }
  for (const std::string& id : declared) RollBack(id);
}

}  // namespace warren::broker::amqp10_protocol
