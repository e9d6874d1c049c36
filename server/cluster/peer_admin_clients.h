// PeerAdminClients: calls the admin API of other nodes.
#pragma once

#include <grpcpp/support/status.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/time/time.h"

#include "broker/broker.h"
#include "server/config/config.h"

namespace warren::server {

// The result of a call that was forwarded to another node.
struct Answer {
  cluster::MemberRecord from;
  grpc::Status status;
  std::vector<std::string> messages;
};
struct Question {
  std::string method;  // "/warren.admin.v1.QueueAdmin/ListQueues"
  std::string request;
  absl::Duration timeout;
  std::function<bool()> is_suspected = {};  // See CallPeer().
};
// Calls one node. Needs no broker, so it also works while this node is leaving its cluster.
Answer AskNode(const ClusterSettings& settings, const cluster::MemberRecord& member,
               const Question& question);

// Thread safety: any thread except a shard's; calls wait for other nodes.
class PeerAdminClients {
 public:
  // Timeout for an answer, which may take long. A call ends earlier if the node has sent nothing
  // for two seconds and the failure detector suspects it.
  static constexpr absl::Duration kTimeout = absl::Minutes(1);

  PeerAdminClients(broker::Broker* broker, ClusterSettings settings)
      : broker_(*broker), settings_(std::move(settings)) {}

  using Answer = server::Answer;
  // Calls the admin API of one node.
  Answer Ask(const cluster::MemberRecord& member, const std::string& method,
             const std::string& request, absl::Duration timeout = kTimeout) const;
  // Calls all reachable nodes concurrently.
  std::vector<Answer> AskAll(const std::string& method, const std::string& request,
                             absl::Duration timeout = kTimeout) const;
  // Returns the reachable members other than this node; none if the node is not clustered.
  std::vector<cluster::MemberRecord> Present() const;

 private:
  broker::Broker& broker_;
  const ClusterSettings settings_;
};

}  // namespace warren::server
