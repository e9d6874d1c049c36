#include "broker/standalone_transport.h"

#include <memory>
#include <utility>
#include <vector>

namespace warren::broker {
namespace {

using replication::NodeId;
using replication::StreamClass;

class NoTransport final : public replication::Transport {
 public:
  void SetPeers(std::vector<replication::PeerAddress>) override {}
  bool Send(NodeId, StreamClass, base::BytesChain) override { return false; }
  size_t message_bytes_max() const override { return SIZE_MAX; }
  size_t QueuedBytes(NodeId, StreamClass) const override { return 0; }
  std::vector<replication::StreamStats> GetStats() const override { return {}; }
  void Stop() override {}
};

}  // namespace

replication::TransportFactory StandaloneTransport() {
  return [](const replication::NodeIdentity&, replication::TransportListener*)
             -> absl::StatusOr<std::unique_ptr<replication::Transport>> {
    return std::make_unique<NoTransport>();
  };
}

}  // namespace warren::broker
