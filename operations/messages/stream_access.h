// StreamAccess: a broker::StreamHandle for threads that may wait.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/threads/awaited.h"
#include "broker/broker.h"
#include "broker/ports/stream_handle.h"

namespace warren::operations {

// Functions return NOT_FOUND if the stream was deleted, and UNAVAILABLE if it does not answer
// within ten seconds.
//
// Thread safety: one thread, but not a shard's. Must be destroyed before the broker.
class StreamAccess {
 public:
  // Requires: the queue is a stream.
  StreamAccess(broker::Broker* broker, broker::QueuePointer queue);
  ~StreamAccess();
  StreamAccess(const StreamAccess&) = delete;
  StreamAccess& operator=(const StreamAccess&) = delete;

  absl::StatusOr<broker::StreamStatus> GetStatus();
  // Asks the leaders of all streams at the same time. The results have the order of the streams.
  static std::vector<absl::StatusOr<broker::StreamStatus>> GetStatuses(
      broker::Broker* broker, const std::vector<broker::QueuePointer>& streams,
      absl::Duration timeout);

  absl::StatusOr<broker::StreamTracking> ListTracked();
  absl::StatusOr<std::optional<uint64_t>> FindOffset(const std::string& reference);
  // Returns when the stream has stored it. Requires: see StreamHandle::StoreOffset().
  absl::Status StoreOffset(const std::string& reference, stream::Offset offset);

  // Visits the chunks from `start` on that the stream has now, until `visit` returns false. The
  // first one may begin before `start`. Meanwhile, the stream counts one more consumer.
  absl::Status ReadChunks(const stream::OffsetSpec& start,
                          absl::FunctionRef<bool(const broker::StreamChunk&)> visit);

 private:
  template <typename T>
  using Answer = base::Awaited<absl::StatusOr<T>>;
  class Reader;
  template <typename T, typename Ask>
  Answer<T> Begin(Ask ask);
  template <typename T>
  absl::StatusOr<T> Await(Answer<T> answer, absl::Duration timeout) const;
  void OnShard(absl::FunctionRef<void(broker::StreamHandle&)> task);
  absl::Status NoAnswer() const;

  broker::Broker& broker_;
  const broker::QueuePointer queue_;
  const replication::ShardNo shard_;
  std::shared_ptr<broker::QueueHandle> handle_;  // Belongs to the shard.
};

}  // namespace warren::operations
