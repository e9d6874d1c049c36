#include "net/sockets/tls_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <vector>

#include "absl/strings/str_cat.h"

#include "net/certificate_name.h"

namespace warren::net {
namespace {

// The size of a TLS record. Smaller pieces are combined, because each record has its own header and
// tag.
constexpr size_t kRecordBytes = 16'384;

RevocationVerdict CheckRevocation(const TlsContext& context, STACK_OF(X509) * verified) {
  std::vector<X509*> chain;
  for (int i = 0; i < sk_X509_num(verified); ++i) chain.push_back(sk_X509_value(verified, i));
  if (chain.empty()) return {.error = X509_V_ERR_UNSPECIFIED, .reason = "no verified certificate"};
  return context.revocations()->Check(SSL_CTX_get_cert_store(context.get()), chain);
}

}  // namespace

std::unique_ptr<TlsStream> TlsStream::Accept(std::shared_ptr<const TlsContext> context,
                                             int socket) {
  SSL* const ssl = SSL_new(context->get());
  if (ssl == nullptr) return nullptr;
  SSL_set_accept_state(ssl);
  if (SSL_set_fd(ssl, socket) != 1) {
    SSL_free(ssl);
    return nullptr;
  }
  std::unique_ptr<TlsStream> stream(new TlsStream(std::move(context), ssl, socket));
  if (stream->context_->revocations() != nullptr) {
    SSL_set_app_data(ssl, stream.get());
    SSL_set_verify(ssl, SSL_get_verify_mode(ssl), &OnCertificate);
  }
  return stream;
}

// OpenSSL reports success for the client's own certificate last, when all signatures are verified.
// A refusal here gives the client an alert with the reason.
int TlsStream::OnCertificate(int is_ok, X509_STORE_CTX* verification) {
  if (is_ok != 1 || X509_STORE_CTX_get_error_depth(verification) != 0) return is_ok;
  const auto* const ssl = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* const self = static_cast<TlsStream*>(SSL_get_app_data(ssl));
  self->revocation_ = CheckRevocation(*self->context_, X509_STORE_CTX_get0_chain(verification));
  if (self->revocation_.error == X509_V_OK) return 1;
  X509_STORE_CTX_set_error(verification, self->revocation_.error);
  return 0;
}

TlsStream::~TlsStream() { SSL_free(ssl_); }

IoResult TlsStream::ResultOf(int returned) {
  if (returned > 0) return {.status = IoStatus::kDone, .bytes = static_cast<size_t>(returned)};
  const int error_number = errno;
  switch (SSL_get_error(ssl_, returned)) {
    case SSL_ERROR_WANT_READ:
      return {.status = IoStatus::kWouldBlock};
    case SSL_ERROR_WANT_WRITE:
      return {.status = IoStatus::kWouldBlock, .bytes = 0, .waits_for_writing = true};
    case SSL_ERROR_ZERO_RETURN:
      return {.status = IoStatus::kEnd};
    case SSL_ERROR_SYSCALL:
      fault_ =
          error_number == 0 ? "the peer has closed the connection" : std::strerror(error_number);
      break;
    default: {
      const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
      fault_ = absl::StrCat("TLS: ", reason != nullptr ? reason : "the peer closed the connection");
      const long verdict = SSL_get_verify_result(ssl_);  // NOLINT(google-runtime-int)
      if (verdict != X509_V_OK) {
        absl::StrAppend(&fault_, " (", X509_verify_cert_error_string(verdict), ")");
      }
    }
  }
  return {.status = IoStatus::kBroken};
}

IoResult TlsStream::Handshake() {
  ERR_clear_error();
  errno = 0;
  const IoResult result = ResultOf(SSL_do_handshake(ssl_));
  if (result.status == IoStatus::kDone && revocation_.is_pending) {
    revocation_ = CheckRevocation(*context_, SSL_get0_verified_chain(ssl_));
    if (revocation_.is_pending) return {.status = IoStatus::kWouldBlock, .waits_for_list = true};
  }
  if (revocation_.error == X509_V_OK) return result;
  fault_ = absl::StrCat("TLS: the client's certificate is refused: ", revocation_.reason);
  return {.status = IoStatus::kBroken};
}

IoResult TlsStream::Read(char* into, size_t bytes_max) {
  // Reads several records at once, to avoid a call of the conversation for each 16 KiB.
  size_t total = 0;
  while (total < bytes_max) {
    ERR_clear_error();
    errno = 0;
    const auto room = static_cast<int>(std::min<size_t>(bytes_max - total, 1 << 30));
    const IoResult result = ResultOf(SSL_read(ssl_, into + total, room));
    if (result.status != IoStatus::kDone) {
      // The next call returns the error again.
      if (total > 0) break;
      return result;
    }
    total += result.bytes;
  }
  return {.status = IoStatus::kDone, .bytes = total};
}

IoResult TlsStream::Write(const base::BytesChain& chain) {
  std::array<char, kRecordBytes> record;  // NOLINT: filled below.
  size_t total = 0;
  size_t piece = 0;
  size_t offset = 0;  // The offset in the piece.
  const auto pieces = chain.pieces();
  while (total < chain.size()) {
    // After kWouldBlock, OpenSSL requires the same bytes again; they are still at the front.
    size_t filled = 0;
    size_t next = piece;
    size_t next_offset = offset;
    while (filled < record.size() && next < pieces.size()) {
      const size_t part = std::min(record.size() - filled, pieces[next].size() - next_offset);
      std::memcpy(record.data() + filled, pieces[next].data() + next_offset, part);
      filled += part;
      next_offset += part;
      if (next_offset == pieces[next].size()) {
        ++next;
        next_offset = 0;
      }
    }
    ERR_clear_error();
    errno = 0;
    const IoResult result = ResultOf(SSL_write(ssl_, record.data(), static_cast<int>(filled)));
    if (result.status != IoStatus::kDone) {
      if (total > 0 && result.status == IoStatus::kWouldBlock) break;
      return result;
    }
    total += result.bytes;
    if (result.bytes < filled) break;
    piece = next;
    offset = next_offset;
  }
  return {.status = IoStatus::kDone, .bytes = total};
}

bool TlsStream::HasMore() const { return SSL_pending(ssl_) > 0; }

void TlsStream::EndWriting() {
  ERR_clear_error();
  if (fault_.empty() && SSL_is_init_finished(ssl_) == 1) SSL_shutdown(ssl_);
  ERR_clear_error();
  shutdown(socket_, SHUT_WR);
}

void TlsStream::Describe(Peer* peer) const {
  peer->tls = true;
  peer->tls_version = SSL_get_version(ssl_);
  peer->tls_cipher = SSL_get_cipher_name(ssl_);
  if (!context_->settings().verify_peer) return;
  X509* const certificate = SSL_get1_peer_certificate(ssl_);
  if (certificate == nullptr) return;
  peer->certificate_name = NameOfCertificate(certificate, context_->settings());
  X509_free(certificate);
}

}  // namespace warren::net
