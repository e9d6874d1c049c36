// Listeners: the listening sockets of a server on all its loops.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"

#include "net/sockets/acceptor.h"
#include "net/sockets/listen.h"
#include "net/sockets/socket_shard.h"

namespace warren::net {

struct ListenerReport {
  std::string name;  // "default"
  bool tls = false;
  std::string address;  // "[::]:5672", with the actual port.
  uint16_t port = 0;
};

// Open() and Listen() are separate: the node finds ports in use before it starts, but clients can
// connect only when it is ready. Until then, they are refused immediately and can try another node.
//
// Thread safety: one thread, which must not be a loop's. The loops must run until Stop() returns.
class Listeners {
 public:
  // Posts a task to the loop with this number. Tasks run in order.
  using Post = std::function<void(size_t, absl::AnyInvocable<void()>)>;

  Listeners() = default;
  Listeners(const Listeners&) = delete;
  Listeners& operator=(const Listeners&) = delete;

  // Binds the sockets. Errors name the configuration key and the reason.
  absl::Status Open(std::vector<ListenerSettings> listeners, const SocketSettings& sockets,
                    size_t loops);
  // Call after Stop() to open the same ports again.
  absl::Status OpenAgain();
  // Lets clients connect. Errors are those of Open(); the affected sockets are closed.
  absl::Status Listen();
  // Accepts connections on all loops. `shards`: one for each loop; they must outlive the listeners.
  // `services`: one for each loop, or none; see SocketShard::Take().
  void Start(std::vector<SocketShard*> shards, Post post, base::Logger log,
             std::vector<Service> services = {});
  // Closes the sockets. Afterwards, other processes can use the ports.
  void Stop();

  const std::vector<ListenerReport>& reports() const { return reports_; }

 private:
  struct Opened {
    std::string key;  // See ListenerSettings.
    std::vector<Descriptor> sockets;
    bool tls = false;
  };
  absl::Status OpenOne(ListenerSettings* listener);
  Acceptor::Sink SinkOf(size_t loop, bool alone);

  std::vector<ListenerSettings> listeners_;  // With their actual ports after Open().
  SocketSettings sockets_;
  size_t loops_ = 0;
  std::vector<Opened> opened_;
  std::vector<ListenerReport> reports_;
  std::vector<SocketShard*> shards_;
  std::vector<Service> services_;
  Post post_;
  // For each loop; used only on its thread.
  std::vector<std::shared_ptr<std::vector<std::unique_ptr<Acceptor>>>> acceptors_;
};

}  // namespace warren::net
