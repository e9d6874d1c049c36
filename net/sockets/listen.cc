#include "net/sockets/listen.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace warren::net {
namespace {

bool SetOption(int socket, int level, int name, int value) {
  return setsockopt(socket, level, name, &value, sizeof(value)) == 0;
}

absl::Status RefusedStatus(const SocketAddress& address, int error) {
  const std::string where = address.ToText();
  switch (error) {
    case EADDRINUSE: {
      const std::string who = WhoListensOn(address.port());
      return absl::AlreadyExistsError(absl::StrCat(
          "cannot listen on ", where, ": the port is in use", who.empty() ? "" : " by ", who));
    }
    case EACCES:
      return absl::PermissionDeniedError(
          absl::StrCat("cannot listen on ", where,
                       ": not permitted; ports below 1024 need the capability "
                       "CAP_NET_BIND_SERVICE"));
    case EADDRNOTAVAIL:
      return absl::NotFoundError(
          absl::StrCat("cannot listen on ", where, ": this machine does not have the address"));
    case EMFILE:
    case ENFILE:
      return absl::ResourceExhaustedError(
          absl::StrCat("cannot listen on ", where, ": ", std::strerror(error)));
    default:
      return absl::UnavailableError(
          absl::StrCat("cannot listen on ", where, ": ", std::strerror(error)));
  }
}

bool IsAnyV6(const SocketAddress& address) { return address.AddressText() == "::"; }

// Binds without SO_REUSEPORT, to detect other processes on the port, even other nodes.
int TryBind(const SocketAddress& address) {
  const Descriptor probe(socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!probe.is_open()) return errno;
  SetOption(probe.number(), SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.family() == AF_INET6) {
    SetOption(probe.number(), IPPROTO_IPV6, IPV6_V6ONLY, IsAnyV6(address) ? 0 : 1);
  }
  return bind(probe.number(), address.get(), address.size) == 0 ? 0 : errno;
}

struct Opened {
  Descriptor socket;
  int error = 0;
};

Opened Open(const SocketAddress& address, bool share, const SocketSettings& settings) {
  Descriptor socket(::socket(address.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.is_open()) return {.socket = {}, .error = errno};
  const int number = socket.number();
  SetOption(number, SOL_SOCKET, SO_REUSEADDR, 1);
  if (address.family() == AF_INET6) {
    SetOption(number, IPPROTO_IPV6, IPV6_V6ONLY, IsAnyV6(address) ? 0 : 1);
  }
  if (share && !SetOption(number, SOL_SOCKET, SO_REUSEPORT, 1)) {
    return {.socket = {}, .error = errno};
  }
  // Must be set before the TCP window is negotiated.
  if (settings.receive_buffer_bytes.has_value()) {
    SetOption(number, SOL_SOCKET, SO_RCVBUF, static_cast<int>(*settings.receive_buffer_bytes));
  }
  if (bind(number, address.get(), address.size) != 0) return {.socket = {}, .error = errno};
  return {.socket = std::move(socket), .error = 0};
}

// Returns the inode numbers of the sockets that listen on the port.
std::set<std::string> ListeningInodes(uint16_t port) {
  std::set<std::string> inodes;
  for (const char* const path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream file(path);
    std::string line;
    while (std::getline(file, line)) {
      std::istringstream words(line);
      std::string slot;
      std::string local;
      std::string remote;
      std::string state;
      std::string skipped;
      std::string inode;
      words >> slot >> local >> remote >> state;
      for (int i = 0; i < 5; ++i) words >> skipped;
      words >> inode;
      constexpr std::string_view kListens = "0A";
      const size_t colon = local.rfind(':');
      uint32_t local_port = 0;
      const bool is_port =
          colon != std::string::npos && absl::SimpleHexAtoi(local.substr(colon + 1), &local_port);
      if (is_port && local_port == port && state == kListens) inodes.insert(inode);
    }
  }
  return inodes;
}

bool HasSocket(const std::filesystem::path& process, const std::set<std::string>& inodes) {
  std::error_code error;
  for (std::filesystem::directory_iterator each(process / "fd", error), end; !error && each != end;
       each.increment(error)) {
    std::error_code link_error;
    const std::string target = std::filesystem::read_symlink(each->path(), link_error).string();
    constexpr std::string_view kPrefix = "socket:[";
    if (link_error || !target.starts_with(kPrefix) || target.back() != ']') continue;
    if (inodes.contains(target.substr(kPrefix.size(), target.size() - kPrefix.size() - 1))) {
      return true;
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<Bound> Bind(const SocketAddress& address, size_t sockets_max,
                           const SocketSettings& settings) {
  if (address.port() != 0) {
    const int error = TryBind(address);
    if (error == EAFNOSUPPORT && IsAnyV6(address)) {
      auto any_v4 = ParseAddress("0.0.0.0", address.port());
      return Bind(*any_v4, sockets_max, settings);  // The machine has no IPv6.
    }
    if (error != 0) return RefusedStatus(address, error);
  }
  Bound bound;
  bound.address = address;
  for (size_t i = 0; i < sockets_max; ++i) {
    Opened opened = Open(bound.address, sockets_max > 1, settings);
    if (opened.error == EAFNOSUPPORT && IsAnyV6(address)) {
      auto any_v4 = ParseAddress("0.0.0.0", address.port());
      return Bind(*any_v4, sockets_max, settings);
    }
    if (opened.error == ENOPROTOOPT && i == 0) {
      opened = Open(bound.address, false, settings);
      sockets_max = 1;
    }
    if (opened.error != 0) return RefusedStatus(bound.address, opened.error);
    if (i == 0) bound.address = LocalAddressOf(opened.socket.number());
    bound.sockets.push_back(std::move(opened.socket));
  }
  return bound;
}

absl::Status Listen(const std::vector<Descriptor>& sockets, const SocketSettings& settings) {
  const SocketAddress address = LocalAddressOf(sockets.front().number());
  // Sockets with SO_REUSEPORT would share the port with another node.
  int error = TryBind(address);
  for (size_t i = 0; i < sockets.size() && error == 0; ++i) {
    if (listen(sockets[i].number(), settings.backlog) != 0) error = errno;
  }
  return error == 0 ? absl::OkStatus() : RefusedStatus(address, error);
}

void SetSocketOptions(int socket, const SocketSettings& settings) {
  if (settings.nodelay) SetOption(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  if (settings.keepalive) SetOption(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  if (settings.send_buffer_bytes.has_value()) {
    SetOption(socket, SOL_SOCKET, SO_SNDBUF, static_cast<int>(*settings.send_buffer_bytes));
  }
}

std::string WhoListensOn(uint16_t port) {
  const std::set<std::string> inodes = ListeningInodes(port);
  if (inodes.empty()) return "";
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc", error), end; !error && each != end;
       each.increment(error)) {
    const std::string name = each->path().filename().string();
    uint32_t process = 0;
    if (!absl::SimpleAtoi(name, &process) || !HasSocket(each->path(), inodes)) continue;
    std::ifstream file(each->path() / "comm");
    std::string program;
    std::getline(file, program);
    return absl::StrCat("process ", process, program.empty() ? "" : " (", program,
                        program.empty() ? "" : ")");
  }
  return "";
}

}  // namespace warren::net
