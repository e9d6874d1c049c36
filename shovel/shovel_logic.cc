#include "shovel/shovel_logic.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "amqp/uri.h"
#include "base/planted_bug.h"
#include "base/text/text.h"
#include "broker/ports/link_extensions.h"
#include "broker/routing/stable_hash.h"
#include "cluster/definitions/table_json.h"
#include "links/amqp10/translated_channel.h"
#include "links/forwarder.h"
#include "shovel/publish_properties.h"
#include "shovel/queue_length.h"

namespace warren::shovel {
namespace {

namespace client = amqp::client;
using cluster::DeleteAfter;
using links::End;

constexpr absl::Duration kTick = absl::Seconds(1);
constexpr size_t kNameBytesInQueue = 200;
constexpr char kForwardHeader[] = "x-shovelled";
constexpr char kTimestampHeader[] = "x-shovelled-timestamp";

// Values were checked when the parameter was set.
amqp::Table ToTable(const boost::json::object& object) {
  return cluster::TableFromJson(object).value_or(amqp::Table());
}

client::QueueSpec QueueOf(const cluster::ShovelEnd& end) {
  client::QueueSpec queue(*end.queue);
  queue.passive = end.is_predeclared;
  queue.arguments = ToTable(end.queue_arguments);
  return queue;
}

bool IsLoopback(std::string host) {
  absl::AsciiStrToLower(&host);
  return absl::StrContains(host, "localhost") || host.starts_with("127.") ||
         host.starts_with("::ffff:127.") || host == "::1";
}

}  // namespace

std::optional<std::string> FamilyOf(const ShovelData& shovel) {
  if (shovel.type != kStatic) return std::nullopt;
  const cluster::ShovelEnd& to = shovel.keys.destination;
  const boost::json::object& arguments = shovel.keys.consumer_arguments;
  std::string names =
      absl::StrCat(shovel.cluster_id, "\n", shovel.name, "\n", to.queue.value_or(""), "\n",
                   to.exchange.value_or(""), "\n", to.exchange_key.value_or(""), "\n",
                   boost::json::serialize(arguments));
  bool is_to_loopback = false;
  for (size_t i = 0; i < to.uris.size(); ++i) {
    const std::string& text = to.uris[i].Reveal();
    if (const auto uri = amqp::ParseUri(text); uri.ok()) {
      is_to_loopback |= IsLoopback(uri->host);
      absl::StrAppend(&names, "\n", uri->host, ":", uri->PortOrDefault(), "/",
                      uri->vhost.value_or(""));
    } else if (const auto web = amqp::ParseHttpUri(text); web.ok()) {
      is_to_loopback |= IsLoopback(web->server.host);
      absl::StrAppend(&names, "\n", web->server.host, ":", web->PortOrDefault(), web->target);
    }
  }
  // Each node may have a destination of its own, which then wants the old messages too.
  const boost::json::value* const offset = arguments.if_contains("x-stream-offset");
  if (is_to_loopback && offset != nullptr && *offset != "next" && *offset != "last")
    return std::nullopt;
  return absl::StrCat(absl::Hex(broker::StableHash(names), absl::kZeroPad16));
}

// The hash separates the shovels of different clusters, and gives a changed binding a new queue.
std::string OwnQueueName(const ShovelData& shovel) {
  const cluster::ShovelEnd& source = shovel.keys.source;
  if (!source.exchange || shovel.keys.ack_mode != cluster::LinkAckMode::kOnConfirm) return "";
  const uint64_t hash = broker::StableHash(absl::StrCat(shovel.cluster_id, "\n", shovel.vhost, "\n",
                                                        shovel.name, "\n", *source.exchange, "\n",
                                                        source.exchange_key.value_or("")));
  const bool fits = shovel.name.size() <= kNameBytesInQueue;
  return absl::StrCat("shovel: ", fits ? shovel.name + " " : "", absl::Hex(hash, absl::kZeroPad16));
}

ShovelLogic::ShovelLogic(std::shared_ptr<const ShovelData> data, Purpose purpose)
    : data_(std::move(data)),
      keys_(data_->keys),
      purpose_(purpose),
      source_queue_(keys_.source.queue.value_or(OwnQueueName(*data_))),
      publish_properties_(PropertiesFromJson(keys_.publish_properties)) {}

template <typename Next>
auto ShovelLogic::Then(Next next) {
  return [this, next = std::move(next)](const Answer& reply) mutable {
    reply.ok() ? next(*reply) : run_->Fail(reply.status());
  };
}

// ---- Set-up -------------------------------------------------------------------------------------

void ShovelLogic::Begin(links::LinkRun* run) {
  run_ = run;
  commands_.emplace(run, End::kSource);
  if (purpose_ != Purpose::kRun) return CleanUp();
  if (keys_.delete_after_seconds) {
    finish_at_ = run_->Now() + absl::Seconds(*keys_.delete_after_seconds);
  }
  if (keys_.source.queue) {
    return commands_->FindQueue(source_queue_, [this](const Answer& found) {
      auto start = Then([this](const Reply& queue) { SetLimitAndStart(queue); });
      if (!absl::IsNotFound(found.status())) return start(found);
      run_->memory().stream_position.ForgetOffsets();
      client::QueueSpec queue = QueueOf(keys_.source);
      if ((keys_.ReadsStream() || run_->memory().known_stream == source_queue_) &&
          !queue.arguments.Find("x-queue-type"))
        queue.arguments.Set("x-queue-type", "stream");
      commands_->DeclareQueue(std::move(queue), std::move(start));
    });
  }
  const bool is_planted = base::IsPlanted<links::LinkBug::kTemporaryQueue>(run->planted_bug());
  source_queue_.empty() || is_planted ? BindTemporaryQueue() : BindOwnQueue();
}

// A shovel that has used a temporary queue has nothing to clean up.
void ShovelLogic::CleanUp() {
  commands_->FindQueue(source_queue_, [this](const Answer& found) {
    if (absl::IsNotFound(found.status())) return run_->Finish();
    if (!found.ok()) return run_->Fail(found.status());
    if (purpose_ == Purpose::kRemove) {
      return commands_->DeleteQueue(source_queue_, Then([this](const Reply&) { run_->Finish(); }));
    }
    commands_->Unbind(Binding(), [this, queue = *found](const Answer& unbound) {
      const bool is_unbound = unbound.ok() || absl::IsNotFound(unbound.status());
      is_unbound ? StartTransfer(queue) : run_->Fail(unbound.status());
    });
  });
}

void ShovelLogic::BindOwnQueue() {
  client::QueueSpec queue(source_queue_);
  queue.arguments = ToTable(keys_.source.queue_arguments);
  if (!queue.arguments.Find("x-queue-type")) queue.arguments.Set("x-queue-type", "quorum");
  queue.arguments.Set("x-internal-purpose", "shovel");
  commands_->EnsureOwnQueue(std::move(queue), [this](const Answer& declared) {
    if (absl::IsPermissionDenied(declared.status())) {
      warning_ = absl::StrCat(
          "uses a temporary queue, which loses its messages when the shovel fails or moves: ",
          declared.status().message());
      run_->log().Warning("shovel.temporary_queue", {{"why", declared.status().ToString()}});
      return BindTemporaryQueue();
    }
    if (!declared.ok()) return run_->Fail(declared.status());
    commands_->Bind(Binding(),
                    Then([this, own = *declared](const Reply&) { SetLimitAndStart(own); }));
  });
}

void ShovelLogic::BindTemporaryQueue() {
  client::QueueSpec queue;
  queue.durable = false;
  queue.exclusive = true;
  commands_->DeclareQueue(std::move(queue), Then([this](const Reply& declared) {
                            source_queue_ = declared.name;
                            commands_->Bind(Binding(),
                                            Then([this](const Reply&) { SetLimitAndStart({}); }));
                          }));
}

client::BindingSpec ShovelLogic::Binding() const {
  return {*keys_.source.exchange, source_queue_, keys_.source.exchange_key.value_or("")};
}

client::ConsumeSpec ShovelLogic::Consumer() const {
  client::ConsumeSpec consumer(source_queue_);
  consumer.consumer_tag = keys_.consumer_tag;
  consumer.arguments = ToTable(keys_.consumer_arguments);
  if (const auto family = FamilyOf(*data_))
    consumer.arguments.Set(broker::kLinkFamilyArgument, *family);
  return consumer;
}

// Each attempt takes the queue's length anew. The source may have lost acknowledgements of an
// earlier attempt; those messages come again, and would take the place of the last ones.
void ShovelLogic::SetLimitAndStart(const Reply& queue) {
  const DeleteAfter& after = keys_.delete_after;
  if (after.kind == DeleteAfter::Kind::kMessages) {
    const uint64_t taken = run_->counters().settled + run_->memory().near_limit.dropped();
    messages_max_ = after.messages - std::min<uint64_t>(after.messages, taken);
  }
  if (after.kind != DeleteAfter::Kind::kQueueLength) return StartTransfer(queue);
  if (keys_.ReadsStream() && !run_->Supports(End::kSource, broker::kLinksCapability)) {
    return run_->Fail(absl::FailedPreconditionError(
        "src-delete-after cannot be queue-length, because the source does not count the latest "
        "messages of a stream; give a number instead"));
  }
  if (run_->Supports(End::kSource, broker::kLinksCapability)) {
    return ReclaimAndCount(run_, Consumer(), [this, queue](std::optional<uint64_t> length) {
      // At an older version of Warren, `length` can lack a message that is being delivered.
      if (length) messages_max_ = std::max<uint64_t>(*length, queue.messages);
      StartTransfer(queue);
    });
  }
  // The count lacks unacknowledged messages. A consumer may be this shovel on a node that failed.
  const uint64_t held = queue.consumers > 0 ? links::PrefetchFor(OwnRate(), keys_.prefetch) : 0;
  messages_max_ = queue.messages + held;
  StartTransfer(queue);
}

void ShovelLogic::StartTransfer(const Reply& queue) {
  run_->OpenChannel(End::kSource, [this, queue](const auto& channel) {
    if (run_->IsOver()) return;
    if (!channel.ok()) return run_->Fail(channel.status());
    transfer_ = std::make_unique<links::Transfer>(
        run_, TransferOptions(), *channel,
        [this](links::MessageSink::Events events) { return MakeSink(std::move(events)); });
    if (queue.messages != links::kUnknownMessages) run_->SetBacklog(queue.messages);
    WarnOfStream(/*has_offsets=*/false);
    run_->SetRunning();
    transfer_->Start();
    if (purpose_ == Purpose::kRun) OnWake();
  });
}

links::Transfer::Options ShovelLogic::TransferOptions() const {
  using WhenEmpty = links::Transfer::WhenEmpty;
  links::Transfer::Options options;
  options.source.consumer = Consumer();
  options.source.reads_by_offset = keys_.ReadsStream();
  options.source.prefetch = keys_.prefetch;
  options.source.delivery_limit = keys_.delivery_limit;
  options.source.has_siblings = keys_.workers > 1;
  // The other properties belong to the bare message, which would no longer be the publisher's.
  options.source.keeps_sections =
      std::ranges::all_of(keys_.publish_properties, [](const auto& each) {
        return each.key() == "delivery_mode" || each.key() == "priority" ||
               each.key() == "expiration";
      });
  options.ack_mode = keys_.ack_mode;
  options.rate_limit = OwnRate();
  options.refused_queue = keys_.refused_queue;
  options.rejects_refused = keys_.destination.protocol == cluster::kHttpProtocol;
  if (purpose_ == Purpose::kRetire) {
    options.when_empty = WhenEmpty::kDeleteQueue;
    return options;
  }
  options.source.exchange = keys_.source.exchange.value_or("");
  options.source.messages_max = messages_max_;
  if (keys_.delete_after.kind == DeleteAfter::Kind::kQueueLength) {
    options.when_empty = WhenEmpty::kFinish;
  }
  return options;
}

std::unique_ptr<links::MessageSink> ShovelLogic::MakeSink(links::MessageSink::Events events) {
  if (keys_.destination.protocol == cluster::kHttpProtocol) {
    auto http = std::make_unique<HttpForwarder>(run_, std::move(events));
    http_ = http.get();
    return http;
  }
  links::Forwarder::Options options;
  options.uses_confirms = keys_.ack_mode == cluster::LinkAckMode::kOnConfirm;
  if (keys_.destination.queue) options.queue = QueueOf(keys_.destination);
  options.exchange = keys_.destination.exchange.value_or("");
  options.prepare = [this](const client::DeliveryView& message, client::Message* outgoing) {
    return Prepare(message, outgoing);
  };
  return std::make_unique<links::Forwarder>(run_, std::move(options), std::move(events));
}

// ---- While it runs ------------------------------------------------------------------------------

void ShovelLogic::OnWake() {
  if (finish_at_ && run_->Now() >= *finish_at_) {
    // The end of the shovel would lose such messages.
    if (run_->memory().near_limit.last_copies() > 0)
      return run_->WakeAt(run_->Now() + absl::Seconds(1));
    return transfer_->Drain([this] { run_->Finish(); });
  }
  if (keys_.source.exchange && !commands_->is_busy() &&
      (HasLostBinding() || transfer_->IsRebindDue())) {
    commands_->Bind(Binding(), Then([](const Reply&) {}));
  }
  run_->WakeAt(run_->Now() + kTick);
}

bool ShovelLogic::HasLostBinding() {
  for (const client::BindingSpec& removed : transfer_->TakeRemovedBindings()) {
    if (removed.source != *keys_.source.exchange || removed.routing_key != Binding().routing_key)
      continue;
    run_->log().Warning("link.binding_removed", {{"exchange", removed.source}});
    return true;
  }
  return false;
}

// This worker's share of the limit.
uint32_t ShovelLogic::OwnRate() const {
  return keys_.rate_limit == 0 ? 0 : std::max(keys_.rate_limit / keys_.workers, 1U);
}

boost::json::object ShovelLogic::Describe() const {
  boost::json::object fields;
  if (transfer_ == nullptr) return fields;
  const auto put = [&fields](const char* name, const std::string& text) {
    if (!text.empty()) fields[name] = boost::json::string(text.data(), text.size());
  };
  const links::SourceConsumer& source = transfer_->source();
  if (const std::optional<uint64_t> messages = source.options().messages_max) {
    fields["remaining"] = *messages - source.taken();
    fields["remaining_unacked"] = *messages - source.settled();
  }
  if (http_ != nullptr) put("reason", http_->last_refusal());
  if (keys_.source.exchange) put("src_exchange_queue", source_queue_);
  put("warning", warning_);
  return fields;
}

// ---- Messages -----------------------------------------------------------------------------------

// A queue can have messages with an offset too, so the message alone proves no stream.
void ShovelLogic::WarnOfStream(bool has_offsets) {
  const links::SourceConsumer& source = transfer_->source();
  const bool reads_by_offset = source.options().reads_by_offset;
  if (!warning_.empty() || !(reads_by_offset || has_offsets)) return;
  if (keys_.workers > 1) {
    warning_ = "workers cannot share a stream: each one moves all its messages";
  } else if (source.KeepsStreamPositions() || reads_by_offset) {
    return;
  } else {
    warning_ =
        "if the source is a stream, add x-stream-offset to src-consumer-args; otherwise the shovel "
        "skips the messages that arrive during an interruption";
  }
  run_->log().Warning("shovel.stream_source", {{"queue", source_queue_}, {"why", warning_}});
}

bool ShovelLogic::Prepare(const client::DeliveryView& message, client::Message* outgoing) {
  if (!std::exchange(has_moved_, true))
    WarnOfStream(absl::StrContains(base::Text(message.properties), "x-stream-offset"));
  const cluster::ShovelEnd& to = keys_.destination;
  if (to.queue && !to.is_amqp10()) {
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
  if (keys_.adds_forward_headers || keys_.adds_timestamp_header)
    AddHeaders(properties.headers ? &*properties.headers : &properties.headers.emplace());
  properties_ = properties.Encode();
  return properties_;
}

// Headers that begin with x- are annotations in AMQP 1.0.
void ShovelLogic::AddHeaders(amqp::Table* headers) const {
  const bool is_amqp10 = keys_.destination.is_amqp10();
  if (keys_.adds_forward_headers && is_amqp10) {
    headers->Set("x-opt-shovelled-by", data_->cluster_name);
    headers->Set("x-opt-shovel-type", data_->type);
    headers->Set("x-opt-shovel-name", data_->name);
  } else if (keys_.adds_forward_headers) {
    Prepend(kForwardHeader, ForwardHeader(), headers);
  }
  if (!keys_.adds_timestamp_header) return;
  is_amqp10 ? headers->Set("x-opt-shovelled-timestamp", absl::ToUnixMillis(run_->WallNow()))
            : headers->Set(kTimestampHeader, absl::ToUnixSeconds(run_->WallNow()));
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
