#include "operations/messages/redrive.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "broker/limits/vhost_quota.h"
#include "broker/messages/message.h"
#include "broker/messages/message_position.h"
#include "broker/ports/platform.h"
#include "cluster/catalog/records/refusals.h"
#include "operations/messages/batch_publisher.h"
#include "operations/messages/dead_letters.h"
#include "operations/messages/message_mover.h"
#include "operations/messages/queue_requests.h"

namespace warren::operations {
namespace {

using PublishKind = replication::PublishOutcome::Kind;

constexpr uint32_t kLettersPerStepMax = 1000;
constexpr uint64_t kStepsPerSecond = 10;  // With a rate.
constexpr int kObstaclesMax = 100;
// The redrive fails if the queue has ready messages, but delivers none for so long.
constexpr absl::Duration kStarvedMax = absl::Seconds(10);
constexpr absl::Duration kStarvedPause = absl::Milliseconds(50);

// The keys of the dead-letter queue form blocks, and each block is a producer of its own. So any
// key stays within a window, in whichever order filters select the messages.
constexpr uint64_t kKeysPerProducer = queue::ProducerLimits().window;
// A producer needs a new epoch after each week without a message. The redrive finds the current one
// by trying them in order: a refused attempt changes nothing.
constexpr uint64_t kEpochMax = 1000;

constexpr char kIsMissing[] = "the queue does not exist; declare it again";
constexpr char kIsFull[] = "the queue is full; repeat the redrive later, or with a lower rate";
constexpr char kIsSilent[] = "the queue does not answer; repeat the redrive when it is available";
constexpr char kIsAtQuota[] = "the vhost has reached a quota; raise it, or consume messages first";
constexpr char kIsStream[] = "the queue is a stream now";
constexpr char kIsSelf[] = "the messages are in this queue already";
constexpr char kHasNoProducer[] = "the queue has reached its limit of producers";
constexpr char kIsUntrusted[] =
    "a client has published the header x-death; select this source queue to trust it";

struct Letter {
  queue::Era era;
  queue::OrderKey key;
  BatchPublisher::Copy copy;
};

// Restores the exchange and the routing key: consumers rely on them, and so does the next death.
// If a client has written x-death, they could be forged; the copy then uses the default exchange.
// The copy has no id for deduplication, because the queue may remember it.
BatchPublisher::Copy CopyForSource(const broker::Message& stored,
                                   const amqp::PropertiesView& properties,
                                   const queue::Death& death) {
  const std::string blind_keys = broker::JoinKeys(stored.BlindKeys());
  std::string_view exchange;
  std::string_view key = death.queue;
  if (stored.has_deaths()) {
    exchange = death.exchange;
    key = death.routing_keys.empty() ? stored.routing_key() : death.routing_keys.front();
  }
  BatchPublisher::Copy copy;
  copy.message.size = stored.size();
  copy.message.persistent = properties.delivery_mode() == amqp::kPersistent;
  copy.message.priority = properties.priority();
  copy.content = broker::PackMessage({.exchange = exchange,
                                      .routing_key = key,
                                      .properties = stored.properties(),
                                      .has_deaths = stored.has_deaths(),
                                      .blind_keys = blind_keys,
                                      .envelope = stored.envelope()},
                                     base::BytesChain(stored.body()));
  return copy;
}

// Returns the start of the names of the producers. A queue in memory has none: it uses its keys
// again after a restart, and new messages would count as duplicates.
std::optional<std::string> ProducerPrefixOf(const cluster::Queue& queue,
                                            const broker::Topology& topology) {
  if (!queue.is_durable()) return std::nullopt;
  const auto* const history = topology.FindGlobalParameter(broker::kHistoryParameter);
  return absl::StrCat(
      "redrive/", history == nullptr ? "" : history->value_json.substr(0, broker::kHistoryBytesMax),
      "/", queue.group.value(), "/");
}

class Redriver {
 public:
  Redriver(const Context& context, const api::RedriveRequest& request, broker::QueuePointer queue,
           api::RedriveProgress* progress, std::optional<std::string> target = {})
      : context_(context),
        request_(request),
        queue_(std::move(queue)),
        progress_(*progress),
        target_(std::move(target)),
        producer_prefix_(ProducerPrefixOf(*queue_, *context.broker.topology())),
        mover_(&context.broker, queue_) {}

  absl::Status Run(absl::FunctionRef<bool()> continues) {
    WARREN_RETURN_IF_ERROR(mover_.AwaitStart());
    progress_.set_until(request_.until());
    if (!request_.has_until()) WARREN_RETURN_IF_ERROR(FindNewestKey());
    fed_at_ = context_.clock.Now();
    do {
      WARREN_RETURN_IF_ERROR(Step());
    } while (!progress_.is_complete() && !context_.is_cancelled() && continues());
    return mover_.AwaitAcknowledgements();
  }

 private:
  struct Selected {
    std::string source;
    Letter letter;
  };

  absl::Status Step() {
    if (Wanted() == 0) {
      progress_.set_is_complete(true);
      return absl::OkStatus();
    }
    if (selected_.empty()) return TakeMore();
    WARREN_RETURN_IF_ERROR(mover_.status());
    ReturnSome();
    return absl::OkStatus();
  }

  uint64_t Wanted() const {
    return request_.has_limit() ? request_.limit() - progress_.returned() : UINT64_MAX;
  }

  // Returns the lowest key from `from` on, or 0.
  absl::StatusOr<uint64_t> FirstKey(uint64_t from, std::optional<queue::MessageState> state) const {
    queue::ListRequest request;
    request.from = queue::OrderKey(from);
    request.state = state;
    request.messages_max = 1;
    WARREN_ASSIGN_OR_RETURN(const auto views, ListQueueMessages(context_.broker, *queue_, request));
    return views.empty() ? 0 : views.front().key.value();
  }

  // A binary search, because queues list their messages only in ascending order.
  absl::Status FindNewestKey() {
    uint64_t step = 1;
    for (bool grows = true; step > 0; step = grows ? 2 * step : step / 2) {
      WARREN_ASSIGN_OR_RETURN(const uint64_t key, FirstKey(progress_.until() + step, std::nullopt));
      progress_.set_until(std::max(key, progress_.until()));
      grows = grows && key != 0;
    }
    return absl::OkStatus();
  }

  absl::Status TakeMore() {
    WARREN_ASSIGN_OR_RETURN(const uint64_t ready, FirstKey(0, queue::MessageState::kReady));
    if (ready == 0 || ready > progress_.until()) {
      WARREN_ASSIGN_OR_RETURN(const bool has_all, mover_.HasTakenAll());
      progress_.set_is_complete(has_all);
      if (has_all) return absl::OkStatus();
    }
    WARREN_ASSIGN_OR_RETURN(const auto messages, mover_.Take(kLettersPerStepMax));
    for (const replication::DeliveredMessage& message : messages) {
      // Later messages may be those that this redrive has returned, and that have died again.
      if (message.key.value() <= progress_.until()) WARREN_RETURN_IF_ERROR(Select(message));
    }
    if (!messages.empty()) {
      fed_at_ = context_.clock.Now();
    } else if (context_.clock.Now() - fed_at_ < kStarvedMax) {
      absl::SleepFor(kStarvedPause);
    } else {
      return absl::UnavailableError(absl::StrCat(
          "queue '", queue_->name, "' in vhost '", queue_->vhost,
          "' does not deliver its messages; cancel its single active consumer, if it has one"));
    }
    return absl::OkStatus();
  }

  // A message that is not selected stays with the mover, so that the next ones can be taken.
  absl::Status Select(const replication::DeliveredMessage& message) {
    WARREN_ASSIGN_OR_RETURN(const auto stored, broker::Message::Parse(message.content));
    const amqp::PropertiesView properties =
        amqp::PropertiesView::Parse(stored.properties()).value_or(amqp::PropertiesView());
    const std::optional<queue::Death> death = LatestDeath(properties);
    if (target_) {
      WARREN_ASSIGN_OR_RETURN(
          queue::NewMessage same,
          broker::DescribeMessage(properties, stored.size(), broker::ProducerOwner()));
      selected_.push_back(
          {.source = *target_,
           .letter = {.era = message.era,
                      .key = message.key,
                      .copy = {std::move(same), base::BytesChain(message.content)}}});
    } else if (!death || (request_.has_source_queue() && death->queue != request_.source_queue()) ||
               (request_.has_reason() &&
                queue::DeathReasonName(death->reason) != request_.reason())) {
      progress_.set_skipped(progress_.skipped() + 1);
    } else if (!stored.has_deaths() && !request_.has_source_queue()) {
      // Otherwise a publisher of the dead-letter queue could reach any queue through the operator.
      Obstruct(death->queue, kIsUntrusted, 1);
    } else {
      selected_.push_back({.source = death->queue,
                           .letter = {.era = message.era,
                                      .key = message.key,
                                      .copy = CopyForSource(stored, properties, *death)}});
    }
    return absl::OkStatus();
  }

  void ReturnSome() {
    uint64_t count = std::min<uint64_t>(selected_.size(), Wanted());
    if (request_.has_rate()) {
      count = std::min(count, std::max<uint64_t>(request_.rate() / kStepsPerSecond, 1));
    }
    if (!target_) count = CountWithinQuota(count);  // No quota stops a restore.
    std::map<std::pair<std::string, uint64_t>, std::vector<Letter>> by_producer;
    for (; count > 0; --count, selected_.pop_front()) {
      Selected& next = selected_.front();
      const uint64_t block = next.letter.key.value() / kKeysPerProducer;
      by_producer[{next.source, block}].push_back(std::move(next.letter));
    }
    const base::MonotonicTime begun = context_.clock.Now();
    const uint64_t before = progress_.returned();
    for (auto& [producer, letters] : by_producer) ReturnTo(producer.first, std::move(letters));
    if (request_.has_rate()) {
      const auto returned = static_cast<double>(progress_.returned() - before);
      absl::SleepFor(absl::Seconds(returned / static_cast<double>(request_.rate())) -
                     (context_.clock.Now() - begun));
    }
    fed_at_ = context_.clock.Now();
  }

  // Returns how many of the next `count` letters may be published now. They are removed from their
  // queue afterwards, so they need room only for a moment.
  uint64_t CountWithinQuota(uint64_t count) {
    const auto quota = context_.broker.quotas().Find(queue_->vhost);
    if (quota == nullptr || !quota->limits_publishers()) return count;
    broker::QuotaWait wait;
    uint64_t fitting = 0;
    for (broker::StoreDemand demand; fitting < count; ++fitting, turn_ = {}) {
      const size_t size = selected_[fitting].letter.copy.content.size();
      broker::QueuePointer target;
      if (context_.FindQueue(queue_->vhost, selected_[fitting].source, &target).ok())
        demand += broker::DemandIn(*target, size);
      wait = quota->HasRoomFor(demand, broker::Overdraft::kConsumer)
                 ? quota->Await(broker::MessageDemand(1, size), &turn_)
                 : broker::QuotaWait{.time = absl::InfiniteDuration()};
      if (wait) break;
    }
    if (fitting > 0 || !wait) return fitting;
    if (wait.is_endless()) {
      Block(selected_.front().source, kIsAtQuota, 1);
      selected_.pop_front();
      turn_ = {};
    } else {
      absl::SleepFor(kStarvedPause);
    }
    return 0;
  }

  // Requires: the letters belong to one block.
  void ReturnTo(const std::string& source, std::vector<Letter> letters) {
    broker::QueuePointer target;
    const char* obstacle = nullptr;
    if (const auto known = blocked_.find(source); known != blocked_.end()) {
      obstacle = known->second;
    } else if (!context_.FindQueue(queue_->vhost, source, &target).ok()) {
      obstacle = kIsMissing;
    } else if ((target->traits().keeps_delivered && !target_) || target->group == queue_->group) {
      obstacle = target->traits().keeps_delivered ? kIsStream : kIsSelf;
    }
    if (obstacle != nullptr) return Obstruct(source, obstacle, letters.size());
    const absl::StatusOr<size_t> room = CountFitting(*target, letters);
    const size_t excess = letters.size() - room.value_or(0);
    letters.resize(room.value_or(0));
    for (uint64_t epoch = 0; !letters.empty(); ++epoch) letters = Send(target, letters, epoch);
    if (excess > 0) Block(source, room.ok() ? kIsFull : kIsSilent, excess);
  }

  // A full queue would drop its oldest messages, or dead-letter a second copy of the letter.
  absl::StatusOr<size_t> CountFitting(const cluster::Queue& target,
                                      const std::vector<Letter>& letters) const {
    // Moved messages are newer than those of the target, and may replace them as published ones do.
    if (target_ &&
        (target.traits().keeps_delivered || target.config.overflow == queue::Overflow::kDropHead))
      return letters.size();
    WARREN_ASSIGN_OR_RETURN(const auto stats, GetQueueStats(context_.broker, target));
    uint64_t messages = stats.counts.ready + stats.counts.dead_letters;
    uint64_t bytes = stats.counts.ready_bytes + stats.counts.dead_letters_bytes;
    for (size_t i = 0; i < letters.size(); ++i) {
      bytes += letters[i].copy.message.size;
      if (++messages > target.config.max_length.value_or(UINT64_MAX) ||
          bytes > target.config.max_length_bytes.value_or(UINT64_MAX)) {
        return i;
      }
    }
    return letters.size();
  }

  // Returns the letters that need a later epoch.
  std::vector<Letter> Send(const broker::QueuePointer& target, const std::vector<Letter>& letters,
                           uint64_t epoch) {
    std::vector<BatchPublisher::Copy> copies;
    for (const Letter& letter : letters) {
      copies.push_back(letter.copy);
      copies.back().message.producer = StampOf(letter, epoch);
    }
    const std::vector<BatchPublisher::Outcome> outcomes =
        BatchPublisher(&context_.broker).Publish(target, std::move(copies));
    std::vector<queue::OrderKey> stored;
    std::vector<Letter> again;
    for (size_t i = 0; i < letters.size(); ++i) {
      const queue::Refusal reason = outcomes[i].reason;
      const bool is_stale =
          reason == queue::Refusal::kProducerFenced || reason == queue::Refusal::kProducerExpired;
      if (outcomes[i].kind == PublishKind::kConfirmed) {
        stored.push_back(letters[i].key);
      } else if (is_stale && epoch < kEpochMax) {
        again.push_back(letters[i]);
      } else {
        Block(target->name, ObstacleOf(reason), 1);
      }
    }
    mover_.Acknowledge(stored);
    progress_.set_returned(progress_.returned() + stored.size());
    return again;
  }

  // The producer belongs to no user, so any operator can continue the redrive of another one.
  std::optional<queue::ProducerStamp> StampOf(const Letter& letter, uint64_t epoch) const {
    if (!producer_prefix_) return std::nullopt;
    std::string name = absl::StrCat(*producer_prefix_, letter.key.value() / kKeysPerProducer);
    if (!letter.era.IsNone()) absl::StrAppend(&name, "-", absl::Hex(letter.era.value()));
    return queue::ProducerStamp{.producer = broker::ProducerId(broker::ProducerOwner(), name),
                                .epoch = epoch,
                                .sequence = letter.key.value() % kKeysPerProducer + 1};
  }

  static const char* ObstacleOf(queue::Refusal reason) {
    if (reason == queue::Refusal::kNone) return kIsSilent;
    if (reason == queue::Refusal::kLength) return kIsFull;
    return reason == queue::Refusal::kRemoved ? kIsMissing : kHasNoProducer;
  }

  // Later letters for this queue stay, too: they would overtake these, or wait as long.
  void Block(const std::string& source, const char* obstacle, uint64_t count) {
    blocked_.emplace(source, obstacle);
    Obstruct(source, obstacle, count);
  }

  void Obstruct(std::string source, const char* obstacle, uint64_t count) {
    progress_.set_skipped(progress_.skipped() + count);
    auto& rows = *progress_.mutable_obstacles();
    const auto find = [&] {
      return std::find_if(rows.begin(), rows.end(), [&](const auto& row) {
        return row.queue() == source && row.reason() == obstacle;
      });
    };
    if (rows.size() >= kObstaclesMax && find() == rows.end()) source.clear();
    const auto known = find();
    api::RedriveProgress::Obstacle& row = known == rows.end() ? *rows.Add() : *known;
    row.set_queue(source);
    row.set_reason(obstacle);
    row.set_count(row.count() + count);
  }

  const Context& context_;
  const api::RedriveRequest& request_;
  const broker::QueuePointer queue_;
  api::RedriveProgress& progress_;
  const std::optional<std::string> target_;  // For all messages, instead of their source queues.
  const std::optional<std::string> producer_prefix_;
  MessageMover mover_;
  std::deque<Selected> selected_;               // Taken, and not published yet.
  std::map<std::string, const char*> blocked_;  // The obstacles of source queues.
  broker::RateTurn turn_;                       // Of the first selected letter.
  base::MonotonicTime fed_at_;                  // When the redrive last had messages to work on.
};

}  // namespace

absl::Status Redrive(const Context& context, const api::RedriveRequest& request,
                     absl::FunctionRef<bool()> continues, api::RedriveProgress* progress) {
  if (request.has_reason() && !queue::DeathReasonOf(request.reason())) {
    return absl::InvalidArgumentError(
        "the reason must be rejected, expired, maxlen or delivery_limit");
  }
  if (request.has_rate() && request.rate() == 0) {
    return absl::InvalidArgumentError("the rate must be at least 1 message per second");
  }
  WARREN_ASSIGN_OR_RETURN(broker::QueuePointer queue,
                          FindSharedQueue(context, request.vhost(), request.queue()));
  if (queue->traits().keeps_delivered) {
    return absl::FailedPreconditionError(absl::StrCat(
        "'", queue->name, "' is a stream, from which no message can be removed; use a shovel"));
  }
  if (queue->copy_of) return absl::FailedPreconditionError(cluster::IsOnlyACopy(*queue).text);
  if (!broker::SupportsLinks(*context.broker.topology())) {
    return absl::FailedPreconditionError("upgrade all nodes of the cluster before a redrive");
  }
  const absl::Status status = Redriver(context, request, std::move(queue), progress).Run(continues);
  if (!status.ok()) progress->set_is_complete(false);
  return status;
}

absl::StatusOr<api::RedriveProgress> MoveMessages(const Context& context, broker::QueuePointer from,
                                                  const std::string& to) {
  const api::RedriveRequest all;
  api::RedriveProgress progress;
  Redriver mover(context, all, std::move(from), &progress, to);
  WARREN_RETURN_IF_ERROR(mover.Run([] { return true; }));
  if (!progress.is_complete()) return absl::CancelledError("the client has gone");
  for (const api::RedriveProgress::Obstacle& obstacle : progress.obstacles()) {
    if (obstacle.reason() == kIsSilent)
      return absl::UnavailableError(absl::StrCat("queue '", to, "' does not answer"));
  }
  return progress;
}

broker::AuditEntry AuditEntryOf(const api::RedriveRequest& request,
                                const api::RedriveProgress& progress) {
  broker::AuditEntry entry{
      .event = "messages.redriven", .vhost = request.vhost(), .name = request.queue()};
  if (request.has_source_queue()) entry.details.emplace_back("queue", request.source_queue());
  if (request.has_reason()) entry.details.emplace_back("reason", request.reason());
  entry.details.emplace_back("returned", absl::StrCat(progress.returned()));
  return entry;
}

}  // namespace warren::operations
