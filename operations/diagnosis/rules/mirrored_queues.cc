// Classic queues are not mirrored in the way that their policy asks for.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindMirroredQueues(const Observation& seen, Findings* found) {
  for (const auto& [policy, note] : seen.mirroring_notes) {
    found->push_back({.severity = note.needs_action ? Severity::kWarning : Severity::kInfo,
                      .object = ClusterOf(seen),
                      .summary = note.summary,
                      .evidence = absl::StrCat("Policy '", policy->name, "' in vhost '",
                                               policy->vhost, "': ", note.detail),
                      .next_step = std::string(note.advice)});
  }
  for (const ObservedQueue& queue : seen.queues) {
    if (!queue.lack_of_room) continue;
    const auto& [bytes, nodes] = *queue.lack_of_room;
    found->push_back(
        {.object = ObjectOf(queue),
         .summary = "A mirrored queue waits for disk space for its mirrors",
         .evidence = absl::StrCat("It holds ", BytesText(bytes),
                                  ", and a mirror needs room for twice as much. Without room: ",
                                  absl::StrJoin(nodes, ", "), "."),
         .next_step = "Enlarge these disks, or let consumers shorten the queue.",
         .weight = static_cast<double>(bytes)});
  }
}

}  // namespace warren::operations
