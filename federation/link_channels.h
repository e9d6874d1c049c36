// LinkChannels: the channels of a federation link.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"

#include "amqp/client/channel.h"
#include "cluster/parameters/upstream.h"
#include "federation/link_data.h"
#include "federation/path_header.h"
#include "links/forwarder.h"
#include "links/link_logic.h"
#include "links/transfer.h"

namespace warren::federation {

// Returns the origin that the link writes into the headers of its messages. Requires: `run` has
// connected the source.
Origin OriginOf(const links::LinkRun& run, const FederationLink& link);

// Opens the upstream channels that both kinds of links need:
//
//   one for deliveries and acknowledgements, which the Transfer uses
//   commands(), for declarations and bindings
//
// If one of them is closed by an error, the link fails. ProbeExchange() and ProbeQueue() check
// whether an object exists. They use separate channels, because a server closes the channel if the
// object is missing.
//
// Threads: the links' thread. This object must live until all connections have closed.
class LinkChannels {
 public:
  using Channel = amqp::client::Channel;
  using Next = absl::AnyInvocable<void()>;
  using Found = absl::AnyInvocable<void(bool exists)>;

  LinkChannels(links::LinkRun* run, Upstream upstream)
      : run_(run), upstream_(std::move(upstream)) {}
  LinkChannels(const LinkChannels&) = delete;
  LinkChannels& operator=(const LinkChannels&) = delete;

  void Open(Next opened);
  Channel& commands() { return *commands_; }

  void ProbeExchange(const std::string& name, Found found);
  void ProbeQueue(const std::string& name, Found found);

  // Returns a transfer to this cluster. Adds the settings of the upstream to `options`.
  std::unique_ptr<links::Transfer> MakeTransfer(links::Transfer::Options options,
                                                links::Forwarder::PrepareFn prepare);

  // Returns a callback that calls `next` on success, and otherwise fails the link with the text
  // "DOING: ERROR".
  Channel::Done OrFail(std::string doing, Next next = nullptr);
  void Fail(std::string_view doing, const absl::Status& why);

 private:
  void OpenOne(std::shared_ptr<Channel>* channel, Next next);
  template <typename Declare>
  void Probe(std::string what, Declare declare, Found found);

  links::LinkRun* const run_;
  const Upstream upstream_;
  std::shared_ptr<Channel> messages_;
  std::shared_ptr<Channel> commands_;
};

}  // namespace warren::federation
