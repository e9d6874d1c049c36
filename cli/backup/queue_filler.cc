#include "cli/backup/queue_filler.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "base/status_macros.h"
#include "broker/messages/annotations.h"
#include "broker/streams/formats.h"
#include "cli/backup/recorder.h"
#include "queue/command_codec.h"
#include "replication/session/queue_entry.h"

namespace warren::backup {
namespace {

constexpr standby::Round kOnlyRound{.generation = standby::Generation(1), .number = 0};
constexpr size_t kOverheadBytes = 256;  // So that small messages cannot make a huge step.

admin::v1::RestoreStep StepOf(const Destination& to, standby::CopyCall call) {
  call.generation = kOnlyRound.generation;
  admin::v1::RestoreStep step = to.step;
  step.set_copy_call(std::string(standby::Encode(call).Flatten().view()));
  return step;
}

// The copy sees a backlog and its snapshot, as a standby does at its beginning.
class CopyFiller final : public QueueFiller {
 public:
  CopyFiller(Destination to, raft::Index through)
      : to_(std::move(to)),
        last_(to_.queue->last),
        live_(to_.queue->machine->Live(last_)),
        through_(through) {}

  absl::Status Add(const raft::Entry& entry) override {
    if (entry.id.index <= through_ || !live_.Contains(entry.id.index.value()))
      return absl::OkStatus();
    WARREN_ASSIGN_OR_RETURN(const auto outline, to_.queue->machine->ExtractOutline(entry));
    if (!outline.has_contents) return absl::OkStatus();
    entries_.push_back(entry);
    entries_.back().payload = base::Bytes::Copy(entry.payload.view());  // Frees its frame.
    entries_.back().time =
        raft::LogTime(queue::Shifted(queue::Time(entry.time.value()), to_.clock_shift_us).value());
    bytes_ += entry.payload.size() + kOverheadBytes;
    return absl::OkStatus();
  }

  size_t bytes() const override { return bytes_; }

  absl::Status Send() override {
    if (entries_.empty()) return absl::OkStatus();
    standby::Piece piece = NewPiece(standby::Piece::Kind::kContents, entries_.back().id.index);
    piece.live.InsertRange(1, last_.value());
    return Store(std::move(piece));
  }

  absl::Status Finish() override {
    if (through_ == last_) return absl::OkStatus();
    standby::Piece piece = NewPiece(standby::Piece::Kind::kSnapshot, last_);
    piece.live = live_;
    const standby::CopiedMachine& machine = *to_.queue->machine;
    piece.state =
        to_.clock_shift_us == 0 ? machine.State() : machine.ShiftedState(to_.clock_shift_us);
    return Store(std::move(piece));
  }

 private:
  standby::Piece NewPiece(standby::Piece::Kind kind, raft::Index through) {
    bytes_ = 0;
    return {.queue = to_.queue->source,
            .kind = kind,
            .from = {.through = through_, .as_of = through_ == raft::Index() ? through_ : last_},
            .to = {.through = through, .as_of = last_},
            .entries = std::exchange(entries_, {})};
  }

  absl::Status Store(standby::Piece piece) {
    through_ = piece.to.through;
    standby::CopyCall call;
    call.pieces.push_back({kOnlyRound, std::move(piece)});
    const auto check = [through = through_, name = NameOfQueue(to_.step.vhost(), to_.step.queue())](
                           const admin::v1::RestoreReply& reply) {
      if (reply.has_through() && reply.through() == through.value()) return absl::OkStatus();
      return absl::AbortedError("another restore is filling " + name);
    };
    return to_.batcher->Add(StepOf(to_, std::move(call)), check);
  }

  const Destination to_;
  const raft::Index last_;
  const base::IntervalSet live_;
  raft::Index through_;
  std::vector<raft::Entry> entries_;
  size_t bytes_ = 0;
};

class Appender final : public QueueFiller {
 public:
  explicit Appender(Destination to)
      : to_(std::move(to)), live_(to_.queue->machine->Live(to_.queue->last)), step_(to_.step) {
    to_.queue->ForEachMessage([this](const auto& message) { wanted_.push_back(message); });
    std::ranges::sort(wanted_, {}, &ReplayedQueue::Message::position);
  }

  absl::Status Add(const raft::Entry& entry) override {
    if (!live_.Contains(entry.id.index.value())) return absl::OkStatus();
    return to_.queue->stores_chunks() ? AddChunk(entry) : AddMessages(entry);
  }

  size_t bytes() const override { return bytes_; }

  absl::Status Send() override {
    if (std::exchange(bytes_, 0) == 0) return absl::OkStatus();
    return to_.batcher->Add(std::exchange(step_, to_.step),
                            [](const auto&) { return absl::OkStatus(); });
  }

 private:
  admin::v1::AppendedMessages::Message& NewMessage(uint64_t sequence, std::string_view content) {
    admin::v1::AppendedMessages::Message& message = *step_.mutable_append()->add_messages();
    message.set_sequence(sequence);
    message.set_content(std::string(content));
    bytes_ += content.size() + kOverheadBytes;
    return message;
  }

  absl::Status AddChunk(const raft::Entry& entry) {
    WARREN_ASSIGN_OR_RETURN(const auto outline, to_.queue->machine->ExtractOutline(entry));
    if (!outline.has_contents) return absl::OkStatus();
    const auto head = *broker::streams::Decode<broker::streams::RecordHead>(entry.payload);
    NewMessage(head.offset.value() + 1, head.content.data.view());
    return absl::OkStatus();
  }

  absl::Status AddMessages(const raft::Entry& entry) {
    replication::QueueEntry opened;
    queue::Command command;
    WARREN_RETURN_IF_ERROR(opened.Open(entry.payload));
    WARREN_RETURN_IF_ERROR(queue::DecodeCommandInto(opened.command(), command));
    const auto* const publish = std::get_if<queue::Publish>(&command);
    const auto now = static_cast<uint64_t>(absl::ToUnixMicros(
        base::SystemClock().WallNow() - absl::Microseconds(to_.clock_correction_us)));
    const queue::EntryIndex index(entry.id.index.value());
    while (next_ < wanted_.size() && wanted_[next_].position.entry == index) {
      const ReplayedQueue::Message& wanted = wanted_[next_++];
      if (standby::IsStandIn(command)) continue;
      const uint32_t slot = wanted.position.slot;
      if (publish == nullptr || slot >= std::min(publish->messages.size(), opened.slots()))
        return absl::DataLossError("an entry of the backup lacks a message");
      const queue::NewMessage published = standby::ToPublishAgain(
          publish->messages[slot], wanted, queue::Time(now), to_.ttl_extension_us);
      admin::v1::AppendedMessages::Message& message = NewMessage(
          next_, broker::WithAnnotations(opened.Content(slot), wanted.annotations).view());
      if (published.priority) message.set_priority(*published.priority);
      message.set_size(published.size);
      message.set_persistent(published.persistent);
      if (!to_.allows_duplicates)
        message.set_deduplication_id(std::string(published.deduplication_id.view()));
      message.set_delay_us(published.delay);
      if (published.ttl) message.set_ttl_us(*published.ttl);
    }
    return absl::OkStatus();
  }

  const Destination to_;
  const base::IntervalSet live_;
  std::vector<ReplayedQueue::Message> wanted_;  // The sequence of each is its index plus 1.
  size_t next_ = 0;
  admin::v1::RestoreStep step_;
  size_t bytes_ = 0;
};

}  // namespace

absl::Status ProbeCopy(const Destination& destination, StepBatcher::ReplyFn done) {
  return destination.batcher->Add(StepOf(destination, {}), std::move(done));
}

std::unique_ptr<QueueFiller> FillCopy(Destination destination,
                                      const admin::v1::RestoreReply& probed) {
  // A copy that has become a queue needs nothing.
  const auto through =
      probed.has_through() ? raft::Index(probed.through()) : destination.queue->last;
  return std::make_unique<CopyFiller>(std::move(destination), through);
}

absl::Status TakeOverCopy(const Destination& destination, StepBatcher::ReplyFn done) {
  const standby::TakeOverOptions options{.ttl_extension_us = destination.ttl_extension_us};
  return destination.batcher->Add(
      StepOf(destination, {.release = kOnlyRound, .take_over = options}), std::move(done));
}

std::unique_ptr<QueueFiller> AppendToQueue(Destination destination) {
  return std::make_unique<Appender>(std::move(destination));
}

}  // namespace warren::backup
