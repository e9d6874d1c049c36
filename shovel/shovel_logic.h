#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "amqp/client/channel.h"
#include "amqp/properties.h"
#include "cluster/parameters/shovel.h"
#include "links/command_channel.h"
#include "links/link.h"
#include "links/link_logic.h"
#include "links/transfer.h"
#include "shovel/http_forwarder.h"

namespace warren::shovel {

inline constexpr char kDynamic[] = "dynamic";  // Defined by a runtime parameter.
inline constexpr char kStatic[] = "static";    // Defined in the configuration file of a node.

struct ShovelData final : links::LinkData {
  std::string vhost;  // Empty for static shovels.
  std::string name;
  std::string type = kDynamic;
  std::string user;          // The user who defined the shovel. Empty for static shovels.
  std::string cluster_name;  // The name of this cluster, for the header x-shovelled.
  std::string cluster_id;
  bool has_inherited_id = false;
  cluster::ShovelKeys keys;
};

// Returns the name of the durable queue in which the messages of a source exchange wait for the
// shovel. Empty if the shovel needs none.
std::string OwnQueueName(const ShovelData& shovel);

// A static shovel is a link of its node. The same shovel on a new node, or at the other site,
// continues where it was. Returns their broker::kLinkFamilyArgument, if they have one.
std::optional<std::string> FamilyOf(const ShovelData& shovel);

// Moves messages from a queue or exchange to a queue, an exchange or an HTTP server.
//
// Declares missing queues as durable. If the definition marks a queue as predeclared, a missing
// queue fails the link instead. A source exchange is bound to the queue OwnQueueName(); to a
// temporary queue if the shovel needs none, or lacks the permission for it.
class ShovelLogic final : public links::LinkLogic {
 public:
  enum class Purpose : uint8_t {
    kRun,
    kRetire,  // Unbinds the shovel's own queue, moves its messages, and deletes it.
    kRemove,  // Deletes the shovel's own queue.
  };
  explicit ShovelLogic(std::shared_ptr<const ShovelData> data, Purpose purpose = Purpose::kRun);

  void Begin(links::LinkRun* run) override;
  links::Transfer* transfer() override { return transfer_.get(); }
  void OnWake() override;
  boost::json::object Describe() const override;

 private:
  using Reply = amqp::client::Reply;
  using Answer = absl::StatusOr<Reply>;

  // Returns a callback that calls `next` with the reply, or fails the link if the reply is an
  // error.
  template <typename Next>
  auto Then(Next next);
  void CleanUp();
  void BindOwnQueue();
  void BindTemporaryQueue();
  amqp::client::BindingSpec Binding() const;
  amqp::client::ConsumeSpec Consumer() const;
  void SetLimitAndStart(const Reply& queue);
  void StartTransfer(const Reply& queue);
  links::Transfer::Options TransferOptions() const;
  std::unique_ptr<links::MessageSink> MakeSink(links::MessageSink::Events events);
  bool HasLostBinding();
  uint32_t OwnRate() const;

  void WarnOfStream(bool has_offsets);
  bool Prepare(const amqp::client::DeliveryView& message, amqp::client::Message* outgoing);
  std::string_view PropertiesOf(const amqp::client::DeliveryView& message);
  void AddHeaders(amqp::Table* headers) const;
  bool ChangesProperties(const amqp::PropertiesView& properties) const;
  amqp::Table ForwardHeader() const;

  const std::shared_ptr<const ShovelData> data_;
  const cluster::ShovelKeys& keys_;
  const Purpose purpose_;
  links::LinkRun* run_ = nullptr;
  std::optional<links::CommandChannel> commands_;  // At the source.
  std::string source_queue_;              // For an exchange, the queue that is bound to it.
  std::optional<uint64_t> messages_max_;  // That this attempt moves.
  std::string warning_;
  bool has_moved_ = false;  // A message, in this attempt.
  std::unique_ptr<links::Transfer> transfer_;
  const HttpForwarder* http_ = nullptr;  // The sink, if the destination is an HTTP server.
  std::optional<base::MonotonicTime> finish_at_;

  amqp::Properties publish_properties_;
  std::string properties_;  // Of the message that is being published.
};

}  // namespace warren::shovel
