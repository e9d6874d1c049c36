#include "federation/move_link.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "amqp/properties.h"
#include "broker/ports/link_extensions.h"
#include "cluster/parameters/migration.h"

namespace warren::federation {
namespace {

// How often the link looks for demand: while messages move, otherwise, and after an error.
constexpr absl::Duration kBusyLookInterval = absl::Milliseconds(20);
constexpr absl::Duration kIdleLookInterval = absl::Milliseconds(500);
constexpr absl::Duration kFailedLookInterval = absl::Seconds(5);
// All links of a vhost together ask so often for queues that have no consumers in the other
// cluster.
constexpr absl::Duration kSharedLookInterval = absl::Milliseconds(4);
constexpr absl::Duration kRenewalInterval = absl::Seconds(1);
// A message is acknowledged only when the destination has it on disk, so the rate is at most the
// prefetch count for each such write. links::MemoryLimits bounds the bytes. On demand, so many
// messages would be taken from the other consumers of the source.
constexpr uint16_t kDrainPrefetch = 16'000;

}  // namespace

// ---- Set-up -------------------------------------------------------------------------------------

void MoveLink::Begin(links::LinkRun* run) {
  run_ = run;
  // The link reads or writes every queue, and decides which exchange a message seems to come from.
  // An imported upstream has no user, whoever wrote it. So it also needs the reserved name.
  if (!upstream().user.empty() || upstream().name != cluster::kMigrationParameter) {
    return run->Fail(absl::PermissionDeniedError(
        "only warrenctl migrate may move messages, and it has not set this upstream"));
  }
  remote_.emplace(run, is_inbound() ? links::End::kSource : links::End::kDestination);
  local_.emplace(run, is_inbound() ? links::End::kDestination : links::End::kSource);
  remote_queue_.emplace(run, &*remote_, data_);
  remote_queue_->Find([this](bool exists) {
    tally_ = data_->open_tally();
    exists ? OpenSource() : DeclareRemoteQueue();
  });
}

// Waits until the record is open, so that a failure of this node cannot hide the declaration.
void MoveLink::DeclareRemoteQueue() {
  tally_->Refresh(run_->Now());
  if (!tally_->is_recorded()) return run_->WakeAt(run_->Now() + kIdleLookInterval);
  remote_queue_->Declare(tally_.get(), [this] { OpenSource(); });
}

void MoveLink::OpenSource() {
  remote_queue_->Bind(data_, [this] {
    run_->OpenChannel(links::End::kSource, [this](const auto& channel) {
      if (run_->IsOver()) return;
      channel.ok() ? StartTransfer(*channel) : run_->Fail(channel.status());
    });
  });
}

void MoveLink::StartTransfer(std::shared_ptr<amqp::client::Channel> channel) {
  const cluster::Queue& queue = *data_->queue;
  // An idle consumer could become the active one. Only Warren is then read by a second consumer.
  holds_by_consuming_ = queue.auto_delete && queue.config.single_active_consumer &&
                        run_->Supports(links::End::kSource, broker::kLinksCapability);
  if (queue.auto_delete && !holds_by_consuming_) {
    using When = QueueHold::When;
    hold_.emplace(run_, source_queue(), upstream().consumer_tag,
                  remote_queue_->has_declared() ? When::kAlways : When::kConsumed);
  }
  if (is_inbound()) local_demand_ = data_->observe_demand(queue);
  links::Transfer::Options options;
  options.source.consumer.queue = source_queue();
  options.source.consumer.consumer_tag = upstream().consumer_tag;
  options.source.consumer.arguments = {{"x-priority", int64_t{-1}}};
  options.source.uses_get = queue.auto_delete;
  options.source.prefetch = upstream().prefetch;
  options.source.delivery_limit = upstream().delivery_limit;
  options.rate_limit = upstream().rate_limit;
  options.is_wanted = false;
  options.on_accepted = [this] {
    tally_->Add();
    if (!std::exchange(has_moved_, true)) run_->WakeAt(run_->Now() + kBusyLookInterval);
  };
  transfer_ = std::make_unique<links::Transfer>(
      run_, std::move(options), std::move(channel),
      [this](links::MessageSink::Events events) { return MakeSink(std::move(events)); });
  transfer_->Start();
  OnWake();
}

std::unique_ptr<links::MessageSink> MoveLink::MakeSink(links::MessageSink::Events events) {
  links::Forwarder::Options options;
  options.is_move = true;
  if (!is_inbound()) {
    // The forwarder would declare a missing queue without its bindings. The next run adds them.
    options.queue.emplace(upstream().object).passive = true;
    options.own_exchange = return_exchange_;
    events.failed = [this, failed = std::move(events.failed)](const absl::Status& why) mutable {
      absl::IsNotFound(why) ? run_->Fail(why) : failed(why);
    };
  }
  options.prepare = [this](const amqp::client::DeliveryView& delivery,
                           amqp::client::Message* message) {
    Prepare(delivery, message);
    return true;
  };
  return std::make_unique<links::Forwarder>(run_, std::move(options), std::move(events));
}

// ---- While it runs ------------------------------------------------------------------------------

void MoveLink::OnData(std::shared_ptr<const links::LinkData> data) {
  data_ = std::static_pointer_cast<const QueueLinkData>(std::move(data));
  if (local_demand_ != nullptr) local_demand_ = data_->observe_demand(*data_->queue);
}

void MoveLink::OnWake() {
  if (transfer_ == nullptr) return DeclareRemoteQueue();
  const base::MonotonicTime now = run_->Now();
  if (std::exchange(has_moved_, false)) busy_until_ = now + kIdleLookInterval;
  tally_->Refresh(now);
  if (is_stopping_) return TakeRest();
  if (hold_) hold_->Tick();
  if (!remote_->is_busy()) remote_queue_->Bind(data_, [] {});
  const bool is_recorded = tally_->is_recorded();
  const bool can_expire = is_inbound() && data_->queue->config.expires.has_value();
  if (can_expire) PreventExpiry();
  const bool would_expire = can_expire && !data_->queue->traits().declaring_renews_expiry &&
                            is_source_unused_ && has_local_consumers_;
  const bool must_take =
      upstream().drains || holds_by_consuming_ || would_expire || (hold_ && hold_->is_last());
  is_pulling_ = is_recorded && (must_take || LookForDemand());
  transfer_->SetPrefetch(upstream().drains ? std::max(kDrainPrefetch, upstream().prefetch)
                                           : upstream().prefetch);
  transfer_->SetWanted(is_pulling_);
  // `migrate start` relies on this: the queue of a running link is safe.
  const bool is_ready = is_recorded && (!hold_ || hold_->IsSettled());
  if (is_ready && !std::exchange(is_reported_, true)) run_->SetRunning();
  run_->WakeAt(now + (now < busy_until_ ? kBusyLookInterval : kIdleLookInterval));
}

// The source does not see the consumers that have moved. Declaring a classic queue renews it. Only
// a consumer keeps a quorum queue, so the link takes its messages even if nobody waits for them.
void MoveLink::PreventExpiry() {
  if (run_->Now() < next_renewal_ || remote_->is_busy() || local_->is_busy()) return;
  next_renewal_ = run_->Now() + kRenewalInterval;
  const uint32_t own = transfer_->source().is_consuming() ? 1 : 0;
  if (!is_inbound()) {  // This cluster keeps a backlog, but its publishers need an empty queue too.
    return local_->FindQueue(source_queue(), [this, own](const auto& queue) {
      is_source_unused_ = queue.ok() && queue->consumers <= own;
    });
  }
  remote_->FindQueue(source_queue(), [this, own](const absl::StatusOr<amqp::client::Reply>& queue) {
    if (!queue.ok()) return run_->Fail(queue.status());
    is_source_unused_ = queue->consumers <= own;
  });
  // A queue that nobody uses must still expire, first here, and then without its link there.
  if (is_source_unused_ && data_->queue->traits().declaring_renews_expiry) return;
  local_->FindQueue(data_->object, [this](const absl::StatusOr<amqp::client::Reply>& queue) {
    has_local_consumers_ = queue.ok() && queue->consumers > 0;
  });
}

// RabbitMQ deletes the queue with a hold that is its last consumer. So a link that is paused,
// reversed or handed to another node first moves the messages that are there now.
void MoveLink::BeforeStop(base::Callback<void()> done) {
  if (!hold_ || !hold_->can_delete()) return done();
  may_stop_ = std::move(done);
  if (std::exchange(is_stopping_, true)) return;
  if (!local_->is_busy()) {
    local_->FindQueue(data_->object, [this](const absl::StatusOr<amqp::client::Reply>& queue) {
      has_ended_here_ = absl::IsNotFound(queue.status());
    });
  }
  TakeRest();
}

void MoveLink::TakeRest() {
  const links::SourceConsumer& source = transfer_->source();
  const bool has_all = taken_at_end_ && source.taken() >= *taken_at_end_;
  transfer_->SetWanted(taken_at_end_ && !has_all);
  if (has_all && source.IsIdle() && !local_->is_busy()) {
    if (has_ended_here_) tally_->ForgetDeclaration();  // A temporary queue of an application.
    return std::exchange(may_stop_, nullptr)();
  }
  run_->WakeAt(run_->Now() + kBusyLookInterval);
  if (has_all || remote_->is_busy()) return;
  remote_->FindQueue(source_queue(), [this](const absl::StatusOr<amqp::client::Reply>& queue) {
    if (!queue.ok()) return run_->Fail(queue.status());
    if (queue->messages == 0 || queue->consumers > 1) {
      taken_at_end_ = 0;
    } else if (!taken_at_end_) {
      // The answers to basic.get that are on their way are in neither count.
      taken_at_end_ =
          transfer_->source().taken() + transfer_->source().options().prefetch + queue->messages;
    }
  });
}

// Returns the latest answer of the destination, and requests the next one.
bool MoveLink::LookForDemand() {
  if (is_inbound()) {
    const bool has_demand = local_demand_->latest();
    local_demand_->Refresh();
    return has_demand;
  }
  if (remote_->is_busy() || run_->Now() < next_remote_look_) return has_remote_demand_;
  remote_->FindQueue(upstream().object, [this](const absl::StatusOr<amqp::client::Reply>& queue) {
    const bool is_consumed = queue.ok() && queue->consumers > 0;
    const bool must_keep = is_consumed && data_->queue->config.expires.has_value();
    if (must_keep) PreventExpiry();
    has_remote_demand_ = (is_consumed && queue->messages == 0) || (must_keep && is_source_unused_);
    if (absl::IsNotFound(queue.status())) return run_->Fail(queue.status());  // See Begin().
    if (!queue.ok()) {
      next_remote_look_ = run_->Now() + kFailedLookInterval;
    } else if (!is_consumed && !CanDeleteItself(*data_->queue)) {
      next_remote_look_ = run_->Now() + kSharedLookInterval * tally_->CountLinks();
    }
  });
  return has_remote_demand_;
}

void MoveLink::Prepare(const amqp::client::DeliveryView& delivery, amqp::client::Message* message) {
  message->exchange = delivery.exchange;
  message->routing_key = delivery.routing_key;
  message->mandatory = true;  // The message stays at the source if the queue was deleted.
  message->properties = delivery.properties;
  // The default exchange would also deliver the message to the queues in its header CC.
  const bool is_direct = delivery.exchange.empty() && delivery.routing_key == upstream().object &&
                         delivery.properties.find("CC") == std::string_view::npos;
  if (!is_inbound() && !is_direct) message->exchange = return_exchange_;

  // These headers describe the delivery to the link, and are no part of the message.
  const bool has_counts = delivery.redelivered && data_->queue->traits().counts_deliveries;
  if (!has_counts && upstream().trusts_user_id) return;
  amqp::Properties properties = amqp::Properties::DecodeValid(delivery.properties);
  bool is_changed = false;
  if (has_counts && properties.headers) {
    is_changed = properties.headers->Erase("x-delivery-count");
    is_changed = properties.headers->Erase("x-acquired-count") || is_changed;
    if (is_changed && properties.headers->empty()) properties.headers.reset();
  }
  if (!upstream().trusts_user_id && properties.user_id &&
      *properties.user_id != run_->User(links::End::kDestination)) {
    properties.user_id.reset();
    is_changed = true;
  }
  if (is_changed) message->properties = properties_ = properties.Encode();
}

}  // namespace warren::federation
