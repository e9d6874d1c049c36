#include "net/loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"

namespace warren::net {
namespace {

// Maximum descriptors per turn, so that the shard's other tasks are not delayed.
constexpr int kEventsMax = 256;

constexpr DescriptorSlot SlotOf(uint32_t index, uint32_t generation) {
  return (uint64_t{generation} << 32) | index;
}

int WaitForEvents(int epoll, std::span<epoll_event> events, absl::Duration at_most) {
  // Kernels before 5.11 and some seccomp profiles only have timeouts in milliseconds.
  static const bool is_precise = [] {
    const timespec now = {};
    epoll_event event = {};
    return epoll_pwait2(-1, &event, 1, &now, nullptr) < 0 && errno == EBADF;
  }();
  const auto size = static_cast<int>(events.size());
  if (at_most <= absl::ZeroDuration()) return epoll_wait(epoll, events.data(), size, 0);
  at_most = std::min(at_most, absl::Minutes(1));
  if (is_precise) {
    const timespec timeout = absl::ToTimespec(at_most);
    return epoll_pwait2(epoll, events.data(), size, &timeout, nullptr);
  }
  // Rounded up, because waking too early would need a second wait.
  return epoll_wait(epoll, events.data(), size,
                    static_cast<int>(absl::ToInt64Milliseconds(at_most)) + 1);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Loop>> Loop::Make(const base::Clock* clock) {
  std::signal(SIGPIPE, SIG_IGN);
  Descriptor epoll(epoll_create1(EPOLL_CLOEXEC));
  if (!epoll.is_open()) {
    return absl::ResourceExhaustedError(absl::StrCat("epoll_create1: ", std::strerror(errno)));
  }
  std::unique_ptr<Loop> loop(new Loop(clock, std::move(epoll)));
  loop->wake_ = Descriptor(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC));
  if (!loop->wake_.is_open() ||
      loop->Add(loop->wake_.number(), EPOLLIN | EPOLLET, loop.get()) == kNoSlot) {
    return absl::ResourceExhaustedError(absl::StrCat("eventfd: ", std::strerror(errno)));
  }
  return loop;
}

Loop::Loop(const base::Clock* clock, Descriptor epoll) : clock_(clock), epoll_(std::move(epoll)) {}

void Loop::Wait(absl::Duration at_most) {
  if (!std::exchange(may_wait_, true)) at_most = absl::ZeroDuration();
  if (!timers_.empty()) at_most = std::min(at_most, timers_.begin()->first - Now());
  if (at_most > absl::ZeroDuration()) {
    // Set asleep_ before reading woken_. So a Wake() on another thread is either seen here, or
    // wakes the loop.
    asleep_ = true;
    if (woken_) at_most = absl::ZeroDuration();
  }
  Serve(at_most);
  woken_ = false;  // Reset before posted tasks are read, so that no Wake() is lost.
  FireTimers();
}

void Loop::Wake() {
  if (woken_.exchange(true) || !asleep_) return;
  const uint64_t one = 1;
  // Each write is an edge, so the counter need not be read. It would overflow after 2^64 writes.
  [[maybe_unused]] const ssize_t written = write(wake_.number(), &one, sizeof(one));
}

void Loop::Serve(absl::Duration at_most) {
  std::array<epoll_event, kEventsMax> events;  // NOLINT: filled by the kernel.
  const int count = WaitForEvents(epoll_.number(), events, at_most);
  asleep_ = false;
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    // An earlier listener may have removed the descriptor.
    if (const Slot* const slot = Find(event.data.u64)) slot->listener->OnReady(event.events);
  }
}

Loop::Slot* Loop::Find(DescriptorSlot slot) {
  const auto index = static_cast<uint32_t>(slot);
  if (index >= slots_.size()) return nullptr;
  Slot& found = slots_[index];
  const bool is_it = found.listener != nullptr && SlotOf(index, found.generation) == slot;
  return is_it ? &found : nullptr;
}

DescriptorSlot Loop::Add(int descriptor, uint32_t events, DescriptorListener* listener) {
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const uint32_t index = free_slots_.back();
  Slot& slot = slots_[index];
  slot.descriptor = descriptor;
  slot.events = events;
  slot.listener = listener;
  epoll_event event = {};
  event.events = events;
  event.data.u64 = SlotOf(index, slot.generation);
  if (epoll_ctl(epoll_.number(), EPOLL_CTL_ADD, descriptor, &event) != 0) {
    slot.listener = nullptr;
    return kNoSlot;
  }
  free_slots_.pop_back();
  return event.data.u64;
}

void Loop::Change(DescriptorSlot slot, uint32_t events) {
  Slot* const found = Find(slot);
  WARREN_CHECK(found != nullptr);
  if (found->events == events) return;
  found->events = events;
  epoll_event event = {};
  event.events = events;
  event.data.u64 = slot;
  epoll_ctl(epoll_.number(), EPOLL_CTL_MOD, found->descriptor, &event);
}

void Loop::Remove(DescriptorSlot slot) {
  Slot* const found = Find(slot);
  if (found == nullptr) return;
  epoll_ctl(epoll_.number(), EPOLL_CTL_DEL, found->descriptor, nullptr);
  found->listener = nullptr;
  ++found->generation;
  free_slots_.push_back(static_cast<uint32_t>(slot));
}

void Loop::FireTimers() {
  if (timers_.empty()) return;
  const base::MonotonicTime now = Now();
  while (!timers_.empty() && timers_.begin()->first <= now) {
    Timer* const timer = timers_.begin()->second;
    timer->Cancel();
    timer->fire_();
  }
}

void Timer::Set(base::MonotonicTime at) {
  if (is_set_ && at == at_) return;
  Cancel();
  at_ = at;
  is_set_ = true;
  loop_->timers_.emplace(at, this);
}

void Timer::Cancel() {
  if (!std::exchange(is_set_, false)) return;
  loop_->timers_.erase({at_, this});
}

}  // namespace warren::net
