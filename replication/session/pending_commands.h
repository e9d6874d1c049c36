// PendingCommands: a session's commands whose results are not completely known.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "queue/command.h"
#include "replication/protocol/message.h"

namespace warren::replication {

struct UnresolvedCommand {
  SealedPayload payload;
  SessionEpoch epoch;  // The epoch in the payload's stamp.
  // For a publish:
  uint32_t messages = 0;  // 0 if the command is not a publish.
  uint64_t first_message = 0;
  size_t bytes = 0;  // Size of the contents.
  bool may_wait = false;
  bool answered = false;
  // For a Settle:
  std::vector<queue::Settlement> settled;
  // For a GrantCredit:
  ConsumerNumber consumer;
  uint32_t credit = 0;

  bool IsPublish() const { return messages > 0; }
};

// The commands of a session by number, from the first one that is still needed. A command is needed
// until it is executed, and a publish also until it is answered. Thread safety: a plain value.
class PendingCommands {
 public:
  SessionNumber first() const { return first_; }  // The first command that is kept; may be next().
  SessionNumber next() const { return first_ + kept_.size(); }  // The number of the next command.
  SessionNumber applied() const { return applied_; }
  bool empty() const { return kept_.empty(); }
  uint32_t open_publishes() const { return open_publishes_; }
  uint32_t open_settles() const { return open_settles_; }

  // Returns the command's number, the previous next().
  SessionNumber Push(UnresolvedCommand command);
  // Returns nullptr if the command is not kept any more or does not exist yet.
  UnresolvedCommand* Find(SessionNumber number);
  bool IsNeeded(SessionNumber number) const;

  // Records that all commands up to `number` are executed. Calls `done` for each command that was
  // not recorded as executed before, in order. Requires: number < next().
  template <typename Done>
  void Apply(SessionNumber number, Done done) {
    for (SessionNumber at = applied_ + 1; at <= number; at = at + 1) {
      applied_ = at;
      UnresolvedCommand* command = Find(at);
      if (command == nullptr) continue;
      if (!command->settled.empty()) --open_settles_;
      done(at, *command);
      if (!command->IsPublish() || command->answered) command->payload = {};
    }
    DropDone();
  }
  // Records the outcome of a publish. Returns false if it was already known or if the command is
  // not a publish.
  bool Answer(SessionNumber number);
  void DropDone();

 private:
  SessionNumber first_{1};
  SessionNumber applied_;
  std::deque<UnresolvedCommand> kept_;
  uint32_t open_publishes_ = 0;
  uint32_t open_settles_ = 0;
};

}  // namespace warren::replication
