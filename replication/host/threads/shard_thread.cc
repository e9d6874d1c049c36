#include "replication/host/threads/shard_thread.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/threads/thread_name.h"

namespace warren::replication {
namespace {

// Interval at which an idle shard increases its progress counter.
constexpr absl::Duration kIdleMax = absl::Seconds(1);

thread_local bool is_shard_thread = false;

}  // namespace

ShardThread::ShardThread(const HostConfig& config, ShardPlatform platform, base::LoopWaiter* waiter)
    : waiter_(waiter),
      ports_(platform.ports),
      mailbox_(config.mailbox_items_max,
               [waiter] {
                 if (waiter != nullptr) waiter->Wake();
               }),
      shard_(config, std::move(platform)) {}

ShardThread::~ShardThread() { Stop(); }

bool ShardThread::IsCurrent() { return is_shard_thread; }

void ShardThread::Start() {
  thread_ = std::thread([this] { Loop(); });
}

void ShardThread::Stop() {
  if (!thread_.joinable()) return;
  stopping_ = true;
  mailbox_.Interrupt();
  if (waiter_ != nullptr) waiter_->Wake();
  thread_.join();
}

void ShardThread::Loop() {
  base::NameThisThread(absl::StrCat("shard ", shard_.shard()));
  is_shard_thread = true;
  std::vector<ShardItem> items;
  while (true) {
    const bool last = stopping_;
    mailbox_.Drain(&items);
    for (ShardItem& item : items) shard_.Handle(std::move(item));
    items.clear();
    shard_.Pass();
    ports_->FlushPeers();
    progress_.fetch_add(1, std::memory_order_relaxed);
    if (last) return;
    if (waiter_ != nullptr) waiter_->BeforeWait();
    const std::optional<base::MonotonicTime> flush_at = ports_->FlushPeers();
    const std::optional<base::MonotonicTime> wakeup =
        base::Earliest({flush_at, shard_.NextWakeup()});
    absl::Duration wait = kIdleMax;
    if (wakeup.has_value()) wait = std::min(wait, *wakeup - shard_.Now());
    if (waiter_ != nullptr) {
      waiter_->Wait(std::max(wait, absl::ZeroDuration()));
    } else {
      mailbox_.Wait(wait);
    }
  }
}

}  // namespace warren::replication
