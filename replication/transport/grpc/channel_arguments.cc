#include "replication/transport/grpc/channel_arguments.h"

#include <grpc/impl/codegen/grpc_types.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "replication/transport/frame.h"

namespace warren::replication {
namespace {

// Flow control window of a stream.
constexpr int kLookaheadBytes = 4 * 1024 * 1024;
// Size of writes that gRPC reports as completed before they are sent.
constexpr int kWriteBufferBytes = 1024 * 1024;
// Size of HTTP/2 frames. Large frames cost less, and each connection has only one stream.
constexpr int kHttpFrameBytes = 1024 * 1024;

int Milliseconds(absl::Duration duration) {
  return static_cast<int>(std::clamp<int64_t>(absl::ToInt64Milliseconds(duration), 1, 86'400'000));
}

// gRPC increases the window of a connection only if this is enabled. Otherwise it remains at 64
// KiB, regardless of the stream's window, and larger frames wait for the receiver.
constexpr int kFindWindow = 1;

// The caller checks its connection. The accepting side only has to release connections that no
// caller uses any more, so it can wait for very slow callers.
constexpr absl::Duration kServerPingInterval = absl::Minutes(1);

std::vector<std::pair<const char*, int>> CommonArguments(absl::Duration ping_interval,
                                                         absl::Duration ping_timeout) {
  return {
      {GRPC_ARG_HTTP2_STREAM_LOOKAHEAD_BYTES, kLookaheadBytes},
      {GRPC_ARG_HTTP2_WRITE_BUFFER_SIZE, kWriteBufferBytes},
      {GRPC_ARG_HTTP2_MAX_FRAME_SIZE, kHttpFrameBytes},
      {GRPC_ARG_HTTP2_BDP_PROBE, kFindWindow},
      {GRPC_ARG_KEEPALIVE_TIME_MS, Milliseconds(ping_interval)},
      {GRPC_ARG_KEEPALIVE_TIMEOUT_MS, Milliseconds(ping_timeout)},
      {GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 1},
      {GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0},
      {GRPC_ARG_HTTP2_MIN_SENT_PING_INTERVAL_WITHOUT_DATA_MS, Milliseconds(ping_interval)},
      {GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0},
  };
}

}  // namespace

grpc::ChannelArguments ClientArguments(const ClientLimits& limits, const std::string& server_name) {
  grpc::ChannelArguments arguments;
  for (const auto& [name, value] : CommonArguments(limits.ping_interval, limits.ping_timeout)) {
    arguments.SetInt(name, value);
  }
  // gRPC uses this as the timeout for establishing a connection. The caller's own timer must expire
  // first.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                   Milliseconds(2 * limits.handshake + absl::Seconds(1)));
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);  // Each channel has its own connection.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);  // Ignores the environment variable http_proxy.
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  // Without this, gRPC logs an error for each connection to an IP address.
  arguments.SetSslTargetNameOverride(server_name);
  arguments.SetMaxReceiveMessageSize(limits.reply_bytes_max);
  return arguments;
}

void SetServerArguments(const TransportConfig& config, grpc::ServerBuilder* builder) {
  for (const auto& [name, value] : CommonArguments(kServerPingInterval, kHandshakeTimeMax)) {
    builder->AddChannelArgument(name, value);
  }
  builder->AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS,
                              Milliseconds(kHandshakeTimeMax));
  builder->AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, 1);
  const size_t frame_bytes = std::max(config.message_bytes_max, config.frame_bytes_max) +
                             FrameOverheadMax(kFrameMessagesMax);
  builder->SetMaxReceiveMessageSize(static_cast<int>(frame_bytes));
}

}  // namespace warren::replication
