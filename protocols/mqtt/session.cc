#include "protocols/mqtt/session.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "broker/access/authenticator.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/publishing/message_router.h"
#include "broker/routing/stable_hash.h"
#include "protocols/refused_messages.h"

namespace warren::broker::mqtt {
namespace {

constexpr uint8_t kQueuesOfSession = 2;  // For QoS 0, and for the others.

Error ErrorOf(Eviction why) {
  if (why == Eviction::kTakenOver)
    return {Reason::kTakenOver, "another connection has taken the client id"};
  if (why == Eviction::kEnded)
    return {Reason::kAdministrative,
            "an operator has deleted the session, or the cluster has given up this node"};
  return {Reason::kUnavailable, "the node has lost the state of the session"};
}

}  // namespace

MqttSession::MqttSession(Connection* connection)
    : ClientChannel(connection, 1),
      connection_(*connection),
      publisher_hash_(StableHash(connection->client_id())),
      memory_(ChargeMemory(connection->quota())) {}

QueuePointer MqttSession::FindQueue(const std::string& name) const {
  const VhostView* const vhost = connection_.platform().topology()->FindVhost(connection_.vhost());
  const QueuePointer* const queue = vhost == nullptr ? nullptr : vhost->FindQueue(name);
  return queue == nullptr ? nullptr : *queue;
}

void MqttSession::SetPart(std::string name, std::optional<std::string> value,
                          base::Callback<void(const queue::ProducerStamp&)> then) {
  if (!has_claimed_) return;
  store().SetPart(connection_.vhost(), connection_.id(), std::move(name), std::move(value),
                  WhenStored<queue::ProducerStamp>(std::move(then)));
}

void MqttSession::CheckReading(std::string key, base::Callback<void(Refusal)> done) {
  access().Require({.exchange = connection_.mqtt_config().exchange, .bound_keys = {std::move(key)}},
                   std::move(done));
}

// ---- Opening

void MqttSession::Open(const std::optional<Publish>& will) {
  std::optional<Will> stored;
  if (will) {
    const Published message = Published::From(*will, base::Bytes::Copy(will->payload),
                                              publisher_hash_, connection_.platform());
    const Principal& user = *connection_.principal();
    will_key_ = message.key;
    stored = Will{.message = message.Encode(connection_.mqtt_config().exchange),
                  .delay_seconds = will->properties.Number(PropertyId::kWillDelay).value_or(0),
                  .user = user.backend() == kInternalBackend ? OwnerName(user) : ""};
  }
  Inspect([this, stored = std::move(stored)]() mutable {
    access().Require({.deleted_queues = {QueueOfSession(connection_.client_id(), 1)}},
                     [this, stored = std::move(stored)](const Refusal& refusal) mutable {
                       may_configure_ = !refusal;
                       Take(std::move(stored));
                     });
  });
}

// Loads the subscriptions of the earlier session, and checks that this user may take it over.
void MqttSession::Inspect(base::Callback<void()> then) {
  subscriptions_ = Subscriptions();
  ChargeSubscriptions();
  LoadSubscriptions(
      connection_.terms().is_clean ? kQueuesOfSession : 0,
      [this, then = std::move(then)]() mutable {
        QueueAccess::Needs needs = NeedsOfSubscriptions();
        if (!will_key_.empty()) needs.published_keys = {will_key_};
        for (uint8_t qos = 0; qos < kQueuesOfSession; ++qos) {
          const std::string name = QueueOfSession(connection_.client_id(), qos);
          if (FindQueue(name) == nullptr) continue;
          needs.deleted_queues.push_back(name);  // At the latest when the session expires.
          if (!connection_.terms().is_clean) needs.read_queues.push_back(name);
        }
        access().Require(std::move(needs),
                         [this, then = std::move(then)](const Refusal& refusal) mutable {
                           refusal ? connection_.Fail(*refusal) : then();
                         });
      });
}

void MqttSession::LoadSubscriptions(uint8_t qos, base::Callback<void()> then) {
  connection_.OnOpeningStep();
  if (qos == kQueuesOfSession) return then();
  cluster::Binding like;
  like.vhost = connection_.vhost();
  like.destination = QueueOfSession(connection_.client_id(), qos);
  if (FindQueue(like.destination) == nullptr) return LoadSubscriptions(qos + 1, std::move(then));
  connection_.platform().directory->FindBindings(
      std::move(like), Guard([this, qos, then = std::move(then)](
                                 DirectoryResult<Directory::Bindings> found) mutable {
        if (const Refusal refusal = RefusalOf(found)) return connection_.Fail(*refusal);
        LoadInTurn(std::get<Directory::Bindings>(std::move(found)), 0,
                   [this, qos, then = std::move(then)]() mutable {
                     LoadSubscriptions(qos + 1, std::move(then));
                   });
      }));
}

// Any number of connections can ask for a large session, before one of them owns it.
void MqttSession::LoadInTurn(Directory::Bindings bindings, size_t next,
                             base::Callback<void()> then) {
  constexpr uint64_t kStepsPerBinding = 200;
  VhostTurns& turns = connection_.platform().router->turns().routing;
  while (next < bindings.size()) {
    if (turns.MustWait(connection_.vhost())) {
      return turns.Wait(connection_.vhost(), Guard([this, bindings = std::move(bindings), next,
                                                    then = std::move(then)]() mutable {
                          connection_.OnOpeningStep();
                          LoadInTurn(std::move(bindings), next, std::move(then));
                        }));
    }
    uint64_t steps = 0;
    for (; next < bindings.size() && steps <= kRouteStepsPerTurn; ++next) {
      const cluster::Binding& binding = *bindings[next];
      steps += kStepsPerBinding + binding.arguments.bytes().size();
      if (binding.source == connection_.mqtt_config().exchange)
        subscriptions_.Load(binding, connection_.client_id());
    }
    turns.Count(connection_.vhost(), steps);
    if (!HasRoomToResume()) {
      return connection_.Fail(
          Error{Reason::kQuotaExceeded, memory_.quota()->WhyStopped(Quota::kMemoryBytes)});
    }
  }
  then();
}

// Its own memory does not count, because the connection that it replaces may still have as much.
bool MqttSession::HasRoomToResume() {
  constexpr uint64_t kSmallSessionBytes = 64 << 10;  // It always resumes, to empty its queues.
  memory_.Set(0);
  if (subscriptions_.bytes() > kSmallSessionBytes && memory_.quota() != nullptr &&
      !memory_.quota()->AdmitsMemory(0)) {
    subscriptions_ = Subscriptions();
    return false;
  }
  ChargeSubscriptions();
  return true;
}

QueueAccess::Needs MqttSession::NeedsOfSubscriptions() const {
  QueueAccess::Needs needs{.exchange = connection_.mqtt_config().exchange};
  for (const auto& [name, each] : subscriptions_.all())
    needs.bound_keys.push_back(KeyOf(each.filter()));
  if (relay_ != nullptr) needs.read_queues = {QueueOfSession(connection_.client_id(), 0)};
  return needs;
}

// A client that has given up this connection may have a newer session, from another one. So only a
// client that is still there after that session was seen can end it.
void MqttSession::Take(std::optional<Will> will, uint64_t confirmed_version) {
  if (confirmed_version != 0 && connection_.HasClientLeft()) {
    return connection_.Fail(Error{
        Reason::kUnspecified, "the client has left before CONNACK, so its stored session stays"});
  }
  auto on_answer = [this, will](Claimed claimed) {
    if (claimed.version_to_confirm != 0) return Take(will, claimed.version_to_confirm);
    OnTaken(std::move(claimed));
  };
  const Terms& terms = connection_.terms();
  has_claimed_ = true;
  store().Take(connection_.vhost(),
               {.client_id = terms.client_id,
                .connection = connection_.id(),
                .is_clean = terms.is_clean,
                .user = connection_.user(),
                .may_displace_users = may_configure_,
                .expiry_seconds = terms.expiry_seconds,
                .will = std::move(will),
                .confirmed_version = confirmed_version,
                .evicted = OnShard<Eviction>(connection_.platform(),
                                             Guard([this](Eviction why) { OnClaimEnded(why); }))},
               WhenStored<Claimed>(std::move(on_answer)));
}

// The earlier connection may have subscribed since the first inspection.
void MqttSession::OnTaken(Claimed claimed) {
  will_topics_ = std::move(claimed.will_topics);
  Inspect([this, claimed = std::move(claimed)] {
    const auto is_stored_queue = [this](uint8_t qos) {
      const QueuePointer queue = FindQueue(QueueOfSession(connection_.client_id(), qos));
      return queue != nullptr && !queue->owner;
    };
    const bool resumes =
        claimed.past == Claimed::Past::kResumed ||
        (claimed.past == Claimed::Past::kNone && (is_stored_queue(0) || is_stored_queue(1)));
    if (!resumes) return EndOldSession();
    doubt_ = claimed.doubt;
    Resume(claimed.parts);
  });
}

// A session that has lost subscriptions tells its client that there is no session. The client then
// subscribes again, and forgets its packet ids. The messages of the remaining queues stay.
void MqttSession::Resume(std::vector<Part> parts) {
  std::vector<Subscription> shared;
  QueueAccess::Needs needs{.exchange = connection_.mqtt_config().exchange};
  for (const Part& part : parts) {
    if (part.name.starts_with(kQueuePart)) CheckQueue(part);
    if (part.name.starts_with(kSharedPart)) idle_shares_.insert(part.name.substr(1));
    std::optional<Subscription> each =
        part.name.starts_with(kSharedPart) ? Subscription::FromPart(part.value) : std::nullopt;
    if (!each) continue;
    needs.bound_keys.push_back(KeyOf(each->filter()));
    needs.read_queues.push_back(each->queue);
    shared.push_back(*std::move(each));
  }
  access().Require(std::move(needs), [this, parts = std::move(parts),
                                      shared = std::move(shared)](const Refusal& refusal) mutable {
    if (refusal) {
      ReportError(*refusal);
      for (const Subscription& each : shared) lost_parts_.push_back(kSharedPart + each.queue);
      shared.clear();
    }
    is_present_ = !refusal && lost_parts_.empty();
    for (const Part& part : parts) {
      if (is_present_) {
        receiver_.Resume(part);
        sender_.Resume(part);
      } else if (!part.name.starts_with(kQueuePart) && !part.name.starts_with(kSharedPart)) {
        SetPart(part.name, std::nullopt, nullptr);
      }
    }
    ResumeQueues(0, std::move(shared));
  });
}

void MqttSession::CheckQueue(const Part& part) {
  const std::string name =
      QueueOfSession(connection_.client_id(), part.name.ends_with('0') ? 0 : 1);
  if (FindQueue(name) != nullptr) return;
  lost_parts_.push_back(part.name);
  ReportError(amqp::Refuse(amqp::ReplyCode::kNotFound,
                           absl::StrCat("the session has lost its queue '", name, "'")));
}

// On a slow node, the queues may belong to a later session. They do not if this connection can
// still write to its session after it has chosen them.
void MqttSession::EndOldSession() {
  std::vector<QueuePointer> queues;
  for (uint8_t qos = 0; qos < kQueuesOfSession; ++qos) {
    if (QueuePointer queue = FindQueue(QueueOfSession(connection_.client_id(), qos)))
      queues.push_back(std::move(queue));
  }
  if (queues.empty()) return DeleteOldQueues({});
  SetPart(kNoWillPart, std::nullopt, [this, queues](const auto&) { DeleteOldQueues(queues); });
}

// The Declarer would refuse an exclusive queue of the earlier connection.
void MqttSession::DeleteOldQueues(std::vector<QueuePointer> queues) {
  connection_.OnOpeningStep();
  std::erase_if(queues, [this](const QueuePointer& each) {  // It may have ended with its owner.
    const QueuePointer current = FindQueue(each->name);
    return current == nullptr || current->group != each->group;
  });
  if (queues.empty()) {
    subscriptions_ = Subscriptions();
    ChargeSubscriptions();
    farewell_.sends_will = true;
    connection_.Accept(/*has_session=*/false);
    return sender_.Start();
  }
  QueuePointer queue = std::move(queues.back());
  queues.pop_back();
  connection_.platform().directory->DeleteQueueAs(
      connection_.user(), std::move(queue), {},
      Guard([this, queues = std::move(queues)](const DirectoryResult<MessagesGone>& result) {
        const Refusal refusal = RefusalOf(result);
        refusal ? connection_.Fail(*refusal) : DeleteOldQueues(queues);
      }));
}

void MqttSession::ResumeQueues(uint8_t qos, std::vector<Subscription> shared) {
  connection_.OnOpeningStep();
  if (qos < kQueuesOfSession) {
    const QueuePointer queue = FindQueue(QueueOfSession(connection_.client_id(), qos));
    if (queue == nullptr) return ResumeQueues(qos + 1, std::move(shared));
    return StartConsumer(
        queue, [this, qos, shared = std::move(shared)](const Refusal& refusal) mutable {
          refusal ? connection_.Fail(*refusal) : ResumeQueues(qos + 1, std::move(shared));
        });
  }
  if (shared.empty()) {
    farewell_.sends_will = true;
    connection_.Accept(/*has_session=*/is_present_);
    return sender_.Start();
  }
  Subscription next = std::move(shared.back());
  shared.pop_back();
  Add(std::move(next), [this, shared = std::move(shared)](const Refusal& refusal) mutable {
    refusal ? connection_.Fail(*refusal) : ResumeQueues(kQueuesOfSession, std::move(shared));
  });
}

// ---- Packets

// The client repeats such packets on its next connection. That one may have overtaken this one, and
// have completed their exchanges.
bool MqttSession::IgnoresQos2() const { return connection_.is_abandoned() && is_stored(); }

void MqttSession::Execute(const FixedHeader& header, const base::Bytes& body) {
  // The client has got its CONNACK.
  for (; may_configure_ && !lost_parts_.empty(); lost_parts_.pop_back()) {
    // It stays a member without a subscription, so that the shared queue keeps its messages.
    const bool is_share = lost_parts_.back().starts_with(kSharedPart);
    SetPart(lost_parts_.back(), is_share ? std::optional(std::string()) : std::nullopt, nullptr);
  }
  const Type type = header.type();
  const Version version = connection_.terms().version;
  if (type >= Type::kPubrec && type <= Type::kPubcomp && IgnoresQos2()) return;
  if (type == Type::kPublish) return OnPublish(header.first, body);
  if (type == Type::kPingreq && body.empty())
    return connection_.Send(PacketWriter(Type::kPingresp));
  connection_.CountParsing(body.size());
  if (type == Type::kSubscribe || type == Type::kUnsubscribe) {
    const Decoded<FilterList> decoded = DecodeFilters(type, body.view(), version);
    if (const auto* const error = std::get_if<Error>(&decoded)) return connection_.Fail(*error);
    return BeginRequest(body, std::get<FilterList>(decoded));
  }
  if ((type < Type::kPuback || type > Type::kPubcomp) && type != Type::kDisconnect) {
    return connection_.Fail(
        Error{Reason::kProtocolError,
              absl::StrCat("a packet of type ", static_cast<int>(type), " is not expected")});
  }
  const Decoded<Acknowledgement> decoded = DecodeAcknowledgement(type, body.view(), version);
  if (const auto* const error = std::get_if<Error>(&decoded)) return connection_.Fail(*error);
  OnAcknowledgement(type, std::get<Acknowledgement>(decoded));
}

void MqttSession::OnAcknowledgement(Type type, const Acknowledgement& packet) {
  if (type == Type::kDisconnect) return OnDisconnect(packet);
  type == Type::kPubrel ? receiver_.OnRelease(packet.id) : sender_.OnAcknowledgement(type, packet);
}

std::optional<Error> MqttSession::ResolveAlias(Publish* packet) {
  constexpr size_t kFreeBytes = 255;
  const std::optional<uint32_t> alias = packet->properties.Number(PropertyId::kTopicAlias);
  if (!alias) return std::nullopt;
  if (*alias == 0 || *alias > connection_.mqtt_config().topic_aliases_max)
    return Error{Reason::kInvalidTopicAlias,
                 absl::StrCat("topic alias ", *alias, " is out of range")};
  aliases_.resize(std::max<size_t>(aliases_.size(), *alias));
  std::string& topic = aliases_[*alias - 1];
  if (!packet->topic.empty()) {
    if (packet->topic.size() > std::max(topic.size(), kFreeBytes) && memory_.quota() != nullptr &&
        !memory_.quota()->AdmitsMemory(packet->topic.size()))
      return Error{Reason::kQuotaExceeded, memory_.quota()->WhyStopped(Quota::kMemoryBytes)};
    memory_.Set(memory_.bytes() - topic.size() + packet->topic.size());
    std::string(packet->topic).swap(topic);  // Frees a longer one.
  }
  packet->topic = topic;
  if (!topic.empty()) return std::nullopt;
  return Error{Reason::kProtocolError, absl::StrCat("topic alias ", *alias, " is unknown")};
}

// A slow queue may not have stored the will yet. The client's "online" must not overtake it.
void MqttSession::PublishAfterWills(uint8_t first, const base::Bytes& body) {
  will_topics_ = {};
  is_busy_ = true;
  store().AwaitWills(connection_.vhost(), std::string(connection_.client_id()),
                     WhenStored<Done>([this, first, body](Done) {
                       is_busy_ = is_disconnecting_;
                       OnPublish(first, body);
                       connection_.Resume();
                     }));
}

void MqttSession::OnPublish(uint8_t first, const base::Bytes& body) {
  const auto refuse = [this](const Error& error) {
    RecordRefused(connection_, 1, error.text);
    connection_.Fail(error);
  };
  Decoded<Publish> decoded = DecodePublish(first, body.view(), connection_.terms().version);
  if (const auto* const error = std::get_if<Error>(&decoded)) return refuse(*error);
  auto& packet = std::get<Publish>(decoded);
  const bool has_topic = !packet.topic.empty();
  if (const std::optional<Error> error = ResolveAlias(&packet)) return refuse(*error);
  connection_.CountParsing(body.size() - packet.payload.size() +
                           (has_topic ? 0 : packet.topic.size()));
  if (packet.qos == 2 && IgnoresQos2())
    return RecordRefused(connection_, 1, "it has QoS 2, and its client has left before CONNACK");
  if (std::ranges::count(will_topics_, packet.topic) > 0) return PublishAfterWills(first, body);
  if (packet.payload.size() > connection_.config().message_bytes_max)
    return refuse({Reason::kTooLarge, "the message is larger than max_message_size"});
  Published message = Published::From(packet, body.Slice(body.size() - packet.payload.size()),
                                      publisher_hash_, connection_.platform());
  const Receiver::Flags flags{.id = packet.id,
                              .qos = packet.qos,
                              .retains = packet.retains,
                              .is_repeated = (first & 8) != 0};
  // The publisher checks the other messages. It comes after the store, and has only a short key.
  if (!packet.retains && packet.qos < 2 && ShortKey(message.key).size() == message.key.size())
    return receiver_.Receive(flags, std::move(message), std::nullopt);
  QueueAccess::Needs needs{.exchange = connection_.mqtt_config().exchange,
                           .published_keys = {message.key}};
  is_busy_ = true;
  access().Require(std::move(needs),
                   [this, flags, message = std::move(message)](const Refusal& refusal) mutable {
                     if (refusal) RecordRefused(connection_, 1, refusal->text);
                     receiver_.Receive(flags, std::move(message), refusal);
                     Finish();
                   });
}

void MqttSession::OnDisconnect(const Acknowledgement& packet) {
  if (const std::optional<uint32_t> expiry = packet.properties.Number(PropertyId::kSessionExpiry)) {
    if (!is_stored() && *expiry > 0)
      return connection_.Fail(Error{Reason::kProtocolError,
                                    "a session without an expiry cannot get one in DISCONNECT"});
    farewell_.expiry_seconds = std::min(
        *expiry, connection_.mqtt_config().session_expiry_seconds_max.value_or(UINT32_MAX));
  }
  if (packet.reason == Reason::kSuccess) farewell_.sends_will = false;
  if (!farewell_.sends_will && !will_key_.empty() && has_claimed_ && AwaitsQueues())
    store().SetPart(connection_.vhost(), connection_.id(), kNoWillPart, "", nullptr);
  is_busy_ = is_disconnecting_ = true;  // Flush() closes the connection after the earlier messages.
  publisher().RestartStallTimer();
  FlushLater();
}

void MqttSession::Finish() {
  is_busy_ = is_disconnecting_;
  connection_.Resume();
}

void MqttSession::Flush() {
  if (connection_.is_peer_gone()) sender_.Stop();
  sender_.Flush();
  if (!connection_.IsOver() && !is_displaced_) receiver_.SendAnswers();
  if (connection_.IsOver()) return;
  FlushConsumers();
  if (is_disconnecting_) ContinueDisconnecting();
}

// ---- Closing

// The client's next connection would publish a will that is still stored. So its deletion follows
// the retained messages to the store at once, and precedes the end of the connection.
void MqttSession::ContinueDisconnecting() {
  if (const Refusal refusal = publisher().CheckStalled()) return connection_.Fail(*refusal);
  if (AwaitsQueues()) return;
  if (has_claimed_ && !will_key_.empty() && !farewell_.sends_will) {
    sender_.Stop();
    connection_.StartCloseTimer();
    awaits_release_ = true;
    ReleaseClaim();
  }
  if (!awaits_release_ && !receiver_.HasUnfinished()) EndConnection();
}

// The store keeps the retained messages that a takeover has preceded, so they are routed too.
void MqttSession::OnClaimEnded(Eviction why) {
  if (!std::exchange(awaits_release_, false) && why != Eviction::kTakenOver)
    return connection_.Fail(ErrorOf(why));
  is_displaced_ = !is_disconnecting_ && !connection_.is_peer_gone();
  if (receiver_.HasOpenExchanges() || (is_displaced_ && !receiver_.HasUnfinished()))
    return EndConnection();
  is_busy_ = is_disconnecting_ = true;
  sender_.Stop();
  connection_.StartCloseTimer();
  ReleaseClaim();
  FlushLater();
}

void MqttSession::EndConnection() {
  is_displaced_ ? connection_.Fail(ErrorOf(Eviction::kTakenOver)) : connection_.Close();
}

void MqttSession::ReleaseClaim() {
  if (will_key_.empty()) farewell_.sends_will = false;
  if (std::exchange(has_claimed_, false))
    store().Release(connection_.vhost(), connection_.id(), farewell_);
}

void MqttSession::CheckPermissions() {
  if (!subscriptions_.all().empty()) {
    access().Require(NeedsOfSubscriptions(), [this](const Refusal& refusal) {
      if (refusal) connection_.Fail(*refusal);
    });
  }
  if (will_key_.empty() || connection_.IsOver()) return;
  access().Require({.exchange = connection_.mqtt_config().exchange, .published_keys = {will_key_}},
                   [this](const Refusal& refusal) {
                     if (!refusal || will_key_.empty()) return;
                     ReportError(*refusal);
                     RecordRefused(connection_, 1, "the user may no longer publish the will");
                     will_key_.clear();
                   });
}

// A takeover also ends consumers. The client should learn that reason, which may arrive later.
void MqttSession::OnCancelledByBroker(const std::string& /*tag*/, ConsumerEnd why) {
  if (why == ConsumerEnd::kRevoked)
    return connection_.Fail(
        Error{Reason::kNotAuthorized, "the user may no longer read the session's queue"});
  store().CatchUp(
      connection_.vhost(), WhenStored<uint64_t>([this, why](uint64_t) {
        connection_.Fail(why == ConsumerEnd::kTimedOut
                             ? Error{Reason::kUnspecified, "a message was not acknowledged in time"}
                             : Error{Reason::kAdministrative,
                                     "the session's queue was deleted or is unreachable, or its "
                                     "consumer was cancelled"});
      }));
}

void MqttSession::Release() {
  receiver_.Stop();
  sender_.Stop();
  relay_.reset();
  ClientChannel::Release();
  ReleaseClaim();
}

}  // namespace warren::broker::mqtt
