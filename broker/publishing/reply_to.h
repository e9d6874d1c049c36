// Direct reply-to: names, and the encoding of answers that are sent to another node.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "broker/ports/platform.h"

namespace warren::broker {

// The name from which clients consume, and which they put into reply-to.
inline constexpr std::string_view kReplyQueue = "amq.rabbitmq.reply-to";

inline bool IsReplyQueue(std::string_view name) {
  return name.substr(0, kReplyQueue.size()) == kReplyQueue &&
         (name.size() == kReplyQueue.size() || name[kReplyQueue.size()] == '.');
}

// The broker replaces the name in reply-to by this: the queue's name, a dot, and the address. It
// contains an unpredictable token, so only receivers of the request can answer.
std::string EncodeReplyName(const ReplyAddress& address);
std::optional<ReplyAddress> ParseReplyName(std::string_view name);

// While it exists, the answers to its address arrive in Client::OnReply().
class AwaitedReplies {
 public:
  // `platform` must outlive it.
  AwaitedReplies(const ClientPlatform* platform, uint64_t connection, uint16_t channel)
      : router_(*platform->replies),
        address_{.node = platform->node,
                 .shard = platform->shard,
                 .connection = connection,
                 .channel = channel,
                 .token = {platform->random(), platform->random()}} {
    router_.Begin(address_);
  }
  ~AwaitedReplies() { router_.End(address_); }
  AwaitedReplies(const AwaitedReplies&) = delete;
  AwaitedReplies& operator=(const AwaitedReplies&) = delete;

  const ReplyAddress& address() const { return address_; }

 private:
  ReplyRouter& router_;
  const ReplyAddress address_;
};

// Format: docs/formats/envelope.md.
base::BytesChain EncodeReplyNote(const ReplyAddress& address, base::Bytes content);
// Shares the memory of `note`. Returns nullopt for any other note.
std::optional<std::pair<ReplyAddress, base::Bytes>> ParseReplyNote(const base::Bytes& note);

}  // namespace warren::broker
