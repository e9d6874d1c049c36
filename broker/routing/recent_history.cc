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
  Histories& histories = vhosts_[std::string(vhost)];
  History& history = histories[std::string(exchange)];
  history.bytes += SizeOf(message);
  bytes_ += SizeOf(message);
  history.messages.push_back(std::move(message));
  const size_t share = ShareIn(histories);
  while (history.messages.size() > length) DropOldest(&history);
  const size_t kept_min = share < kBytesMax ? 0 : 1;
  while (history.bytes > std::min(share, kBytesMax) && history.messages.size() > kept_min) {
    DropOldest(&history);
  }
  if (bytes_ <= kSharedBytesMax || kept_min > 0) return;
  for (auto& [name, all] : vhosts_) {  // A new exchange has reduced the share of the others.
    for (auto& [unused, each] : all) {
      while (each.bytes > ShareIn(all)) DropOldest(&each);
    }
  }
}

void RecentHistory::DropOldest(History* history) {
  const size_t bytes = SizeOf(history->messages.front());
  history->bytes -= bytes;
  bytes_ -= bytes;
  history->messages.pop_front();
}

const RecentHistory::History* RecentHistory::FindHistory(std::string_view vhost,
                                                         std::string_view exchange) const {
  const auto all = vhosts_.find(vhost);
  if (all == vhosts_.end()) return nullptr;
  const auto found = all->second.find(exchange);
  return found == all->second.end() ? nullptr : &found->second;
}

const std::deque<RecentMessage>* RecentHistory::Find(std::string_view vhost,
                                                     std::string_view exchange) const {
  const History* const history = FindHistory(vhost, exchange);
  return history == nullptr || history->messages.empty() ? nullptr : &history->messages;
}

size_t RecentHistory::BytesOf(std::string_view vhost, std::string_view exchange) const {
  const History* const history = FindHistory(vhost, exchange);
  return history == nullptr ? 0 : history->bytes;
}

void RecentHistory::Forget(std::string_view vhost, std::string_view exchange) {
  const auto all = vhosts_.find(vhost);
  if (all == vhosts_.end()) return;
  bytes_ -= BytesOf(vhost, exchange);
  all->second.erase(std::string(exchange));
  if (all->second.empty()) vhosts_.erase(all);
}

}  // namespace warren::broker
