#include "shovel/shovel_logic.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/error.h"
#include "base/text.h"
#include "broker/messages/message_position.h"
#include "cluster/definitions/table_json.h"
#include "shovel/publish_properties.h"

namespace warren::shovel {
namespace {

namespace client = amqp::client;
using cluster::DeleteAfter;
using links::End;

constexpr absl::Duration kTick = absl::Seconds(1);
constexpr absl::Duration kWatchInterval = absl::Seconds(5);
constexpr char kForwardHeader[] = "x-shovelled";
constexpr char kTimestampHeader[] = "x-shovelled-timestamp";

links::AckMode ToLinks(cluster::LinkAckMode mode) {
  switch (mode) {
    case cluster::LinkAckMode::kOnConfirm:
      return links::AckMode::kOnConfirm;
    case cluster::LinkAckMode::kOnPublish:
      return links::AckMode::kOnPublish;
    case cluster::LinkAckMode::kNoAck:
      return links::AckMode::kNoAck;
  }
  return links::AckMode::kOnConfirm;
}

// Values were checked when the parameter was set.
amqp::Table ToTable(const boost::json::object& object) {
  return cluster::TableFromJson(object).value_or(amqp::Table());
}

}  // namespace

ShovelLogic::ShovelLogic(std::shared_ptr<const ShovelData> data)
    : data_(std::move(data)),
      keys_(data_->keys),
      publish_properties_(PropertiesFromJson(keys_.publish_properties)) {}

template <typename Next>
auto ShovelLogic::Then(Next next) {
  return [this, next = std::move(next)](absl::StatusOr<Reply> reply) mutable {
    if (run_->IsOver()) return;
    if (!reply.ok()) return run_->Fail(reply.status());
    next(*std::move(reply));
  };
}

void ShovelLogic::OpenChannel(End end, absl::AnyInvocable<void(Channel)> next) {
  run_->OpenChannel(end, [this, next = std::move(next)](absl::StatusOr<Channel> channel) mutable {
    if (run_->IsOver()) return;
    if (!channel.ok()) return run_->Fail(channel.status());
    next(*std::move(channel));
  });
}

// ---- Set-up -------------------------------------------------------------------------------------

void ShovelLogic::Begin(links::LinkRun* run) {
  run_ = run;
  if (keys_.delete_after_seconds) {
    finish_at_ = run_->Now() + absl::Seconds(*keys_.delete_after_seconds);
  }
  if (keys_.destination.queue) {
    EnsureQueue(End::kDestination, [this](const Reply&) { PrepareSource(); });
  } else if (keys_.destination.exchange && !keys_.destination.exchange->empty()) {
    EnsureExchange([this] { PrepareSource(); });
  } else {
    PrepareSource();
  }
}

// A passive declaration of a missing queue closes its channel, so each declaration has a new
// channel.
void ShovelLogic::EnsureQueue(End end, absl::AnyInvocable<void(Reply)> next) {
  const cluster::ShovelEnd& keys = end == End::kSource ? keys_.source : keys_.destination;
  OpenChannel(end, [this, end, &keys, next = std::move(next)](const Channel& channel) mutable {
    client::QueueSpec queue(*keys.queue);
    queue.passive = true;
    channel->DeclareQueue(queue, [this, end, &keys, channel,
                                  next = std::move(next)](absl::StatusOr<Reply> reply) mutable {
      if (run_->IsOver()) return;
      if (absl::IsNotFound(reply.status()) && !keys.is_predeclared) {
        return DeclareQueue(end, std::move(next));
      }
      if (!reply.ok()) return run_->Fail(reply.status());
      channel->Close(nullptr);
      next(*std::move(reply));
    });
  });
}

void ShovelLogic::DeclareQueue(End end, absl::AnyInvocable<void(Reply)> next) {
  const cluster::ShovelEnd& keys = end == End::kSource ? keys_.source : keys_.destination;
  OpenChannel(end, [this, &keys, next = std::move(next)](const Channel& channel) mutable {
    client::QueueSpec queue(*keys.queue);
    queue.arguments = ToTable(keys.queue_arguments);
    channel->DeclareQueue(queue, Then([channel, next = std::move(next)](Reply reply) mutable {
                            channel->Close(nullptr);
                            next(std::move(reply));
                          }));
  });
}

void ShovelLogic::EnsureExchange(absl::AnyInvocable<void()> next) {
  OpenChannel(End::kDestination, [this, next = std::move(next)](const Channel& channel) mutable {
    client::ExchangeSpec exchange(*keys_.destination.exchange);
    exchange.passive = true;
    channel->DeclareExchange(exchange,
                             Then([channel, next = std::move(next)](const Reply&) mutable {
                               channel->Close(nullptr);
                               next();
                             }));
  });
}

void ShovelLogic::PrepareSource() {
  if (keys_.source.queue) {
    source_queue_ = *keys_.source.queue;
    return EnsureQueue(End::kSource, [this](const Reply& reply) { OpenChannels(reply.messages); });
  }
  OpenChannel(End::kSource, [this](const Channel& channel) {
    client::QueueSpec queue;
    queue.durable = false;
    queue.exclusive = true;
    channel->DeclareQueue(queue, Then([this, channel](const Reply& reply) {
                            source_queue_ = reply.name;
                            const client::BindingSpec binding(
                                *keys_.source.exchange, source_queue_,
                                keys_.source.exchange_key.value_or(""));
                            channel->Bind(binding, Then([this, channel](const Reply&) {
                                            channel->Close(nullptr);
                                            OpenChannels(0);
                                          }));
                          }));
  });
}

void ShovelLogic::OpenChannels(std::optional<uint64_t> backlog) {
  std::optional<uint64_t> messages_max;
  if (keys_.delete_after.kind == DeleteAfter::Kind::kQueueLength) messages_max = backlog;
  if (keys_.delete_after.kind == DeleteAfter::Kind::kMessages) {
    messages_max = keys_.delete_after.messages;
  }
  if (messages_max == 0) return run_->Finish();
  if (backlog) run_->SetBacklog(*backlog);
  OpenChannel(End::kSource, [this, messages_max](Channel source) {
    source_ = std::move(source);
    if (keys_.destination.protocol == cluster::kHttpProtocol) return Consume(messages_max);
    OpenChannel(End::kDestination, [this, messages_max](Channel destination) {
      destination_ = std::move(destination);
      if (keys_.ack_mode != cluster::LinkAckMode::kOnConfirm) return Consume(messages_max);
      destination_->SelectConfirms(
          Then([this, messages_max](const Reply&) { Consume(messages_max); }));
    });
  });
}

void ShovelLogic::MakeSink(std::optional<uint64_t> messages_max) {
  if (keys_.destination.protocol == cluster::kHttpProtocol) {
    auto http = std::make_unique<HttpForwarder>(run_, messages_max, source_);
    http_ = http.get();
    sink_.emplace(run_, OwnRate(), std::move(http));
    return;
  }
  auto forwarder = std::make_unique<links::Forwarder>(
      run_,
      links::Forwarder::Options{.ack_mode = ToLinks(keys_.ack_mode), .messages_max = messages_max},
      source_, destination_,
      [this](const client::DeliveryView& message, client::Message* outgoing) {
        return Prepare(message, outgoing);
      });
  sink_.emplace(run_, OwnRate(), std::move(forwarder));
}

void ShovelLogic::Consume(std::optional<uint64_t> messages_max) {
  const auto fail = [this](const absl::Status& why) { run_->Fail(why); };
  source_->OnClosed(fail);
  if (destination_ != nullptr) destination_->OnClosed(fail);
  source_->OnConsumerCancelled([this](std::string_view) {
    run_->Fail(absl::NotFoundError(
        "the source has cancelled the consumer: its queue was probably deleted"));
  });
  MakeSink(messages_max);
  const bool acknowledges = keys_.ack_mode != cluster::LinkAckMode::kNoAck;
  if (acknowledges) {
    source_->SetPrefetch(links::PrefetchFor(OwnRate(), keys_.prefetch),
                         client::PrefetchScope::kConsumer, Then([](const Reply&) {}));
  }
  client::ConsumeSpec consumer(
      source_queue_, acknowledges ? client::AckMode::kManual : client::AckMode::kAutomatic);
  consumer.consumer_tag = keys_.consumer_tag;
  consumer.arguments = ToTable(keys_.consumer_arguments);
  if (http_ == nullptr) {
    links::RequestPositions(*run_, &consumer);
  } else if (links::SupportsPositions(*run_, End::kSource)) {  // For the field Idempotency-Key.
    consumer.arguments.Set(broker::kPositionHeader, true);
  }
  source_->Consume(
      consumer, [this](const client::DeliveryView& message) { sink_->OnDelivery(message); },
      Then([this](const Reply&) {
        run_->SetRunning();
        OnWake();
      }));
}

// ---- While it runs ------------------------------------------------------------------------------

void ShovelLogic::OnWake() {
  if (finish_at_ && run_->Now() >= *finish_at_) return run_->Finish();
  sink_->Tick();
  if (run_->IsOver()) return;
  Watch(End::kSource);
  Watch(End::kDestination);
  run_->WakeAt(std::min(sink_->next_tick(), run_->Now() + kTick));
}

// This worker's share of the limit.
uint32_t ShovelLogic::OwnRate() const {
  return keys_.rate_limit == 0 ? 0 : std::max(keys_.rate_limit / keys_.workers, 1U);
}

// Fails the link if its queue or exchange was deleted. Otherwise a link without messages would
// still be reported as running.
void ShovelLogic::Watch(End end) {
  const std::string queue =
      end == End::kSource ? source_queue_ : keys_.destination.queue.value_or("");
  const std::string exchange = end == End::kSource ? "" : keys_.destination.exchange.value_or("");
  if (queue.empty() && exchange.empty()) return;
  Watcher& watcher = end == End::kSource ? source_watcher_ : destination_watcher_;
  if (watcher.is_waiting || run_->Now() < watcher.next) return;
  watcher.is_waiting = true;
  if (watcher.channel == nullptr || !watcher.channel->is_open()) {
    return OpenChannel(end, [this, end, &watcher](Channel channel) {
      watcher.channel = std::move(channel);
      watcher.is_waiting = false;
      Watch(end);
    });
  }
  auto answered = [this, end, &watcher](const absl::StatusOr<Reply>& reply) {
    watcher.is_waiting = false;
    if (run_->IsOver()) return;
    watcher.next = run_->Now() + kWatchInterval;
    if (reply.ok() && end == End::kSource) return run_->SetBacklog(reply->messages);
    if (absl::IsNotFound(reply.status())) run_->Fail(reply.status());
  };
  if (!queue.empty()) {
    client::QueueSpec spec(queue);
    spec.passive = true;
    watcher.channel->DeclareQueue(spec, std::move(answered));
  } else {
    client::ExchangeSpec spec(exchange);
    spec.passive = true;
    watcher.channel->DeclareExchange(spec, std::move(answered));
  }
}

boost::json::object ShovelLogic::Describe() const {
  boost::json::object fields;
  if (!sink_) return fields;
  if (const auto remaining = sink_->quota().to_take()) {
    fields["remaining"] = *remaining;
    fields["remaining_unacked"] = *sink_->quota().to_settle();
  }
  if (http_ != nullptr && !http_->last_refusal().empty()) {
    const std::string& refusal = http_->last_refusal();
    fields["reason"] = boost::json::string(refusal.data(), refusal.size());
  }
  fields["pending"] = sink_->in_flight();
  return fields;
}

// ---- Messages -----------------------------------------------------------------------------------

bool ShovelLogic::Prepare(const client::DeliveryView& message, client::Message* outgoing) {
  const cluster::ShovelEnd& to = keys_.destination;
  if (to.queue) {
    outgoing->routing_key = *to.queue;
    // If the queue was deleted, the destination returns the message instead of dropping it.
    outgoing->mandatory = true;
  } else {
    outgoing->exchange = to.exchange ? std::string_view(*to.exchange) : message.exchange;
    outgoing->routing_key =
        to.exchange_key ? std::string_view(*to.exchange_key) : message.routing_key;
  }
  outgoing->properties = PropertiesOf(message);
  return true;
}

std::string_view ShovelLogic::PropertiesOf(const client::DeliveryView& message) {
  const absl::StatusOr<amqp::PropertiesView> view =
      amqp::PropertiesView::Parse(client::PropertiesOrNone(message.properties));
  if (view.ok() && !ChangesProperties(*view)) return message.properties;
  amqp::Properties properties = amqp::Properties::DecodeValid(message.properties);
  // A broker refuses a message whose user-id is not the user of the connection.
  if (properties.user_id && *properties.user_id != run_->User(End::kDestination)) {
    if (!run_->User(End::kDestination).empty()) properties.user_id.reset();
  }
  Override(publish_properties_, &properties);
  if (keys_.adds_forward_headers) {
    if (!properties.headers) properties.headers.emplace();
    Prepend(kForwardHeader, ForwardHeader(), &*properties.headers);
  }
  if (keys_.adds_timestamp_header) {
    if (!properties.headers) properties.headers.emplace();
    properties.headers->Set(kTimestampHeader, absl::ToUnixSeconds(run_->WallNow()));
  }
  properties_ = properties.Encode();
  return properties_;
}

bool ShovelLogic::ChangesProperties(const amqp::PropertiesView& properties) const {
  if (keys_.adds_forward_headers || keys_.adds_timestamp_header) return true;
  if (!keys_.publish_properties.empty()) return true;
  const std::string& user = run_->User(End::kDestination);
  return !user.empty() && properties.Has(amqp::Property::kUserId) && properties.user_id() != user;
}

amqp::Table ShovelLogic::ForwardHeader() const {
  amqp::Table header;
  const auto set = [&header](const char* name, const std::optional<std::string>& value) {
    if (value) header.Set(name, *value);
  };
  set("shovelled-by", data_->cluster_name);
  set("shovel-type", data_->type);
  set("shovel-name", data_->name);
  set("shovel-vhost", data_->vhost);
  set("src-uri", run_->Uri(End::kSource));
  set("dest-uri", run_->Uri(End::kDestination));
  set("src-queue", keys_.source.queue);
  set("src-exchange", keys_.source.exchange);
  set("src-exchange-key", keys_.source.exchange_key);
  set("dest-queue", keys_.destination.queue);
  set("dest-exchange", keys_.destination.exchange);
  set("dest-exchange-key", keys_.destination.exchange_key);
  return header;
}

}  // namespace warren::shovel
