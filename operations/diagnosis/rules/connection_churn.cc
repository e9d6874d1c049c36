// Clients open a connection or a channel for each piece of work.
#include "absl/strings/str_format.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {

void FindConnectionChurn(const Observation& seen, Findings* found) {
  constexpr uint64_t kConnectionsPerSecond = 10;
  constexpr uint64_t kChannelsPerSecond = 100;
  for (const reports::Recent* const node : seen.Reports()) {
    if (node->seconds() == 0) continue;
    const bool of_connections =
        IsSteady(node->connections_closed(), kConnectionsPerSecond * node->seconds() / 2);
    if (!of_connections &&
        !IsSteady(node->channels_closed(), kChannelsPerSecond * node->seconds() / 2))
      continue;
    const double rate = static_cast<double>(Total(of_connections ? node->connections_closed()
                                                                 : node->channels_closed())) /
                        node->seconds();
    found->push_back(
        {.object = ObjectOf(*node),
         .summary = of_connections ? "Clients open and close many connections"
                                   : "Clients open and close many channels",
         .evidence = absl::StrFormat("%.0f of them end on this node each second.", rate),
         .next_step = "The node's log names the clients. They should keep their connections and "
                      "channels open, and wait before they retry after an error.",
         .weight = rate});
  }
}

}  // namespace warren::operations
