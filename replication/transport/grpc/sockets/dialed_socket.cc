#include "replication/transport/grpc/sockets/dialed_socket.h"

#include <fcntl.h>
#include <grpc/support/sync.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <mutex>
#include <utility>

#include "base/clock.h"
#include "replication/transport/grpc/sockets/tcp_state.h"

// The argument of ChannelArguments::SetSocketMutator(). Declared in
// src/core/lib/iomgr/socket_mutator.h, which is not installed.
// NOLINTBEGIN(readability-identifier-naming)
struct grpc_mutate_socket_info;
struct grpc_socket_mutator_vtable {
  bool (*mutate_fd)(int fd, grpc_socket_mutator* mutator);
  int (*compare)(grpc_socket_mutator* a, grpc_socket_mutator* b);
  void (*destroy)(grpc_socket_mutator* mutator);
  bool (*mutate_fd_2)(const grpc_mutate_socket_info* info, grpc_socket_mutator* mutator);
};
struct grpc_socket_mutator {
  const grpc_socket_mutator_vtable* vtable;
  gpr_refcount refcount;
};
void grpc_socket_mutator_init(grpc_socket_mutator* mutator,
                              const grpc_socket_mutator_vtable* vtable);
// NOLINTEND(readability-identifier-naming)

namespace warren::replication {

struct DialedSocket::State {
  // Require mutex.
  void Set(int level, int option, int64_t value) const {
    const int number = static_cast<int>(value);
    setsockopt(fd, level, option, &number, sizeof(number));
  }
  void ApplySilenceLimit() const {
    Set(IPPROTO_TCP, TCP_USER_TIMEOUT, absl::ToInt64Milliseconds(silence_limit));
    // Probes cover the time in which no data is unacknowledged. Their unit is seconds.
    const int64_t interval = std::max<int64_t>(1, absl::ToInt64Seconds(silence_limit / 2));
    Set(IPPROTO_TCP, TCP_KEEPIDLE, interval);
    Set(IPPROTO_TCP, TCP_KEEPINTVL, interval);
    Set(SOL_SOCKET, SO_KEEPALIVE, 1);
  }

  const base::SystemClock clock{};
  std::mutex mutex;  // Guards all members below.
  int fd = -1;
  base::MonotonicTime created;
  absl::Duration silence_limit;
  bool is_closed = false;
};

// gRPC calls it for each new socket, before it connects. gRPC owns it.
struct DialedSocket::Mutator : grpc_socket_mutator {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): it overlooks the base's initialiser.
  explicit Mutator(std::shared_ptr<State> shared)
      : grpc_socket_mutator(), state(std::move(shared)) {
    static constexpr grpc_socket_mutator_vtable kFunctions = {
        .mutate_fd = &Mutate, .compare = &Compare, .destroy = &Destroy, .mutate_fd_2 = nullptr};
    grpc_socket_mutator_init(this, &kFunctions);
  }

  static bool Mutate(int fd, grpc_socket_mutator* mutator) {
    State& shared = *static_cast<Mutator*>(mutator)->state;
    const std::lock_guard lock(shared.mutex);
    if (shared.is_closed) return false;
    if (shared.fd >= 0) close(shared.fd);
    shared.fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    shared.created = shared.clock.Now();
    shared.ApplySilenceLimit();
    return shared.fd >= 0;
  }
  static int Compare(grpc_socket_mutator* a, grpc_socket_mutator* b) {
    return static_cast<int>(std::less<>()(b, a)) - static_cast<int>(std::less<>()(a, b));
  }
  static void Destroy(grpc_socket_mutator* mutator) { delete static_cast<Mutator*>(mutator); }

  const std::shared_ptr<State> state;
};

DialedSocket::DialedSocket() : state_(std::make_shared<State>()) {}

void DialedSocket::Attach(absl::Duration silence_limit, grpc::ChannelArguments* arguments) {
  SetSilenceLimit(silence_limit);
  arguments->SetSocketMutator(std::make_unique<Mutator>(state_).release());
}

void DialedSocket::SetSilenceLimit(absl::Duration limit) {
  const std::lock_guard lock(state_->mutex);
  state_->silence_limit = limit;
  if (state_->fd >= 0) state_->ApplySilenceLimit();
}

void DialedSocket::Close() {
  const std::lock_guard lock(state_->mutex);
  state_->is_closed = true;
  if (state_->fd < 0) return;
  shutdown(state_->fd, SHUT_RDWR);  // gRPC notices the shutdown and closes its own descriptor.
  close(std::exchange(state_->fd, -1));
}

absl::Duration DialedSocket::UnansweredFor() const {
  const std::lock_guard lock(state_->mutex);
  if (state_->fd < 0 || WasAccepted(TcpStateOf(state_->fd))) return absl::ZeroDuration();
  return state_->clock.Now() - state_->created;
}

absl::Duration DialedSocket::QuietFor() const {
  const std::lock_guard lock(state_->mutex);
  if (state_->fd < 0) return absl::ZeroDuration();
  const absl::Duration age = state_->clock.Now() - state_->created;
  const tcp_info tcp = TcpStateOf(state_->fd);
  return WasAccepted(tcp) ? std::min(age, absl::Milliseconds(tcp.tcpi_last_data_recv)) : age;
}

absl::Duration DialedSocket::RoundTrip() const {
  const std::lock_guard lock(state_->mutex);
  return absl::Microseconds(TcpStateOf(state_->fd).tcpi_rtt);
}

bool DialedSocket::WasRetransmitting() const {
  const std::lock_guard lock(state_->mutex);
  const tcp_info tcp = TcpStateOf(state_->fd);
  return tcp.tcpi_retransmits > 0 || tcp.tcpi_probes > 0 || tcp.tcpi_backoff > 0;
}

}  // namespace warren::replication
