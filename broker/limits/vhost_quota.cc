#include "broker/limits/vhost_quota.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kReserveRetry = absl::Milliseconds(50);
constexpr absl::Duration kRateWindow = absl::Seconds(5);
// The buffers for two messages of the usual maximum size are never far beyond a quota.
constexpr uint64_t kToleratedBytes = uint64_t{32} << 20;

// A backlog can be older than its quota. It must not lock out the consumers that would remove it.
uint64_t ShareOfMessages(uint64_t bytes, std::optional<uint64_t> limit) {
  return limit ? std::min(bytes, *limit - *limit / 4) : bytes;
}

// Each copy of a message is in memory until its queue has stored it.
bool FitsInTransit(uint64_t bytes, std::optional<uint64_t> memory_limit) {
  return !memory_limit || bytes <= std::max(*memory_limit / 2, kToleratedBytes);
}

}  // namespace

VhostQuota::VhostQuota(std::string vhost, const QuotaContext* context)
    : vhost_(std::move(vhost)), context_(*context), window_began_(context->clock->Now()) {}

void VhostQuota::SetLimits(const cluster::VhostLimits& limits) {
  const absl::MutexLock lock(&mutex_);
  const auto before = limits_;
  limits_ = {limits.max_message_rate,     limits.max_byte_rate,    limits.max_connection_rate,
             limits.max_declaration_rate, limits.max_stored_bytes, limits.max_memory_bytes};
  limits_publishers_ = LimitOf(Quota::kMessageRate) || LimitOf(Quota::kByteRate) ||
                       LimitOf(Quota::kStoredBytes) || LimitOf(Quota::kMemoryBytes);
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

QuotaReport VhostQuota::Own() const {
  const uint64_t in_memory = Of(Gauge::kStoredInMemory);
  return {.stored_bytes = Of(Gauge::kStored) + in_memory,
          .memory_bytes = Of(Gauge::kMemory) + Of(Gauge::kSocketBuffers),
          .stored_in_memory = in_memory};
}

QuotaReport VhostQuota::Sum() const {
  QuotaReport sum = Own();
  for (const auto& [node, report] : others_) {
    sum.stored_bytes += report.stored_bytes;
    sum.memory_bytes += report.memory_bytes;
    sum.stored_in_memory += report.stored_in_memory;
  }
  return sum;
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

void VhostQuota::Charge(const RateDemand& demand) {
  RateTurn turn;
  static_cast<void>(Await(demand, &turn));
}

bool VhostQuota::IsFarBeyondRates() { return DelayOf(MessageDemand(1, 1)).time > absl::Seconds(1); }

// ---- Stored bytes -------------------------------------------------------------------------------

uint64_t VhostQuota::Space::Room(Overdraft overdraft) const {
  const uint64_t most = limit + limit / 100 * static_cast<uint64_t>(overdraft);
  return most - std::min(most, used);
}

// Messages get at most half of max-memory-bytes: their consumers must be able to connect, and a log
// in memory frees consumed messages only later. Clients leave them a little, because the messages
// that wait count as memory of clients.
std::array<VhostQuota::Space, 2> VhostQuota::SpacesFor(StoreDemand demand) const {
  const QuotaReport sum = Sum();
  const uint64_t unmeasured_in_memory = Of(Gauge::kUnmeasuredInMemory);
  std::array<Space, 2> spaces = {};
  if (const std::optional<uint64_t> limit = LimitOf(Quota::kStoredBytes)) {
    spaces[0] = {.wanted = demand.bytes,
                 .limit = *limit,
                 .used = sum.stored_bytes,
                 .unmeasured = Of(Gauge::kUnmeasured) + unmeasured_in_memory};
  }
  if (const std::optional<uint64_t> limit = LimitOf(Quota::kMemoryBytes)) {
    const uint64_t left = *limit - std::min(*limit, sum.memory_bytes);
    spaces[1] = {.quota = Quota::kMemoryBytes,
                 .wanted = demand.in_memory,
                 .limit = std::clamp(left, *limit / 32, *limit / 2),
                 .used = sum.stored_in_memory,
                 .unmeasured = unmeasured_in_memory};
  }
  return spaces;
}

std::optional<Quota> VhostQuota::FindFull(StoreDemand demand, Overdraft overdraft) const {
  const absl::MutexLock lock(&mutex_);
  for (const Space& space : SpacesFor(demand)) {
    if (space.wanted > space.Room(overdraft)) return space.quota;
  }
  if (!FitsInTransit(demand.bytes, LimitOf(Quota::kMemoryBytes))) return Quota::kMemoryBytes;
  return std::nullopt;
}

// Until its bytes are measured, a node uses only its share of the room. The last sixteenth of the
// quota is not divided further, because publishers would crawl towards the limit.
QuotaWait VhostQuota::Reserve(StoreDemand demand, Overdraft overdraft, QuotaCharge* reserved) {
  const absl::MutexLock lock(&mutex_);
  // Dead letters that wait can be overtaken, and many expire at a start.
  const bool awaits_reports = context_.is_starting && overdraft < Overdraft::kDeadLetters;
  QuotaWait wait;
  const std::optional<uint64_t> memory = LimitOf(Quota::kMemoryBytes);
  bool is_limited = memory && demand.bytes > 0;
  for (const Space& space : SpacesFor(demand)) {
    if (space.wanted == 0) continue;
    is_limited = true;
    const uint64_t room = space.Room(overdraft);
    if (space.wanted > room)
      return {.cause = space.quota, .time = absl::InfiniteDuration(), .demand = demand};
    const uint64_t share = std::max(room, space.limit / 16) / context_.nodes;
    if (awaits_reports || space.unmeasured > std::min(share, room - space.wanted))
      wait = {.cause = space.quota, .time = kReserveRetry, .demand = demand};
  }
  uint64_t in_transit = Of(Gauge::kUnmeasured) + Of(Gauge::kUnmeasuredInMemory);
  // Dead letters get more room, so that publishers cannot take all of it.
  if (overdraft >= Overdraft::kDeadLetters) in_transit -= in_transit / 8;
  if (demand.bytes > 0 && !FitsInTransit(in_transit + demand.bytes, memory)) {
    return {.cause = Quota::kMemoryBytes,
            .time = FitsInTransit(demand.bytes, memory) ? kReserveRetry : absl::InfiniteDuration(),
            .demand = demand};
  }
  if (is_limited && !wait) *reserved = ChargeUnmeasured(shared_from_this(), demand);
  return wait;
}

bool VhostQuota::IsFarBeyondRoom(StoreDemand growth) const {
  const absl::MutexLock lock(&mutex_);
  return std::ranges::any_of(SpacesFor(growth), [](const Space& space) {
    return space.wanted > space.Room(Overdraft::kDeadLetters) &&
           space.used > space.limit + kToleratedBytes;
  });
}

// ---- Memory -------------------------------------------------------------------------------------

bool VhostQuota::HasDefaultMemory() const {
  return !limits_[static_cast<size_t>(Quota::kMemoryBytes)];
}

VhostQuota::Memory VhostQuota::GetMemory() const {
  if (!HasDefaultMemory()) {
    const QuotaReport sum = Sum();
    const std::optional<uint64_t> limit = LimitOf(Quota::kMemoryBytes);
    return {.used = sum.memory_bytes + ShareOfMessages(sum.stored_in_memory, limit),
            .limit = limit,
            .messages = sum.stored_in_memory};
  }
  const uint64_t share = context_.default_memory_bytes;
  return {.used = Own().memory_bytes,
          .limit = share == UINT64_MAX ? std::nullopt : std::optional(share)};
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
  const uint64_t messages = ShareOfMessages(memory.messages, memory.limit);
  return !memory.limit || memory.used < (*memory.limit + messages) / 2;
}

// Clients may share their buffers, so the charges can be far above the real use. That must not harm
// a node on which no operator has asked for a quota.
bool VhostQuota::IsFarBeyondMemory() const {
  Memory memory;
  bool has_news = false;  // Buffers can fill the whole quota between two periodic reports.
  {
    const absl::MutexLock lock(&mutex_);
    if (HasDefaultMemory()) return false;
    memory = GetMemory();
    if (!memory.limit) return false;
    has_news = Own().memory_bytes > reported_.memory_bytes + *memory.limit / 32;
  }
  if (has_news && context_.nodes > 1 && context_.report_soon) context_.report_soon(vhost_);
  return memory.used > kToleratedBytes && memory.used - memory.used / 11 > *memory.limit;  // 110 %
}

// ---- Reports ------------------------------------------------------------------------------------

std::optional<QuotaReport> VhostQuota::TakeReport(bool only_news) {
  const absl::MutexLock lock(&mutex_);
  const QuotaReport now = Own();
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
  return Sum();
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
  const QuotaReport sum = Sum();
  add(sum.stored_bytes, LimitOf(Quota::kStoredBytes));
  const Memory memory = GetMemory();
  add(sum.memory_bytes + memory.messages, memory.limit);
  if (!HasDefaultMemory()) {
    if (memory.messages > 0 && memory.limit)  // Publishers stop when messages have their half.
      all.back().fill = FillOf(std::max(memory.used, 2 * memory.messages), memory.limit);
    return all;
  }
  uint64_t fullest = memory.used;
  for (const auto& [node, report] : others_) fullest = std::max(fullest, report.memory_bytes);
  all.back().is_default = true;
  all.back().fill = FillOf(fullest, memory.limit);
  return all;
}

}  // namespace warren::broker
