// PublishRuns: the publishers of the messages that a session has accepted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/containers/ring.h"
#include "broker/ports/queue_handle.h"
#include "replication/session/session.h"

namespace warren::broker {

// Messages are published one by one, but their outcomes arrive in groups. Consecutive messages of
// one publisher form a run, which takes one entry:
//
//   PublishId               1  2  3      4     5  6  ..
//   publisher: tickets  [A: 17 18 19][B: 4][A: 20 21 ..
//
// Messages whose outcome is not needed belong to no run. Thread safety: a plain value.
class PublishRuns {
 public:
  // Requires: `id` follows the last one that was added or skipped.
  void Add(replication::PublishId id, QueuePublisher* publisher, PublishTicket ticket);
  // The publisher's messages need no outcome any more.
  void Forget(QueuePublisher* publisher);
  // Call when a new session starts counting from the beginning. Requires: all outcomes were
  // reported.
  void Clear() { runs_.Clear(); }

  struct Told {
    QueuePublisher* publisher = nullptr;
    PublishTicket first;
    PublishTicket last;
  };
  // Call repeatedly when the outcome of the messages `first` to `last` is known. Each call returns
  // the next messages that have the same publisher, and moves `first` behind them. Returns nullopt
  // after the last one. Between the calls, publishers may publish and call Forget().
  std::optional<Told> Take(replication::PublishId& first, replication::PublishId last);

  // Returns the last message in the runs, or 0 if there is none.
  replication::PublishId last() const;
  size_t runs() const { return runs_.size(); }
  // Number of messages in the runs, with or without an outcome.
  uint64_t messages() const;

 private:
  struct Run {
    QueuePublisher* publisher = nullptr;
    PublishTicket ticket;          // Of the first message.
    replication::PublishId first;  // The others follow consecutively.
    uint64_t count = 0;
    uint64_t left = 0;  // Messages without an outcome.
  };
  // Returns the first run that does not end before `id`.
  size_t Find(replication::PublishId id) const;
  void DropDone();

  base::Ring<Run> runs_;  // Ascending.
};

}  // namespace warren::broker
