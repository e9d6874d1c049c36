// TestSite: real brokers in one process, for tests of operations.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/threads/repeating_thread.h"
#include "broker/broker.h"
#include "management/testing/test_api.h"
#include "operations/context/context.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "replication/transport/in_process.h"

namespace warren::procedures {

namespace api = operations::api;

// Returns the bodies "1" to `count`.
std::vector<std::string> Numbered(size_t count);
base::BytesChain ContentOf(const std::string& body, const amqp::Properties& properties = {});

// Nodes 1 to n. All queues are in the vhost "/".
//
// Thread safety: the test's thread.
class TestSite {
 public:
  explicit TestSite(size_t nodes);
  ~TestSite();

  void Start(size_t node);  // Returns when the node has a majority.
  void Stop(size_t node);   // Without handing anything over.
  void Restart(size_t node) {
    Stop(node);
    Start(node);
  }

  broker::Broker& broker(size_t node = 1) { return *nodes_[node - 1]->broker; }
  operations::Context On(size_t node = 1);
  // A context whose caller has gone when the operation asks for that after `steps` times.
  operations::Context LeftAfter(int steps);

  // A durable queue on these nodes.
  void Declare(const std::string& name, const char* type, const std::vector<uint64_t>& members);
  broker::QueuePointer Find(const std::string& name, size_t node = 1);  // Null if it is missing.
  void Publish(const std::string& queue, const std::vector<std::string>& bodies,
               const amqp::Properties& properties = {});
  // Waits until the queue answers and has no unacknowledged message.
  std::vector<std::string> BodiesIn(const std::string& queue, size_t node = 1);

 private:
  struct Node {
    management::testing::FakeHost host;
    std::unique_ptr<broker::Broker> broker;
    std::unique_ptr<operations::Reporter> reporter;
    std::optional<base::RepeatingThread> ticks;  // In place of the server's timers.
  };

  std::vector<operations::Host::Answer> AskOthers(size_t asker,
                                                  const operations::Question& question);

  log::TempDir directory_;
  base::SystemClock clock_;
  replication::InProcessHub hub_;
  std::vector<std::unique_ptr<Node>> nodes_;  // Null while stopped.
};

}  // namespace warren::procedures
