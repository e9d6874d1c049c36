#include "cli/connection/port_probe.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"

namespace warren::cli {
namespace {

constexpr int kTimeoutMs = 5000;

// Returns 0, or the error number.
int TryAddress(const addrinfo& address) {
  const int probe = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (probe < 0) return errno;
  int fault = connect(probe, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
  if (fault == EINPROGRESS) {
    pollfd done = {.fd = probe, .events = POLLOUT, .revents = 0};
    fault = ETIMEDOUT;
    if (poll(&done, 1, kTimeoutMs) > 0) {
      socklen_t size = sizeof(fault);
      getsockopt(probe, SOL_SOCKET, SO_ERROR, &fault, &size);
    }
  }
  close(probe);
  return fault;
}

// Returns 0 if an address of the host accepts the connection, otherwise an error number. A refusal
// takes precedence over an unusable address, but not over a silent one.
absl::StatusOr<int> TryHost(const std::string& host, uint32_t port) {
  addrinfo wanted = {};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int failed = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
  if (failed != 0) return absl::UnavailableError(absl::StrCat(host, ": ", gai_strerror(failed)));
  int fault = 0;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    const int result = TryAddress(*each);
    const bool keeps = fault == ETIMEDOUT || (fault == ECONNREFUSED && result != ETIMEDOUT);
    if (result == 0 || !keeps) fault = result;
    if (fault == 0) break;
  }
  freeaddrinfo(found);
  return fault;
}

}  // namespace

absl::Status ProbePort(const std::string& host, uint32_t port) {
  const absl::StatusOr<int> fault = TryHost(host, port);
  if (!fault.ok()) return fault.status();
  return *fault == 0 ? absl::OkStatus() : absl::UnavailableError(std::strerror(*fault));
}

bool IsPortClosed(const std::string& host, uint32_t port) {
  return TryHost(host, port).value_or(0) == ECONNREFUSED;
}

std::string HostToProbe(const std::string& node_host, std::string interface) {
  if (!node_host.empty()) return node_host;
  if (interface.starts_with('[')) interface = interface.substr(1, interface.size() - 2);
  const bool is_any = interface.empty() || interface == "::" || interface == "0.0.0.0";
  return is_any ? "localhost" : interface;
}

}  // namespace warren::cli
