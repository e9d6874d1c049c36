// StreamContext: data that all streams of a transport share.
#pragma once

#include <grpcpp/security/credentials.h>

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/logging/logger.h"
#include "replication/transport/config.h"
#include "replication/transport/grpc/event_loop.h"
#include "replication/transport/grpc/peer_authenticator.h"
#include "replication/transport/grpc/repeated_log_filter.h"
#include "replication/transport/grpc/sockets/name_resolver.h"
#include "replication/transport/hello.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// The gRPC method of a stream. Both directions are streams of ByteBuffer.
inline constexpr char kPeerMethod[] = "/warren.Peer/Stream";
// The metadata with a random text that all streams of a process share. Earlier versions send none.
inline constexpr char kProcessKey[] = "warren-process";

// Must outlive the streams, like all objects that it points to.
struct StreamContext {
  NodeIdentity self;
  TransportConfig config;
  bool connects_with_tls = false;
  bool accepts_plaintext = true;
  std::shared_ptr<grpc::ChannelCredentials> credentials;
  std::shared_ptr<PeerAuthenticator> authenticator;
  std::shared_ptr<NameResolver> resolver;
  EventLoop* loop = nullptr;
  TransportListener* listener = nullptr;
  base::Logger log;
  const base::Clock* clock = nullptr;
  RepeatedLogFilter* refusals = nullptr;  // Log lines about refused nodes. For the loop only.
};

}  // namespace warren::replication
