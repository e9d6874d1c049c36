// A small broker based on Warren's replication library. It runs as three processes, and its queues
// survive the failure of any one of them. README.md explains how to run it. Commands on standard
// input:
//
//   declare NAME         creates a queue with a replica on each node
//   publish NAME TEXT    publishes a message, and answers when a majority has stored it on disk
//   get NAME             removes the oldest message and prints it
//   delete NAME          deletes the queue with its messages
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <span>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/logging/spdlog_sink.h"
#include "replication/node.h"
#include "replication/transport/grpc/over_grpc.h"

namespace embed {

using namespace warren::replication;
using Answer = std::function<void(std::string)>;

// Conversation: this process's connection to one queue. It belongs to a shard, which is an event
// loop of the node. Only the shard's thread calls it, so it needs no locks, but it must not block.
class Conversation final : public SessionListener {
 public:
  Conversation(GroupId queue, std::vector<NodeId> nodes) : queue_(queue), nodes_(nodes) {}

  void Publish(Shard& shard, std::string text, Answer answer) {
    warren::queue::NewMessage message;
    message.size = static_cast<uint32_t>(text.size());
    message.persistent = true;
    warren::base::BytesChain content(warren::base::Bytes::Adopt(std::move(text)));
    const PublishId id = SessionOn(shard).Publish(std::move(message), std::move(content));
    if (id == PublishId())
      return answer("error: the message is too large, or too many are pending");
    publishes_[id] = std::move(answer);
  }

  void Get(Shard& shard, Answer answer) {
    gets_[SessionOn(shard).Get(/*auto_settle=*/false)] = std::move(answer);
  }

 private:
  // The session follows the queue's leader. After a change of the leader, it repeats unconfirmed
  // commands, and the queue executes each only once.
  Session& SessionOn(Shard& shard) {
    if (session_ == nullptr) session_ = shard.OpenSession({}, queue_, nodes_, this);
    return *session_;
  }

  void OnPublished(std::span<const PublishOutcome> outcomes) override {
    for (const PublishOutcome& outcome : outcomes) {
      for (PublishId id = outcome.first; id <= outcome.last; id = id + 1) {
        const Answer answer = std::move(publishes_.extract(id).mapped());
        answer(outcome.kind == PublishOutcome::Kind::kConfirmed ? "ok"
               : outcome.kind == PublishOutcome::Kind::kRefused
                   ? "error: the queue refused it"
                   : "error: the message may or may not be in the queue");
      }
    }
  }

  void OnGet(const GetOutcome& got) override {
    const Answer answer = std::move(gets_.extract(got.id).mapped());
    if (got.kind == GetOutcome::Kind::kEmpty) return answer("empty");
    if (got.kind == GetOutcome::Kind::kUnknown) return answer("error: the answer was lost");
    // If this process dies before settling the message, the queue delivers it again.
    const OrderKey key = got.message.key;
    session_->Settle(ConsumerNumber(0), warren::queue::Verdict::kSettle, {key, key});
    answer("ok " + std::string(got.message.content.view()));
  }

  // The next command opens a new session.
  void OnEnded(const absl::Status&) override { session_ = nullptr; }

  // This example has no consumers.
  void OnDelivered(ConsumerNumber, std::span<const DeliveredMessage>) override {}
  void OnConsumer(ConsumerNumber, warren::queue::ConsumerEventKind) override {}
  void OnLost(ConsumerNumber, warren::queue::KeyRange) override {}
  void OnRoom() override {}

  const GroupId queue_;
  const std::vector<NodeId> nodes_;
  Session* session_ = nullptr;  // Owned by the shard.
  std::map<PublishId, Answer> publishes_;
  std::map<GetId, Answer> gets_;
};

// Returns the id of a queue's group. An id must never be reused, even after its queue was deleted.
// A real broker assigns ids in a catalog. This example uses a hash of the name (FNV-1a), so a
// deleted name cannot be declared again.
GroupId IdOf(std::string_view name) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char c : name) hash = (hash ^ static_cast<uint8_t>(c)) * 0x100000001b3;
  return GroupId(hash / 2 + 1);  // The lowest and highest ids are reserved.
}

NodeId NodeOf(const std::string& id) { return NodeId(std::stoull(id)); }

std::string TextOf(const absl::Status& status) {
  return status.ok() ? "ok" : "error: " + status.ToString();
}

// Executes one command at a time and waits for its outcome. This may take until a majority is
// running, or until the queue exists.
class Broker {
 public:
  Broker(std::unique_ptr<Node> node, std::vector<NodeId> nodes)
      : nodes_(std::move(nodes)), node_(std::move(node)) {}

  std::string Execute(const std::string& line) {
    std::istringstream words(line);
    std::string command, name, text;
    words >> command >> name >> std::ws;
    std::getline(words, text);
    const GroupId queue = IdOf(name);
    if (command == "declare") return TextOf(node_->DeclareQueue(queue, nodes_, {}));
    if (command == "delete") return TextOf(node_->DeleteQueue(queue, nodes_));
    if (command != "publish" && command != "get") return "error: no such command";

    Conversation& conversation = conversations_.try_emplace(queue, queue, nodes_).first->second;
    const auto outcome = std::make_shared<std::promise<std::string>>();
    const Answer answer = [outcome](std::string said) { outcome->set_value(std::move(said)); };
    node_->Post(node_->ShardOfGroup(queue), [&](Shard& shard) {
      if (command == "publish") return conversation.Publish(shard, text, answer);
      conversation.Get(shard, answer);
    });
    return outcome->get_future().get();
  }

 private:
  const std::vector<NodeId> nodes_;
  std::map<GroupId, Conversation> conversations_;
  std::unique_ptr<Node> node_;  // Destroyed first, because its shards use the conversations.
};

int Main(std::map<std::string, std::string> flags) {
  std::vector<PeerAddress> peers;  // May include this node.
  std::vector<NodeId> nodes;
  std::istringstream list(flags["--peers"]);
  for (std::string peer; std::getline(list, peer, ',');) {
    const size_t equals = peer.find('=');
    const std::string id = peer.substr(0, equals);
    nodes.push_back(NodeOf(id));
    peers.push_back({nodes.back(), "node-" + id, peer.substr(equals + 1)});
  }
  const warren::base::SystemClock clock;
  const auto sink = warren::base::SpdlogSink::Open({});  // Writes to standard error.
  if (!sink.ok()) return std::cerr << sink.status() << "\n", 1;
  warren::base::LogPipeline log({warren::base::LogLevel::kWarning}, sink->get(), &clock);

  NodeConfig config;
  config.cluster = "embed";
  config.name = "node-" + flags["--id"];
  config.node = NodeOf(flags["--id"]);
  config.directory = flags["--dir"];
  GrpcTransportOptions transport;
  transport.listen_address = flags["--listen"];
  transport.log = warren::base::Logger(&log);
  NodePlatform platform;
  platform.logger = warren::base::Logger(&log);
  platform.transport = OverGrpc(transport);
  auto node = Node::Open(config, std::move(platform));
  if (!node.ok()) return std::cerr << node.status() << "\n", 1;
  (*node)->SetPeers(peers);

  Broker broker(*std::move(node), nodes);
  std::cout << "ready" << std::endl;
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << broker.Execute(line) << std::endl;
  }
  return 0;
}

}  // namespace embed

int main(int argc, char** argv) {
  std::map<std::string, std::string> flags;  // --id 1 --dir DIR --listen HOST:PORT --peers ...
  for (int i = 1; i + 1 < argc; i += 2) flags[argv[i]] = argv[i + 1];
  return embed::Main(std::move(flags));
}
