#include "broker/dead_letters/release.h"

#include <algorithm>
#include <variant>

#include "absl/time/time.h"

namespace warren::broker {
namespace {

// After this time, the directory answers for a queue without a majority as if it were empty.
constexpr absl::Duration kTargetsAnswerWithin = absl::Seconds(3);
constexpr uint64_t kIdleReadyMax = 100;
constexpr uint64_t kSmallGrowthBytes = 16 << 10;

// The letters themselves can be beyond the percentages: those that die at once are not measured
// while they move, so publishers take their room.
bool FitsSpareMemory(const VhostQuota& quota, uint64_t growth) {
  const uint64_t limit =
      quota.Describe()[static_cast<size_t>(Quota::kMemoryBytes)].limit.value_or(0);
  return growth <= kSmallGrowthBytes &&
         quota.KnownBytes().stored_in_memory + growth <= limit / 8 * 5 + (uint64_t{32} << 20);
}

}  // namespace

std::optional<TargetStates> TargetPoll::Poll(cluster::GroupId source,
                                             const std::vector<QueuePointer>& targets,
                                             uint64_t since) {
  TargetStates all;
  std::optional<cluster::GroupId> last_missing;
  for (const QueuePointer& target : targets) {
    const Answer& answer = answers_[target->group];
    if (answer.number <= since) {
      last_missing = target->group;
      if (pending_.try_emplace(target->group).second) Ask(target);
      continue;
    }
    all.are_available = all.are_available && answer.states.are_available;
    all.has_idle_consumer = all.has_idle_consumer || answer.states.has_idle_consumer;
  }
  if (!last_missing) return all;
  pending_.at(*last_missing).insert(source);
  return std::nullopt;
}

void TargetPoll::Ask(const QueuePointer& target) {
  platform_.directory->CountMessages(
      target, [this, group = target->group,
               asked_at = platform_.now()](const DirectoryResult<QueueDeclared>& result) {
        const auto* const counts = std::get_if<QueueDeclared>(&result);
        const bool is_available =
            counts != nullptr && platform_.now() - asked_at < kTargetsAnswerWithin;
        const bool is_idle =
            is_available && counts->consumers > 0 && counts->messages <= kIdleReadyMax;
        answers_[group] = {.number = ++answer_count_,
                           .states = {.are_available = is_available, .has_idle_consumer = is_idle}};
        const auto sources = pending_.extract(group);
        for (const cluster::GroupId source : sources.mapped()) platform_.retry(source);
      });
}

void TargetPoll::Trim() {
  if (pending_.empty()) answers_.clear();
}

bool FitsReserve(VhostQuota& quota, StoreDemand growth, LetterReserve reserve) {
  const bool is_move = reserve == LetterReserve::kMove;
  const uint64_t share = is_move ? 20 : 25;  // In percent.
  QuotaCharge ignored;                       // The caller charges each copy.
  if (quota.Reserve({.bytes = 0, .in_memory = growth.in_memory}, static_cast<Overdraft>(share),
                    &ignored) &&
      (is_move || !FitsSpareMemory(quota, growth.in_memory)))
    return false;
  const std::optional<uint64_t> limit =
      quota.Describe()[static_cast<size_t>(Quota::kStoredBytes)].limit;
  if (!limit)
    return !quota.Reserve({.bytes = growth.bytes, .in_memory = 0}, Overdraft::kNone, &ignored);
  const uint64_t percent = std::max<uint64_t>(*limit / 100, 1);
  const uint64_t excess =
      std::max((is_move ? 18 : 20) * percent, uint64_t{is_move ? 35U : 38U} << 20);
  if (quota.KnownBytes().stored_bytes + growth.bytes > *limit + excess) return false;
  if (growth.bytes <= kSmallGrowthBytes) return true;
  // Large copies count while they are on their way.
  const auto overdraft = static_cast<Overdraft>(std::min<uint64_t>(excess / percent, UINT8_MAX));
  return !quota.Reserve({.bytes = growth.bytes, .in_memory = 0}, overdraft, &ignored);
}

}  // namespace warren::broker
