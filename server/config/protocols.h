// The table of the protocols that clients can use.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "net/conversation.h"
#include "server/config/config.h"

namespace warren::broker {
class ShardBroker;
}

namespace warren::server {

// Configuration checks, listeners, plugins and lists of ports all follow this table.
struct ProtocolEntry {
  std::string_view name;          // broker::Protocol::name of its clients.
  std::string_view title;         // For operators.
  std::string_view listener;      // RabbitMQ's name for a listener without TLS.
  std::string_view tls_listener;  // And for one with TLS.
  std::string_view plugin;        // Empty: always enabled.
  std::string_view key_prefix;    // Followed by "tcp" or "ssl" in the keys of listeners.
  uint16_t default_port = 0;
  ProtocolListeners Config::*listeners = nullptr;
  net::TlsSettings Config::*tls = nullptr;
  // Returns null if the node accepts no more clients. `config` and `is_open` outlive the
  // conversation. A protocol that becomes a client only after a handshake checks `is_open` then.
  std::unique_ptr<net::Conversation> (*begin)(const Config& config, broker::ShardBroker& shard,
                                              const net::Peer& peer, net::ConversationPort* port,
                                              const std::atomic<bool>& is_open) = nullptr;
};
std::span<const ProtocolEntry> AllProtocols();

std::vector<net::ListenerSettings> ListenersOf(const ProtocolEntry& protocol, const Config& config);

}  // namespace warren::server
