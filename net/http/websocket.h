// WebSocket (RFC 6455) as the transport of another conversation.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"

#include "net/conversation.h"

namespace warren::net {

struct WebSocketSettings {
  std::string path = "/ws";
  // The web sites whose pages may connect. Empty: all, but a page cannot use the browser's client
  // certificate then.
  std::vector<std::string> origins = {};
  bool sends_binary = false;  // Otherwise, messages are sent as text if they are UTF-8.
};

struct WebSocketProtocol {
  std::vector<std::string_view>
      names;  // Subprotocols, the preferred one first. Clients may name none.
  // Returns the size of the first message in the output of the inner conversation.
  size_t (*message_size)(std::string_view output) = nullptr;
  // Called after the handshake. If it returns null, the client gets the status 503.
  absl::AnyInvocable<std::unique_ptr<Conversation>(const Peer&)> begin;
};

// Passes the payload of frames on as it arrives, so the inner conversation limits the size of
// messages. Compression is not offered. `settings` must outlive the result.
std::unique_ptr<Conversation> BeginWebSocket(const WebSocketSettings* settings, Peer peer,
                                             ConversationPort* port, WebSocketProtocol protocol);

}  // namespace warren::net
