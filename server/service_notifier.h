// ServiceNotifier: reports the state of the process to systemd with the protocol of sd_notify(3).
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "base/threads/repeating_thread.h"

namespace warren::server {

// The environment variables that systemd sets for a service of Type=notify.
struct ServiceManager {
  // NOTIFY_SOCKET: a path, or '@' and the name of an abstract socket. Empty: no reports are
  // requested.
  std::string socket{};
  // WATCHDOG_USEC: the service is killed if it sends no report for this time. Zero: no watchdog.
  absl::Duration watchdog = absl::ZeroDuration();
};
ServiceManager ReadServiceManager();

// While is_alive() returns true, reports twice per watchdog interval that the process works.
// Messages that cannot be sent are dropped, because the service also works without systemd.
//
// Thread safety: with a watchdog, it has its own thread, which calls is_alive(). Signals must be
// blocked before the constructor is called.
class ServiceNotifier {
 public:
  ServiceNotifier(ServiceManager manager, std::function<bool()> is_alive);
  ServiceNotifier(const ServiceNotifier&) = delete;
  ServiceNotifier& operator=(const ServiceNotifier&) = delete;

  // Sends "READY=1", "STOPPING=1" or "STATUS=text"; several are separated by line breaks.
  void Send(std::string_view state) const;

 private:
  const ServiceManager manager_;
  std::optional<base::RepeatingThread> watchdog_;
};

}  // namespace warren::server
