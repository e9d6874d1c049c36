// RemoteQueue: declares and binds the other cluster's queue for a link of a migration.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"

#include "base/callback.h"
#include "federation/link_data.h"
#include "links/command_channel.h"
#include "links/link_logic.h"

namespace warren::federation {

// Returns the name of the exchange through which messages reach a queue of the other cluster.
std::string ReturnExchangeOf(const std::string& queue);

// A queue that can delete itself loses its bindings, although its publishers may still be there. So
// such a queue gets the bindings that it has in this cluster, but only if a link has declared it.
//
// An exchange marks these queues. It is declared before the queue, so that the next link on any
// node completes an interrupted set-up. It is then bound to the queue, and so ends with it; the
// proof of the migration relies on that (docs/formats/moved-counts.md).
//
// Errors fail the link. Threads: the links' thread. Must live until the connections are closed.
class RemoteQueue {
 public:
  using Next = base::Callback<void()>;

  // Borrows `run` and `commands`. Each function requires that `commands` is not busy.
  RemoteQueue(links::LinkRun* run, links::CommandChannel* commands,
              std::shared_ptr<const QueueLinkData> data)
      : run_(run), commands_(commands), data_(std::move(data)) {}

  void Find(base::Callback<void(bool exists)> found);
  void Declare(MoveTally* tally, Next next);  // Counts the declaration in `tally`.
  // Adds the bindings of `data` to a queue that a link has declared, unless that is done already.
  void Bind(std::shared_ptr<const QueueLinkData> data, Next next);
  bool has_declared() const { return has_declared_; }

 private:
  void Fail(const absl::Status& why);
  links::CommandChannel::Done OrFail(Next next);
  std::string MarkName() const;
  void DeclareExchanges(size_t first, Next next);
  void AddBindings(size_t first, Next next);

  links::LinkRun* const run_;
  links::CommandChannel* const commands_;
  std::shared_ptr<const QueueLinkData> data_;
  bool has_declared_ = false;
  bool is_marked_ = false;
  bool is_bound_ = false;  // As `data_` says.
};

}  // namespace warren::federation
