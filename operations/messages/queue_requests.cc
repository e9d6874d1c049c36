#include "operations/messages/queue_requests.h"

#include <memory>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/threads/awaited.h"

namespace warren::operations {
namespace {

// Returns the replies in the order of the questions, or none if the shard does not answer.
std::vector<replication::Reply> AskLeader(broker::Broker& broker, const cluster::Queue& queue,
                                          std::vector<replication::Question> questions,
                                          absl::Duration timeout = kLeaderTimeout) {
  struct Gathered {
    std::vector<replication::Reply> replies;
    size_t answered = 0;
  };
  if (questions.empty()) return {};
  const auto gathered = std::make_shared<Gathered>();
  gathered->replies.resize(questions.size());
  base::Awaited<> all;
  broker.node().Do(broker.node().ShardOfGroup(queue.group), [&](replication::Shard& shard) {
    timeout *= shard.timeout_factor();
    for (size_t i = 0; i < questions.size(); ++i) {
      shard.Ask(queue.group, queue.members, std::move(questions[i]), timeout,
                [gathered, i, done = all.Callback()](replication::Reply reply) {
                  gathered->replies[i] = std::move(reply);
                  if (++gathered->answered == gathered->replies.size()) done();
                });
    }
  });
  if (!all.WaitFor(2 * timeout)) return {};
  return std::move(gathered->replies);
}

template <typename Answer>
absl::StatusOr<Answer> AskLeaderFor(broker::Broker& broker, const cluster::Queue& queue,
                                    replication::Question question) {
  std::vector<replication::Reply> replies = AskLeader(broker, queue, {std::move(question)});
  Answer* const answer = replies.empty() ? nullptr : std::get_if<Answer>(&replies[0].answer);
  if (answer == nullptr) return QueueDoesNotAnswer(queue);
  return std::move(*answer);
}

}  // namespace

absl::Status QueueDoesNotAnswer(const cluster::Queue& queue) {
  return absl::UnavailableError(absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost,
                                             "' does not answer; list_queues shows its state"));
}

absl::StatusOr<replication::QueueStats> GetQueueStats(broker::Broker& broker,
                                                      const cluster::Queue& queue) {
  return AskLeaderFor<replication::QueueStats>(broker, queue, replication::GetStats());
}

absl::StatusOr<std::vector<queue::MessageView>> ListQueueMessages(
    broker::Broker& broker, const cluster::Queue& queue, const queue::ListRequest& request) {
  return AskLeaderFor<std::vector<queue::MessageView>>(broker, queue,
                                                       replication::ListMessages{request});
}

absl::StatusOr<PeekedMessages> PeekPlaces(broker::Broker& broker, const cluster::Queue& queue,
                                          const std::vector<uint64_t>& places,
                                          absl::Duration timeout) {
  std::vector<replication::Question> questions;
  questions.reserve(places.size());
  for (const uint64_t place : places) questions.emplace_back(replication::PeekMessage{place});
  PeekedMessages messages;
  for (replication::Reply& reply : AskLeader(broker, queue, std::move(questions), timeout)) {
    if (auto* const peeked = std::get_if<replication::PeekedMessage>(&reply.answer)) {
      messages.emplace_back(std::move(*peeked));
    } else if (reply.code == absl::StatusCode::kNotFound) {
      messages.emplace_back();
    } else if (reply.code != absl::StatusCode::kDeadlineExceeded) {
      return absl::Status(reply.code, reply.text);
    }
  }
  if (messages.size() < places.size()) return QueueDoesNotAnswer(queue);
  return messages;
}

}  // namespace warren::operations
