#include "chaos/streams/handle_users.h"

#include <algorithm>

#include "fmt/format.h"

namespace warren::stream_sim {
namespace {

using Tracked = broker::StreamHandle::Tracked;
using TrackedAnswer = absl::StatusOr<std::optional<uint64_t>>;

constexpr uint64_t kUnconfirmedEntriesMax = 100;

}  // namespace

// ---- EntryPublisher -----------------------------------------------------------------------------

void EntryPublisher::OnAttached() {
  if (reference_.empty() || rng_.OneIn(2)) return Act();
  stream().FindTracked(Tracked::kPublishingId, reference_,
                       attachment_.Guard([this](const TrackedAnswer& last) { OnLastId(last); }));
}

void EntryPublisher::OnLastId(const TrackedAnswer& last) {
  if (!last.ok()) return Reconnect();
  const uint64_t stored = *last ? **last + 1 : 0;
  if (stored < confirmed_ || stored > entries_.size()) {
    return book_.Violated("TrackedValuesAreCurrent",
                          fmt::format("it knows {} ids of user {}, which has {} confirms for {}",
                                      stored, number_, confirmed_, entries_.size()));
  }
  ConfirmBefore(stored);
  next_ = stored;
  Act();
}

void EntryPublisher::OnDetaching() {
  handle_->Forget(this);
  if (reference_.empty()) {
    sender_ = book_.NewSender();
    next_ = confirmed_ = entries_.size();
  } else {
    next_ = confirmed_ - std::min(confirmed_, rng_.Below(3));
  }
}

EntryPublisher::Entry EntryPublisher::DrawEntry() {
  Entry entry = {.filter_value = DrawFilterValue(rng_)};
  const auto draw_body = [&] {
    return DrawBody(rng_, entry.messages.emplace_back(book_.Publish(sender_, entry.filter_value)));
  };
  if (!rng_.OneIn(6)) {
    entry.data = draw_body();
    return entry;
  }
  for (uint64_t count = rng_.Between(1, 4); count > 0; --count) {
    const std::string body = draw_body();
    const stream::Entry inner = {.data = body};
    const size_t at = entry.data.size();
    entry.data.resize(at + inner.EncodedSize());
    stream::PutEntry(&entry.data[at], inner);
  }
  entry.sub_batch =
      stream::SubBatch{.records = static_cast<uint16_t>(entry.messages.size()),
                       .uncompressed_bytes = static_cast<uint32_t>(entry.data.size())};
  return entry;
}

void EntryPublisher::Act() {
  if (!is_satisfied_) {
    OnShard(world_->setup().act_every, [this] { Act(); });
    uint64_t count = rng_.Between(1, rng_.OneIn(50) ? 60 : 3);
    for (; count > 0 && entries_.size() - confirmed_ < kUnconfirmedEntriesMax; --count) {
      entries_.push_back(DrawEntry());
    }
  }
  Send();
}

void EntryPublisher::Send() {
  for (; next_ < entries_.size() && stream().HasRoomFor(this); ++next_) {
    const Entry& entry = entries_[next_];
    stream().Append(this, broker::PublishTicket(next_),
                    {.entry = {entry.data, entry.sub_batch},
                     .filter_value = entry.filter_value,
                     .reference = reference_,
                     .id = stream::PublishingId(next_)});
  }
}

void EntryPublisher::OnOutcome(broker::QueueHandle&, broker::PublishTicket first,
                               broker::PublishTicket last, replication::PublishOutcome::Kind kind,
                               queue::Refusal) {
  if (kind != replication::PublishOutcome::Kind::kConfirmed) return Reconnect();
  if (first.value() > confirmed_) {
    book_.Violated("StoredInOrder",
                   fmt::format("user {} got no outcome for id {}", number_, confirmed_));
  }
  ConfirmBefore(last.value() + 1);
  is_satisfied_ = is_finishing_;
}

void EntryPublisher::ConfirmBefore(uint64_t end) {
  for (; confirmed_ < end; ++confirmed_) {
    for (const MessageId message : entries_[confirmed_].messages) book_.Confirm(message);
  }
}

// ---- OffsetKeeper -------------------------------------------------------------------------------

void OffsetKeeper::OnAttached() {
  const std::string reference = fmt::format("keeper-{}", number_);
  std::optional<uint64_t> expected = known_;
  if (rng_.OneIn(2)) {
    expected = rng_.Next();
    uncertain_.insert(*expected);
    stream().StoreOffset(reference, Offset(*expected));
  }
  auto on_answer = [this, expected](const TrackedAnswer& found) {
    if (!found.ok()) return Reconnect();
    if (*found != expected && !uncertain_.contains(found->value_or(0))) {
      book_.Violated("TrackedValuesAreCurrent",
                     fmt::format("user {} got offset {} instead of {}", number_, found->value_or(0),
                                 expected.value_or(0)));
    }
    known_ = *found;
    uncertain_.erase(known_.value_or(0));
    is_satisfied_ = is_finishing_;
    if (!is_satisfied_) OnShard(2 * world_->setup().act_every, [this] { OnAttached(); });
  };
  stream().FindTracked(Tracked::kOffset, reference, attachment_.Guard(on_answer));
}

// ---- ChunkReader --------------------------------------------------------------------------------

ChunkReader::ChunkReader(World* world, StreamBook* book, Kind kind,
                         std::optional<uint32_t> partition)
    : HandleUser(world, book), kind_(kind), partition_(partition) {
  prefers_one_node_ = kind == Kind::kAuditor;
}

void ChunkReader::OnAttached() {
  std::optional<broker::ConsumerGroupName> group;
  if (kind_ == Kind::kMember) group = broker::ConsumerGroupName{"group", partition_};
  joined_ = world_->timeline().now();
  subscription_ = stream().Subscribe(this, group);
  if (!group) StartReading();
}

void ChunkReader::OnDetaching() {
  subscription_.reset();
  cursor_.reset();
  is_waiting_ = false;
  book_.OnInactive(number_);
}

void ChunkReader::OnTurn(bool is_active) {
  world_->timeline().Trace([&] { return fmt::format("user {}: active {}", number_, is_active); });
  is_waiting_ = !is_active;
  const uint64_t turn = ++turns_;
  if (is_active) {
    book_.OnActive(number_, process()->node().id(), joined_);
    return StartReading();
  }
  OnShard(Milliseconds(100), [this, turn] {  // A client needs some time to stop.
    if (turn != turns_) return;
    subscription_->Stop();
    cursor_.reset();
    book_.OnInactive(number_);
  });
}

void ChunkReader::StartReading() {
  cursor_.emplace(&book_, number_,
                  kind_ == Kind::kAuditor ? StreamSelection{.start = stream::NamedOffset::kFirst}
                                          : book_.DrawSelection(rng_));
  subscription_->Start(cursor_->selection());
  if (kind_ != Kind::kRestless) return;
  OnShard(rng_.OneIn(3) ? Milliseconds(10) : Seconds(2), [this] {
    if (!is_finishing_) StartReading();
  });
}

void ChunkReader::OnStarted(Offset first) {
  cursor_->OnStarted(first);
  unwanted_before_ = std::holds_alternative<Offset>(cursor_->selection().start) ? first : Offset();
  Take();
}

void ChunkReader::OnEnd(broker::StreamSubscription::End why) {
  if (why != broker::StreamSubscription::End::kUnavailable && !is_finishing_) {
    book_.Violated("SubscriptionsContinue", fmt::format("that of user {} has ended", number_));
  }
  Reconnect();
}

void ChunkReader::Take() {
  for (uint64_t left = rng_.Between(1, 30); left > 0; --left) {
    const std::optional<broker::StreamChunk> chunk = subscription_->Next();
    if (!chunk) return;
    Check(*chunk);
  }
  const bool pauses = !is_finishing_ && rng_.OneIn(20);
  OnShard(pauses ? Seconds(2) : Milliseconds(5), [this] { Take(); });
}

void ChunkReader::Check(const broker::StreamChunk& chunk) {
  if (!stream::IsIntact(chunk.header, chunk.data.view())) {
    return book_.Violated("MessagesWerePublished", "a chunk does not match its header");
  }
  book_.OnChunk(chunk.header);
  const Offset wanted = std::exchange(unwanted_before_, {});
  const Offset first = wanted < chunk.header.next_offset() ? wanted : Offset();
  stream::RecordReader records(chunk.header.first_offset, chunk.data.view());
  while (const std::optional<stream::Record> record = records.Next()) {
    if (record->offset >= first) cursor_->OnMessage(record->offset, record->message);
  }
}

}  // namespace warren::stream_sim
