#include "broker/publishing/publisher.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/access/user_names.h"
#include "broker/limits/fan_out.h"
#include "broker/messages/mqtt_envelope.h"
#include "broker/ports/availability.h"
#include "broker/ports/link_extensions.h"
#include "broker/publishing/reply_to.h"
#include "cluster/access/fingerprint.h"

namespace warren::broker {

namespace {

using amqp::ReplyCode;

// A length limit does not count messages that are not due yet, so a client could evade it.
Refusal CheckScheduling(const RoutingResult& routed) {
  for (const RoutedMessage& copy : routed.copies) {
    for (const QueuePointer* const queue : copy.queues) {
      const queue::QueueConfig& config = (*queue)->config;
      if (!config.max_length && !config.max_length_bytes && !(*queue)->traits().stores_chunks)
        continue;
      return amqp::Refuse(
          ReplyCode::kPreconditionFailed,
          absl::StrCat(
              "queue '", (*queue)->name,
              "' takes no scheduled messages, because it is a stream or has a length limit"));
    }
  }
  return std::nullopt;
}

// A message without queues is kept only if it must be returned.
void Keep(RoutingResult&& routed, bool mandatory, std::vector<OutgoingMessage>* kept) {
  const bool is_unroutable = routed.queue_count() == 0;
  if (is_unroutable && !mandatory) return;
  for (RoutedMessage& copy : routed.copies) {
    if (copy.queues.empty() && !is_unroutable) continue;
    OutgoingMessage& outgoing = kept->emplace_back();
    outgoing.message = std::move(copy.message);
    outgoing.content = std::move(copy.content);
    for (const QueuePointer* queue : copy.queues) outgoing.to.push_back(*queue);
  }
}

}  // namespace

// Borrows from the client's message.
struct Publisher::Checked {
  explicit Checked(const ClientMessage& unchecked)
      : message(unchecked), keys(is_moved() ? *unchecked.moved_to : unchecked.routing_key) {}

  bool is_moved() const { return message.moved_to != nullptr; }
  // The history of a moved message was written by a broker, so it continues here.
  bool HasDeaths() const {
    if (!is_moved()) return false;
    if (message.is_republished) return message.had_deaths;
    const std::optional<amqp::TableView> headers = properties.headers();
    return headers && headers->Has("x-death");
  }

  std::string_view BlindKeys() const {
    return is_moved() && message.is_republished ? message.blind_keys : keys.blind;
  }

  amqp::Properties& Change() {
    if (!changed) changed = amqp::Properties::DecodeValid(properties.bytes());
    return *changed;
  }

  // Reads CC and BCC, and removes BCC from the stored message.
  Refusal ReadCopies() {
    auto owned = amqp::Properties::Decode(properties.bytes());
    if (!owned.ok()) return Refuse(ReplyCode::kSyntaxError, owned.status());
    if (!owned->headers) return std::nullopt;
    const absl::Status read = keys.ReadCopies(*owned->headers);
    if (!read.ok()) return Refuse(ReplyCode::kPreconditionFailed, read);
    if (owned->headers->Erase("BCC")) changed = *std::move(owned);
    return std::nullopt;
  }

  // Reads kOnlyQueuesHeader, and removes it from the stored message.
  Refusal ReadOnlyQueues() {
    const std::optional<amqp::TableView> headers = properties.headers();
    if (!headers || !headers->Has(kOnlyQueuesHeader)) return std::nullopt;
    const absl::Status read =
        TakeKeys(*Change().headers, kOnlyQueuesHeader, &only_queues.emplace());
    if (!read.ok()) return Refuse(ReplyCode::kPreconditionFailed, read);
    std::ranges::sort(*only_queues);
    changed->headers->Erase(kOnlyQueuesHeader);
    return std::nullopt;
  }

  // Returns the properties for the stored message. `memory` is used if they were changed.
  std::string_view StoredProperties(std::string* memory) const {
    std::string_view stored = properties.bytes();
    if (changed) stored = *memory = changed->Encode();
    if (description.producer) stored = *memory = WithoutProducer(stored);
    return stored;
  }

  static amqp::ReplyError Refuse(ReplyCode code, const absl::Status& status) {
    return amqp::Refuse(code, std::string(status.message()));
  }

  const ClientMessage& message;
  std::string intercepted;  // The bytes of `properties`, if interceptors have changed them.
  amqp::PropertiesView properties;
  queue::NewMessage description;
  MessageKeys keys;
  std::optional<amqp::Properties> changed;              // Stored instead of `properties`.
  std::optional<std::vector<std::string>> only_queues;  // Sorted.
};

Publisher::Publisher(const Sender& sender, Listener* listener)
    : sender_(sender), listener_(listener), limits_(MessageLimits::Of(*sender.platform->config)) {}

Publisher::~Publisher() {
  Stop();
  if (has_published_) ++sender_.counters->publishers_ended;
}

Refusal Publisher::Publish(const ClientMessage& message, std::vector<OutgoingMessage>* kept) {
  listener_->BeforePublishing();
  if (VhostTurns& turns = sender_.platform->router->turns().routing;
      turns.MustWait(sender_.client->vhost())) {
    state_ = State::kAwaitsAccess;
    turns.Wait(sender_.client->vhost(), lifetime_.Guard([this] {
      state_ = State::kReady;
      listener_->OnAccessDecided();
    }));
    return std::nullopt;
  }
  const std::shared_ptr<const Topology>& topology = sender_.platform->topology();
  Checked checked(message);
  Refusal refusal = Check(*topology, &checked);
  if (sender_.access->IsPending()) {
    exchange_.view = nullptr;
    state_ = State::kAwaitsAccess;
    sender_.access->WhenAnswered(lifetime_.Guard([this] {
      state_ = State::kReady;
      listener_->OnAccessDecided();
      exchange_.view = nullptr;  // The answers may be older than the principal's version.
    }));
    return std::nullopt;
  }
  Count(message);
  if (refusal) {
    RecordLoss(message, LossReason::kRefused, refusal->text);
    return refusal;
  }
  // The tracer may fetch a newer topology, but the routes point into this one.
  const auto keep = exchange_.vhost->record().tracing ? topology : nullptr;
  const auto route = [&]() -> Refusal {
    if (!message.exchange.empty() || !IsReplyQueue(message.routing_key) || checked.is_moved()) {
      return Route(*topology, checked, kept);
    }
    PublishReply(checked);
    return std::nullopt;
  };
  Refusal result = IsLimited() || !waiting_.empty() ? PublishWithinQuota(message, route) : route();
  if (result) RecordLoss(message, LossReason::kRefused, result->text);
  return result;
}

void Publisher::RecordLoss(const ClientMessage& message, LossReason reason,
                           std::string_view detail) const {
  if (sender_.platform->losses == nullptr) return;
  sender_.platform->losses->Record({.vhost = sender_.client->vhost(),
                                    .reason = reason,
                                    .exchange = message.exchange,
                                    .detail = detail},
                                   {.exchange = message.exchange,
                                    .routing_key = message.routing_key,
                                    .properties = message.properties,
                                    .client = sender_.client});
}

void Publisher::Count(const ClientMessage& message) {
  Counters& counters = *sender_.counters;
  ++counters.published;
  counters.published_confirm += message.wants_confirm ? 1 : 0;
  counters.published_bytes += message.size();
  CountSize(&counters, message.size());
  if (!std::exchange(has_published_, true)) ++counters.publishers_begun;
}

// ---- Checks -------------------------------------------------------------------------------------

Refusal Publisher::Check(const Topology& topology, Checked* checked) {
  const ClientMessage& message = checked->message;
  if (Refusal refusal = limits_.Check(message.body.size(), message.properties)) return refusal;
  if (message.routing_key.size() > UINT8_MAX) {
    return amqp::Refuse(ReplyCode::kPreconditionFailed, "the routing key is longer than 255 bytes");
  }
  auto properties = ReadProperties(message.properties);
  const ClientPlatform& platform = *sender_.platform;
  if (properties.ok() && platform.config->interceptors.IsEnabled() && !checked->is_moved()) {
    checked->intercepted =
        Intercept(*properties, platform.config->interceptors, platform.wall_now());
    properties = amqp::PropertiesView::Parse(checked->intercepted);
  }
  if (!properties.ok()) return Checked::Refuse(ReplyCode::kSyntaxError, properties.status());
  checked->properties = *properties;
  const std::string_view exchange = checked->is_moved() ? std::string_view() : message.exchange;
  const bool is_last = exchange_.view != nullptr && exchange_.topology == &topology &&
                       exchange_.version == topology.version() && exchange_.name == exchange &&
                       exchange_.principal_version == sender_.access->principal().version();
  if (!is_last) {
    if (Refusal refusal = FindExchange(topology, exchange)) return refusal;
  }
  absl::StatusOr<queue::NewMessage> described =
      DescribeMessage(*properties, message.size(), owner_);
  if (!described.ok()) return Checked::Refuse(ReplyCode::kPreconditionFailed, described.status());
  checked->description = *std::move(described);
  checked->description.delay = message.delay;
  if (message.stamp != nullptr) checked->description.producer = *message.stamp;
  // The queue remembers the id if the message was here before it moved away.
  if (checked->is_moved() || message.is_republished) checked->description.deduplication_id = {};
  const Principal& principal = sender_.access->principal();
  if (checked->is_moved() &&
      (!message.is_republished || principal.HasTag(topology, "administrator")))
    return std::nullopt;
  if (MayHaveCopies(*properties) && !message.is_republished) {
    if (Refusal refusal = checked->ReadCopies()) return refusal;
  }
  for (size_t i = 0; !exchange_.any_key && i < checked->keys.all.size(); ++i) {
    Refusal refusal =
        sender_.access->CheckKey(topology, Right::kWrite, message.exchange, checked->keys.all[i]);
    if (refusal) return refusal;
  }
  if (properties->Has(amqp::Property::kUserId)) {
    Refusal refusal =
        CheckUserId(principal, *properties->user_id(),
                    {topology, sender_.client->vhost(), platform.config->backend_of_plain_names});
    if (refusal) return refusal;
  }
  if (message.selects_queues) {
    if (Refusal refusal = checked->ReadOnlyQueues()) return refusal;
  }
  if (!properties->Has(amqp::Property::kReplyTo) || properties->reply_to() != kReplyQueue) {
    return std::nullopt;
  }
  if (replies_ == nullptr) {
    return amqp::Refuse(ReplyCode::kPreconditionFailed, "fast reply consumer does not exist");
  }
  checked->Change().reply_to = EncodeReplyName(replies_->address());
  return std::nullopt;
}

DirectoryResult<const ExchangeView*> FindExchangeToPublish(const Topology& topology,
                                                           const std::string& vhost_name,
                                                           std::string_view name,
                                                           AccessCache* access) {
  Refusal refusal = access->Check(topology, Right::kWrite, AccessCache::Kind::kExchange, name);
  if (refusal) return *std::move(refusal);
  const VhostView* const vhost = topology.FindVhost(vhost_name);
  if (vhost == nullptr) return VhostIsDown(vhost_name);
  const ExchangeView* const view = vhost->FindExchange(name);
  if (view == nullptr) return NoSuch("exchange", name, vhost_name);
  if (view->record().internal) {
    return amqp::Refuse(ReplyCode::kAccessRefused,
                        absl::StrCat("cannot publish to internal exchange '", base::Text(name),
                                     "' in vhost '", vhost_name, "'"));
  }
  return view;
}

Refusal Publisher::FindExchange(const Topology& topology, std::string_view name) {
  AccessCache& access = *sender_.access;
  const std::string& vhost_name = sender_.client->vhost();
  const uint64_t principal_version = access.principal().version();
  exchange_.view = nullptr;
  if (owner_.IsNone()) {
    const NameScope scope{topology, vhost_name, sender_.platform->config->backend_of_plain_names};
    owner_ = ProducerOwner(cluster::Fingerprint(DistinctName(access.principal(), scope)));
  }
  const auto found = FindExchangeToPublish(topology, vhost_name, name, &access);
  if (Refusal refusal = RefusalOf(found)) return refusal;
  const ExchangeView* const view = std::get<const ExchangeView*>(found);
  exchange_ = {
      .topology = &topology,
      .version = topology.version(),
      .principal_version = principal_version,
      .name = std::string(name),
      .vhost = topology.FindVhost(vhost_name),
      .view = view,
      .any_key = view->kind() != ExchangeKind::kTopic ||
                 access.Allows(topology, Right::kWrite, AccessCache::Kind::kEveryKey, name),
      .traffic = sender_.platform->router->counters().Find(view->record_pointer())};
  return std::nullopt;
}

// ---- Routing ------------------------------------------------------------------------------------

Refusal Publisher::Route(const Topology& topology, const Checked& checked,
                         std::vector<OutgoingMessage>* kept) {
  const ClientMessage& message = checked.message;
  const ClientPlatform& platform = *sender_.platform;
  std::string changed;
  RoutingResult routed = platform.router->Route(
      topology, *exchange_.vhost, *exchange_.view,
      {.head = {.exchange = message.exchange,
                .routing_key = message.routing_key,
                .properties = checked.StoredProperties(&changed),
                .has_deaths = checked.HasDeaths(),
                .blind_keys = checked.BlindKeys(),
                .envelope = message.envelope},
       .keys = checked.keys.all,
       .properties = checked.properties,
       .body = message.body,
       .message = checked.description,
       .only_queues = checked.only_queues ? &*checked.only_queues : nullptr});
  const size_t queues = routed.queue_count();
  Counters& counters = *sender_.counters;
  ExchangeTraffic& traffic = *exchange_.traffic;
  *sender_.route_steps += routed.steps;
  platform.router->turns().routing.Count(exchange_.vhost->record().name, routed.steps);
  counters.routed += queues;
  ++traffic.published;
  traffic.routed += queues;
  if (routed.IsTooExpensive()) {
    if (IsLimited()) sender_.quota->Charge(MessageDemand(CountAsMessages(0, routed.steps), 0));
    return amqp::Refuse(
        ReplyCode::kPreconditionFailed,
        absl::StrCat("routing the message takes more than ", kRouteStepsMax,
                     " steps; use fewer CC and BCC keys, or fewer '#' in binding keys"));
  }
  if (Refusal refusal = message.delay > 0 ? CheckScheduling(routed) : std::nullopt) return refusal;
  // The last in line is the placeholder of this message; see PublishWithinQuota().
  if (const uint64_t cost = CountAsMessages(queues, routed.steps); cost > 1 && !waiting_.empty())
    waiting_.back().unpaid_messages = cost;
  if (exchange_.vhost->record().tracing) Trace(checked, routed.copies);
  if (topology.HasRestores() && (message.wants_confirm || kept != nullptr) &&
      (queues == 0 ? topology.AwaitsRestore(*exchange_.vhost, *exchange_.view, checked.keys.all)
                   : topology.IsRouteEarly(*exchange_.vhost, *exchange_.view))) {
    return RefuseUntilRestored(message);
  }
  // A topic of MQTT needs no subscribers.
  if (queues == 0 && !mqtt::Envelope::IsIn(message.envelope)) {
    ++(message.mandatory ? counters.unroutable_returned : counters.unroutable_dropped);
    ++(message.mandatory ? traffic.unroutable_returned : traffic.unroutable_dropped);
    RecordLoss(message, message.mandatory ? LossReason::kReturned : LossReason::kUnroutable, "");
  }
  if (kept != nullptr) {
    Keep(std::move(routed), message.mandatory, kept);
    return std::nullopt;
  }
  if (queues == 0 && message.mandatory) Return(checked);
  PublishTicket ticket;
  if (message.wants_confirm) {
    ticket = PublishTicket(confirms_.Begin(static_cast<uint32_t>(queues), exchange_.traffic));
    if (queues == 0) {
      listener_->FlushLater();
    } else {
      confirm_time_.Begin(ticket.value(), platform.now, &platform.latencies->confirm);
      pace_.OnPublished(platform.now);
      if (queues > 1) pace_.ForgetPause();
    }
  }
  SendCopies(topology, {routed.copies.data(), routed.copies.size()}, ticket);
  return std::nullopt;
}

// A transaction has no nack.
Refusal Publisher::RefuseUntilRestored(const ClientMessage& message) {
  if (!message.wants_confirm) {
    return amqp::Refuse(ReplyCode::kResourceLocked,
                        absl::StrCat("the queues of exchange '", base::Text(message.exchange),
                                     "' in vhost '", sender_.client->vhost(),
                                     "' are being restored; publish the message again later"));
  }
  RecordLoss(message, LossReason::kRefused, "its queues are being restored");
  const uint64_t number = confirms_.Begin(1);
  listener_->OnRefused(number, number, nullptr, queue::Refusal::kNone);
  confirms_.Resolve(number, number, /*took=*/false);
  listener_->FlushLater();
  return std::nullopt;
}

void Publisher::Return(const Checked& checked) {
  const ClientMessage& message = checked.message;
  listener_->OnReturned({.exchange = message.exchange,
                         .routing_key = message.routing_key,
                         .properties = checked.properties.bytes()},
                        message.body.Flatten());
}

void Publisher::Trace(const Checked& checked, std::span<const RoutedMessage> copies) const {
  if (sender_.platform->tracer == nullptr) return;
  std::vector<const QueuePointer*> routed;
  for (const RoutedMessage& copy : copies) {
    routed.insert(routed.end(), copy.queues.begin(), copy.queues.end());
  }
  sender_.platform->tracer->OnPublished({.client = sender_.client,
                                         .channel = sender_.channel,
                                         .exchange = checked.message.exchange,
                                         .routing_keys = checked.keys.all,
                                         .properties = checked.properties.bytes(),
                                         .envelope = checked.message.envelope},
                                        checked.message.body, routed);
}

// ---- Direct reply-to ----------------------------------------------------------------------------

// Sends an answer directly to the client that waits for it. Not repeated after failures, and not
// part of transactions.
void Publisher::PublishReply(const Checked& checked) {
  const ClientMessage& message = checked.message;
  if (exchange_.vhost->record().tracing) Trace(checked, {});
  const std::optional<ReplyAddress> address = ParseReplyName(message.routing_key);
  std::string changed;
  const bool sent =
      address && sender_.platform->replies->SendReply(
                     *address, EncodeMessage({.exchange = message.exchange,
                                              .routing_key = message.routing_key,
                                              .properties = checked.StoredProperties(&changed),
                                              .envelope = message.envelope},
                                             message.body));
  if (!sent) {
    RecordLoss(message, message.mandatory ? LossReason::kReturned : LossReason::kUnroutable,
               "the requester has gone");
  }
  if (!sent && message.mandatory) Return(checked);
  if (!message.wants_confirm) return;
  confirms_.Begin(0);
  listener_->FlushLater();
}

void Publisher::AwaitReplies() {
  replies_ =
      std::make_unique<AwaitedReplies>(sender_.platform, sender_.client->id(), sender_.channel);
}

bool Publisher::IsReplyAddress(const ReplyAddress& address) const {
  return replies_ != nullptr && replies_->address() == address;
}

}  // namespace warren::broker
