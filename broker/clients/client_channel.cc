#include "broker/clients/client_channel.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/access/user_names.h"
#include "broker/clients/stream_selection.h"
#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "broker/ports/stream_handle.h"
#include "broker/publishing/reply_to.h"
#include "broker/topology/migrating_queue.h"
#include "cluster/access/fingerprint.h"
#include "cluster/catalog/arguments.h"

namespace warren::broker {
namespace {

using amqp::Refuse;
using amqp::ReplyCode;

std::string NameInVhost(const cluster::Queue& queue) {
  return absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost, "'");
}

amqp::ReplyError InExclusiveUse(const cluster::Queue& queue) {
  return Refuse(ReplyCode::kAccessRefused, NameInVhost(queue) + " in exclusive use");
}

// Ends the connection, so that libraries which recover by themselves subscribe again.
amqp::ReplyError Leaderless(const cluster::Queue& queue) {
  if (queue.copy_of) {
    return Refuse(
        ReplyCode::kInternalError,
        NameInVhost(queue) + " does not answer: a restore or a promotion has not opened it yet");
  }
  return Refuse(ReplyCode::kInternalError,
                NameInVhost(queue) + " does not answer: it has no leader");
}

}  // namespace

void AddDeliveryCounts(const replication::DeliveredMessage& message, amqp::Properties* properties) {
  if (!properties->headers) properties->headers.emplace();
  if (message.failed > 0) {
    properties->headers->Set("x-delivery-count", static_cast<int64_t>(message.failed));
  }
  properties->headers->Set("x-acquired-count", static_cast<int64_t>(message.acquired));
}

ClientChannel::ClientChannel(ClientContext* client, uint16_t number)
    : client_(*client),
      platform_(client->platform()),
      number_(number),
      counters_(client->counters()),
      access_(client, number, this),
      publisher_(access_.SenderFor(&counters_), this),
      subscriber_(this, &counters_),
      transactions_(&platform_, &publisher_, &subscriber_) {}

ClientChannel::~ClientChannel() {
  if (watches_exchanges_) platform_.exchange_watchers->Remove(this);
}

// ---- Starting consumers -------------------------------------------------------------------------

void ClientChannel::Consume(std::string queue, Consumer::Options options, ResultFn<Changed> done) {
  if (queue == kReplyQueue) return ConsumeReplies(options, std::move(done));
  const auto wanted = std::make_shared<Consumer::Options>(std::move(options));
  access_.cache().WhenDecided(
      [this, name = std::move(queue), wanted](const Topology& topology) {
        DirectoryResult<QueuePointer> found = declarer().CheckRead(topology, name);
        if (const QueuePointer* const source = std::get_if<QueuePointer>(&found)) {
          if (Refusal refusal = CheckConsumer(topology, **source, wanted.get())) found = *refusal;
        }
        return found;
      },
      [this, wanted, done = std::move(done)](DirectoryResult<QueuePointer> found) mutable {
        if (auto* const error = std::get_if<amqp::ReplyError>(&found))
          return done(std::move(*error));
        DirectoryResult<QuotaCharge> memory = access_.AdmitConsumer(
            {.argument_bytes = wanted->arguments.bytes().size(),
             .filters = wanted->selection == nullptr ? 0 : wanted->selection->filter_values.size(),
             .stores_offset = wanted->link && wanted->selection});
        if (auto* const error = std::get_if<amqp::ReplyError>(&memory))
          return done(std::move(*error));
        wanted->memory = std::make_shared<QuotaCharge>(std::get<QuotaCharge>(std::move(memory)));
        if (wanted->exchange && !std::exchange(watches_exchanges_, true)) {
          platform_.exchange_watchers->Add(this);
        }
        consumer_changed_ = std::move(done);
        subscriber_.Add(platform_.handles->Open(std::get<QueuePointer>(found)), std::move(*wanted));
      });
}

Refusal ClientChannel::CheckConsumer(const Topology& topology, const cluster::Queue& queue,
                                     Consumer::Options* options) {
  const std::optional<uint32_t> limit = platform_.config->consumers_per_channel_max;
  if (limit && subscriber_.consumers().size() >= *limit) {
    return Refuse(ReplyCode::kNotAllowed,
                  absl::StrCat("reached maximum (", *limit, ") of consumers per channel"));
  }
  if (options->exclusive && queue.config.single_active_consumer &&
      queue.traits().has_exclusive_consumers) {
    return InExclusiveUse(queue);
  }
  const amqp::Table arguments = options->arguments.Unpack();
  const cluster::Subject subject = {.kind = "queue", .name = queue.name, .vhost = queue.vhost};
  if (Refusal refusal = cluster::CheckConsumerArguments(queue.type, arguments, subject))
    return refusal;
  options->priority = cluster::ConsumerPriorityOf(arguments);
  if (!queue.traits().keeps_delivered) options->timeout = cluster::ConsumerTimeoutOf(arguments);
  const amqp::Value* const positions = arguments.Find(kPositionHeader);
  options->wants_positions = positions != nullptr && positions->AsBool().value_or(false);
  const amqp::Value* const sections = arguments.Find(kSectionsHeader);
  options->wants_sections = sections != nullptr && sections->AsBool().value_or(false);
  if (Refusal refusal = ReadLinkArguments(topology, arguments, options)) return refusal;
  if (queue.traits().has_offsets) {
    Refusal refusal =
        SelectFromStream(queue, arguments, platform_, client_.identity().ToText(), options);
    if (refusal) return refusal;
  }
  if (!queue.traits().has_channel_prefetch && subscriber_.limit() > 0) {
    return Refuse(ReplyCode::kNotImplemented, NameInVhost(queue) + " does not support global qos");
  }
  return CheckTag(options->tag);
}

Refusal ClientChannel::ReadLinkArguments(const Topology& topology, const amqp::Table& arguments,
                                         Consumer::Options* options) {
  for (const std::string_view name : {kLinkArgument, kLinkExchangeArgument}) {
    const amqp::Value* const value = arguments.Find(name);
    if (value == nullptr || value->AsString() != nullptr) continue;
    return Refuse(ReplyCode::kPreconditionFailed,
                  absl::StrCat("consumer argument '", base::Text(name), "' must be a string"));
  }
  const amqp::Value* const link = arguments.Find(kLinkArgument);
  if (link != nullptr && SupportsLinks(topology)) {
    const std::string user = DistinctName(
        *client_.principal(), {topology, client_.vhost(), client_.config().backend_of_plain_names});
    options->link =
        queue::LinkClaim{.id = queue::LinkId(cluster::Fingerprint(user, *link->AsString())),
                         .connection = queue::ConnectionNumber(client_.id())};
  }
  const amqp::Value* const idle = arguments.Find(kLinkIdleArgument);
  options->is_idle = idle != nullptr && idle->AsBool().value_or(false);
  const amqp::Value* const exchange = arguments.Find(kLinkExchangeArgument);
  if (exchange == nullptr) return std::nullopt;
  options->exchange = *exchange->AsString();
  return access_.cache().CheckAny(topology, AccessCache::Kind::kExchange, *options->exchange);
}

Refusal ClientChannel::CheckTag(const std::string& tag) const {
  if (subscriber_.Find(tag) == nullptr && tag != reply_tag_) {
    return CheckShortName("a consumer tag", tag);
  }
  return Refuse(ReplyCode::kNotAllowed, absl::StrCat("attempt to reuse consumer tag '", tag, "'"));
}

void ClientChannel::ConsumeReplies(const Consumer::Options& options, ResultFn<Changed> done) {
  if (!options.no_ack) {
    return done(Refuse(ReplyCode::kPreconditionFailed, "reply consumer cannot acknowledge"));
  }
  if (!reply_tag_.empty()) {
    return done(Refuse(ReplyCode::kPreconditionFailed, "reply consumer already set"));
  }
  if (Refusal refusal = CheckTag(options.tag)) return done(*std::move(refusal));
  reply_tag_ = options.tag;
  publisher_.AwaitReplies();
  done(Changed());
}

void ClientChannel::OnStarted(const Consumer& consumer) {
  ++counters_.consumers_begun;
  // A pause is measured from the previous call, and the shard may not have had a tick yet.
  if (consumer.MayDeleteQueue() && platform_.has_paused != nullptr) platform_.has_paused();
  platform_.registry->OnConsumerStarted(client_, number_, consumer);
  std::exchange(consumer_changed_, nullptr)(Changed());
  access_.OnOpened();
}

// ---- Ending consumers ---------------------------------------------------------------------------

void ClientChannel::OnCancelled(const Consumer& consumer) {
  ResultFn<Changed> done;
  if (consumer.tag() == cancelled_tag_) {
    done = std::exchange(consumer_changed_, nullptr);
    cancelled_tag_.clear();
  }
  if (!consumer.MayDeleteQueue()) return done(Changed());
  auto answered = Guard([this, done = std::move(done)](const auto& /*result*/) mutable {
    --deletions_;
    done(Changed());
    if (deletions_ > 0) return;
    OnQueuesDeleted();
    client_.ContinueLeaving();
  });
  const QueuePointer& queue = consumer.handle()->queue();
  const bool is_migrating = IsMigrating(*platform_.topology(), *queue);
  // if_empty ignores unacknowledged messages, so the queue's leader decides: see OnUnused(). The
  // count only defers the answer, which may release this consumer.
  if (is_migrating && subscriber_.unacknowledged() > 0) {
    return platform_.directory->CountMessages(queue, std::move(answered));
  }
  // It is sufficient if the queue has other consumers or was already deleted.
  platform_.directory->DeleteQueue(queue, {.if_unused = true, .if_empty = is_migrating},
                                   std::move(answered));
}

void ClientChannel::ReportGone(const Consumer& consumer) {
  if (!consumer.started()) return;
  ++counters_.consumers_ended;
  platform_.registry->OnConsumerGone(client_, number_, consumer);
}

void ClientChannel::OnEnded(const Consumer& consumer, ConsumerEnd why) {
  const cluster::Queue& queue = *consumer.handle()->queue();
  ReportGone(consumer);
  if (consumer.is_cancelled()) return OnCancelled(consumer);
  if (why == ConsumerEnd::kTimedOut) {
    platform_.registry->OnCutOff(
        client_, "its consumer of '" + queue.name + "' has timed out with unacknowledged messages");
  }
  if (consumer.started()) return OnCancelledByBroker(consumer.tag(), why);
  ResultFn<Changed> done = std::exchange(consumer_changed_, nullptr);
  if (why == ConsumerEnd::kRefusedExclusive) return done(InExclusiveUse(queue));
  done(why == ConsumerEnd::kNoLeader ? Leaderless(queue) : declarer().WhyGone(queue));
}

std::vector<QueueUse> ClientChannel::ListUses() const {
  std::vector<QueueUse> uses;
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    uses.push_back({.queue = consumer->handle()->queue().get(), .kind = QueueUse::Kind::kReading});
  }
  return uses;
}

void ClientChannel::OnRevoked(const std::vector<QueueUse>& uses) {
  absl::flat_hash_set<const cluster::Queue*> queues;
  for (const QueueUse& use : uses) queues.insert(use.queue);
  std::vector<Consumer*> revoked;
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    if (consumer->started() && queues.contains(consumer->handle()->queue().get()))
      revoked.push_back(consumer.get());
  }
  for (Consumer* const consumer : revoked) subscriber_.Revoke(*consumer);
}

// ---- Deliveries ---------------------------------------------------------------------------------

void ClientChannel::OnDelivered(const Consumer& consumer, amqp::DeliveryTag first,
                                std::span<const replication::DeliveredMessage> messages) {
  if (!consumer.options().no_ack) {
    acknowledge_time_.Begin(first.value(), platform_.now, &platform_.latencies->acknowledge);
  }
  if (IsTraced()) {
    for (const auto& message : messages) Trace(*consumer.handle()->queue(), message);
  }
  Deliver({.consumer_tag = consumer.tag(),
           .consumer = &consumer,
           .first = first,
           .messages = messages});
}

void ClientChannel::OnReply(const ReplyAddress& address, const base::Bytes& content) {
  if (!publisher_.IsReplyAddress(address)) return;
  replication::DeliveredMessage message;
  message.content = content;
  ++counters_.delivered_auto;
  Deliver({.consumer_tag = reply_tag_, .first = subscriber_.NextTag(), .messages = {&message, 1}});
}

void ClientChannel::NoteDelivered(const cluster::Queue& queue, const base::Bytes& content) {
  ++counters_.delivered_auto;
  counters_.delivered_bytes += content.size();
  if (!IsTraced()) return;
  replication::DeliveredMessage message;
  message.content = content;
  Trace(queue, message);
}

// Costs only a comparison while the topology is unchanged.
bool ClientChannel::IsTraced() {
  if (platform_.tracer == nullptr) return false;
  const Topology& topology = *platform_.topology();
  if (std::exchange(traced_version_, topology.version()) == topology.version()) return is_traced_;
  const VhostView* const vhost = topology.FindVhost(client_.vhost());
  return is_traced_ = vhost != nullptr && vhost->record().tracing;
}

void ClientChannel::Trace(const cluster::Queue& queue,
                          const replication::DeliveredMessage& message) const {
  const absl::StatusOr<Message> stored = Message::Parse(message.content);
  if (!stored.ok()) return;  // The error is reported when the message is delivered.
  std::vector<std::string> copies;
  const amqp::Properties properties = stored->DecodeProperties();
  // The message was accepted like this.
  if (properties.headers) TakeKeys(*properties.headers, "CC", &copies).IgnoreError();
  for (std::string& key : stored->BlindKeys()) copies.push_back(std::move(key));
  std::vector<std::string_view> keys = {stored->routing_key()};
  keys.insert(keys.end(), copies.begin(), copies.end());
  platform_.tracer->OnDelivered({.client = &client_,
                                 .channel = number_,
                                 .exchange = stored->exchange(),
                                 .routing_keys = keys,
                                 .properties = stored->properties(),
                                 .has_deaths = stored->has_deaths(),
                                 .envelope = stored->envelope()},
                                stored->body(), queue.name, message.acquired > 0);
}

// ---- Single messages ----------------------------------------------------------------------------

void ClientChannel::Get(std::string queue, bool no_ack, ResultFn<Fetched> done) {
  if (IsReplyQueue(queue)) {
    return done(Refuse(ReplyCode::kNotImplemented, "basic.get on a direct reply-to queue"));
  }
  access_.cache().WhenDecided(
      [this, name = std::move(queue)](const Topology& topology) {
        return declarer().CheckRead(topology, name);
      },
      [this, no_ack, done = std::move(done)](DirectoryResult<QueuePointer> found) mutable {
        if (auto* const error = std::get_if<amqp::ReplyError>(&found))
          return done(std::move(*error));
        const QueuePointer& source = std::get<QueuePointer>(found);
        if (source->traits().keeps_delivered) {
          return done(Refuse(ReplyCode::kNotImplemented,
                             "basic.get not supported by stream queues " + NameInVhost(*source)));
        }
        // Only for classic queues, and only when all nodes can serve the request.
        const bool may_get = source->config.keeps_active_consumer;
        if (source->config.single_active_consumer && !may_get) {
          return done(Refuse(ReplyCode::kResourceLocked,
                             absl::StrCat("cannot obtain access to locked ", NameInVhost(*source),
                                          ". basic.get operations are not supported by ",
                                          base::Text(source->traits().name),
                                          " queues with single active consumer")));
        }
        if (getter_ == nullptr || getter_->handle->queue()->group != source->group) {
          getter_ = std::make_shared<Holder>();
          getter_->handle = platform_.handles->Open(source);
        }
        get_no_ack_ = no_ack;
        fetched_ = std::move(done);
        getter_->handle->Get(this, no_ack);
      });
}

void ClientChannel::OnGot(QueueHandle& handle, const replication::DeliveredMessage* message,
                          uint64_t ready_left, bool gone) {
  const QueuePointer queue = handle.queue();
  ResultFn<Fetched> done = std::exchange(fetched_, nullptr);
  if (message == nullptr) {
    if (gone) return done(declarer().WhyGone(*queue));
    ++counters_.get_empty;
    return done(Fetched{.queue = queue.get()});
  }
  if (IsTraced()) Trace(*queue, *message);
  ++(get_no_ack_ ? counters_.got_auto : counters_.got);
  if (message->acquired > 0) ++counters_.redelivered;
  const amqp::DeliveryTag tag = subscriber_.NextTag();
  if (!get_no_ack_) {
    // The queue cannot take the message back when it times out, because it does not know the
    // channel.
    std::optional<base::MonotonicTime> deadline;
    if (const queue::Span timeout = queue->config.consumer_timeout.value_or(0); timeout > 0) {
      deadline = platform_.now() + absl::Microseconds(timeout);
      client_.CheckChannelsAt(*deadline);
    }
    subscriber_.Hold(tag, getter_, message->key, deadline);
  }
  done(Fetched{.queue = queue.get(), .message = message, .tag = tag, .ready_left = ready_left});
}

void ClientChannel::OnNoLeader(QueueHandle& handle) {
  std::exchange(fetched_, nullptr)(Leaderless(*handle.queue()));
}

std::optional<base::MonotonicTime> ClientChannel::CheckDeadlines(base::MonotonicTime now) {
  const std::optional<base::MonotonicTime> next = subscriber_.NextDeadline();
  if (!next || *next > now) return next;
  OnHeldTooLong();
  return std::nullopt;
}

// ---- Settling -----------------------------------------------------------------------------------

Refusal ClientChannel::Settle(uint64_t tag, bool multiple, queue::Verdict verdict,
                              Transaction* transaction, const Modification& modification) {
  const bool is_known =
      subscriber_.Take(amqp::DeliveryTag(tag), multiple, [&](const UnsettledRun& run) {
        acknowledge_time_.End(run.first_tag, run.first_tag + run.keys.size() - 1, platform_.now,
                              &platform_.latencies->acknowledge);
        if (transaction != nullptr) {
          transaction->settlements.push_back(
              {.run = run, .verdict = verdict, .modification = modification});
        } else {
          subscriber_.Settle(run, verdict, modification);
        }
      });
  if (multiple && verdict != queue::Verdict::kSettle) subscriber_.SendSettlement();  // As a whole.
  if (is_known) return std::nullopt;
  return Refuse(ReplyCode::kPreconditionFailed, absl::StrCat("unknown delivery tag ", tag));
}

// The node to which the client is connected determines the outcome, so that all members of the
// queue apply the same one, regardless of their configuration.
queue::Verdict ClientChannel::NackVerdict() const {
  return platform_.config->delivery_limit_counts_nacks ? queue::Verdict::kFail
                                                       : queue::Verdict::kReturn;
}

// A client often publishes the result of the messages that it has just acknowledged. If that result
// survives a crash, these messages should not be delivered again.
void ClientChannel::BeforePublishing() {
  subscriber_.SendSettlement();
  client_.SendAcknowledgements();
}

void ClientChannel::Recover() {
  subscriber_.Recover(NackVerdict());
  acknowledge_time_.Forget();
}

void ClientChannel::FlushConsumers() {
  subscriber_.ForgetEnded();
  subscriber_.SendSettlement();
  subscriber_.GrantCredit();
}

// ---- For operators ------------------------------------------------------------------------------

ChannelRow ClientChannel::Describe() const {
  ChannelRow row{.connection = client_.id(),
                 .number = number_,
                 .peer = client_.peer(),
                 .user = client_.user(),
                 .identity = client_.identity().ToText(),
                 .vhost = client_.vhost(),
                 .consumers = subscriber_.consumers().size(),
                 .unacknowledged = subscriber_.unacknowledged(),
                 .unconfirmed = publisher_.confirms().undecided(),
                 .channel_prefetch = subscriber_.limit()};
  transactions_.AddTo(&row);
  return row;
}

void ClientChannel::AddTo(std::vector<ConsumerRow>* rows) const {
  const std::vector<ConsumerProgress> all_progress = subscriber_.Progress();
  auto progress = all_progress.begin();
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    const Consumer::Options& options = consumer->options();
    const cluster::Queue& queue = *consumer->handle()->queue();
    rows->push_back({.connection = client_.id(),
                     .channel = number_,
                     .vhost = client_.vhost(),
                     .queue = queue.name,
                     .tag = tag,
                     .acknowledges = !options.no_ack,
                     .exclusive = options.exclusive,
                     .active = consumer->active(),
                     .is_single = queue.config.single_active_consumer,
                     .prefetch = options.prefetch,
                     .arguments = options.arguments,
                     .next_offset = consumer->next_offset(),
                     .progress = *progress++});
  }
}

}  // namespace warren::broker
