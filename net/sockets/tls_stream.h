// TlsStream: a stream with TLS.
#pragma once

#include <memory>
#include <string>

#include "net/conversation.h"
#include "net/revocation_lists.h"
#include "net/stream.h"
#include "net/tls_context.h"

struct ssl_st;
struct x509_store_ctx_st;

namespace warren::net {

class TlsStream final : public Stream {
 public:
  // `socket` is borrowed. Returns null if OpenSSL cannot allocate memory.
  static std::unique_ptr<TlsStream> Accept(std::shared_ptr<const TlsContext> context, int socket);
  ~TlsStream() override;

  IoResult Handshake() override;
  IoResult Read(char* into, size_t bytes_max) override;
  IoResult Write(const base::BytesChain& chain) override;
  bool HasMore() const override;
  void EndWriting() override;
  std::string Fault() const override { return fault_; }

  // Sets the peer's TLS version, cipher and certificate name. Call after the handshake.
  void Describe(Peer* peer) const;
  // After the handshake: why the certificate was accepted without a revocation list, or empty.
  const std::string& unchecked_reason() const { return revocation_.reason; }

 private:
  TlsStream(std::shared_ptr<const TlsContext> context, ssl_st* ssl, int socket)
      : context_(std::move(context)), ssl_(ssl), socket_(socket) {}
  IoResult ResultOf(int returned);
  static int OnCertificate(int is_ok, x509_store_ctx_st* verification);

  const std::shared_ptr<const TlsContext> context_;
  ssl_st* const ssl_;
  const int socket_;
  std::string fault_;
  RevocationVerdict revocation_;
};

}  // namespace warren::net
