#include "broker/messages/message_position.h"

#include <cstdint>

#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/text/text.h"

namespace warren::broker {
namespace {

constexpr uint64_t kWindow = queue::ProducerLimits().window;
constexpr uint64_t kProducers = 16;
// The rest is for the number of the producer.
constexpr size_t kQueueBytesMax = kProducerNameBytesMax - 3;

}  // namespace

std::string PositionWriter::AddTo(std::string_view properties, queue::Era era,
                                  queue::OrderKey position) const {
  const amqp::PropertiesView view =
      amqp::PropertiesView::Parse(properties).value_or(amqp::PropertiesView());
  std::string fields;
  // Messages of equal priority are delivered in the order of their positions.
  std::string queue = absl::StrCat(queue_, "/", unsigned{config_.LevelOf(view.priority())});
  if (!era.IsNone()) absl::StrAppend(&queue, "-", absl::Hex(era.value()));
  amqp::PutShortString(amqp::ExtendBy(&fields, amqp::ShortStringSize(kPositionQueueHeader)),
                       kPositionQueueHeader);
  fields.push_back('S');
  amqp::PutLongString(amqp::ExtendBy(&fields, sizeof(uint32_t) + queue.size()), queue);
  amqp::PutShortString(amqp::ExtendBy(&fields, amqp::ShortStringSize(kPositionHeader)),
                       kPositionHeader);
  fields.push_back('l');
  amqp::PutInteger(amqp::ExtendBy(&fields, sizeof(uint64_t)), position.value());
  // The message may have the position of another queue already. The first one counts.
  if (const auto headers = view.headers()) fields.append(headers->bytes());
  return view.WithHeaders(fields);
}

std::string WithoutProducer(std::string_view properties) {
  const amqp::PropertiesView view =
      amqp::PropertiesView::Parse(properties).value_or(amqp::PropertiesView());
  const std::optional<amqp::TableView> headers = view.headers();
  if (!headers) return std::string(view.bytes());
  std::string fields;
  headers->ForEach([&](std::string_view name, char tag, std::string_view value) {
    const bool is_position = name == kPositionHeader || name == kPositionQueueHeader;
    if (is_position || name.starts_with("x-warren-producer-")) return true;
    amqp::PutShortString(amqp::ExtendBy(&fields, amqp::ShortStringSize(name)), name);
    fields.push_back(tag);
    fields.append(value);
    return true;
  });
  return view.WithHeaders(fields);
}

base::Bytes ProducerId(ProducerOwner owner, std::string_view name) {
  const size_t size = sizeof(uint64_t) + name.size();
  base::BytesBuilder id(size);
  amqp::PutBytes(amqp::PutInteger(id.Extend(size), owner.value()), name);
  return id.Freeze();
}

std::optional<queue::ProducerStamp> StampOfPosition(const amqp::TableView& headers,
                                                    ProducerOwner owner) {
  const std::optional<amqp::Value> queue = headers.Find(kPositionQueueHeader);
  const std::optional<amqp::Value> position = headers.Find(kPositionHeader);
  if (!queue || !position) return std::nullopt;
  const std::string* const name = queue->AsString();
  const std::optional<int64_t> number = position->AsInteger();
  if (name == nullptr || name->empty() || name->size() > kQueueBytesMax) return std::nullopt;
  if (!number || *number < 0) return std::nullopt;
  return StampOfPosition(*name, static_cast<uint64_t>(*number), owner);
}

queue::ProducerStamp StampOfPosition(std::string_view source, uint64_t position,
                                     ProducerOwner owner) {
  const uint64_t block = position / kWindow;
  queue::ProducerStamp stamp;
  stamp.producer = ProducerId(owner, absl::StrCat(base::Text(source), "/", block % kProducers));
  stamp.epoch = block / kProducers;
  stamp.sequence = position % kWindow + 1;  // The window begins with 1.
  return stamp;
}

}  // namespace warren::broker
