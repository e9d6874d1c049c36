// BrokerProcess: the broker in the process of a simulated node.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/any_invocable.h"

#include "base/callback.h"
#include "base/rng.h"
#include "broker/broker_core.h"
#include "broker/partition_handler.h"
#include "broker/settings/bootstrap.h"
#include "chaos/broker/setup.h"
#include "chaos/nodes/node.h"
#include "protocols/socket_client.h"
#include "replication/sharded_node.h"

namespace warren::broker_sim {

// The client's end of a connection.
class ClientEnd {
 public:
  virtual ~ClientEnd() = default;
  virtual void OnBytes(std::string_view bytes) = 0;
  // The node has closed the connection, or its process has ended. No further calls follow.
  virtual void OnClosed() = 0;
};

// A node's reference to its client. The pointer is null after the client has closed the connection.
using ClientHandle = std::shared_ptr<ClientEnd*>;

using SocketId = uint64_t;  // Unique within a process; 0: none.

// A machine that replaces another one has the same name and address, and an id that is this much
// higher.
inline constexpr uint64_t kIdStepOfSuccessor = 10;
replication::PeerAddress AddressOf(NodeId node);

// The cluster, as a node knows it before it has a catalog.
struct Admission {
  NodeId founder{};
  std::vector<NodeId> nodes{};
};

// Replaces broker::Broker and net/ in a simulated process, with events instead of threads and
// sockets. Starts the real parts of a broker, runs their periodic tasks each second, applies
// partition handling, and connects them to clients.
//
//   broker_process.cc   starts the broker, and provides its interface to the node
//   sockets.cc          connections of clients
class BrokerProcess final : public replication::ShardedNode {
 public:
  BrokerProcess(Node* node, const BrokerSetup& setup, const Admission& admission,
                node_sim::Timeline* timeline);
  ~BrokerProcess() override;

  std::unique_ptr<replication::StateMachine> MakeMachine(replication::GroupKind kind,
                                                         replication::Group* group);
  void Start();  // Call when the node's groups are recovered.
  bool IsReady() const { return ready_ && !is_fenced_; }  // The broker accepts clients.
  void End();                                             // Call before the shards are destroyed.
  void OnPass(const Shard& shard) { AttendSockets(shard.shard()); }
  // End() runs the action, for users that keep objects of the broker.
  void AtEnd(absl::AnyInvocable<void()> action) { at_end_.push_back(std::move(action)); }

  broker::BrokerCore& core() { return *core_; }
  Node& node() { return *node_; }
  // Submits a command as an operator. `done` receives whether it was applied.
  void Submit(cluster::Command command, base::Callback<void(bool)> done);

  // ---- For clients. Sent bytes arrive after a delay, in order.

  enum class Speaks : uint8_t { kAmqp091, kAmqp10, kMqtt };
  SocketId Connect(ClientHandle client, Speaks speaks = Speaks::kAmqp091);
  void Send(SocketId socket, std::string bytes);
  void Disconnect(SocketId socket);

  // ---- ShardedNode

  const replication::NodeIdentity& identity() const override { return identity_; }
  ShardNo shards() const override { return setup_.shards; }
  void Post(ShardNo shard, replication::ShardTask task) override;
  void SetPeers(std::vector<replication::PeerAddress> peers, std::vector<NodeId> voters) override;
  replication::Matrix Reachability() const override { return node_->liveness().view(); }
  uint32_t ProtocolOf(NodeId) const override { return replication::kProtocolMax; }
  size_t QueuedBytesFor(NodeId) const override { return 0; }  // The simulated network has no queue.
  log::DiskSpace GetDiskSpace() const override { return node_->log().GetDiskSpace(); }
  void WantDiskSpace(bool wanted) override { node_->log().WantDiskSpace(wanted); }

 private:
  struct Socket {
    SocketId id = 0;
    ShardNo shard = 0;
    ClientHandle client;
    Time next_at_node;                                 // Earliest arrival time of the next bytes.
    Time next_at_client;                               // The same for the other direction.
    std::unique_ptr<broker::SocketClient> connection;  // Null until the client's request arrives.
    std::string unread;  // Bytes that the connection has not read yet.
    uint64_t timer = 0;  // Number of the last timer; others are ignored.
  };

  // broker_process.cc
  broker::BrokerConfig ConfigOf(const BrokerSetup& setup, const Admission& admission);
  void RunBootstrap();
  void Serve();
  void TickForEver(ShardNo shard);
  void LookForEver();
  void SetFenced(bool is_fenced);
  void GiveUp(const absl::Status& why);

  // sockets.cc
  Socket* Find(SocketId id);
  void AtNode(SocketId id, absl::AnyInvocable<void(Socket&)> action);
  void AtClient(Socket& socket, absl::AnyInvocable<void(ClientEnd&)> action);
  void WantAttention(SocketId id);
  void AttendSockets(ShardNo shard);
  void Attend(Socket& socket);
  void SetTimer(Socket& socket);
  void Close(Socket& socket, std::string_view why);
  Duration DrawDelay();

  Node* const node_;
  const BrokerSetup& setup_;
  node_sim::Timeline* const timeline_;
  base::Rng rng_;
  base::Rng secrets_;  // The broker's random numbers.
  const broker::BrokerConfig config_;
  const replication::NodeIdentity identity_;
  std::unique_ptr<broker::BrokerCore> core_;
  std::unique_ptr<broker::CatalogWriter> writer_;
  std::unique_ptr<broker::Bootstrap> bootstrap_;
  std::optional<broker::PartitionHandler> partitions_;  // While the broker serves clients.
  std::shared_ptr<replication::QueueScratch> scratch_;
  bool ready_ = false;
  bool is_fenced_ = false;
  bool ended_ = false;
  std::vector<absl::AnyInvocable<void()>> at_end_;

  absl::btree_map<SocketId, std::unique_ptr<Socket>> sockets_;
  std::vector<std::vector<SocketId>> attention_;  // By shard: sockets with pending work.
  SocketId last_socket_ = 0;
};

}  // namespace warren::broker_sim
