#include "links/source_consumer.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/planted_bug.h"
#include "base/text/text.h"
#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "cluster/parameters/link_control.h"
#include "formats/amqp10/sections.h"

namespace warren::links {
namespace {

namespace client = amqp::client;

constexpr absl::Duration kGetInterval = absl::Milliseconds(100);  // While the queue is empty.
constexpr absl::Duration kAcknowledgementDelayMax = absl::Minutes(5);
constexpr size_t kRemovedBindingsMax = 4096;  // The periodic repetition restores further ones.
constexpr absl::Duration kQuietWaitMax = absl::Seconds(1);
constexpr char kStreamOffset[] = "x-stream-offset";

std::optional<int64_t> NumberInHeader(std::string_view encoded_properties, std::string_view name) {
  const auto properties = amqp::PropertiesView::Parse(encoded_properties);
  if (!properties.ok() || !properties->headers()) return std::nullopt;
  const std::optional<amqp::Value> value = properties->headers()->Find(name);
  return value ? value->AsInteger() : std::nullopt;
}

// The same for both protocols, and with or without sections.
uint64_t DigestOf(const client::DeliveryView& message, bool may_have_sections) {
  std::string_view body = message.body;
  amqp10::Sections sections;
  if (may_have_sections && broker::HasSections(message.properties) &&
      amqp10::Sections::Parse(body, &sections, amqp10::kMessageElementsMax) ==
          amqp10::SectionsFault::kNone) {
    const bool is_data =
        sections.body_kind == amqp10::Section::kData && sections.body_sections == 1;
    body = is_data ? sections.first_body_section.data() : sections.body;
  }
  const auto properties = amqp::PropertiesView::Parse(message.properties);
  return StreamPosition::DigestOf(properties.ok() ? properties->message_id().value_or("") : "",
                                  body);
}

int64_t ReturnsOf(const client::DeliveryView& message) {
  return message.redelivered ? NumberInHeader(message.properties, "x-delivery-count").value_or(0)
                             : 0;
}

}  // namespace

bool IsSourceRabbitMq3(const LinkRun& run) {
  const amqp::Value* const version = run.ServerProperties(End::kSource).Find("version");
  return version != nullptr && version->AsString() != nullptr &&
         version->AsString()->starts_with("3.") &&
         !run.Supports(End::kSource, broker::kLinksCapability);
}

SourceConsumer::SourceConsumer(LinkRun* run, Options options,
                               std::shared_ptr<client::Channel> channel, Events events)
    : run_(run),
      options_(std::move(options)),
      events_(std::move(events)),
      is_warren_(run->Supports(End::kSource, broker::kLinksCapability)),
      is_version_3_(IsSourceRabbitMq3(*run)) {
  if (is_warren_ && !base::IsPlanted<LinkBug::kReturnsAreCounted>(run->planted_bug())) {
    options_.uses_get = false;
    amqp::Table& arguments = options_.consumer.arguments;
    arguments.Set(broker::kLinkArgument, run->identity());
    if (!options_.exchange.empty()) arguments.Set(broker::kLinkExchangeArgument, options_.exchange);
  }
  if (!is_warren_ && KeepsStreamPositions())
    options_.consumer.arguments.Set(broker::kLinkArgument, run->identity());
  if (options_.reads_by_offset ||
      (KeepsStreamPositions() && !run->memory().stream_position.empty()))
    BeginPosition();
  Attach(std::move(channel));
}

bool SourceConsumer::KeepsStreamPositions() const {
  return is_warren_ || run_->Supports(End::kSource, broker::kStreamPositionsCapability);
}

bool SourceConsumer::IsAmqp10() const {
  return !is_warren_ && run_->Supports(End::kSource, broker::kSectionsCapability);
}

// Versions of Warren without sections cannot rewind.
bool SourceConsumer::AsksForKnownMessage() const {
  return !KeepsStreamPositions() || (run_->memory().stream_position.state().is_rewound &&
                                     run_->Supports(End::kSource, broker::kSectionsCapability));
}

void SourceConsumer::Attach(std::shared_ptr<client::Channel> channel) {
  channel_ = std::move(channel);
  channel_->OnClosed([this](const absl::Status& why) { OnClosed(why); });
  channel_->OnReturn([this](const client::ReturnedView& report) { OnReport(report); });
  channel_->OnConsumerCancelled([this](std::string_view) {
    const std::string exchange =
        options_.exchange.empty() ? "" : absl::StrCat(" or the exchange '", options_.exchange, "'");
    Fail(absl::NotFoundError(absl::StrCat("the source has cancelled the consumer: the queue '",
                                          options_.consumer.queue, "'", exchange,
                                          " was probably deleted")));
  });
}

void SourceConsumer::Fail(const absl::Status& why) {
  if (absl::IsNotFound(why)) run_->memory().stream_position.ForgetOffsets();
  run_->Fail(why);
}

// RabbitMQ's consumer timeout closes the channel if the destination stays full. An auto-delete
// queue could end with the link, so the link continues on a new channel. The source has taken the
// held messages back, so they arrive twice. At a known delivery limit it has dropped them, and the
// link has the only copies.
void SourceConsumer::OnClosed(const absl::Status& why) {
  const bool has_only_copies =
      options_.is_quorum_queue && run_->memory().near_limit.last_copies() > 0;
  if (!(options_.uses_get || has_only_copies) || !absl::IsFailedPrecondition(why) ||
      tags_.unacknowledged.empty())
    return Fail(why);
  run_->memory().near_limit.OnReturned();
  tags_.unacknowledged = tags_.settled = {};
  tag_.clear();
  is_changing_ = true;
  OpenNextChannel();
}

void SourceConsumer::OpenNextChannel() {
  tags_.of_earlier_channels = tags_.last;
  granted_ = taken_;
  run_->OpenChannel(End::kSource, [this](const auto& channel) {
    if (run_->IsOver()) return;
    if (!channel.ok()) return run_->Fail(channel.status());
    Attach(*channel);
    OnChanged();
  });
}

bool SourceConsumer::CountsReturns() const {
  return !is_warren_ && options_.delivery_limit > 0 && Acknowledges();
}

// A count above the limit proves that an assumed limit is wrong.
NearLimit::Risk SourceConsumer::RiskOf(int64_t returns) const {
  const int64_t limit = options_.delivery_limit;
  if (returns == limit || (returns > limit && options_.is_quorum_queue))
    return NearLimit::Risk::kLastReturn;
  return AreMany(returns) ? NearLimit::Risk::kManyReturns : NearLimit::Risk::kFewReturns;
}

bool SourceConsumer::MustProbe() const {
  // The link's own queue has no limit. One message at a time would let a full queue at the
  // destination stop the messages of other queues.
  if (!CountsReturns() || !options_.exchange.empty()) return false;
  // A worker does not know how often its siblings have returned the messages.
  const bool doubts = options_.has_siblings && !has_seen_few_returns_;
  if (!run_->memory().has_failed && !doubts) return false;
  const int64_t returns = run_->memory().most_returns;
  // A single message would return behind the others. If the limit is known, that can be put off.
  if (options_.is_quorum_queue) return returns + 1 >= (options_.delivery_limit + 1) / 2;
  return MayCancel();  // That is the end of a probe.
}

// See Options::must_not_cancel. Only quorum queues have counts.
bool SourceConsumer::MayCancel() const {
  const bool has_counts =
      run_->memory().most_returns > 0 || options_.delivery_limit != cluster::kAssumedDeliveryLimit;
  return !options_.must_not_cancel && (!is_version_3_ || has_counts);
}

// A sibling would get the returned messages, and return them again.
bool SourceConsumer::MustEndBeforeStop() const {
  return CountsReturns() && !EndsQuietly() && MayCancel() &&
         (sees_many_returns_ || is_probing_ || options_.has_siblings);
}

// Returns how many more deliveries the source may be allowed.
uint64_t SourceConsumer::Ungranted() const {
  if (!options_.messages_max) return UINT32_MAX;
  return *options_.messages_max - std::min(granted_, *options_.messages_max);
}

// ---- The consumer -------------------------------------------------------------------------------

void SourceConsumer::Update(Demand demand) {
  if (run_->IsOver()) return;
  // The answer to that cancel can be behind many deliveries.
  if (look_.cancel_at && !is_consuming()) return Acknowledge();
  if (is_changing_ || stream_.offsets == Stream::Offsets::kAsked) return;
  if (is_consuming() && demand == Demand::kEnd) return CancelWhenQuiet();
  if (is_consuming() && MustEnd(demand)) return EndConsumer();
  if (!is_consuming()) {
    Acknowledge();
    if (demand != Demand::kTake) return;
    if (Polls()) return GetMore();
    if (options_.is_quorum_queue && settled_ < tags_.of_earlier_channels)
      return;  // See OnClosed().
    if (Ungranted() > 0 && tags_.unacknowledged.size() < WantedPrefetch()) Consume();
  } else if (must_renew_ || (began_sharing_ && !shares_) ||
             (is_probing_ && WantedPrefetch() > 1 && !tags_.unacknowledged.empty() &&
              Ungranted() > 0)) {
    Consume();
  } else {
    Acknowledge();
  }
}

bool SourceConsumer::MustEnd(Demand demand) const {
  if (demand == Demand::kNone || Polls()) return true;
  // Otherwise one isolated message would hold back all acknowledgements.
  const bool is_outdated = is_outdated_ && (!options_.must_not_cancel || IsIdle());
  return demand != Demand::kStay && (is_outdated || is_stuck_ || taken_ == options_.messages_max);
}

// Each message that arrives after the look returns once, which counts for its delivery limit.
void SourceConsumer::EndConsumer() {
  const bool gets_no_more = taken_ >= granted_ || (is_overtaken_ && !IsIdle());
  const bool may_cancel = !options_.must_not_cancel || (options_.is_quorum_queue && IsIdle());
  if (!EndsQuietly() || (gets_no_more && may_cancel)) return Cancel(std::exchange(tag_, ""));
  if (!IsIdle() || look_.is_pending) return;
  if (look_.was_quiet) {
    tag_.clear();
    Acknowledge();
    is_changing_ = true;
    channel_->OnClosed(nullptr);
    return std::exchange(channel_, nullptr)->Close([this](const auto&) { OpenNextChannel(); });
  }
  look_.is_pending = true;
  client::QueueSpec queue(options_.consumer.queue);
  queue.passive = true;
  channel_->DeclareQueue(queue, [this, taken = taken_](const absl::StatusOr<client::Reply>& reply) {
    look_.is_pending = false;
    if (!reply.ok()) return;  // OnClosed() handles the error.
    look_.was_quiet = taken == taken_;
    events_.changed();
    look_.was_quiet = false;
  });
}

// The first count of 0 can precede the last delivery. A higher count promises another delivery,
// except in a stream, or while another consumer is the active one.
void SourceConsumer::CancelWhenQuiet() {
  if (!look_.cancel_at) look_.cancel_at = run_->Now() + kQuietWaitMax;
  if (IsFull() || look_.empty >= 2 || run_->Now() >= *look_.cancel_at)
    return Cancel(std::exchange(tag_, ""));
  if (std::exchange(look_.is_pending, true)) return;
  client::QueueSpec queue(options_.consumer.queue);
  queue.passive = true;
  channel_->DeclareQueue(queue, [this](const absl::StatusOr<client::Reply>& reply) {
    look_.is_pending = false;
    look_.empty = reply.ok() && reply->messages == 0 ? look_.empty + 1 : 0;
    if (look_.empty > 0) events_.changed();
  });
}

void SourceConsumer::SetPrefetch(uint16_t prefetch) {
  if (std::exchange(options_.prefetch, prefetch) != prefetch) is_outdated_ = true;
}

void SourceConsumer::Tick() {
  // A slow destination can delay the end of the consumer for longer than the source's timeout.
  const bool may_wait =
      options_.must_not_cancel && run_->Now() - acknowledged_at_ < kAcknowledgementDelayMax;
  if (EndsQuietly() && !may_wait && !is_changing_) Acknowledge();
  consuming_ticks_ = is_consuming() ? consuming_ticks_ + 1 : 0;
  const bool is_idle = std::exchange(taken_at_tick_, taken_) == taken_;
  is_stuck_ = is_idle && is_consuming() && !is_changing_ && !tags_.settled.empty() &&
              !options_.must_not_cancel;
}

// A consumer that is replaced is cancelled afterwards, so that an auto-delete queue stays.
void SourceConsumer::Consume() {
  is_changing_ = true;
  is_outdated_ = false;
  is_probing_ = WantedPrefetch() < options_.prefetch;
  tags_.of_earlier_consumers = tags_.last;
  if (Acknowledges()) {
    const auto prefetch = static_cast<uint16_t>(std::min<uint64_t>(WantedPrefetch(), Ungranted()));
    granted_ += prefetch;
    channel_->SetPrefetch(prefetch, client::PrefetchScope::kConsumer, nullptr);
  }
  client::ConsumeSpec consumer = options_.consumer;
  // RabbitMQ 3 would send the messages of a cancelled consumer again to one with the same tag. The
  // end of a channel returns the messages in the order of these tags.
  if (EndsQuietly() && !consumer.consumer_tag.empty()) {
    consumer.consumer_tag = absl::StrCat(consumer.consumer_tag.substr(0, 170), "-",
                                         absl::Dec(tags_.last, absl::kZeroPad12));
  }
  if (is_probing_ && !consumer.consumer_tag.empty())
    consumer.consumer_tag = consumer.consumer_tag.substr(0, 200) + "-probe";
  if (std::exchange(must_renew_, false) && !consumer.consumer_tag.empty())
    consumer.consumer_tag = consumer.consumer_tag.substr(0, 200) + "-more";
  began_sharing_ = shares_ && is_warren_;
  if (shares_ && options_.sharing_priority)
    consumer.arguments.Set("x-priority", *options_.sharing_priority);
  if (began_sharing_) {
    consumer.consumer_tag = consumer.consumer_tag.substr(0, 200) + "-next";
    consumer.arguments.Set(broker::kLinkArgument, run_->identity() + " next");
  }
  // A link without an offset does not know yet whether it reads a stream.
  if (KeepsStreamPositions()) {
    const auto latest = run_->memory().stream_position.FindLatestStart(
        StreamPosition::HashOf(consumer.queue, consumer.arguments.Find(kStreamOffset)));
    if (latest.offset) consumer.arguments.Set(broker::kLinkLatestArgument, *latest.offset);
    if (latest.time) consumer.arguments.Set(broker::kLinkLatestTimeArgument, *latest.time);
  }
  if (options_.reads_by_offset) AddPosition(&consumer.arguments);
  if (stream_.offsets == Stream::Offsets::kAccepted)
    consumer.arguments.Set(kStreamOffset, stream_.after_probe);
  run_->RequestPositions(&consumer);
  gets_sections_ =
      gets_sections_ ||
      (options_.keeps_sections && run_->Supports(End::kSource, broker::kSectionsCapability) &&
       run_->Supports(End::kDestination, broker::kSectionsCapability));
  consumer.arguments.Erase(broker::kSectionsHeader);
  if (gets_sections_) consumer.arguments.Set(broker::kSectionsHeader, true);
  channel_->Consume(
      consumer, [this](const client::DeliveryView& message) { OnDelivery(message); },
      [this](const absl::StatusOr<client::Reply>& reply) {
        if (!reply.ok()) return Fail(reply.status());
        if (reply->name.empty()) return run_->Fail(absl::InternalError("the consumer has no tag"));
        OnConsuming();
        const std::string replaced = std::exchange(tag_, reply->name);
        replaced.empty() ? OnChanged() : Cancel(replaced);
      });
}

// A queue can have messages from a stream, with their offsets. The link must not take one of them
// for a message that it has moved. Versions of Warren without sections report no streams.
void SourceConsumer::OnConsuming() {
  if (!options_.reads_by_offset) return;
  StreamPosition& position = run_->memory().stream_position;
  if (stream_.is_reported || !KeepsStreamPositions() ||
      !run_->Supports(End::kSource, broker::kSectionsCapability))
    return position.OnConsuming(run_->WallNow());
  options_.reads_by_offset = false;
  position.ForgetOffsets();
}

void SourceConsumer::Cancel(const std::string& tag) {
  is_changing_ = true;
  channel_->Cancel(tag, [this](const absl::StatusOr<client::Reply>& reply) {
    if (!reply.ok()) return run_->Fail(reply.status());
    if (!is_consuming()) granted_ = taken_;
    OnChanged();
  });
}

void SourceConsumer::OnChanged() {
  is_changing_ = is_stuck_ = false;
  events_.changed();
}

void SourceConsumer::GetMore() {
  if (settled_ < tags_.of_earlier_channels)
    return;  // Otherwise each timeout would add further copies.
  while (!run_->IsOver() && run_->Now() >= gets_.next_at &&
         gets_.unanswered < std::max<uint64_t>(gets_.ready, 1) &&
         gets_.unanswered + tags_.unacknowledged.size() < WantedPrefetch()) {
    ++gets_.unanswered;
    channel_->Get(options_.consumer.queue, options_.consumer.ack, [this](const auto& got) {
      --gets_.unanswered;
      // OnClosed() handles that error.
      if (!got.ok() && !absl::IsFailedPrecondition(got.status())) return run_->Fail(got.status());
      const bool has_message = got.ok() && got->has_value();
      gets_.ready = has_message ? (*got)->messages_left : 0;
      if (has_message) return OnDelivery((*got)->view());
      gets_.next_at = run_->Now() + kGetInterval;
    });
  }
}

// ---- Messages -----------------------------------------------------------------------------------

void SourceConsumer::OnDelivery(client::DeliveryView message) {
  if (run_->IsOver() || channel_ == nullptr) return;  // The channel may be closing.
  message.tag = amqp::DeliveryTag(message.tag.value() + tags_.of_earlier_channels);
  // An acknowledgement of several messages would include the one that is missing.
  if (message.tag.value() != ++tags_.last) {
    return run_->Fail(absl::InternalError(absl::StrCat(
        "the source has sent the delivery tag ", message.tag.value(), " instead of ", tags_.last)));
  }
  if (Acknowledges()) tags_.unacknowledged.Insert(tags_.last);
  if (taken_ == options_.messages_max) return;  // It returns to its queue when the link ends.
  if (options_.reads_by_offset && !NoteOffset(message)) return;
  if (!options_.reads_by_offset && is_probing_) NoteProbe(message);
  ++taken_;
  std::string unmarked;  // A publisher may have set the header. Only a consumer gets sections.
  if ((!gets_sections_ || message.consumer_tag.empty()) && broker::HasSections(message.properties))
    message.properties = unmarked = broker::MarkSections(message.properties, false);
  const int64_t returns = CountsReturns() ? std::min<int64_t>(ReturnsOf(message), INT32_MAX) : 0;
  int64_t& most_returns = run_->memory().most_returns;
  most_returns = taken_ == 1 ? returns : std::max(most_returns, returns);
  sees_many_returns_ = AreMany(returns);
  has_seen_few_returns_ = has_seen_few_returns_ || !sees_many_returns_;
  if (CountsReturns() && returns + 2 >= options_.delivery_limit)
    run_->memory().near_limit.Add(message, RiskOf(returns));
  events_.delivered(message);
}

// If the source is a stream, the consumer that replaces a probe must not begin at the end.
void SourceConsumer::NoteProbe(const client::DeliveryView& message) {
  if (KeepsStreamPositions() || message.redelivered || options_.is_quorum_queue) return;
  const std::optional<int64_t> offset = NumberInHeader(message.properties, kStreamOffset);
  if (!offset || *offset < 0 || *offset == INT64_MAX) return;
  stream_.after_probe = *offset + 1;
  if (stream_.offsets != Stream::Offsets::kUnknown) return;
  if (!IsAmqp10()) return AskWhetherOffsetsApply();
  stream_.offsets = Stream::Offsets::kAccepted;  // A queue ignores the filter.
}

// RabbitMQ refuses an offset for a queue. That closes the channel, so it must not be the probe's:
// an auto-delete queue would end with its last consumer.
void SourceConsumer::AskWhetherOffsetsApply() {
  stream_.offsets = Stream::Offsets::kAsked;
  run_->OpenChannel(End::kSource, [this](const auto& channel) {
    if (run_->IsOver()) return;
    if (!channel.ok()) return run_->Fail(channel.status());
    client::ConsumeSpec trial(options_.consumer.queue);
    trial.arguments.Set(kStreamOffset, "next");
    stream_.trial = *channel;
    stream_.trial->SetPrefetch(1, client::PrefetchScope::kConsumer, nullptr);
    stream_.trial->Consume(
        trial, [](const client::DeliveryView&) {},
        [this](const absl::StatusOr<client::Reply>& reply) {
          stream_.offsets = reply.ok() ? Stream::Offsets::kAccepted : Stream::Offsets::kRefused;
          if (reply.ok()) stream_.trial->Close(nullptr);
          if (!run_->IsOver()) events_.changed();
        });
  });
}

// The next consumer must continue after this message. Returns false if the link must not move it.
bool SourceConsumer::NoteOffset(const client::DeliveryView& message) {
  const std::optional<int64_t> offset = NumberInHeader(message.properties, kStreamOffset);
  if (!offset || *offset < 0 || *offset == INT64_MAX) return true;
  using Finding = StreamPosition::Finding;
  StreamPosition& position = run_->memory().stream_position;
  const StreamPosition::Message delivered{.offset = *offset,
                                          .digest = DigestOf(message, gets_sections_)};
  const Finding finding = AsksForKnownMessage() ? position.Check(delivered) : Finding::kNew;
  if (finding == Finding::kReplaced) {
    Fail(absl::NotFoundError(absl::StrCat("the stream '", options_.consumer.queue,
                                          "' was replaced; the link reads the new one")));
    return false;
  }
  if (const auto known = position.Awaited(); known && finding == Finding::kAfterGap) {
    const int64_t first = known->offset + (known->is_settled ? 1 : 0);
    ReportGap(first, *offset - first,
              "retention has removed them; some may not have been messages");
  }
  if (KeepsStreamPositions() && position.BeginsLater(*offset)) {
    run_->log().Warning("link.begins_later",
                        {{"queue", options_.consumer.queue}, {"offset", *offset}});
  }
  position.OnDelivered(message.tag.value(), delivered, run_->WallNow());
  // With AMQP 1.0, a queue accepts an offset too. Its message is new, although it looks the same.
  if (finding != Finding::kSettled || (IsAmqp10() && !stream_.is_reported)) return true;
  position.OnSettled(message.tag.value());
  if (Acknowledges()) {
    tags_.settled.Insert(message.tag.value());
    --granted_;  // It does not count as taken.
  }
  events_.changed();
  return false;
}

// Without x-stream-offset, the definition does not say that the source is a stream.
void SourceConsumer::OnStreamFound() {
  stream_.is_reported = true;
  if (!KeepsStreamPositions()) return;
  run_->memory().known_stream = options_.consumer.queue;
  if (options_.reads_by_offset) return;
  BeginPosition();
  run_->memory().stream_position.OnConsume(run_->WallNow());
}

void SourceConsumer::BeginPosition() {
  options_.reads_by_offset = true;
  run_->memory().stream_position.Begin(options_.consumer.queue,
                                       options_.consumer.arguments.Find(kStreamOffset));
}

void SourceConsumer::AddPosition(amqp::Table* arguments) {
  StreamPosition& position = run_->memory().stream_position;
  if (const auto start = position.FindStartAtWarren(); start && KeepsStreamPositions()) {
    arguments->Set(broker::kLinkStartArgument, *start);
    if (position.state().is_rewound) arguments->Set(broker::kLinkRewindArgument, true);
  }
  // If that is another stream and a shorter one, the broker would deliver nothing.
  if (position.state().is_elsewhere && !KeepsStreamPositions()) position.ForgetOffsets();
  const std::optional<amqp::Value> offset = position.OnConsume(run_->WallNow());
  if (offset && !KeepsStreamPositions()) arguments->Set(kStreamOffset, *offset);
}

std::string SourceConsumer::StreamProblem() const {
  constexpr uint32_t kSilentTicksMax = 10;
  const auto awaited = run_->memory().stream_position.Awaited();
  if (!awaited || !options_.reads_by_offset || !AsksForKnownMessage() ||
      consuming_ticks_ < kSilentTicksMax)
    return "";
  return absl::StrCat(
      "the stream '", options_.consumer.queue, "' does not deliver the offset ", awaited->offset,
      ", which it had before. If it was replaced, define the link under another name "
      "with the x-stream-offset 'first'");
}

void SourceConsumer::OnReport(const client::ReturnedView& report) {
  if (report.code == broker::kBindingReportCode && removed_.size() < kRemovedBindingsMax) {
    removed_.emplace_back(std::string(report.exchange), std::string(report.text),
                          std::string(report.routing_key));
  }
  if (report.code != broker::kGapReportCode) return;
  OnStreamFound();
  const int64_t first = NumberInHeader(report.properties, broker::kGapOffsetHeader).value_or(-1);
  const int64_t messages =
      NumberInHeader(report.properties, broker::kGapMessagesHeader).value_or(0);
  if (first >= 0 && messages > 0)
    ReportGap(first, messages, "the messages were lost, removed by retention, or compressed");
}

void SourceConsumer::ReportGap(int64_t first, int64_t messages, std::string_view why) {
  const uint64_t last = static_cast<uint64_t>(first) + static_cast<uint64_t>(messages) - 1;
  const std::string gap =
      absl::StrCat("skipped the offsets ", first, " to ", last, " of the stream '",
                   options_.consumer.queue, "': ", base::Text(why));
  // A consumer that starts again before the gap gets the report again.
  if (std::exchange(run_->memory().last_gap, gap) == gap) return;
  run_->counters().skipped += static_cast<uint64_t>(messages);
  run_->log().Error(
      "link.messages_skipped",
      {{"queue", options_.consumer.queue}, {"messages", messages}, {"first_offset", first}});
}

void SourceConsumer::Settle(amqp::DeliveryTag tag) {
  ++settled_;
  run_->memory().stream_position.OnSettled(tag.value());
  if (Acknowledges() && tag.value() > tags_.of_earlier_channels) tags_.settled.Insert(tag.value());
}

// Errors are ignored here and below. An error means that the channel is closed, which OnClosed()
// handles.
void SourceConsumer::Reject(amqp::DeliveryTag tag) {
  ++settled_;
  run_->memory().stream_position.OnSettled(tag.value());
  if (tag.value() <= tags_.of_earlier_channels) return;
  if (tag.value() > tags_.of_earlier_consumers && is_consuming()) ++granted_;
  tags_.unacknowledged.Erase(tag.value());
  (void)channel_->Reject(OnChannel(tag.value()), client::Requeue::kNo);
}

// Acknowledges the oldest messages with one frame, and the others one by one.
void SourceConsumer::Acknowledge() {
  if (options_.must_not_cancel) acknowledged_at_ = run_->Now();
  uint64_t oldest_up_to = 0;
  while (const std::optional<uint64_t> tag = tags_.settled.First()) {
    if (*tag > tags_.of_earlier_consumers && is_consuming()) {
      if (Ungranted() == 0 && !is_stuck_) break;  // Only with Demand::kStay can it be stuck here.
      ++granted_;
    }
    tags_.settled.PopFirst();
    if (tags_.unacknowledged.First() == tag) {
      oldest_up_to = *tags_.unacknowledged.PopFirst();
    } else {
      tags_.unacknowledged.Erase(*tag);
      (void)channel_->Ack(OnChannel(*tag));
    }
  }
  if (oldest_up_to != 0) {
    (void)channel_->Ack(OnChannel(oldest_up_to), client::Extent::kUpTo);
  }
}

}  // namespace warren::links
