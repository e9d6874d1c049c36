#include "shovel/shovel_status.h"

#include <optional>

#include "absl/strings/str_format.h"
#include "absl/time/civil_time.h"

#include "shovel/shovel_logic.h"

namespace warren::shovel {
namespace {

namespace json = boost::json;

json::string Text(std::string_view text) { return json::string(text.data(), text.size()); }

void PutText(const std::string& name, const std::optional<std::string>& text, json::object* row) {
  if (text) (*row)[name] = Text(*text);
}

void PutEnd(const std::string& prefix, const cluster::ShovelEnd& end, const std::string& uri,
            json::object* row) {
  (*row)[prefix + "_uri"] = Text(uri);
  (*row)[prefix + "_protocol"] = Text(end.protocol);
  PutText(prefix + (end.is_amqp10() ? "_address" : "_queue"), end.queue, row);
  PutText(prefix + "_exchange", end.exchange, row);
  PutText(prefix + "_exchange_key", end.exchange_key, row);
}

const char* FlowText(links::LinkFlow flow) {
  switch (flow) {
    case links::LinkFlow::kFree:
      return "running";
    case links::LinkFlow::kStalled:
      return "flow";
    case links::LinkFlow::kBlocked:
      return "blocked";
  }
  return "";
}

}  // namespace

std::string_view StateOf(const links::LinkStatus& status) {
  switch (status.state) {
    case links::LinkState::kStarting:
      return "starting";
    case links::LinkState::kRunning:
      return "running";
    case links::LinkState::kPaused:
      return "paused";
    case links::LinkState::kFailed:
    case links::LinkState::kFinished:
      return "terminated";
  }
  return "";
}

std::string TypeOf(const links::LinkStatus& status) {
  const auto* const data = dynamic_cast<const ShovelData*>(status.data.get());
  return data == nullptr ? "" : data->type;
}

std::string TimeText(absl::Time time) {
  const absl::CivilSecond at = absl::ToCivilSecond(time, absl::UTCTimeZone());
  return absl::StrFormat("%d-%02d-%02d %d:%02d:%02d", at.year(), at.month(), at.day(), at.hour(),
                         at.minute(), at.second());
}

json::object StatusJson(const links::LinkStatus& status, std::string_view node) {
  const auto& data = static_cast<const ShovelData&>(*status.data);
  json::object row = {{"name", Text(status.id.name)},
                      {"node", Text(node)},
                      {"state", Text(StateOf(status))},
                      {"timestamp", Text(TimeText(status.since))},
                      {"type", Text(data.type)}};
  if (data.type == kDynamic) row["vhost"] = Text(status.id.vhost);
  if (!status.last_error.empty()) row["reason"] = Text(status.last_error);
  PutEnd("src", data.keys.source, status.source_uri, &row);
  PutEnd("dest", data.keys.destination, status.destination_uri, &row);
  if (status.state == links::LinkState::kRunning) row["blocked_status"] = FlowText(status.flow);
  row["forwarded"] = status.counters.forwarded;
  row["refused"] = status.counters.refused;
  row["failures"] = status.failures;
  row["pending"] = status.held_messages;
  row["pending_bytes"] = status.held_bytes;
  row["isolated"] = status.isolated_messages;
  row["set_aside"] = status.counters.set_aside;
  row["skipped"] = status.counters.skipped;
  if (data.keys.workers > 1) row["worker"] = status.id.worker + 1;
  if (data.keys.rate_limit > 0) row["rate_limit"] = data.keys.rate_limit;
  if (status.backlog) row["src_messages"] = *status.backlog;
  row["rate"] = status.rate;
  if (status.lag) row["lag_seconds"] = absl::ToDoubleSeconds(*status.lag);
  if (status.last_message) row["last_message"] = Text(TimeText(*status.last_message));
  for (const auto& field : status.details) row[field.key()] = field.value();
  return row;
}

json::object DefinitionJson(const cluster::Parameter& definition) {
  return {{"name", Text(definition.name)},
          {"node", ""},
          {"type", Text(kDynamic)},
          {"vhost", Text(definition.vhost)}};
}

}  // namespace warren::shovel
