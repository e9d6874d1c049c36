// A replicated key-value store. It runs as three processes, and survives the failure of any one of
// them. README.md explains how to run it. Commands on standard input:
//
//   put KEY VALUE    stores the value, and answers with the previous one
//   get KEY          answers with the value
//
// Commands run concurrently. Each answer begins with the line number of its command.
#include <algorithm>
#include <cstdlib>
#include <future>
#include <iomanip>
#include <iostream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "base/logging/spdlog_sink.h"
#include "replication/node.h"
#include "replication/simple/group_client.h"
#include "replication/simple/simple_machine.h"
#include "replication/transport/grpc/over_grpc.h"
#include "replication/transport/grpc/peer_authenticator.h"

namespace key_value {

namespace base = warren::base;
using namespace warren::replication;

class Store final : public SimpleMachine {
 public:
  std::string Apply(std::string_view command) override {  // "KEY VALUE"
    const std::string key(command.substr(0, command.find(' ')));
    command.remove_prefix(std::min(key.size() + 1, command.size()));
    return std::exchange(values_[key], std::string(command));
  }
  std::string Snapshot() const override {
    std::ostringstream out;
    for (const auto& [key, value] : values_) out << std::quoted(key) << std::quoted(value);
    return out.str();
  }
  absl::Status Restore(std::string_view snapshot) override {
    std::istringstream in{std::string(snapshot)};
    for (std::string key; in >> std::quoted(key);) in >> std::quoted(values_[key]);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Query(std::string_view key) const override {
    const auto found = values_.find(std::string(key));
    return found == values_.end() ? "" : found->second;
  }

 private:
  std::map<std::string, std::string> values_;
};

constexpr GroupKind kStore{64};

// Executes the commands of the standard input, and waits for their answers.
void Serve(const GroupClient& store) {
  auto pending = std::make_shared<std::promise<void>>();  // Ends with the last callback.
  const std::future<void> answered = pending->get_future();
  std::string line;
  for (int number = 1; std::getline(std::cin, line); ++number) {
    const auto answer = [number, pending](const absl::StatusOr<std::string>& result) {
      const std::string text = result.ok() ? "ok " + *result : result.status().ToString();
      std::cout << std::to_string(number) + " " + text + "\n" << std::flush;
    };
    if (line.starts_with("put ")) {
      store.Propose(line.substr(4), answer);
    } else if (line.starts_with("get ")) {
      store.Read(line.substr(4), answer);
    } else {
      answer(absl::InvalidArgumentError("the commands are 'put KEY VALUE' and 'get KEY'"));
    }
  }
  pending.reset();
  answered.wait();
}

int Main(std::map<std::string, std::string> flags) {
  const base::SystemClock clock;
  const auto sink = base::SpdlogSink::Open({});  // Writes to standard error.
  if (!sink.ok()) return std::cerr << sink.status() << "\n", 1;
  base::LogPipeline pipeline({base::LogLevel::kWarning}, sink->get(), &clock);
  const base::Logger log(&pipeline);

  NodeConfig config;
  config.cluster = "key-value";
  config.name = "node-" + flags["--id"];
  config.node = NodeId(std::stoull(flags["--id"]));
  config.directory = flags["--dir"];
  config.shards = 1;
  config.host.group.snapshot_entries = 200;  // Few, so that a short run shows snapshots.
  std::vector<NodeId> members;
  std::istringstream peers(flags["--peers"]);
  for (std::string id, address; getline(peers, id, '=') && getline(peers, address, ',');) {
    members.emplace_back(std::stoull(id));
    config.peers.push_back({members.back(), "node-" + id, address});
  }
  GrpcTransportOptions transport;
  transport.listen_address = flags["--listen"];
  transport.log = log;
  if (const char* const secret = std::getenv("CLUSTER_SECRET")) {
    transport.authenticator =
        std::make_shared<PeerAuthenticator>(base::Secret(secret), &clock, log);
  }

  NodePlatform platform;
  platform.logger = log;
  platform.transport = OverGrpc(transport);
  platform.machines[kStore] = Replicate<Store>();
  const auto node = Node::Open(config, platform);
  if (!node.ok()) return std::cerr << node.status() << "\n", 1;

  const GroupClient store(node->get(), GroupId(1), members);
  const absl::Status created = store.WithTimeout(absl::Minutes(5)).Create(kStore);
  if (!created.ok()) return std::cerr << created << "\n", 1;
  std::cout << "ready" << std::endl;
  Serve(store);
  return 0;
}

}  // namespace key_value

int main(int argc, char** argv) {
  std::map<std::string, std::string> flags;  // --id 1 --dir DIR --listen HOST:PORT --peers ...
  for (int i = 1; i + 1 < argc; i += 2) flags[argv[i]] = argv[i + 1];
  if (flags.size() == 4) return key_value::Main(std::move(flags));
  std::cerr << "usage: key_value --id ID --dir DIR --listen HOST:PORT --peers ID=HOST:PORT,...\n";
  return 2;
}
