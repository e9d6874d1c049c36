#include "broker/publishing/publisher.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"

#include "amqp/methods.h"
#include "base/text.h"
#include "broker/messages/message_position.h"
#include "cluster/access/fingerprint.h"

namespace warren::broker {
namespace {

using amqp::ReplyCode;
using Refusal = std::optional<amqp::ReplyError>;

amqp::ReplyError RefusePublish(ReplyCode code, std::string_view text) {
  return amqp::Refuse(code, text, amqp::BasicPublish::kId);
}

amqp::ReplyError RefusePublish(ReplyCode code, const absl::Status& status) {
  return RefusePublish(code, std::string_view(status.message().data(), status.message().size()));
}

// Marks the refusal as the result of basic.publish.
Refusal ForPublish(Refusal refusal) {
  if (refusal) refusal->method = amqp::BasicPublish::kId;
  return refusal;
}

// The property user_id must be the name of the publisher.
Refusal CheckUserId(const Publisher::Identity& identity, const amqp::PropertiesView& properties) {
  const auto named = properties.user_id();
  if (!named || *named == identity.actor.user) return std::nullopt;
  if (std::ranges::find(identity.tags, "impersonator") != identity.tags.end()) return std::nullopt;
  return RefusePublish(
      ReplyCode::kPreconditionFailed,
      absl::StrCat("user_id property set to '", base::Text(*named),
                   "' but authenticated user was '", base::Text(identity.actor.user), "'"));
}

// Reads CC and BCC, and removes BCC from the stored message.
Refusal ReadCopies(CheckedMessage* checked) {
  if (!MayHaveCopies(checked->properties)) return std::nullopt;
  auto owned = amqp::Properties::Decode(checked->properties.bytes());
  if (!owned.ok()) return RefusePublish(ReplyCode::kSyntaxError, owned.status());
  if (!owned->headers) return std::nullopt;
  const absl::Status read = checked->keys.ReadCopies(*owned->headers);
  if (!read.ok()) return RefusePublish(ReplyCode::kPreconditionFailed, read);
  if (owned->headers->Erase("BCC")) checked->changed = *std::move(owned);
  return std::nullopt;
}

}  // namespace

void CheckedMessage::SetReplyTo(std::string reply_to) {
  if (!changed) changed = amqp::Properties::DecodeValid(properties.bytes());
  changed->reply_to = std::move(reply_to);
}

std::string_view CheckedMessage::StoredProperties(std::string* memory) const {
  std::string_view stored = message.properties;
  if (changed) stored = *memory = changed->Encode();
  if (description.producer) stored = *memory = WithoutProducer(stored);
  return stored;
}

Publisher::~Publisher() {
  Stop();
  if (has_published_) ++platform_.counters->publishers_ended;
}

// ---- Check --------------------------------------------------------------------------------------

void Publisher::Count(size_t body_size) {
  Counters& counters = *platform_.counters;
  ++counters.published;
  counters.published_bytes += body_size;
  CountSize(&counters, body_size);
  if (!std::exchange(has_published_, true)) ++counters.publishers_begun;
}

std::optional<amqp::ReplyError> Publisher::Check(const Topology& topology, const Identity& identity,
                                                 CheckedMessage* checked) {
  const ClientMessage& message = checked->message;
  Count(message.body.size());
  const auto properties = ReadProperties(message.properties);
  if (!properties.ok()) return RefusePublish(ReplyCode::kSyntaxError, properties.status());
  checked->properties = *properties;
  if (Refusal refusal = FindExchange(topology, identity.actor, message.exchange)) return refusal;
  checked->vhost = exchange_.vhost;
  checked->exchange = exchange_.view;
  if (owner_.IsNone()) owner_ = ProducerOwner(cluster::Fingerprint(identity.actor.user));
  absl::StatusOr<queue::NewMessage> described =
      DescribeMessage(*properties, message.body.size(), owner_);
  if (!described.ok()) return RefusePublish(ReplyCode::kPreconditionFailed, described.status());
  checked->description = *std::move(described);
  if (Refusal refusal = ReadCopies(checked)) return refusal;
  if (!exchange_.any_key) {
    for (const std::string_view key : checked->keys.all) {
      Refusal refusal = ForPublish(platform_.access->CheckTopic(
          topology, identity.actor, Right::kWrite, message.exchange, key));
      if (refusal) return refusal;
    }
  }
  return CheckUserId(identity, *properties);
}

std::optional<amqp::ReplyError> Publisher::FindExchange(const Topology& topology,
                                                        const Actor& actor, std::string_view name) {
  const bool is_last = exchange_.view != nullptr && exchange_.topology == &topology &&
                       exchange_.version == topology.version() && exchange_.name == name;
  if (is_last) return std::nullopt;
  exchange_.view = nullptr;
  Refusal refusal = ForPublish(
      platform_.access->Check(topology, actor, Right::kWrite, ResourceKind::kExchange, name));
  if (refusal) return refusal;
  const VhostView* vhost = topology.FindVhost(actor.vhost);
  if (vhost == nullptr) {
    return RefusePublish(ReplyCode::kInternalError,
                         absl::StrCat("vhost '", base::Text(actor.vhost), "' is down"));
  }
  const ExchangeView* view = vhost->FindExchange(name);
  if (view == nullptr) {
    return RefusePublish(ReplyCode::kNotFound,
                         absl::StrCat("no exchange '", base::Text(name), "' in vhost '",
                                      base::Text(actor.vhost), "'"));
  }
  if (view->record().internal) {
    return RefusePublish(ReplyCode::kAccessRefused,
                         absl::StrCat("cannot publish to internal exchange '", base::Text(name),
                                      "' in vhost '", base::Text(actor.vhost), "'"));
  }
  exchange_ = {.topology = &topology,
               .version = topology.version(),
               .name = std::string(name),
               .vhost = vhost,
               .view = view,
               .any_key = view->kind() != ExchangeKind::kTopic ||
                          topology.FindTopicPermission(actor.user, actor.vhost, name) == nullptr,
               .traffic = platform_.router->counters().Find(view->record_pointer())};
  return std::nullopt;
}

// ---- Route --------------------------------------------------------------------------------------

RoutingResult Publisher::Route(const Topology& topology, const CheckedMessage& checked) {
  const ClientMessage& message = checked.message;
  std::string changed;
  RoutingResult routed = platform_.router->Route(
      topology, *checked.vhost, *checked.exchange,
      {.head = {.exchange = message.exchange,
                .routing_key = message.routing_key,
                .properties = checked.StoredProperties(&changed),
                .blind_keys = checked.keys.blind},
       .keys = checked.keys.all,
       .properties = checked.properties,
       .body = message.body,
       .message = checked.description,
       .only_queues = checked.only_queues ? &*checked.only_queues : nullptr});
  const size_t copies = routed.queue_count();
  platform_.counters->routed += copies;
  ++exchange_.traffic->published;
  exchange_.traffic->routed += copies;
  return routed;
}

amqp::ReplyError TooExpensiveToRoute() {
  return RefusePublish(
      ReplyCode::kPreconditionFailed,
      absl::StrCat("routing the message takes more than ", kRouteStepsMax,
                   " steps; use fewer CC and BCC keys, or fewer '#' in binding keys"));
}

// ---- Send ---------------------------------------------------------------------------------------

bool Publisher::Send(RoutingResult&& routed, PublishTicket ticket) {
  for (RoutedMessage& copy : routed.copies) SendCopy(std::move(copy), ticket);
  return !awaits_room_;
}

void Publisher::SendCopy(RoutedMessage&& copy, PublishTicket ticket) {
  const size_t count = copy.queues.size();
  size_t sent = 0;
  // If an earlier copy waits for room, this one waits behind it: opening further links could close
  // the link that reports the room.
  while (sent < count && !awaits_room_) {
    if (sent + 1 == count) {
      awaits_room_ = !SendTo(*copy.queues[sent], ticket, copy.message, copy.content);
    } else {
      queue::NewMessage message = copy.message;
      base::BytesChain content = copy.content;
      awaits_room_ = !SendTo(*copy.queues[sent], ticket, message, content);
    }
    if (!awaits_room_) ++sent;
  }
  if (sent == count) return;
  Waiting& waiting = waiting_.emplace_back();
  waiting.outgoing.message = std::move(copy.message);
  waiting.outgoing.content = std::move(copy.content);
  for (; sent < count; ++sent) waiting.outgoing.to.push_back(*copy.queues[sent]);
  waiting.ticket = ticket;
}

// Moves the message and its content only if the queue has room.
bool Publisher::SendTo(const QueuePointer& queue, PublishTicket ticket, queue::NewMessage& message,
                       base::BytesChain& content) {
  PublishLinks::Entry& to = links_.Open(platform_.links, this, queue);
  const bool wants_outcome = ticket != PublishTicket();
  if (!wants_outcome && to.link->Publish(nullptr, ticket, std::move(message), std::move(content))) {
    return true;
  }
  // Repeats the call with this publisher, so that the link reports when there is room.
  //
  // NOLINTNEXTLINE(bugprone-use-after-move)
  if (!to.link->Publish(this, ticket, std::move(message), std::move(content))) return false;
  ++to.unresolved;
  return true;
}

std::optional<uint64_t> Publisher::SendTogether(std::span<const OutgoingMessage> messages,
                                                PublishTicket first) {
  absl::btree_map<cluster::GroupId, std::shared_ptr<QueueLink>> batches;
  const auto end_batches = absl::MakeCleanup([&batches] {
    for (const auto& [group, link] : batches) link->EndBatch();
  });
  for (const OutgoingMessage& each : messages) {
    for (const QueuePointer& queue : each.to) {
      if (batches.contains(queue->group)) continue;
      const std::shared_ptr<QueueLink>& link = links_.Open(platform_.links, this, queue).link;
      if (!link->BeginBatch(this)) {
        awaits_room_ = true;
        return std::nullopt;
      }
      batches.emplace(queue->group, link);
    }
  }
  uint64_t copies = 0;
  for (const OutgoingMessage& each : messages) {
    for (const QueuePointer& queue : each.to) {
      queue::NewMessage message = each.message;
      base::BytesChain content = each.content;
      SendTo(queue, first + copies, message, content);
      ++copies;
    }
  }
  return copies;
}

void Publisher::Stop() {
  links_.ForgetAll(this);
  waiting_.clear();
  awaits_room_ = false;
}

// ---- Queues -------------------------------------------------------------------------------------

// A message that a deleted queue has refused counts as stored, as in RabbitMQ: the queue would have
// been deleted with it.
void Publisher::OnOutcome(QueueLink& link, PublishTicket first, PublishTicket last,
                          replication::PublishOutcome::Kind kind, queue::Refusal reason) {
  links_.Resolved(link, last - first + 1);
  const bool is_stored =
      kind == replication::PublishOutcome::Kind::kConfirmed || reason == queue::Refusal::kRemoved;
  if (!is_stored) client_->OnRefused(first, last, link.queue(), reason);
  client_->OnOutcome(first, last, is_stored);
}

void Publisher::OnRoom(QueueLink&) {
  while (!waiting_.empty()) {
    if (!SendWaiting(&waiting_.front())) return;
    waiting_.erase(waiting_.begin());
  }
  if (std::exchange(awaits_room_, false)) client_->OnRoom();
}

bool Publisher::SendWaiting(Waiting* waiting) {
  const OutgoingMessage& outgoing = waiting->outgoing;
  for (; waiting->sent < outgoing.to.size(); ++waiting->sent) {
    queue::NewMessage message = outgoing.message;
    base::BytesChain content = outgoing.content;
    if (!SendTo(outgoing.to[waiting->sent], waiting->ticket, message, content)) return false;
  }
  return true;
}

}  // namespace warren::broker
