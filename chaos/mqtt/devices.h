// Devices: the MQTT clients of a simulation.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "broker/mqtt/store.h"
#include "chaos/mqtt/book.h"

namespace warren::mqtt_sim {

// A connection to a node. Its destruction breaks the connection.
class Socket {
 public:
  struct Events {
    std::function<void(std::string_view)> on_bytes;
    std::function<void()> on_closed;
  };
  virtual ~Socket() = default;
  virtual void Send(std::string bytes) = 0;
};

class Device;

// Two devices publish with QoS 1 and 2, and retain some messages. One subscribes to these and to
// the wills. Two others take one client id from each other. All break their connections, and
// continue on any node as the specification demands.
class Devices {
 public:
  // Returns null if no node serves.
  using ConnectFn = std::function<std::unique_ptr<Socket>(base::Rng&, Socket::Events)>;
  enum class Wills : bool { kMayBeDropped, kMustArrive };
  struct Ground {
    node_sim::Timeline& timeline;
    ConnectFn connect;
    Wills wills = Wills::kMustArrive;
    Book book{&timeline};
    bool is_subscribed = false;
    bool is_finishing = false;
  };

  Devices(node_sim::Timeline* timeline, ConnectFn connect, Wills wills);
  ~Devices();

  bool is_subscribed() const { return ground_.is_subscribed; }  // The others wait for that.
  void Excuse() { ground_.book.Excuse(); }                      // See Book.
  void Resume();  // All rules apply again as soon as is_subscribed().
  void Finish() { ground_.is_finishing = true; }
  // Call repeatedly after Finish(), with the stores of all nodes. Returns what is still missing.
  std::optional<seed_runs::Violation> FindMissing(const std::vector<broker::mqtt::Store*>& stores);
  const seed_runs::Tally& tally() { return ground_.book.tally(); }

 private:
  std::optional<seed_runs::Violation> CompareRetained(
      const std::vector<broker::mqtt::Store*>& stores);

  Ground ground_;
  std::vector<std::unique_ptr<Device>> devices_;
  std::vector<std::optional<Book::Retained>> retained_;  // The latest answer of each store.
};

}  // namespace warren::mqtt_sim
