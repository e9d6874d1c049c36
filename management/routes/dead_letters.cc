// Routes that summarise a dead-letter queue, and return its messages.
#include "operations/messages/dead_letters.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "management/http/body.h"
#include "management/json/queue_rows.h"
#include "management/route.h"
#include "operations/messages/redrive.h"

namespace warren::management {
namespace {

using net::HttpResponse;

// A request ends after the first time if it has returned a message. The next request must read the
// messages that stay in the queue again, so it may need longer to get past them.
constexpr absl::Duration kRedriveTime = absl::Seconds(2);
constexpr absl::Duration kRedriveTimeMax = absl::Seconds(15);

HttpResponse GetDeadLetters(const Context& context, const Request& request) {
  const broker::QueuePointer queue = FindQueue(context, request);
  if (queue == nullptr) return NotFound();
  if (!MayRead(context, request, *queue)) return NotAuthorised("Access refused.");
  api::ListDeadLettersRequest asked;
  asked.set_vhost(queue->vhost);
  asked.set_queue(queue->name);
  const absl::StatusOr<api::DeadLetters> letters = operations::ListDeadLetters(context, asked);
  if (!letters.ok()) return Refused(letters.status());
  json::array groups;
  for (const api::DeadLetterGroup& group : letters->groups()) {
    json::object row{
        {"queue", Text(group.queue())}, {"reason", Text(group.reason())}, {"count", group.count()}};
    if (group.has_first_time()) row["first_time"] = group.first_time();
    if (group.has_last_time()) row["last_time"] = group.last_time();
    groups.push_back(std::move(row));
  }
  return Json(200, json::value(json::object{{"groups", std::move(groups)},
                                            {"without_death", letters->without_death()},
                                            {"scanned", letters->scanned()},
                                            {"is_complete", letters->is_complete()}}));
}

api::RedriveRequest ReadRedrive(Body* body) {
  const auto number = [body](const char* name) {
    const int64_t value = body->RequireNumber(name);
    if (value < 0) body->Fail(Text(absl::StrCat(name, " must not be negative")));
    return static_cast<uint64_t>(value);
  };
  api::RedriveRequest asked;
  if (body->Has("queue")) asked.set_source_queue(body->RequireText("queue"));
  if (body->Has("reason")) asked.set_reason(body->RequireText("reason"));
  if (body->Has("limit")) asked.set_limit(number("limit"));
  if (body->Has("rate")) asked.set_rate(number("rate"));
  if (body->Has("until")) asked.set_until(number("until"));
  return asked;
}

HttpResponse AnswerRedrive(const api::RedriveProgress& progress) {
  json::array obstacles;
  for (const api::RedriveProgress::Obstacle& each : progress.obstacles()) {
    obstacles.push_back(json::object{
        {"queue", Text(each.queue())}, {"reason", Text(each.reason())}, {"count", each.count()}});
  }
  return Json(200, json::value(json::object{{"returned", progress.returned()},
                                            {"skipped", progress.skipped()},
                                            {"obstacles", std::move(obstacles)},
                                            {"until", progress.until()},
                                            {"is_complete", progress.is_complete()}}));
}

// Needs the permissions of a client that would move the messages through the default exchange.
HttpResponse PostRedrive(const Context& context, const Request& request) {
  Body body(request.http.body);
  api::RedriveRequest asked = ReadRedrive(&body);
  if (auto refusal = body.Refusal()) return *std::move(refusal);
  const broker::QueuePointer queue = FindQueue(context, request);
  if (queue == nullptr) return NotFound("queue_not_found");
  if (!MayRead(context, request, *queue) ||
      !IsAllowed(context, request,
                 {.kind = broker::AccessRequest::Kind::kExchange,
                  .right = cluster::Right::kWrite,
                  .vhost = queue->vhost,
                  .name = "amq.default"})) {
    return NotAuthorised("Access refused.");
  }
  asked.set_vhost(queue->vhost);
  asked.set_queue(queue->name);
  api::RedriveProgress progress;
  const base::MonotonicTime begun = context.clock.Now();
  const auto has_time = [&] {
    return context.clock.Now() - begun < (progress.returned() > 0 ? kRedriveTime : kRedriveTimeMax);
  };
  absl::Status status = operations::Redrive(context, asked, has_time, &progress);
  if (status.ok() && !progress.is_complete() && progress.returned() == 0) {
    status = absl::FailedPreconditionError(
        absl::StrCat("the request has read ", progress.skipped(),
                     " messages that stay in the queue, and has no time for more; use warrenctl "
                     "redrive"));
  }
  if (context.auditor != nullptr) {
    context.auditor->Record(operations::AuditEntryOf(asked, progress), status);
  }
  return status.ok() ? AnswerRedrive(progress) : Refused(status);
}

}  // namespace

void AddDeadLetterRoutes(Routes* routes) {
  routes->insert(
      routes->end(),
      {{"GET", "/api/queues/{vhost}/{name}/dead-letters", Access::kVhost, GetDeadLetters,
        "The messages of a dead-letter queue, counted by source queue and reason. Not in RabbitMQ"},
       {"POST", "/api/queues/{vhost}/{name}/redrive", Access::kVhost, PostRedrive,
        "Returns dead letters to their source queues: queue, reason, limit, rate. Repeat it with "
        "the field until of the response, until is_complete is true. Not in RabbitMQ"}});
}

}  // namespace warren::management
