#include "bench/load/stream_clients.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "amqp/wire.h"
#include "formats/amqp10/sections.h"
#include "formats/amqp10/writer.h"
#include "formats/stream/chunk.h"

namespace warren::load {
namespace {

constexpr size_t kPublishHeadBytes =
    stream_protocol::kFrameHeaderBytes + 5;  // Publisher and count.
constexpr size_t kEntryHeadBytes = sizeof(uint64_t) + stream::kMessagePrefixBytes;  // Id and size.
// The descriptor of a data section, and the format code of a binary.
constexpr uint32_t kShortData = 0x005375a0, kLongData = 0x005375b0;

// Returns the first data section; the whole message if it has none.
std::string_view BodyOf(std::string_view message) {
  // A message that begins with a data section needs no parser.
  amqp::WireReader reader(message);
  const uint32_t head = reader.Long();
  if (head == kShortData) return reader.View(reader.Octet());
  if (head == kLongData) return reader.View(reader.Long());
  amqp10::Sections sections;
  if (amqp10::Sections::Parse(message, &sections) != amqp10::SectionsFault::kNone) return message;
  return sections.first_body_section.AsBytes().value_or(message);
}

}  // namespace

StreamProducer::StreamProducer(const Options* options, const Place& place,
                               StreamConnection::Ptr connection, stream_protocol::PublisherId id,
                               ThreadStats* stats)
    : Producer(options, place, connection->context(), stats, options->batch_size),
      connection_(std::move(connection)),
      body_bytes_(options->size),
      command_{.publisher_id = id} {
  amqp10::Writer writer(&message_);
  amqp10::DescribeSection(amqp10::Section::kData, &writer);
  writer.Binary(std::string(body_bytes_, 'x'));
}

uint64_t StreamProducer::Publish(Stamp stamp, uint64_t count) {
  const size_t entry_bytes = kEntryHeadBytes + message_.size();
  // The server's error reports a single message that is too large.
  count = std::clamp<uint64_t>((connection_->frame_bytes_max() - kPublishHeadBytes) / entry_bytes,
                               1, count);
  command_.entries.resize(count, {.entry = {.data = message_}});
  for (auto& entry : command_.entries) entry.publishing_id = stream::PublishingId(window_.Next());
  // The stamps are written into the frame, so that each message is copied only once.
  char* end = connection_->Send(command_) - count * entry_bytes;
  for (uint64_t i = 0; i < count; ++i, ++stamp.sequence) {
    end += entry_bytes;
    WriteStamp(stamp, end - body_bytes_, body_bytes_);
  }
  return count;
}

void StreamProducer::OnAnswer(const stream_protocol::PublishConfirm& confirm) {
  const auto& ids = confirm.publishing_ids;
  for (size_t i = 0; i < ids.size(); ++i) {
    // Consecutive ids that begin with the oldest one are settled together.
    const bool is_oldest = ids[i].value() == window_.oldest();
    while (is_oldest && i + 1 < ids.size() && ids[i + 1] == ids[i] + 1) ++i;
    window_.Settle(ids[i].value(), /*multiple=*/is_oldest, /*acked=*/true,
                   [this](amqp::client::ConfirmRange range) { OnConfirm(range); });
  }
  Pump();
}

void StreamProducer::OnAnswer(const stream_protocol::PublishError& error) {
  for (const stream_protocol::RefusedEntry& entry : error.entries) {
    window_.Settle(entry.publishing_id.value(), /*multiple=*/false, /*acked=*/false,
                   [this](amqp::client::ConfirmRange range) { OnConfirm(range); });
  }
  Pump();
}

StreamConsumer::StreamConsumer(const Options* options, Place place,
                               StreamConnection::Ptr connection, stream_protocol::SubscriptionId id,
                               ThreadStats* stats)
    : Consumer(options, place, connection->context(), stats),
      connection_(std::move(connection)),
      id_(id) {
  if (!options->stream_offset.has_value()) return;
  if (const auto* offset = std::get_if<stream::Offset>(&*options->stream_offset)) start_ = *offset;
}

void StreamConsumer::OnChunk(const stream_protocol::DeliveredChunk& chunk) {
  stream::RecordReader reader(chunk.header.first_offset, chunk.data);
  std::optional<stream::Record> record = reader.Next();
  while (record.has_value() && record->offset < start_) record = reader.Next();
  if (!record.has_value()) OnProcessed(1);
  while (record.has_value()) {
    const std::string_view body = BodyOf(record->message);
    record = reader.Next();
    OnMessage(body, record.has_value() ? 0 : 1, /*redelivered=*/false, connection_->reads());
  }
}

void StreamConsumer::OnProcessed(uint64_t credit) {
  if (credit > 0) connection_->Send(stream_protocol::Credit{.subscription_id = id_, .credit = 1});
}

}  // namespace warren::load
