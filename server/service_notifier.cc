#include "server/service_notifier.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/numbers.h"

namespace warren::server {
namespace {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

ServiceManager ReadServiceManager() {
  ServiceManager manager{.socket = Variable("NOTIFY_SOCKET")};
  int64_t microseconds = 0;
  int64_t process = getpid();  // The variable is inherited: it may be meant for a parent.
  const std::string meant = Variable("WATCHDOG_PID");
  const bool is_ours = meant.empty() || (absl::SimpleAtoi(meant, &process) && process == getpid());
  if (is_ours && absl::SimpleAtoi(Variable("WATCHDOG_USEC"), &microseconds) && microseconds > 0) {
    manager.watchdog = absl::Microseconds(microseconds);
  }
  return manager;
}

ServiceNotifier::ServiceNotifier(ServiceManager manager, std::function<bool()> is_alive)
    : manager_(std::move(manager)) {
  if (manager_.socket.empty() || manager_.watchdog <= absl::ZeroDuration()) return;
  watchdog_.emplace("watchdog", absl::ZeroDuration(), [this, is_alive = std::move(is_alive)] {
    if (is_alive()) Send("WATCHDOG=1");
    return manager_.watchdog / 2;
  });
}

void ServiceNotifier::Send(std::string_view state) const {
  sockaddr_un address = {};
  const std::string& path = manager_.socket;
  if (path.empty() || path.size() >= sizeof(address.sun_path)) return;
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.data(), path.size());
  if (path.front() == '@') address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const int descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return;
  static_cast<void>(sendto(descriptor, state.data(), state.size(), MSG_NOSIGNAL,
                           reinterpret_cast<const sockaddr*>(&address), length));
  close(descriptor);
}

}  // namespace warren::server
