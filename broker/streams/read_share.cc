#include "broker/streams/read_share.h"

#include <algorithm>
#include <utility>

namespace warren::broker::streams {
namespace {

// So 4 to 256 reads are on their way.
constexpr size_t kStartedCostMax = 16 << 20;
constexpr size_t kReadCostMin = 64 << 10;
constexpr size_t kReadCostMax = 4 << 20;
// A read that takes longer may wait for a repair, and must not hold back other streams.
constexpr absl::Duration kReadCountsFor = absl::Seconds(1);
constexpr size_t kWaitingReadBytes = 256;

constexpr size_t kCongestedBytes = 16 << 20;
constexpr size_t kQueuedBytesMax = 32 << 20;  // The rest of the connection's queue is for Raft.
constexpr double kCongestedBytesPerSecond = 4 << 20;
constexpr absl::Duration kCongestedBurst = absl::Milliseconds(100);

}  // namespace

ReadShare::Tag ReadShare::Add(Read read) {
  const Tag tag = ++last_tag_;
  waiting_bytes_ += kWaitingReadBytes + read.kept_bytes;
  waiting_.emplace_back(tag, std::move(read));
  StartWaiting();
  return tag;
}

void ReadShare::OnDone(Tag tag) {
  if (const auto done = started_.extract(tag)) started_cost_ -= done.mapped().cost;
  StartWaiting();
}

void ReadShare::Forget(const void* owner) {
  std::erase_if(started_, [&](const auto& each) {
    if (each.second.owner == owner) started_cost_ -= each.second.cost;
    return each.second.owner == owner;
  });
  std::erase_if(waiting_, [&](const auto& each) {
    if (each.second.owner == owner) waiting_bytes_ -= kWaitingReadBytes + each.second.kept_bytes;
    return each.second.owner == owner;
  });
}

void ReadShare::StartWaiting() {
  if (waiting_.empty()) return;
  const base::MonotonicTime now = clock_.Now();
  while (!started_.empty() && now - started_.begin()->second.at > kReadCountsFor)
    started_cost_ -= started_.extract(started_.begin()).mapped().cost;
  while (!waiting_.empty() && started_cost_ < kStartedCostMax) {
    auto [tag, read] = std::move(waiting_.front());
    waiting_.pop_front();
    waiting_bytes_ -= kWaitingReadBytes + read.kept_bytes;
    const size_t cost = std::clamp(read.log_bytes, kReadCostMin, kReadCostMax);
    started_.emplace(tag, Started{read.owner, cost, now});
    started_cost_ += cost;
    read.start(tag);
  }
}

bool ReadShare::MaySend(NodeId to, size_t bytes) {
  const size_t queued = queued_bytes_(to);
  if (queued < kCongestedBytes) return true;
  const base::MonotonicTime now = clock_.Now();
  if (queued + bytes > kQueuedBytesMax || paid_until_ > now + kCongestedBurst) return false;
  paid_until_ = std::max(paid_until_, now) +
                absl::Seconds(static_cast<double>(bytes) / kCongestedBytesPerSecond);
  return true;
}

}  // namespace warren::broker::streams
