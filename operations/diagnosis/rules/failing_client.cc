// A client gets the same error again and again.
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "operations/diagnosis/rule.h"

namespace warren::operations {
namespace {

struct ErrorAdvice {
  const char* part;  // Of the error's text.
  size_t intervals_min;
  Severity severity;
  std::string_view summary;
  const char* next_step;
};
// The first that matches applies.
constexpr auto kErrorAdvice = std::to_array<ErrorAdvice>({
    {"client id taken over", 3, Severity::kWarning,
     "Two MQTT clients take a client id from each other",
     "Give each client an id of its own. `warrenctl list_mqtt_connections` shows the current one."},
    {"heartbeat", 2, Severity::kWarning, "A client misses its heartbeats again and again",
     "It probably blocks its connection's thread during long work. Do the work on another thread, "
     "or choose a longer heartbeat."},
    {"timed out", 2, Severity::kWarning, "A consumer exceeds its timeout again and again",
     "Acknowledge sooner, lower the prefetch limit, or raise `consumer-timeout`."},
    {"the connection ended", 4, Severity::kWarning,
     "A consumer loses its connection again and again",
     "It may crash, or a proxy may close the connection. Its log should show why."},
    {"login was refused", 3, Severity::kWarning, "A client fails to log in again and again",
     "It may have an old password."},
    // Applications use both as locks.
    {"RESOURCE_LOCKED", 3, Severity::kInfo, "A client waits for an exclusive queue",
     "Another connection has the queue. That is usual if it serves as a lock."},
    {"exclusive", 3, Severity::kInfo, "A client waits for an exclusive queue",
     "Another connection has the queue. That is usual if it serves as a lock."},
    {"", 3, Severity::kWarning, "A client gets the same error again and again",
     "Repeating will not help. Correct the client, or the definitions or permissions that it "
     "expects."},
});

}  // namespace

void FindFailingClient(const Observation& seen, Findings* found) {
  constexpr absl::Duration kQuiet = absl::Seconds(50);
  std::map<std::pair<std::string, std::string>, std::pair<const ErrorAdvice*, Finding>> by_client;
  for (const Recurrence& each : seen.recurrences) {
    if (each.topic.kind != broker::Recurrences::kClientError || each.SinceLast() > kQuiet) continue;
    // See ClientList::NoteError().
    const std::vector<std::string> parts = absl::StrSplit(each.example, absl::MaxSplits('\n', 2));
    if (parts.size() < 3) continue;
    const ErrorAdvice& advice = *std::ranges::find_if(
        kErrorAdvice, [&](const ErrorAdvice& it) { return absl::StrContains(parts[2], it.part); });
    if (each.ActiveIntervals() < advice.intervals_min) continue;
    auto& [known, finding] = by_client[{each.topic.vhost, each.topic.subject}];
    if (known != nullptr && std::pair(known->severity, known) < std::pair(advice.severity, &advice))
      continue;
    known = &advice;
    finding = {
        .severity = advice.severity,
        .object = {.type = "client", .vhost = each.topic.vhost, .name = parts[0]},
        .summary = advice.summary,
        .evidence = absl::StrCat(RecurrenceText(each, "failure"), " of the connection '", parts[0],
                                 "' of user '", parts[1], "'. The latest: ", parts[2], "."),
        .next_step = advice.next_step,
        .weight = static_cast<double>(each.Total())};
  }
  for (auto& [client, worst] : by_client) found->push_back(std::move(worst.second));
}

}  // namespace warren::operations
