#include "broker/streams/message_consumer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/messages/message.h"
#include "formats/amqp10/conversion/envelope.h"
#include "formats/amqp10/filters/filter.h"

namespace warren::broker::streams {
namespace {

constexpr size_t kBytesPerTurn = size_t{256} << 10;
// See VhostTurns.
constexpr uint64_t kStepsPerMessage = 50;
constexpr uint64_t kStepsPerRecord = 2;
constexpr uint64_t kStepsPerParsedByte = 2;
constexpr uint64_t kStepsPerTurn = 400'000;

StreamSubscription::End EndFor(const absl::Status& error) {
  return absl::IsNotFound(error) ? StreamSubscription::End::kDeleted
                                 : StreamSubscription::End::kUnavailable;
}

}  // namespace

MessageConsumer::MessageConsumer(Platform platform, QueueConsumer* consumer)
    : platform_(std::move(platform)),
      consumer_(consumer),
      selection_(consumer->selection() == nullptr ? StreamSelection() : *consumer->selection()),
      subscription_(std::make_unique<Subscription>(platform_.subscriptions,
                                                   static_cast<Listener*>(this), std::nullopt)) {
  if (selection_.resume_as.empty() || selection_.is_rewound) {
    StartAt(selection_.start);
  } else {
    ResumeAs(selection_.resume_as);
  }
}

void MessageConsumer::ResumeAs(const std::string& name) {
  const bool has_other_name =
      !selection_.else_resume_as.empty() && name != selection_.else_resume_as;
  auto on_found = [this, has_other_name](const absl::StatusOr<std::optional<uint64_t>>& stored) {
    if (subscription_ == nullptr) return;
    if (!stored.ok()) return OnEnd(EndFor(stored.status()));
    if (*stored) return ResumeAt(stream::Offset(**stored));
    has_other_name ? ResumeAs(selection_.else_resume_as) : StartAt(selection_.start);
  };
  platform_.handle->AsStream()->FindTracked(StreamHandle::Tracked::kOffset, name,
                                            lifetime_.Guard(on_found));
}

void MessageConsumer::ResumeAt(stream::Offset position) {
  if (selection_.resume_limits.empty()) {
    resumed_at_ = position;
    return StartAt(position);
  }
  const stream::OffsetSpec limit = selection_.resume_limits.back();
  selection_.resume_limits.pop_back();
  auto apply = [this, position](const absl::StatusOr<stream::Offset>& latest) {
    if (subscription_ == nullptr) return;
    if (!latest.ok()) return OnEnd(EndFor(latest.status()));
    const auto* const first = std::get_if<stream::Offset>(&selection_.start);
    ResumeAt(std::min(position, first == nullptr ? *latest : std::max(*latest, *first)));
  };
  if (const auto* const offset = std::get_if<stream::Offset>(&limit)) return apply(*offset);
  platform_.handle->AsStream()->Locate(limit, lifetime_.Guard(apply));
}

void MessageConsumer::StartAt(const stream::OffsetSpec& start) {
  selection_.start = start;
  records_of_ = {};
  subscription_->Start(selection_);
}

void MessageConsumer::OnStarted(stream::Offset first) {
  // If the stream no longer has the stored position, Deliver() reports the gap.
  next_ = std::min(first, std::exchange(resumed_at_, std::nullopt).value_or(first));
  StorePosition();
  DeliverLater();
  if (!std::exchange(is_attached_, true)) consumer_->OnAttached(*platform_.handle);
}

void MessageConsumer::OnEnd(StreamSubscription::End why) {
  const auto end = platform_.end;  // It destroys this object.
  const bool has_no_leader = why == StreamSubscription::End::kUnavailable && !is_attached_;
  end(has_no_leader ? ConsumerEnd::kNoLeader : ConsumerEnd::kQueueGone);
}

void MessageConsumer::Cancel() {
  subscription_.reset();
  platform_.caller->Defer(lifetime_.Guard([end = platform_.end] { end(ConsumerEnd::kCancelled); }));
}

void MessageConsumer::Grant(uint32_t credit) {
  credit_ += credit;
  bytes_since_grant_ = 0;
  DeliverLater();
}

void MessageConsumer::Drain(uint32_t credit) {
  is_draining_ = true;
  drains_to_end_ = credit > 0 && subscription_ != nullptr;
  if (drains_to_end_) {
    subscription_->ForgetEnd();
    subscription_->FindEnd([this] { DeliverLater(); });
  }
  Grant(credit);
}

void MessageConsumer::Settle(queue::Verdict verdict, queue::KeyRange keys) {
  const stream::Offset first(keys.first.value() - 1);
  if (verdict == queue::Verdict::kUndelivered && subscription_ != nullptr && first < next_) {
    next_ = first;  // The messages exceeded the prefetch limit of the channel.
    return StartAt(first);
  }
  if (verdict != queue::Verdict::kSettle && verdict != queue::Verdict::kDeadLetter &&
      verdict != queue::Verdict::kSent)
    return;
  if (unacknowledged_.EraseRange(first.value(), keys.last.value() - 1) > 0) StorePosition();
}

void MessageConsumer::StorePosition() {
  if (selection_.resume_as.empty()) return;
  const uint64_t offset = unacknowledged_.First().value_or(next_.value());
  platform_.writer->StorePosition({selection_.resume_as, offset, selection_.owner});
  if (!selection_.else_resume_as.empty())
    platform_.writer->StorePosition({selection_.else_resume_as, offset, selection_.owner});
}

std::optional<stream::Record> MessageConsumer::NextRecord(base::Bytes* message, queue::Era* era,
                                                          uint64_t* steps) {
  while (const StreamChunk* const chunk = subscription_->Peek(next_)) {
    const std::string_view data = chunk->data.view();
    const std::tuple place(chunk->header.first_offset, data.data(), data.size());
    if (std::exchange(records_of_, place) != place) {
      records_ = {chunk->header.first_offset, data};
      // The consumer may skip all of them.
      *steps += kStepsPerRecord * (uint64_t{chunk->header.records} + chunk->header.entries);
    }
    const std::optional<stream::Record> record = records_.Next();
    if (!record) {
      subscription_->Next();
    } else if (record->offset >= next_) {
      *message = chunk->data.Slice(static_cast<size_t>(record->message.data() - data.data()),
                                   record->message.size());
      *era = chunk->era;
      return record;
    }
  }
  return std::nullopt;
}

std::optional<base::Bytes> MessageConsumer::Convert(const base::Bytes& stored,
                                                    stream::Offset offset, uint64_t* steps) const {
  amqp10::Sections sections;
  const bool is_amqp =
      amqp10::Sections::Parse(stored.view(), &sections) == amqp10::SectionsFault::kNone;
  if (!is_amqp) sections = amqp10::Sections();
  *steps += kStepsPerMessage + kStepsPerParsedByte * sections.ParsedBytes(stored.size());
  if (selection_.filter != nullptr) {
    amqp10::Filter::Work work{
        .now_ms = absl::ToUnixMillis(platform_.caller->context().shard->clock().WallNow())};
    const bool is_selected = selection_.filter->Selects(sections, &work);
    *steps += work.steps;
    if (!is_selected) return std::nullopt;
  }
  const amqp10::Amqp091Message message = platform_.shard->to_amqp091.Convert(
      stored, is_amqp ? &sections : nullptr,
      {.default_routing_key = platform_.handle->queue()->name,
       .stream_offset = offset.value(),
       .properties_bytes_max = selection_.properties_bytes_max});
  std::string envelope;
  if (selection_.wants_envelopes && sections.body_sections > 0 &&
      sections.body_sections <= amqp10::kBodySectionsMax &&
      amqp10::HasValidTextInSections(stored.view()))
    amqp10::Envelope::Encode(stored.view(), sections, /*arrived_ms=*/0, &envelope);
  return EncodeMessage({.exchange = message.exchange,
                        .routing_key = message.routing_key,
                        .properties = message.properties,
                        .envelope = envelope},
                       base::BytesChain(message.body));
}

bool MessageConsumer::IsDrained() const {
  return !drains_to_end_ || credit_ == 0 || bytes_since_grant_ >= queue::kBytesPerGrantMax ||
         subscription_->IsAtEnd();
}

void MessageConsumer::DeliverLater() {
  if (std::exchange(is_delivery_due_, true)) return;
  VhostTurns::Task deliver = lifetime_.Guard([this] {
    is_delivery_due_ = false;
    Deliver();
  });
  VhostTurns& turns = platform_.shard->delivering;
  const std::string& vhost = platform_.caller->queue()->vhost;
  turns.MustWait(vhost) ? turns.Wait(vhost, std::move(deliver))
                        : platform_.caller->Defer(std::move(deliver));
}

// The consumer is called last, because it may destroy this object.
void MessageConsumer::Deliver() {
  if (subscription_ == nullptr) return;
  VhostTurns& turns = platform_.shard->delivering;
  const std::string& vhost = platform_.caller->queue()->vhost;
  if (turns.MustWait(vhost)) return DeliverLater();
  uint64_t steps = 0;
  std::vector<replication::DeliveredMessage> messages;
  size_t bytes = 0;
  const auto has_time = [&] { return bytes < kBytesPerTurn && steps < kStepsPerTurn; };
  while (credit_ > 0 && has_time() && bytes_since_grant_ < queue::kBytesPerGrantMax) {
    base::Bytes stored;
    queue::Era era;
    const std::optional<stream::Record> record = NextRecord(&stored, &era, &steps);
    if (!record) break;
    if (record->offset > next_ && !selection_.resume_as.empty() &&
        selection_.filter_values.empty()) {
      consumer_->OnSkipped(next_.value(), record->offset - next_);
    }
    next_ = record->offset + 1;
    std::optional<base::Bytes> content = Convert(stored, record->offset, &steps);
    if (!content) continue;
    messages.push_back(
        {.key = queue::OrderKey(next_.value()), .content = *std::move(content), .era = era});
    if (!selection_.resume_as.empty()) unacknowledged_.Insert(record->offset.value());
    --credit_;
    bytes += messages.back().content.size();
    bytes_since_grant_ += messages.back().content.size();
  }
  turns.Count(vhost, steps);
  if (!messages.empty()) {
    if (!has_time() || is_draining_) DeliverLater();
    platform_.traffic->delivered += messages.size();
    consumer_->OnDelivered(*platform_.handle, messages);
  } else if (!has_time()) {
    DeliverLater();
  } else if (is_draining_ && IsDrained()) {
    is_draining_ = false;
    subscription_->ForgetEnd();
    credit_ = 0;
    consumer_->OnDrained(*platform_.handle);
  }
}

}  // namespace warren::broker::streams
