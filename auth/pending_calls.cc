#include "auth/pending_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"

namespace warren::auth {

void PendingCalls::SetPlaces(size_t places) {
  constexpr size_t kWaitingChecksMax = 32'768;
  const std::lock_guard lock(mutex_);
  // All clients may have the address of one proxy, so one share gets nearly `places` logins.
  logins_.set_limits({.running_max = 2 * places, .reserve = places / 4});
  checks_.set_limits(
      {.running_max = places, .reserve = places / 8, .waiting_max = kWaitingChecksMax});
}

absl::Status PendingCalls::CheckRoom(const Call& call) const {
  const auto too_many = [](size_t count, const char* what) {
    return absl::ResourceExhaustedError(absl::StrCat(count, what));
  };
  if (is_stopped_) return absl::CancelledError("the node is stopping");
  if (call.kind == Call::Kind::kCheck) {
    if (checks_.HasRoom(call.share)) return absl::OkStatus();
    return too_many(checks_.SizeOf(call.share), " permission checks of this user are waiting");
  }
  // Invented names must not use up the room of the users.
  const size_t room = call.kind == Call::Kind::kKnownLogin ? 2 : 1;
  if (logins_.size() >= room * settings_.pending_logins_max) {
    return too_many(logins_.size(), " logins are waiting; see warren.auth.pending_logins_max");
  }
  const size_t own = logins_.SizeOf(call.share);
  if (own < settings_.pending_logins_per_address_max) return absl::OkStatus();
  // Clients reconnect all at once. A longer queue at all times would only hold logins whose clients
  // have given up.
  const bool is_burst = clock_.Now() - calls_.begin()->second.began < settings_.timeout / 10;
  if (is_burst && logins_.size() < settings_.pending_logins_max / 2) return absl::OkStatus();
  return too_many(
      own, " logins from this address are waiting; see warren.auth.pending_logins_per_address_max");
}

absl::Status PendingCalls::Begin(Call call) {
  std::unique_lock lock(mutex_);
  WARREN_RETURN_IF_ERROR(CheckRoom(call));
  call.wait = std::min({call.wait, settings_.timeout, is_silent_ ? kWaitWhileSilent : call.wait});
  QueueOf(call).Push(call.share, ++last_id_);
  calls_.emplace(last_id_, Pending{.call = std::move(call), .began = clock_.Now()});
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
  if (std::exchange(is_idle_, false)) changed_.notify_one();
  StartWaiting(lock);
  return absl::OkStatus();
}

// A backend may answer during `start`, so a recursion could be as deep as the queue is long. Other
// threads start their own calls: a shard must not verify the tokens of the whole node.
void PendingCalls::StartWaiting(std::unique_lock<std::mutex>& lock) {
  if (!starting_.insert(std::this_thread::get_id()).second) return;
  while (!is_stopped_) {
    std::optional<uint64_t> id = logins_.Take();
    if (!id) id = checks_.Take();
    if (!id) break;
    Pending& pending = calls_.find(*id)->second;
    pending.started = *starts_.insert(clock_.Now());
    auto start = std::exchange(pending.call.start, nullptr);
    lock.unlock();
    std::exchange(start, nullptr)(id);
    lock.lock();
  }
  starting_.erase(std::this_thread::get_id());
}

bool PendingCalls::End(uint64_t id, bool is_error) {
  std::unique_lock lock(mutex_);
  const auto found = calls_.find(id);
  if (found == calls_.end()) return false;
  const base::MonotonicTime now = clock_.Now();
  // A server that refuses connections fails at once, and needs no shorter wait.
  is_silent_ = is_error && now - found->second.started.value_or(now) >= kWaitWhileSilent;
  if (!is_error) answered_ = now;
  const bool is_waiting = found->second.call.give_up != nullptr;
  Erase(found);
  StartWaiting(lock);
  return is_waiting;
}

// The id of a call that has not started stays in its queue.
PendingCalls::Calls::iterator PendingCalls::Erase(Calls::iterator call) {
  if (const std::optional<base::MonotonicTime>& started = call->second.started) {
    starts_.erase(starts_.find(*started));
    QueueOf(call->second.call).Finish(call->second.call.share);
  }
  return calls_.erase(call);
}

// The backlog of one user says nothing about the server.
bool PendingCalls::IsSlow() const {
  const std::lock_guard lock(mutex_);
  return is_silent_ || (!starts_.empty() && clock_.Now() - *starts_.begin() >= kUsualTime);
}

bool PendingCalls::HasJustAnswered() const {
  const std::lock_guard lock(mutex_);
  return answered_ && clock_.Now() - *answered_ < kWaitWhileSilent;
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
  std::vector<Call> dropped;
  const base::MonotonicTime now = clock_.Now();
  for (auto each = calls_.begin(); each != calls_.end();) {
    auto& [call, began, started] = each->second;
    if (is_silent_ && !started) call.wait = std::min(call.wait, kWaitWhileSilent);
    if (call.give_up != nullptr && (now - began >= call.wait || is_stopped_)) {
      overdue.push_back({.wait = call.wait, .give_up = std::exchange(call.give_up, nullptr)});
    }
    const bool ends = now - started.value_or(began) >= settings_.timeout || is_stopped_;
    is_silent_ |= ends && started.has_value();
    if (ends && !started) dropped.push_back({.start = std::exchange(call.start, nullptr)});
    each = ends ? Erase(each) : std::next(each);
  }
  if (!dropped.empty()) {
    const auto is_dropped = [this](uint64_t id) { return !calls_.contains(id); };
    logins_.EraseIf(is_dropped);
    checks_.EraseIf(is_dropped);
  }
  const bool is_stopped = is_stopped_;
  lock.unlock();
  for (Call& call : overdue) {
    call.give_up(is_stopped ? "the node is stopping"
                            : "no answer within " + absl::FormatDuration(call.wait));
  }
  for (Call& call : dropped) call.start(std::nullopt);
  overdue.clear();
  dropped.clear();
  lock.lock();
  StartWaiting(lock);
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
