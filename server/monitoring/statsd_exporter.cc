#include "server/monitoring/statsd_exporter.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"

namespace warren::server {
namespace {

absl::Status Send(const StatsdSettings& to, const std::vector<std::string>& datagrams) {
  addrinfo hints = {};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(to.host.c_str(), absl::StrCat(to.port).c_str(), &hints, &found);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, &freeaddrinfo);
  const int socket = ::socket(address->ai_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket < 0) return absl::UnavailableError("no socket is available");
  for (const std::string& datagram : datagrams) {
    // Not repeated after an error: the next sample contains newer values.
    (void)sendto(socket, datagram.data(), datagram.size(), 0, address->ai_addr,
                 address->ai_addrlen);
  }
  close(socket);
  return absl::OkStatus();
}

}  // namespace

StatsdExporter::StatsdExporter(const StatsdSettings& settings, const std::string& node_name,
                               std::function<StatsdSample()> collect, base::Logger log)
    : settings_(settings),
      prefix_(settings.prefix.empty() ? node_name : settings.prefix),
      collect_(std::move(collect)),
      log_(std::move(log)),
      thread_("statsd", absl::ZeroDuration(), [this] {
        SendSample();
        return settings_.interval;
      }) {}

void StatsdExporter::SendSample() {
  const StatsdSample sample = collect_();
  const absl::Status sent = Send(settings_, StatsdDatagrams(StatsdLines(prefix_, sample, sent_)));
  if (!sent.ok() && !has_failed_) {
    log_.Warning("statsd.not_sent", {{"host", settings_.host}, {"why", sent.ToString()}});
  }
  has_failed_ = !sent.ok();
  if (sent.ok()) sent_ = sample.node.totals.counters;
}

}  // namespace warren::server
