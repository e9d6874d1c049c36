// QueueLeader: requests to the queue.
#include <algorithm>
#include <utility>

#include "replication/protocol/peek_place.h"
#include "replication/session/queue_entry.h"
#include "replication/session/queue_leader.h"

namespace warren::replication {
namespace {

constexpr uint64_t kRemovalDelayMaxUs = 5'000'000;

std::optional<queue::MessageView> MessageAtPlace(const queue::Machine& machine, uint64_t place) {
  const std::optional<queue::OrderKey> key = LeasedKeyAt(place);
  if (!key) return machine.Peek(place);
  const std::vector<queue::MessageView> views = machine.ListMessages(
      {.from = *key, .state = queue::MessageState::kLeased, .priority = {}, .messages_max = 1});
  if (views.empty() || views.front().key != *key) return std::nullopt;
  return views.front();
}

}  // namespace

void QueueLeader::Answer(const Asker& asker, Reply reply) {
  reply.id = asker.id;
  group_->Send(asker.node, asker.shard, std::move(reply));
}

// Messages that were rejected just before a deletion must reach the dead-letter exchange.
bool QueueLeader::DelaysRemoval() {
  if (!removal_) removal_ = {proposed_ + batch_.size(), group_->Clock() + kRemovalDelayMaxUs};
  const bool may_reject = machine_->config().dead_letter != queue::DeadLetterStrategy::kNone &&
                          machine_->GetCounts().leased > 0 && applied_ < removal_->after;
  if ((may_reject || !dead_letters_.empty()) && group_->Clock() < removal_->until) return true;
  removal_.reset();
  return false;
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
    if (!DelaysRemoval()) return propose(*remove);
    reply.code = absl::StatusCode::kResourceExhausted;  // The sender repeats the request.
    reply.text = "is publishing its last dead letters";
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
      peeks_.PushBack({.asker = asker, .message = *message});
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
      reply.answer =
          PeekedMessage{.message = peek.message, .content = found.entry->Content(position.slot)};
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
  if (answers.confirmed.empty() && answers.refused.empty()) return;
  Housekeep(std::move(answers));
}

}  // namespace warren::replication
