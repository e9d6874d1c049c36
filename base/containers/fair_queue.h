// FairQueue: shares a number of places, such as threads, between the owners of requests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

namespace warren::base {

// The account to which a request is charged.
struct Share {
  std::string owner = {};      // A user, or the address of a client without a login.
  bool is_privileged = false;  // May use the reserve.
  std::string tenant = {};     // Common to owners that have a joint limit. Empty: none.
  // An owner has one account, even if its tenant changes.
  friend bool operator<(const Share& a, const Share& b) {
    return std::tie(a.owner, a.is_privileged) < std::tie(b.owner, b.is_privileged);
  }
};

// A share gets another place only while it has fewer than there are free ones. So one share has at
// most half of the places, and n busy shares leave about 1/(n+1) of them free for the next one. A
// free place goes to the share with the fewest; equal shares take turns. The items of one share
// keep their order. The room for waiting items follows the same rule.
//
// The shares of a tenant together have at most two thirds of the places and of the room. A free
// place goes to the tenant with the fewest.
//
// Take() needs time for each share that has items. Thread safety: a plain value.
template <typename Item>
class FairQueue {
 public:
  struct Limits {
    size_t running_max = 0;
    size_t reserve = 0;  // Of these places, for privileged shares.
    // Of all shares together. A privileged share has as much room to itself.
    size_t waiting_max = 0;
  };
  explicit FairQueue(Limits limits) : limits_(limits) {}
  void set_limits(Limits limits) { limits_ = limits; }

  bool HasRoom(const Share& share) const {
    const auto found = accounts_.find(share);
    const size_t own = found == accounts_.end() ? 0 : found->second.waiting.size();
    const size_t taken = share.is_privileged ? 0 : waiting_;
    if (own + taken >= limits_.waiting_max) return false;
    if (share.tenant.empty()) return true;
    size_t of_tenant = 0;
    for (const auto& [other, account] : accounts_)
      of_tenant += other.tenant == share.tenant ? account.waiting.size() : 0;
    return TenantMayGrow(of_tenant, limits_.waiting_max - taken);
  }
  // Does not check HasRoom().
  void Push(const Share& share, Item item) {
    const auto [account, is_new] = accounts_.try_emplace(share);
    if (is_new) account->second.turn = ++turns_;
    account->second.waiting.push_back(std::move(item));
    ++waiting_;
  }

  bool CanTake() const { return FindNext() != nullptr; }
  // Returns the next item that may run. It has a place until Finish() is called with its share.
  std::optional<Item> Take() {
    const Share* const share = FindNext();
    if (share == nullptr) return std::nullopt;
    Account& account = accounts_.find(*share)->second;
    std::optional<Item> item(std::move(account.waiting.front()));
    account.waiting.pop_front();
    account.turn = ++turns_;
    ++account.running;
    ++running_;
    if (!share->tenant.empty()) running_tenants_.insert(share->tenant);
    --waiting_;
    return item;
  }
  void Finish(const Share& share) {
    const auto account = accounts_.find(share);
    --running_;
    if (const std::string& tenant = account->first.tenant; !tenant.empty())
      running_tenants_.erase(running_tenants_.find(tenant));
    if (--account->second.running == 0 && account->second.waiting.empty()) accounts_.erase(account);
  }

  // Removes the waiting items for which is_erased(const Item&) returns true.
  template <typename IsErased>
  void EraseIf(IsErased is_erased) {
    for (auto each = accounts_.begin(); each != accounts_.end();) {
      waiting_ -= std::erase_if(each->second.waiting, is_erased);
      each = each->second.size() == 0 ? accounts_.erase(each) : std::next(each);
    }
  }

  // Return the number of items that wait or run.
  size_t size() const { return waiting_ + running_; }
  size_t SizeOf(const Share& share) const {
    const auto found = accounts_.find(share);
    return found == accounts_.end() ? 0 : found->second.size();
  }

 private:
  struct Account {
    std::deque<Item> waiting = {};
    size_t running = 0;
    uint64_t turn = 0;  // The lowest one is next.
    size_t size() const { return waiting.size() + running; }
  };

  static bool TenantMayGrow(size_t used, size_t free) { return used / 2 < free; }

  const Share* FindNext() const {
    const Share* next = nullptr;
    std::tuple<size_t, size_t, uint64_t> lowest(SIZE_MAX, 0, 0);
    for (const auto& [share, account] : accounts_) {
      const size_t taken = running_ + (share.is_privileged ? 0 : limits_.reserve);
      if (account.waiting.empty() || account.running + taken >= limits_.running_max) continue;
      const size_t of_tenant =
          share.tenant.empty() ? account.running : running_tenants_.count(share.tenant);
      const std::tuple<size_t, size_t, uint64_t> rank(of_tenant, account.running, account.turn);
      if (!TenantMayGrow(of_tenant, limits_.running_max - taken) || rank >= lowest) continue;
      lowest = rank;
      next = &share;
    }
    return next;
  }

  Limits limits_;
  std::map<Share, Account> accounts_;           // Only those with items.
  std::multiset<std::string> running_tenants_;  // Once for each place.
  size_t waiting_ = 0;
  size_t running_ = 0;
  uint64_t turns_ = 0;
};

}  // namespace warren::base
