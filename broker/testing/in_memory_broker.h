// InMemoryBroker: a broker in one thread, without sockets or a clock, for tests of connections.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"

#include "base/monotonic_time.h"
#include "base/rng.h"
#include "broker/access/access_cache.h"
#include "broker/clients/converters.h"
#include "broker/clients/exchange_watchers.h"
#include "broker/clients/unfinished_bodies.h"
#include "broker/dead_letters/dead_letter_publisher.h"
#include "broker/messages/message_position.h"
#include "broker/ports/platform.h"
#include "broker/testing/fake_platform.h"
#include "broker/testing/machine_directory.h"
#include "broker/testing/machine_handles.h"
#include "net/conversation.h"

namespace warren::broker::testing {

// Has the user "guest" with the password "guest" and all permissions in the vhost "/". Dead letters
// are published as in a real broker.
//
// Thread safety: one thread. All work is done by Run(), which returns when nothing is left to do.
class InMemoryBroker {
 public:
  InMemoryBroker() : InMemoryBroker("in-memory") {}
  // Queues recognise messages by the cluster that they come from, so linked clusters need different
  // identifiers if several of them send messages to the same queue.
  explicit InMemoryBroker(std::string cluster);
  InMemoryBroker(const InMemoryBroker&) = delete;
  InMemoryBroker& operator=(const InMemoryBroker&) = delete;

  // Creates the connection of a protocol; see ShardBroker::NewClient().
  template <typename ConnectionT, typename... Arguments>
  std::unique_ptr<ConnectionT> Connect(Peer peer, Arguments&&... arguments) {
    auto connection = std::make_unique<ConnectionT>(&platform_, ++last_connection_, std::move(peer),
                                                    std::forward<Arguments>(arguments)...);
    connections_[last_connection_] = connection.get();
    replies.connections[last_connection_] = connection.get();
    return connection;
  }
  // Closes the connection as if its socket had been closed.
  void Disconnect(std::unique_ptr<net::Conversation> connection, std::string_view reason);

  // Executes one turn of the shard: Answer(), then the end of the turn for all connections. Returns
  // false if there was nothing to do.
  bool Turn();
  // Delivers one answer of each kind, and runs deferred tasks. Returns false if there were none.
  bool Answer();
  void Run();
  // Advances the time for connections and queues, and handles their deadlines.
  void Pass(absl::Duration span);

  // Runs the task in the next turn.
  void Defer(absl::AnyInvocable<void()> task) { deferred_.push_back(std::move(task)); }
  void UseHandles(QueueHandles* other) { platform_.handles = other; }  // For clients only.
  void UseMqtt(mqtt::Store* store, mqtt::Relays* relays) {
    platform_.mqtt = store;
    platform_.relays = relays;
  }
  uint64_t NewConnectionId() { return ++last_connection_; }
  void Trace(Tracer* tracer) { platform_.tracer = tracer; }
  void TakeDown(std::string queue) {  // Simulates that the queue's node is down.
    platform_.is_down = [name = std::move(queue)](const cluster::Queue& asked) {
      return asked.name == name;
    };
  }

  // Restarts with this catalog, to which "guest" and the vhost "/" are added.
  void Restore(cluster::Catalog catalog);
  // Executes a command for the setup of a test. Stops the process if it is refused.
  void Apply(cluster::Command command);
  void ChangeTopology();  // Creates a new version of the topology.
  void AddUser(std::string name, std::string password, std::vector<std::string> tags = {});
  // Returns the number of ready messages of a queue in "/".
  uint64_t Ready(std::string_view queue) const;
  // Returns the broker's counters, including those of open channels.
  Counters Count() const;
  const ClientPlatform& platform() const { return platform_; }
  uint64_t unfinished_bytes() const { return unfinished_.bytes(); }
  void AddUnfinishedOfOtherShards(uint64_t bytes) { unfinished_of_node_ += bytes; }
  const Latencies& latencies() const { return latencies_; }
  const DeadLetterPublisher& dead_letters() const { return dead_letters_; }

  ClientConfig config;  // Change it before Connect().
  MachineHandles handles;
  MachineDirectory directory{&handles};
  FakeBackend backend;
  FakeRegistry registry;
  FakeReplies replies;
  FakeHistory history;
  MessageRouter router{cluster::NodeId(1), &history};
  Counters counters;
  LossLedger losses;
  base::MonotonicTime now{absl::Hours(1)};
  absl::Time wall_zero = absl::UnixEpoch();  // The wall clock when `now` is zero.

 private:
  void BeginDeadLetters();
  void UseLatestProtocol();

  const Authenticator authenticator_{
      {.clients = {std::shared_ptr<AuthBackend>(&backend, [](AuthBackend*) {})}}, {}};
  ShardAccess access_;
  std::atomic<uint64_t> unfinished_of_node_ = 0;
  UnfinishedBodies unfinished_{&unfinished_of_node_};
  ExchangeWatchers exchange_watchers_;
  Converters converters_;
  Latencies latencies_;
  base::ManualClock loss_clock_;
  ClientPlatform platform_;
  DeadLetterPublisher dead_letters_;
  base::Rng random_{1};
  uint64_t last_connection_ = 0;
  std::map<uint64_t, net::Conversation*> connections_;  // By id.
  uint64_t seen_version_ = 0;
  std::vector<absl::AnyInvocable<void()>> deferred_;
};

}  // namespace warren::broker::testing
