#include "replication/transport/grpc/testing/slow_link.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <utility>

namespace warren::replication {

SlowLink::SlowLink(const std::string& target, absl::Duration delay, absl::Duration first_delay)
    : target_(target), delay_(delay), first_delay_(first_delay) {
  WARREN_CHECK(listen(port_.fd(), SOMAXCONN) == 0);
  acceptor_ = std::thread([this] { Accept(); });
}

SlowLink::~SlowLink() {
  shutdown(port_.fd(), SHUT_RDWR);
  acceptor_.join();
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_all();
  clients_.insert(clients_.end(), servers_.begin(), servers_.end());
  for (const int fd : clients_) shutdown(fd, SHUT_RDWR);
  for (std::thread& thread : forwarders_) thread.join();
  for (const int fd : clients_) close(fd);
}

size_t SlowLink::OpenAmongFirst(size_t count) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return clients_.size() >= count; });
  size_t open = 0;
  for (size_t i = 0; i < count; ++i) {
    pollfd client = {.fd = clients_[i], .events = POLLRDHUP, .revents = 0};
    if (poll(&client, 1, 0) == 0) ++open;
  }
  return open;
}

void SlowLink::Accept() {
  for (int client = 0; (client = accept4(port_.fd(), nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
    const int server = ConnectToLoopback(target_);
    const std::lock_guard lock(mutex_);
    clients_.push_back(client);
    servers_.push_back(server);
    forwarders_.emplace_back([this, client, server] { Forward(client, server, first_delay_); });
    forwarders_.emplace_back([this, client, server] { Forward(server, client, {}); });
    changed_.notify_all();
  }
}

void SlowLink::Forward(int from, int to, absl::Duration first_delay) {
  std::array<char, 65'536> buffer = {};
  for (ssize_t got = 0; (got = recv(from, buffer.data(), buffer.size(), 0)) > 0;) {
    const absl::Duration delay = delay_ + std::exchange(first_delay, {});
    std::unique_lock lock(mutex_);
    if (changed_.wait_for(lock, absl::ToChronoNanoseconds(delay), [this] { return is_stopped_; })) {
      return;
    }
    lock.unlock();
    if (send(to, buffer.data(), static_cast<size_t>(got), MSG_NOSIGNAL) != got) break;
  }
  shutdown(to, SHUT_WR);
}

}  // namespace warren::replication
