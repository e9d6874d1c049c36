#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "amqp/table.h"
#include "base/secret.h"

namespace boost::asio {
class io_context;
}

namespace warren::amqp {
struct Uri;
}

namespace warren::amqp::client {

class Stream;

enum class Mechanism : uint8_t { kPlain, kAmqplain, kExternal, kAnonymous };

struct TlsOptions {
  bool enabled = false;
  // Without verification, an attacker on the network can read the data and impersonate the server.
  bool verify_peer = true;
  std::string ca_file;  // PEM file; if empty, the system's certificate authorities are used.
  // PEM files of the client's own certificate; empty for none.
  std::string certificate_file, key_file;
  base::Secret key_password;    // Of an encrypted key file.
  std::string server_name;      // The name expected in the certificate; if empty, the host.
  bool has_server_name = true;  // False: the name is neither sent to the server (SNI) nor checked.
};

// The address of a server, and the parameters to negotiate with it.
struct ConnectionOptions {
  ConnectionOptions() = default;  // Not an aggregate: see the warning in co.h.

  std::string host = "127.0.0.1";
  uint16_t port = 5672;
  std::string vhost = "/";
  Mechanism mechanism = Mechanism::kPlain;
  std::string username = "guest";
  base::Secret password{"guest"};
  TlsOptions tls;

  // For the whole process until connection.open-ok, including name resolution.
  absl::Duration open_timeout = absl::Seconds(15);
  // Requested value; the lower one of both sides is used. 0 disables heartbeats, so that only TCP
  // detects a dead peer.
  uint16_t heartbeat_seconds = 60;
  uint16_t channel_max = 2047;  // Requested value, as above.
  // Requested value, as above. Size of a whole frame in bytes; at least 8,192.
  uint32_t frame_max = 131'072;
  // A larger message from the server closes the connection, because its memory is allocated in
  // advance.
  uint64_t received_message_bytes_max = 512u << 20;
  // Connection::WouldBlock() returns true when at least this many bytes are waiting for the socket.
  size_t unwritten_bytes_high = 128 * 1024;

  // For options that users have chosen. They return an error if the file must not be read, or the
  // IP address must not be contacted. Null: no restriction. They are called on any thread.
  std::function<absl::Status(const std::string& absolute_path)> check_file;
  std::function<absl::Status(const std::string& address)> check_address;

  // If set, the connection uses the result instead of the connected stream.
  std::function<std::shared_ptr<Stream>(boost::asio::io_context*, std::shared_ptr<Stream>,
                                        const std::string& connection_name)>
      wrap_stream;

  std::string connection_name;  // Shown by the server's tools; empty for none.
  Table properties;             // Additional client properties.

  // Parses an amqp:// or amqps:// URI with the query parameters of amqp/uri.h.
  static absl::StatusOr<ConnectionOptions> FromUri(std::string_view uri);
  static absl::StatusOr<ConnectionOptions> FromUri(const Uri& uri);
};

}  // namespace warren::amqp::client
