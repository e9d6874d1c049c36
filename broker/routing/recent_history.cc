#include "broker/routing/recent_history.h"

#include <algorithm>

namespace warren::broker {
namespace {

// Includes the memory for a message without content.
size_t SizeOf(const RecentMessage& message) { return message.content.size() + sizeof(message); }

}  // namespace

void RecentHistory::Note(std::string_view vhost, std::string_view exchange, uint32_t length,
                         RecentMessage message) {
  if (length == 0) return;
  History& history = histories_[Name(vhost, exchange)];
  history.bytes += SizeOf(message);
  bytes_ += SizeOf(message);
  history.messages.push_back(std::move(message));
  const size_t share = kSharedBytesMax / histories_.size();
  while (history.messages.size() > length) DropOldest(&history);
  const size_t kept_min = share < kBytesMax ? 0 : 1;
  while (history.bytes > std::min(share, kBytesMax) && history.messages.size() > kept_min) {
    DropOldest(&history);
  }
  if (bytes_ <= kSharedBytesMax || kept_min > 0) return;
  for (auto& [name, each] : histories_) {  // A new exchange has reduced the share of the others.
    while (each.bytes > share) DropOldest(&each);
  }
}

void RecentHistory::DropOldest(History* history) {
  const size_t bytes = SizeOf(history->messages.front());
  history->bytes -= bytes;
  bytes_ -= bytes;
  history->messages.pop_front();
}

const std::deque<RecentMessage>* RecentHistory::Find(std::string_view vhost,
                                                     std::string_view exchange) const {
  const auto found = histories_.find(Name(vhost, exchange));
  if (found == histories_.end() || found->second.messages.empty()) return nullptr;
  return &found->second.messages;
}

size_t RecentHistory::BytesOf(std::string_view vhost, std::string_view exchange) const {
  const auto found = histories_.find(Name(vhost, exchange));
  return found == histories_.end() ? 0 : found->second.bytes;
}

void RecentHistory::Forget(std::string_view vhost, std::string_view exchange) {
  const auto found = histories_.find(Name(vhost, exchange));
  if (found == histories_.end()) return;
  bytes_ -= found->second.bytes;
  histories_.erase(found);
}

}  // namespace warren::broker
