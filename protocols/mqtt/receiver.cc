#include "protocols/mqtt/receiver.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "broker/routing/stable_hash.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "protocols/mqtt/session.h"
#include "protocols/refused_messages.h"

namespace warren::broker::mqtt {
namespace {

constexpr char kUnreleasedPart = 'i';
constexpr size_t kUnpublishedMax = 1024;
constexpr uint64_t kUnpublishedBytesMax = 256 << 10;
constexpr size_t kAnswersMax = 16'384;

std::string UnreleasedName(uint16_t id) {
  std::string name(1, kUnreleasedPart);
  base::PutFixed16(&name, id);
  return name;
}

std::string UnreleasedValue(uint64_t hash, bool is_published) {
  std::string value;
  base::PutFixed64(&value, hash);
  base::PutFixed8(&value, is_published ? 1 : 0);
  return value;
}

}  // namespace

void Receiver::Resume(const Part& part) {
  if (!part.name.starts_with(kUnreleasedPart) ||
      base::IsPlanted<PlantedBug::kMqttRepetitionIsNew>(session_.connection().config().planted_bug))
    return;
  base::Reader value(part.value);
  unreleased_[base::Reader(std::string_view(part.name).substr(1)).Fixed16().value_or(0)] = {
      .hash = value.Fixed64().value_or(0),
      .state =
          value.Fixed8() == 1 ? Unreleased::State::kPublished : Unreleased::State::kInterrupted,
      .stamp = part.stamp};
}

bool Receiver::IsFull() const {
  const size_t writes = unpublished_.size() + releases_;
  const uint64_t bytes = unpublished_bytes_ + 2 * writes * session_.connection().client_id().size();
  return writes >= kUnpublishedMax || bytes >= kUnpublishedBytesMax ||
         answers_.size() >= kAnswersMax || session_.publisher().state() != Publisher::State::kReady;
}

void Receiver::Receive(Flags flags, Published message, const Refusal& refusal) {
  Incoming incoming{.flags = flags, .message = std::move(message)};
  if (refusal) incoming.result = Judge(*refusal, flags);
  if (is_stopped_ || (flags.qos == 2 && !refusal && !BeginOnce(&incoming))) return;
  if (flags.retains && !incoming.result) Retain(&incoming);
  if (unpublished_.empty() && incoming.awaited_writes == 0 && Publish(&incoming)) return;
  // A slice would keep the whole input buffer.
  incoming.message.payload = base::Bytes::Copy(incoming.message.payload.view());
  unpublished_bytes_ += incoming.message.size();
  unpublished_.PushBack(std::move(incoming));
}

// Returns false if the answer to the same message is on its way, or if the connection has failed.
bool Receiver::BeginOnce(Incoming* incoming) {
  using State = Unreleased::State;
  const uint16_t most = session_.connection().terms().UnreleasedMax();
  if (unreleased_.size() >= most && !unreleased_.contains(incoming->flags.id)) {
    session_.connection().Fail(Error{Reason::kReceiveMaximumExceeded,
                                     absl::StrCat(most, " messages with QoS 2 wait for PUBREL")});
    return false;
  }
  const uint64_t hash =
      StableHash(incoming->message.payload.view(), StableHash(incoming->message.key));
  const auto [entry, is_new] = unreleased_.try_emplace(incoming->flags.id);
  Unreleased& known = entry->second;
  if (!is_new && known.state == State::kPublishing) {
    if (known.hash != hash)
      session_.connection().Fail(Error{Reason::kProtocolError, "the packet identifier is in use"});
    return false;
  }
  // The session may have lost the PUBREL of an equal message. But some clients do not mark their
  // repetitions.
  if (!is_new && known.hash == hash &&
      (incoming->flags.is_repeated || session_.doubt() != Doubt::kStrong)) {
    if (known.state == State::kPublished) incoming->result = Error{Reason::kSuccess};
    if (known.state == State::kInterrupted) incoming->stamp = known.stamp;
    known.state = State::kPublishing;
    return true;
  }
  known = {.hash = hash};
  if (!session_.is_stored()) return true;
  ++incoming->awaited_writes;
  session_.SetPart(
      UnreleasedName(incoming->flags.id), UnreleasedValue(hash, false),
      [this, number = first_unpublished_ + unpublished_.size()](const queue::ProducerStamp& stamp) {
        OnWritten(number).stamp = stamp;
        Continue();
      });
  return true;
}

void Receiver::Retain(Incoming* incoming) {
  Connection& connection = session_.connection();
  ++incoming->awaited_writes;
  auto on_stored = [this, number = first_unpublished_ +
                                   unpublished_.size()](const absl::StatusOr<Done>& stored) {
    Incoming& written = OnWritten(number);
    if (absl::IsAborted(stored.status())) {
      written.result = Error{Reason::kUnspecified, "a later connection has changed its topic"};
      RecordRefused(session_.connection(), 1, written.result->text);
    } else if (!stored.ok() && !absl::IsResourceExhausted(stored.status())) {
      return session_.connection().Fail(stored.status());
    } else if (!stored.ok()) {
      const std::string why =
          absl::StrCat("a message was not retained: ", stored.status().message());
      RecordRefused(session_.connection(), 1, why);
      session_.ReportError(amqp::Refuse(amqp::ReplyCode::kResourceError, why));
      if (written.flags.qos > 0) written.result = Error{Reason::kQuotaExceeded, why};
    }
    Continue();
  };
  session_.store().Retain(
      connection.vhost(), connection.id(),
      incoming->message.Encode(connection.mqtt_config().exchange),
      OnShard<absl::StatusOr<Done>>(connection.platform(), session_.Guard(on_stored)));
}

Receiver::Incoming& Receiver::OnWritten(uint64_t number) {
  Incoming& incoming = unpublished_[number - first_unpublished_];
  --incoming.awaited_writes;
  return incoming;
}

void Receiver::Continue() {
  while (!unpublished_.empty() && unpublished_.front().awaited_writes == 0 &&
         Publish(&unpublished_.front())) {
    unpublished_bytes_ -= unpublished_.front().message.size();
    unpublished_.PopFront();
    ++first_unpublished_;
  }
  session_.FlushLater();
  session_.connection().Resume();
}

// Returns false if it must be called again.
bool Receiver::Publish(Incoming* incoming) {
  Publisher& publisher = session_.publisher();
  if (is_stopped_ || publisher.state() != Publisher::State::kReady) return false;
  Answer answer{.flags = incoming->flags,
                .result = incoming->result.value_or(Error{Reason::kSuccess})};
  if (!incoming->result) {
    const base::BytesChain body(incoming->message.payload);
    const uint64_t routed = session_.counters().routed;
    const Refusal refusal =
        publisher.Publish({.exchange = session_.connection().mqtt_config().exchange,
                           .routing_key = ShortKey(incoming->message.key),
                           .properties = incoming->message.properties,
                           .body = body,
                           .wants_confirm = answer.flags.qos > 0,
                           .waits_at_quota = true,
                           .envelope = incoming->message.envelope,
                           .stamp = incoming->stamp ? &*incoming->stamp : nullptr});
    if (publisher.state() == Publisher::State::kAwaitsAccess) return false;
    if (refusal) {
      answer.result = publisher.TakeRejection() ? Error{Reason::kQuotaExceeded, refusal->text}
                                                : Judge(*refusal, answer.flags);
    } else if (answer.flags.qos > 0) {
      answer.confirm = publisher.confirms().last();
      if (!base::IsPlanted<PlantedBug::kMqttAnswersEarly>(
              session_.connection().config().planted_bug))
        unconfirmed_.insert(unconfirmed_.end(), answer.confirm);
      if (session_.counters().routed == routed) answer.result.reason = Reason::kNoSubscribers;
    }
  }
  if (answer.flags.qos == 0 || is_stopped_) return true;
  if (answer.confirm == 0) session_.FlushLater();
  if (answer.flags.qos == 2 && session_.is_stored()) ++unanswered_once_;
  answers_.PushBack(std::move(answer));
  return true;
}

// Closes the connection, unless the configuration lets a client without a permission continue.
Error Receiver::Judge(const amqp::ReplyError& error, const Flags& flags) {
  Connection& connection = session_.connection();
  const bool can_tell = flags.qos == 0 || connection.terms().version == Version::k5;
  if (ReasonOf(error) == Reason::kNotAuthorized &&
      !connection.mqtt_config().disconnects_unauthorized && can_tell) {
    session_.ReportError(error);
  } else {
    connection.Fail(error);
  }
  return {ReasonOf(error), error.text};
}

void Receiver::OnRefused(uint64_t first, uint64_t last, const QueuePointer& queue,
                         queue::Refusal reason) {
  using queue::Refusal;
  const bool is_unreachable = reason == Refusal::kNone || reason == Refusal::kRemoved;
  if (queue != nullptr && queue->owner && is_unreachable) return;  // It ends with its client.
  // QoS 0 promises nothing.
  if (queue != nullptr && cluster::IsMqttQueue(queue->name) && queue->name.ends_with("qos0"))
    return;
  const bool is_stamp_refused = !is_unreachable && reason != Refusal::kLength;
  const Failure failure{
      .error = {reason == Refusal::kLength ? Reason::kQuotaExceeded : Reason::kRefusedByQueue,
                absl::StrCat("queue '", queue == nullptr ? "" : queue->name,
                             is_stamp_refused
                                 ? "' cannot tell whether it has this message already"
                                 : "' is full or unavailable, and has not confirmed a message")},
      .is_stamp_refused = is_stamp_refused};
  for (uint64_t number = first; number <= last; ++number) {
    if (failure.is_stamp_refused || !failures_.contains(number)) failures_[number] = failure;
  }
}

void Receiver::SendAnswers() {
  const bool was_waiting = answers_.size() >= kAnswersMax || unanswered_once_ > 0;
  const auto decide = [this](uint64_t last, bool multiple) {
    unconfirmed_.erase(multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(last),
                       unconfirmed_.upper_bound(last));
  };
  session_.publisher().SendConfirms(decide, decide);
  Connection& connection = session_.connection();
  for (; !answers_.empty() && !is_forgetting_ && !unconfirmed_.contains(answers_.front().confirm);
       answers_.PopFront()) {
    Answer& answer = answers_.front();
    const auto failure = failures_.extract(answer.confirm);
    if (!failure.empty()) answer.result = failure.mapped().error;
    if (answer.flags.qos == 2 &&
        !EndOnce(answer, !failure.empty() && failure.mapped().is_stamp_refused))
      break;
    // Version 3 has no other way to make the client send the message again.
    if (IsFailure(answer.result.reason) && connection.terms().version != Version::k5)
      return connection.Fail(answer.result);
    if (answer.flags.qos == 2 && session_.is_stored()) --unanswered_once_;
    connection.SendAcknowledgement(answer.flags.qos == 1 ? Type::kPuback : Type::kPubrec,
                                   answer.flags.id, answer.result.reason);
  }
  if (was_waiting && answers_.size() < kAnswersMax && unanswered_once_ == 0) connection.Resume();
}

// Returns false if the answer must wait. A client of version 3 repeats a refused message, which
// then keeps its stamp unless that was the cause.
bool Receiver::EndOnce(const Answer& answer, bool is_stamp_refused) {
  const auto entry = unreleased_.find(answer.flags.id);
  if (entry == unreleased_.end()) return true;
  if (!IsFailure(answer.result.reason)) {
    entry->second.state = Unreleased::State::kPublished;
    if (session_.is_stored())
      session_.SetPart(UnreleasedName(answer.flags.id), UnreleasedValue(entry->second.hash, true),
                       nullptr);
    return true;
  }
  unreleased_.erase(entry);
  if (!session_.is_stored() ||
      (session_.connection().terms().version != Version::k5 && !is_stamp_refused))
    return true;
  is_forgetting_ = true;
  session_.SetPart(UnreleasedName(answer.flags.id), std::nullopt, [this](const auto&) {
    is_forgetting_ = false;
    session_.FlushLater();
  });
  return false;
}

// After PUBCOMP the client may use the id for an equal message, which must not pass as a
// repetition.
void Receiver::OnRelease(uint16_t id) {
  const Reason reason = unreleased_.erase(id) > 0 ? Reason::kSuccess : Reason::kUnknownPacketId;
  if (!session_.is_stored() || (reason != Reason::kSuccess && releases_ == 0))
    return session_.connection().SendAcknowledgement(Type::kPubcomp, id, reason);
  ++releases_;
  session_.SetPart(UnreleasedName(id), std::nullopt, [this, id, reason](const auto&) {
    --releases_;
    session_.connection().SendAcknowledgement(Type::kPubcomp, id, reason);
    session_.connection().Resume();
  });
}

void Receiver::Stop() {
  if (std::exchange(is_stopped_, true)) return;
  RecordRefused(session_.connection(), unpublished_.size(),
                "its connection has ended while it waited");
}

}  // namespace warren::broker::mqtt
