#include "protocols/amqp10/coordinator.h"

#include <string>
#include <utility>

#include "formats/amqp10/sections.h"

namespace warren::broker::amqp10_protocol {

void Coordinator::Open(const Attach& attach) {
  if (HasSymbol(attach.target.value.elements().Next(), "amqp:distributed-transactions"))
    return Fail({Condition::kNotImplemented, "only local transactions are supported"});
  AcceptTarget([](Writer& writer) {
    WriteComposite(writer, Code::kCoordinator, [&] {
      WriteSymbols(writer, {"amqp:local-transactions", "amqp:multi-txns-per-ssn"});
    });
  });
}

void Coordinator::OnMessage(Delivery delivery) {
  constexpr size_t kRequestBytesMax = 4096;
  amqp10::Sections sections;
  const bool is_message =
      delivery.message.size() <= kRequestBytesMax &&
      amqp10::Sections::Parse(delivery.message.view(), &sections) == amqp10::SectionsFault::kNone;
  const Value request = is_message ? sections.first_body_section : Value();
  LocalTransactions& transactions = session().local_transactions();
  Fields fields(request);
  const bool has_id = !fields.Any().is_null();
  if (CodeOf(request) == Code::kDeclare && !has_id) {
    const std::string id = transactions.Declare(handle());
    if (id.empty()) return;
    return Settle(delivery, [&id](Writer& writer) {
      WriteComposite(writer, Code::kDeclared, [&] { writer.Binary(id); });
    });
  }
  if (CodeOf(request) != Code::kDischarge)
    return Reject(delivery,
                  {Condition::kDecode,
                   "a coordinator expects a declare without a global id, or a discharge"});
  const std::string id = TransactionIdIn(request);
  if (!transactions.Has(id))
    return Reject(delivery,
                  {Condition::kUnknownTransaction, "the session has no such transaction"});
  const bool has_failed = fields.Flag();
  delivery.message = {};
  auto accept = Guard([this, delivery] {
    Settle(delivery, [](Writer& writer) { WriteComposite(writer, Code::kAccepted); });
  });
  if (!has_failed && !transactions.IsDoomed(id)) return transactions.Commit(id, std::move(accept));
  transactions.RollBack(id);
  has_failed ? accept()
             : Reject(delivery, {Condition::kRolledBack,
                                 "a message or an outcome of the transaction was refused, or its "
                                 "link or queue has ended"});
}

void Coordinator::Close(base::Callback<void()> done) {
  session().local_transactions().ForgetLink(handle());
  done();
}

}  // namespace warren::broker::amqp10_protocol
