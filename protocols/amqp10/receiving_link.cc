#include "protocols/amqp10/receiving_link.h"

#include <utility>

#include "protocols/refused_messages.h"

namespace warren::broker::amqp10_protocol {

void ReceivingLink::AcceptTarget(Connection::FieldsFn target) {
  Accept({.settle_mode = settle_mode_,
          .message_bytes_max = session().publisher().limits().message_bytes},
         target);
  ReceivingLink::Work();  // A client may send its first message without waiting.
}

void ReceivingLink::AcceptTarget() {
  AcceptTarget([this](Writer& writer) {
    WriteComposite(writer, Code::kTarget, [&] {
      WriteAddress(writer, request().target);
      writer.Copy(request().target.capabilities);
    });
  });
}

// ---- Credit

void ReceivingLink::Work() {
  const bool withdraws = TakesCreditBack();
  if (std::exchange(is_credit_withdrawn_, withdraws) != withdraws && credit_ > 0) SendFlow();
  const uint32_t wanted = WantedCredit();
  if (wanted == 0 || credit_ > wanted / 2 || has_received_detach()) return;
  credit_ = wanted;
  SendFlow();
}

void ReceivingLink::OnFlow(const Flow& flow) {
  if (flow.wants_echo) SendFlow();
}

void ReceivingLink::SendFlow() {
  session().SendFlow([this](Writer& writer) {
    writer.Uint(handle());
    writer.Uint(delivery_count_);
    writer.Uint(is_credit_withdrawn_ ? 0 : credit_);
  });
}

// ---- Messages

void ReceivingLink::OnTransfer(const Transfer& transfer, const base::Bytes& payload) {
  if (!is_attached()) {
    if (CodeOf(transfer.state) == Code::kTransactionalState)
      session().connection().DoomTransaction(TransactionIdIn(transfer.state));
    return RecordRefused(session().connection(), transfer.has_more ? 0 : 1, "its link has ended");
  }
  if (unfinished_ != nullptr) return Continue(transfer, payload);
  std::optional<Delivery> delivery = BeginDelivery(transfer);
  if (!delivery || !HasAllowedSize(payload.size())) return;
  if (transfer.is_aborted) return OnAborted(*delivery);
  if (transfer.has_more) {
    unfinished_ = std::make_unique<Unfinished>(Unfinished{.delivery = *std::move(delivery)});
    return Continue(transfer, payload);
  }
  delivery->message = payload;
  OnMessage(*std::move(delivery));
}

std::optional<ReceivingLink::Delivery> ReceivingLink::BeginDelivery(const Transfer& transfer) {
  Delivery delivery{.id = transfer.delivery_id.value_or(0), .is_settled = transfer.is_settled};
  if (CodeOf(transfer.state) == Code::kTransactionalState && Publishes()) {
    delivery.transaction = TransactionIdIn(transfer.state);
    session().local_transactions().Expect(*delivery.transaction);
  }
  if (!transfer.delivery_id || credit_ == 0) {
    RecordRefused(session().connection(), 1, "its link has no credit, or it has no delivery-id");
    Fail(credit_ == 0 ? Error{Condition::kTransferLimit, "the link has no credit"}
                      : Error{Condition::kInvalidField,
                              "the first transfer of a message needs a delivery-id"});
    return std::nullopt;
  }
  --credit_;
  ++delivery_count_;
  return delivery;
}

void ReceivingLink::OnAborted(const Delivery& delivery) {
  if (delivery.transaction) session().local_transactions().OnArrived(*delivery.transaction);
}

bool ReceivingLink::HasAllowedSize(uint64_t bytes) {
  const Refusal refusal = session().publisher().limits().Check(bytes, "");
  if (!refusal) return true;
  RecordRefused(session().connection(), 1, refusal->text);
  Fail({Condition::kMessageSize, Error::Of(*refusal).text});
  return false;
}

void ReceivingLink::Continue(const Transfer& transfer, const base::Bytes& payload) {
  UnfinishedBodies& all = *session().platform().unfinished;
  if (transfer.delivery_id.value_or(unfinished_->delivery.id) != unfinished_->delivery.id)
    return Fail({Condition::kInvalidField, "a message begins before the previous one is complete"});
  if (!HasAllowedSize(unfinished_->bytes.size() + payload.size())) return;
  unfinished_->delivery.is_settled |= transfer.is_settled;
  if (!unfinished_->refusal) unfinished_->bytes.Append(payload.view());
  if (transfer.has_more && !transfer.is_aborted) {
    if (!unfinished_->refusal)
      all.Grow(&unfinished_->id, payload.size(), session().connection(), this);
    return;
  }
  const std::unique_ptr<Unfinished> whole = std::move(unfinished_);
  all.End(&whole->id);
  if (transfer.is_aborted) return OnAborted(whole->delivery);
  if (whole->refusal) return Reject(whole->delivery, *whole->refusal);
  whole->delivery.message = whole->bytes.Freeze();
  OnMessage(std::move(whole->delivery));
}

void ReceivingLink::RefuseUnfinished(const amqp::ReplyError& error) {
  session().platform().unfinished->End(&unfinished_->id);
  RecordRefused(session().connection(), 1, error.text);
  unfinished_->bytes = base::BytesBuilder();
  unfinished_->refusal = Error::Of(error);
}

void ReceivingLink::OnStopped() {
  if (unfinished_ != nullptr) session().platform().unfinished->End(&unfinished_->id);
  unfinished_.reset();
}

// ---- Outcomes

void ReceivingLink::Settle(const Delivery& delivery, Connection::FieldsFn outcome) {
  if (!delivery.is_settled)
    session().SendDisposition(Session::Role::kReceiver, {delivery.id, delivery.id},
                              Session::Settles::kYes, outcome);
}

void ReceivingLink::Reject(const Delivery& delivery, Error error) {
  if (delivery.is_settled || error.ends_session) return Fail(std::move(error));
  session().Report(error);
  Settle(delivery, [&error](Writer& writer) {
    WriteComposite(writer, Code::kRejected, [&] { error.Write(writer); });
  });
}

amqp::Table ReceivingLink::Describe(ChannelRow* /*session*/) const {
  const char* const mode = settle_mode_ == SettleMode::kMixed     ? "mixed"
                           : settle_mode_ == SettleMode::kSettled ? "settled"
                                                                  : "unsettled";
  return {{"handle", int64_t{handle()}},
          {"link_name", name()},
          {"snd_settle_mode", mode},
          {"target_address", address() ? amqp::Value(*address()) : amqp::Value()},
          {"max_message_size", static_cast<int64_t>(session().publisher().limits().message_bytes)},
          {"delivery_count", int64_t{delivery_count_}},
          {"credit", int64_t{credit_}},
          {"unconfirmed_messages", int64_t{0}}};
}

}  // namespace warren::broker::amqp10_protocol
