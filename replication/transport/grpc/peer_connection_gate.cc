#include "replication/transport/grpc/peer_connection_gate.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/check.h"
#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "replication/transport/grpc/stranger_limit.h"

namespace warren::replication {
namespace {

constexpr int kBacklog = 512;
constexpr absl::Duration kPause = absl::Milliseconds(100);
constexpr int kOverdueCheckMilliseconds = 250;
constexpr char kTlsHandshake = 0x16;  // RFC 8446, section 5.1: the type of a record.

// Sent to an HTTP/2 client without TLS. gRPC calls this "an http1.x server", and curl displays it.
constexpr std::string_view kTlsWanted =
    "HTTP/1.1 426 Upgrade Required\r\nConnection: close\r\nContent-Length: 47\r\n\r\n"
    "this node speaks TLS, and its caller plaintext\n";
// Sent to a client with TLS. OpenSSL reports "wrong version number".
constexpr std::string_view kPlaintextWanted = "this node speaks plaintext, and its caller TLS\n";
static_assert(kTlsWanted.size() - kTlsWanted.rfind('\r') == 2 + 47);

std::string TextOf(const sockaddr_storage& address, socklen_t size) {
  char host[NI_MAXHOST];
  char service[NI_MAXSERV];
  const int error =
      getnameinfo(reinterpret_cast<const sockaddr*>(&address), size, host, sizeof(host), service,
                  sizeof(service), NI_NUMERICHOST | NI_NUMERICSERV);
  return error == 0 ? absl::StrCat(host, ":", service) : "unknown";
}

std::string HostOfCaller(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

absl::Status ErrnoStatus(const std::string& what) {
  return absl::UnavailableError(absl::StrCat(what, ": ", std::strerror(errno)));
}

absl::StatusOr<int> Listen(const addrinfo& at, const std::string& text) {
  const int fd =
      socket(at.ai_family, at.ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, at.ai_protocol);
  if (fd < 0 && errno == EAFNOSUPPORT) return absl::UnimplementedError("the machine has no IPv6");
  if (fd < 0) return ErrnoStatus(absl::StrCat("socket for ", text));
  const int on = 1;
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  const int off = 0;
  if (at.ai_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
  if (bind(fd, at.ai_addr, at.ai_addrlen) == 0 && listen(fd, kBacklog) == 0) return fd;
  const absl::Status status = ErrnoStatus(absl::StrCat("cannot listen on ", text));
  close(fd);
  return status;
}

absl::StatusOr<int> ListenAtPath(const std::string& path) {
  sockaddr_un name = {};
  if (path.size() >= sizeof(name.sun_path))
    return absl::InvalidArgumentError(absl::StrCat("the path ", path, " is too long"));
  name.sun_family = AF_UNIX;
  path.copy(name.sun_path, path.size());
  addrinfo at = {};
  at.ai_family = AF_UNIX;
  at.ai_socktype = SOCK_STREAM;
  at.ai_addr = reinterpret_cast<sockaddr*>(&name);
  at.ai_addrlen = sizeof(name);
  return Listen(at, path);
}

absl::StatusOr<int> ListenAt(const std::string& address) {
  if (address.starts_with("unix:/")) return ListenAtPath(address.substr(address.find('/')));
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) {
    return absl::InvalidArgumentError(absl::StrCat("address '", address, "' is not host:port"));
  }
  std::string host = address.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.empty() ? nullptr : host.c_str(), address.c_str() + colon + 1,
                                &hints, &found);
  if (error != 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("address '", address, "': ", gai_strerror(error)));
  }
  absl::StatusOr<int> listener = Listen(*found, address);
  freeaddrinfo(found);
  if (!absl::IsUnimplemented(listener.status())) return listener;
  if (host == "::") return ListenAt("0.0.0.0" + address.substr(colon));
  return absl::UnavailableError(
      absl::StrCat("cannot listen on ", address, ": ", listener.status().message()));
}

uint16_t PortOf(int fd) {
  sockaddr_storage address = {};
  socklen_t size = sizeof(address);
  if (getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) != 0) return 0;
  if (address.ss_family == AF_UNIX) return 0;
  return ntohs(address.ss_family == AF_INET6
                   ? reinterpret_cast<const sockaddr_in6&>(address).sin6_port
                   : reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

}  // namespace

absl::StatusOr<std::unique_ptr<PeerConnectionGate>> PeerConnectionGate::Open(
    const std::string& address, const Options& options) {
  WARREN_ASSIGN_OR_RETURN(const int listener, ListenAt(address));
  const int wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (wake_fd < 0) {
    const absl::Status status = ErrnoStatus("eventfd");
    close(listener);
    return status;
  }
  return std::unique_ptr<PeerConnectionGate>(
      new PeerConnectionGate(options, listener, wake_fd, PortOf(listener)));
}

PeerConnectionGate::~PeerConnectionGate() {
  Stop();
  for (const Caller& caller : callers_) close(caller.fd);
  close(listener_);
  close(wake_fd_);
}

void PeerConnectionGate::Start(Acceptors acceptors) {
  WARREN_CHECK(options_.unproven != nullptr);
  acceptors_ = std::move(acceptors);
  thread_ = std::thread([this] { Run(); });
}

void PeerConnectionGate::Stop() {
  if (!thread_.joinable()) return;
  eventfd_write(wake_fd_, 1);
  thread_.join();
  shutdown(listener_, SHUT_RDWR);  // Refuses later connections.
}

void PeerConnectionGate::Run() {
  base::NameThisThread("peers, new");
  std::vector<pollfd> polled;
  for (;;) {
    polled.assign({{.fd = wake_fd_, .events = POLLIN, .revents = 0},
                   {.fd = listener_, .events = POLLIN, .revents = 0}});
    for (const Caller& caller : callers_) {
      polled.push_back({.fd = caller.fd, .events = POLLIN, .revents = 0});
    }
    const bool is_quiet = callers_.empty() && options_.unproven->size() == 0;
    const int timeout = is_quiet ? -1 : kOverdueCheckMilliseconds;
    // It also fails while the limit on descriptors is lower than their number.
    if (poll(polled.data(), polled.size(), timeout) < 0 && errno != EINTR) absl::SleepFor(kPause);
    if (eventfd_t stops = 0; eventfd_read(wake_fd_, &stops) == 0) return;
    for (const std::string& peer : options_.unproven->TakeReleased())
      rate_.Refund(HostOfCaller(peer));
    for (auto it = callers_.begin(); it != callers_.end();) {
      const Verdict verdict = Look(*it);
      if (verdict == Verdict::kWait) {
        ++it;
        continue;
      }
      Settle(*it, verdict);
      it = callers_.erase(it);
    }
    options_.unproven->EndOverdue(options_.clock->Now());
    Admit();
  }
}

void PeerConnectionGate::Admit() {
  sockaddr_storage address = {};
  socklen_t size = sizeof(address);
  const int fd = accept4(listener_, reinterpret_cast<sockaddr*>(&address), &size,
                         SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd < 0) {
    // The listener remains readable while no file descriptor is available for the waiting
    // connection.
    const bool lacks_descriptor = errno == EMFILE || errno == ENFILE;
    const bool lacks_memory = errno == ENOBUFS || errno == ENOMEM;
    if (lacks_memory || (lacks_descriptor && !CloseOldest())) absl::SleepFor(kPause);
    return;
  }
  // A new descriptor gets the lowest free number, so all lower numbers are in use. Close two
  // connections for each new one, because gRPC's connections need two descriptors.
  if (static_cast<uint64_t>(fd) >= options_.descriptors_max) {
    const bool has_room = CloseOldest();
    CloseOldest();
    if (!has_room) {
      close(fd);
      return;
    }
  }
  if (callers_.size() >= UnauthenticatedMax()) CloseOldest();
  callers_.push_back({.fd = fd,
                      .address = TextOf(address, size),
                      .since = options_.clock->Now(),
                      .timeout = options_.unproven->timeout()});
}

bool PeerConnectionGate::CloseOldest() {
  if (callers_.empty()) return options_.unproven->EndOldest();
  close(callers_.front().fd);
  callers_.pop_front();
  return true;
}

// The strangers at all gates together must leave most descriptors to clients.
size_t PeerConnectionGate::UnauthenticatedMax() const {
  constexpr uint64_t kShareOfDescriptors = 32;
  constexpr uint64_t kLeast = 16;
  return std::clamp<uint64_t>(options_.descriptors_max / kShareOfDescriptors, kLeast,
                              UnauthenticatedConnections::kConnectionsMax);
}

bool PeerConnectionGate::Track(const Caller& caller, base::MonotonicTime now) {
  if (port_ == 0) return true;
  if (!rate_.Admits(HostOfCaller(caller.address), now)) return false;
  if (options_.unproven->size() >= UnauthenticatedMax()) options_.unproven->EndOldest();
  // gRPC sets no options on such connections. Nagle's algorithm would add round trips.
  const int on = 1;
  setsockopt(caller.fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return options_.unproven->Add(caller.fd, caller.address, now);
}

PeerConnectionGate::Verdict PeerConnectionGate::Look(const Caller& caller) const {
  char first = 0;
  const ssize_t got = recv(caller.fd, &first, 1, MSG_PEEK);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
    const bool waits = options_.clock->Now() - caller.since < caller.timeout;
    return waits ? Verdict::kWait : Verdict::kOverdue;
  }
  if (got <= 0) return Verdict::kGone;
  return first == kTlsHandshake ? Verdict::kTls : Verdict::kPlaintext;
}

void PeerConnectionGate::Settle(const Caller& caller, Verdict verdict) {
  const base::MonotonicTime now = options_.clock->Now();
  if (verdict == Verdict::kOverdue) options_.unproven->CountTimeout(caller.timeout, now);
  if (verdict == Verdict::kTls || verdict == Verdict::kPlaintext) {
    const auto& acceptor = verdict == Verdict::kTls ? acceptors_.tls : acceptors_.plaintext;
    if (acceptor == nullptr) {
      TurnAway(caller, verdict);
    } else if (Track(caller, now)) {
      if (verdict == Verdict::kPlaintext && port_ != 0) BeginStrangerLimit(caller.fd);
      grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
      connection.listener_fd = listener_;
      connection.fd = caller.fd;
      acceptor->HandleNewConnection(&connection);
      return;
    }
  }
  close(caller.fd);
}

void PeerConnectionGate::TurnAway(const Caller& caller, Verdict protocol) {
  const bool wants_tls = protocol == Verdict::kPlaintext;
  if (repeats_.ShouldLog(HostOfCaller(caller.address), options_.clock->Now())) {
    options_.log.Warning(
        "peer.refused",
        {{"address", caller.address},
         {"reason", wants_tls ? "plaintext: this node requires TLS, but the caller uses plaintext"
                              : "tls: this node uses plaintext, but the caller uses TLS"}});
  }
  const std::string_view answer = wants_tls ? kTlsWanted : kPlaintextWanted;
  // Read the received data. Otherwise closing would reset the connection and discard the answer.
  char unread[4096];
  while (recv(caller.fd, unread, sizeof(unread), 0) > 0) {
  }
  [[maybe_unused]] const ssize_t sent =
      send(caller.fd, answer.data(), answer.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  shutdown(caller.fd, SHUT_WR);
}

}  // namespace warren::replication
