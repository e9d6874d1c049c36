#include "federation/queue_link.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"

namespace warren::federation {
namespace {

using amqp::client::QueueSpec;

constexpr int64_t kPriority = -1;                                    // Of the link's consumer.
constexpr absl::Duration kDemandInterval = absl::Milliseconds(500);  // While paused.
constexpr absl::Duration kPullingDemandInterval = absl::Milliseconds(100);  // While pulling.
// While pulling, the link also checks the demand after this number of messages.
constexpr uint32_t kMessagesPerCheck = 100;

}  // namespace

void QueueLink::Begin(links::LinkRun* run) {
  run_ = run;
  if (!run->Supports(links::End::kSource, "consumer_priorities")) {
    return run->Fail(
        absl::FailedPreconditionError("the upstream server does not support consumer priorities"));
  }
  origin_ = OriginOf(*run, *data_);
  channels_.emplace(run, upstream());
  channels_->Open([this] { DeclareUpstreamQueue(); });
}

void QueueLink::DeclareUpstreamQueue() {
  channels_->ProbeQueue(upstream().object, [this](bool exists) {
    if (exists) return SetUp();
    const cluster::Queue& queue = *data_->queue;
    QueueSpec spec(upstream().object);
    spec.durable = queue.durable;
    spec.auto_delete = queue.auto_delete;
    spec.arguments = queue.arguments.Unpack();
    channels_->commands().DeclareQueue(
        spec, channels_->OrFail(absl::StrCat("cannot declare the upstream queue '", spec.name, "'"),
                                [this] { SetUp(); }));
  });
}

void QueueLink::SetUp() {
  links::Transfer::Options options;
  options.source.consumer.queue = upstream().object;
  options.source.consumer.consumer_tag = upstream().consumer_tag;
  options.source.consumer.arguments = {{"x-priority", kPriority}};
  options.source.uses_get = data_->queue->auto_delete;
  options.source.must_not_cancel = data_->queue->config.single_active_consumer &&
                                   data_->queue->type != cluster::QueueType::kQuorum &&
                                   links::IsSourceRabbitMq3(*run_);
  options.is_wanted = false;
  transfer_ = channels_->MakeTransfer(
      std::move(options),
      [this](const amqp::client::DeliveryView& delivery, amqp::client::Message* message) {
        return Prepare(delivery, message);
      });
  transfer_->Start();
  demand_ = data_->observe_demand(*data_->queue);
  run_->SetRunning();
  OnWake();
}

// The queue's replicas have moved: the old ones can no longer tell whether there is demand.
void QueueLink::OnData(std::shared_ptr<const links::LinkData> data) {
  data_ = std::static_pointer_cast<const QueueLinkData>(std::move(data));
  if (demand_ != nullptr) demand_ = data_->observe_demand(*data_->queue);
}

// Acts on the latest answer of the queue, and requests the next one.
void QueueLink::OnWake() {
  forwarded_since_check_ = 0;
  is_pulling_ = demand_->latest();
  demand_->Refresh();
  transfer_->SetWanted(is_pulling_);
  run_->WakeAt(run_->Now() + (is_pulling_ ? kPullingDemandInterval : kDemandInterval));
}

bool QueueLink::Prepare(const amqp::client::DeliveryView& delivery,
                        amqp::client::Message* message) {
  if (++forwarded_since_check_ == kMessagesPerCheck) run_->WakeAt(run_->Now());
  amqp::Properties properties = amqp::Properties::DecodeValid(delivery.properties);
  properties.headers =
      AfterQueueLink(properties.headers.value_or(amqp::Table()), origin_, delivery.redelivered,
                     delivery.exchange, delivery.routing_key);
  if (!upstream().trusts_user_id) properties.user_id.reset();
  properties_ = properties.Encode();
  message->exchange = "";
  message->routing_key = data_->object;
  message->mandatory = true;  // The message stays upstream if the queue here was deleted.
  message->properties = properties_;
  return true;
}

boost::json::object QueueLink::Describe() const { return {{"is_pulling", is_pulling_}}; }

}  // namespace warren::federation
