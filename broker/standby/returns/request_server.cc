#include "broker/standby/returns/request_server.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/ports/availability.h"
#include "cluster/catalog/codec/codec.h"
#include "replication/protocol/versions.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kReturnedPageTimeout = absl::Minutes(1);  // A repetition continues.
constexpr ptrdiff_t kReturnedPagesMax = 16;

// Makes dead letters of the messages for a waiting queue, if all nodes can read them. Their reason
// is unknown. With any other, a retry loop would look like a cycle.
void MarkDeadLetters(const cluster::Queue& target, uint32_t protocol,
                     standby::AppendReturned* request) {
  if (protocol < replication::kProtocolTenants || !target.name.starts_with("amq.dead-letters-"))
    return;
  for (standby::ReturnedMessage& each : request->messages) {
    if (each.message.delay == 0) each.message.death = queue::DeathReason::kRejected;
  }
}

standby::History HistoryIn(std::string_view bytes) {
  return standby::History::Decode(bytes).value_or(standby::History());
}

const char* WhyNoTarget(const cluster::Queue& queue, bool stores_chunks) {
  if (queue.copy_of) return "it is not ready, because of a restore or a promotion";
  if (!queue.is_on_disk() && !queue.is_mirrored()) return "it is not durable now; delete it";
  return queue.traits().stores_chunks == stores_chunks ? nullptr
                                                       : "it has another type now; delete it";
}

bool DropsOldest(const cluster::Queue& queue) {
  const queue::QueueConfig& config = queue.config;
  return !queue.traits().keeps_delivered && config.overflow == queue::Overflow::kDropHead &&
         (config.max_length || config.max_length_bytes);
}

// Removes the first messages of the request, as far as the limits have room, and returns them.
standby::AppendReturned TakeFitting(const queue::QueueConfig& config, const queue::Counts& counts,
                                    standby::AppendReturned* request) {
  std::vector<standby::ReturnedMessage> rest = std::exchange(request->messages, {});
  standby::AppendReturned fitting = *request;
  uint64_t messages = counts.ready + counts.dead_letters;
  uint64_t bytes = counts.ready_bytes + counts.dead_letters_bytes;
  for (standby::ReturnedMessage& each : rest) {
    bytes += each.message.size;
    const bool fits = ++messages <= config.max_length.value_or(UINT64_MAX) &&
                      bytes <= config.max_length_bytes.value_or(UINT64_MAX);
    (fits ? fitting : *request).messages.push_back(std::move(each));
  }
  return fitting;
}

}  // namespace

struct RequestServer::Comparison {
  standby::CompareLogs request;
  SiteResultFn done;
  standby::SiteResult result{};
  absl::Status status{};
  size_t awaited = 1;

  void Count() {
    if (--awaited == 0) status.ok() ? done(std::move(result)) : done(status);
  }
};

standby::TakenLogs TakenLogsOf(const cluster::Site& site) {
  standby::TakenLogs logs{site.taken_from, site.taken_epoch, HistoryIn(site.source_catalog)};
  for (const cluster::TakenQueue& queue : site.taken) {
    logs.queues.push_back({.source = {queue.group, HistoryIn(queue.history)},
                           .own = {queue.own, HistoryIn(queue.own_history)}});
  }
  return logs;
}

void RequestServer::Execute(standby::SiteRequest request, SiteResultFn done) {
  if (!context_.HasHistories())
    return done(absl::UnimplementedError("first upgrade all nodes of both sites"));
  if (context_.catalog->is_alone())
    return done(absl::UnavailableError("the node cannot reach a majority of its cluster"));
  if (auto* const compare = std::get_if<standby::CompareLogs>(&request))
    return Compare(std::move(*compare), std::move(done));
  if (auto* const append = std::get_if<standby::AppendReturned>(&request))
    return Append(std::move(*append), std::move(done));
  done(standby::SiteResult{.taken = TakenLogsOf(context_.site())});
}

void RequestServer::Tick() {
  publishing_.remove_if([](const Publishing& each) { return each.publisher->is_finished(); });
  for (const Publishing& each : publishing_) {
    if (context_.shard->Now() < each.until) continue;
    each.publisher->Finish(absl::UnavailableError(
        "it has not confirmed the messages in time, maybe because of `standby-confirm: both`; "
        "repeat the command when the standby follows"));
  }
}

void RequestServer::End() {
  lifetime_.End();
  publishing_.clear();
}

void RequestServer::Ask(const cluster::Queue& queue, replication::Question question, ReplyFn done) {
  const absl::Duration limit = leader_wait_.limit();
  auto on_reply = [this, limit, done = std::move(done)](const replication::Reply& reply) mutable {
    if (reply.code == absl::StatusCode::kDeadlineExceeded) leader_wait_.OnTimeout(limit);
    done(reply);
  };
  context_.shard->Ask(queue.group, queue.members, std::move(question),
                      limit * context_.shard->timeout_factor(),
                      lifetime_.Guard(std::move(on_reply)));
}

// ---- Comparing

void RequestServer::Compare(standby::CompareLogs request, SiteResultFn done) {
  const auto work = std::make_shared<Comparison>(Comparison{std::move(request), std::move(done)});
  work->result.verdicts.resize(work->request.logs.size());
  for (size_t log = 0; log < work->request.logs.size(); ++log) {
    const auto& [group, known] = work->request.logs[log];
    standby::LogVerdict& verdict = work->result.verdicts[log];
    const cluster::Shared<cluster::Queue>* const queue = context_.state().FindQueue(group);
    if (group == kCatalogGroup) {
      verdict.shared = LastShared(context_.CatalogHistory(), known);
    } else if (context_.state().IsLost(group)) {
      verdict.shared = raft::Index();
    } else if (queue == nullptr) {
      verdict.is_gone = true;
    } else if (!(*queue)->copy_of && HasReachableMajority(**queue, *context_.shard)) {
      AskLeader(work, log, **queue);
    }
  }
  work->Count();
}

// A queue that is only slow must not count as unknown.
void RequestServer::AskLeader(const std::shared_ptr<Comparison>& work, size_t log,
                              const cluster::Queue& queue) {
  auto on_reply = [work, log, name = NameOfQueue(queue)](const replication::Reply& reply) {
    if (const auto* const answer = std::get_if<replication::MachineAnswer>(&reply.answer)) {
      work->result.verdicts[log].shared =
          LastShared(HistoryIn(answer->bytes.view()), work->request.logs[log].history);
    } else {
      work->status.Update(absl::UnavailableError(absl::StrCat(name, ": ", reply.text)));
    }
    work->Count();
  };
  ++work->awaited;
  Ask(queue, replication::GetHistory(), std::move(on_reply));
}

// ---- Appending

void RequestServer::Append(standby::AppendReturned request, SiteResultFn done) {
  const absl::StatusOr<cluster::Command> command =
      cluster::DecodeCommand(request.declaration.view());
  const auto* const wanted = command.ok() ? std::get_if<cluster::DeclareQueue>(&*command) : nullptr;
  if (wanted == nullptr || wanted->copy_of || wanted->exclusive || !wanted->group.IsNone())
    return done(absl::InvalidArgumentError("the declaration of the queue is invalid"));
  if (const auto* const queue = context_.state().FindQueue(wanted->vhost, wanted->name))
    return Publish(*queue, std::move(request), std::move(done));
  if (context_.state().FindVhost(wanted->vhost) == nullptr)
    return done(absl::FailedPreconditionError("the active site lacks its vhost; add it there"));
  auto on_declared = [this, request = std::move(request), done = std::move(done)](
                         const DirectoryResult<DeclaredQueue>& result) mutable {
    if (const auto* const error = std::get_if<amqp::ReplyError>(&result))
      return done(absl::UnavailableError("the active site cannot declare it: " + error->text));
    Publish(std::get<DeclaredQueue>(result).queue, std::move(request), std::move(done));
  };
  context_.queues->Declare(*wanted, lifetime_.Guard(std::move(on_declared)));
}

void RequestServer::Publish(const cluster::Shared<cluster::Queue>& queue,
                            standby::AppendReturned request, SiteResultFn done) {
  if (const char* const why = WhyNoTarget(*queue, request.stores_chunks))
    return done(absl::FailedPreconditionError(absl::StrCat("at the active site, ", why)));
  MarkDeadLetters(*queue, context_.state().settings().protocol, &request);
  const auto start = [this, queue](standby::AppendReturned part, SiteResultFn then) {
    const auto is_busy = [](const Publishing& each) { return !each.publisher->is_finished(); };
    if (std::ranges::count_if(publishing_, is_busy) >= kReturnedPagesMax)
      return then(absl::UnavailableError("too many copies are being returned; repeat the command"));
    auto on_done = [then = std::move(then)](const absl::Status& status) mutable {
      status.ok() ? then(standby::SiteResult()) : then(status);
    };
    publishing_.push_back(
        {std::make_unique<ReturnedPublisher>(context_.handles->Open(queue), std::move(part),
                                             std::move(on_done)),
         context_.shard->Now() + kReturnedPageTimeout * context_.shard->timeout_factor()});
    publishing_.back().publisher->Start();
  };
  if (!DropsOldest(*queue)) return start(std::move(request), std::move(done));
  // Such a queue would confirm all messages, and drop others for them.
  auto on_stats = [this, queue, start, request = std::move(request),
                   done = std::move(done)](const replication::Reply& reply) mutable {
    const auto* const stats = std::get_if<replication::QueueStats>(&reply.answer);
    if (stats == nullptr)
      return done(absl::UnavailableError("it does not answer; repeat the command later"));
    standby::AppendReturned part = TakeFitting(queue->config, stats->counts, &request);
    if (request.messages.empty()) return start(std::move(part), std::move(done));
    if (part.messages.empty())
      return done(absl::FailedPreconditionError("it is full; make room, and repeat the command"));
    start(std::move(part), [this, queue, rest = std::move(request), done = std::move(done)](
                               absl::StatusOr<standby::SiteResult> result) mutable {
      result.ok() ? Publish(queue, std::move(rest), std::move(done)) : done(std::move(result));
    });
  };
  Ask(*queue, replication::GetStats(), std::move(on_stats));
}

}  // namespace warren::broker
