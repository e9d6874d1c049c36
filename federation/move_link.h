// MoveLink: moves the messages of one queue during a migration, and leaves them as they are.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/callback.h"
#include "federation/destination_room.h"
#include "federation/handover.h"
#include "federation/link_data.h"
#include "federation/move_stop.h"
#include "federation/queue_hold.h"
#include "federation/remote_queue.h"
#include "links/command_channel.h"
#include "links/forwarder.h"
#include "links/link_logic.h"
#include "links/transfer.h"

namespace warren::federation {

// Unlike a QueueLink, it adds no headers, and works in both directions:
//
//   Move::kIn    The connection to this cluster names the queue (broker::kMoveToProperty), so each
//                message is published with its own exchange and routing key.
//   Move::kOut   RabbitMQ stores the exchange that a message is published to. So the message keeps
//                only its key, and goes through a fanout exchange with no other binding.
//
// Unless it drains, the link takes messages only while consumers of the destination wait for them.
// Other consumers of the source are served first. With a single active consumer, the link instead
// takes one place in the source's line for all consumers of the destination.
class MoveLink final : public links::LinkLogic {
 public:
  explicit MoveLink(std::shared_ptr<const QueueLinkData> data)
      : data_(std::move(data)),
        return_exchange_(ReturnExchangeOf(data_->object)),
        destination_config_(data_->queue->config) {}

  void Begin(links::LinkRun* run) override;
  links::Transfer* transfer() override { return transfer_.get(); }
  void OnWake() override;
  void OnData(std::shared_ptr<const links::LinkData> data) override;
  void BeforeStop(base::Callback<void()> done) override;
  bool OnSuccessor(links::Successor successor) override;
  std::string Problem() const override;
  boost::json::object Describe() const override;

 private:
  const Upstream& upstream() const { return data_->upstream; }
  bool is_inbound() const { return upstream().move == cluster::Move::kIn; }
  const std::string& source_queue() const {
    return is_inbound() ? upstream().object : data_->object;
  }
  void DeclareRemoteQueue();
  void OpenSource();
  void StartTransfer(std::shared_ptr<amqp::client::Channel> channel);
  std::unique_ptr<links::MessageSink> MakeSink(links::MessageSink::Events events);
  void MeasureRoom();
  bool MeasureBacklog();
  bool WaitsForRoom() const;
  void FollowLimits();
  void MeasureTraffic();
  bool ShouldSubscribe();
  bool MustTakeRest() const { return hold_ && hold_->can_delete(); }
  links::CommandChannel& source_commands() { return is_inbound() ? *remote_ : *local_; }
  void PreventExpiry();
  bool LookForDemand();
  bool LookForLocalConsumers();
  void NoteConsumers(const absl::StatusOr<amqp::client::Reply>& destination);
  void Prepare(const amqp::client::DeliveryView& delivery, amqp::client::Message* message);

  std::shared_ptr<const QueueLinkData> data_;
  const std::string return_exchange_;
  links::LinkRun* run_ = nullptr;
  std::optional<links::CommandChannel> remote_;
  std::optional<RemoteQueue> remote_queue_;
  std::shared_ptr<MoveTally> tally_;
  std::optional<Handover> handover_;
  bool has_seen_empty_source_ = false;              // While an old run goes on.
  std::optional<base::MonotonicTime> followed_at_;  // When an old run last had the lock.
  std::optional<QueueHold> hold_;
  bool holds_by_consuming_ = false;
  std::unique_ptr<links::Transfer> transfer_;
  bool is_reported_ = false;  // As running.

  queue::QueueConfig destination_config_;  // For RabbitMQ, as of the last `migrate back`.
  DestinationRoom room_;
  uint64_t backlog_ = 0;  // The ready messages of the source.
  std::optional<base::MonotonicTime> backlog_measured_at_;
  uint64_t accepted_after_backlog_ = 0;  // The value of room_.accepted() when these have moved.
  std::optional<links::CommandChannel> room_commands_;

  // See PreventExpiry().
  std::optional<links::CommandChannel> local_;
  base::MonotonicTime next_renewal_;
  bool is_source_unused_ = false;
  bool has_local_consumers_ = false;

  std::unique_ptr<QueueDemand> local_demand_;
  bool has_remote_demand_ = false;
  bool needs_place_ = false;  // In the line of a single active consumer.
  base::MonotonicTime next_remote_look_;
  bool is_pulling_ = false;
  bool leaves_backlog_ = false;
  bool has_moved_ = false;  // Since the last OnWake().
  base::MonotonicTime busy_until_;
  std::string properties_;  // Of the message that is being forwarded, if they were changed.

  // See MeasureTraffic().
  struct Traffic {  // The totals at the beginning of an interval.
    base::MonotonicTime at{};
    uint64_t messages = 0;
    uint64_t bytes = 0;
  } traffic_;
  bool has_brief_message_ = false;  // One with a short expiration, since the last OnWake().
  base::MonotonicTime needs_successor_until_;

  bool is_destination_lost_ = false;
  std::optional<MoveStop> stop_;
};

}  // namespace warren::federation
