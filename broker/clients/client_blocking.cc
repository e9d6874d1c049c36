// ClientContext: blocks a publisher during an alarm, while the standby is too far behind, and while
// a restored queue catches up.
#include <algorithm>
#include <utility>

#include "broker/clients/client_context.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kCheckStandbyEvery = absl::Milliseconds(250);

}  // namespace

void ClientContext::SetBlocked(std::string_view reason) {
  if (is_leaving_) return;
  blocking_.alarm = std::string(reason);
  MaybeUnblock();  // Clients are blocked when they publish.
  OnAlarmChanged();
}

void ClientContext::Block(std::string_view reason) {
  blocking_.is_active = !protocol_.has_windows;
  Announce(reason);
}

void ClientContext::Announce(std::string_view reason) {
  if (std::exchange(blocking_.is_told, true)) return;
  platform_.registry->OnBlocked(*this, reason);
  OnBlocked(reason);
}

void ClientContext::MaybeUnblock() {
  if (!blocking_.alarm.empty() || awaits_standby()) return;
  blocking_.is_active = false;
  if (!at_quota_ && std::exchange(blocking_.is_told, false)) OnBlocked("");
  Wake();
}

// The queue may have lost its limit, or may have been deleted.
bool ClientContext::IsHeldBack(const cluster::Queue& queue) const {
  if (platform_.topology()->IsCatchingUp(queue)) return true;
  const VhostView* const vhost = platform_.topology()->FindVhost(queue.vhost);
  const QueuePointer* const current = vhost == nullptr ? nullptr : vhost->FindQueue(queue.name);
  return current != nullptr && (*current)->group == queue.group &&
         ExceedsStandbyLag(platform_, **current);
}

void ClientContext::AwaitStandby(std::vector<QueuePointer> queues, base::Callback<void()> resume) {
  if (is_leaving_) return;
  const bool is_restore = std::ranges::any_of(queues, [this](const QueuePointer& queue) {
    return platform_.topology()->IsCatchingUp(*queue);
  });
  standby_waits_.push_back({std::move(queues), std::move(resume)});
  checks_.standby = base::Earliest({checks_.standby, platform_.now() + kCheckStandbyEvery});
  Block(is_restore ? "a restore moves held messages" : "the standby is too far behind");
  Wake();
}

void ClientContext::CheckStandby(base::MonotonicTime now) {
  const auto is_held_back = [this](const QueuePointer& queue) { return IsHeldBack(*queue); };
  std::vector<StandbyWait> ended;
  for (StandbyWait& wait : std::exchange(standby_waits_, {})) {
    const bool continues = std::ranges::any_of(wait.queues, is_held_back);
    (continues ? standby_waits_ : ended).push_back(std::move(wait));
  }
  checks_.standby.reset();
  if (awaits_standby()) checks_.standby = now + kCheckStandbyEvery;
  MaybeUnblock();
  for (StandbyWait& wait : ended) {
    if (!is_leaving_) wait.resume();
  }
}

}  // namespace warren::broker
