#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"

#include "amqp/client/channel.h"
#include "links/link_logic.h"

namespace warren::links {

// Sends declarations to one end of a link, one at a time. A broker closes the channel when it
// refuses a declaration; the next call then opens a new one.
//
// Callbacks are not called after the link has ended. Must live until its connections are closed.
class CommandChannel {
 public:
  using Done = amqp::client::Channel::Done;

  CommandChannel(LinkRun* run, End end) : run_(run), end_(end) {}
  CommandChannel(const CommandChannel&) = delete;
  CommandChannel& operator=(const CommandChannel&) = delete;

  // True while a call waits for its answer. No other call may be made then.
  bool is_busy() const { return is_busy_; }
  // Forgets the channel and the pending call. Call when the connection is replaced.
  void Reset();

  // Both fail with NOT_FOUND if the object does not exist.
  void FindQueue(const std::string& name, Done done);
  void FindExchange(const std::string& name, Done done);
  void DeclareQueue(amqp::client::QueueSpec queue, Done done);
  void DeclareExchange(amqp::client::ExchangeSpec exchange, Done done);
  // Declares the queue only if it does not exist, so an existing one can have other settings.
  void EnsureQueue(amqp::client::QueueSpec queue, Done done);
  // As EnsureQueue(), for a queue in which messages wait for this link: it gets no delivery limit.
  void EnsureOwnQueue(amqp::client::QueueSpec queue, Done done);
  void Bind(amqp::client::BindingSpec binding, Done done);
  void Unbind(amqp::client::BindingSpec binding, Done done);
  void DeleteQueue(std::string name, Done done);
  // Fails with FAILED_PRECONDITION if the exchange is the source of a binding.
  void DeleteUnusedExchange(std::string name, Done done);

 private:
  using Send = absl::AnyInvocable<void(amqp::client::Channel&, Done)>;
  void Call(Send send, Done done);

  LinkRun* const run_;
  const End end_;
  std::shared_ptr<amqp::client::Channel> channel_;
  bool is_busy_ = false;
  uint64_t resets_ = 0;
};

}  // namespace warren::links
