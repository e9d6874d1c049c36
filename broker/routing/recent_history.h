// RecentHistory: the latest messages of x-recent-history exchanges.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes_chain.h"
#include "queue/command.h"

namespace warren::broker {

// A message that is ready to be published to a queue.
struct RecentMessage {
  queue::NewMessage message;
  base::BytesChain content;
};

// Stores the latest messages of exchanges for queues that are bound later. There is one history per
// exchange and node, on one shard; publishers send it all messages without the header
// x-recent-history-no-store. When a queue is bound (BindingAdded), the messages returned by Find()
// are published to it, the oldest first.
//
// Kept in memory, with a limit for each exchange. Thread safety: owned by one shard.
class RecentHistory {
 public:
  // The limit for one exchange, if there are up to four. The newest message always remains.
  static constexpr size_t kBytesMax = size_t{16} << 20;
  // Vhosts share this limit equally, and so do the exchanges of a vhost, because any user can
  // declare thousands. A message that is larger than the share of its exchange is not kept.
  static constexpr size_t kSharedBytesMax = 4 * kBytesMax;

  // `length`: see RecentHistoryLength().
  void Note(std::string_view vhost, std::string_view exchange, uint32_t length,
            RecentMessage message);
  // Returns null if there are no messages.
  const std::deque<RecentMessage>* Find(std::string_view vhost, std::string_view exchange) const;
  size_t BytesOf(std::string_view vhost, std::string_view exchange) const;
  // Call when the exchange was deleted.
  void Forget(std::string_view vhost, std::string_view exchange);

 private:
  struct History {
    std::deque<RecentMessage> messages;
    size_t bytes = 0;
  };
  using Histories = std::map<std::string, History, std::less<>>;  // By exchange.

  const History* FindHistory(std::string_view vhost, std::string_view exchange) const;
  size_t ShareIn(const Histories& vhost) const {
    return kSharedBytesMax / vhosts_.size() / vhost.size();
  }
  void DropOldest(History* history);

  std::map<std::string, Histories, std::less<>> vhosts_;  // None is empty.
  size_t bytes_ = 0;                                      // Of all exchanges.
};

}  // namespace warren::broker
