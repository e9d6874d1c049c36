#include "net/sockets/listeners.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/blocking_counter.h"

#include "base/status_macros.h"

namespace warren::net {
namespace {

absl::Status Named(const std::string& key, const absl::Status& status) {
  return absl::Status(status.code(), absl::StrCat(key, ": ", status.message()));
}

}  // namespace

absl::Status Listeners::Open(std::vector<ListenerSettings> listeners, const SocketSettings& sockets,
                             size_t loops) {
  listeners_ = std::move(listeners);
  sockets_ = sockets;
  loops_ = loops;
  return OpenAgain();
}

absl::Status Listeners::OpenAgain() {
  reports_.clear();
  acceptors_.clear();
  for (ListenerSettings& listener : listeners_) WARREN_RETURN_IF_ERROR(OpenOne(&listener));
  return absl::OkStatus();
}

absl::Status Listeners::OpenOne(ListenerSettings* listener) {
  auto addresses = Resolve(listener->endpoint);
  if (!addresses.ok()) return Named(listener->key, addresses.status());
  for (SocketAddress& address : *addresses) {
    // A name such as "localhost" may have several addresses. All use the port of the first one.
    address.SetPort(listener->endpoint.port);
    auto bound = Bind(address, loops_, sockets_);
    if (!bound.ok()) return Named(listener->key, bound.status());
    listener->endpoint.port = bound->address.port();
    reports_.push_back({.name = listener->name,
                        .tls = listener->tls,
                        .address = bound->address.ToText(),
                        .port = bound->address.port()});
    opened_.push_back(
        {.key = listener->key, .sockets = std::move(bound->sockets), .tls = listener->tls});
  }
  return absl::OkStatus();
}

absl::Status Listeners::Listen() {
  absl::Status first_error;
  for (size_t i = 0; i < opened_.size();) {
    const absl::Status listening = net::Listen(opened_[i].sockets, sockets_);
    if (listening.ok()) {
      ++i;
      continue;
    }
    first_error.Update(Named(opened_[i].key, listening));
    opened_.erase(opened_.begin() + static_cast<ptrdiff_t>(i));
    reports_.erase(reports_.begin() + static_cast<ptrdiff_t>(i));
  }
  return first_error;
}

void Listeners::Start(std::vector<SocketShard*> shards, Post post, base::Logger log,
                      std::vector<Service> services) {
  services_ = std::move(services);
  shards_ = std::move(shards);
  post_ = std::move(post);
  for (size_t loop = 0; loop < shards_.size(); ++loop) {
    acceptors_.push_back(std::make_shared<std::vector<std::unique_ptr<Acceptor>>>());
  }
  for (Opened& opened : opened_) {
    const bool alone = opened.sockets.size() < shards_.size();
    for (size_t loop = 0; loop < opened.sockets.size(); ++loop) {
      post_(loop, [accept_on = &shards_[loop]->loop(), mine = acceptors_[loop],
                   socket = std::move(opened.sockets[loop]), tls = opened.tls, log,
                   sink = SinkOf(loop, alone)]() mutable {
        mine->push_back(std::make_unique<Acceptor>(accept_on, std::move(socket), tls,
                                                   std::move(log), std::move(sink)));
      });
    }
  }
  opened_.clear();
}

Acceptor::Sink Listeners::SinkOf(size_t loop, bool alone) {
  const auto take = [shards = shards_, services = services_](size_t to, AcceptedSocket accepted) {
    shards[to]->Take(std::move(accepted),
                     services.empty() ? std::nullopt : std::optional(services[to]));
  };
  if (!alone) return [take, loop](AcceptedSocket accepted) { take(loop, std::move(accepted)); };
  // Distributes the connections of one socket to all loops in turn.
  return [take, loops = shards_.size(), post = post_,
          next = size_t{0}](AcceptedSocket accepted) mutable {
    const size_t to = next++ % loops;
    post(to,
         [take, to, accepted = std::move(accepted)]() mutable { take(to, std::move(accepted)); });
  };
}

void Listeners::Stop() {
  absl::BlockingCounter open(static_cast<int>(acceptors_.size()));
  for (size_t loop = 0; loop < acceptors_.size(); ++loop) {
    post_(loop, [mine = acceptors_[loop], &open] {
      mine->clear();
      open.DecrementCount();
    });
  }
  open.Wait();
  opened_.clear();
}

}  // namespace warren::net
