#include "protocols/mqtt/sender.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"

#include "base/coding.h"
#include "base/text/text.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/publishing/message_router.h"
#include "broker/routing/stable_hash.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "protocols/mqtt/session.h"

namespace warren::broker::mqtt {
namespace {

constexpr char kReceivedPart = 'o';
constexpr uint16_t kIdsOfOwnQueue = 32'767;
constexpr uint64_t kHeadBytesPerStep = 8;  // Of the topic and the properties.
constexpr size_t kAliasedBytesMax = 255;

std::string ReceivedName(uint16_t id) {
  std::string name(1, kReceivedPart);
  base::PutFixed16(&name, id);
  return name;
}

enum class Progress : uint8_t { kReceived = 0, kComplete = 1, kSent = 2 };

std::string ReceivedValue(uint64_t mark, Progress progress) {
  std::string value;
  base::PutFixed64(&value, mark);
  base::PutFixed8(&value, static_cast<uint8_t>(progress));
  return value;
}

std::string_view SourceOf(const cluster::Queue& queue) {  // See Subscription::queue.
  return cluster::IsMqttRelay(queue.name) ? std::string_view() : queue.name;
}

// A queue that was declared again repeats its keys.
uint64_t MarkOf(uint64_t key, const base::Bytes& content) {
  return StableHash(content.view(), key);
}

}  // namespace

void Sender::Resume(const Part& part) {
  const uint16_t id = base::Reader(std::string_view(part.name).substr(part.name.empty() ? 0 : 1))
                          .Fixed16()
                          .value_or(0);
  if (!part.name.starts_with(kReceivedPart) || id == 0) return;
  base::Reader value(part.value);
  const uint64_t mark = value.Fixed64().value_or(0);
  const auto progress = static_cast<Progress>(value.Fixed8().value_or(0));
  if (progress == Progress::kSent) {
    unanswered_[id] = mark;
    return;
  }
  if (id <= kIdsOfOwnQueue) received_[id] = {.mark = mark};
  if (progress != Progress::kComplete)
    in_flight_[id] = {.awaits = InFlight::Awaits::kPubcomp, .mark = mark};
}

void Sender::Start() {
  for (const auto& [id, flight] : in_flight_)
    session_.connection().SendAcknowledgement(Type::kPubrel, id);
  Hold(false);
}

void Sender::Hold(bool holds) {
  is_held_ = holds;
  session_.FlushLater();
}

// The other queues are limited by the prefetch count.
bool Sender::TakesMessages() const {
  return unacknowledged_.empty() && unwritten_.empty() && session_.connection().TakesMessages();
}

void Sender::Deliver(const Deliveries& deliveries) {
  const QueuePointer& queue = deliveries.consumer->handle()->queue();
  const bool no_ack = deliveries.consumer->options().no_ack;
  const bool is_own = !no_ack && queue->name.ends_with("qos1");
  uint64_t tag = deliveries.first.value();
  for (const replication::DeliveredMessage& each : deliveries.messages) {
    Push(no_ack ? &unacknowledged_ : &acknowledged_, {.content = each.content,
                                                      .tag = no_ack ? 0 : tag++,
                                                      .key = is_own ? each.key.value() : 0,
                                                      .is_redelivered = is_own && each.acquired > 0,
                                                      .queue = queue});
  }
  session_.FlushLater();
}

void Sender::Push(base::Ring<Outgoing>* line, Outgoing outgoing) {
  held_bytes_ += sizeof(Outgoing) + outgoing.content.size();
  line->PushBack(std::move(outgoing));
}

void Sender::Flush() {
  SendAll();
  memory_.Set(held_bytes_);
}

void Sender::SendAll() {
  if (is_held_ || is_reading_ || !SendFrom(&retained_)) return;
  const bool has_sent_all = SendFrom(&unacknowledged_);  // First, because of KeepRelayed().
  SendFrom(&acknowledged_);
  if (has_sent_all) SendRelayed();
  if (!scans_.empty() && !is_stopped_ && unwritten_.empty() &&
      session_.connection().TakesMessages())
    ReadRetained();
}

bool Sender::TakeRelayed() {
  RelayReader* const relay = session_.relay();
  std::optional<base::Bytes> content = relay == nullptr ? std::nullopt : relay->Read();
  if (!content) return false;
  session_.NoteDelivered(*relay->queue(), *content);
  Push(&unacknowledged_, {.content = *std::move(content), .queue = relay->queue()});
  return true;
}

void Sender::SendRelayed() {
  if (session_.relay() == nullptr || !TakesMessages()) return;
  for (size_t left = session_.relay()->BeginTurn(); left > 0; --left) {
    if (is_stopped_ || !TakesMessages() || !TakeRelayed() || !SendFrom(&unacknowledged_)) return;
    if (left == 1) session_.FlushLater();
  }
}

// A client that does not read must not collect one backlog after the other.
void Sender::KeepRelayed() {
  if (!unacknowledged_.empty()) return;
  const VhostQuota* const quota = memory_.quota();
  while ((quota == nullptr || quota->HasSpareMemory()) && TakeRelayed()) memory_.Set(held_bytes_);
}

// Returns whether it has sent all.
bool Sender::SendFrom(base::Ring<Outgoing>* line) {
  while (!line->empty() && !is_stopped_ && HasTurn() && Send(line)) {
    held_bytes_ -= sizeof(Outgoing) + line->front().content.size();
    line->PopFront();
  }
  return line->empty();
}

// Many filters, long topics and large properties count as routing, to leave time for other vhosts.
bool Sender::HasTurn() {
  if (awaits_turn_) return false;
  VhostTurns& turns = session_.connection().platform().router->turns().routing;
  if (!turns.MustWait(session_.connection().vhost())) return true;
  awaits_turn_ = true;
  turns.Wait(session_.connection().vhost(), session_.Guard([this] {
    awaits_turn_ = false;
    Flush();
    session_.FlushLater();
  }));
  return false;
}

void Sender::CountSteps(uint64_t steps) {
  constexpr uint64_t kUsualStepsMax = 64;  // The rest of a delivery takes longer.
  if (steps > kUsualStepsMax) steps_ += steps;
  if (steps_ < VhostTurns::kSlowSteps) return;
  const Connection& connection = session_.connection();
  connection.platform().router->turns().routing.Count(connection.vhost(), std::exchange(steps_, 0));
}

void Sender::CheckAccess(base::Ring<Outgoing>* line, std::string key) {
  line->front().access = Outgoing::Access::kAsked;
  session_.CheckReading(std::move(key), [this, line](const Refusal& refusal) {
    if (refusal) session_.ReportError(*refusal);
    line->front().access = refusal ? Outgoing::Access::kRefused : Outgoing::Access::kAllowed;
    session_.FlushLater();
  });
}

// Returns false if the first message must wait, for the client or for a permission.
bool Sender::Send(base::Ring<Outgoing>* line) {
  const Outgoing& outgoing = line->front();
  const absl::StatusOr<Message> message = Message::Parse(outgoing.content);
  if (!message.ok()) {
    session_.connection().Fail(
        Error{Reason::kUnspecified, std::string(message.status().message())});
    return false;
  }
  auto id = static_cast<uint16_t>(outgoing.key == 0 ? 0 : (outgoing.key - 1) % kIdsOfOwnQueue + 1);
  if (id != 0 && !received_.empty() && WasReceived(outgoing, *message, id)) return true;
  const bool was_begun = id != 0 && !unanswered_.empty() && WasBegun(outgoing, *message, id);
  const Received received = Received::From(*message);
  Outgoing chosen = outgoing;
  uint64_t steps = (outgoing.content.size() - message->body().size()) / kHeadBytesPerStep;
  if (!chosen.selection)
    chosen.selection = session_.subscriptions().Select(SourceOf(*outgoing.queue), received,
                                                       session_.publisher_hash(), &steps);
  CountSteps(steps);
  // A slash in a key of another protocol can match a binding whose permission does not cover it.
  const bool has_slash =
      !received.publisher && absl::StrContains(base::Text(message->routing_key()), '/');
  if (chosen.selection && (!chosen.selection->is_explained || has_slash) &&
      outgoing.access == Outgoing::Access::kUnknown)
    CheckAccess(line, has_slash ? std::string(message->routing_key()) : KeyOf(received.topic));
  if (outgoing.access == Outgoing::Access::kAsked) return false;
  if (!chosen.selection || outgoing.access == Outgoing::Access::kRefused) {
    Settle(outgoing.tag, chosen.selection ? queue::Verdict::kDeadLetter : queue::Verdict::kSettle);
    return true;
  }
  uint8_t& qos = chosen.selection->qos;
  if (was_begun) qos = 2;  // Its subscription may have changed since.
  qos = outgoing.queue != nullptr && outgoing.tag == 0 ? 0 : std::min(qos, received.qos);
  if (qos > 0) {
    if (in_flight_.size() >= session_.connection().terms().window || in_flight_.contains(id))
      return false;
    if (id == 0) id = NextFreeId();
  }
  // The client would drop the message if it still has this id from a lost exchange.
  if (qos == 2 && !was_begun && session_.doubt() != Doubt::kNone)
    session_.connection().SendAcknowledgement(Type::kPubrel, id);
  if (!Write(chosen, *message, received.topic, id)) return true;
  if (qos == 0) {
    Settle(outgoing.tag, queue::Verdict::kSettle);
    return true;
  }
  const bool is_marked = qos == 2 && session_.is_stored();
  in_flight_[id] = {
      .awaits = qos == 1 ? InFlight::Awaits::kPuback : InFlight::Awaits::kPubrec,
      .tag = outgoing.tag,
      .mark = is_marked ? MarkOf(outgoing.key, outgoing.content) : 0,
      .group = outgoing.queue == nullptr ? cluster::GroupId() : outgoing.queue->group};
  if (!is_marked) return true;
  unanswered_.erase(id);
  // No queue repeats a retained message. After a reconnection, PUBREL frees its id in the client.
  const Progress progress = outgoing.tag == 0 ? Progress::kReceived : Progress::kSent;
  session_.SetPart(ReceivedName(id), ReceivedValue(in_flight_[id].mark, progress),
                   [this](const auto&) { OnIdStored(); });
  return true;
}

void Sender::OnIdStored() {
  do {
    session_.connection().Send(unwritten_.front().packet, unwritten_.front().payload);
    unwritten_.pop_front();
  } while (!unwritten_.empty() && !unwritten_.front().awaits_store);
}

// Returns whether the queue would have delivered all returned messages with QoS 2 before this one.
// Those come from MQTT, and so have no priority.
bool Sender::FollowsRepetitions(const Outgoing& outgoing, const Message& message) {
  const auto properties = amqp::PropertiesView::Parse(message.properties());
  return !outgoing.is_redelivered && properties.ok() && !properties->priority() &&
         outgoing.queue->config.delayed_retry == queue::DelayedRetry::kDisabled;
}

// Returns whether an earlier connection has begun to send this message with QoS 2. Other such
// messages may have expired, or have been purged. The client would keep their ids, and take the
// next message with such an id for a repetition. So this releases them.
bool Sender::WasBegun(const Outgoing& outgoing, const Message& message, uint16_t id) {
  const auto same = unanswered_.find(id);
  if (same != unanswered_.end() && same->second == MarkOf(outgoing.key, outgoing.content))
    return true;
  const bool releases_all = FollowsRepetitions(outgoing, message);
  std::erase_if(unanswered_, [&](const auto& each) {
    const auto& [abandoned, mark] = each;
    if ((!releases_all && abandoned != id) || in_flight_.contains(abandoned)) return false;
    in_flight_[abandoned] = {.awaits = InFlight::Awaits::kPubcomp, .mark = mark};
    session_.connection().SendAcknowledgement(Type::kPubrel, abandoned);
    return true;
  });
  return false;
}

bool Sender::WasReceived(const Outgoing& outgoing, const Message& message, uint16_t id) {
  const auto found = received_.find(id);
  if (found != received_.end() && found->second.mark == MarkOf(outgoing.key, outgoing.content)) {
    found->second.is_settling = true;
    Settle(outgoing.tag, queue::Verdict::kSettle);
    WhenSettled(outgoing.queue->group, [this, id] { ForgetReceived(id); });
    return true;
  }
  if (!FollowsRepetitions(outgoing, message)) return false;
  for (auto next = received_.begin(); next != received_.end();) {
    const auto [earlier, repeatable] = *next++;
    if (!repeatable.is_settling) ForgetReceived(earlier);
  }
  return false;
}

// Requires: the message has left its queue.
void Sender::ForgetReceived(uint16_t id) {
  if (received_.erase(id) > 0 && !in_flight_.contains(id))
    session_.SetPart(ReceivedName(id), std::nullopt, nullptr);
}

// Returns false if the message is too large for the client.
bool Sender::Write(const Outgoing& outgoing, const Message& message, const std::string& topic,
                   uint16_t id) {
  Connection& connection = session_.connection();
  const Terms& terms = connection.terms();
  const Selection& selection = *outgoing.selection;
  std::string properties;
  if (terms.version == Version::k5) {
    properties =
        PropertiesFor(message, connection.mqtt_config().exchange, connection.platform().log_now());
    for (const uint32_t each : selection.ids)
      PutNumber(PropertyId::kSubscriptionId, each, &properties);
  }
  const auto known = aliases_.find(topic);
  const bool has_alias = known != aliases_.end();
  const bool gets_alias =
      !has_alias && aliases_.size() < terms.topic_aliases && topic.size() <= kAliasedBytesMax;
  const auto alias = static_cast<uint16_t>(has_alias ? known->second : aliases_.size() + 1);
  if (has_alias || gets_alias) PutNumber(PropertyId::kTopicAlias, alias, &properties);
  const bool is_repeated = outgoing.is_redelivered && selection.qos > 0;
  PacketWriter packet(Type::kPublish,
                      static_cast<uint8_t>((is_repeated ? 8 : 0) | selection.qos << 1 |
                                           (selection.retains ? 1 : 0)));
  packet.Text(has_alias ? std::string_view() : topic);
  if (selection.qos > 0) packet.Short(id);
  packet.WithProperties(terms.version, properties);
  if (packet.SizeWith(message.body().size()) <= terms.packet_bytes_max) {
    if (gets_alias) held_bytes_ += aliases_.emplace(topic, alias).first->first.size();
    const bool awaits_store = selection.qos == 2 && session_.is_stored();
    if (awaits_store || !unwritten_.empty()) {
      unwritten_.push_back({std::move(packet), message.body(), awaits_store});
    } else {
      connection.Send(packet, message.body());
    }
    return true;
  }
  constexpr char kWhy[] = "a message exceeds the client's Maximum Packet Size";
  session_.ReportError(amqp::Refuse(amqp::ReplyCode::kContentTooLarge, kWhy));
  // A dead letter could return to this queue for ever.
  const bool is_rejected = outgoing.tag != 0 && !message.has_deaths();
  Settle(outgoing.tag, is_rejected ? queue::Verdict::kDeadLetter : queue::Verdict::kSettle);
  if (LossSink* const losses = connection.platform().losses; losses != nullptr && !is_rejected)
    losses->Record({.vhost = connection.vhost(), .detail = kWhy}, {.client = &connection});
  return false;
}

// The window is smaller than the number of these ids.
uint16_t Sender::NextFreeId() {
  do {
    last_free_id_ = last_free_id_ <= kIdsOfOwnQueue || last_free_id_ == UINT16_MAX
                        ? kIdsOfOwnQueue + 1
                        : last_free_id_ + 1;
  } while (in_flight_.contains(last_free_id_));
  return last_free_id_;
}

// The tag is known, so the request cannot be refused.
void Sender::Settle(uint64_t tag, queue::Verdict verdict) {
  if (tag != 0) session_.Settle(tag, /*multiple=*/false, verdict, nullptr);
}

// ---- Acknowledgements

void Sender::OnAcknowledgement(Type type, const Acknowledgement& packet) {
  using Awaits = InFlight::Awaits;
  const auto found = in_flight_.find(packet.id);
  const Awaits expected = type == Type::kPuback   ? Awaits::kPuback
                          : type == Type::kPubrec ? Awaits::kPubrec
                                                  : Awaits::kPubcomp;
  if (found == in_flight_.end() || found->second.awaits != expected) {
    const bool is_unknown = found == in_flight_.end();
    // Its message comes again, and would pass as a new one after PUBREL.
    if (is_unknown && unanswered_.contains(packet.id)) return;
    if (type == Type::kPubrec && !IsFailure(packet.reason) &&
        (is_unknown || found->second.awaits == Awaits::kPubcomp))
      session_.connection().SendAcknowledgement(
          Type::kPubrel, packet.id, is_unknown ? Reason::kUnknownPacketId : Reason::kSuccess);
    return;
  }
  if (type == Type::kPubrec && !IsFailure(packet.reason))
    return OnReceived(packet.id, &found->second);
  const InFlight flight = in_flight_.extract(found).mapped();
  session_.FlushLater();
  if (type != Type::kPubcomp)
    Settle(flight.tag,
           IsFailure(packet.reason) ? queue::Verdict::kDeadLetter : queue::Verdict::kSettle);
  if (type == Type::kPuback || !session_.is_stored()) return;
  const bool may_return = received_.contains(packet.id);
  session_.SetPart(
      ReceivedName(packet.id),
      may_return ? std::optional(ReceivedValue(flight.mark, Progress::kComplete)) : std::nullopt,
      nullptr);
}

void Sender::OnReceived(uint16_t id, InFlight* flight) {
  const auto release = [this, id] {
    in_flight_[id].awaits = InFlight::Awaits::kPubcomp;
    session_.connection().SendAcknowledgement(Type::kPubrel, id);
  };
  const uint64_t tag = std::exchange(flight->tag, 0);
  if (!session_.is_stored() || tag == 0) {
    Settle(tag, queue::Verdict::kSettle);
    return release();
  }
  flight->awaits = InFlight::Awaits::kStore;
  session_.SetPart(ReceivedName(id), ReceivedValue(flight->mark, Progress::kReceived),
                   [this, tag, group = flight->group, release](const auto&) {
                     Settle(tag, queue::Verdict::kSettle);
                     WhenSettled(group, release);
                   });
}

void Sender::WhenSettled(cluster::GroupId group, base::Callback<void()> then) {
  const ClientPlatform& platform = session_.connection().platform();
  const uint32_t late = session_.late_settlements();
  session_.SendSettlement();
  platform.handles->SendSettlements(group);
  auto go_on = [this, late, then = std::move(then)](CaughtUp result) mutable {
    if (result == CaughtUp::kExecuted && late == session_.late_settlements()) return then();
    session_.connection().Fail(
        Error{Reason::kUnavailable, "the session's queue has not stored an acknowledgement"});
  };
  platform.handles->CatchUp(group, OnShard<CaughtUp>(platform, session_.Guard(std::move(go_on))));
}

// ---- Retained messages

void Sender::SendRetained(RetainedRequest request) {
  scans_.push_back(std::move(request));
  if (!is_reading_ && retained_.empty()) ReadRetained();
}

void Sender::CancelRetained(std::string_view filter) {
  // The first one stays while its page is read.
  const auto found =
      std::find_if(std::next(scans_.begin(), is_reading_ ? 1 : 0), scans_.end(),
                   [filter](const RetainedRequest& each) { return each.scan.filter == filter; });
  if (found != scans_.end()) scans_.erase(found);
}

void Sender::ReadRetained() {
  is_reading_ = true;
  session_.store().Read(
      session_.connection().vhost(), scans_.front().scan,
      session_.WhenStored<Page>([this](Page page) {
        is_reading_ = false;
        RetainedRequest& request = scans_.front();
        const bool is_subscribed = session_.subscriptions().Find(request.scan.filter) != nullptr;
        Selection selection{.qos = request.options.qos, .retains = true};
        if (request.options.id != 0) selection.ids = {request.options.id};
        for (base::Bytes& each : page.messages) {
          if (is_subscribed) Push(&retained_, {.content = std::move(each), .selection = selection});
        }
        if (page.next && is_subscribed) {
          request.scan = *std::move(page.next);
        } else {
          scans_.pop_front();
        }
        session_.FlushLater();
      }));
}

}  // namespace warren::broker::mqtt
