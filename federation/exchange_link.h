// ExchangeLink: copies messages from an upstream exchange to an exchange of this cluster.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "federation/binding_propagation.h"
#include "federation/link_channels.h"
#include "federation/link_data.h"
#include "federation/path_header.h"
#include "federation/rename_marks.h"
#include "federation/upstream_objects.h"
#include "links/forwarder.h"
#include "links/link_logic.h"

namespace warren::federation {

// Results of earlier attempts to connect, which the next attempt uses. For the links' thread only.
struct UpstreamFeatures {
  // The upstream server does not support the exchange type x-federation-upstream. Declaring it
  // closes the connection.
  bool lacks_exchange_type = false;
};

// Declares two objects upstream, with RabbitMQ's names:
//
//   upstream exchange --bindings--> internal exchange --> queue --> this link --> local exchange
//
//   queue               "federation: EXCHANGE -> CLUSTER"
//   internal exchange   the same with the suffix " A" or " B"
//
// The queue keeps messages while the link is down. The internal exchange drops messages that have
// passed this cluster already, or too many links.
//
// When the link connects, it replaces all bindings at once: it declares the internal exchange with
// the other suffix, binds it, and then deletes the old one. So outdated bindings disappear, and no
// message is missed.
//
// Deleting the upstream exchange deletes its bindings. Warren then cancels the link's consumer. It
// also reports single bindings that were removed, which the link restores. For other servers, the
// link sends its bindings again every few seconds.
class ExchangeLink final : public links::LinkLogic {
 public:
  // For a link with a former name of the cluster: it removes the bindings, moves the messages that
  // wait, and deletes the queue.
  struct Retirement {
    std::string new_name;                           // Empty if the link has been deleted.
    std::shared_ptr<const CurrentLinks> current{};  // May be null.
  };
  ExchangeLink(std::shared_ptr<const ExchangeLinkData> data,
               std::shared_ptr<UpstreamFeatures> features);
  ExchangeLink(std::shared_ptr<const ExchangeLinkData> data, Retirement retirement);

  void Begin(links::LinkRun* run) override;
  links::Transfer* transfer() override { return transfer_.get(); }
  void OnWake() override;
  void OnData(std::shared_ptr<const links::LinkData> data) override;
  std::string Problem() const override;
  boost::json::object Describe() const override;

 private:
  const Upstream& upstream() const { return data_->upstream; }
  std::string ExchangeName(char suffix) const { return UpstreamExchangeName(queue_, suffix); }

  // The set-up deletes the internal exchange with the other suffix only if that exchange exists:
  // a deletion that is executed late would hit the exchange of a later set-up.
  enum class Other : uint8_t { kLeave, kDelete };

  // The steps of the set-up, in this order.
  void DeclareUpstreamExchange();
  void DeclareQueue();
  void StartTransfer();
  void ChooseSuffix();
  void DeclareExchange(Other other);
  void Bind(Other other, LinkChannels::Next next);
  void FinishSetUp();

  amqp::Table QueueArguments() const;
  void UpdateBindings();
  void SendBinding(const UpstreamBinding& binding);
  bool Prepare(const amqp::client::DeliveryView& delivery, amqp::client::Message* message);
  void Retire();
  void StopRouting(LinkChannels::Next next);
  void BindQueue(LinkChannels::Next next);
  void RestoreBindings();
  void CheckUpstream();
  void RepeatBindings();

  std::shared_ptr<const ExchangeLinkData> data_;
  const std::shared_ptr<UpstreamFeatures> features_;
  const std::optional<Retirement> retirement_;
  links::LinkRun* run_ = nullptr;
  std::optional<LinkChannels> channels_;
  std::optional<links::CommandChannel> declarer_;
  std::optional<RenameMarks> marks_;
  std::unique_ptr<links::Transfer> transfer_;

  Origin origin_;
  std::string queue_;
  char suffix_ = 'A';
  bool is_bound_ = false;               // The set-up has sent the bindings.
  std::set<UpstreamBinding> bound_;     // The bindings that were sent to the upstream server.
  std::multiset<std::string> unbound_;  // The keys that this link has unbound, until their reports.
  UpstreamBinding last_repeated_;
  bool is_checking_ = false;                         // CheckUpstream() waits for an answer.
  std::optional<base::MonotonicTime> shared_since_;  // The upstream queue has another consumer.
  std::optional<base::MonotonicTime> cleanup_at_;    // Until then, both internal exchanges stay.
  std::string properties_;                           // Of the message that is being forwarded.
};

}  // namespace warren::federation
