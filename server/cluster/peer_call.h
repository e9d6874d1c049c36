// CallPeer: the client side of calls between nodes. See proto/peer_call.proto.
#pragma once

#include <grpcpp/support/status.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "proto/peer_call.pb.h"
#include "replication/transport/transport.h"
#include "server/config/config.h"

namespace warren::server {

struct PeerReply {
  grpc::Status status;
  std::vector<std::string> messages;
};

// Calls the node at this address, and waits for the complete reply, at most for `timeout`. Returns
// the status of the node, or UNAVAILABLE or DEADLINE_EXCEEDED if there is no complete reply, or
// PERMISSION_DENIED if the node has another secret.
//
// All limits derive from `timeout`, so a caller that retries should increase it. It does not
// include the lookup of the name. A call to a member uses its last known address. If `to.node` is
// unset, the name is looked up first, because an old address may belong to another node by now.
//
// `is_suspected` may be empty. It is called on another thread while the node has sent nothing for
// two seconds, not even an answer to a ping. If it returns true, the call ends with UNAVAILABLE.
//
// With TLS, gRPC sends `to.name` as the server's name (SNI). If it is unknown, use the host.
PeerReply CallPeer(const ClusterSettings& settings, const replication::PeerAddress& to,
                   absl::Duration timeout, const peer::v1::Request& request,
                   const std::function<bool()>& is_suspected = {});

}  // namespace warren::server
