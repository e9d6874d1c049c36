#include "federation/move_link.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/text/text.h"
#include "broker/ports/link_extensions.h"
#include "cluster/parameters/migration.h"
#include "links/supervisor/link_runner.h"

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
constexpr absl::Duration kBacklogAgeMax = absl::Seconds(1);
// A message is acknowledged only when the destination has it on disk, so the rate is at most the
// prefetch count for each such write. links::MemoryLimits bounds the bytes. On demand, so many
// messages would be taken from the other consumers of the source.
constexpr uint16_t kDrainPrefetch = 16'000;
// A queue needs no overlap of its links if it can do without them for so long.
constexpr int kHandoverSecondsMax = 60;
// The hold of an old run ends within this time after its lock.
constexpr absl::Duration kOldHoldMax = absl::Seconds(10);

bool CanDrop(const queue::QueueConfig& config) {
  return config.max_length || config.max_length_bytes || config.message_ttl;
}

// Such a queue could drop messages between two polls. With a single active consumer, the hold
// would be the active one.
bool NeedsConsumer(const queue::QueueConfig& config) {
  return CanDrop(config) && !config.single_active_consumer;
}

bool ExpiresSoon(std::string_view encoded_properties) {
  const auto properties = amqp::PropertiesView::Parse(encoded_properties);
  uint64_t ms = 0;
  return properties.ok() && properties->expiration() &&
         absl::SimpleAtoi(base::Text(*properties->expiration()), &ms) &&
         ms < kHandoverSecondsMax * 1000;
}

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
  handover_.emplace(run, is_inbound() ? links::End::kSource : links::End::kDestination);
  room_commands_.emplace(run, links::End::kDestination);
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
                  remote_queue_->has_declared() ? When::kAlways : When::kConsumed, [this] {
                    return transfer_->source().is_consuming() || transfer_->source().is_changing();
                  });
  }
  if (is_inbound()) local_demand_ = data_->observe_demand(queue);
  links::Transfer::Options options;
  options.source.consumer.queue = source_queue();
  options.source.consumer.consumer_tag = upstream().consumer_tag;
  const int64_t priority = handover_->Priority();
  // A consumer with a higher priority would take the active place from the link.
  if (!queue.config.single_active_consumer || holds_by_consuming_)
    options.source.consumer.arguments = {{"x-priority", priority}};
  if (run_->Supports(links::End::kSource, broker::kLinksCapability)) {
    // That consumer is replaced, and must not take turns with its replacement.
    if (!queue.config.single_active_consumer) options.source.sharing_priority = priority - 1;
  } else if (queue.config.single_active_consumer) {
    // RabbitMQ 4 then passes the active place on in order. After a cancel, a quorum queue would
    // deliver the messages that were on their way behind newer ones.
    options.source.sharing_priority = priority - int64_t{INT32_MIN};
    options.source.must_not_cancel = true;
  }
  options.source.uses_get = queue.auto_delete;
  options.source.is_quorum_queue = queue.type == cluster::QueueType::kQuorum;
  options.source.prefetch = upstream().prefetch;
  if (options.source.is_quorum_queue)
    options.source.delivery_limit = queue.config.delivery_limit.value_or(upstream().delivery_limit);
  options.rate_limit = upstream().rate_limit;
  options.is_wanted = false;
  options.on_accepted = [this] {
    tally_->Add();
    room_.OnAccepted();
    is_destination_lost_ = false;
    if (WaitsForRoom()) MeasureRoom();
    if (!std::exchange(has_moved_, true)) run_->WakeAt(run_->Now() + kBusyLookInterval);
  };
  transfer_ = std::make_unique<links::Transfer>(
      run_, std::move(options), std::move(channel),
      [this](links::MessageSink::Events events) { return MakeSink(std::move(events)); });
  transfer_->SetSharing(true);
  transfer_->Start();
  OnWake();
}

std::unique_ptr<links::MessageSink> MoveLink::MakeSink(links::MessageSink::Events events) {
  links::Forwarder::Options options;
  options.is_move = true;
  options.pace = [this](size_t unconfirmed) {
    using Pace = links::Forwarder::Pace;
    const Pace pace = room_.PaceFor(destination_config_, unconfirmed);
    if (pace == Pace::kWait || pace == Pace::kOneAtATime) return pace;
    // The limit that has refused a message may be gone before its next attempt.
    return room_.HasUnknownLimit(run_->Now()) ? Pace::kOneAtATime : Pace::kUntilRefused;
  };
  if (!is_inbound()) {
    // The forwarder would declare a missing queue without its bindings. The next run adds them.
    options.queue.emplace(upstream().object).passive = true;
    options.own_exchange = return_exchange_;
  }
  events.failed = [this, failed = std::move(events.failed)](const absl::Status& why) mutable {
    room_commands_->Reset();
    is_destination_lost_ = true;
    if (!is_inbound()) handover_->OnConnectionLost();
    !is_inbound() && absl::IsNotFound(why) ? run_->Fail(why) : failed(why);
  };
  events.opened = [this, opened = std::move(events.opened)]() mutable {
    is_destination_lost_ = false;
    opened();
  };
  options.on_nacked = [this] {
    if (!is_inbound()) room_.OnRefused(destination_config_, run_->Now());
  };
  options.prepare = [this](const amqp::client::DeliveryView& delivery,
                           amqp::client::Message* message) {
    Prepare(delivery, message);
    has_brief_message_ = has_brief_message_ || ExpiresSoon(delivery.properties);
    room_.OnPublished(delivery.body.size());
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
  if (std::exchange(has_moved_, false)) {
    busy_until_ = now + kIdleLookInterval;
    if (stop_) stop_->OnMoved();
  }
  tally_->Refresh(now);
  handover_->Tick();
  transfer_->SetSharing(!handover_->HasTurn());
  FollowLimits();
  if (stop_) {
    MeasureRoom();
    return stop_->OnWake();
  }
  MeasureTraffic();
  if (handover_->FollowsOldRun()) {
    followed_at_ = now;
    busy_until_ = now + kIdleLookInterval;
  }
  const absl::Duration since_old_run =
      followed_at_ ? now - *followed_at_ : absl::InfiniteDuration();
  if (hold_ && since_old_run < kIdleLookInterval && handover_->HasTurn()) hold_->LookSoon();
  if (hold_) hold_->Tick();
  if (!remote_->is_busy()) remote_queue_->Bind(data_, [] {});
  const bool is_recorded = tally_->is_recorded();
  const bool can_expire = is_inbound() && data_->queue->config.expires.has_value();
  if (can_expire) PreventExpiry();
  const bool would_expire = can_expire && !data_->queue->traits().declaring_renews_expiry &&
                            is_source_unused_ && has_local_consumers_;
  const bool must_take =
      upstream().drains || holds_by_consuming_ || would_expire || (hold_ && hold_->is_last());
  const bool is_wanted = is_recorded && (must_take || LookForDemand());
  const bool knows_backlog = is_wanted && (must_take || is_pulling_ || MeasureBacklog());
  // Even a paced backlog would overflow the destination when a consumer returns its messages.
  leaves_backlog_ = is_wanted && !must_take && !is_pulling_ &&
                    backlog_ > destination_config_.max_length.value_or(UINT64_MAX);
  is_pulling_ = knows_backlog && !leaves_backlog_;
  MeasureRoom();
  transfer_->SetPrefetch(upstream().drains ? std::max(kDrainPrefetch, upstream().prefetch)
                                           : upstream().prefetch);
  const bool replaces_hold = MustTakeRest() && since_old_run < kOldHoldMax;
  transfer_->SetQueueKept(((hold_ && hold_->is_last()) || replaces_hold) &&
                          NeedsConsumer(data_->queue->config));
  transfer_->SetWanted(ShouldSubscribe());
  // `migrate start` relies on this: the queue of a running link is safe.
  const bool is_ready = is_recorded && (!hold_ || hold_->IsSettled());
  if (is_ready && !std::exchange(is_reported_, true)) run_->SetRunning();
  run_->WakeAt(now + (now < busy_until_ ? kBusyLookInterval : kIdleLookInterval));
}

// A link that must empty its source lets the destination drop. `finish` compares the limits first.
void MoveLink::FollowLimits() {
  destination_config_ = data_->queue->config;
  const bool must_empty = upstream().drains || (stop_ && MustTakeRest());
  if (!is_inbound() && !must_empty) tally_->UseCopiedLimits(run_->Now(), &destination_config_);
  if (must_empty && destination_config_.overflow == queue::Overflow::kDropHead)
    destination_config_.max_length = destination_config_.max_length_bytes = std::nullopt;
}

// Returns false until the link knows whether the source has more than the destination would keep.
bool MoveLink::MeasureBacklog() {
  const queue::QueueConfig& config = destination_config_;
  if (config.overflow != queue::Overflow::kDropHead ||
      (!config.max_length && !config.max_length_bytes)) {
    backlog_ = 0;
    return true;
  }
  const bool is_known =
      backlog_measured_at_ && run_->Now() - *backlog_measured_at_ < kBacklogAgeMax;
  if (is_known || source_commands().is_busy()) return is_known;
  source_commands().FindQueue(source_queue(), [this](const auto& queue) {
    // The consumer reports a missing queue.
    if (!queue.ok() && !absl::IsNotFound(queue.status())) return;
    backlog_ = queue.ok() ? queue->messages : 0;
    accepted_after_backlog_ = room_.accepted() + backlog_;
    backlog_measured_at_ = run_->Now();
    run_->WakeAt(run_->Now());
  });
  return false;
}

bool MoveLink::WaitsForRoom() const {
  return room_.PaceFor(destination_config_, 0) == links::Forwarder::Pace::kWait;
}

// Other publishers can fill the queue while the link is idle.
void MoveLink::MeasureRoom() {
  const bool is_idle = !is_pulling_ && transfer_->source().IsIdle();
  if (is_idle || !DestinationRoom::NeedsLength(destination_config_)) return room_.ForgetLength();
  if (room_commands_->is_busy()) return;
  room_commands_->FindQueue(data_->object, [this, before = room_.accepted()](const auto& queue) {
    // The next publish reports a missing queue.
    if (!queue.ok() && !absl::IsNotFound(queue.status())) return;
    const bool has_waited = !room_.has_length() || WaitsForRoom();
    const uint64_t length = queue.ok() ? queue->messages : 0;
    const bool is_current = before == room_.accepted();
    room_.OnLength(length, before);
    if (length == 0 && is_current && !transfer_->AwaitsAnswers()) room_.OnEmpty();
    if (has_waited && (!WaitsForRoom() || !is_current)) run_->WakeAt(run_->Now());
  });
}

std::string MoveLink::Problem() const {
  if (hold_ && !hold_->Problem().empty()) return hold_->Problem();
  if (handover_ && handover_->FollowsOldRun())
    return "waits for the last messages of the previous link";
  if (leaves_backlog_) {
    return absl::StrCat("the backlog of '", data_->object,
                        "' stays, because it exceeds the max-length of ",
                        destination_config_.max_length.value_or(0),
                        is_inbound() ? " here: raise that limit"
                                     : " in RabbitMQ: repeat migrate back to copy the policies");
  }
  const bool waits =
      transfer_ != nullptr && !transfer_->source().IsIdle() && room_.has_length() && WaitsForRoom();
  return waits ? absl::StrCat("waits for room in the queue '", data_->object, "'") : "";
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

void MoveLink::BeforeStop(base::Callback<void()> done) {
  const bool could_drop = run_->Now() < needs_successor_until_;
  stop_.emplace(MoveStop::Link{.run = run_,
                               .data = &data_,
                               .source_queue = source_queue(),
                               .transfer = transfer_.get(),
                               .handover = &*handover_,
                               .hold = hold_ ? &*hold_ : nullptr,
                               .tally = tally_.get(),
                               .source_commands = &source_commands(),
                               .local_commands = &*local_,
                               .has_demand = [this] { return LookForDemand() && !leaves_backlog_; },
                               .has_lost_destination = [this] { return is_destination_lost_; }},
                std::move(done));
  stop_->Begin(could_drop);
}

bool MoveLink::OnSuccessor(links::Successor successor) {
  return stop_ && stop_->OnSuccessor(successor);
}

// Notes whether the source would drop messages while no node runs the link.
void MoveLink::MeasureTraffic() {
  const Traffic now{run_->Now(), room_.accepted(), room_.published_bytes()};
  if (traffic_.messages < accepted_after_backlog_) traffic_ = now;  // A backlog is no traffic.
  const queue::QueueConfig& config = data_->queue->config;
  const uint64_t messages = (now.messages - traffic_.messages) * kHandoverSecondsMax;
  const uint64_t bytes = (now.bytes - traffic_.bytes) * kHandoverSecondsMax;
  const bool overflows = config.overflow == queue::Overflow::kDropHead &&
                         (messages > config.max_length.value_or(UINT64_MAX) ||
                          bytes > config.max_length_bytes.value_or(UINT64_MAX));
  // A link that only waits in line must not let its successor take the active place.
  const bool is_active =
      config.single_active_consumer ? room_.accepted() > 0 && is_pulling_ : is_pulling_;
  const bool expires =
      std::exchange(has_brief_message_, false) ||
      (is_active && config.message_ttl.value_or(UINT64_MAX) < kHandoverSecondsMax * queue::kSecond);
  if ((overflows || expires) && !upstream().drains)
    needs_successor_until_ = now.at + absl::Seconds(kHandoverSecondsMax);
  if (now.at - traffic_.at >= absl::Seconds(1)) traffic_ = now;
}

// An old run must get no message after this run's first. It would if this run cancelled, filled its
// prefetch count with a backlog, or used basic.get.
bool MoveLink::ShouldSubscribe() {
  const links::SourceConsumer& source = transfer_->source();
  if (handover_->HasTurn()) return is_pulling_;
  // The first looks for demand have no answer yet.
  const bool lacks_demand = !is_pulling_ && handover_->TimeAsFollower() > absl::Seconds(1);
  if (handover_->FollowsOldRun() && is_reported_ &&
      (source.is_consuming() || source.Polls() || lacks_demand))
    handover_->Announce();
  if (source.is_consuming() || source.is_changing()) return true;
  if (holds_by_consuming_) return is_pulling_;
  if (!is_pulling_ || !handover_->FollowsOldRun() || source.Polls()) return false;
  if (data_->queue->config.single_active_consumer) return true;
  if (!source_commands().is_busy() && !has_seen_empty_source_) {
    source_commands().FindQueue(source_queue(), [this](const auto& queue) {
      has_seen_empty_source_ = queue.ok() && queue->messages == 0;
      has_seen_empty_source_ ? run_->WakeAt(run_->Now()) : handover_->Announce();
    });
  }
  return std::exchange(has_seen_empty_source_, false);
}

boost::json::object MoveLink::Describe() const {
  const std::string why = stop_ ? stop_->WhyLingering() : "";
  if (why.empty()) return {{"is_pulling", is_pulling_}};
  return {{"is_pulling", true}, {links::kWhyLingering, why}};
}

// Returns the latest answer of the destination, and requests the next one.
bool MoveLink::LookForDemand() {
  if (is_inbound() && data_->queue->config.single_active_consumer) return LookForLocalConsumers();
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
    if (data_->queue->config.single_active_consumer) NoteConsumers(queue);
    has_remote_demand_ =
        needs_place_ || (is_consumed && queue->messages == 0) || (must_keep && is_source_unused_);
    if (absl::IsNotFound(queue.status())) return run_->Fail(queue.status());  // See Begin().
    if (!queue.ok()) {
      next_remote_look_ = run_->Now() + kFailedLookInterval;
    } else if (!is_consumed && !CanDeleteItself(*data_->queue)) {
      next_remote_look_ = run_->Now() + kSharedLookInterval * tally_->CountLinks();
    }
  });
  return has_remote_demand_;
}

bool MoveLink::LookForLocalConsumers() {
  if (!local_->is_busy())
    local_->FindQueue(data_->object, [this](const auto& queue) { NoteConsumers(queue); });
  return needs_place_ && (!hold_ || hold_->is_unused());  // basic.get ignores the active consumer.
}

// The link keeps its place while the destination has messages, also while their consumer restarts.
// Otherwise a consumer of the source would overtake them.
void MoveLink::NoteConsumers(const absl::StatusOr<amqp::client::Reply>& destination) {
  if (!destination.ok()) return;
  // A consumer of the source may have come just before this one, and is then the active one.
  if (hold_ && !needs_place_ && destination->consumers > 0) hold_->ForgetUnused();
  needs_place_ = destination->consumers > 0 || (needs_place_ && destination->messages > 0);
}

void MoveLink::Prepare(const amqp::client::DeliveryView& delivery, amqp::client::Message* message) {
  message->exchange = delivery.exchange;
  message->routing_key = delivery.routing_key;
  message->mandatory = true;  // The message stays at the source if the queue was deleted.
  message->properties = delivery.properties;
  // The default exchange would also deliver the message to the queues in its header CC.
  const bool is_direct = delivery.exchange.empty() && delivery.routing_key == upstream().object &&
                         !delivery.properties.contains("CC");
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
