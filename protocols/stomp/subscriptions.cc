// StompSession: SUBSCRIBE, UNSUBSCRIBE, ACK, NACK and MESSAGE.
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "protocols/stomp/session.h"

namespace warren::broker::stomp {

// Without an id, the destination names the subscription.
std::string StompSession::ConsumerTag() const {
  const std::string* const id = frame_.Find("id");
  return id != nullptr ? "T_" + *id : "Q_" + frame_.Get("destination");
}

void StompSession::Subscribe() {
  const std::optional<Address> source = ReadDestination("destination");
  if (!source) return;
  if (source->kind == Address::Kind::kTemporary || source->kind == Address::Kind::kReply) {
    return Reject("Invalid destination", "replies arrive without a subscription; see reply-to");
  }
  const std::string mode = frame_.Get("ack", "auto");
  Subscription subscription{.id = frame_.Get("id"),
                            .queue = source->key,
                            .has_own_queue = source->kind == Address::Kind::kTopic ||
                                             source->kind == Address::Kind::kExchange,
                            .exchange = source->exchange,
                            .key = source->key,
                            .acknowledges = mode != "auto",
                            .is_cumulative = mode == "client"};
  Consumer::Options options;
  options.tag = ConsumerTag();
  options.no_ack = !subscription.acknowledges;
  int32_t priority = 0;
  if ((mode != "auto" && mode != "client" && mode != "client-individual") ||
      !absl::SimpleAtoi(frame_.Get("prefetch-count", "0"), &options.prefetch) ||
      !absl::SimpleAtoi(frame_.Get("x-priority", "0"), &priority)) {
    return Reject("Processing error",
                  "ack must be auto, client or client-individual; prefetch-count and x-priority "
                  "must be numbers");
  }
  absl::StatusOr<amqp::Table> arguments = StreamArgumentsOf(frame_);
  if (!arguments.ok()) return Reject("Processing error", std::string(arguments.status().message()));
  if (frame_.Find("x-priority") != nullptr) arguments->Set("x-priority", priority);
  options.arguments = *arguments;
  if (subscriptions_.contains(options.tag)) {
    return connection_.Fail(
        "Duplicated subscription identifier",
        amqp::Refuse(amqp::ReplyCode::kNotAllowed, absl::StrCat("a subscription identified by '",
                                                                options.tag, "' already exists")),
        ReceiptHeader(frame_));
  }
  if (source->kind != Address::Kind::kExistingQueue)
    return DeclareAndConsume(*source, std::move(subscription), std::move(options));
  StartConsumer(std::move(subscription), std::move(options), [this] { Finish(); });
}

void StompSession::DeclareAndConsume(const Address& source, Subscription subscription,
                                     Consumer::Options options) {
  absl::StatusOr<QueueDeclaration> queue = QueueFor(source, frame_);
  if (!queue.ok()) return Reject("Processing error", std::string(queue.status().message()));
  if (subscription.has_own_queue && queue->durable && frame_.Find("id") == nullptr) {
    return Reject("Missing Header", "a durable subscription needs an 'id' header");
  }
  if (queue->name.empty()) queue->name = connection_.GenerateName("stomp-subscription-");
  subscription.queue = queue->name;
  cluster::Binding binding;
  binding.source = source.exchange;
  binding.destination = queue->name;
  binding.key = source.key;
  const bool must_bind = subscription.has_own_queue;
  const auto consume = [this, subscription = std::move(subscription), options = std::move(options)](
                           Changed) { StartConsumer(subscription, options, [this] { Finish(); }); };
  declarer().DeclareQueue(*std::move(queue), Then<QueueDeclared>([this, must_bind, binding,
                                                                  consume](const QueueDeclared&) {
    if (!must_bind) return consume(Changed());
    declarer().Bind(binding, Then<Changed>([this, binding, consume](Changed) {
                      // CheckBindings() has not seen this subscription yet.
                      access().Require({.exchange = binding.source, .bound_keys = {binding.key}},
                                       [this, consume](const Refusal& refusal) {
                                         if (ContinueUnless(refusal)) consume(Changed());
                                       });
                    }));
  }));
}

void StompSession::StartConsumer(Subscription subscription, Consumer::Options options,
                                 base::Callback<void()> then) {
  std::string queue = subscription.queue;
  subscriptions_[options.tag] = std::move(subscription);
  Consume(std::move(queue), std::move(options),
          Then<Changed>([next = std::move(then)](Changed) mutable { next(); }));
}

void StompSession::CheckBindings() {
  std::map<std::string, std::vector<std::string>> keys;  // By exchange.
  for (const auto& [tag, subscription] : subscriptions_) {
    if (subscription.has_own_queue) keys[subscription.exchange].push_back(subscription.key);
  }
  for (auto& [exchange, bound] : keys) {
    access().Require({.exchange = exchange, .bound_keys = std::move(bound)},
                     [this](const Refusal& refusal) {
                       if (refusal) connection_.Fail(*refusal, "");
                     });
  }
}

void StompSession::Unsubscribe() {
  if (frame_.Find("id") == nullptr && frame_.Find("destination") == nullptr) {
    return Reject("Missing destination or id",
                  "UNSUBSCRIBE must include a 'destination' or 'id' header");
  }
  const std::string tag = ConsumerTag();
  if (!subscriptions_.contains(tag))
    return Reject("No subscription found", "UNSUBSCRIBE must refer to an existing subscription");
  Cancel(tag, Then<Changed>([this, tag](Changed) {
           const Subscription ended = std::move(subscriptions_.extract(tag).mapped());
           for (const uint64_t each : ended.unacked) Requeue(each);
           SendSettlement();
           if (!ended.has_own_queue || !(frame_.IsTrue("durable") || frame_.IsTrue("persistent")))
             return Finish();
           declarer().DeleteQueue(ended.queue, {},
                                  Then<MessagesGone>([this](MessagesGone) { Finish(); }));
         }));
}

void StompSession::OnCancelledByBroker(const std::string& tag, ConsumerEnd why) {
  EndSubscription(
      tag, why == ConsumerEnd::kTimedOut
               ? "a message was not acknowledged in time"
               : "the queue was deleted or is unreachable, or the user may no longer read it");
}

void StompSession::OnEvicted(const std::string& tag) {
  EndSubscription(tag, "an operator has cancelled the subscription");
}

void StompSession::EndSubscription(const std::string& tag, const char* reason) {
  const Subscription ended = std::move(subscriptions_.extract(tag).mapped());
  for (const uint64_t each : ended.unacked) Requeue(each);
  std::string header;
  AppendHeader("subscription", ended.id, &header);
  connection_.Report("Server cancelled subscription", reason, header);
}

// ---- Messages -----------------------------------------------------------------------------------

void StompSession::Deliver(const Deliveries& deliveries) {
  Subscription& subscription = subscriptions_.find(deliveries.consumer_tag)->second;
  uint64_t tag = deliveries.first.value();
  subscription.first_tag = std::min(subscription.first_tag, tag);
  for (const replication::DeliveredMessage& delivered : deliveries.messages) {
    const absl::StatusOr<Message> message = Message::Parse(delivered.content);
    if (!message.ok())
      return connection_.Fail(
          amqp::Refuse(amqp::ReplyCode::kInternalError, std::string(message.status().message())),
          "");
    amqp::Properties properties = message->DecodeProperties();
    if (deliveries.consumer != nullptr &&
        HasDeliveryCounts(*deliveries.consumer->handle()->queue(), delivered)) {
      AddDeliveryCounts(delivered, &properties);
    }
    if (subscription.acknowledges) subscription.unacked.insert(subscription.unacked.end(), tag);
    const std::string id = absl::StrCat(base::Text(deliveries.consumer_tag), "@@",
                                        connection_.session_name(), "@@", tag++);
    std::string head = "MESSAGE\n";
    if (!subscription.id.empty()) AppendHeader("subscription", subscription.id, &head);
    AppendHeader(
        "destination",
        DestinationOf(message->exchange(), message->routing_key(), connection_.stomp_config()),
        &head);
    AppendHeader("message-id", id, &head);
    AppendHeader("redelivered", delivered.acquired > 0 ? "true" : "false", &head);
    if (subscription.acknowledges && connection_.protocol().version == "1.2")
      AppendHeader("ack", id, &head);
    AppendHeaders(properties, &head);
    connection_.Send(std::move(head), message->body());
  }
}

// As if the connection had ended. The tag is known, so the request cannot be refused.
void StompSession::Requeue(uint64_t tag) {
  Settle(tag, /*multiple=*/false, queue::Verdict::kFail, nullptr);
}

void StompSession::Acknowledge() {
  Transaction* transaction = nullptr;
  if (!ReadTransaction(&transaction)) return;
  const char* const header = connection_.protocol().version == "1.2" ? "id" : "message-id";
  const std::string id = frame_.Get(header);
  const std::string middle = absl::StrCat("@@", connection_.session_name(), "@@");
  const size_t at = id.rfind(middle);
  uint64_t tag = 0;
  if (at == std::string::npos || !absl::SimpleAtoi(id.substr(at + middle.size()), &tag)) {
    return Reject("Invalid header", absl::StrCat("'", frame_.command, "' must include a valid '",
                                                 header, "' header"));
  }
  const auto found = subscriptions_.find(id.substr(0, at));
  if (found == subscriptions_.end())
    return Reject("Subscription not found",
                  absl::StrCat("the message '", id, "' has no subscription"));
  absl::btree_set<uint64_t>& unacked = found->second.unacked;
  const auto last = unacked.find(tag);
  if (last == unacked.end()) {
    ContinueUnless(amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                                absl::StrCat("unknown delivery tag ", tag)));
    return;
  }
  const bool requeues = frame_.IsTrue("requeue", connection_.stomp_config().nack_requeues);
  const queue::Verdict verdict = frame_.command == "ACK" ? queue::Verdict::kSettle
                                 : requeues              ? NackVerdict()
                                                         : queue::Verdict::kDeadLetter;
  // A cumulative acknowledgement covers only the messages of its own subscription.
  const auto first = found->second.is_cumulative ? unacked.begin() : last;
  for (auto each = first; each != std::next(last); ++each) {
    if (!ContinueUnless(Settle(*each, /*multiple=*/false, verdict, transaction))) return;
    if (transaction != nullptr)
      open_transactions_[frame_.Get("transaction")].settled.emplace_back(found->first, *each);
  }
  unacked.erase(first, std::next(last));
  Finish();
}

}  // namespace warren::broker::stomp
