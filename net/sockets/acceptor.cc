#include "net/sockets/acceptor.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace warren::net {
namespace {

// Maximum connections per turn of the loop, so that others are not delayed.
constexpr int kAcceptsMax = 64;
constexpr absl::Duration kPause = absl::Milliseconds(100);

Descriptor OpenReserve() { return Descriptor(open("/dev/null", O_RDONLY | O_CLOEXEC)); }

}  // namespace

Acceptor::Acceptor(Loop* loop, Descriptor socket, bool tls, base::Logger log, Sink sink)
    : loop_(loop),
      socket_(std::move(socket)),
      reserve_(OpenReserve()),
      tls_(tls),
      log_(std::move(log)),
      sink_(std::move(sink)),
      resume_(loop, [this] { loop_->Change(slot_, EPOLLIN); }) {
  slot_ = loop_->Add(socket_.number(), EPOLLIN, this);
}

Acceptor::~Acceptor() { loop_->Remove(slot_); }

void Acceptor::OnReady(uint32_t /*events*/) {
  for (int i = 0; i < kAcceptsMax; ++i) {
    AcceptedSocket accepted{.socket = {}, .peer = {}, .tls = tls_};
    accepted.peer.size = sizeof(accepted.peer.storage);
    accepted.socket = Descriptor(accept4(socket_.number(), accepted.peer.get(), &accepted.peer.size,
                                         SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (accepted.socket.is_open()) {
      sink_(std::move(accepted));
      continue;
    }
    if (errno == EAGAIN) return;
    if (errno == ECONNABORTED || errno == EINTR) continue;
    const int error = errno;
    log_.Error("listener.accept_failed", {{"reason", std::strerror(error)}});
    if ((error == EMFILE || error == ENFILE) && reserve_.is_open()) {
      reserve_.Close();
      Descriptor(accept4(socket_.number(), nullptr, nullptr, SOCK_CLOEXEC)).Close();
      reserve_ = OpenReserve();
    }
    return Pause();
  }
}

void Acceptor::Pause() {
  loop_->Change(slot_, 0);
  resume_.Set(loop_->Now() + kPause);
}

}  // namespace warren::net
