// Caller: sends the calls of one shard to a stream's replicas.

#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"

#include "broker/ports/lifetime.h"
#include "broker/ports/loss_sink.h"
#include "broker/ports/planted_bug.h"
#include "broker/publishing/vhost_turns.h"
#include "broker/queues/shard_handle.h"
#include "broker/streams/formats.h"
#include "formats/amqp10/conversion/from_amqp091.h"
#include "formats/amqp10/conversion/to_amqp091.h"

namespace warren::broker::streams {

class Subscription;
class SharedChunk;
using ChunkKey = std::tuple<replication::GroupId, stream::Offset, uint64_t>;  // With the epoch.

// Shared by the handles of a shard.
struct ShardState {
  WriterId writer;
  PlantedBug planted_bug = PlantedBug::kNone;
  LossSink* losses = nullptr;
  BatchNumber last_batch = {};
  uint64_t last_member = 0;
  // The subscriptions that hold chunks, the one with the oldest read first, and the chunks' size.
  std::list<Subscription*> holders = {};
  size_t held_bytes = 0;
  std::map<ChunkKey, std::weak_ptr<const SharedChunk>> shared_chunks = {};
  amqp10::FromAmqp091 from_amqp091 = {};
  amqp10::ToAmqp091 to_amqp091 = {};
  // Each copy of a message is converted, which takes a millisecond for thousands of headers.
  VhostTurns writing = {};
  VhostTurns delivering = {};
};

// replication::Shard::Ask() finds a replica that can answer, and repeats the call after failures.
// So all calls of streams may be executed several times.
//
// Thread safety: owned by one shard.
class Caller {
 public:
  // `context` must outlive it. Calls `on_gone` when a replica says that the stream was deleted.
  Caller(LinkContext* context, std::shared_ptr<const cluster::Queue> queue,
         absl::AnyInvocable<void()> on_gone)
      : context_(*context), queue_(std::move(queue)), on_gone_(std::move(on_gone)) {}

  // Calls `done` later, unless GiveUp() comes first. Errors: NOT_FOUND, UNAVAILABLE after
  // `timeout`, and the refusals of the replica.
  template <typename Result>
  replication::RequestId Ask(const Call& call, absl::Duration timeout,
                             StreamHandle::AnswerFn<Result> done) {
    return AskFor(call, timeout, [done = std::move(done)](StatusOrAnswer answer) mutable {
      if (!answer.ok()) return done(answer.status());
      std::optional<Result> result = ResultOf<Result>(*std::move(answer));
      if (!result) return done(absl::DataLossError("the answer of a stream's replica is invalid"));
      done(*std::move(result));
    });
  }
  void GiveUp(replication::RequestId id);
  // Runs the task soon, not during this call. It is dropped if the caller is destroyed.
  void Defer(absl::AnyInvocable<void()> task);

  bool IsQuiet() const { return asked_.empty() && deferred_ == 0; }
  // The shard may have been destroyed: GiveUp(), Defer() and Ask() must not use it any more.
  void Detach() { is_detached_ = true; }

  // How long a call waits for a leader.
  absl::Duration leaderless_max() const { return context_.leaderless_max; }
  const LinkContext& context() const { return context_; }
  const std::shared_ptr<const cluster::Queue>& queue() const { return queue_; }
  void SetQueue(std::shared_ptr<const cluster::Queue> queue) { queue_ = std::move(queue); }

 private:
  using StatusOrAnswer = absl::StatusOr<replication::Answer>;

  template <typename Result>
  static std::optional<Result> ResultOf(replication::Answer answer) {
    if constexpr (std::is_same_v<Result, ReadResult>) {
      auto* const parts = std::get_if<replication::MachineParts>(&answer);
      return parts == nullptr ? std::nullopt : DecodeChunks(std::move(*parts));
    } else {
      const auto* const encoded = std::get_if<replication::MachineAnswer>(&answer);
      return encoded == nullptr ? std::nullopt : Decode<Result>(encoded->bytes);
    }
  }
  replication::RequestId AskFor(const Call& call, absl::Duration timeout,
                                base::Callback<void(StatusOrAnswer)> done);

  LinkContext& context_;
  std::shared_ptr<const cluster::Queue> queue_;
  absl::AnyInvocable<void()> on_gone_;
  NodeId leader_;  // According to the last answer.
  absl::flat_hash_set<replication::RequestId> asked_;
  size_t deferred_ = 0;
  bool is_detached_ = false;
  Lifetime lifetime_;
};

}  // namespace warren::broker::streams
