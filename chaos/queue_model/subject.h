// Subject: the queue that is compared with the model.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "chaos/queue_model/types.h"

namespace warren::queue_model {

// The interface of queue::Machine that the comparison uses.
class Subject {
 public:
  Subject() = default;
  virtual ~Subject() = default;
  Subject(const Subject&) = delete;
  Subject& operator=(const Subject&) = delete;

  virtual void Apply(EntryIndex index, Time time, const queue::Command& command,
                     Effects& effects) = 0;
  virtual std::optional<Time> NextDeadline() const = 0;
  virtual std::vector<EntryIndex> LiveEntries() const = 0;  // Ascending.
  virtual std::vector<Position> LivePositionsIn(EntryIndex entry) const = 0;
  virtual queue::Counts GetCounts() const = 0;
  virtual std::optional<Balance> GetBalance() const = 0;
  virtual std::vector<queue::ConsumerView> ListConsumers() const = 0;
  virtual std::vector<queue::SessionView> ListSessions() const = 0;
  virtual std::vector<queue::MessageView> ListMessages(const queue::ListRequest& request) const = 0;
  virtual std::optional<queue::MessageView> Peek(uint64_t place) const = 0;
  virtual std::vector<queue::DelayedView> ListDelayed(DelayKey from, size_t messages_max) const = 0;

  virtual uint64_t Digest() const = 0;
  virtual void CheckInvariants() const = 0;  // Ends the process if an invariant is violated.
  // Returns a copy that was serialized and restored; nullptr if it could not be decoded.
  virtual std::unique_ptr<Subject> Restored() const = 0;
};

using MakeSubject = std::function<std::unique_ptr<Subject>(const QueueConfig&)>;

}  // namespace warren::queue_model
