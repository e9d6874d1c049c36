#include "broker/standby/returns/returned_publisher.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "broker/messages/message.h"
#include "broker/messages/message_position.h"
#include "formats/stream/chunk.h"
#include "queue/command_codec.h"

namespace warren::broker {
namespace {

absl::Status StatusOfRefusal(queue::Refusal reason) {
  switch (reason) {
    case queue::Refusal::kSequenceTooOld:  // An earlier attempt has stored it.
      return absl::OkStatus();
    case queue::Refusal::kLength:
      return absl::FailedPreconditionError("it is full; make room, and repeat the command");
    case queue::Refusal::kProducerFenced:
    case queue::Refusal::kProducerExpired:
      return absl::FailedPreconditionError(
          "an earlier attempt has added messages too long ago to avoid duplicates");
    case queue::Refusal::kTooManyProducers:
      return absl::FailedPreconditionError("it has reached its limit of producers");
    case queue::Refusal::kNone:
    case queue::Refusal::kRemoved:
      break;
  }
  return absl::UnavailableError("it does not answer; repeat the command later");
}

}  // namespace

ReturnedPublisher::ReturnedPublisher(std::shared_ptr<QueueHandle> target,
                                     standby::AppendReturned request, DoneFn done)
    : target_(std::move(target)), request_(std::move(request)), done_(std::move(done)) {}

ReturnedPublisher::~ReturnedPublisher() { target_->Forget(static_cast<QueuePublisher*>(this)); }

void ReturnedPublisher::Start() {
  status_ = Prepare();
  Continue();
}

// The request comes from the other site, so all its values are checked.
absl::Status ReturnedPublisher::Prepare() {
  if (request_.producer.empty() || request_.producer.size() > kProducerNameBytesMax)
    return absl::InvalidArgumentError("the name of the producer is invalid");
  const base::Bytes producer = ProducerId(ProducerOwner(), request_.producer);
  for (auto& [sequence, message, content, filter] : request_.messages) {
    if (std::max({sequence, message.delay, message.ttl.value_or(0)}) > queue::kCommandOrdinalMax ||
        message.deduplication_id.size() > queue::kDeduplicationIdBytesMax)
      return absl::InvalidArgumentError("a message is invalid");
    if (!request_.stores_chunks) {
      if (const auto parsed = Message::Parse(content); !parsed.ok()) return parsed.status();
      message.producer = {.producer = producer, .sequence = sequence};
      continue;
    }
    stream::EntryReader reader(content.view());
    uint64_t id = sequence;
    while (const std::optional<stream::Entry> entry = reader.Next()) {
      if (!stream::IsAcceptable(*entry)) return absl::InvalidArgumentError("a chunk is invalid");
      entries_.push_back({.entry = *entry,
                          .reference = request_.producer,
                          .id = stream::PublishingId(id),
                          .chunk_filter = filter.view()});
      id += entry->records();
    }
  }
  count_ = request_.stores_chunks ? entries_.size() : request_.messages.size();
  return absl::OkStatus();
}

// No window is larger than the producer's, and none follows one that has failed. So a sequence
// below the producer's window has been stored.
void ReturnedPublisher::Continue() {
  if (!status_.ok() || limit_ == count_) return Finish(status_);
  limit_ = std::min<size_t>(count_, limit_ + target_->queue()->config.producers.window);
  OnRoom(*target_);
}

void ReturnedPublisher::OnRoom(QueueHandle&) {
  while (!is_finished_ && sent_ < limit_ && Send(sent_)) ++sent_;
}

bool ReturnedPublisher::Send(size_t number) {
  const PublishTicket ticket(number + 1);
  if (!request_.stores_chunks) {
    const standby::ReturnedMessage& next = request_.messages[number];
    return target_->Publish(this, ticket, queue::NewMessage(next.message),
                            base::BytesChain(next.content));
  }
  if (!target_->AsStream()->HasRoomFor(this)) return false;
  target_->AsStream()->Append(this, ticket, entries_[number]);
  return true;
}

void ReturnedPublisher::OnOutcome(QueueHandle&, PublishTicket first, PublishTicket last,
                                  replication::PublishOutcome::Kind kind, queue::Refusal reason) {
  if (is_finished_) return;
  if (kind != replication::PublishOutcome::Kind::kConfirmed)
    status_.Update(StatusOfRefusal(reason));
  decided_ += last - first + 1;
  if (decided_ == limit_) Continue();
}

void ReturnedPublisher::Finish(absl::Status status) {
  if (std::exchange(is_finished_, true)) return;
  entries_.clear();
  request_.messages.clear();
  done_(std::move(status));
}

}  // namespace warren::broker
