#include "broker/streams/writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/messages/message.h"
#include "formats/amqp10/conversion/names.h"

namespace warren::broker::streams {
namespace {

using Kind = replication::PublishOutcome::Kind;

// Both are multiples of the sizes for queues. No acknowledgement waits behind a stream's messages,
// and large chunks are cheaper to read.
constexpr size_t kChunkSizeFactor = 4;
constexpr size_t kWindowFactor = 8;
constexpr size_t kBatchesMax = 64;
// With so many batches in flight, the network and the disks work at the same time.
constexpr size_t kPipelinedBatches = 3;
constexpr size_t kBytesPerItem = 16;  // Counted for each entry and offset, beside its own bytes.
// See VhostTurns.
constexpr uint64_t kStepsPerHeader = 30;
constexpr uint64_t kStepsPerEncodedByte = 2;
constexpr uint64_t kCopiedBytesPerStep = 32;
constexpr absl::Duration kProbeTimeout = absl::Seconds(5);

}  // namespace

// ---- The open batch -----------------------------------------------------------------------------

bool Writer::HasRoom() const {
  return unanswered_bytes_ < kWindowFactor * caller_.context().session.unresolved_bytes_max &&
         sent_.size() < kBatchesMax;
}

bool Writer::HasRoomFor(QueuePublisher* publisher) {
  if (HasRoom()) return true;
  const bool is_known = std::find(no_room_.begin(), no_room_.end(), publisher) != no_room_.end();
  if (publisher != nullptr && !is_known) no_room_.PushBack(publisher);
  return false;
}

std::optional<uint32_t> Writer::MakeRoom(QueuePublisher* publisher, PublishTicket ticket,
                                         size_t bytes) {
  const replication::SessionConfig& limits = caller_.context().session;
  if (state_ != State::kWorking || bytes > limits.message_bytes_max) {
    auto reason = state_ == State::kEnded ? queue::Refusal::kRemoved : queue::Refusal::kNone;
    Refuse(publisher, ticket, state_ == State::kWorking ? queue::Refusal::kLength : reason);
    return std::nullopt;
  }
  // Retention cannot split a chunk, so a chunk is not larger than a segment.
  const queue::StreamConfig& config = *caller_.queue()->config.stream;
  const size_t bytes_max = kChunkSizeFactor * limits.batch_bytes_max;
  if (open_.bytes + bytes > bytes_max || (builder_ && !builder_->HasRoomFor(bytes))) Seal();
  if (!builder_) {
    builder_.emplace(stream::ChunkBuilder::Config{
        .filter_bytes = config.filter_bytes,
        .data_bytes_max = static_cast<uint32_t>(std::min(bytes_max, config.segment_bytes))});
    builder_->Reserve(last_chunk_bytes_);
    open_.first = next_id_;
  }
  Count(bytes);
  const replication::PublishId id = std::exchange(next_id_, next_id_ + 1);
  if (publisher != nullptr) runs_.Add(id, publisher, ticket);
  return static_cast<uint32_t>(id - open_.first);
}

void Writer::Count(size_t bytes) {
  open_.bytes += bytes + kBytesPerItem;
  unanswered_bytes_ += bytes + kBytesPerItem;
  FlushLater();
}

void Writer::Refuse(QueuePublisher* publisher, PublishTicket ticket, queue::Refusal reason) {
  if (publisher == nullptr) return;
  refused_.PushBack({.publisher = publisher, .ticket = ticket, .reason = reason});
  FlushLater();
}

void Writer::Append(QueuePublisher* publisher, PublishTicket ticket,
                    const StreamHandle::NewEntry& entry) {
  if (builder_ && next_id_ - open_.first >= chunk_entries_max_) {
    chunk_entries_max_ *= 2;
    Seal();
  }
  if (builder_ && open_.call.time != entry.time) Seal();
  const std::optional<uint32_t> position = MakeRoom(publisher, ticket, entry.entry.EncodedSize());
  if (!position) return;
  open_.call.time = entry.time;
  builder_->Add(entry.entry, entry.filter_value);
  builder_->MergeFilter(entry.chunk_filter);
  if (entry.reference.empty()) return;
  std::vector<AppendCall::Named>& runs = open_.call.named;
  if (runs.empty() || runs.back().first + runs.back().ids.size() != *position ||
      runs.back().reference != entry.reference) {
    runs.push_back({.reference = std::string(entry.reference), .first = *position});
    Count(entry.reference.size());
  }
  runs.back().ids.push_back(entry.id.value());
}

void Writer::Publish(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage message,
                     base::BytesChain content) {
  const Place place = next_place_;
  if (place == Place::kFirst) next_place_ = Place::kWithPrevious;
  VhostTurns& turns = platform_.shard->writing;
  const std::string& vhost = caller_.queue()->vhost;
  if (unconverted_.empty() && (state_ != State::kWorking || !turns.MustWait(vhost))) {
    if (place == Place::kFirst) Seal();
    return Convert(publisher, ticket, std::move(message), content);
  }
  if (unconverted_.empty()) turns.Wait(vhost, lifetime_.Guard([this] { ConvertWaiting(); }));
  unanswered_bytes_ += content.size() + sizeof(Unconverted);
  unconverted_.PushBack({publisher, ticket, std::move(message), std::move(content), place});
}

void Writer::ConvertWaiting() {
  VhostTurns& turns = platform_.shard->writing;
  while (!unconverted_.empty()) {
    if (state_ == State::kWorking && turns.MustWait(caller_.queue()->vhost))
      return turns.Wait(caller_.queue()->vhost, lifetime_.Guard([this] { ConvertWaiting(); }));
    Unconverted next = std::move(unconverted_.front());
    unconverted_.PopFront();
    unanswered_bytes_ -= next.content.size() + sizeof(Unconverted);
    turns.Count(caller_.queue()->vhost, VhostTurns::kSlowSteps);  // Thousands may have waited.
    if (next.place == Place::kFirst) Seal();
    Convert(next.publisher, next.ticket, std::move(next.message), next.content);
    FlushLater();
    for (QueueHandles::CaughtUpFn& then : next.waiting) CatchUpWithBatches(std::move(then));
  }
}

// A delayed message is refused: a stream cannot hold it back, and must not deliver it early.
void Writer::Convert(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage message,
                     const base::BytesChain& content) {
  if (state_ != State::kWorking) return static_cast<void>(MakeRoom(publisher, ticket, 0));
  const base::Bytes flat = content.Flatten();
  const absl::StatusOr<Message> parsed = Message::Parse(flat);
  if (!parsed.ok() || message.delay > 0) return Refuse(publisher, ticket, queue::Refusal::kNone);
  const amqp::PropertiesView properties =
      amqp::PropertiesView::Parse(parsed->properties()).value_or(amqp::PropertiesView());
  base::BytesChain body(parsed->body());
  if (open_.call.time) Seal();
  const auto envelope = amqp10::Envelope::Parse(parsed->envelope(), body.size());
  const std::string_view head = platform_.shard->from_amqp091.Convert(
      parsed->exchange(), parsed->routing_key(), properties, body,
      {.envelope = envelope ? &*envelope : nullptr,
       .has_deaths = envelope && parsed->has_deaths()});
  if (envelope) body = envelope->AfterFirstPrefix(std::move(body));
  const bool parses_body = properties.Text(amqp::Property::kType) == amqp10::kEncodedBodyType;
  const uint64_t steps =
      parsed->properties().size() + kStepsPerEncodedByte * parsed->envelope().size() +
      kStepsPerHeader * platform_.shard->from_amqp091.header_count() +
      (parses_body ? kStepsPerEncodedByte * body.size() : body.size() / kCopiedBytesPerStep);
  platform_.shard->writing.Count(caller_.queue()->vhost, steps);

  const std::optional<uint32_t> position =
      MakeRoom(publisher, ticket, stream::kMessagePrefixBytes + head.size() + body.size());
  if (!position) return;
  std::optional<amqp::Value> value;
  if (const auto headers = properties.headers()) value = headers->Find("x-stream-filter-value");
  const std::string* const text = value ? value->AsString() : nullptr;
  builder_->AddMessage(head, body,
                       text == nullptr ? std::nullopt : std::optional<std::string_view>(*text));
  if (!message.producer) return;
  Count(message.producer->producer.size() + kBytesPerItem);
  open_.call.stamped.push_back({.entry = *position, .stamp = *std::move(message.producer)});
}

void Writer::StoreOffset(std::string_view reference, stream::Offset offset) {
  if (state_ != State::kWorking) return;
  if (open_.bytes > kChunkSizeFactor * caller_.context().session.batch_bytes_max) Seal();
  if (offsets_.insert_or_assign(std::string(reference), offset.value()).second) {
    Count(reference.size());
  }
}

void Writer::StorePosition(const LinkPosition& position) {
  if (caller_.context().shard->protocol() < replication::kProtocolUpgradingMachines) {
    return StoreOffset(position.reference, stream::Offset(position.offset));
  }
  if (state_ != State::kWorking) return;
  if (open_.bytes > kChunkSizeFactor * caller_.context().session.batch_bytes_max) Seal();
  if (positions_.insert_or_assign(position.reference, position).second) {
    Count(position.reference.size());
  }
}

void Writer::OnAttendanceChanged() {
  if (state_ == State::kEnded) return;
  has_attendance_changed_ = true;
  FlushLater();
}

void Writer::Forget(QueuePublisher* publisher) {
  runs_.Forget(publisher);
  caller_.context().confirms->Forget(*platform_.handle, publisher);
  std::replace(no_room_.begin(), no_room_.end(), publisher, static_cast<QueuePublisher*>(nullptr));
  for (Refused& each : refused_) {
    if (each.publisher == publisher) each.publisher = nullptr;
  }
  for (Unconverted& each : unconverted_) {
    if (each.publisher == publisher) each.publisher = nullptr;
  }
}

void Writer::CatchUp(QueueHandles::CaughtUpFn then) {
  if (unconverted_.empty()) return CatchUpWithBatches(std::move(then));
  unconverted_.back().waiting.push_back(std::move(then));
}

void Writer::CatchUpWithBatches(QueueHandles::CaughtUpFn then) {
  if (state_ == State::kLeaderless) return then(CaughtUp::kLeaderless);
  if (state_ == State::kEnded) return then(CaughtUp::kLost);
  if (!HasUnsent() && sent_.empty()) return then(CaughtUp::kExecuted);
  (HasUnsent() ? open_ : sent_.back()).waiting.push_back(std::move(then));
}

// ---- Sending ------------------------------------------------------------------------------------

void Writer::FlushLater() {
  if (std::exchange(is_flush_due_, true)) return;
  caller_.Defer([this] {
    is_flush_due_ = false;
    Flush();
  });
}

// Reports everything that is known, in the order of the batches. Publishers may call back.
void Writer::Flush() {
  for (size_t left = refused_.size(); left > 0; --left) {
    const Refused refused = refused_.front();
    refused_.PopFront();
    if (refused.publisher == nullptr) continue;
    refused.publisher->OnOutcome(*platform_.handle, refused.ticket, refused.ticket, Kind::kRefused,
                                 refused.reason);
  }
  while (!sent_.empty() && sent_.front().result) {
    Batch batch = std::move(sent_.front());
    sent_.PopFront();
    Report(batch);
  }
  const bool is_large = open_.bytes >= caller_.context().session.batch_bytes_max;
  const bool awaits_rest =
      !unconverted_.empty() && unconverted_.front().place == Place::kWithPrevious;
  if (sent_.size() < (is_large ? kPipelinedBatches : 1) && !awaits_rest) Seal();
  for (size_t left = no_room_.size(); left > 0 && HasRoom(); --left) {
    QueuePublisher* const publisher = no_room_.front();
    no_room_.PopFront();
    if (publisher != nullptr) publisher->OnRoom(*platform_.handle);
  }
}

void Writer::Seal() {
  if (state_ != State::kWorking || !HasUnsent()) return;
  SealTracking();
  if (!builder_) return;
  stream::BuiltChunk built = builder_->Finish();
  builder_.reset();
  last_chunk_bytes_ =
      std::min(open_.bytes, kChunkSizeFactor * caller_.context().session.batch_bytes_max);
  open_.call.content = {built.header.entries, built.header.records, built.header.crc,
                        std::move(built.filter), std::move(built.data)};
  Add(std::exchange(open_, {}));
}

// If there are messages, their batch follows, and keeps the bytes and the waiting calls.
void Writer::SealTracking() {
  if (!HasTracking()) return;
  Batch batch = builder_ ? Batch() : std::exchange(open_, {});
  for (const auto& [name, offset] : std::exchange(offsets_, {})) {
    batch.call.offsets.push_back({name, offset});
  }
  for (const auto& [name, position] : std::exchange(positions_, {})) {
    batch.call.positions.push_back(position);
  }
  if (std::exchange(has_attendance_changed_, false)) batch.call.attendance = platform_.attendance();
  Add(std::move(batch));
}

void Writer::Add(Batch batch) {
  ShardState& shard = *platform_.shard;
  batch.call.writer = shard.writer;
  batch.call.incarnation = caller_.context().shard->incarnation();
  batch.call.number = shard.last_batch = shard.last_batch + 1;
  sent_.PushBack(std::move(batch));
  Send(sent_.size() - 1);
}

void Writer::Send(size_t position) {
  Batch& batch = sent_[position];
  batch.call.previous = {};
  for (size_t i = 0; i < position; ++i) {
    if (!sent_[i].result) batch.call.previous = sent_[i].call.number;
  }
  caller_.GiveUp(batch.request);
  batch.request = caller_.Ask<AppendResult>(
      batch.call, caller_.leaderless_max(),
      [this, number = batch.call.number](absl::StatusOr<AppendResult> result) {
        OnResult(number, std::move(result));
      });
}

void Writer::OnResult(BatchNumber number, absl::StatusOr<AppendResult> result) {
  if (absl::IsUnavailable(result.status())) {
    const absl::Duration first = kProbeTimeout * caller_.context().shard->timeout_factor();
    return Probe(base::GrowingTimeout(absl::ToChronoNanoseconds(first)));
  }
  const bool is_stored = result.ok();
  for (Batch& batch : sent_) {
    if (batch.call.number != number) continue;
    if (!batch.result) batch.result = std::move(result);
    break;
  }
  // Later batches must not wait for one that the leader will never store.
  for (size_t i = 0; i < sent_.size() && !is_stored; ++i) {
    if (!sent_[i].result) Send(i);
  }
  Flush();
}

// A batch without an answer does not prove that there is no leader: the stream may be slow, or its
// disk full.
void Writer::Probe(base::GrowingTimeout timeout) {
  if (!probe_.IsNone() || state_ == State::kEnded) return;
  auto on_status = [this, timeout](const absl::StatusOr<StreamStatus>& status) mutable {
    probe_ = {};
    if (state_ == State::kEnded) return;
    if (!status.ok()) {
      FailAll();
      state_ = State::kLeaderless;
      timeout.OnTimeout();
      return Probe(timeout);
    }
    state_ = State::kWorking;
    for (size_t i = 0; i < sent_.size(); ++i) {
      if (!sent_[i].result) Send(i);
    }
    Flush();
  };
  probe_ = caller_.Ask<StreamStatus>(StatusCall(), absl::FromChrono(timeout.limit()), on_status);
}

void Writer::End() {
  if (state_ == State::kEnded) return;
  FailAll();
  state_ = State::kEnded;
  has_attendance_changed_ = false;
  if (!unconverted_.empty()) caller_.Defer([this] { ConvertWaiting(); });  // Refuses them.
  caller_.GiveUp(probe_);
}

void Writer::FailAll() {
  if (builder_) open_.call.content.entries = static_cast<uint16_t>(next_id_ - open_.first);
  if (HasUnsent()) sent_.PushBack(std::exchange(open_, {}));
  builder_.reset();
  offsets_.clear();
  positions_.clear();
  for (Batch& batch : sent_) {
    if (batch.result) continue;
    caller_.GiveUp(batch.request);
    batch.result = absl::UnavailableError("");
    has_attendance_changed_ |= batch.call.attendance.has_value();
  }
  FlushLater();
}

// ---- Outcomes -----------------------------------------------------------------------------------

void Writer::Report(Batch& batch) {
  unanswered_bytes_ -= batch.bytes;
  const absl::StatusOr<AppendResult>& result = *batch.result;
  const replication::PublishId end = batch.first + batch.call.content.entries;
  if (result.ok() && !result->is_unknown) {
    platform_.traffic->published += batch.call.content.records - result->refused.size();
    replication::PublishId next = batch.first;
    for (const queue::RefusedMessage& each : result->refused) {
      const replication::PublishId id = batch.first + each.slot;
      if (id < next || id >= end) continue;
      Tell(next, id, Kind::kConfirmed, queue::Refusal::kNone);
      Tell(id, id + 1, Kind::kRefused, each.reason);
      next = id + 1;
    }
    Tell(next, end, Kind::kConfirmed, queue::Refusal::kNone);
  } else if (state_ == State::kEnded) {
    Tell(batch.first, end, Kind::kRefused, queue::Refusal::kRemoved);
  } else {
    Tell(batch.first, end, Kind::kUnknown, queue::Refusal::kNone);
  }
  const CaughtUp failed = state_ == State::kLeaderless ? CaughtUp::kLeaderless : CaughtUp::kLost;
  for (QueueHandles::CaughtUpFn& then : batch.waiting) {
    then(result.ok() ? CaughtUp::kExecuted : failed);
  }
}

void Writer::Tell(replication::PublishId first, replication::PublishId end, Kind kind,
                  queue::Refusal reason) {
  if (first == end) return;
  while (const auto told = runs_.Take(first, end - 1)) {
    caller_.context().confirms->Tell(*platform_.handle, *told, kind, reason);
  }
}

absl::Status Writer::WhyNot() const {
  const cluster::Queue& queue = *caller_.queue();
  const std::string name = absl::StrCat("stream '", queue.name, "' in vhost '", queue.vhost, "'");
  return state_ == State::kEnded ? absl::NotFoundError(name + " was deleted")
                                 : absl::UnavailableError(name + " has no leader");
}

}  // namespace warren::broker::streams
