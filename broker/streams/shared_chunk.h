// SharedChunk: the data of a chunk, once for all subscriptions of a shard that hold it.

#pragma once

#include <memory>
#include <utility>

#include "base/bytes.h"
#include "broker/streams/caller.h"

namespace warren::broker::streams {

// Counts in ShardState::held_bytes while it exists. Thread safety: owned by one shard.
class SharedChunk {
 public:
  // Returns the existing one, if any. `shard` must outlive the result.
  static std::shared_ptr<const SharedChunk> Of(ShardState* shard, replication::GroupId group,
                                               const StreamChunk& chunk) {
    const ChunkKey key(group, chunk.header.first_offset, chunk.header.epoch);
    std::weak_ptr<const SharedChunk>& known = shard->shared_chunks[key];
    std::shared_ptr<const SharedChunk> shared = known.lock();
    if (shared == nullptr) known = shared = std::make_shared<SharedChunk>(shard, key, chunk.data);
    return shared;
  }

  SharedChunk(ShardState* shard, ChunkKey key, base::Bytes data)
      : shard_(*shard), key_(std::move(key)), data_(std::move(data)) {
    shard_.held_bytes += data_.size();
  }
  ~SharedChunk() {
    shard_.held_bytes -= data_.size();
    shard_.shared_chunks.erase(key_);
  }
  SharedChunk(const SharedChunk&) = delete;
  SharedChunk& operator=(const SharedChunk&) = delete;

  const base::Bytes& data() const { return data_; }

 private:
  ShardState& shard_;
  const ChunkKey key_;
  const base::Bytes data_;
};

}  // namespace warren::broker::streams
