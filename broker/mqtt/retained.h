// Retained: the retained messages of a vhost.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

#include "broker/mqtt/vhost_context.h"

namespace warren::broker::mqtt {

// A deleted row has no version. So a deletion also writes one of a fixed number of rows, which
// keeps the hash of its topic until another deletion needs the row.
//
// Thread safety: its shard only.
class Retained {
 public:
  explicit Retained(const VhostContext* context) : context_(*context) {}

  // Adds the step that stores the message, or deletes that of its topic if its payload is empty.
  // Returns RESOURCE_EXHAUSTED at a limit. Changes that are on their way may exceed the limits.
  absl::Status Put(const base::Bytes& message, Table::Change* change) const;
  static void Clear(std::string_view topic, Table::Change* change);
  // For a message that has had to wait. Returns false if its topic has changed after `version`.
  // Otherwise adds the conditions under which it has not.
  bool RequireUnchanged(std::string_view topic, uint64_t version, Table::Change* change) const;
  bool IsSuperseded(const base::Bytes& message, uint64_t version) const;
  // Stores the last of these messages for each topic that has not changed after `version`.
  void PutLate(const std::vector<base::Bytes>& messages, uint64_t version) const;
  Page Read(Scan scan, uint64_t* steps) const;  // Adds its work to `steps`; see kRouteStepsMax.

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
