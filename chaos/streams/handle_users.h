// Users that call a StreamHandle.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/streams/cursor.h"
#include "chaos/streams/stream_user.h"

namespace warren::stream_sim {

// Publishes messages and sub-batches, and reconnects after any failure. With a name, it then sends
// its unconfirmed entries again, and some confirmed ones. It is done when an entry was confirmed
// after Finish().
class EntryPublisher final : public HandleUser, private broker::QueuePublisher {
 public:
  EntryPublisher(World* world, StreamBook* book, std::string reference)
      : HandleUser(world, book), reference_(std::move(reference)), sender_(book->NewSender()) {}

  bool IsDone() const override { return is_satisfied_ && confirmed_ == entries_.size(); }

 private:
  struct Entry {
    std::vector<MessageId> messages = {};
    std::string data = {};
    std::optional<stream::SubBatch> sub_batch = {};
    std::optional<std::string> filter_value = {};
  };

  void OnAttached() override;
  void OnDetaching() override;
  void OnOutcome(broker::QueueHandle& handle, broker::PublishTicket first,
                 broker::PublishTicket last, replication::PublishOutcome::Kind kind,
                 queue::Refusal reason) override;
  void OnRoom(broker::QueueHandle&) override { Send(); }

  void OnLastId(const absl::StatusOr<std::optional<uint64_t>>& last);
  Entry DrawEntry();
  void Act();
  void Send();
  void ConfirmBefore(uint64_t end);

  const std::string reference_;
  uint64_t sender_;
  std::vector<Entry> entries_;  // The position is the publishing id and the ticket.
  uint64_t confirmed_ = 0;      // The earlier entries are confirmed or given up.
  uint64_t next_ = 0;           // The entry to send next.
  bool is_satisfied_ = false;
};

// Stores offsets under its own name, and asks for them through any node.
class OffsetKeeper final : public HandleUser {
 public:
  using HandleUser::HandleUser;
  bool IsDone() const override { return is_satisfied_; }

 private:
  void OnAttached() override;
  void OnDetaching() override {}

  std::optional<uint64_t> known_;  // The latest answer.
  std::set<uint64_t> uncertain_;   // Stored without an answer, so they may arrive at any time.
  bool is_satisfied_ = false;
};

// Reads chunks. It pauses sometimes, so that retention overtakes it.
class ChunkReader final : public HandleUser, private broker::StreamSubscription::Listener {
 public:
  enum class Kind : uint8_t {
    kRestless,  // Starts again at other positions.
    kMember,    // Of the group; reads during its turns.
    kAuditor,   // Reads everything. Consecutive auditors use different nodes.
  };
  // `partition` is only for members.
  ChunkReader(World* world, StreamBook* book, Kind kind, std::optional<uint32_t> partition = {});

  bool IsDone() const override { return cursor_ ? cursor_->IsAtEnd() : is_waiting_; }

 private:
  void OnAttached() override;
  void OnDetaching() override;
  void OnTurn(bool is_active) override;
  void OnStarted(Offset first) override;
  void OnChunks() override { Take(); }
  void OnEnd(broker::StreamSubscription::End why) override;

  void StartReading();
  void Take();
  void Check(const broker::StreamChunk& chunk);

  const Kind kind_;
  const std::optional<uint32_t> partition_;
  std::unique_ptr<broker::StreamSubscription> subscription_;
  std::optional<Cursor> cursor_;
  Offset unwanted_before_;  // In the first chunk after a start at an offset.
  Time joined_;
  uint64_t turns_ = 0;
  bool is_waiting_ = false;  // For its turn.
};

}  // namespace warren::stream_sim
