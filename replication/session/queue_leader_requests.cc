// QueueLeader: requests to the queue.
#include <algorithm>
#include <utility>

#include "replication/protocol/peek_place.h"
#include "replication/protocol/versions.h"
#include "replication/session/queue_entry.h"
#include "replication/session/queue_leader.h"

namespace warren::replication {
namespace {

// A removal proceeds if no dead letter has left for so long, unless at-most-once letters only wait
// for their turn. The sink needs less time to pass over targets that do not answer.
constexpr uint64_t kRemovalStallMaxUs = 20'000'000;
// Senders repeat a delayed removal within a second, so a request after this time is a new one.
constexpr uint64_t kRemovalPauseMaxUs = 3'000'000;

std::optional<queue::MessageView> MessageAtPlace(const queue::Machine& machine, uint64_t place) {
  const std::optional<queue::OrderKey> key = LeasedKeyAt(place);
  if (!key) return machine.Peek(place);
  const std::vector<queue::MessageView> views = machine.ListMessages(
      {.from = *key, .state = queue::MessageState::kLeased, .priority = {}, .messages_max = 1});
  if (views.empty() || views.front().key != *key) return std::nullopt;
  return views.front();
}

// Counts the at-most-once letters that the sink has put back for a later attempt. A queue that can
// hold nothing else is deleted in order to drop them.
uint64_t CountReturnedLetters(const queue::Machine& machine) {
  const queue::QueueConfig& config = machine.config();
  const bool holds_only_letters = config.message_ttl == 0 && config.expires &&
                                  config.overflow == queue::Overflow::kRejectPublish;
  const bool counts =
      config.dead_letter == queue::DeadLetterStrategy::kAtMostOnce && !holds_only_letters;
  return counts ? machine.GetCounts().dead_letters : 0;
}

}  // namespace

void QueueLeader::Answer(const Asker& asker, Reply reply) {
  reply.id = asker.id;
  group_->Send(asker.node, asker.shard, std::move(reply));
}

// Messages that have died before a deletion must reach the dead-letter exchange. Those that die
// later are not awaited, because publishers could then prevent the deletion.
bool QueueLeader::DelaysRemoval() {
  const raft::LogTime now = group_->Clock();
  if (!removal_)
    removal_ = Removal{.after = proposed_ + batch_.size(), .asked_at = now, .moved_at = now};
  Removal& removal = *removal_;
  if (now > std::exchange(removal.asked_at, now) + kRemovalPauseMaxUs) {
    removal.after = proposed_ + batch_.size();
    if (!std::exchange(removal.awaited, std::nullopt)) removal.moved_at = now;
    removal.is_granted = false;
  }
  // Further attempts of returned letters are no progress.
  const bool was_pending = removal.passed < removal.awaited.value_or(UINT64_MAX);
  if (std::exchange(removal.passed, dead_letters_.passed()) != dead_letters_.passed() &&
      was_pending)
    removal.moved_at = now;
  const bool may_reject = machine_->config().dead_letter != queue::DeadLetterStrategy::kNone &&
                          machine_->GetCounts().leased > 0 && applied_ < removal.after;
  const uint64_t returned = CountReturnedLetters(*machine_);
  const uint64_t letters = dead_letters_.size() + returned;
  if (!removal.awaited && !may_reject) removal.awaited = removal.passed + letters;
  const bool is_pending =
      !removal.awaited || returned > 0 || (removal.passed < *removal.awaited && letters > 0);
  const bool awaits_turn = was_pending && dead_letters_.unkept() > 0 && !reader_.HasFailed();
  const uint64_t back_off = returned > 0 ? machine_->config().dead_letter_retry_max : 0;
  if (is_pending && (awaits_turn || now < removal.moved_at + back_off + kRemovalStallMaxUs))
    return true;
  removal_.reset();
  return false;
}

bool QueueLeader::IsEnding() const {
  return removal_ && removal_->is_granted &&
         group_->Clock() <= removal_->asked_at + kRemovalPauseMaxUs;
}

std::optional<Reply> QueueLeader::WhyNotRemoveNow(const queue::Remove& remove) {
  // Older versions lack `if_expired`, so a delay would let clients use a queue that is then
  // deleted.
  const bool is_upgraded = group_->protocol() >= kProtocolTenants;
  if (!is_upgraded && remove.if_unused && machine_->config().expires) return std::nullopt;
  const bool has_returned_letters = CountReturnedLetters(*machine_) > 0;
  const bool needs_empty = remove.if_empty || remove.if_no_messages || remove.if_expired;
  Reply reply;
  if (has_returned_letters && needs_empty) {  // They may wait for any time.
    reply.code = absl::StatusCode::kFailedPrecondition;
    reply.text = "not empty";
    return reply;
  }
  // One entry lets only a limited number of messages expire.
  const std::optional<queue::Time> due = machine_->NextDeadline();
  const bool is_behind = remove.if_expired && due && *due <= machine_->now();
  if (!is_behind && !DelaysRemoval()) return std::nullopt;
  reply.code = absl::StatusCode::kResourceExhausted;  // The request is repeated at once.
  reply.text = "is publishing its last dead letters";
  // Only the machine can tell that no message arrives between the check and the removal.
  const queue::Counts counts = machine_->GetCounts();
  const bool needs_machine = needs_empty || (remove.if_unused && counts.consumers > 0);
  if (needs_machine || !removal_->awaited || !is_upgraded) return reply;
  removal_->is_granted = true;
  // The group of a deleted queue does not outlast a restart, so its letters must leave now.
  if (has_returned_letters) Housekeep(queue::ConfirmDeadLetters());
  reply.code = absl::StatusCode::kCancelled;
  reply.answer = Counted{counts.ready};
  return reply;
}

void QueueLeader::OnRequest(NodeId from, Request&& request) {
  const Asker asker{.node = from, .shard = request.shard, .id = request.id};
  const auto propose = [&](const queue::Command& command) {
    batch_.push_back(
        {.payload = WithTicket(request.ticket, PackCommand(command)), .origin = asker});
  };
  Reply reply;
  if (auto* configure = std::get_if<queue::Configure>(&request.what)) {
    if (const absl::Status status = configure->config.Validate(); !status.ok()) {
      reply.code = status.code();
      reply.text = std::string(status.message());
      Answer(asker, std::move(reply));
      return;
    }
    if (configure->config.expires) {
      UpgradeFirst();
      Housekeep(queue::Touch());  // The period begins now.
    }
    propose(*configure);
  } else if (auto* remove = std::get_if<queue::Remove>(&request.what)) {
    std::optional<Reply> why_not = WhyNotRemoveNow(*remove);
    why_not ? Answer(asker, *std::move(why_not)) : propose(*remove);
  } else if (is_removed_ || IsEnding()) {
    reply.code = absl::StatusCode::kNotFound;
    reply.text = "the queue has been deleted";
    Answer(asker, std::move(reply));
  } else if (auto* purge = std::get_if<queue::Purge>(&request.what)) {
    propose(*purge);
  } else if (auto* touch = std::get_if<queue::Touch>(&request.what)) {
    propose(*touch);
  } else if (auto* cancel = std::get_if<queue::CancelDelayed>(&request.what)) {
    propose(*cancel);
  } else if (std::holds_alternative<GetStats>(request.what)) {
    reply.answer =
        QueueStats{.counts = machine_->GetCounts(), .consumers = machine_->ListConsumers()};
    Answer(asker, std::move(reply));
  } else if (const auto* peek = std::get_if<PeekMessage>(&request.what)) {
    if (std::optional<queue::MessageView> message = MessageAtPlace(*machine_, peek->place)) {
      peeks_.PushBack({.asker = asker,
                       .message = *message,
                       .annotations = machine_->AnnotationsOf(message->key)});
      PumpPeeks();
      return;
    }
    reply.code = absl::StatusCode::kNotFound;
    reply.text = "there is no message at this position";
    Answer(asker, std::move(reply));
  } else if (const auto* list = std::get_if<ListMessages>(&request.what)) {
    queue::ListRequest bounded = list->request;
    bounded.messages_max = std::min(bounded.messages_max, kListedMax);
    reply.answer = machine_->ListMessages(bounded);
    Answer(asker, std::move(reply));
  } else if (const auto* delayed = std::get_if<ListDelayed>(&request.what)) {
    const size_t most = std::min<size_t>(delayed->messages_max, kListedMax);
    reply.answer = machine_->ListDelayed(delayed->from, most);
    Answer(asker, std::move(reply));
  } else {  // A MachineCall.
    reply.code = absl::StatusCode::kInvalidArgument;
    reply.text = "the group is a queue and does not support this request";
    Answer(asker, std::move(reply));
  }
}

Reply QueueLeader::ResultOf(const queue::Command& command, const queue::Effects& effects) {
  Reply reply;
  if (std::holds_alternative<queue::Remove>(command)) {
    switch (effects.remove) {
      case queue::RemoveResult::kRemoved:
        reply.answer = Counted{effects.departures.purged};
        break;
      case queue::RemoveResult::kInUse:
        reply.code = absl::StatusCode::kFailedPrecondition;
        reply.text = "in use";
        break;
      case queue::RemoveResult::kNotEmpty:
        reply.code = absl::StatusCode::kFailedPrecondition;
        reply.text = "not empty";
        break;
      case queue::RemoveResult::kNotAsked:
        reply.code = absl::StatusCode::kNotFound;
        reply.text = "the queue has been deleted";
        break;
    }
  } else if (std::holds_alternative<queue::Purge>(command)) {
    reply.answer = Counted{effects.departures.purged};
  } else if (std::holds_alternative<queue::CancelDelayed>(command)) {
    reply.answer = Counted{effects.cancelled_delayed};
  }
  return reply;
}

void QueueLeader::PumpPeeks() {
  while (!peeks_.empty()) {
    const Peek& peek = peeks_.front();
    const queue::Position position = peek.message.position;
    const ContentReader::Found found = reader_.Find(raft::Index(position.entry.value()));
    Reply reply;
    if (found.entry != nullptr && position.slot < found.entry->slots()) {
      reply.answer = PeekedMessage{
          .message = peek.message,
          .content = reader_.ContentOf(*found.entry, position.slot, peek.annotations)};
    } else if (found.entry == nullptr && !found.gone) {
      return;
    } else {
      reply.code = absl::StatusCode::kNotFound;
      reply.text = "the message was removed meanwhile";
    }
    Answer(peek.asker, std::move(reply));
    peeks_.PopFront();
  }
}

void QueueLeader::ConfirmDeadLetters(queue::ConfirmDeadLetters answers) {
  CollectFates(std::exchange(answers.fates, {}));
  if (answers.confirmed.empty() && answers.refused.empty()) return;
  Housekeep(std::move(answers));
}

}  // namespace warren::replication
