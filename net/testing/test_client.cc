#include "net/testing/test_client.h"

#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <algorithm>
#include <array>

#include "net/address.h"

namespace warren::net {

TestClient::TestClient(uint16_t port) : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  const timeval timeout = {.tv_sec = 20, .tv_usec = 0};
  setsockopt(socket_.number(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
  setsockopt(socket_.number(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
  const auto address = ParseAddress("127.0.0.1", port);
  if (connect(socket_.number(), address->get(), address->size) != 0) socket_.Close();
}

TestClient::~TestClient() {
  SSL_free(ssl_);
  SSL_CTX_free(context_);
}

bool TestClient::StartTls(const TestTls& tls) {
  context_ = SSL_CTX_new(TLS_client_method());
  SSL_CTX_load_verify_file(context_, tls.ca.c_str());
  SSL_CTX_set_verify(context_, SSL_VERIFY_PEER, nullptr);
  if (tls.version_max != 0) {
    SSL_CTX_set_security_level(context_, 0);
    SSL_CTX_set_min_proto_version(context_, tls.version_max);
    SSL_CTX_set_max_proto_version(context_, tls.version_max);
  }
  if (!tls.certificate.empty()) {
    SSL_CTX_use_certificate_file(context_, tls.certificate.c_str(), SSL_FILETYPE_PEM);
    SSL_CTX_use_PrivateKey_file(context_, tls.key.c_str(), SSL_FILETYPE_PEM);
  }
  ssl_ = SSL_new(context_);
  SSL_set_fd(ssl_, socket_.number());
  return SSL_connect(ssl_) == 1;
}

std::string TestClient::ServerName() const {
  X509* const certificate = SSL_get1_peer_certificate(ssl_);
  std::array<char, 256> name = {};
  X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name.data(),
                            static_cast<int>(name.size()));
  X509_free(certificate);
  return name.data();
}

bool TestClient::Send(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ssl_ != nullptr
                             ? SSL_write(ssl_, bytes.data(),
                                         static_cast<int>(std::min<size_t>(bytes.size(), 1 << 20)))
                             : send(socket_.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) return false;
    bytes.remove_prefix(static_cast<size_t>(sent));
  }
  return true;
}

int TestClient::ReceiveSome(char* into, size_t bytes_max) {
  if (ssl_ == nullptr) return static_cast<int>(recv(socket_.number(), into, bytes_max, 0));
  const int count = SSL_read(ssl_, into, static_cast<int>(bytes_max));
  if (count > 0) return count;
  return SSL_get_error(ssl_, count) == SSL_ERROR_ZERO_RETURN ? 0 : -1;
}

std::string TestClient::Receive(size_t bytes) {
  std::string received(bytes, '\0');
  size_t have = 0;
  while (have < bytes) {
    const int count = ReceiveSome(received.data() + have, bytes - have);
    if (count <= 0) break;
    have += static_cast<size_t>(count);
  }
  received.resize(have);
  return received;
}

std::optional<std::string> TestClient::ReceiveAll() {
  std::string received;
  std::array<char, 4096> part = {};
  while (true) {
    const int count = ReceiveSome(part.data(), part.size());
    if (count < 0) return std::nullopt;
    if (count == 0) return received;
    received.append(part.data(), static_cast<size_t>(count));
  }
}

void TestClient::EndWriting() { shutdown(socket_.number(), SHUT_WR); }

void TestClient::Reset() {
  const linger at_once = {.l_onoff = 1, .l_linger = 0};
  setsockopt(socket_.number(), SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  socket_.Close();
}

}  // namespace warren::net
