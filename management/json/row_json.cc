#include "management/json/row_json.h"

#include "absl/strings/str_cat.h"

#include "base/text/utf8.h"
#include "cluster/definitions/table_json.h"
#include "cluster/parameters/json_text.h"
#include "operations/status/health.h"

namespace warren::management {

json::object DetailsOf(const operations::Counter& counter) {
  json::object details;
  if (!counter.is_rate_unknown()) details["rate"] = counter.rate();
  if (counter.times().empty() || counter.times_size() != counter.samples_size()) return details;
  json::array samples;
  for (int i = 0; i < counter.times_size(); ++i) {
    if (counter.samples(i) == operations::kUnknownSample) continue;
    samples.push_back(
        json::object{{"sample", counter.samples(i)}, {"timestamp", counter.times(i) * 1000}});
  }
  if (!samples.empty()) {
    details["avg"] = counter.average();
    details["avg_rate"] = counter.average_rate();
  }
  if (counter.complete_since() > 0) details["complete_since"] = counter.complete_since() * 1000;
  details["samples"] = std::move(samples);
  return details;
}

void PutCounters(const Counters& counters, json::object* row) {
  const auto put = [row](const operations::Counter& counter) {
    (*row)[counter.name()] = counter.value();
    if (HasDetails(counter)) (*row)[counter.name() + "_details"] = DetailsOf(counter);
  };
  operations::Counter deliveries;
  for (const operations::Counter& each : counters) {
    put(each);
    if (!each.name().starts_with("deliver") && each.name() != "get" && each.name() != "get_no_ack")
      continue;
    deliveries.set_name("deliver_get");
    operations::Add(each, &deliveries);
  }
  if (!deliveries.name().empty()) put(deliveries);
}

json::object ToJson(const Counters& counters) {
  json::object row;
  PutCounters(counters, &row);
  return row;
}

json::object ToJson(const operations::QueueTotals& totals) {
  json::object row = ToJson(totals.lengths);
  if (totals.unknown_queues > 0) row["unknown_queues"] = totals.unknown_queues;
  return row;
}

json::object ParseObject(const std::string& text) {
  json::value value = cluster::ParseStoredJson(base::ToValidUtf8(text));
  return value.is_object() ? std::move(value.get_object()) : json::object();
}

json::object ToJson(const api::CriticalQueue& row) {
  return {{"name", Text(row.name())},
          {"readable_name",
           Text((row.type() == "node" ? "node " : "") + operations::ReadableName(row))},
          {"virtual_host", Text(row.vhost())},
          {"type", Text(row.type())},
          {"why", Text(row.why())}};
}

json::object PeerToJson(const std::string& name, const std::string& host, uint32_t port) {
  if (host.empty()) return json::object{{"name", Text(name)}};  // A link in the node's process.
  return {{"name", Text(name)}, {"peer_host", Text(host)}, {"peer_port", port}};
}

json::object ToJson(const reports::Consumer& consumer) {
  const api::Consumer& row = consumer.row();
  const reports::Channel& channel = consumer.channel();
  json::object details = PeerToJson(channel.row().name(), channel.peer_host(), channel.peer_port());
  details.insert({{"connection_name", Text(channel.connection_name())},
                  {"node", Text(channel.node())},
                  {"number", channel.row().number()},
                  {"user", Text(channel.row().user())}});
  json::object object{
      {"consumer_tag", Text(row.consumer_tag())},
      {"ack_required", row.ack_required()},
      {"active", row.active()},
      {"activity_status", Text(row.activity_status())},
      {"prefetch_count", row.prefetch_count()},
      {"queue", json::object{{"name", Text(row.queue_name())}, {"vhost", Text(consumer.vhost())}}},
      {"channel_details", std::move(details)},
      {"exclusive", consumer.exclusive()},
      {"arguments", ParseObject(row.arguments().text())},
      {"consumer_timeout", consumer.timeout_milliseconds()}};
  if (row.has_messages_unacknowledged())
    object["messages_unacknowledged"] = row.messages_unacknowledged();
  if (row.has_oldest_unacknowledged_seconds())
    object["oldest_unacknowledged_seconds"] = row.oldest_unacknowledged_seconds();
  if (row.has_last_ack_seconds()) object["last_ack_seconds"] = row.last_ack_seconds();
  if (row.has_deliver_rate()) object["deliver_rate"] = row.deliver_rate();
  if (row.has_ack_rate()) object["ack_rate"] = row.ack_rate();
  return object;
}

std::string AddressOf(const api::Listener& listener) {
  const std::string& address = listener.interface();
  return address.starts_with('[') ? address.substr(1, address.size() - 2) : address;
}

void PutListeners(const reports::Node& node, json::array* listeners, json::array* contexts) {
  for (const api::Listener& each : node.listeners()) {
    listeners->push_back(json::object{{"node", Text(each.node())},
                                      {"protocol", Text(each.protocol())},
                                      {"ip_address", Text(AddressOf(each))},
                                      {"port", each.port()},
                                      {"tls", !each.certificate().empty()},
                                      {"socket_opts", json::object()}});
    const bool is_metrics = each.protocol().ends_with("/prometheus");
    if (!is_metrics && each.protocol() != "http" && each.protocol() != "https") continue;
    contexts->push_back(
        json::object{{"node", Text(each.node())},
                     {"description", is_metrics ? "RabbitMQ Prometheus" : "RabbitMQ Management"},
                     {"path", "/"},
                     {"ip", Text(AddressOf(each))},
                     // RabbitMQ has a string here, but a number in `listeners`.
                     {"port", Text(absl::StrCat(each.port()))},
                     {"protocol", Text(each.protocol())}});
  }
}

}  // namespace warren::management
