// ProcessCluster: nodes in separate processes that can be killed, suspended and restarted.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace warren::processes {

// A child process that runs warren-test-node. The destructor kills it.
//
// Thread safety: a plain value.
class NodeProcess {
 public:
  // `listen`: host:port. Port 0: any free port.
  static absl::StatusOr<std::unique_ptr<NodeProcess>> Start(uint64_t id,
                                                            const std::string& directory,
                                                            const std::string& listen,
                                                            const std::string& log_file);
  ~NodeProcess();
  NodeProcess(const NodeProcess&) = delete;
  NodeProcess& operator=(const NodeProcess&) = delete;

  // Sends a command and returns its answer. Errors: UNAVAILABLE if the process has ended,
  // DEADLINE_EXCEEDED after `timeout`, INTERNAL with the text of an "error ..." answer.
  absl::StatusOr<std::string> Do(std::string_view command, absl::Duration timeout);
  absl::Status Send(std::string_view command);
  absl::StatusOr<std::string> Receive(absl::Duration timeout);

  void Kill();      // Sends SIGKILL, and waits for the end of the process.
  void Stop();      // Sends SIGSTOP.
  void Continue();  // Sends SIGCONT.

  const std::string& address() const { return address_; }

 private:
  NodeProcess() = default;

  pid_t pid_ = -1;
  int to_ = -1;
  int from_ = -1;
  std::string buffer_;
  std::string address_;
};

// Parses an answer: "ok confirmed 10 seconds 0.5" gives {confirmed: 10, seconds: 0.5}.
std::map<std::string, double> Values(const std::string& answer);

// The nodes are numbered from 1. A restarted node keeps its address and folder.
class ProcessCluster {
 public:
  // `directory` must exist. Returns when all nodes are running.
  static absl::StatusOr<std::unique_ptr<ProcessCluster>> Start(std::string directory,
                                                               uint64_t nodes);

  bool IsUp(uint64_t node) const { return nodes_[node - 1] != nullptr; }
  NodeProcess& operator[](uint64_t node) { return *nodes_[node - 1]; }
  uint64_t size() const { return nodes_.size(); }
  std::string members() const;  // "1,2,3"

  void Kill(uint64_t node);                // Requires: the node is running.
  absl::Status StartAgain(uint64_t node);  // Requires: the node is not running.
  void Wipe(uint64_t node);                // Deletes its folder. Requires: the node is not running.

  absl::StatusOr<std::string> Do(uint64_t node, std::string_view command,
                                 absl::Duration timeout = absl::Minutes(2));
  // Asks all running nodes until one is the leader of `group`. Returns NOT_FOUND after a minute.
  absl::StatusOr<uint64_t> LeaderOf(uint64_t group);
  // Waits until all running members have all entries and follow a leader.
  absl::Status AwaitWhole(uint64_t group);

  // The total CPU time of all running nodes, and the memory of the largest one.
  struct Usage {
    double cpu_seconds = 0;
    double mebibytes_max = 0;
  };
  absl::StatusOr<Usage> GetUsage();

 private:
  ProcessCluster(std::string directory, uint64_t nodes)
      : directory_(std::move(directory)), nodes_(nodes), addresses_(nodes, "127.0.0.1:0") {}
  absl::Status StartOne(uint64_t node);
  absl::Status TellPeers(uint64_t node);
  std::string FolderOf(uint64_t node) const;

  const std::string directory_;
  std::vector<std::unique_ptr<NodeProcess>> nodes_;
  std::vector<std::string> addresses_;
};

}  // namespace warren::processes
