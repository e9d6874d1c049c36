// gRPC's settings for connections between nodes.
#pragma once

#include <grpcpp/server_builder.h>
#include <grpcpp/support/channel_arguments.h>

#include <string>

#include "replication/transport/config.h"

namespace warren::replication {

struct ClientLimits {
  absl::Duration handshake;  // The caller must end an attempt that takes longer.
  absl::Duration ping_interval;
  absl::Duration ping_timeout;
  // Of one received message. Do not set it again in the arguments: gRPC uses the first value.
  int reply_bytes_max = 64 * 1024;
};

// `server_name` is sent to the server with TLS (SNI). hello.h checks the name in the certificate.
grpc::ChannelArguments ClientArguments(const ClientLimits& limits, const std::string& server_name);
void SetServerArguments(const TransportConfig& config, grpc::ServerBuilder* builder);

}  // namespace warren::replication
