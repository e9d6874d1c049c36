#include "auth/ldap/stream.h"

#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>

#include <cerrno>
#include <system_error>

#include "absl/strings/str_cat.h"

#include "net/address.h"

namespace warren::auth::ldap {
namespace {

constexpr int kCheckIntervalMs = 20;  // How often a waiting call looks at the time and at the stop.

std::string SystemErrorText() {
  return errno == 0 ? "the server closed the connection" : std::generic_category().message(errno);
}

std::string TlsErrorText() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? SystemErrorText() : reason;
}

}  // namespace

absl::StatusOr<TlsContext> MakeTlsContext(const net::ClientTls& tls) {
  const TlsContext owner(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  SSL_CTX* const context = owner.get();
  if (context == nullptr) return absl::InternalError(TlsErrorText());
  const auto unusable = [](const char* key, const std::string& file) {
    return absl::InvalidArgumentError(absl::StrCat("auth_ldap.ssl_options.", key, ": '", file,
                                                   "' cannot be used: ", TlsErrorText()));
  };
  SSL_CTX_set_min_proto_version(context, tls.allows_tls_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_verify(context, tls.verify_peer ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  if (tls.ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  } else if (SSL_CTX_load_verify_file(context, tls.ca_file.c_str()) != 1) {
    return unusable("cacertfile", tls.ca_file);
  }
  if (tls.certificate_file.empty()) return owner;
  if (SSL_CTX_use_certificate_chain_file(context, tls.certificate_file.c_str()) != 1) {
    return unusable("certfile", tls.certificate_file);
  }
  // Without a password, even an empty one, OpenSSL would ask on the terminal.
  std::string password = tls.key_password.Reveal();
  SSL_CTX_set_default_passwd_cb_userdata(context, password.data());
  const std::string& key = tls.key_file.empty() ? tls.certificate_file : tls.key_file;
  const int loaded = SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM);
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  if (loaded != 1) return unusable("keyfile", key);
  return owner;
}

void Stream::Begin(base::MonotonicTime until) {
  until_ = until;
  bytes_read_ = 0;
}

const absl::Status& Stream::Fail(const std::string& why) {
  if (!status_.ok()) return status_;
  // The next connection begins with another address of the host.
  replication::NameResolver::OfProcess()->Demote(name_, address_);
  status_ = absl::UnavailableError(absl::StrCat("LDAP server ", name_, ": ", why));
  return status_;
}

bool Stream::Check() {
  if (*is_stopped_) Fail("this node is stopping");
  if (clock_.Now() >= until_) Fail("no answer in time; see auth_ldap.timeout");
  if (bytes_read_ > kAnswerBytesMax) Fail("an answer is larger than 1 MiB");
  return status_.ok();
}

int Stream::Repeat(int16_t events, absl::FunctionRef<int()> call) {
  while (Check()) {
    ERR_clear_error();
    errno = 0;
    const int result = call();
    if (result > 0) return result;
    if (tls_ != nullptr) {
      const int error = SSL_get_error(tls_.get(), result);
      if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) {
        const auto verified = SSL_get_verify_result(tls_.get());
        const bool is_untrusted = verified != X509_V_OK && SSL_get_verify_mode(tls_.get()) != 0;
        Fail(is_untrusted ? absl::StrCat("its certificate is not accepted: ",
                                         X509_verify_cert_error_string(verified))
                          : absl::StrCat("TLS: ", TlsErrorText()));
        break;
      }
      events = error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT;
    } else if (errno != EAGAIN && errno != EINTR && errno != EINPROGRESS && errno != EALREADY) {
      Fail(SystemErrorText());
      break;
    }
    pollfd waited = {.fd = socket_.number(), .events = events, .revents = 0};
    poll(&waited, 1, kCheckIntervalMs);
  }
  return -1;
}

absl::Status Stream::Connect(const std::string& host, uint16_t port) {
  const bool is_ipv6 = host.contains(':');
  name_ = absl::StrCat(is_ipv6 ? "[" : "", host, is_ipv6 ? "]:" : ":", port);
  const auto resolver = replication::NameResolver::OfProcess();
  resolver->Refresh(name_);
  while (!resolver->Known(name_).has_value()) {
    if (!Check()) return status_;
    poll(nullptr, 0, kCheckIntervalMs);
  }
  const absl::StatusOr<replication::IpAddresses> addresses = *resolver->Known(name_);
  if (!addresses.ok()) return Fail("DNS has no address for this host");
  const base::MonotonicTime until = until_;
  for (const replication::IpAddress& address : *addresses) {
    // A silent address leaves time for the others.
    Begin(&address == &addresses->back() ? until : until - (until - clock_.Now()) / 2);
    ConnectTo(address, port);
    if (status_.ok()) break;
  }
  return status_;
}

void Stream::ConnectTo(const replication::IpAddress& address, uint16_t port) {
  status_ = absl::OkStatus();
  address_ = address;
  const absl::StatusOr<net::SocketAddress> to = net::ParseAddress(address.host, port);
  if (!to.ok()) return Fail(std::string(to.status().message())).IgnoreError();
  socket_ = net::Descriptor(socket(to->family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket_.is_open()) return Fail(SystemErrorText()).IgnoreError();
  const int on = 1;
  setsockopt(socket_.number(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  Repeat(POLLOUT, [&] {
    return connect(socket_.number(), to->get(), to->size) == 0 || errno == EISCONN ? 1 : -1;
  });
}

absl::Status Stream::StartTls(SSL_CTX* context, const std::string& host) {
  tls_.reset(SSL_new(context), SSL_free);
  SSL* const tls = tls_.get();
  const bool is_ready =
      tls != nullptr && SSL_set_fd(tls, socket_.number()) == 1 &&
      (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls), host.c_str()) == 1 ||
       (SSL_set1_host(tls, host.c_str()) == 1 && SSL_set_tlsext_host_name(tls, host.c_str()) == 1));
  if (!is_ready) return Fail(absl::StrCat("TLS: ", TlsErrorText()));
  Repeat(POLLIN, [tls] { return SSL_connect(tls); });
  return status_;
}

int Stream::Read(void* into, size_t size) {
  const int count = Repeat(POLLIN, [&] {
    return tls_ != nullptr ? SSL_read(tls_.get(), into, static_cast<int>(size))
                           : static_cast<int>(recv(socket_.number(), into, size, 0));
  });
  if (count > 0) bytes_read_ += static_cast<size_t>(count);
  return count;
}

int Stream::Write(const void* from, size_t size) {
  return Repeat(POLLOUT, [&] {
    return tls_ != nullptr ? SSL_write(tls_.get(), from, static_cast<int>(size))
                           : static_cast<int>(send(socket_.number(), from, size, MSG_NOSIGNAL));
  });
}

}  // namespace warren::auth::ldap
