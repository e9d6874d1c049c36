#include "auth/pending_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/thread_name.h"
#include "base/timed_wait.h"

namespace warren::auth {

absl::StatusOr<uint64_t> PendingCalls::Begin(Call call) {
  constexpr size_t kChecksMax = 16'384;
  const auto too_many = [](size_t count, const char* what) {
    return absl::ResourceExhaustedError(absl::StrCat(count, what));
  };
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return absl::CancelledError("the node is stopping");
  if (!call.address && calls_.size() - logins_ >= kChecksMax) {
    return too_many(kChecksMax, " permission checks are waiting for an answer");
  }
  if (call.address) {
    if (logins_ >= settings_.pending_logins_max) {
      return too_many(logins_, " logins are waiting; see warren.auth.pending_logins_max");
    }
    uint32_t& of_address = logins_by_address_[*call.address];
    if (of_address >= settings_.pending_logins_per_address_max) {
      return too_many(of_address,
                      " logins from this address are waiting; see "
                      "warren.auth.pending_logins_per_address_max");
    }
    ++of_address;
    ++logins_;
  }
  call.wait = std::min({call.wait, settings_.timeout, is_silent_ ? kWaitWhileSilent : call.wait});
  calls_.emplace(++last_id_, Pending{std::move(call), clock_.Now()});
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
  if (std::exchange(is_idle_, false)) changed_.notify_one();
  return last_id_;
}

bool PendingCalls::End(uint64_t id, bool is_error) {
  const std::lock_guard lock(mutex_);
  const auto found = calls_.find(id);
  if (found == calls_.end()) return false;
  // A server that refuses connections fails at once, and needs no shorter wait.
  is_silent_ = is_error && clock_.Now() - found->second.began >= kWaitWhileSilent;
  const bool is_waiting = found->second.call.give_up != nullptr;
  Erase(found);
  return is_waiting;
}

PendingCalls::Calls::iterator PendingCalls::Erase(Calls::iterator call) {
  if (const std::optional<std::string>& address = call->second.call.address) {
    --logins_;
    if (--logins_by_address_[*address] == 0) logins_by_address_.erase(*address);
  }
  return calls_.erase(call);
}

bool PendingCalls::IsSlow() const {
  const std::lock_guard lock(mutex_);
  return is_silent_ ||
         (!calls_.empty() && clock_.Now() - calls_.begin()->second.began >= kUsualTime);
}

uint64_t PendingCalls::size() const {
  const std::lock_guard lock(mutex_);
  return calls_.size();
}

void PendingCalls::Run() {
  constexpr absl::Duration kCheckEvery = absl::Milliseconds(50);
  base::NameThisThread("auth-deadlines");
  const absl::Duration tick = settings_.refresh_interval / kTicksPerRefresh;
  const base::MonotonicTime began = clock_.Now();
  std::unique_lock lock(mutex_);
  while (!is_stopped_) {
    const bool was_idle = is_idle_ = calls_.empty();
    base::WaitFor(changed_, lock, was_idle ? tick : kCheckEvery,
                  [&] { return is_stopped_ || is_idle_ != was_idle; });
    ticks_ = static_cast<uint64_t>((clock_.Now() - began) / tick);
    GiveUpOverdue(lock);
  }
}

void PendingCalls::GiveUpOverdue(std::unique_lock<std::mutex>& lock) {
  std::vector<Call> overdue;
  const base::MonotonicTime now = clock_.Now();
  for (auto each = calls_.begin(); each != calls_.end();) {
    Call& call = each->second.call;
    const absl::Duration age = now - each->second.began;
    if (call.give_up != nullptr && (age >= call.wait || is_stopped_)) {
      overdue.push_back({.wait = call.wait, .give_up = std::exchange(call.give_up, nullptr)});
    }
    is_silent_ |= age >= settings_.timeout;
    each = age >= settings_.timeout ? Erase(each) : std::next(each);
  }
  const bool is_stopped = is_stopped_;
  lock.unlock();
  for (Call& call : overdue) {
    call.give_up(is_stopped ? "the node is stopping"
                            : "no answer within " + absl::FormatDuration(call.wait));
  }
  overdue.clear();
  lock.lock();
}

void PendingCalls::Stop() {
  std::unique_lock lock(mutex_);
  if (std::exchange(is_stopped_, true)) return;
  changed_.notify_one();
  lock.unlock();
  if (thread_.joinable()) thread_.join();
  lock.lock();
  GiveUpOverdue(lock);
}

}  // namespace warren::auth
