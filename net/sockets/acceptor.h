// Acceptor: accepts connections on a listening socket.
#pragma once

#include <cstdint>

#include "absl/functional/any_invocable.h"

#include "base/logging/logger.h"
#include "net/descriptor.h"
#include "net/loop.h"
#include "net/sockets/socket_shard.h"

namespace warren::net {

// Thread safety: the loop's thread only.
class Acceptor final : public DescriptorListener {
 public:
  using Sink = absl::AnyInvocable<void(AcceptedSocket)>;

  // `loop` and the log's pipeline must outlive the acceptor.
  Acceptor(Loop* loop, Descriptor socket, bool tls, base::Logger log, Sink sink);
  ~Acceptor() override;

  void OnReady(uint32_t events) override;

 private:
  void Pause();

  Loop* const loop_;
  Descriptor socket_;
  // A spare descriptor. If the process has no more descriptors, the acceptor closes it to accept
  // and close the waiting connection. Otherwise the connection would keep the loop busy.
  Descriptor reserve_;
  const bool tls_;
  const base::Logger log_;
  Sink sink_;
  DescriptorSlot slot_ = kNoSlot;
  Timer resume_;
};

}  // namespace warren::net
