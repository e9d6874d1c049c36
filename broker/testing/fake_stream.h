// FakeStream: a stream in memory.
#pragma once

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "broker/ports/lifetime.h"
#include "broker/ports/stream_handle.h"
#include "broker/testing/in_memory_broker.h"
#include "formats/stream/chunk_builder.h"

namespace warren::broker::testing {

// Each entry becomes a chunk. Consumers start at the first chunk, and all members of groups are
// active until a test changes that.
class FakeStream final : public QueueHandle, public StreamHandle {
 public:
  using Kind = replication::PublishOutcome::Kind;

  class Reader final : public StreamSubscription {
   public:
    Reader(FakeStream* owner, Listener* listener) : owner_(*owner), listener_(listener) {
      owner_.readers.push_back(this);
    }
    ~Reader() override { std::erase(owner_.readers, this); }

    void Start(const StreamSelection& /*selection*/) override {
      next_ = owner_.floor;
      Tell([first = stream::Offset(next_)](Listener& listener) { listener.OnStarted(first); });
    }
    void Stop() override { ++stops; }
    std::optional<StreamChunk> Next() override {
      next_ = std::max(next_, owner_.floor);
      if (next_ == owner_.chunks.size() || is_paused) return std::nullopt;
      return owner_.chunks[next_++];
    }
    stream::Offset last_chunk() const override { return owner_.chunks.back().header.first_offset; }
    template <typename Fn>
    void Tell(Fn fn) {
      owner_.broker_.Defer(lifetime_.Guard([this, fn] { fn(*listener_); }));
    }

    size_t stops = 0;
    bool is_paused = false;

   private:
    FakeStream& owner_;
    Listener* const listener_;
    size_t next_ = 0;
    Lifetime lifetime_;
  };

  FakeStream(InMemoryBroker* broker, QueuePointer queue)
      : broker_(*broker), queue_(std::move(queue)) {}

  // Reports the outcomes of all appended entries.
  void Answer(Kind kind = Kind::kConfirmed) {
    for (; !unanswered_.empty(); unanswered_.pop_front()) {
      const auto [publisher, ticket] = unanswered_.front();
      publisher->OnOutcome(*this, ticket, ticket, kind, queue::Refusal::kNone);
    }
    for (QueuePublisher* const publisher : std::exchange(no_room_, {})) publisher->OnRoom(*this);
    for (Reader* const reader : readers) reader->Tell([](auto& listener) { listener.OnChunks(); });
  }

  bool holds_answers = false;  // Otherwise, Answer() is called in the next turn.
  size_t room = SIZE_MAX;      // For entries without an outcome.
  size_t floor = 0;            // See queue::StreamConfig::has_floor.
  std::vector<StreamChunk> chunks;
  std::vector<Reader*> readers;

 private:
  bool HasRoomFor(QueuePublisher* publisher) override {
    if (unanswered_.size() >= room) no_room_.insert(publisher);
    return unanswered_.size() < room;
  }
  void Append(QueuePublisher* publisher, PublishTicket ticket, const NewEntry& entry) override {
    stream::ChunkBuilder builder({});
    builder.Add(entry.entry);
    stream::BuiltChunk built = builder.Finish();
    built.header.first_offset =
        chunks.empty() ? stream::Offset() : chunks.back().header.next_offset();
    chunks.push_back({built.header, std::move(built.data)});
    if (unanswered_.empty() && !holds_answers) broker_.Defer([this] { Answer(); });
    unanswered_.emplace_back(publisher, ticket);
  }
  void Forget(QueuePublisher* publisher) override {
    no_room_.erase(publisher);
    std::erase_if(unanswered_, [publisher](const auto& each) { return each.first == publisher; });
  }
  std::unique_ptr<StreamSubscription> Subscribe(StreamSubscription::Listener* listener,
                                                std::optional<ConsumerGroupName> group) override {
    auto reader = std::make_unique<Reader>(this, listener);
    if (group) reader->Tell([](auto& told) { told.OnTurn(true); });
    return reader;
  }
  template <typename T>
  void Reply(AnswerFn<T> done, const T& value) {
    broker_.Defer([done = std::move(done), value]() mutable { done(value); });
  }
  void FindTracked(Tracked, std::string_view, AnswerFn<std::optional<uint64_t>> done) override {
    Reply(std::move(done), std::optional<uint64_t>());
  }
  void Locate(const stream::OffsetSpec& start, AnswerFn<stream::Offset> done) override {
    const auto* const named = std::get_if<stream::NamedOffset>(&start);
    const bool is_end = named != nullptr && *named == stream::NamedOffset::kNext;
    Reply(std::move(done), stream::Offset(is_end ? chunks.size() : floor));
  }
  void GetStatus(absl::Duration, AnswerFn<StreamStatus> done) override {
    Reply(std::move(done), StreamStatus());
  }
  void StoreOffset(std::string_view, stream::Offset offset) override {
    if (queue_->config.stream->has_floor) floor = offset.value();
  }
  const QueuePointer& queue() const override { return queue_; }
  StreamHandle* AsStream() override { return this; }

  // Only channels use these.
  void ListTracked(AnswerFn<StreamTracking>) override {}
  bool IsGone() const override { return false; }
  bool Publish(QueuePublisher*, PublishTicket, queue::NewMessage&&, base::BytesChain&&) override {
    return false;
  }
  bool BeginBatch(QueuePublisher*) override { return false; }
  void EndBatch() override {}
  replication::ConsumerNumber Consume(QueueConsumer*,
                                      const replication::ConsumerOptions&) override {
    return {};
  }
  void Cancel(replication::ConsumerNumber) override {}
  void Abandon(replication::ConsumerNumber) override {}
  void Grant(replication::ConsumerNumber, uint32_t) override {}
  void Drain(replication::ConsumerNumber, uint32_t) override {}
  void Get(QueueGetter*, bool) override {}
  void Forget(QueueGetter*) override {}
  bool Settle(replication::ConsumerNumber, queue::Verdict, queue::KeyRange) override {
    return false;
  }

  InMemoryBroker& broker_;
  const QueuePointer queue_;
  std::deque<std::pair<QueuePublisher*, PublishTicket>> unanswered_;
  std::set<QueuePublisher*> no_room_;
};

}  // namespace warren::broker::testing
