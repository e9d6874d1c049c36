// ClientRegistry: receives the events of clients.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/time/time.h"

#include "amqp/reply.h"
#include "broker/ports/client.h"
#include "broker/topology/topology.h"

namespace warren::broker {

class Consumer;
class Principal;

struct Admission {
  enum Verdict : uint8_t { kYes, kNodeFull, kVhostFull, kUserFull };
  Verdict verdict = kYes;
  uint64_t limit = 0;  // The limit that is reached.
};

// Enforces the limits on connections and channels, and reports client events to the log and the
// event exchange. During a call, it only reads the client's properties.
class ClientRegistry {
 public:
  virtual ~ClientRegistry() = default;
  // An admitted connection counts until OnClosed(), an admitted channel until ChannelsGone().
  virtual Admission AdmitConnection(const Topology& topology, const Principal& user,
                                    std::string_view vhost) = 0;
  virtual Admission AdmitChannel(const Topology& topology, const Principal& user) = 0;
  virtual void ChannelsGone(const UserIdentity& user, uint32_t count) = 0;

  // Call for each login, before it is answered. Returns how long the answer must wait.
  virtual absl::Duration ThrottleLogin(const Client&, std::string_view /*user*/,
                                       bool /*is_refused*/) {
    return absl::ZeroDuration();
  }
  virtual void OnLogin(const Client& client, std::string_view mechanism) = 0;
  // `user` is the name that the client has sent; may be empty.
  virtual void OnLoginRefused(const Client& client, std::string_view user,
                              std::string_view reason) = 0;
  virtual void OnOpened(const Client& client) = 0;
  // An alarm has stopped the client, because it has published.
  virtual void OnBlocked(const Client&, std::string_view /*reason*/) {}
  // The broker closes the connection or the channel because of this error.
  virtual void OnConnectionError(const Client& client, const amqp::ReplyError& error) = 0;
  virtual void OnChannelError(const Client& client, uint16_t channel,
                              const amqp::ReplyError& error) = 0;
  // A client has missed its heartbeats, or a consumer has left without a close. Precedes
  // OnClosed().
  virtual void OnCutOff(const Client&, std::string_view /*reason*/) {}
  // `opened`: the connection had been admitted. `reason`: for the log; empty after a regular close.
  virtual void OnClosed(const Client& client, bool opened, std::string_view reason) = 0;
  virtual void OnChannelOpened(const Client& client, uint16_t channel) = 0;
  virtual void OnChannelClosed(const Client& client, uint16_t channel) = 0;
  virtual void OnConsumerStarted(const Client& client, uint16_t channel,
                                 const Consumer& consumer) = 0;
  virtual void OnConsumerGone(const Client& client, uint16_t channel, const Consumer& consumer) = 0;
};

}  // namespace warren::broker
