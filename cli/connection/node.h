// Node: connects to the node that executes a command.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/support/sync_stream.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/status_macros.h"
#include "cli/connection/local_nodes.h"

namespace warren::cli {

// The address of a node: a folder on this machine that contains its socket, or a host.
struct NodeAddress {
  std::string folder{};
  std::string host{};
  uint16_t port = 25673;
  friend bool operator==(const NodeAddress&, const NodeAddress&) = default;
};
// Settings that select the node of a command.
struct NodeChoice {
  std::string node{};            // The option --node: a path, "[name@]host[:port]", or empty.
  std::string data_directory{};  // The default node's data directory, if --node is empty.
  // If the default directory contains no node, select another node on this machine.
  bool may_be_another = false;
  bool has_certificates = false;  // Certificates are available, for nodes on other machines.
  bool is_harmful = false;        // Command::is_harmful.
};
using LocalNodesFn = std::function<std::vector<LocalNode>()>;
// Returns the full name of the node with this data directory, such as "rabbit@a"; empty if it does
// not answer.
using NodeNameFn = std::function<std::string(const std::string& data_directory)>;
std::string AskName(const std::string& data_directory);

// Returns whether this is the name that RabbitMQ's tools use by default.
bool IsDefaultNodeName(const std::string& node);

// Selects the node. A path is a data directory. Without certificates, a name selects the node with
// this name on this machine; this machine's own name, "rabbit" and "warren" select the default
// node. `local` returns the nodes on this machine. Returns INVALID_ARGUMENT for an invalid port, if
// several nodes run here and it is not clear which one to use, or if the only node that the name
// could select has another name.
absl::StatusOr<NodeAddress> FindNode(const NodeChoice& choice,
                                     const LocalNodesFn& local = FindLocalNodes,
                                     const NodeNameFn& name_of = AskName);

struct TlsPaths {
  std::string authorities{};
  std::string certificate{};
  std::string key{};
};

absl::Status FromGrpc(const grpc::Status& status);

// Connects at the first request. Returns the node's errors unchanged. Connection errors name the
// node and the reason.
//
// Thread safety: one thread.
class Node {
 public:
  // `timeout`: the timeout for all requests together.
  Node(NodeAddress where, TlsPaths tls, absl::Duration timeout);
  ~Node();
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Call if the requests change something. A timeout then says that their outcome is unknown.
  void ExpectChanges() { expects_changes_ = true; }

  void RestartTimeout();  // For a command that has no end of its own.

  const NodeAddress& where() const { return where_; }
  // Returns "warren@name" after the node has answered; before that, its address.
  std::string ToText() const;
  absl::Status Connect();
  void Disconnect();  // The next request connects again.
  // Returns whether the node is not running. Requires: Connect() has failed.
  bool IsStopped() const;
  // Asks the node to stop. A node on this machine that is starting or stopping does not answer; it
  // is asked until it answers or has ended.
  absl::Status Stop();
  // Waits until the node has restarted after a reset, with this new id, and accepts clients.
  absl::Status AwaitRestart(uint64_t id);
  // Waits until the node accepts clients. It need not be running yet.
  absl::Status AwaitReady();
  // Waits until the node's process has ended. Requires: the node is connected.
  absl::Status AwaitEnd();

  // Calls a method with one reply: Ask(&api::UserAdmin::Stub::DeleteUser, request, &done).
  template <typename Stub, typename Request, typename Reply>
  absl::Status Ask(grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Reply*),
                   const Request& request, Reply* reply) {
    WARREN_RETURN_IF_ERROR(Connect());
    const auto context = NewContext();
    Stub stub(channel_);
    return Finish(*context, (stub.*method)(context.get(), request, reply));
  }

  // Like Ask(), but does not wait, so that several calls can be in progress. The result waits for
  // the reply. Call it once, before the Node is destroyed.
  template <typename Stub, typename Request, typename Reply>
  absl::AnyInvocable<absl::StatusOr<Reply>()> Begin(
      grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Reply*), Request request) {
    if (absl::Status status = Connect(); !status.ok()) return [status] { return status; };
    const std::shared_ptr<grpc::ClientContext> context = NewContext();
    auto ended = std::async(
        std::launch::async, [method, request = std::move(request), context, channel = channel_] {
          Reply reply;
          grpc::Status status = (Stub(channel).*method)(context.get(), request, &reply);
          return std::pair(std::move(status), std::move(reply));
        });
    return [this, context, ended = std::move(ended)]() mutable -> absl::StatusOr<Reply> {
      auto [status, reply] = ended.get();
      WARREN_RETURN_IF_ERROR(Finish(*context, status));
      return std::move(reply);
    };
  }

  // Calls a method with a list of replies, and on_row(row) for each.
  template <typename Stub, typename Request, typename Row, typename OnRow>
  absl::Status Read(std::unique_ptr<grpc::ClientReader<Row>> (Stub::*method)(grpc::ClientContext*,
                                                                             const Request&),
                    const Request& request, OnRow&& on_row) {
    WARREN_RETURN_IF_ERROR(Connect());
    const auto context = NewContext();
    Stub stub(channel_);
    const auto reader = (stub.*method)(context.get(), request);
    Row row;
    while (reader->Read(&row)) on_row(row);
    const grpc::Status status = reader->Finish();
    NoteMissing(*context, Missing::kAll);
    return Explained(status);
  }

  // The nodes whose reports a reply lacks: only those that are running, or all.
  enum class Missing : uint8_t { kSilent, kAll };
  // Returns UNAVAILABLE if the last reply lacks such nodes: "`consequence`: no answer from a, b".
  absl::Status CheckLastReply(Missing which, std::string_view consequence) const;
  // The nodes that any list has lacked, and the running nodes that any other reply has lacked.
  const std::set<std::string>& missing_nodes() const { return missing_nodes_; }
  // The warnings that the node has added to its replies.
  const std::set<std::string>& warnings() const { return warnings_; }

  // Returns whether the node has said, when it was last connected, that its cluster has continued
  // without it.
  bool is_superseded() const { return is_superseded_; }

  // For other kinds of calls.
  const std::shared_ptr<grpc::Channel>& channel() const { return channel_; }
  std::unique_ptr<grpc::ClientContext> NewContext() const;
  absl::Status Explained(const grpc::Status& status) const;
  void NoteWarnings(const grpc::ClientContext& finished);

 private:
  absl::Status OpenLocal();
  absl::Status OpenRemote();
  absl::Status Finish(const grpc::ClientContext& finished, const grpc::Status& status);
  void NoteMissing(const grpc::ClientContext& finished, Missing which);

  const NodeAddress where_;
  const TlsPaths tls_;
  const absl::Duration timeout_;
  std::chrono::steady_clock::time_point deadline_;
  // Keeps the folder open while connected, because the socket is addressed through it.
  int folder_ = -1;
  int process_ = -1;  // Refers to the node's process, if it runs on this machine.
  bool expects_changes_ = false;
  bool is_superseded_ = false;
  std::string name_;
  std::shared_ptr<grpc::Channel> channel_;
  std::set<std::string> missing_nodes_;
  std::set<std::string> warnings_;
  std::set<std::string> last_missing_;
  std::set<std::string> last_silent_;
};

}  // namespace warren::cli
