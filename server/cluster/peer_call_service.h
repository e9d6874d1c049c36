// PeerCallService: answers the calls of other nodes. See proto/peer_call.proto.
#pragma once

#include <grpcpp/support/status.h>

#include <functional>
#include <optional>
#include <utility>

#include "cluster/formation/node_report.h"
#include "proto/peer_call.grpc.pb.h"
#include "replication/transport/grpc/peer_authenticator.h"
#include "server/cluster/join_service.h"
#include "server/cluster/relay_service.h"

namespace warren::server {

// Admits nodes that know the cluster's secret, and forwards their requests. Other clients are
// refused before any of their messages is read.
//
// Thread safety: gRPC's threads call Call().
class PeerCallService final : public peer::v1::PeerCalls::Service {
 public:
  static constexpr char kMethod[] = "/warren.peer.v1.PeerCalls/Call";

  // Returns this node's report without waiting. Receives the caller's report, if it has sent one.
  using ReportFn = std::function<cluster::NodeReport(const std::optional<cluster::NodeReport>&)>;

  // Borrows the pointers.
  PeerCallService(replication::PeerAuthenticator* authenticator, JoinService* joining,
                  RelayService* relay, ReportFn report)
      : authenticator_(*authenticator),
        joining_(*joining),
        relay_(*relay),
        report_(std::move(report)) {}

  using Stream = grpc::ServerReaderWriter<peer::v1::Sealed, peer::v1::Sealed>;
  grpc::Status Call(grpc::ServerContext* context, Stream* stream) override;

 private:
  grpc::Status Answer(const grpc::ServerContext& context, const peer::v1::Request& request,
                      SendMessage send);

  replication::PeerAuthenticator& authenticator_;
  JoinService& joining_;
  RelayService& relay_;
  const ReportFn report_;
};

}  // namespace warren::server
