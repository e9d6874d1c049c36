#include "net/sockets/half_open.h"

#include <sys/socket.h>

namespace warren::net {

HalfOpenLimiter::Ticket HalfOpenLimiter::Enter(const std::string& address, int socket,
                                               base::MonotonicTime now) {
  const absl::MutexLock lock(&mutex_);
  Ticket ticket;
  if (per_address_max_ != 0 && !address.empty() && CountOf(address) >= per_address_max_) {
    if (!ReplaceSilent(addresses_.at(address).silent, now)) return ticket;
    ticket.has_replaced_ = true;
  } else if (total_max_ != 0 && connections_.size() >= total_max_) {
    if (!ReplaceAny(address, now)) return ticket;
    ticket.has_replaced_ = true;
  }
  ticket.limiter_ = this;
  ticket.number_ = ++last_number_;
  connections_[ticket.number_] = {.address = address, .socket = socket, .since = now};
  silent_.insert(ticket.number_);
  Address& own = addresses_[address];
  by_count_.erase({own.all.size(), address});
  own.all.insert(ticket.number_);
  own.silent.insert(ticket.number_);
  by_count_.emplace(own.all.size(), address);
  return ticket;
}

bool HalfOpenLimiter::MakeRoom(const std::string& address, base::MonotonicTime now) {
  const absl::MutexLock lock(&mutex_);
  return ReplaceAny(address, now);
}

void HalfOpenLimiter::EndSilence(uint64_t number) {
  const absl::MutexLock lock(&mutex_);
  if (silent_.erase(number) == 0) return;  // It was replaced.
  addresses_.at(connections_.at(number).address).silent.erase(number);
}

void HalfOpenLimiter::Leave(uint64_t number) {
  const absl::MutexLock lock(&mutex_);
  if (connections_.contains(number)) Remove(number);
}

size_t HalfOpenLimiter::CountOf(const std::string& address) const {
  const auto found = addresses_.find(address);
  return found == addresses_.end() ? 0 : found->second.all.size();
}

bool HalfOpenLimiter::ReplaceSilent(const Numbers& silent, base::MonotonicTime now) {
  if (silent.empty() || now - connections_.at(*silent.begin()).since < kSilence) return false;
  Replace(*silent.begin());
  return true;
}

bool HalfOpenLimiter::ReplaceAny(const std::string& address, base::MonotonicTime now) {
  if (ReplaceSilent(silent_, now)) return true;
  if (by_count_.empty() || by_count_.rbegin()->first <= CountOf(address) + 1) return false;
  Replace(*addresses_.at(by_count_.rbegin()->second).all.begin());
  return true;
}

void HalfOpenLimiter::Replace(uint64_t number) {
  shutdown(connections_.at(number).socket, SHUT_RDWR);
  Remove(number);
}

void HalfOpenLimiter::Remove(uint64_t number) {
  const std::string address = std::move(connections_.at(number).address);
  connections_.erase(number);
  silent_.erase(number);
  Address& own = addresses_.at(address);
  by_count_.erase({own.all.size(), address});
  own.all.erase(number);
  own.silent.erase(number);
  if (own.all.empty()) {
    addresses_.erase(address);
  } else {
    by_count_.emplace(own.all.size(), address);
  }
}

}  // namespace warren::net
