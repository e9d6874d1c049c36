// QueueLink: moves messages from an upstream queue to a queue of this cluster while consumers here
// are idle.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "federation/link_channels.h"
#include "federation/link_data.h"
#include "federation/path_header.h"
#include "links/forwarder.h"
#include "links/link_logic.h"

namespace warren::federation {

// The link consumes from the upstream queue only while there is demand: the queue here is empty and
// has idle consumers. The link's own consumer has the priority -1, so other consumers of the
// upstream queue are served first. Consumers with a negative priority never count as idle, so two
// clusters that federate the same queue do not pass messages back and forth.
//
// When the link pauses, it still forwards the messages that it has already received: at most the
// prefetch count. RabbitMQ would delete an auto-delete queue when the link pauses, so the link
// reads such a queue with basic.get.
class QueueLink final : public links::LinkLogic {
 public:
  explicit QueueLink(std::shared_ptr<const QueueLinkData> data) : data_(std::move(data)) {}

  void Begin(links::LinkRun* run) override;
  links::Transfer* transfer() override { return transfer_.get(); }
  void OnWake() override;
  void OnData(std::shared_ptr<const links::LinkData> data) override;
  boost::json::object Describe() const override;

 private:
  const Upstream& upstream() const { return data_->upstream; }
  void DeclareUpstreamQueue();
  void SetUp();
  bool Prepare(const amqp::client::DeliveryView& delivery, amqp::client::Message* message);

  std::shared_ptr<const QueueLinkData> data_;
  links::LinkRun* run_ = nullptr;
  std::optional<LinkChannels> channels_;
  std::unique_ptr<links::Transfer> transfer_;
  std::unique_ptr<QueueDemand> demand_;
  Origin origin_;
  bool is_pulling_ = false;
  uint32_t forwarded_since_check_ = 0;
  std::string properties_;  // Of the message that is being forwarded.
};

}  // namespace warren::federation
