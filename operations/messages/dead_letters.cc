#include "operations/messages/dead_letters.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/status_macros.h"
#include "broker/dead_letters/death_headers.h"
#include "broker/dead_letters/waiting_queue.h"
#include "operations/messages/message_scan.h"

namespace warren::operations {
namespace {

constexpr size_t kDeathGroupsMax = 1000;
constexpr size_t kQueueNameBytesMax = 255;

void CountDeath(const queue::Death& death, api::DeadLetterGroup* group) {
  group->set_count(group->count() + 1);
  const uint64_t time = death.first_time.value() / queue::kMillisecond;
  if (time == 0) return;
  if (!group->has_first_time() || time < group->first_time()) group->set_first_time(time);
  group->set_last_time(std::max(time, group->last_time()));
}

std::string DeathTimeText(uint64_t milliseconds) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ",
                          absl::FromUnixMillis(static_cast<int64_t>(milliseconds)),
                          absl::UTCTimeZone());
}

}  // namespace

std::optional<queue::Death> LatestDeath(const amqp::PropertiesView& properties) {
  const std::optional<amqp::TableView> headers = properties.headers();
  std::optional<amqp::Value> header = headers ? headers->Find("x-death") : std::nullopt;
  if (!header) return std::nullopt;
  const queue::Deaths deaths = broker::ReadDeaths({{"x-death", *std::move(header)}});
  if (deaths.entries().empty()) return std::nullopt;
  // A publisher can write any name into the header.
  const queue::Death& latest = deaths.entries().front();
  if (latest.queue.empty() || latest.queue.size() > kQueueNameBytesMax) return std::nullopt;
  return latest;
}

absl::StatusOr<broker::QueuePointer> FindSharedQueue(const Context& context,
                                                     const std::string& vhost,
                                                     const std::string& name) {
  broker::QueuePointer queue;
  WARREN_RETURN_IF_ERROR(context.FindQueue(vhost, name, &queue));
  if (!queue->owner) return queue;
  return absl::FailedPreconditionError(absl::StrCat(
      "queue '", name, "' in vhost '", vhost, "' is exclusive; only its connection may read it"));
}

absl::StatusOr<api::DeadLetters> ListDeadLetters(const Context& context,
                                                 const api::ListDeadLettersRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer queue,
                          FindSharedQueue(context, request.vhost(), request.queue()));
  if (broker::IsWaitingQueue(*queue)) {
    return absl::FailedPreconditionError(
        absl::StrCat("queue '", queue->name, "' has the dead letters of '",
                     std::string(broker::SourceOfLettersIn(*queue).name),
                     "' that wait for a quota or for their targets. They cannot be read; the HTTP "
                     "API counts them as messages_dlx"));
  }
  api::DeadLetters letters;
  std::map<std::pair<std::string, queue::DeathReason>, api::DeadLetterGroup> groups;
  const auto count = [&](const ScannedMessage& message) {
    if (const std::optional<queue::Death> death = LatestDeath(message.properties)) {
      CountDeath(*death, &groups[{death->queue, death->reason}]);
    } else {
      letters.set_without_death(letters.without_death() + 1);
    }
    return groups.size() < kDeathGroupsMax;
  };
  MessageScan scan(context);
  WARREN_ASSIGN_OR_RETURN(const bool is_complete, scan.Visit(queue, count));
  letters.set_is_complete(is_complete);
  letters.set_scanned(scan.scanned());
  for (auto& [key, group] : groups) {
    group.set_queue(key.first);
    group.set_reason(std::string(queue::DeathReasonName(key.second)));
    if (group.has_first_time()) {
      group.set_first_death(DeathTimeText(group.first_time()));
      group.set_last_death(DeathTimeText(group.last_time()));
    }
    *letters.add_groups() = std::move(group);
  }
  std::stable_sort(letters.mutable_groups()->begin(), letters.mutable_groups()->end(),
                   [](const auto& a, const auto& b) { return a.count() > b.count(); });
  return letters;
}

}  // namespace warren::operations
