// InProcessHub: connects nodes of one process without a network. For tests, and for
// ThreadSanitizer.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"

#include "base/bytes.h"
#include "replication/transport/config.h"
#include "replication/transport/hello.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// A separate network for any number of transports, with faults that the caller injects. Uses the
// same handshake checks and write queues as the real transport. Frames are not encoded. Streams are
// opened as soon as possible, without back-off.
//
// With kThreads, each node has a thread that calls its listener. With kByHand, Pump() calls the
// listeners, so that runs are reproducible.
//
// Thread safety: any thread. Must outlive its transports.
class InProcessHub {
 public:
  enum class Delivery { kThreads, kByHand };

  explicit InProcessHub(Delivery delivery = Delivery::kThreads) : delivery_(delivery) {}
  ~InProcessHub();
  InProcessHub(const InProcessHub&) = delete;
  InProcessHub& operator=(const InProcessHub&) = delete;

  // Adds a node at `address`, which must be unused. A node that has stopped may join again, like
  // after a restart. Borrows the listener until the transport has stopped. Requires: no faults in
  // `config`.
  std::unique_ptr<Transport> Join(NodeIdentity self, std::string address,
                                  TransportListener* listener, const TransportConfig& config = {});

  // Breaks all streams from `from` to `to`, and prevents new ones.
  void Cut(NodeId from, NodeId to);
  // Delays everything that `from` sends to `to`, without any error.
  void Stall(NodeId from, NodeId to);
  // Ends both faults. Delayed messages arrive.
  void Heal(NodeId from, NodeId to);

  // With kByHand: makes the next call to the node's listener. Returns false if there is none.
  bool Pump(NodeId node);
  // Makes all pending calls, node by node in the order of their ids. Never returns if the listeners
  // answer each message with another one.
  void PumpAll();

 private:
  class Endpoint;
  struct Event;
  struct Pipe;
  using PipeKey = std::pair<NodeId, StreamClass>;
  using Direction = std::pair<NodeId, NodeId>;

  // These functions require mutex_.
  Endpoint* EndpointAt(const std::string& address) const;
  absl::Status TryToOpen(const Endpoint& from, const Pipe& pipe, Endpoint* to) const;
  void ReviewAll();
  void Review(Endpoint* from, Pipe* pipe);
  void Break(Endpoint* from, Pipe* pipe);
  void Announce(Endpoint* from, Pipe* pipe);
  void TakeMessages(const Event& event, Endpoint* to, std::vector<base::Bytes>* messages);
  bool DeliverNext(Endpoint* to, std::unique_lock<std::mutex>* lock);

  const Delivery delivery_;
  mutable std::mutex mutex_;
  // Guarded by mutex_, including the state of the endpoints.
  std::map<NodeId, Endpoint*> endpoints_;
  std::set<Direction> cut_;
  std::set<Direction> stalled_;
  uint64_t generations_ = 0;
};

}  // namespace warren::replication
