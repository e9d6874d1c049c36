// MqttSession: SUBSCRIBE and UNSUBSCRIBE.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/messages/mqtt_topic.h"
#include "cluster/access/fingerprint.h"
#include "protocols/mqtt/session.h"

namespace warren::broker::mqtt {
namespace {

constexpr uint64_t kSubscriptionBytes = 640;  // For the vhost's quota, beside its texts.

std::string TagOf(const std::string& queue) {
  if (queue.ends_with("qos1")) return "mqtt";
  return queue.ends_with("qos0") ? "mqtt-qos0"
                                 : absl::StrCat("mqtt-", absl::Hex(cluster::Fingerprint(queue)));
}

uint64_t MemoryOf(size_t subscriptions, size_t name_bytes) {
  return kSubscriptionBytes * subscriptions + 3 * name_bytes;
}

uint64_t MemoryOf(const Subscription& subscription) {
  return MemoryOf(1, subscription.name.size());
}

uint8_t CodeOf(Reason reason) { return static_cast<uint8_t>(reason); }

}  // namespace

void MqttSession::BeginRequest(const base::Bytes& body, const FilterList& filters) {
  constexpr size_t kFreeBytes = 4096;  // A client can unsubscribe while its vhost is full.
  const uint64_t bytes = body.size() > kFreeBytes ? body.size() : 0;
  if (const Refusal refusal =
          bytes > 0 ? connection_.AdmitMemory(bytes, amqp::ReplyCode::kPreconditionFailed)
                    : std::nullopt)
    return connection_.Fail(Error{Reason::kQuotaExceeded, refusal->text});
  request_ = std::make_unique<Request>(Request{
      .body = body, .filters = filters, .memory = ChargeMemory(connection_.quota(), bytes)});
  is_busy_ = true;
  NextFilter();
}

void MqttSession::NextFilter() {
  const std::optional<FilterList::Entry> entry = request_->filters.Next();
  if (entry) return request_->filters.has_options ? Subscribe(*entry) : Unsubscribe(entry->filter);
  if (request_->retained.empty()) return AnswerRequest();
  // The bindings exist, so the client gets the messages after this version from its queues.
  store().CatchUp(connection_.vhost(), WhenStored<uint64_t>([this](uint64_t version) {
                    std::vector<Sender::RetainedRequest> retained = std::move(request_->retained);
                    AnswerRequest();
                    for (Sender::RetainedRequest& each : retained) {
                      each.scan.version = version;
                      sender_.SendRetained(std::move(each));
                    }
                  }));
}

void MqttSession::EndFilter(uint8_t code) {
  const bool is_v5 = connection_.terms().version == Version::k5;
  if (is_v5 || request_->filters.has_options)
    request_->codes +=
        static_cast<char>(is_v5 ? code : std::min(code, CodeOf(Reason::kUnspecified)));
  connection_.platform().post(Guard([this] { NextFilter(); }));
}

void MqttSession::AnswerRequest() {
  const std::unique_ptr<Request> request = std::move(request_);
  PacketWriter packet(request->filters.has_options ? Type::kSuback : Type::kUnsuback);
  packet.Short(request->filters.id).WithProperties(connection_.terms().version);
  connection_.Send(packet, base::Bytes::Copy(request->codes));
  sender_.Hold(false);
  Finish();
}

void MqttSession::RefuseFilter(const amqp::ReplyError& error) {
  const bool is_v5 = connection_.terms().version == Version::k5;
  const Reason reason =
      error.code == amqp::ReplyCode::kPreconditionFailed ? Reason::kQuotaExceeded : ReasonOf(error);
  // An UNSUBACK of version 3 cannot refuse, and a change with an unknown outcome is not refused.
  if (error.is_outcome_unknown || (!is_v5 && !request_->filters.has_options))
    return connection_.Fail(error);
  if (reason != Reason::kNotAuthorized || !connection_.mqtt_config().disconnects_unauthorized) {
    ReportError(error);
    return EndFilter(CodeOf(reason));
  }
  do {
    request_->codes += static_cast<char>(is_v5 ? reason : Reason::kUnspecified);
  } while (request_->filters.Next());
  AnswerRequest();
  connection_.Fail(error);
}

// ---- SUBSCRIBE

void MqttSession::Subscribe(const FilterList::Entry& entry) {
  std::optional<Subscription> added =
      Subscription::Of(entry.filter, entry.options, connection_.client_id());
  if (!added && connection_.terms().version != Version::k5 && !IsValidFilter(entry.filter))
    return connection_.Fail(
        Error{Reason::kMalformed, "a filter is empty, or has a misplaced wildcard"});
  if (!added) {
    ReportError(amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                             "a filter is invalid, or has wildcards and more than 255 bytes"));
    return EndFilter(CodeOf(Reason::kInvalidFilter));
  }
  if (!subscriptions_.HasRoomFor(*added)) {
    return RefuseFilter(
        amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                     absl::StrCat("a session may have ", Subscriptions::kWithWildcardsMax,
                                  " filters with wildcards, and ", Subscriptions::kBytesMax,
                                  " bytes of filters")));
  }
  if (Refusal refusal =
          connection_.AdmitMemory(MemoryOf(*added), amqp::ReplyCode::kPreconditionFailed))
    return RefuseFilter(*refusal);
  using Retained = SubscriptionOptions::Retained;
  const SubscriptionOptions options = added->options;
  const bool wants_retained =
      !added->is_shared() && options.retained != Retained::kNever &&
      (options.retained == Retained::kAlways || subscriptions_.Find(added->name) == nullptr);
  sender_.Hold(true);  // Some clients drop messages that precede SUBACK.
  Add(*std::move(added),
      [this, filter = entry.filter, options, wants_retained](const Refusal& refusal) {
        if (refusal) return RefuseFilter(*refusal);
        if (wants_retained) AskForRetained(filter, options);
        EndFilter(options.qos);
      });
}

// A subscription has at most one such request, so its own charge covers the memory.
void MqttSession::AskForRetained(std::string_view filter, SubscriptionOptions options) {
  sender_.CancelRetained(filter);
  std::vector<Sender::RetainedRequest>& retained = request_->retained;
  const auto [place, is_new] = request_->places.try_emplace(filter, retained.size());
  if (is_new) retained.push_back({.scan = {.filter = std::string(filter)}});
  retained[place->second].options = options;
}

QueueAccess::Needs MqttSession::NeedsOf(const Subscription& subscription) const {
  return {.exchange = connection_.mqtt_config().exchange,
          .bound_keys = {KeyOf(subscription.filter())},
          .read_queues = {subscription.queue}};
}

// Once a session has a queue for QoS 0, no further filter goes to the relay.
void MqttSession::Add(Subscription added, Step done) {
  // CheckPermissions() does not see the filter until its binding exists.
  done = [this, needs = NeedsOf(added), then = std::move(done)](Refusal refusal) mutable {
    if (refusal) return then(std::move(refusal));
    access().Require(std::move(needs), [this, then = std::move(then)](Refusal revoked) mutable {
      revoked ? connection_.Fail(*revoked) : then(std::nullopt);
    });
  };
  if (is_stored() || added.is_shared() || added.options.qos > 0 ||
      subscriber().Find(TagOf(added.queue)) != nullptr)
    return AddWithQueue(std::move(added), std::move(done));
  QueueAccess::Needs needs = NeedsOf(added);
  needs.deleted_queues = {added.queue};
  access().Require(std::move(needs), [this, added = std::move(added),
                                      done = std::move(done)](Refusal refusal) mutable {
    refusal ? done(std::move(refusal)) : BindRelay(std::move(added), std::move(done));
  });
}

// A member of a shared subscription is stored first, so that the queue is not deleted as unused.
void MqttSession::AddWithQueue(Subscription added, Step done) {
  QueueAccess::Needs needs = NeedsOf(added);
  const auto subscription = std::make_shared<const Subscription>(std::move(added));
  const bool is_new_member = subscription->is_shared() && request_ != nullptr &&
                             subscriptions_.Find(subscription->name) == nullptr;
  // A membership protects the client id against users who lack this permission.
  if (is_new_member) needs.deleted_queues = {QueueOfSession(connection_.client_id(), 1)};
  Step finish = [this, subscription, is_new_member,
                 done = std::move(done)](Refusal refusal) mutable {
    if (!refusal) idle_shares_.erase(subscription->queue);
    if (!refusal || !is_new_member || idle_shares_.contains(subscription->queue))
      return done(std::move(refusal));
    LeaveShare(subscription->queue, [refusal = std::move(refusal), done = std::move(done)](
                                        const Refusal&) mutable { done(refusal); });
  };
  Step bind = [this, subscription, finish = std::move(finish)](Refusal refusal) mutable {
    refusal ? finish(std::move(refusal)) : Bind(*subscription, std::move(finish));
  };
  access().Require(std::move(needs),
                   [this, subscription, bind = std::move(bind)](Refusal refusal) mutable {
                     if (refusal) return bind(std::move(refusal));
                     if (!subscription->is_shared())
                       return ConsumeFrom(*subscription, std::move(bind));
                     SetPart(kSharedPart + subscription->queue, subscription->ToPart(),
                             [this, subscription, bind = std::move(bind)](const auto&) mutable {
                               ConsumeFrom(*subscription, std::move(bind));
                             });
                   });
}

void MqttSession::ConsumeFrom(const Subscription& subscription, Step done) {
  if (subscriber().Find(TagOf(subscription.queue)) != nullptr) return done(std::nullopt);
  if (is_stored() && !subscription.is_shared()) {
    done = [this, name = std::string{kQueuePart, subscription.queue.back()},
            then = std::move(done)](Refusal refusal) mutable {
      if (refusal) return then(std::move(refusal));
      SetPart(name, "", [then = std::move(then)](const auto&) mutable { then(std::nullopt); });
    };
  }
  // An imported queue has other arguments.
  const QueuePointer known = FindQueue(subscription.queue);
  if (known != nullptr && !subscription.is_shared()) return StartConsumer(known, std::move(done));
  const Config& config = connection_.mqtt_config();
  QueueDeclaration queue{.name = subscription.queue,
                         .durable = true,
                         .exclusive = !is_stored() && !subscription.is_shared()};
  const bool is_quorum = subscription.is_shared() ||
                         (is_stored() && config.durable_queue_type == cluster::QueueType::kQuorum);
  queue.arguments.Set("x-queue-type", is_quorum ? "quorum" : "classic");
  if (subscription.is_shared()) queue.arguments.Set(kShareArgument, true);
  if (queue.exclusive && subscription.options.qos == 0)
    queue.arguments.Set("x-max-length-bytes", static_cast<int64_t>(config.qos0_bytes_max));
  declarer().DeclareQueue(
      std::move(queue),
      Guard([this, done = std::move(done)](const DirectoryResult<QueueDeclared>& result) mutable {
        if (Refusal refusal = RefusalOf(result)) return done(std::move(refusal));
        StartConsumer(std::get<QueueDeclared>(result).queue, std::move(done));
      }));
}

// As a link, the consumer replaces that of an earlier connection at once, also on a dead node, and
// the messages of an unsteady client never reach a delivery limit.
void MqttSession::StartConsumer(const QueuePointer& queue, Step done) {
  Consumer::Options options;
  options.tag = TagOf(queue->name);
  options.no_ack = queue->name.ends_with("qos0");
  options.prefetch = options.no_ack ? 0 : connection_.terms().window;
  if (!queue->owner) {
    const std::string_view member = IsQueueOfShare(*queue) ? connection_.client_id() : "";
    options.link = queue::LinkClaim{
        .id = queue::LinkId(cluster::Fingerprint("", absl::StrCat("mqtt/", std::string(member)))),
        .connection = queue::ConnectionNumber(connection_.id())};
  }
  Consume(queue->name, std::move(options),
          Guard([done = std::move(done)](const DirectoryResult<Changed>& result) mutable {
            done(RefusalOf(result));
          }));
}

void MqttSession::Bind(Subscription added, Step done) {
  const cluster::Binding binding = added.ToBinding(connection_.mqtt_config().exchange);
  std::string key = KeyOf(added.filter());
  added.bindings = {binding};
  declarer().BindFor(std::move(key), binding,
                     Guard([this, added = std::move(added), done = std::move(done)](
                               const DirectoryResult<Changed>& result) mutable {
                       if (Refusal refusal = RefusalOf(result)) return done(std::move(refusal));
                       Replace(std::move(added), std::move(done));
                     }));
}

// The subscriber needs the same permissions as with a queue.
void MqttSession::BindRelay(Subscription added, Step done) {
  const Config& config = connection_.mqtt_config();
  cluster::Binding binding = added.ToBinding(config.exchange);
  std::string key = KeyOf(added.filter());
  auto bind = [this, &config, added = std::move(added),
               done = std::move(done)](const DirectoryResult<Changed>& result) mutable {
    if (Refusal refusal = RefusalOf(result)) return done(std::move(refusal));
    if (relay_ == nullptr) {
      relay_ = std::make_unique<RelayReader>(
          connection_.platform().relays, &connection_, connection_.client_id(),
          RelayReader::Settings{config.exchange, config.qos0_bytes_max},
          static_cast<RelayReader::Listener*>(this));
      SetPart(kRelayPart, "", nullptr);
    }
    const std::string binding_key = added.binding_key;
    if (!relay_->Admits(binding_key)) return AddWithQueue(std::move(added), std::move(done));
    added.queue = std::string();
    relay_->Bind(binding_key,
                 [this, added = std::move(added), done = std::move(done)](Refusal refusal) mutable {
                   refusal ? done(std::move(refusal)) : Replace(std::move(added), std::move(done));
                 });
  };
  declarer().AdmitBinding(std::move(key), std::move(binding), Guard(std::move(bind)));
}

// The new binding precedes the removal of the old one, so that no message is missed.
void MqttSession::Replace(Subscription added, Step done) {
  const Subscription* const found = subscriptions_.Find(added.name);
  std::optional<Subscription> old = found == nullptr ? std::nullopt : std::optional(*found);
  if (!old) memory_.Set(memory_.bytes() + MemoryOf(added));
  if (old && !added.is_relayed()) {
    std::erase_if(old->bindings, [&binding = added.bindings.front()](const cluster::Binding& each) {
      return each.destination == binding.destination &&
             each.arguments.Sorted() == binding.arguments.Sorted();
    });
    if (old->is_relayed()) sender_.KeepRelayed();
  }
  subscriptions_.Put(std::move(added));
  old ? Remove(*old, std::move(done)) : done(std::nullopt);
}

void MqttSession::Remove(const Subscription& subscription, Step done) {
  if (subscription.is_relayed()) return relay_->Unbind(subscription.binding_key, std::move(done));
  RemoveBindings(KeyOf(subscription.filter()), subscription.bindings, std::move(done));
}

void MqttSession::RemoveBindings(std::string key, std::vector<cluster::Binding> bindings,
                                 Step done) {
  if (bindings.empty()) return done(std::nullopt);
  cluster::Binding last = std::move(bindings.back());
  bindings.pop_back();
  declarer().UnbindFor(key, std::move(last),
                       Guard([this, key, bindings = std::move(bindings), done = std::move(done)](
                                 const DirectoryResult<Changed>& result) mutable {
                         if (Refusal refusal = RefusalOf(result)) return done(std::move(refusal));
                         RemoveBindings(std::move(key), std::move(bindings), std::move(done));
                       }));
}

void MqttSession::ChargeSubscriptions() {
  memory_.Set(MemoryOf(subscriptions_.all().size(), subscriptions_.name_bytes()));
}

// ---- UNSUBSCRIBE

void MqttSession::Unsubscribe(std::string_view name) {
  const Subscription* const found = subscriptions_.Find(name);
  if (found == nullptr && name.starts_with("$share/") && idle_shares_.erase(QueueOfShare(name)) > 0)
    return LeaveShare(QueueOfShare(name),
                      [this](const Refusal&) { EndFilter(CodeOf(Reason::kSuccess)); });
  if (found == nullptr) return EndFilter(CodeOf(Reason::kNoSubscription));
  Step finish = [this, name, bytes = MemoryOf(*found)](const Refusal& refusal) {
    if (refusal) return RefuseFilter(*refusal);
    subscriptions_.Erase(name);
    sender_.CancelRetained(name);
    memory_.Set(memory_.bytes() - bytes);
    EndFilter(CodeOf(Reason::kSuccess));
  };
  found->is_shared() ? LeaveShare(found->queue, std::move(finish))
                     : Remove(*found, std::move(finish));
}

void MqttSession::LeaveShare(const std::string& queue, Step done) {
  Cancel(TagOf(queue),
         Guard([this, part = kSharedPart + queue, done = std::move(done)](const auto&) mutable {
           SetPart(part, std::nullopt,
                   [done = std::move(done)](const auto&) mutable { done(std::nullopt); });
         }));
}

}  // namespace warren::broker::mqtt
