// A site has copies with messages that the active site has lost.
#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

void FindCopiesOfLostNodes(const Observation& seen, Findings* found) {
  const auto copies = static_cast<uint64_t>(seen.standby.set_aside_size());
  found->push_back(
      {.object = ClusterOf(seen),
       .summary = "Copies of queues were set aside, because their node was lost",
       .evidence = absl::StrCat("New copies of ", CountText(copies, "queue"),
                                " have begun on other nodes. The old ones are not compared yet."),
       .next_step = "Start the node. If it is gone for good, wait until `warrenctl standby check` "
                    "passes, and run `warrenctl forget_cluster_node`."});
}

}  // namespace

void FindCopySetAside(const Observation& seen, Findings* found) {
  const api::StandbyStatus& status = seen.standby;
  if (status.peer_set_aside() > 0) {
    found->push_back(
        {.object = ClusterOf(seen),
         .summary = "The other site has set copies of queues aside",
         .evidence = absl::StrCat("The copies of ", CountText(status.peer_set_aside(), "queue"),
                                  " may have messages that the active site has lost."),
         .next_step = "Run `warrenctl doctor` at the other site."});
  }
  if (status.set_aside().empty()) return;
  const auto suspect = std::ranges::find_if(status.set_aside(), [](const auto& copy) {
    return copy.cause() != "node_lost" || copy.state() != "comparing";
  });
  if (suspect == status.set_aside().end()) return FindCopiesOfLostNodes(seen, found);
  const api::StandbyStatus::SetAsideCopy& first = *suspect;
  const bool lacks_room = std::ranges::any_of(
      status.set_aside(), [](const auto& copy) { return copy.state() == "no_room"; });
  const int more = status.set_aside_size() - 1;
  found->push_back(
      {.object = ClusterOf(seen),
       .summary =
           first.cause() == "switchover"
               ? "Queues of this site were set aside after a switchover"
               : "Copies that were set aside may have messages that the active site has lost",
       .evidence = absl::StrCat(
           "The copy of '", first.name(), "' in vhost '", first.vhost(), "'",
           first.state() == "lacking" ? " has " + CountText(first.messages(), "message")
                                      : std::string(" may have messages"),
           " that the active site lacks.",
           more == 0 ? "" : absl::StrCat(" There are ", more, " more."),
           lacks_room ? " A new copy has no room, so its queue is not protected." : ""),
       .next_step =
           absl::StrCat("`warrenctl standby status` lists them. `warrenctl standby return ",
                        first.id(), "` adds the messages of this one to the active site.")});
}

}  // namespace warren::operations
