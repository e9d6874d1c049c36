// Stream: transfers bytes over a socket, plaintext or with TLS.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/bytes_chain.h"

namespace warren::net {

enum class IoStatus : uint8_t {
  kDone,        // Some bytes were transferred.
  kWouldBlock,  // Wait until the socket is readable, or writable if `waits_for_writing` is set.
  kEnd,         // The peer closed its side normally.
  kBroken,      // The connection failed.
};

struct IoResult {
  IoStatus status = IoStatus::kDone;
  size_t bytes = 0;
  // For kWouldBlock. TLS may need to write before it can read, and vice versa.
  bool waits_for_writing = false;
  // For kWouldBlock of a handshake. The socket reports no event when the list has arrived.
  bool waits_for_list = false;
};

// Thread safety: one thread at a time.
class Stream {
 public:
  virtual ~Stream() = default;
  // Call first, and repeat it until the result is kDone.
  virtual IoResult Handshake() = 0;
  virtual IoResult Read(char* into, size_t bytes_max) = 0;
  // Writes as many bytes from the front of `chain` as possible; the caller must remove them.
  virtual IoResult Write(const base::BytesChain& chain) = 0;
  // Returns true if Read() can return buffered data, for which the socket reports no event.
  virtual bool HasMore() const = 0;
  // Ends the output and informs the peer, which may still send data.
  virtual void EndWriting() = 0;
  // Returns the reason for kBroken, for the log.
  virtual std::string Fault() const = 0;
};

class PlainStream final : public Stream {
 public:
  explicit PlainStream(int socket) : socket_(socket) {}  // `socket` is borrowed.

  IoResult Handshake() override { return {}; }
  IoResult Read(char* into, size_t bytes_max) override;
  IoResult Write(const base::BytesChain& chain) override;
  bool HasMore() const override { return false; }
  void EndWriting() override;
  std::string Fault() const override;

 private:
  const int socket_;
  int error_ = 0;
};

}  // namespace warren::net
