#include "broker/limits/vhost_quota.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "base/text.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kReserveRetry = absl::Milliseconds(50);
constexpr absl::Duration kRateWindow = absl::Seconds(5);
// The buffers for two messages of the usual maximum size are never far beyond a quota.
constexpr uint64_t kToleratedMemoryBytes = uint64_t{32} << 20;

}  // namespace

VhostQuota::VhostQuota(std::string vhost, const QuotaContext* context)
    : vhost_(std::move(vhost)), context_(*context), window_began_(context->clock->Now()) {}

void VhostQuota::SetLimits(const cluster::VhostLimits& limits) {
  const absl::MutexLock lock(&mutex_);
  const auto before = limits_;
  limits_ = {limits.max_message_rate,     limits.max_byte_rate,    limits.max_connection_rate,
             limits.max_declaration_rate, limits.max_stored_bytes, limits.max_memory_bytes};
  limits_publishers_ =
      LimitOf(Quota::kMessageRate) || LimitOf(Quota::kByteRate) || LimitOf(Quota::kStoredBytes);
  if (before == limits_) return;
  // All waiting requests take new turns, so the debts of their old ones must go.
  ++rates_version_;
  window_began_ = context_.clock->Now();
  in_window_ = {};
  per_second_.reset();
  for (size_t i = 0; i < kRateQuotas; ++i) {
    rates_[i].reset();
    const uint64_t rate = cluster::Enforced(limits_[i]).value_or(0);
    if (rate > 0) rates_[i].emplace(rate, window_began_);
  }
}

std::optional<uint64_t> VhostQuota::LimitOf(Quota quota) const {
  return cluster::Enforced(limits_[static_cast<size_t>(quota)]);
}

std::string VhostQuota::WhyStopped(Quota cause) const {
  const absl::MutexLock lock(&mutex_);
  const auto limit = cause == Quota::kMemoryBytes ? GetMemory().limit : LimitOf(cause);
  // The name is last, because a long one would push the rest out of a reply text.
  return absl::StrCat("quota ", base::Text(kQuotaNames[static_cast<size_t>(cause)]),
                      limit ? absl::StrCat(" (", *limit, ")") : "", " is reached in vhost '",
                      vhost_, "'");
}

uint64_t VhostQuota::Total(uint64_t own, uint64_t QuotaReport::*others) const {
  uint64_t total = own;
  for (const auto& [node, report] : others_) total += report.*others;
  return total;
}

// ---- Rates --------------------------------------------------------------------------------------

QuotaWait VhostQuota::DelayAt(const RateDemand& demand, base::MonotonicTime now) {
  QuotaWait longest;
  for (size_t i = 0; i < kRateQuotas; ++i) {
    const auto quota = static_cast<Quota>(i);
    if (demand[i] == 0 || !LimitOf(quota)) continue;
    if (!rates_[i]) return {.cause = quota, .time = absl::InfiniteDuration()};  // The rate is 0.
    rates_[i]->Refill(now, context_.nodes);
    const absl::Duration delay = rates_[i]->DelayOf(demand[i]);
    if (delay > longest.time) longest = {.cause = quota, .time = delay};
  }
  return longest;
}

QuotaWait VhostQuota::DelayOf(const RateDemand& demand) {
  const absl::MutexLock lock(&mutex_);
  return DelayAt(demand, context_.clock->Now());
}

QuotaWait VhostQuota::Await(const RateDemand& demand, RateTurn* turn) {
  const absl::MutexLock lock(&mutex_);
  const base::MonotonicTime now = context_.clock->Now();
  if (turn->version != rates_version_) {
    const QuotaWait wait = DelayAt(demand, now);
    if (wait.is_endless()) return wait;
    *turn = {.version = rates_version_, .at = now + wait.time, .cause = wait.cause};
    for (size_t i = 0; i < kRateQuotas; ++i) {
      if (rates_[i] && demand[i] > 0) rates_[i]->Take(demand[i]);
      reported_.taken[i] += demand[i];
      in_window_[i] += demand[i];
    }
  }
  return {.cause = turn->cause, .time = turn->at - now};
}

// ---- Stored bytes -------------------------------------------------------------------------------

uint64_t VhostQuota::Room(Overdraft overdraft) const {
  const std::optional<uint64_t> limit = LimitOf(Quota::kStoredBytes);
  if (!limit) return UINT64_MAX;
  const uint64_t most = *limit + *limit / 100 * static_cast<uint64_t>(overdraft);
  return most - std::min(most, Total(Of(Gauge::kStored), &QuotaReport::stored_bytes));
}

bool VhostQuota::HasRoomFor(uint64_t bytes, Overdraft overdraft) const {
  const absl::MutexLock lock(&mutex_);
  return bytes <= Room(overdraft);
}

// Until its bytes are measured, a node uses only its share of the room. The last sixteenth of the
// quota is not divided further, because publishers would crawl towards the limit.
QuotaWait VhostQuota::Reserve(uint64_t bytes, Overdraft overdraft, QuotaCharge* reserved) {
  const absl::MutexLock lock(&mutex_);
  const std::optional<uint64_t> limit = LimitOf(Quota::kStoredBytes);
  if (!limit) return {};
  const uint64_t room = Room(overdraft);
  if (bytes > room) return {.time = absl::InfiniteDuration(), .bytes = bytes};
  const uint64_t share = std::max(room, *limit / 16) / context_.nodes;
  if (context_.is_starting || Of(Gauge::kUnmeasured) > std::min(share, room - bytes))
    return {.time = kReserveRetry, .bytes = bytes};
  *reserved = QuotaCharge(shared_from_this(), Gauge::kUnmeasured, bytes);
  return {};
}

// ---- Memory -------------------------------------------------------------------------------------

bool VhostQuota::HasDefaultMemory() const {
  return !limits_[static_cast<size_t>(Quota::kMemoryBytes)];
}

VhostQuota::Memory VhostQuota::GetMemory() const {
  if (!HasDefaultMemory()) {
    return {.used = Total(OwnMemory(), &QuotaReport::memory_bytes),
            .limit = LimitOf(Quota::kMemoryBytes)};
  }
  const uint64_t share = context_.default_memory_bytes;
  return {.used = OwnMemory(), .limit = share == UINT64_MAX ? std::nullopt : std::optional(share)};
}

bool VhostQuota::AdmitsMemory(uint64_t bytes) {
  bool has_news = false;
  {
    const absl::MutexLock lock(&mutex_);
    const Memory memory = GetMemory();
    if (!memory.limit) return true;
    // Without a quota, slow consumers must not lock out those that would empty the queues.
    const uint64_t used = HasDefaultMemory() ? Of(Gauge::kMemory).load() : memory.used;
    if (used + bytes > *memory.limit) return false;
    unreported_memory_ += bytes;
    has_news = !HasDefaultMemory() && unreported_memory_ > *memory.limit / 32;
    if (has_news) unreported_memory_ = 0;
  }
  if (has_news && context_.nodes > 1 && context_.report_soon) context_.report_soon(vhost_);
  return true;
}

bool VhostQuota::HasSpareMemory() const {
  const absl::MutexLock lock(&mutex_);
  const Memory memory = GetMemory();
  return !memory.limit || memory.used < *memory.limit / 2;
}

// Clients may share their buffers, so the charges can be far above the real use. That must not harm
// a node on which no operator has asked for a quota.
bool VhostQuota::IsFarBeyondMemory() const {
  const absl::MutexLock lock(&mutex_);
  if (HasDefaultMemory() && !context_.has_memory_alarm) return false;
  const Memory memory = GetMemory();
  return memory.limit && memory.used > kToleratedMemoryBytes &&
         memory.used - memory.used / 6 > *memory.limit;  // 120 %
}

// ---- Reports ------------------------------------------------------------------------------------

std::optional<QuotaReport> VhostQuota::TakeReport(bool only_news) {
  const absl::MutexLock lock(&mutex_);
  const QuotaReport now{.stored_bytes = Of(Gauge::kStored), .memory_bytes = OwnMemory()};
  if (only_news && now == reported_) return std::nullopt;
  QuotaReport report = now;
  report.taken = std::exchange(reported_, now).taken;
  unreported_memory_ = 0;
  return report;
}

void VhostQuota::OnReport(raft::NodeId from, const QuotaReport& report) {
  const absl::MutexLock lock(&mutex_);
  others_[from] = report;
  for (size_t i = 0; i < kRateQuotas; ++i) {
    in_window_[i] += report.taken[i];
    if (!rates_[i]) continue;
    rates_[i]->Refill(context_.clock->Now(), context_.nodes);
    rates_[i]->NoteUseOfOtherNode(report.taken[i]);
  }
}

void VhostQuota::Tick(const std::vector<raft::NodeId>& reachable) {
  const absl::MutexLock lock(&mutex_);
  std::erase_if(others_,
                [&](const auto& each) { return std::ranges::count(reachable, each.first) == 0; });
  const base::MonotonicTime now = context_.clock->Now();
  if (now - window_began_ < kRateWindow) return;
  const auto ms =
      static_cast<uint64_t>(absl::ToInt64Milliseconds(now - std::exchange(window_began_, now)));
  per_second_ = std::exchange(in_window_, {});
  for (uint64_t& each : *per_second_) each = (each * 1000 + ms / 2) / ms;
}

QuotaReport VhostQuota::KnownBytes() const {
  const absl::MutexLock lock(&mutex_);
  return {.stored_bytes = Total(Of(Gauge::kStored), &QuotaReport::stored_bytes),
          .memory_bytes = Total(OwnMemory(), &QuotaReport::memory_bytes)};
}

std::vector<QuotaUse> VhostQuota::Describe() const {
  const absl::MutexLock lock(&mutex_);
  std::vector<QuotaUse> all;
  const auto add = [&all, this](std::optional<uint64_t> counted, std::optional<uint64_t> limit) {
    all.push_back({.name = kQuotaNames[all.size()],
                   .used = context_.is_complete ? counted : std::nullopt,
                   .limit = limit,
                   .fill = FillOf(counted.value_or(0), limit)});
  };
  for (size_t i = 0; i < kRateQuotas; ++i) {
    const auto quota = static_cast<Quota>(i);
    const bool is_counted = per_second_ && (quota > Quota::kByteRate || limits_publishers());
    add(is_counted ? std::optional((*per_second_)[i]) : std::nullopt, LimitOf(quota));
  }
  add(Total(Of(Gauge::kStored), &QuotaReport::stored_bytes), LimitOf(Quota::kStoredBytes));
  const Memory memory = GetMemory();
  add(Total(OwnMemory(), &QuotaReport::memory_bytes), memory.limit);
  if (!HasDefaultMemory()) return all;
  uint64_t fullest = memory.used;
  for (const auto& [node, report] : others_) fullest = std::max(fullest, report.memory_bytes);
  all.back().is_default = true;
  all.back().fill = FillOf(fullest, memory.limit);
  return all;
}

}  // namespace warren::broker
