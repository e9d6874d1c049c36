// DialedSocket: access to the TCP socket of a gRPC channel.
#pragma once

#include <grpcpp/support/channel_arguments.h>

#include <memory>

#include "absl/time/time.h"

namespace warren::replication {

// gRPC treats a silent host and a busy process alike, and keeps the socket of a cancelled attempt
// until a timeout of its own. This class keeps a duplicate of the channel's latest socket. It uses
// it to ask the kernel, to limit the host's silence, and to end the connection.
//
// Thread safety: any thread.
class DialedSocket {
 public:
  DialedSocket();
  ~DialedSocket() { Close(); }
  DialedSocket(const DialedSocket&) = delete;
  DialedSocket& operator=(const DialedSocket&) = delete;

  // Watches the channel that will be created with `arguments`. The kernel closes its connection if
  // the other host acknowledges nothing for `silence_limit`, also while it is idle. Call once.
  void Attach(absl::Duration silence_limit, grpc::ChannelArguments* arguments);
  void SetSilenceLimit(absl::Duration limit);
  // Ends the connection, so that the channel's calls fail. The channel cannot connect again.
  void Close();

  // Returns the age of the socket if the host has not accepted it; otherwise zero.
  absl::Duration UnansweredFor() const;
  // Returns the time since the other process last sent data, or the age of the socket.
  absl::Duration QuietFor() const;
  absl::Duration RoundTrip() const;  // Zero if it is unknown.
  // Returns whether the host had left data or probes unacknowledged when the connection ended.
  bool WasRetransmitting() const;

 private:
  struct State;
  struct Mutator;
  const std::shared_ptr<State> state_;  // gRPC may keep it longer than this object lives.
};

}  // namespace warren::replication
