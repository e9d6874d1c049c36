#include "protocols/amqp10/consuming_link.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/ports/link_extensions.h"
#include "broker/ports/stream_handle.h"
#include "protocols/amqp10/filter_set.h"

namespace warren::broker::amqp10_protocol {

ConsumingLink::ConsumingLink(Session* session, const Attach& attach)
    : SendingLink(session, attach), settles_second_(attach.receiver_settles_second) {
  options_.tag = absl::StrCat(attach.handle);
  options_.no_ack = attach.settle_mode == SettleMode::kSettled;
  options_.has_client_credit = true;
}

// ---- Attaching

void ConsumingLink::Open(const Attach& attach) {
  Resolve(attach.source, [this](const Address& source) {
    if (source.is_queue()) return Consume(source.key);
    if (source.is_v1 && source.kind == Address::Kind::kExchange) return Subscribe(source);
    Fail({Condition::kInvalidField,
          "Attach refused: a source must be a queue, as in /queues/QUEUE"});
  });
}

void ConsumingLink::Subscribe(const Address& source) {
  const bool is_durable = request().source.is_durable;
  DeclareOwn({.durable = is_durable, .exclusive = !is_durable},
             [this, source](const std::string& queue) {
               cluster::Binding binding;
               binding.source = source.exchange;
               binding.destination = queue;
               binding.key = source.key;
               session().declarer().Bind(std::move(binding),
                                         Then<Changed>([this, queue](Changed) { Consume(queue); }));
             });
}

void ConsumingLink::Consume(const std::string& queue) {
  if (IsReplyQueue(queue))
    return Fail(
        {Condition::kInvalidField, "Attach refused: direct reply-to needs a dynamic source"});
  const bool is_for_stream =
      session().access().FindStream(*session().platform().topology(), queue) != nullptr;
  if (request().source.is_browsing && !is_for_stream) {
    // Only a user with a permission may learn that it is no stream.
    return session().declarer().FindQueue(
        queue, Declarer::Counts::kNotNeeded, Then<QueueDeclared>([this](const QueueDeclared&) {
          Fail({Condition::kNotImplemented,
                "only streams can be browsed; the distribution-mode of other queues is move"});
        }));
  }
  FilterSet set = FilterSet::Read(request().source.filters, is_for_stream);
  for (const std::string& why : set.left_out)
    session().Report({Condition::kPreconditionFailed, why});
  const amqp::Table properties = TableOf(request().properties);
  for (const auto& [property, argument] : {std::pair("rabbitmq:priority", "x-priority"),
                                           {"rabbitmq:consumer-timeout", "x-consumer-timeout"}}) {
    if (const amqp::Value* const value = properties.Find(property);
        value != nullptr && !is_for_stream)
      set.arguments.Set(argument, *value);
  }
  for (const std::string_view name :
       {kLinkArgument, kLinkFamilyArgument, kLinkStartArgument, kLinkRewindArgument,
        kLinkLatestArgument, kLinkLatestTimeArgument}) {
    if (const amqp::Value* const value = properties.Find(name); value != nullptr && is_for_stream)
      set.arguments.Set(name, *value);
  }
  options_.arguments = set.arguments;
  filters_ = std::move(set.applied);
  if (is_for_stream)
    options_.selection = std::make_shared<StreamSelection>(
        StreamSelection{.wants_envelopes = true, .filter = set.filter});
  session().Consume(queue, options_, Then<Changed>([this](Changed) { AcceptSource(); }));
}

void ConsumingLink::AcceptSource() {
  queue_ = FindConsumer()->handle()->queue();
  const Terminus source = request().source;
  Accept({.settle_mode = SendsSettled() ? SettleMode::kSettled : SettleMode::kUnsettled,
          .receiver_settles_second = settles_second_,
          .offers_filters = ReadsStream()},
         [&](Writer& writer) {
           WriteComposite(writer, Code::kSource, [&] {
             WriteAddress(writer, source);
             writer.Symbol(ReadsStream() ? "copy" : "move");
             writer.Copy(amqp10::Decoder(filters_).Next().value_or(Value()));
             WriteComposite(writer, Code::kReleased);
             WriteSymbols(writer, {"amqp:accepted:list", "amqp:rejected:list", "amqp:released:list",
                                   "amqp:modified:list"});
             writer.Copy(source.capabilities);
           });
         });
}

// ---- Credit

void ConsumingLink::OnFlow(const Flow& flow) {
  SendingLink::OnFlow(flow);
  has_asked_ = false;
  has_had_flow_ = true;
}

void ConsumingLink::OnDelivered(const Deliveries& deliveries) {
  uint64_t tag = deliveries.first.value();
  for (const replication::DeliveredMessage& message : deliveries.messages) Add({tag++, message});
}

void ConsumingLink::OnSent(uint64_t delivery_id, uint64_t tag) {
  if (SendsSettled()) {
    session().Settle(tag, /*multiple=*/false, queue::Verdict::kSent, nullptr);
  } else {
    unsettled_.emplace_hint(unsettled_.end(), delivery_id, tag);
    sent_end_ = delivery_id + 1;
  }
}

void ConsumingLink::Work() {
  constexpr size_t kUnsettledOfStreamMax = 1'000'000;  // A stream has no consumer timeout.
  SendReady();
  if (!is_attached()) return;
  if (unsettled_.size() > kUnsettledOfStreamMax && ReadsStream())
    return Fail({Condition::kResourceLimit,
                 "a million messages of the stream are unsettled; settle them, or attach with "
                 "snd-settle-mode settled"});
  if (has_timed_out_ && unsettled_.empty() && !session().is_busy()) Resume();
  Consumer* const consumer = FindConsumer();
  if (consumer != nullptr && !consumer->started()) return;
  const auto wanted = static_cast<uint32_t>(credit() - std::min<size_t>(credit(), ready().size()));
  if (consumer != nullptr && (!drains() || wanted == 0)) consumer->Allow(wanted);
  // Messages that are still on their way would overtake the returned ones.
  const bool is_quiet =
      consumer == nullptr || (consumer->MayBeGranted() && consumer->outstanding() == 0);
  if (is_quiet) ReturnReady(credit());
  if (drains()) ContinueDrain(consumer, wanted);
  ContinueEcho(consumer);
  const bool tells_activity = consumer != nullptr && has_had_flow_ &&
                              queue_->config.single_active_consumer &&
                              queue_->traits().counts_deliveries;
  if (tells_activity && !drains() &&
      std::exchange(told_active_, consumer->active()) != consumer->active())
    SendFlow({.is_active = told_active_});
}

// Other consumers may already have later messages, and only a redelivery may arrive after these.
// A stream has no such competitors, nor has a single active consumer until it ends. A delayed retry
// must not hold back a message that nobody has seen, since it could expire meanwhile.
void ConsumingLink::ReturnReady(size_t keep) {
  if (ready().size() <= keep) return;
  const std::shared_ptr<const Topology> topology = session().platform().topology();
  const VhostView* const vhost = topology->FindVhost(queue_->vhost);
  const QueuePointer* const now = vhost == nullptr ? nullptr : vhost->FindQueue(queue_->name);
  const queue::QueueConfig& config = (now != nullptr ? *now : queue_)->config;  // Policies change.
  const bool is_alone =
      ReadsStream() || (config.single_active_consumer && FindConsumer() != nullptr);
  const bool delays = config.delayed_retry == queue::DelayedRetry::kAll ||
                      config.delayed_retry == queue::DelayedRetry::kReturned;
  ReturnReady(keep, is_alone || delays ? queue::Verdict::kUndelivered : queue::Verdict::kReturn);
}

void ConsumingLink::ReturnReady(size_t keep, queue::Verdict verdict) {
  std::vector<uint64_t> tags;
  while (ready().size() > keep) tags.push_back(TakeLast().tag);
  for (auto tag = tags.rbegin(); tag != tags.rend(); ++tag)
    session().Settle(*tag, /*multiple=*/false, verdict, nullptr);
}

// One answer of the queue is limited in bytes, so it may take several.
void ConsumingLink::ContinueDrain(Consumer* consumer, uint32_t wanted) {
  if (consumer != nullptr && !consumer->MayBeGranted()) return;
  const bool is_empty = consumer == nullptr || (has_asked_ && consumer->queue_was_empty());
  if (!is_empty && wanted > 0) {
    session().SendSettlement();  // Returned messages come first.
    if (session().TakesMessages()) has_asked_ = consumer->Drain(wanted);
    return;
  }
  if (!HasSentAll()) return;
  if (base::IsPlanted<PlantedBug::kEmptyQueueKeepsDrain>(
          session().platform().config->planted_bug) &&
      credit() > 0)
    return;
  const bool is_known =
      is_empty && consumer != nullptr && consumer->active() && ready().empty() && !ReadsStream();
  EndDrain({.available = is_known ? std::optional<uint64_t>(0) : std::nullopt});
}

// A client stops a link with no credit and an echo, and expects no message after the answer.
void ConsumingLink::ContinueEcho(const Consumer* consumer) {
  if (drains() || !HasSentAll() || (consumer != nullptr && !consumer->MayBeGranted())) return;
  if (echo_ == Echo::kCounted) {
    echo_ = Echo::kNone;
    SendFlow({.available = available_});
  }
  if (echo_ != Echo::kNone || !TakeEcho()) return;
  if (ReadsStream()) return SendFlow({});
  echo_ = Echo::kCounting;
  session().FlushConsumers();  // The count must follow the credit and the returned messages.
  session().platform().directory->CountMessages(
      queue_, Guard([this](const DirectoryResult<QueueDeclared>& result) {
        const auto* const counts = std::get_if<QueueDeclared>(&result);
        available_ = counts != nullptr && !counts->leader.IsNone() ? std::optional(counts->messages)
                                                                   : std::nullopt;
        echo_ = Echo::kCounted;
        session().FlushLater();
      }));
}

// ---- Outcomes

uint64_t ConsumingLink::OnDisposition(DeliveryRange range, const Disposition& disposition) {
  const auto begin = unsettled_.lower_bound(range.first);
  if (begin == unsettled_.end() || begin->first > range.last) return 0;
  const bool is_transactional = CodeOf(disposition.state) == Code::kTransactionalState;
  Fields fields(disposition.state);
  fields.Any();
  const Value outcome = is_transactional ? fields.Any() : disposition.state;
  const Outcome decided =
      Outcome::Read(outcome, disposition.is_settled, session().platform().wall_now);
  if (decided.error) Fail(*decided.error);  // The messages return with the link.
  if (decided.error) return 0;
  if (decided.has_too_many_annotations)
    session().Report(
        {Condition::kResourceLimit,
         "the annotations of modified were dropped; the limits are 32 with 4 KiB and 256 values"});
  if (!decided.verdict) return range.last - range.first + 1;
  const std::string transaction = is_transactional ? TransactionIdIn(disposition.state) : "";
  const uint32_t late_before = session().late_settlements();
  const bool was_taken_back = begin->first < timed_out_end_ || !is_attached();
  uint64_t count = 0;
  auto end = begin;
  for (uint64_t run_first = begin->first; end != unsettled_.end() && end->first <= range.last;
       ++count) {
    const auto [id, tag] = *end++;
    if (is_transactional) {
      session().local_transactions().Retire(transaction, {handle(), id, tag, CodeOf(outcome)},
                                            decided, disposition.is_settled);
      continue;
    }
    session().Settle(tag, /*multiple=*/false, *decided.verdict, nullptr, decided.modification);
    const bool continues = end != unsettled_.end() && end->first == id + 1 && id < range.last;
    if (disposition.is_settled || continues) continue;
    ConfirmSettlement({std::exchange(run_first, end == unsettled_.end() ? 0 : end->first), id},
                      CodeOf(outcome), late_before);
  }
  unsettled_.erase(begin, end);
  if (is_transactional && was_taken_back) session().local_transactions().Doom(transaction);
  return count;
}

// With rcv-settle-mode second, the client relies on the queue having executed the outcome.
void ConsumingLink::ConfirmSettlement(DeliveryRange range, Code outcome, uint32_t late_before) {
  if (settles_second_) session().SendSettlement();
  if (settles_second_ && (has_timed_out_ || session().late_settlements() != late_before))
    outcome = Code::kReleased;
  const Session::Ids ids{static_cast<uint32_t>(range.first), static_cast<uint32_t>(range.last)};
  auto confirm = [this, ids, outcome](CaughtUp result) {
    if (result != CaughtUp::kExecuted)
      return Fail({Condition::kIllegalState, "the queue has not confirmed an outcome"});
    session().SendDisposition(Session::Role::kSender, ids, Session::Settles::kYes,
                              [outcome](Writer& writer) { WriteComposite(writer, outcome); });
  };
  settles_second_ ? session().platform().handles->CatchUp(queue_->group, Guard(confirm))
                  : confirm(CaughtUp::kExecuted);
}

uint64_t ConsumingLink::held_bytes() const {
  constexpr uint64_t kBytesPerDelivery = 32;
  return SendingLink::held_bytes() + kBytesPerDelivery * unsettled_.size();
}

// ---- Ending

void ConsumingLink::OnConsumerEnded(ConsumerEnd why) {
  const std::string queue =
      absl::StrCat("queue '", queue_->name, "' in vhost '", queue_->vhost, "'");
  ReturnReady(0);
  session().local_transactions().DoomDeliveriesOf(handle());
  if (why == ConsumerEnd::kRevoked)
    return Fail({Condition::kUnauthorized,
                 absl::StrCat("read access to ", queue, " refused for user '",
                              session().connection().user(), "'"),
                 true});
  if (why == ConsumerEnd::kCancelled)
    return Fail({Condition::kIllegalState, "an operator has cancelled the consumer of " + queue});
  if (why != ConsumerEnd::kTimedOut) {
    const bool is_down =
        session().platform().is_down != nullptr && session().platform().is_down(*queue_);
    return Fail(is_down
                    ? Error{Condition::kIllegalState, queue + " is unreachable"}
                    : Error{Condition::kResourceDeleted, queue + " was deleted or is unreachable"});
  }
  // The queue has taken the messages back. As in RabbitMQ 4.3, the link stays.
  has_timed_out_ = true;
  timed_out_end_ = sent_end_;
  if (!is_attached()) return;
  for (const auto& [id, tag] : unsettled_) {
    const auto own = static_cast<uint32_t>(id);
    session().SendDisposition(Session::Role::kSender, {own, own}, Session::Settles::kNo,
                              [](Writer& writer) { WriteComposite(writer, Code::kReleased); });
  }
}

void ConsumingLink::Resume() {
  has_timed_out_ = has_asked_ = false;
  session().BeginRequest();
  session().Consume(queue_->name, options_, Guard([this](const DirectoryResult<Changed>& result) {
                      session().EndRequest();
                      if (const Refusal refusal = RefusalOf(result))
                        return Fail(Error::Of(*refusal));
                      queue_ = FindConsumer()->handle()->queue();
                    }));
}

void ConsumingLink::Close(base::Callback<void()> done) {
  if (const Consumer* const consumer = FindConsumer()) {
    ReturnReady(0);
    session().subscriber().PrepareHandOver(*consumer);
    if (consumer->handle()->queue()->config.single_active_consumer)
      session().local_transactions().DoomDeliveriesOf(handle());
  }
  session().Cancel(options_.tag,
                   Guard([this, done = std::move(done)](const DirectoryResult<Changed>&) mutable {
                     for (const auto& [id, tag] : std::exchange(unsettled_, {}))
                       session().Settle(tag, /*multiple=*/false, queue::Verdict::kReturn, nullptr);
                     session().local_transactions().ForgetLink(handle());
                     ReturnReady(0);
                     session().SendSettlement();
                     done();
                   }));
}

// If the session ends, its unsettled messages return as failed deliveries. Its client may already
// have later messages from another node, so those that were not sent count as acquired.
void ConsumingLink::OnStopped() { ReturnReady(0, queue::Verdict::kReturn); }

amqp::Table ConsumingLink::Describe(ChannelRow* session) const {
  amqp::Table row = SendingLink::Describe(session);
  row.Set("queue_name", queue_->name);
  row.Set("filter", DescribeFilters(filters_));
  return row;
}

}  // namespace warren::broker::amqp10_protocol
