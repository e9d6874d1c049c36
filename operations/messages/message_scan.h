// MessageScan: reads the messages of queues without delivering them, within fixed limits.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "amqp/properties.h"
#include "operations/context/context.h"
#include "operations/messages/stored_messages.h"

namespace warren::operations {

// Borrowed during the visit.
struct ScannedMessage {
  std::string_view state;            // "ready", "unacked", or "stream"
  std::optional<uint64_t> position;  // From 1, as for `warrenctl peek`. None for "unacked".
  std::string_view routing_key;
  amqp::PropertiesView properties;
  const StoredMessage& stored;
};

// One for each request: the limits apply to all its queues together. Borrows the context.
class MessageScan final : private ScanBudget {
 public:
  static constexpr uint64_t kMessagesMax = 100'000;
  static constexpr uint64_t kBytesMax = uint64_t{256} << 20;
  static constexpr absl::Duration kTimeMax = absl::Seconds(5);

  explicit MessageScan(const Context& context)
      : context_(context), until_(context.clock.Now() + kTimeMax) {}

  // See StoredMessages::Scan().
  using VisitFn = absl::FunctionRef<bool(const ScannedMessage&)>;
  absl::StatusOr<bool> Visit(const broker::QueuePointer& queue, VisitFn visit);

  bool IsOver() const override;  // A limit is reached, or the caller has gone.
  uint64_t scanned() const { return scanned_; }

 private:
  uint64_t MessagesLeft(uint64_t bytes_each) const override;
  void CountBytes(uint64_t bytes) override { bytes_ += bytes; }

  const Context& context_;
  const base::MonotonicTime until_;
  uint64_t scanned_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace warren::operations
