// The subscriptions of one shard to a stream.

#pragma once

#include <memory>
#include <optional>

#include "absl/container/btree_map.h"

#include "base/containers/ring.h"
#include "base/growing_timeout.h"
#include "broker/streams/caller.h"
#include "broker/streams/writer.h"

namespace warren::broker::streams {

class Subscriptions;

// Asks the leader where to start, and then reads from the local replica or any other one. At most
// one read is pending. The subscriptions of a shard share the memory of large chunks. If the
// subscriptions of a shard hold too many chunks, those that have waited longest keep only their
// share of the memory, and read the rest again when they need it.
class Subscription final : public StreamSubscription {
 public:
  Subscription(Subscriptions* owner, Listener* listener, std::optional<ConsumerGroupName> group);
  ~Subscription() override;

  void Start(const StreamSelection& selection) override;
  void Stop() override;
  std::optional<StreamChunk> Next() override;
  stream::Offset last_chunk() const override { return last_chunk_; }
  // Returns the chunk that Next() would return, or null. Valid until the end of this turn. For a
  // consumer of single messages that needs none before `wanted`: from now on, a chunk may be
  // replaced by a part of it, which has no CRC. The whole chunk then follows again.
  const StreamChunk* Peek(stream::Offset wanted);
  // Asks where the stream ends now, and then calls `found`. From then until ForgetEnd(), the
  // listener gets OnChunks() also after a read whose chunks were all filtered out.
  void FindEnd(base::Callback<void()> found);
  bool IsAtEnd() const {
    return end_ && next_read_ && chunks_.empty() && next_read_->from >= *end_;
  }
  void ForgetEnd() {
    finding_end_.End();
    end_.reset();
  }

 private:
  friend class Subscriptions;

  struct Held {
    StreamChunk chunk;
    raft::Index read_from;                                // At or before the chunk's entry.
    std::shared_ptr<const SharedChunk> shared = nullptr;  // Set if it owns the data.

    size_t Cost() const;  // This subscription's part of the memory.
  };

  void OnLocated(const absl::StatusOr<LocateResult>& found);
  void StopReading();
  void CountMissed(stream::Offset wanted, stream::Offset got) const;
  void Hold(std::vector<StreamChunk> chunks);
  void MakeRoom();
  void KeepOnly(size_t bytes_max);
  void PushBack(Held held);
  Held PopFront();
  bool HasTurnToFilter();
  void Read();
  void OnRead(absl::StatusOr<ReadResult> result);
  void OnRole(const WatchResult::Role* role);  // Null: the stream does not know the member.
  void OnCutOff();
  void EndWith(End why);

  Subscriptions& owner_;
  Listener* const listener_;
  const MemberId id_;
  const std::optional<ConsumerGroupName> group_;
  bool is_ended_ = false;

  ReadCall first_read_;  // While it asks where to start.
  replication::RequestId locating_;
  std::optional<ReadCall> next_read_;  // Set while it has started.
  replication::RequestId reading_;
  bool awaits_turn_ = false;
  base::GrowingTimeout read_timeout_;
  base::Ring<Held> chunks_;
  size_t chunks_bytes_ = 0;
  std::list<Subscription*>::iterator holder_;  // Valid while it holds chunks.
  stream::Offset unread_;                      // Earlier chunks were returned before.
  std::optional<stream::Offset> wanted_;       // See Peek().
  stream::Offset last_chunk_;
  std::optional<raft::Index> end_;  // After the entry of the last chunk; see FindEnd().
  Lifetime finding_end_;
  Lifetime start_;  // Of the latest Start().

  raft::Index turn_;               // The latest one that the listener has had.
  raft::Index released_;           // See Attendance::Member.
  raft::Index revoked_;            // The last turn that has ended because the node was cut off.
  std::optional<bool> is_active_;  // As last told to the listener.
  Lifetime lifetime_;
};

// Tells the stream about the shard's consumers, and watches for the turns of those in groups. The
// stream removes the consumers of an unreachable node; they are added again when it is back.
// It cannot tell that node, so the node ends the turns of its consumers by itself, and sooner.
//
// Thread safety: owned by one shard.
class Subscriptions {
 public:
  // All pointers must outlive it.
  Subscriptions(Caller* caller, Writer* writer, ShardState* shard)
      : caller_(*caller), writer_(*writer), shard_(*shard) {}

  Attendance GetAttendance() const;
  void End();      // The stream was deleted.
  void OnMoved();  // A replica at which reads wait may have been removed.
  bool empty() const { return all_.empty(); }
  // Ends all turns if the node is cut off from the stream. Call about once a second.
  void CheckReach();
  // Returns whether CheckReach() has something to do.
  bool MayBeCutOff() const { return members_ > 0 && (failed_checks_ > 0 || !ReachesMajority()); }

 private:
  friend class Subscription;

  void Add(Subscription* subscription);
  void Remove(Subscription* subscription);
  void EndLater(Subscription* subscription, StreamSubscription::End why);
  bool ReachesMajority() const;
  void Watch();
  void StopWatching();
  void OnWatched(const WatchResult& result);

  Caller& caller_;
  Writer& writer_;
  ShardState& shard_;
  absl::btree_map<MemberId, Subscription*> all_;
  size_t members_ = 0;
  bool is_ended_ = false;
  uint32_t failed_checks_ = 0;  // Consecutive ones; see CheckReach().
  uint64_t version_ = 0;
  Lifetime watch_;
  replication::RequestId watching_;
  bool is_watching_ = false;  // Also while it waits for the batch with the attendance.
};

}  // namespace warren::broker::streams
