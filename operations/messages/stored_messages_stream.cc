// StoredMessages: the implementation for streams.
#include <algorithm>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "operations/messages/batch_publisher.h"
#include "operations/messages/stored_messages.h"
#include "operations/messages/stream_access.h"

namespace warren::operations {
namespace {

// Visits the messages of the chunk from the offset `from` on. Returns false if `visit` does.
bool VisitChunk(const broker::StreamChunk& chunk, stream::Offset from, const std::string& name,
                absl::FunctionRef<bool(StoredMessage)> visit) {
  amqp10::ToAmqp091 converter;
  const stream::Timestamp time = chunk.header.timestamp;
  stream::Offset next = std::max(from, chunk.header.first_offset);
  const auto skip_to = [&](stream::Offset offset) {
    return offset <= next ||
           visit({.content = {}, .position = {}, .in_stream = {{next, time, offset - next}}});
  };
  stream::RecordReader records(chunk.header.first_offset, chunk.data.view());
  while (const std::optional<stream::Record> record = records.Next()) {
    if (record->offset < next) continue;
    if (!skip_to(record->offset)) return false;
    const base::Bytes encoded = base::Bytes::Copy(record->message);
    if (!visit({.content = converter.Convert(encoded, {.default_routing_key = name}),
                .position = {},
                .in_stream = {{record->offset, time}},
                .stored = encoded}))
      return false;
    next = record->offset + 1;
  }
  return skip_to(chunk.header.next_offset());
}

class MessagesOfStream final : public StoredMessages {
 public:
  MessagesOfStream(broker::Broker* broker, broker::QueuePointer queue)
      : broker_(*broker), queue_(std::move(queue)) {}

  absl::Status Read(const Start& start, VisitFn visit) override {
    StreamAccess access(&broker_, queue_);
    stream::OffsetSpec first = start.offset.value_or(stream::NamedOffset::kFirst);
    if (!start.offset) {
      WARREN_ASSIGN_OR_RETURN(const broker::StreamStatus status, access.GetStatus());
      if (start.position > status.messages()) return absl::OkStatus();
      first = status.first + (start.position - 1);
    }
    const auto* const exact = std::get_if<stream::Offset>(&first);
    uint64_t position = 0;
    const auto count = [&](StoredMessage message) {
      message.position = position += std::max<uint64_t>(message.in_stream->unreadable, 1);
      return visit(message);
    };
    return access.ReadChunks(first, [&](const broker::StreamChunk& chunk) {
      return VisitChunk(chunk, exact == nullptr ? stream::Offset() : *exact, queue_->name, count);
    });
  }

  absl::StatusOr<bool> Scan(ScanBudget* budget, VisitFn visit) override {
    bool has_all = true;
    const auto each = [&](const StoredMessage& message) {
      const bool is_readable = message.in_stream->unreadable == 0;
      bool continues = !budget->IsOver();
      if (continues && is_readable) {
        budget->CountBytes(message.content.properties.size() + message.content.body.size());
        continues = visit(message);
      }
      has_all = has_all && continues && is_readable;
      return continues;
    };
    WARREN_RETURN_IF_ERROR(Read({.offset = stream::NamedOffset::kFirst}, each));
    return has_all;
  }

  absl::StatusOr<std::optional<queue::Refusal>> Append(
      const std::string& producer, std::vector<SavedMessage> messages) override {
    std::vector<broker::StreamHandle::NewEntry> entries;
    for (const SavedMessage& chunk : messages) {
      stream::EntryReader reader(chunk.content.view());
      uint64_t id = chunk.sequence;
      while (const auto entry = reader.Next()) {
        if (!stream::IsAcceptable(*entry)) return absl::DataLossError("a chunk is invalid");
        entries.push_back({.entry = *entry, .reference = producer, .id = stream::PublishingId(id)});
        id += entry->records();
      }
    }
    return FirstRefusal(BatchPublisher(&broker_).Append(queue_, entries));
  }

 private:
  broker::Broker& broker_;
  const broker::QueuePointer queue_;
};

}  // namespace

std::unique_ptr<StoredMessages> StoredMessages::OpenStream(broker::Broker* broker,
                                                           broker::QueuePointer queue) {
  return std::make_unique<MessagesOfStream>(broker, std::move(queue));
}

}  // namespace warren::operations
