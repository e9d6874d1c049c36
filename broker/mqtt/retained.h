// Retained: the retained messages of a vhost.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"

#include "broker/mqtt/vhost_context.h"

namespace warren::broker::mqtt {

// Thread safety: its shard only.
class Retained {
 public:
  explicit Retained(const VhostContext* context) : context_(*context) {}

  // Adds the step that stores the message, or deletes that of its topic if its payload is empty.
  // Returns RESOURCE_EXHAUSTED at a limit. Changes that are on their way may exceed the limits.
  absl::Status Put(const base::Bytes& message, Table::Change* change) const;
  Page Read(Scan scan) const;

  void OnChanged(const Table::Row* before, const Table::Row* after);
  void Tick();  // Deletes some of the expired messages.

 private:
  bool IsExpired(const Table::Row& row) const;

  const VhostContext& context_;
  uint64_t messages_ = 0;
  uint64_t bytes_ = 0;
  std::string checked_;  // The key up to which Tick() has come.
};

}  // namespace warren::broker::mqtt
