// An alarm blocks all publishers, or a full queue refuses messages.
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

void FindStandbyAlarm(const Observation& seen, Findings* found) {
  if (!seen.standby.blocks_publishers()) return;
  std::string queues = " Another node does not know the lag of a queue to be within its limit.";
  if (const auto& blocked = seen.standby.blocked_queues(); !blocked.empty()) {
    queues = absl::StrCat(" The lag exceeds the limit of ",
                          CountText(static_cast<uint64_t>(blocked.size()), "queue"),
                          "; `warrenctl standby status` has the list. The lowest limit is ",
                          TimeText(absl::Seconds(seen.standby.max_lag_seconds())), ".");
  }
  found->push_back(
      {.severity = Severity::kCritical,
       .object = ClusterOf(seen),
       .summary = "The lag of the standby blocks the publishers of queues with standby-max-lag",
       .evidence = seen.standby.summary() + queues,
       .next_step = "Repair the standby. To continue without it, remove standby-max-lag from the "
                    "policies, or run `warrenctl standby stop`."});
}

}  // namespace

void FindBlockedPublishers(const Observation& seen, Findings* found) {
  for (const reports::Recent* const node : seen.Reports()) {
    if (node->memory().has_alarm()) {
      found->push_back(
          {.severity = Severity::kCritical,
           .object = ObjectOf(*node),
           .summary = "A memory alarm blocks the publishers of all nodes",
           .evidence = absl::StrCat("The node uses ", BytesText(node->memory().value()),
                                    "; its limit is ", BytesText(node->memory().limit()), "."),
           .next_step =
               "Run `warrenctl memory_breakdown` on that node. Consume the longest transient "
               "queues, or raise the limit with `warrenctl set_vm_memory_high_watermark`.",
           .for_monitors = LargestVhostsText(seen, /*is_memory=*/true)});
    }
    if (node->disk().has_alarm()) {
      found->push_back(
          {.severity = Severity::kCritical,
           .object = ObjectOf(*node),
           .summary = "A disk alarm blocks the publishers of all nodes",
           .evidence = absl::StrCat("The node has ", BytesText(node->disk().value()),
                                    " of free disk space. disk_free_limit is ",
                                    BytesText(node->disk().limit()),
                                    ", and the log needs room for new segments."),
           .next_step =
               "Enlarge the disk, delete other files on it, or consume the longest queues.",
           .for_monitors = LargestVhostsText(seen, /*is_memory=*/false)});
    }
  }
  FindStandbyAlarm(seen, found);
  for (const ObservedQueue& queue : seen.queues) {
    const reports::Increase& refused = queue.traffic.refused_as_full();
    if (!IsSteady(refused)) continue;
    const queue::QueueConfig& config = queue.record->config;
    std::vector<std::string> limits;
    if (config.max_length) limits.push_back(CountText(*config.max_length, "message"));
    if (config.max_length_bytes) limits.push_back(BytesText(*config.max_length_bytes));
    if (limits.empty()) continue;  // The limit has been removed.
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A full queue refuses messages",
         .evidence = absl::StrCat("It has recently refused ", CountText(Total(refused), "message"),
                                  ". Its limit is ", absl::StrJoin(limits, " or "), "."),
         .next_step = "Add consumers, or raise the limit. Publishers without confirms do not learn "
                      "that their messages are lost.",
         .weight = static_cast<double>(Total(refused))});
  }
}

}  // namespace warren::operations
