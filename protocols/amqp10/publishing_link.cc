#include "protocols/amqp10/publishing_link.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/clients/converters.h"
#include "broker/ports/link_extensions.h"
#include "broker/publishing/message_router.h"
#include "formats/amqp10/conversion/names.h"
#include "formats/amqp10/published.h"
#include "protocols/amqp10/outcome.h"
#include "protocols/refused_messages.h"

namespace warren::broker::amqp10_protocol {
namespace {

using amqp10::Sections;

std::optional<Error> ParseMessage(std::string_view message, Sections* sections) {
  const absl::Status status = amqp10::ParsePublished(message, sections);
  if (status.ok()) return std::nullopt;
  return Error{absl::IsResourceExhausted(status) ? Condition::kResourceLimit : Condition::kDecode,
               std::string(status.message())};
}

// The publisher sees the message as AMQP 0-9-1 has it. So what it must check or obey may not get
// lost in the conversion.
std::optional<Error> CheckConversion(const Sections& sections, const amqp10::Properties& properties,
                                     std::string_view converted, size_t bytes_max) {
  constexpr size_t kHeaderBytesMax = 1024;
  const std::optional<Value> copies = sections.message_annotations.Find(amqp10::kCcAnnotation);
  const bool is_nearly_full = converted.size() + kHeaderBytesMax > bytes_max;
  if (!copies && properties.user_id.is_null() && !is_nearly_full) return std::nullopt;
  const auto view = amqp::PropertiesView::Parse(converted).value_or(amqp::PropertiesView());
  if (!properties.user_id.is_null() && !view.user_id())
    return Error{Condition::kInvalidField, "user-id must be a binary of at most 255 bytes"};
  const amqp::TableView headers = view.headers().value_or(amqp::TableView());
  for (const char* const name :
       {"x-deduplication-header", "x-delay", "x-stream-filter-value", "x-warren-producer-id",
        "x-warren-producer-epoch", "x-warren-producer-sequence"}) {
    const bool is_given =
        sections.message_annotations.Find(name) ||
        (!amqp10::IsOfProducer(name) && sections.application_properties.Find(name));
    if (is_given && !headers.Has(name))
      return Error{Condition::kResourceLimit,
                   absl::StrCat("the other properties leave no room for ", name)};
  }
  if (!copies) return std::nullopt;
  bool is_valid = (copies->type() == Type::kList || copies->type() == Type::kArray) &&
                  headers.Has(amqp10::kCcHeader);
  for (Elements keys = copies->elements(); is_valid && !keys.AtEnd();)
    is_valid = keys.Next().AsText().has_value();
  if (is_valid) return std::nullopt;
  return Error{Condition::kInvalidField,
               "the annotation x-cc must be a list of strings that fits into a frame"};
}

enum class Sender : uint8_t { kApplication, kShovel };

// absolute-expiry-time depends on the client's clock, so ttl has precedence. Dead-lettering ends an
// expiry, but can remove only ttl, because the other field belongs to the bare message.
std::optional<uint64_t> TimeToLive(const Sections& sections, const amqp10::Properties& properties,
                                   Sender sender, int64_t now_ms) {
  constexpr uint64_t kEndless = uint64_t{10} * 365 * 86'400 * 1000;
  if (const std::optional<uint64_t> ttl = amqp10::Header::Of(sections.header).ttl.AsUnsigned())
    return ttl;
  if (sender == Sender::kShovel || sections.message_annotations.Find(amqp10::kDeathsAnnotation))
    return std::nullopt;
  const std::optional<uint64_t> until_expiry = TimeUntil(properties.absolute_expiry_time, now_ms);
  return until_expiry.value_or(0) < kEndless ? until_expiry : std::nullopt;
}

constexpr size_t kRefusingQueuesMax = 256;

// Without this list, a link sends the message to all queues again. See docs/link-extensions.md.
void WriteRefusingQueues(const std::vector<QueuePointer>& queues, Writer& writer) {
  if (queues.size() > kRefusingQueuesMax || std::ranges::count(queues, nullptr) > 0) return;
  writer.Symbol(kOnlyQueuesHeader);
  const Writer::Open list = writer.BeginList();
  for (const QueuePointer& queue : queues) writer.String(queue->name);
  writer.End(list);
}

}  // namespace

// ---- Attaching

void PublishingLink::Open(const Attach& attach) {
  selects_queues_ = attach.properties.Find(kOnlyQueuesHeader).has_value();
  if (CodeOf(attach.target.value) != Code::kTarget)
    return Fail({Condition::kInvalidField, "Attach refused: a sender needs a target"});
  if (!attach.target.address && !attach.target.is_dynamic) return AcceptTarget();
  Resolve(attach.target, [this](Address address) {
    target_ = std::move(address);
    session().access().FindTarget(target_->exchange, target_->is_queue() ? target_->key : "",
                                  Then<QueuePointer>([this](const QueuePointer& queue) {
                                    if (queue != nullptr) Watch(*queue);
                                    AcceptTarget();
                                  }));
  });
}

void PublishingLink::CheckPermissions() {
  if (target_)
    session().access().FindTarget(target_->exchange, "",
                                  Then<QueuePointer>([](const QueuePointer&) {}));
}

void PublishingLink::OnQueueDeleted() {
  Fail({Condition::kResourceDeleted, absl::StrCat("queue '", target_->key, "' was deleted")});
}

void PublishingLink::OnStopped() {
  ReceivingLink::OnStopped();
  // The publisher counts a message that waits for its permissions.
  RecordRefused(session().connection(),
                waiting_.size() - (publisher().state() == Publisher::State::kAwaitsAccess ? 1 : 0),
                "its link has ended while it waited for room");
  waiting_.Clear();
  AddWaitingBytes(-static_cast<int64_t>(waiting_bytes_));
  StopPublishing();
}

// ---- Waiting

// A closed window is not enough for an alarm: it tolerates late frames.
uint32_t PublishingLink::WantedCredit() const {
  if (session().connection().has_alarm()) return 0;
  return waiting_.empty() && IsReady() && publisher().confirms().undecided() < kCredit ? kCredit
                                                                                       : 0;
}

// The window of a session with transactions stays open during an alarm. And large messages for the
// whole credit would stop the other links of the session.
bool PublishingLink::TakesCreditBack() const {
  constexpr uint64_t kWaitingBytesOfLinkMax = uint64_t{2} << 20;
  return waiting_bytes_ > kWaitingBytesOfLinkMax ||
         (session().connection().has_alarm() && session().HasCoordinator());
}

void PublishingLink::Work() {
  PublishWaiting();
  SendOutcomes();
  // A client that leaves must not wait for a quota for ever.
  const bool is_leaving =
      has_received_detach() || session().has_received_end() || session().connection().is_stuck();
  if (const Refusal stalled = is_leaving ? publisher().CheckStalled() : std::nullopt)
    Fail(Error::Of(*stalled));
  if (is_attached()) ReceivingLink::Work();
}

void PublishingLink::OnMessage(Delivery delivery) {
  if ((delivery.transaction || (waiting_.empty() && IsReady())) && Publish(delivery)) return;
  delivery.message = base::Bytes::Copy(delivery.message.view());  // A slice keeps the whole read.
  AddWaitingBytes(static_cast<int64_t>(sizeof(Delivery) + delivery.message.size()));
  waiting_.PushBack(std::move(delivery));
}

void PublishingLink::PublishWaiting() {
  VhostTurns& turns = session().platform().router->turns().routing;
  while (is_attached() && session().is_open() && !waiting_.empty() && IsReady()) {
    awaits_turn_ = turns.MustWait(session().connection().vhost());  // Before the message is parsed.
    if (awaits_turn_) {
      return turns.Wait(session().connection().vhost(), Guard([this] {
                          awaits_turn_ = false;
                          PublishWaiting();
                        }));
    }
    if (!Publish(waiting_.front())) return;
    AddWaitingBytes(-static_cast<int64_t>(sizeof(Delivery) + waiting_.front().message.size()));
    waiting_.PopFront();
    session().FlushLater();
  }
}

void PublishingLink::AddWaitingBytes(int64_t bytes) {
  waiting_bytes_ += static_cast<uint64_t>(bytes);
  session().AddWaitingBytes(bytes);
}

// ---- Publishing

std::optional<Error> PublishingLink::FindRoute(const amqp10::Properties& properties,
                                               Address* route) const {
  if (target_) {
    *route = {.exchange = target_->exchange,
              .key = std::string(properties.subject.AsText().value_or(""))};
    return std::nullopt;
  }
  const std::string_view to = properties.to.AsText().value_or("");
  std::optional<Address> parsed = Address::Parse(to, Address::Versions::kOnlyV2);
  if (!parsed) {
    return Error{Condition::kPreconditionFailed,
                 absl::StrCat("a link without an address needs /queues/QUEUE or "
                              "/exchanges/EXCHANGE/KEY in 'to', not '",
                              base::Text(to), "'")};
  }
  *route = *std::move(parsed);
  return std::nullopt;
}

bool PublishingLink::Publish(const Delivery& delivery) {
  const auto reject = [&](Error error) {
    RecordRefused(session().connection(), 1, error.ForLog().text);
    Reject(delivery, std::move(error));
    return true;
  };
  Sections sections;
  std::optional<Error> malformed = ParseMessage(delivery.message.view(), &sections);
  // Not earlier, or a large message would use up the turn that it needs.
  const absl::Cleanup count = [&connection = session().connection(),
                               bytes = malformed ? delivery.message.size()
                                                 : sections.ParsedBytes(delivery.message.size())] {
    connection.CountParsing(bytes);
  };
  if (malformed) return reject(*std::move(malformed));
  const auto properties = amqp10::Properties::Of(sections.properties);
  Address own_route;
  const bool has_own_route = !target_ || target_->kind == Address::Kind::kExchangeBySubject;
  if (std::optional<Error> error = has_own_route ? FindRoute(properties, &own_route) : std::nullopt)
    return reject(*std::move(error));

  const Value due = sections.message_annotations.Find(kDeliveryTimeAnnotation).value_or(Value());
  const bool has_times = !due.is_null() || !properties.absolute_expiry_time.is_null() ||
                         !amqp10::Header::Of(sections.header).ttl.is_null();
  const int64_t now_ms = has_times ? absl::ToUnixMillis(session().platform().wall_now()) : 0;
  const uint64_t delay_ms = TimeUntil(due, now_ms).value_or(0);
  if (delay_ms > kDelayMillisecondsMax)
    return reject({Condition::kInvalidField, "x-opt-delivery-time is more than 49 days from now"});
  const int64_t due_ms = now_ms + static_cast<int64_t>(delay_ms);  // The time to live begins then.
  const Sender sender = selects_queues_ ? Sender::kShovel : Sender::kApplication;
  const std::optional<uint64_t> ttl_ms =
      has_times ? TimeToLive(sections, properties, sender, due_ms) : std::nullopt;

  Converters& converters = *session().platform().converters;
  const auto bytes_max =
      static_cast<uint32_t>(std::min<uint64_t>(publisher().limits().properties_bytes, UINT32_MAX));
  amqp10::Amqp091Message converted = converters.to_amqp091.Convert(
      delivery.message, &sections,
      {.properties_bytes_max = bytes_max, .is_published = true, .ttl_ms = ttl_ms});
  if (std::optional<Error> error =
          CheckConversion(sections, properties, converted.properties, bytes_max))
    return reject(*std::move(error));
  amqp10::Envelope::Encode(delivery.message.view(), sections,
                           ttl_ms ? static_cast<uint64_t>(due_ms) : 0, &converters.envelope);
  const Address& route = has_own_route ? own_route : *target_;
  const base::BytesChain body(std::move(converted.body));
  const ClientMessage message{.exchange = route.exchange,
                              .routing_key = route.key,
                              .properties = converted.properties,
                              .body = body,
                              .selects_queues = selects_queues_,
                              .waits_at_quota = true,
                              .envelope = converters.envelope,
                              .delay = delay_ms * queue::kMillisecond};
  if (!delivery.transaction) return Send(delivery, message);
  SendInTransaction(delivery, message);
  return true;
}

bool PublishingLink::Send(const Delivery& delivery, ClientMessage message) {
  message.mandatory = message.wants_confirm = !delivery.is_settled;
  if (message.wants_confirm) unconfirmed_.PushBack({.delivery_id = delivery.id});
  const Refusal refusal = publisher().Publish(message);
  if (first_unconfirmed_ + unconfirmed_.size() - 1 > publisher().confirms().last())
    unconfirmed_.Truncate(unconfirmed_.size() - 1);
  if (refusal) OnRefusal(delivery, *refusal);
  return publisher().state() != Publisher::State::kAwaitsAccess;
}

// As in RabbitMQ, a fault of the target or of the user ends the link.
void PublishingLink::OnRefusal(const Delivery& delivery, const amqp::ReplyError& refusal) {
  Error error = Error::Of(refusal);
  // Such a publisher may still hold the message.
  if (!IsReady()) return Fail(std::move(error));
  const bool has_lost_target = target_ && error.condition == Condition::kNotFound;
  if (has_lost_target)
    Settle(delivery, [](Writer& writer) { WriteComposite(writer, Code::kReleased); });
  if (has_lost_target || refusal.cause != amqp::ReplyError::Cause::kOther)
    return Fail(std::move(error));
  Reject(delivery, std::move(error));
}

// The session's publisher commits, so it also routes these messages.
void PublishingLink::SendInTransaction(const Delivery& delivery, const ClientMessage& message) {
  Transaction* const transaction = session().transactions().Find(*delivery.transaction);
  if (transaction == nullptr)
    return Reject(delivery,
                  {Condition::kUnknownTransaction, "the session has no such transaction"});
  const size_t before = transaction->messages.size();
  if (const Refusal refusal = session().transactions().Publish(transaction, message))
    return session().Fail(Error::Of(*refusal));
  const Publisher::State state = session().publisher().state();
  if (state != Publisher::State::kReady)
    session().AwaitPublisher(Guard([this, delivery] { Publish(delivery); }));
  if (state == Publisher::State::kAwaitsAccess) return;
  session().local_transactions().OnArrived(*delivery.transaction);
  const bool is_routed = transaction->messages.size() > before ||
                         (message.exchange.empty() && IsReplyQueue(message.routing_key));
  Settle(delivery, [&](Writer& writer) {
    WriteComposite(writer, Code::kTransactionalState, [&] {
      writer.Binary(*delivery.transaction);
      WriteComposite(writer, is_routed ? Code::kAccepted : Code::kReleased);
    });
  });
}

// ---- Outcomes

void PublishingLink::OnReturned(const MessageHead&, const base::Bytes&) {
  unconfirmed_.back().outcome = Code::kReleased;
}

void PublishingLink::OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue,
                               queue::Refusal reason) {
  for (uint64_t number = std::max(first, first_unconfirmed_); number <= last; ++number) {
    Unconfirmed& message = unconfirmed_[number - first_unconfirmed_];
    if (!selects_queues_) message.refused_by.clear();
    if (message.refused_by.size() <= kRefusingQueuesMax) message.refused_by.push_back(queue);
    message.reason = reason;
  }
}

// Consecutive ids with the same outcome share a frame, unless they are rejected.
void PublishingLink::SendOutcomes() {
  if (!publisher().confirms().HasNews()) return;
  Session::Ids ids;
  Unconfirmed run{.outcome = Code::kUnknown};
  const auto report = [&](uint64_t last, bool multiple, bool is_stored) {
    for (uint64_t number = multiple ? first_unconfirmed_ : last; number <= last; ++number) {
      Unconfirmed& message = unconfirmed_[number - first_unconfirmed_];
      if (message.outcome == Code::kUnknown) continue;
      if (!is_stored) message.outcome = Code::kRejected;
      if (message.outcome != run.outcome || !is_stored || message.delivery_id != ids.last + 1) {
        SendOutcome(ids, run);
        run = message;
        ids.first = message.delivery_id;
      }
      ids.last = message.delivery_id;
      message.outcome = Code::kUnknown;
    }
    for (; !unconfirmed_.empty() && unconfirmed_.front().outcome == Code::kUnknown;
         ++first_unconfirmed_)
      unconfirmed_.PopFront();
  };
  publisher().SendConfirms(
      [&](uint64_t last, bool multiple) { report(last, multiple, /*is_stored=*/true); },
      [&](uint64_t last, bool multiple) {
        report(last, multiple,
               base::IsPlanted<PlantedBug::kRefusedIsAccepted>(
                   session().platform().config->planted_bug));
      });
  SendOutcome(ids, run);
}

// The reasons are those of RabbitMQ 4.3. A queue that is unavailable may have stored the message.
void PublishingLink::SendOutcome(Session::Ids ids, const Unconfirmed& like) {
  if (like.outcome == Code::kUnknown) return;
  session().SendDisposition(
      Session::Role::kReceiver, ids, Session::Settles::kYes, [this, &like](Writer& writer) {
        if (like.outcome != Code::kRejected) return WriteComposite(writer, like.outcome);
        const bool is_full = like.reason == queue::Refusal::kLength;
        const bool is_unavailable =
            like.reason == queue::Refusal::kNone || like.reason == queue::Refusal::kRemoved;
        const Error error{is_full ? Condition::kResourceLimit : Condition::kPreconditionFailed,
                          is_full          ? "the queue is full"
                          : is_unavailable ? "the queue is unavailable"
                                           : "the queue refuses the producer's sequence"};
        const auto info = [&] {
          writer.Symbol("reason");
          writer.Symbol(is_full ? "maxlen" : is_unavailable ? "unavailable" : "producer");
          if (like.refused_by.empty() || like.refused_by.back() == nullptr) return;
          writer.Symbol("queue");
          writer.String(like.refused_by.back()->name);
          if (selects_queues_) WriteRefusingQueues(like.refused_by, writer);
        };
        WriteComposite(writer, Code::kRejected, [&] { error.Write(writer, info); });
      });
}

amqp::Table PublishingLink::Describe(ChannelRow* session) const {
  amqp::Table row = ReceivingLink::Describe(session);
  const uint64_t unconfirmed = publisher().confirms().undecided() + waiting_.size();
  row.Set("unconfirmed_messages", static_cast<int64_t>(unconfirmed));
  session->unconfirmed += unconfirmed;
  session->confirms = true;
  return row;
}

}  // namespace warren::broker::amqp10_protocol
