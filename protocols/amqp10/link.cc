#include "protocols/amqp10/link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/publishing/reply_to.h"

namespace warren::broker::amqp10_protocol {

Link::Link(Session* session, const Attach& attach)
    : session_(*session), handle_(attach.handle), sends_(attach.is_from_receiver) {}

// ---- Attaching

void Link::Begin(const base::Bytes& frame, const Attach& attach) {
  constexpr size_t kNameBytesMax = 4096;
  constexpr uint64_t kLinkBytes = 1024;
  constexpr uint64_t kCopiesOfFrame = 3;  // The name and the address are kept, also decoded.
  // A parsed SQL filter has a node for each of its tokens, whose number is limited.
  constexpr uint64_t kCopiesOfFilter = 64;
  constexpr uint64_t kParsedFilterBytesMax = 32 << 10;
  const uint64_t filter_bytes =
      std::min(kCopiesOfFilter * attach.source.filters.data().size(), kParsedFilterBytesMax);
  session_.BeginRequest();
  request_ = std::make_unique<Request>(Request{frame, attach});
  DirectoryResult<QuotaCharge> memory =
      session_.access().AdmitUse(kLinkBytes + kCopiesOfFrame * frame.size() + filter_bytes);
  if (const Refusal refusal = RefusalOf(memory)) return Fail(Error::Of(*refusal));
  memory_ = std::get<QuotaCharge>(std::move(memory));
  if (attach.name.size() > kNameBytesMax)
    return Fail({Condition::kInvalidField,
                 absl::StrCat("the name of a link may have ", kNameBytesMax, " bytes")});
  name_ = Printable(attach.name);
  const Terminus& terminus = sends_ ? attach.source : attach.target;
  if (terminus.address) address_ = Printable(*terminus.address);
  if (attach.resumes_deliveries)
    return Fail({Condition::kNotImplemented, "unsettled deliveries cannot be resumed"});
  Open(attach);
}

void Link::SendAttach(const Answer& answer, Connection::FieldsFn terminus) {
  const Attach& attach = request_->attach;
  session_.Send(Code::kAttach, [&](Writer& writer) {
    writer.String(attach.name);
    writer.Uint(handle_);
    writer.Bool(!sends_);
    writer.Ubyte(static_cast<uint8_t>(answer.settle_mode));
    writer.Ubyte(answer.receiver_settles_second ? 1 : 0);
    sends_ ? terminus(writer) : writer.Copy(attach.source.value);
    sends_ ? writer.Copy(attach.target.value) : terminus(writer);
    writer.Null();                            // unsettled
    writer.Null();                            // incomplete-unsettled
    sends_ ? writer.Uint(0) : writer.Null();  // initial-delivery-count
    answer.message_bytes_max > 0 ? writer.Ulong(answer.message_bytes_max) : writer.Null();
    answer.offers_filters ? WriteSymbols(writer, {"AMQP_FILTEX_PROP_V1_0", "AMQP_FILTEX_SQL_V1_0"})
                          : writer.Null();
    writer.Null();  // desired-capabilities
    if (address_ == kManagementAddress) writer.Copy(attach.properties);
  });
  request_.reset();
  session_.EndRequest();
}

void Link::Accept(const Answer& answer, Connection::FieldsFn terminus) {
  SendAttach(answer, terminus);
  state_ = State::kAttached;
  if (own_queue_ != nullptr && !own_queue_->owner) own_queue_ = nullptr;
}

void Link::WriteAddress(Writer& writer, const Terminus& requested) const {
  Fields fields(requested.value);
  fields.Any();
  address_ ? writer.String(*address_) : writer.Null();
  if (!requested.is_dynamic) {
    for (int i = 0; i < 3; ++i) writer.Copy(fields.Any());  // durable, expiry-policy, timeout
    writer.Bool(false);
    return writer.Null();
  }
  writer.Uint(0);
  writer.Symbol("link-detach");
  writer.Uint(0);
  writer.Bool(true);
  const Writer::Open properties = writer.BeginMap();
  writer.Symbol("lifetime-policy");
  WriteComposite(writer, Code::kDeleteOnClose);
  writer.End(properties);
}

void Link::Resolve(const Terminus& terminus, base::Callback<void(Address)> then) {
  constexpr size_t kNamesBytesMax = 150;
  const ClientConfig& config = session_.connection().config();
  if (terminus.is_dynamic) {
    const std::string names = absl::StrCat("-", session_.connection().container_id(), "-", name_);
    return DeclareOwn({.exclusive = true,
                       .generated_prefix = absl::StrCat(
                           "amq.dyn", names.size() < kNamesBytesMax ? names : ".gen", "-")},
                      [this, then = std::move(then)](const std::string& queue) mutable {
                        address_ = Address::OfQueue(queue);
                        then({.key = queue});
                      });
  }
  std::optional<Address> parsed =
      Address::Parse(terminus.address.value_or(""), Address::Versions::kBoth);
  if (!parsed || (parsed->is_v1 && !config.permits_addresses_v1)) {
    return Fail(
        {Condition::kInvalidField,
         absl::StrCat(
             "Attach refused: ", parsed ? "amqp_address_v1 is not permitted" : "invalid address",
             "; use /queues/QUEUE or /exchanges/EXCHANGE/KEY with percent-encoding, not '",
             address_.value_or(""), "'")});
  }
  if (parsed->kind != Address::Kind::kQueueToDeclare || IsReplyQueue(parsed->key))
    return then(*std::move(parsed));
  DeclareIfMissing(
      {.name = parsed->key, .durable = terminus.is_durable || !config.permits_transient_queues},
      [address = *parsed, then = std::move(then)]() mutable { then(address); });
}

// A user without any permission must not learn whether the queue exists.
void Link::DeclareIfMissing(const QueueDeclaration& declaration, base::Callback<void()> then) {
  auto on_found = [this, declaration,
                   then = std::move(then)](const DirectoryResult<QueueDeclared>& found) mutable {
    const Refusal refusal = RefusalOf(found);
    if (!refusal || refusal->code == amqp::ReplyCode::kResourceLocked) return then();
    if (refusal->code != amqp::ReplyCode::kNotFound) return Fail(Error::Of(*refusal));
    session_.declarer().DeclareQueue(
        declaration,
        Then<QueueDeclared>([next = std::move(then)](const QueueDeclared&) mutable { next(); }));
  };
  session_.declarer().FindQueue(declaration.name, Declarer::Counts::kNotNeeded,
                                Guard(std::move(on_found)));
}

void Link::DeclareOwn(QueueDeclaration declaration, base::Callback<void(const std::string&)> then) {
  declaration.arguments.Set("x-queue-type", "classic");
  session_.declarer().DeclareQueue(
      std::move(declaration),
      Then<QueueDeclared>([this, then = std::move(then)](const QueueDeclared& declared) mutable {
        own_queue_ = declared.queue;
        then(declared.queue->name);
      }));
}

void Link::DeleteOwnQueue(base::Callback<void()> done) {
  if (own_queue_ == nullptr) return done();
  session_.platform().directory->DeleteQueueAs(
      session_.connection().user(), std::move(own_queue_), {},
      [done = std::move(done)](const auto& /*result*/) mutable { done(); });
}

// ---- Detaching

void Link::Fail(Error error) {
  if (state_ > State::kAttached) return;
  if (error.ends_session) return session_.Fail(std::move(error));
  session_.Report(error);
  error_ = std::move(error);
  if (state_ == State::kAttaching) SendAttach({}, [](Writer& writer) { writer.Null(); });
  state_ = State::kEnding;
  session_.FlushLater();
}

void Link::OnDetach(bool is_closed) {
  if (std::exchange(has_received_detach_, true)) return;
  is_closed_ = is_closed;
  ContinueEnding();
}

void Link::Flush() {
  if (state_ == State::kAttached) Work();
  ContinueEnding();
}

void Link::ContinueEnding() {
  if (state_ == State::kAttached && has_received_detach_ && PrepareEnd()) state_ = State::kEnding;
  if (state_ != State::kEnding || session_.is_busy()) return;
  state_ = State::kClosing;
  session_.BeginRequest();
  session_.SendSettlement();
  SendOutcomes();
  const auto detach = [this] {
    Stop();
    session_.Send(Code::kDetach, [this](Writer& writer) {
      writer.Uint(handle_);
      writer.Bool(is_closed_);
      if (error_) error_->Write(writer);
    });
    session_.EndRequest();
  };
  Close(Guard([this, detach] { DeleteOwnQueue(Guard(detach)); }));
}

void Link::Stop() {
  if (std::exchange(state_, State::kDetached) == State::kDetached) return;
  lifetime_.End();
  OnStopped();
  DeleteOwnQueue(nullptr);
}

}  // namespace warren::broker::amqp10_protocol
