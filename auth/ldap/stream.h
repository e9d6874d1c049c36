// Stream: the socket and TLS of a connection to an LDAP server.
#pragma once

#include <openssl/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/clock.h"
#include "net/client_tls.h"
#include "net/descriptor.h"
#include "replication/transport/grpc/sockets/name_resolver.h"

namespace warren::auth::ldap {

using TlsContext = std::shared_ptr<SSL_CTX>;
// Reads the files of `tls`.
absl::StatusOr<TlsContext> MakeTlsContext(const net::ClientTls& tls);

inline constexpr size_t kAnswerBytesMax = 1 << 20;  // For one operation. More break the stream.

// libldap only encodes and decodes, because its own sockets cannot be interrupted. In version 2.5,
// its TLS handshake with a silent server also never ends.
//
// Calls block until the time of Begin(), or until `*is_stopped` is true. After the first failure,
// all calls fail, and status() is UNAVAILABLE. Thread safety: one thread.
class Stream {
 public:
  explicit Stream(const std::atomic<bool>* is_stopped) : is_stopped_(is_stopped) {}

  // Starts an operation.
  void Begin(base::MonotonicTime until);
  absl::Status Connect(const std::string& host, uint16_t port);
  absl::Status StartTls(SSL_CTX* context, const std::string& host);
  // Both return the number of bytes, or -1.
  int Read(void* into, size_t size);
  int Write(const void* from, size_t size);

  // Returns whether the operation may continue.
  bool Check();
  // Returns status(), which keeps the first reason.
  const absl::Status& Fail(const std::string& why);
  const absl::Status& status() const { return status_; }
  int descriptor() const { return socket_.number(); }

 private:
  void ConnectTo(const replication::IpAddress& address, uint16_t port);
  // Repeats a call of the socket or of OpenSSL until it returns a positive number.
  int Repeat(int16_t events, absl::FunctionRef<int()> call);

  const std::atomic<bool>* const is_stopped_;
  const base::SystemClock clock_ = {};
  base::MonotonicTime until_;
  size_t bytes_read_ = 0;
  absl::Status status_;
  std::string name_;  // host:port
  replication::IpAddress address_;
  net::Descriptor socket_;
  std::shared_ptr<SSL> tls_;
};

}  // namespace warren::auth::ldap
