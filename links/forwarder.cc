#include "links/forwarder.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "amqp/properties.h"
#include "base/planted_bug.h"
#include "base/text/text.h"
#include "broker/messages/message_position.h"
#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "formats/amqp10/conversion/to_amqp091.h"

namespace warren::links {
namespace {

namespace client = amqp::client;

// A queue refuses a message if its position is so old that the queue cannot tell whether it has
// stored the message already. The next attempt is then made without the position: a possible
// duplicate is better than a message that never arrives. Older versions do not report that reason,
// so one in this many attempts is made without the position anyway.
constexpr uint32_t kNacksPerUncheckedAttempt = 60;
constexpr size_t kAlwaysAcceptedBytes = 1024;
constexpr absl::Duration kWatchInterval = absl::Seconds(5);

// Missing permissions and objects are not in this list: they usually affect all messages, which
// then keep their order.
bool IsAboutAMessage(const absl::Status& why) {
  const std::optional<amqp::ReplyError> error = client::ReplyErrorOf(why);
  if (!error) return false;
  using amqp::ReplyCode;
  return error->code == ReplyCode::kPreconditionFailed ||
         error->code == ReplyCode::kContentTooLarge || error->code == ReplyCode::kFrameError ||
         error->code == ReplyCode::kSyntaxError;
}

base::Bytes StoredBodyOf(const client::DeliveryView& message) {
  if (!broker::HasSections(message.properties)) return message.TakeBody();
  return amqp10::ToAmqp091().Convert(message.TakeBody(), {}).body;
}

}  // namespace

Forwarder::Forwarder(LinkRun* run, Options options, Events events)
    : run_(run),
      options_(std::move(options)),
      events_(std::move(events)),
      commands_(run, options_.end) {}

// ---- The channel --------------------------------------------------------------------------------

// Returns a callback that has no effect after DropChannel().
template <typename Callback>
auto Forwarder::UntilClosed(Callback callback) {
  return [this, dropped = dropped_channels_, callback = std::move(callback)](const auto& event) {
    if (dropped == dropped_channels_ && !run_->IsOver()) callback(event);
  };
}

void Forwarder::Open() {
  auto next = UntilClosed([this](const absl::StatusOr<client::Reply>& reply) {
    if (!reply.ok()) return Fail(reply.status());
    options_.own_exchange.empty() ? OpenChannel() : BindOwnExchange();
  });
  if (options_.queue) return commands_.EnsureQueue(*options_.queue, std::move(next));
  if (!options_.exchange.empty()) return commands_.FindExchange(options_.exchange, std::move(next));
  OpenChannel();
}

// The exchange ends with its binding. Otherwise an alternate exchange could take the messages.
void Forwarder::BindOwnExchange() {
  using Answer = absl::StatusOr<client::Reply>;
  auto bound = UntilClosed(
      [this](const Answer& reply) { reply.ok() ? OpenChannel() : Fail(reply.status()); });
  auto declared = UntilClosed([this, bound](const Answer& reply) {
    if (!reply.ok()) return Fail(reply.status());
    if (options_.queue) commands_.Bind({options_.own_exchange, options_.queue->name, ""}, bound);
  });
  client::ExchangeSpec exchange(options_.own_exchange, "fanout");
  exchange.auto_delete = true;
  commands_.DeclareExchange(std::move(exchange), std::move(declared));
}

void Forwarder::OpenChannel() {
  using Opened = absl::StatusOr<std::shared_ptr<client::Channel>>;
  run_->OpenChannel(
      options_.end, UntilClosed([this](const Opened& opened) {
        if (!opened.ok()) return Fail(opened.status());
        channel_ = *opened;
        channel_->OnClosed(UntilClosed([this](const auto& why) { OnClosed(why); }));
        channel_->OnReturn(UntilClosed([this](const auto& back) { OnReturned(back); }));
        channel_->OnConfirm(UntilClosed([this](const auto& all) { OnConfirmed(all); }));
        if (options_.uses_confirms) channel_->SelectConfirms(nullptr);
        next_watch_ = run_->Now() + kWatchInterval;
        PublishUnsent();
        if (channel_ != nullptr) events_.opened();
      }));
}

// Otherwise a link without messages would be reported as running after the object was deleted.
void Forwarder::Watch() {
  if (channel_ == nullptr || commands_.is_busy() || run_->Now() < next_watch_) return;
  next_watch_ = run_->Now() + kWatchInterval;
  auto answered = UntilClosed([this](const absl::StatusOr<client::Reply>& reply) {
    if (absl::IsNotFound(reply.status())) Fail(reply.status());
  });
  if (options_.queue) return commands_.FindQueue(options_.queue->name, std::move(answered));
  if (!options_.exchange.empty()) commands_.FindExchange(options_.exchange, std::move(answered));
}

void Forwarder::OnClosed(const absl::Status& why) {
  const size_t unanswered = unanswered_;
  if (unanswered == 0 || !IsAboutAMessage(why)) return Fail(why);
  DropChannel();
  suspects_ = unanswered > 1 ? unanswered : 0;
  if (unanswered == 1) {
    HeldMessage message = std::move(unsent_.front());
    unsent_.pop_front();
    if (std::exchange(message.nacks, 0) > 0) --nacked_unsettled_;
    events_.refused(std::move(message), std::string(why.message()));
    events_.answered();
  }
  if (!run_->IsOver()) OpenChannel();
}

void Forwarder::Fail(const absl::Status& why) {
  DropChannel();
  commands_.Reset();
  events_.failed(why);
}

void Forwarder::DropChannel() {
  ++dropped_channels_;
  const std::shared_ptr<client::Channel> channel = std::exchange(channel_, nullptr);
  if (channel != nullptr && channel->is_open()) channel->Close(nullptr);
  for (size_t i = published_.size(); i-- > 0;) {
    if (published_[i]) unsent_.push_front(*std::move(published_[i]));
  }
  published_ = {};
  unanswered_ = 0;
  is_proven_ = false;
}

// ---- Messages -----------------------------------------------------------------------------------

// A broker with an alarm does not read. Without confirms, its messages would count as settled.
bool Forwarder::MayPublish() const {
  if (channel_ == nullptr || is_stopped_ || run_->IsBlocked(options_.end)) return false;
  const Pace pace = GetPace();
  if (pace == Pace::kWait) return false;
  if (pace == Pace::kOneAtATime || (pace == Pace::kUntilRefused && nacked_unsettled_ > 0))
    return unanswered_ == 0 && nacked_.empty();
  return unanswered_ == 0 || (is_proven_ && !is_alone_);
}

// A broker that refuses a message does not confirm those before it, although it may have stored
// them. Without positions they would be duplicated, so a message that may be too large goes alone.
bool Forwarder::GoesAlone(const HeldMessage& message) const {
  const bool may_be_too_large = message.bytes > std::max(accepted_bytes_max_, kAlwaysAcceptedBytes);
  return message.is_isolated || (may_be_too_large && !run_->UsesPositions());
}

void Forwarder::Send(HeldMessage message) {
  if (!GoesAlone(message)) {
    is_alone_ = false;
    return Publish(std::move(message));
  }
  unsent_.push_back(std::move(message));
  PublishUnsent();
}

void Forwarder::Tick() {
  if (GetPace() != Pace::kUnordered) {
    if (unanswered_ > 0) return Watch();  // These may be refused too.
    unsent_.swap(nacked_);                // The refused ones are older.
  }
  for (HeldMessage& message : std::exchange(nacked_, {})) unsent_.push_back(std::move(message));
  PublishUnsent();
  Watch();
}

void Forwarder::PublishUnsent() {
  while (!unsent_.empty() && MayPublish()) {
    const bool goes_alone = suspects_ > 0 || GoesAlone(unsent_.front());
    if (goes_alone && unanswered_ > 0) return;
    is_alone_ = goes_alone;
    if (suspects_ > 0) --suspects_;
    HeldMessage message = std::move(unsent_.front());
    unsent_.pop_front();
    Publish(std::move(message));
  }
}

void Forwarder::Publish(HeldMessage message) {
  client::DeliveryView view = message.content.view();
  std::string unmarked;
  if (broker::HasSections(view.properties) &&
      !run_->Supports(options_.end, broker::kSectionsCapability)) {
    view.whole = StoredBodyOf(view);
    view.body = view.whole.view();
    view.properties = unmarked = broker::MarkSections(view.properties, false);
  }
  client::Message outgoing;
  if (!options_.prepare(view, &outgoing)) return events_.settled(message, Fate::kDropped);
  EditHeaders(message, &outgoing);
  const absl::StatusOr<uint64_t> number = channel_->Publish(outgoing, view);
  if (!number.ok()) {
    unsent_.push_front(std::move(message));
    return Fail(number.status());
  }
  if (!std::exchange(message.was_sent, true)) run_->OnForwarded();
  if (!options_.uses_confirms) return events_.settled(message, Fate::kAccepted);
  if (published_.empty()) first_number_ = *number;
  published_.PushBack(std::move(message));
  ++unanswered_;
}

// Removes headers by which the source or its publishers could direct the message, and adds the
// link's own. Most messages need neither, which a search in their bytes shows.
void Forwarder::EditHeaders(const HeldMessage& message, client::Message* outgoing) {
  const auto has = [outgoing](std::string_view name) {
    return outgoing->properties.contains(name);
  };
  const bool is_planted =
      message.nacks > 0 && base::IsPlanted<LinkBug::kRetryToAllQueues>(run_->planted_bug());
  const bool is_unchecked = message.is_uncheckable ||
                            (message.nacks > 0 && message.nacks % kNacksPerUncheckedAttempt == 0);
  // A Warren source removes these headers from the messages of publishers.
  if (is_planted || is_unchecked || (!run_->UsesPositions() && has("x-warren-"))) {
    outgoing->properties = properties_ = broker::WithoutProducer(outgoing->properties);
  }
  const bool has_copies = has("CC");  // Also BCC.
  if (!has_copies && message.only_queues.empty() && !has(broker::kOnlyQueuesHeader)) return;
  amqp::Properties properties = amqp::Properties::DecodeValid(outgoing->properties);
  amqp::Table headers = properties.headers.value_or(amqp::Table());
  const amqp::Table before = headers;
  headers.Erase("BCC");
  headers.Erase(broker::kOnlyQueuesHeader);
  const bool limits_copies = options_.queue && !options_.is_move;
  const bool selects_queues = run_->Supports(options_.end, broker::kLinksCapability);
  // Over AMQP 1.0, only its report shows that the destination is Warren.
  if ((selects_queues || !message.only_queues.empty()) && !is_planted) {
    if (!message.only_queues.empty()) {
      headers.Set(broker::kOnlyQueuesHeader, message.only_queues);
      outgoing->mandatory = true;
    } else if (limits_copies && headers.Find("CC") != nullptr) {
      headers.Set(broker::kOnlyQueuesHeader, amqp::Array{amqp::Value(options_.queue->name)});
    }
  } else if (const amqp::Value* const copies = before.Find("CC"); copies && limits_copies) {
    headers.Erase("CC");
    headers.Set("x-original-cc", *copies);
  }
  if (headers == before) return;
  properties.headers = std::move(headers);
  outgoing->properties = properties_ = properties.Encode();
}

// Returns null unless the message waits for its answer.
std::optional<HeldMessage>* Forwarder::FindPublished(uint64_t number) {
  if (number < first_number_ || number - first_number_ >= published_.size()) return nullptr;
  std::optional<HeldMessage>& found = published_[number - first_number_];
  return found ? &found : nullptr;
}

// A retry is returned if it no longer reaches the queues that refused it, for example through a
// random exchange. It then goes to all queues. Only its body identifies a returned message.
bool Forwarder::RoutesAgain(std::string_view body) {
  const auto matches = [body](const std::optional<HeldMessage>& each) {
    return each && StoredBodyOf(each->content.view()) == body;
  };
  const bool is_retry = std::any_of(published_.begin(), published_.end(), [&](const auto& each) {
    return matches(each) && !each->only_queues.empty();
  });
  for (std::optional<HeldMessage>& each : published_) {
    if (is_retry && matches(each)) each->is_returned = true;
  }
  return is_retry;
}

void Forwarder::OnReturned(const client::ReturnedView& returned) {
  if (returned.code != broker::kRefusalReportCode) {
    if (RoutesAgain(returned.body)) return;
    // The broker confirms a returned message, too. Fail() ignores that confirm.
    return Fail(absl::NotFoundError(
        absl::StrCat("the broker returned a message: ", base::Text(returned.text))));
  }
  why_nacked_ = std::string(returned.text);
  const amqp::Table report =
      amqp::Properties::DecodeValid(returned.properties).headers.value_or(amqp::Table());
  const amqp::Value* const number = report.Find(broker::kPublishNumberHeader);
  const amqp::Value* const queues = report.Find(broker::kRefusedByHeader);
  if (number == nullptr) return;
  auto* const message = FindPublished(static_cast<uint64_t>(number->AsInteger().value_or(0)));
  if (message == nullptr) return;
  (*message)->is_uncheckable = report.Find(broker::kUncheckableHeader) != nullptr;
  if ((*message)->is_uncheckable && std::has_single_bit(++uncheckable_)) {
    run_->log().Warning("link.position_dropped",
                        {{"messages", uncheckable_}, {"why", why_nacked_}});
  }
  const amqp::Array* const names = queues == nullptr ? nullptr : queues->AsArray();
  if (names == nullptr || options_.is_move) return;
  if (!names->empty() || !run_->Supports(options_.end, broker::kLinksCapability))
    (*message)->only_queues = *names;
}

void Forwarder::OnConfirmed(const client::ConfirmRange& range) {
  is_proven_ = is_proven_ || range.acked;
  const uint64_t end = std::min(range.last + 1, first_number_ + published_.size());
  for (uint64_t number = std::max(range.first, first_number_); number < end; ++number) {
    std::optional<HeldMessage>* const found = FindPublished(number);
    if (found == nullptr) continue;
    HeldMessage& message = **found;
    --unanswered_;
    accepted_bytes_max_ = std::max(accepted_bytes_max_, message.bytes);
    const bool is_returned = std::exchange(message.is_returned, false);
    if (is_returned) {
      message.only_queues.clear();
      message.is_uncheckable = false;  // The other queues may be able to check it.
    }
    if (range.acked && !is_returned) {
      if (message.nacks > 0) --nacked_unsettled_;
      events_.settled(message, Fate::kAccepted);
    } else {
      ++run_->counters().refused;
      if (options_.on_nacked) options_.on_nacked();
      if (message.nacks++ == 0) ++nacked_unsettled_;
      nacked_.push_back(std::move(message));
    }
    found->reset();
  }
  for (; !published_.empty() && !published_.front(); ++first_number_) published_.PopFront();
  if (nacked_unsettled_ == 0) why_nacked_.clear();
  PublishUnsent();
  events_.answered();
}

std::string Forwarder::Problem() const {
  if (nacked_unsettled_ == 0) return "";
  return absl::StrCat("refuses ", nacked_unsettled_, " of the link's messages: ",
                      why_nacked_.empty() ? "a queue is probably full" : why_nacked_);
}

}  // namespace warren::links
