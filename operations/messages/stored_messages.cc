#include "operations/messages/stored_messages.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"

#include "base/status_macros.h"
#include "broker/messages/message.h"
#include "broker/messages/sections.h"
#include "operations/messages/batch_publisher.h"
#include "operations/messages/queue_requests.h"
#include "queue/command_codec.h"
#include "replication/protocol/peek_place.h"

namespace warren::operations {
namespace {

// Limits for the messages that are requested at the same time.
constexpr uint64_t kPeeksMax = 32;
constexpr uint64_t kPeekedBytesMax = uint64_t{4} << 20;

absl::StatusOr<bool> VisitPeeked(uint64_t place, const replication::PeekedMessage& peeked,
                                 StoredMessages::VisitFn visit) {
  WARREN_ASSIGN_OR_RETURN(const auto stored, broker::Message::Parse(peeked.content));
  return visit(
      {.content = {stored.exchange(), stored.routing_key(), stored.properties(), stored.body()},
       .position = replication::LeasedKeyAt(place) ? std::nullopt : std::optional(place + 1),
       .in_queue = peeked.message,
       .stored = peeked.content});
}

// Its functions return whether they have visited all their messages.
class QueueScan {
 public:
  QueueScan(broker::Broker* broker, const cluster::Queue* queue, ScanBudget* budget,
            StoredMessages::VisitFn visit)
      : broker_(*broker), queue_(*queue), budget_(*budget), visit_(visit) {}

  absl::StatusOr<bool> Run() {
    WARREN_ASSIGN_OR_RETURN(const replication::QueueStats stats, GetQueueStats(broker_, queue_));
    const queue::Counts& counts = stats.counts;
    largest_ = counts.total_bytes() / std::max<uint64_t>(counts.total(), 1) + 1;
    const uint64_t ready = std::min(counts.ready, budget_.MessagesLeft(largest_));
    // Consumers move messages towards the head, and then take them. So the reader goes the same
    // way: it may see a message twice, but it does not overlook one.
    std::vector<uint64_t> places(ready);
    for (uint64_t i = 0; i < ready; ++i) places[i] = ready - 1 - i;
    WARREN_ASSIGN_OR_RETURN(const bool has_ready, VisitPlaces(places));
    if (!has_ready || ready < counts.ready) return false;
    WARREN_ASSIGN_OR_RETURN(const bool has_leased, VisitLeased());
    return has_leased && counts.delayed + counts.retrying + counts.dead_letters == 0;
  }

 private:
  absl::StatusOr<bool> VisitLeased() {
    queue::ListRequest request;
    request.state = queue::MessageState::kLeased;
    request.messages_max = replication::kListedMax;
    while (true) {
      WARREN_ASSIGN_OR_RETURN(const std::vector<queue::MessageView> views,
                              ListQueueMessages(broker_, queue_, request));
      std::vector<uint64_t> places;
      for (const queue::MessageView& view : views) {
        places.push_back(replication::PlaceOfLeased(view.key));
        largest_ = std::max<uint64_t>(largest_, view.size);
      }
      WARREN_ASSIGN_OR_RETURN(const bool has_all, VisitPlaces(places));
      if (!has_all || views.size() < request.messages_max) return has_all;
      request.from = views.back().key + 1;
    }
  }

  absl::StatusOr<bool> VisitPlaces(const std::vector<uint64_t>& places) {
    for (size_t next = 0; next < places.size();) {
      if (budget_.IsOver()) return false;
      const uint64_t count = std::clamp<uint64_t>(kPeekedBytesMax / largest_, 1, kPeeksMax);
      std::vector<uint64_t> some;
      while (next < places.size() && some.size() < count) some.push_back(places[next++]);
      const absl::StatusOr<PeekedMessages> answer = PeekPlaces(broker_, queue_, some);
      if (!answer.ok()) return QueueDoesNotAnswer(queue_);
      const PeekedMessages& peeked = *answer;
      for (size_t i = 0; i < some.size(); ++i) {
        if (!peeked[i]) continue;
        WARREN_ASSIGN_OR_RETURN(const bool continues, VisitOne(some[i], *peeked[i]));
        if (!continues) return false;
      }
    }
    return true;
  }

  absl::StatusOr<bool> VisitOne(uint64_t place, const replication::PeekedMessage& peeked) {
    budget_.CountBytes(peeked.content.size());
    largest_ = std::max<uint64_t>(largest_, peeked.content.size());
    if (!seen_.insert(peeked.message.key.value()).second) return true;
    return VisitPeeked(place, peeked, visit_);
  }

  broker::Broker& broker_;
  const cluster::Queue& queue_;
  ScanBudget& budget_;
  const StoredMessages::VisitFn visit_;
  absl::flat_hash_set<uint64_t> seen_;  // Keys.
  uint64_t largest_ = 1;                // The size of a message that the reader expects.
};

class MessagesOfQueue final : public StoredMessages {
 public:
  MessagesOfQueue(broker::Broker* broker, broker::QueuePointer queue)
      : broker_(*broker), queue_(std::move(queue)) {}

  // One at a time, because their sizes are unknown.
  absl::Status Read(const Start& start, VisitFn visit) override {
    constexpr absl::Duration kReadTimeout = absl::Seconds(30);  // A message may be very large.
    for (uint64_t place = start.position - 1;; ++place) {
      WARREN_ASSIGN_OR_RETURN(const PeekedMessages peeked,
                              PeekPlaces(broker_, *queue_, {place}, kReadTimeout));
      if (!peeked.front()) return absl::OkStatus();
      const absl::StatusOr<bool> continues = VisitPeeked(place, *peeked.front(), visit);
      if (!continues.value_or(false)) return continues.status();
    }
  }

  absl::StatusOr<bool> Scan(ScanBudget* budget, VisitFn visit) override {
    return QueueScan(&broker_, queue_.get(), budget, visit).Run();
  }

  // No batch is larger than the producer's window, and none follows one that has failed. So a
  // sequence below the window has been stored.
  absl::StatusOr<std::optional<queue::Refusal>> Append(
      const std::string& name, std::vector<SavedMessage> messages) override {
    const base::Bytes producer = broker::ProducerId(broker::ProducerOwner(), name);
    std::vector<BatchPublisher::Copy> copies;
    for (SavedMessage& saved : messages) {
      WARREN_RETURN_IF_ERROR(broker::Message::Parse(saved.content).status());
      saved.message.producer = {.producer = producer,
                                .sequence = std::min(saved.sequence, queue::kCommandOrdinalMax)};
      copies.push_back({std::move(saved.message), base::BytesChain(saved.content)});
      if (copies.size() < queue_->config.producers.window && &saved != &messages.back()) continue;
      const auto refusal =
          FirstRefusal(BatchPublisher(&broker_).Publish(queue_, std::exchange(copies, {})));
      if (refusal) return refusal;
    }
    return std::nullopt;
  }

 private:
  broker::Broker& broker_;
  const broker::QueuePointer queue_;
};

}  // namespace

// A stream stores the messages of all protocols as sections.
std::optional<amqp10::ShownMessage> StoredMessage::ShowSections() const {
  if (in_stream) {
    amqp10::ShownMessage shown = amqp10::ShownMessage::Of(stored);
    return shown.fits_amqp091 ? std::nullopt : std::optional(std::move(shown));
  }
  const absl::StatusOr<broker::Message> message = broker::Message::Parse(stored);
  if (!message.ok() || !broker::HasEnvelopeOfSections(message->head())) return std::nullopt;
  return amqp10::ShownMessage::Of(
      broker::ToSections(message->head(), base::BytesChain(message->body())));
}

std::unique_ptr<StoredMessages> StoredMessages::Open(broker::Broker* broker,
                                                     broker::QueuePointer queue) {
  if (queue->traits().is_stream) return OpenStream(broker, std::move(queue));
  return std::make_unique<MessagesOfQueue>(broker, std::move(queue));
}

}  // namespace warren::operations
