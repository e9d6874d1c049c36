// ReplyRouter: direct reply-to, which returns answers to the requesting client without a queue.
#pragma once

#include <array>
#include <compare>
#include <cstdint>

#include "base/bytes.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// The channel that waits for answers, and an unpredictable token. Each consumer has its own token,
// so a later consumer never receives answers to earlier requests.
struct ReplyAddress {
  cluster::NodeId node;
  uint16_t shard = 0;
  uint64_t connection = 0;
  uint16_t channel = 0;
  std::array<uint64_t, 2> token = {};
  friend auto operator<=>(const ReplyAddress&, const ReplyAddress&) = default;
};

class ReplyRouter {
 public:
  virtual ~ReplyRouter() = default;
  // The client at this address starts or stops waiting for answers.
  virtual void Begin(const ReplyAddress& address) = 0;
  virtual void End(const ReplyAddress& address) = 0;
  // Returns whether a client waits for answers at the address. For another node, returns only
  // whether that node is reachable.
  virtual bool IsAwaited(const ReplyAddress& address) const = 0;
  // Delivers the content to Client::OnReply() on the client's shard, at most once, and never from
  // within this call. Returns false if no client waits at the address or its node is unreachable.
  virtual bool SendReply(const ReplyAddress& address, base::Bytes content) = 0;
};

}  // namespace warren::broker
