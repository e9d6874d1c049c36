// GrpcTransport: the transport between nodes, with gRPC over TCP, with or without TLS.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/server.h>

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "replication/transport/grpc/event_loop.h"
#include "replication/transport/grpc/incoming_stream.h"
#include "replication/transport/grpc/options.h"
#include "replication/transport/grpc/outgoing_stream.h"
#include "replication/transport/grpc/peer_connection_gate.h"
#include "replication/transport/grpc/stream_context.h"
#include "replication/transport/grpc/tls.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// The listener is called only on the loop's thread, and must not block.
//
// Accepts no peers before SetPeers().
class GrpcTransport final : public Transport, private Reception {
 public:
  // Borrows the listener and the clock until the transport has stopped. Returns INVALID_ARGUMENT
  // for faults in the options, UNAVAILABLE if the address cannot be used, and the errors of
  // TlsCredentials().
  static absl::StatusOr<std::unique_ptr<GrpcTransport>> Start(const GrpcTransportOptions& options,
                                                              TransportListener* listener);
  ~GrpcTransport() override;

  uint16_t port() const { return gate_->port(); }

  void SetPeers(std::vector<PeerAddress> peers) override;
  bool Send(NodeId to, StreamClass stream, base::BytesChain message) override;
  bool Queue(NodeId to, StreamClass stream, base::BytesChain message) override;
  void Flush(NodeId to, StreamClass stream) override;
  size_t message_bytes_max() const override;
  size_t QueuedBytes(NodeId to, StreamClass stream) const override;
  std::vector<StreamStats> GetStats() const override;
  void Stop() override;

 private:
  // The state of a peer, kept until it is removed.
  struct Peer {
    PeerAddress address;
    std::array<std::shared_ptr<OutgoingStream>, kStreamClasses> outgoing;
    // Shared, because a stream that is being closed may still update the counters.
    std::array<std::shared_ptr<IncomingStream>, kStreamClasses> incoming;
    std::array<ReceivedCounts, kStreamClasses> received;
    Incarnation incarnation;  // The latest incarnation that has connected.
    std::string process;      // Of that incarnation.

    void Close();
  };
  using Peers = std::map<NodeId, std::shared_ptr<Peer>>;

  GrpcTransport(const GrpcTransportOptions& options, TransportListener* listener,
                const PeerCredentials& tls);

  // `tls` is empty if the node has no certificate.
  absl::Status StartServer(const PeerCredentials& tls, const std::vector<grpc::Service*>& services);
  std::shared_ptr<OutgoingStream> Find(NodeId to, StreamClass stream) const;

  void AwaitNext() override;
  std::optional<Refusal> Receive(const std::shared_ptr<IncomingStream>& stream, const Hello& hello,
                                 const CertificateNames& certificate) override;
  void Leave(IncomingStream* stream) override;

  RepeatedLogFilter refusals_;
  StreamContext context_;
  std::unique_ptr<PeerConnectionGate> gate_;
  grpc::AsyncGenericService service_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<EventLoop> loop_;

  mutable std::shared_mutex mutex_;  // Threads that send do not wait for each other.
  Peers peers_;                      // Guarded by mutex_.
  bool stopped_ = false;             // Guarded by mutex_.
};

}  // namespace warren::replication
