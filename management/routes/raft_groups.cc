// Routes that show how far the replicas of queues are behind their leaders.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <utility>

#include "absl/container/flat_hash_map.h"

#include "management/json/queue_rows.h"
#include "management/list.h"
#include "management/route.h"

namespace warren::management {

namespace {

using Logs = std::vector<const reports::Log*>;

json::object MakeGroup(const cluster::Queue& queue, const Logs& logs, const Columns& columns) {
  Fields fields(columns);
  fields.Put("name", queue.name);
  fields.Put("vhost", queue.vhost);
  fields.Put("members", static_cast<int64_t>(queue.members.size()));
  const auto found = std::ranges::find_if(logs, &reports::Log::leads);
  if (found == logs.end()) return fields.Take();
  const reports::Log& leader = **found;
  fields.Put("leader", leader.node());
  fields.Put("term", static_cast<int64_t>(leader.term()));
  fields.Put("written", static_cast<int64_t>(leader.written()));
  fields.Put("committed", static_cast<int64_t>(leader.committed()));
  fields.Put("commit_ms", leader.commit_milliseconds());
  json::object lags;
  uint64_t largest = 0;
  for (const reports::Log* const replica : logs) {
    if (replica == &leader) continue;
    // The nodes do not answer at the same time, so a follower can seem to be ahead.
    const uint64_t lag = leader.written() - std::min(leader.written(), replica->written());
    largest = std::max(largest, lag);
    lags[replica->node()] = lag;
  }
  fields.Put("behind", std::move(lags));
  fields.Put("behind_max", static_cast<int64_t>(largest));
  return fields.Take();
}

net::HttpResponse ListRaftGroups(const Context& context, const Request& request) {
  const VisibleVhosts visible(context, request);
  std::vector<broker::QueuePointer> queues;
  for (const broker::VhostView* const vhost : visible.vhosts()) {
    const auto is_other = [vhost](const auto& argument) {
      return argument.first == "vhost" && argument.second != vhost->record().name;
    };
    if (std::any_of(request.arguments.begin(), request.arguments.end(), is_other)) continue;
    vhost->ForEachQueue([&](const broker::QueuePointer& queue) {
      if (queue->is_replicated()) queues.push_back(queue);
    });
  }
  const operations::ClusterReport report = context.AskAll(Question::LOGS);
  absl::flat_hash_map<uint64_t, Logs> by_group;
  for (const reports::Log& log : report.all.logs()) by_group[log.group()].push_back(&log);
  return AnswerPages(
      request, {.size = queues.size(), .make = [&](size_t row, const Columns& columns) {
                  return MakeGroup(*queues[row], by_group[queues[row]->group.value()], columns);
                }});
}

}  // namespace

void AddRaftGroupRoutes(Routes* routes) {
  routes->insert(routes->end(),
                 {{"GET", "/api/raft-groups", Access::kManagement, ListRaftGroups,
                   "Quorum queues and streams, with the number of log entries that each replica "
                   "lacks. Not in RabbitMQ"},
                  {"GET", "/api/raft-groups/{vhost}", Access::kVhostVisible, ListRaftGroups,
                   "Quorum queues and streams of a virtual host. Not in RabbitMQ"}});
}

}  // namespace warren::management
