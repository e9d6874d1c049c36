// AnnotationTable: the annotations of the few messages that have some.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/coding.h"
#include "base/containers/interval_set.h"
#include "queue/types.h"

namespace warren::queue {

// Invariant: bytes() is at most kAnnotationBytesOfQueueMax. Thread safety: a plain value.
class AnnotationTable {
 public:
  bool empty() const { return by_key_.empty(); }
  uint64_t bytes() const { return bytes_; }
  base::Bytes Of(OrderKey key) const;  // Empty if the message has none.
  std::optional<OrderKey> FirstIn(KeyRange keys) const;
  bool AreAllIn(const base::IntervalSet& keys) const;

  // Merges them into those of the message. Returns false, and changes nothing, beyond a limit.
  bool Add(OrderKey key, const base::Bytes& annotations);
  void Forget(KeyRange keys);
  void Forget(const base::IntervalSet& keys);

  // The format is specified in docs/formats/queue_snapshot.md. Read() returns DATA_LOSS if the
  // bytes are damaged.
  void AppendTo(std::string* out) const;
  static absl::StatusOr<AnnotationTable> Read(base::Reader& reader);

 private:
  std::map<OrderKey, base::Bytes> by_key_;
  uint64_t bytes_ = 0;
};

}  // namespace warren::queue
