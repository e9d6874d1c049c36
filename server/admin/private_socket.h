// PrivateSocket: a Unix socket to which only its owner can connect.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "net/descriptor.h"

namespace warren::server {

// Between bind() and chmod(), any user with access to the folder could connect. So the socket is
// created in a private temporary folder, and moved to its place when it has the right mode:
//
//     Prepare() --> bind to address() --> Publish() --> FOLDER/NAME, mode 0600
//
// Replaces the socket of an earlier process. The address is short regardless of the folder's path,
// because the address of a Unix socket can have at most 107 bytes. Without /proc, as in a plain
// chroot, it contains that path.
//
// Thread safety: a plain value. Destroy it after its listener.
class PrivateSocket {
 public:
  static absl::StatusOr<PrivateSocket> Prepare(const std::string& folder, std::string name);
  PrivateSocket(PrivateSocket&&) = default;
  ~PrivateSocket();  // Deletes the socket.

  const std::string& address() const { return address_; }  // In gRPC's format: "unix:..."
  absl::Status Publish();

 private:
  PrivateSocket(net::Descriptor folder, net::Descriptor hidden, std::string name)
      : folder_(std::move(folder)), hidden_(std::move(hidden)), name_(std::move(name)) {}

  net::Descriptor folder_;
  net::Descriptor hidden_;
  std::string name_;
  std::string address_;
  bool is_published_ = false;
};

}  // namespace warren::server
