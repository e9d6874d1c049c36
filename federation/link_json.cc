#include "federation/link_json.h"

#include <algorithm>

#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

#include "federation/link_data.h"
#include "federation/provider.h"
#include "links/supervisor/link_runner.h"

namespace warren::federation {
namespace {

namespace json = boost::json;

json::string JsonText(std::string_view text) { return json::string(text.data(), text.size()); }

const char* FlowText(links::LinkFlow flow) {
  switch (flow) {
    case links::LinkFlow::kFree:
    case links::LinkFlow::kStalled:  // Shown as an error.
      return "running";
    case links::LinkFlow::kBlocked:
      return "blocked";
  }
  return "";
}

}  // namespace

// The figures that monitoring tools read from the channel on which RabbitMQ's link publishes. Links
// use no transactions, and consume only on the upstream.
json::object LocalChannel(const links::LinkStatus& status, const FederationLink& link) {
  const links::LinkCounters& counters = status.counters;
  return {{"name", JsonText(status.id.name)},
          {"vhost", JsonText(link.vhost)},
          {"state", FlowText(status.flow)},
          {"transactional", false},
          {"acks_uncommitted", 0},
          {"messages_uncommitted", 0},
          {"consumer_count", 0},
          {"messages_unacknowledged", 0},
          {"messages_unconfirmed", status.held_messages},
          {"message_stats",
           json::object{
               {"publish", counters.forwarded},
               {"confirm", counters.settled - std::min(counters.settled,
                                                       counters.dropped + counters.set_aside)}}}};
}

std::string TimeText(absl::Time time) {
  const absl::CivilSecond at = absl::ToCivilSecond(time, absl::UTCTimeZone());
  return absl::StrFormat("%d-%02d-%02d %d:%02d:%02d", at.year(), at.month(), at.day(), at.hour(),
                         at.minute(), at.second());
}

std::string_view StateOf(const links::LinkStatus& status) {
  if (links::IsLingering(status)) return "stopping";
  switch (status.state) {
    case links::LinkState::kStarting:
      return "starting";
    case links::LinkState::kRunning:
      // RabbitMQ has no state for links that are connected, but make no progress.
      return status.flow == links::LinkFlow::kStalled ? "error" : "running";
    case links::LinkState::kFailed:
      return "error";
    case links::LinkState::kPaused:
      return "paused";
    case links::LinkState::kFinished:
      return "shutdown";
  }
  return "";
}

bool IsDown(std::string_view state) { return state != "running" && state != "starting"; }

json::object DefinitionJson(const links::LinkId& id, const FederationLink& link) {
  json::object row = {{"node", ""},
                      {"vhost", JsonText(link.vhost)},
                      {"id", JsonText(ShortId(id))},
                      {"name", JsonText(id.name)},
                      {"upstream", JsonText(link.upstream.name)},
                      {"uri", ""}};
  if (link.kind == Kind::kExchange) {
    row["type"] = "exchange";
    row["exchange"] = JsonText(link.object);
    row["upstream_exchange"] = JsonText(link.upstream.object);
  } else {
    row["type"] = "queue";
    row["queue"] = JsonText(link.object);
    row["upstream_queue"] = JsonText(link.upstream.object);
    row["consumer_tag"] = JsonText(link.upstream.consumer_tag);
  }
  return row;
}

json::object LinkJson(const links::LinkStatus& status, std::string_view node) {
  const auto& link = static_cast<const FederationLink&>(*status.data);
  const std::string_view state = StateOf(status);
  json::object row = DefinitionJson(status.id, link);
  row["node"] = JsonText(node);
  row["uri"] = JsonText(status.source_uri);
  row["status"] = JsonText(state);
  row["timestamp"] = JsonText(TimeText(status.since));
  if (state == "running") {
    row["local_connection"] = JsonText(status.id.name);
    row["flow"] = FlowText(status.flow);
    row["local_channel"] = LocalChannel(status, link);
  }
  if (!status.last_error.empty()) row["error"] = JsonText(status.last_error);
  row["forwarded"] = status.counters.forwarded;
  row["failures"] = status.failures;
  row["pending"] = status.held_messages;
  row["pending_bytes"] = status.held_bytes;
  row["isolated"] = status.isolated_messages;
  row["set_aside"] = status.counters.set_aside;
  row["skipped"] = status.counters.skipped;
  if (status.backlog) row["upstream_messages"] = *status.backlog;
  row["rate"] = status.rate;
  if (status.lag) row["lag_seconds"] = absl::ToDoubleSeconds(*status.lag);
  if (status.last_message) row["last_message"] = JsonText(TimeText(*status.last_message));
  return row;
}

}  // namespace warren::federation
