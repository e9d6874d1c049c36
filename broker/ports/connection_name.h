// The names of connections and channels for operators. They are unique in the cluster.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

#include "broker/ports/peer.h"

namespace warren::broker {

// Returns whether the client is a link in this process. It has no socket, and its `local_address`
// is the name of the node.
inline bool IsInProcess(const Peer& peer) {
  return peer.local_port == 0 && !peer.local_address.empty();
}

// Returns "127.0.0.1:53712 -> 127.0.0.1:5672" as RabbitMQ does, or "link 17 in warren@a".
inline std::string ConnectionName(const Peer& peer, uint64_t connection) {
  if (!IsInProcess(peer)) return NameOf(peer);
  return absl::StrCat("link ", connection, " in ", peer.local_address);
}

inline std::string ChannelName(const Peer& peer, uint64_t connection, uint16_t channel) {
  return absl::StrCat(ConnectionName(peer, connection), " (", channel, ")");
}

}  // namespace warren::broker
