// Writer: collects what the clients of a shard write to a stream, and sends it in batches.

#pragma once

#include <optional>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/growing_timeout.h"
#include "broker/queues/publish_runs.h"
#include "broker/queues/queue_traffic.h"
#include "broker/streams/caller.h"
#include "formats/stream/chunk_builder.h"

namespace warren::broker::streams {

// A batch becomes one log entry. It has either messages, or stored offsets and the shard's
// consumers, because an entry with messages stays until retention deletes it. A full
// batch is sent at once. A smaller batch is sent at the end of the turn, or when the earlier
// batches are answered; from a quarter of the full size, when at most two are left. So chunks grow
// with the load, and a single message does not wait.
//
// If the stream has no leader for too long, pending messages get an unknown outcome, and new ones
// are refused until it has one again.
//
// Thread safety: owned by one shard. Publishers are never called during their own calls.
class Writer {
 public:
  struct Platform {
    Caller* caller = nullptr;
    ShardState* shard = nullptr;
    QueueHandle* handle = nullptr;  // For the calls to publishers.
    QueueTraffic* traffic = nullptr;
    absl::AnyInvocable<Attendance()> attendance;
  };
  explicit Writer(Platform platform) : platform_(std::move(platform)), caller_(*platform_.caller) {}

  // See StreamHandle and QueueHandle.
  bool HasRoomFor(QueuePublisher* publisher);
  void Append(QueuePublisher* publisher, PublishTicket ticket, const StreamHandle::NewEntry& entry);
  // Appends a message in the broker's encoding. It is converted in a later turn if its vhost has
  // used up this one.
  void Publish(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage message,
               base::BytesChain content);
  // The messages in between go into one batch, if they fit.
  void BeginTransaction() { next_place_ = Place::kFirst; }
  void EndTransaction() { next_place_ = Place::kAnywhere; }
  bool is_in_transaction() const { return next_place_ != Place::kAnywhere; }
  void StoreOffset(std::string_view reference, stream::Offset offset);
  void StorePosition(const LinkPosition& position);
  void Forget(QueuePublisher* publisher);
  void OnAttendanceChanged();

  // Calls `then` when all earlier batches are answered, possibly during this call.
  void CatchUp(QueueHandles::CaughtUpFn then);
  // Sends the call after all earlier batches are answered.
  template <typename Result>
  void AskInOrder(Call call, StreamHandle::AnswerFn<Result> done) {
    CatchUp([this, call = std::move(call), done = std::move(done)](CaughtUp) mutable {
      AskNow<Result>(call, std::move(done));
    });
  }
  template <typename Result>
  replication::RequestId AskNow(const Call& call, StreamHandle::AnswerFn<Result> done) {
    if (state_ == State::kWorking)
      return caller_.Ask<Result>(call, caller_.leaderless_max(), std::move(done));
    caller_.Defer([why = WhyNot(), done = std::move(done)]() mutable { done(why); });
    return {};
  }

  void End();  // The stream was deleted, or the handle is closed.
  bool IsQuiet() const {
    return sent_.empty() && !HasUnsent() && refused_.empty() && unconverted_.empty();
  }

 private:
  enum class State : uint8_t { kWorking, kLeaderless, kEnded };
  struct Batch {
    AppendCall call = {};
    replication::PublishId first = {};
    size_t bytes = 0;  // Its part of unanswered_bytes_.
    replication::RequestId request = {};
    std::optional<absl::StatusOr<AppendResult>> result = {};
    std::vector<QueueHandles::CaughtUpFn> waiting = {};
  };
  enum class Place : uint8_t { kAnywhere, kFirst, kWithPrevious };  // Of a message in its batch.
  struct Unconverted {
    QueuePublisher* publisher = nullptr;
    PublishTicket ticket = {};
    queue::NewMessage message = {};
    base::BytesChain content = {};
    Place place = Place::kAnywhere;
    std::vector<QueueHandles::CaughtUpFn> waiting = {};
  };
  struct Refused {
    QueuePublisher* publisher = nullptr;
    PublishTicket ticket;
    queue::Refusal reason = queue::Refusal::kNone;
  };

  bool HasTracking() const {
    return !offsets_.empty() || !positions_.empty() || has_attendance_changed_;
  }
  bool HasUnsent() const { return builder_.has_value() || HasTracking(); }
  bool HasRoom() const;
  // Returns the position of the new entry in the open batch, or nullopt if it is refused.
  std::optional<uint32_t> MakeRoom(QueuePublisher* publisher, PublishTicket ticket, size_t bytes);
  void Refuse(QueuePublisher* publisher, PublishTicket ticket, queue::Refusal reason);
  void Count(size_t bytes);
  void Convert(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage message,
               const base::BytesChain& content);
  void ConvertWaiting();
  void CatchUpWithBatches(QueueHandles::CaughtUpFn then);
  void Seal();  // The next message begins a new batch.
  void FlushLater();
  void Flush();
  void SealTracking();
  void Add(Batch batch);
  void Send(size_t position);
  void OnResult(BatchNumber number, absl::StatusOr<AppendResult> result);
  void Probe(base::GrowingTimeout timeout);
  void FailAll();
  void Report(Batch& batch);
  void Tell(replication::PublishId first, replication::PublishId end,
            replication::PublishOutcome::Kind kind, queue::Refusal reason);
  absl::Status WhyNot() const;

  Platform platform_;
  Caller& caller_;
  State state_ = State::kWorking;
  base::Ring<Unconverted> unconverted_;
  Place next_place_ = Place::kAnywhere;
  // The open batch.
  Batch open_;
  std::optional<stream::ChunkBuilder> builder_;  // Set if it has messages.
  absl::btree_map<std::string, uint64_t, std::less<>> offsets_;
  absl::btree_map<std::string, LinkPosition> positions_;
  bool has_attendance_changed_ = false;

  base::Ring<Batch> sent_;
  size_t unanswered_bytes_ = 0;  // Including the open batch and unconverted_.
  size_t last_chunk_bytes_ = 0;
  // Doubles whenever it is reached, as in RabbitMQ. Clients expect that a first burst of entries
  // has several chunks.
  uint64_t chunk_entries_max_ = 32;
  replication::PublishId next_id_{1};
  PublishRuns runs_;
  base::Ring<Refused> refused_;
  base::Ring<QueuePublisher*> no_room_;
  replication::RequestId probe_;
  bool is_flush_due_ = false;
  Lifetime lifetime_;
};

}  // namespace warren::broker::streams
