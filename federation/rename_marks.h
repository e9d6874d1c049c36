// RenameMarks: lets a link notice that it has a second upstream queue, under another cluster name.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

#include "base/clock.h"
#include "federation/link_channels.h"
#include "federation/link_data.h"
#include "links/command_channel.h"

namespace warren::federation {

// A restore or a failover can undo a rename. The link then uses its earlier upstream queue again,
// and knows nothing of the messages in the later one. So a renamed cluster binds its upstream queue
// to one exchange for each former name, the *mark* of that name:
//
//   "federation: renamed HASH" --> "federation: EXCHANGE -> CLUSTER"
//
// The hash includes the cluster's id, so another cluster can take over the name. No message is
// routed through a mark, and it is deleted with its last queue.
//
// A link checks the marks of its present and its former names. AMQP cannot list bindings. So the
// link removes those of the queues that it knows, and tries to delete the mark if it is unused. If
// that fails, a second queue is bound. The link can report that, but cannot find the queue.
//
// The link may die before it has bound its queue again. So each mark has a twin, whose name ends
// with " 2". Before the link checks either of the two, it binds its queue to the other.
//
// Threads: the links' thread. This object must live until all connections have closed.
class RenameMarks {
 public:
  using Next = LinkChannels::Next;

  // `commands` must outlive this object, and be idle for each call except Refresh().
  RenameMarks(links::LinkRun* run, links::CommandChannel* commands, Origin origin,
              FederationLink link)
      : run_(run), commands_(*commands), origin_(std::move(origin)), link_(std::move(link)) {}

  // Records that the link's name was replaced by `new_name`. If the upstream cluster refuses that,
  // logs a warning and continues.
  void MarkAsReplaced(const std::string& new_name, Next next);

  // Looks for a second queue, and binds the link's own one, which must exist.
  void Check(const Renames& renames, Next next);
  // Call periodically. Repeats Check() if `renames` has changed, or if there was a second queue.
  void Refresh(const Renames& renames);
  // Returns the text for the link's status; empty without a second queue.
  std::string Problem() const;

 private:
  struct Mark {
    std::string cluster_name;
    std::string exchange;
    std::string partner;  // The other exchange of the pair.
  };

  std::string QueueOf(const std::string& cluster_name) const;
  std::array<Mark, 2> MarksOf(const std::string& cluster_name) const;
  void Bind(const std::string& mark, const std::string& queue, Next next);
  // `found` is a mark with a second queue among those checked so far, or empty.
  void CheckMarks(std::vector<Mark> marks, std::string found, Next next);
  void CheckMark(const Mark& mark, LinkChannels::Found found);
  // Calls `found` with whether other queues than those of `names` are bound to `mark`.
  void FindSecondQueue(const std::string& mark, std::vector<std::string> names,
                       LinkChannels::Found found);
  void Report(std::string mark);

  links::LinkRun* const run_;
  links::CommandChannel& commands_;
  const Origin origin_;
  const FederationLink link_;
  std::optional<Renames> renames_;  // At the last check.
  std::string reported_;            // A mark with a second queue; empty if there is none.
  base::MonotonicTime check_at_;    // While there is one.
  absl::Duration pause_;            // Before that check.
};

}  // namespace warren::federation
