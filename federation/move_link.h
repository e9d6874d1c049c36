// MoveLink: moves the messages of one queue during a migration, and leaves them as they are.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/callback.h"
#include "federation/link_data.h"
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
// Other consumers of the source are served first.
class MoveLink final : public links::LinkLogic {
 public:
  explicit MoveLink(std::shared_ptr<const QueueLinkData> data)
      : data_(std::move(data)), return_exchange_(ReturnExchangeOf(data_->object)) {}

  void Begin(links::LinkRun* run) override;
  links::Transfer* transfer() override { return transfer_.get(); }
  void OnWake() override;
  void OnData(std::shared_ptr<const links::LinkData> data) override;
  void BeforeStop(base::Callback<void()> done) override;
  std::string Problem() const override { return hold_ ? hold_->Problem() : ""; }
  boost::json::object Describe() const override { return {{"is_pulling", is_pulling_}}; }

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
  void TakeRest();
  void PreventExpiry();
  bool LookForDemand();
  void Prepare(const amqp::client::DeliveryView& delivery, amqp::client::Message* message);

  std::shared_ptr<const QueueLinkData> data_;
  const std::string return_exchange_;
  links::LinkRun* run_ = nullptr;
  std::optional<links::CommandChannel> remote_;
  std::optional<RemoteQueue> remote_queue_;
  std::shared_ptr<MoveTally> tally_;
  std::optional<QueueHold> hold_;
  bool holds_by_consuming_ = false;
  std::unique_ptr<links::Transfer> transfer_;
  bool is_reported_ = false;  // As running.

  // See PreventExpiry().
  std::optional<links::CommandChannel> local_;
  base::MonotonicTime next_renewal_;
  bool is_source_unused_ = false;
  bool has_local_consumers_ = false;

  std::unique_ptr<QueueDemand> local_demand_;
  bool has_remote_demand_ = false;
  base::MonotonicTime next_remote_look_;
  bool is_pulling_ = false;
  bool has_moved_ = false;  // Since the last OnWake().
  base::MonotonicTime busy_until_;
  base::Callback<void()> may_stop_;
  bool is_stopping_ = false;
  bool has_ended_here_ = false;           // While it stops: the queue of this cluster was deleted.
  std::optional<uint64_t> taken_at_end_;  // While it stops: when it has taken enough.
  std::string properties_;  // Of the message that is being forwarded, if they were changed.
};

}  // namespace warren::federation
