// A virtual host has used up most of a limit.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "broker/dead_letters/waiting_queue.h"
#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

// Names the queue with the most. Returns "" if no letters wait.
std::string WaitingLettersText(const Observation& seen, const std::string& vhost) {
  const cluster::Queue* fullest = nullptr;
  uint64_t most = 0;
  for (const ObservedQueue& queue : seen.queues) {
    if (queue.record->vhost != vhost || !broker::IsWaitingQueue(*queue.record)) continue;
    if (!queue.state || queue.state->held().empty() || *queue.state->held().rbegin() <= most)
      continue;
    most = *queue.state->held().rbegin();
    fullest = queue.record.get();
  }
  if (fullest == nullptr) return "";
  return absl::StrCat(
      " ", most, " dead letters of '", std::string(broker::SourceOfLettersIn(*fullest).name),
      "' wait in '", fullest->name,
      "'. Consume from their targets, or raise the limit. Deleting that queue deletes them.");
}

}  // namespace

// No finding is critical, because a tenant can cause it at will, and it stops only that tenant.
void FindVhostQuota(const Observation& seen, Findings* found) {
  constexpr double kFillMin = 0.8;
  for (const VhostUse& row : seen.vhosts) {
    for (const broker::QuotaUse& use : row.quotas) {
      if (!use.limit || use.fill < kFillMin) continue;
      const std::string name(use.name);
      Finding finding{
          .object = {.type = "quota", .vhost = row.vhost, .name = name},
          .summary = "A virtual host is at or near a quota",
          .evidence = absl::StrFormat("It uses %s%.0f %% of its %s, which is %d%s.",
                                      use.used ? "" : "at least ", 100 * use.fill, name, *use.limit,
                                      use.is_default ? " by default" : ""),
          .next_step = absl::StrCat(CommandText(row.vhost, "list_vhost_quotas"),
                                    " shows all limits. Reduce the use, or raise the limit."),
          .weight = use.fill};
      if (name == "max-stored-bytes" || name == "max-memory-bytes")
        finding.next_step += WaitingLettersText(seen, row.vhost);
      // The use of a rate covers five seconds, so it may be a burst. A limit of 0 is intended.
      if (*use.limit == 0 || name.ends_with("-rate")) finding.severity = Severity::kInfo;
      found->push_back(std::move(finding));
    }
  }
}

}  // namespace warren::operations
