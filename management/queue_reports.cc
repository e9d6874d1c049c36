// Reports of queues and exchanges.
#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"

#include "management/report.h"

namespace warren::management {

json::object DescribeCritical(const Host::Critical& critical) {
  const std::string readable =
      critical.type == "catalog" ? "the catalog"
      : critical.type == "node"
          ? absl::StrCat("node ", critical.name)
          : absl::StrCat("queue '", critical.name, "' in vhost '", critical.vhost, "'");
  return {{"name", Text(critical.name)},
          {"readable_name", Text(readable)},
          {"virtual_host", Text(critical.vhost)},
          {"type", Text(critical.type)},
          {"why", Text(critical.why)}};
}

namespace {

constexpr std::array<std::pair<const char*, uint64_t broker::QueueTraffic::*>, 8> kTraffic = {
    {{"publish", &broker::QueueTraffic::published},
     {"deliver", &broker::QueueTraffic::delivered},
     {"deliver_no_ack", &broker::QueueTraffic::delivered_auto},
     {"get", &broker::QueueTraffic::got},
     {"get_no_ack", &broker::QueueTraffic::got_auto},
     {"get_empty", &broker::QueueTraffic::get_empty},
     {"ack", &broker::QueueTraffic::acknowledged},
     {"redeliver", &broker::QueueTraffic::redelivered}}};

constexpr std::array<std::pair<const char*, uint64_t broker::ExchangeTraffic::*>, 5>
    kExchangeTraffic = {{{"publish_in", &broker::ExchangeTraffic::published},
                         {"publish_out", &broker::ExchangeTraffic::routed},
                         {"confirm", &broker::ExchangeTraffic::confirmed},
                         {"return_unroutable", &broker::ExchangeTraffic::unroutable_returned},
                         {"drop_unroutable", &broker::ExchangeTraffic::unroutable_dropped}}};

// Like PutDetails(), but omits a rate of 0 to keep the report short. AddMissingRates() restores it.
void PutNonzeroDetails(json::object* object, const char* name, const Trends& trends,
                       Trends::ValueFn value) {
  if (!trends.IsOnlyZeroRate(value)) PutDetails(object, name, trends.Of(value));
}

// Returns the queue that the request is about; nullopt: all queues.
std::optional<cluster::GroupId> OnlyQueue(const json::object& details) {
  const json::value* const group = details.if_contains(kOnlyGroup);
  if (group == nullptr || !group->is_number()) return std::nullopt;
  boost::system::error_code error;
  const auto id = group->to_number<uint64_t>(error);
  return error ? std::nullopt : std::optional(cluster::GroupId(id));
}

// Omits numbers that are 0, as most numbers of most queues are. NumberAt() restores them.
json::object DescribeCounts(const queue::Counts& counts) {
  const std::array<std::pair<json::string_view, uint64_t>, 12> numbers = {
      {{"total", counts.total()},
       {"total_bytes", counts.total_bytes()},
       {"ready", counts.ready},
       {"ready_bytes", counts.ready_bytes},
       {"unacknowledged", counts.leased},
       {"unacknowledged_bytes", counts.leased_bytes},
       {"persistent", counts.persistent},
       {"persistent_bytes", counts.persistent_bytes},
       {"dead_letters", counts.dead_letters},
       {"dead_letter_bytes", counts.dead_letters_bytes},
       {"delayed", counts.delayed + counts.retrying},
       {"consumers", counts.consumers}}};
  const auto is_used = [](const auto& each) { return each.second != 0; };
  json::object object;
  object.reserve(static_cast<size_t>(std::ranges::count_if(numbers, is_used)) + 2);  // Group, node.
  for (const auto& each : numbers) {
    if (is_used(each)) object.emplace(each.first, each.second);
  }
  return object;
}

json::array ReportQueues(const ReportSource& source, const json::object& details) {
  const std::optional<cluster::GroupId> only = OnlyQueue(details);
  const std::vector<broker::QueueRow> queues = source.broker.ListQueues();
  const Trends trends = ObjectTrends(source, details, kLengthsRange, only ? 1 : queues.size());
  const json::value node = Text(source.host.facts().name);
  json::array rows;
  for (const broker::QueueRow& row : queues) {
    const cluster::GroupId group = row.queue->group;
    if (!row.serves || (only && group != *only)) continue;
    json::object object = DescribeCounts(row.counts);
    object.emplace("group", group.value());
    object.emplace("node", node);
    object.emplace("memory", row.memory_bytes);
    if (!row.stalled.empty()) {
      json::array& stalled = object["stalled"].emplace_array();
      for (const cluster::NodeId member : row.stalled) stalled.emplace_back(member.value());
    }
    const auto put_trend = [&](const char* name, uint64_t Sample::QueueLengths::*length) {
      PutNonzeroDetails(&object, name, trends, [&](const Sample& sample) {
        return ValueIn(sample.queues, group, length);
      });
    };
    put_trend("ready", &Sample::QueueLengths::ready);
    put_trend("unacknowledged", &Sample::QueueLengths::unacknowledged);
    rows.push_back(std::move(object));
  }
  return rows;
}

json::array ReportTraffic(const ReportSource& source, const json::object& details) {
  const std::optional<cluster::GroupId> only = OnlyQueue(details);
  absl::flat_hash_map<cluster::GroupId, broker::QueueTraffic> traffic;
  for (const broker::QueueTrafficRow& row : source.broker.ListQueueTraffic()) {
    if (!only || row.queue->group == *only) traffic[row.queue->group] += row.traffic;
  }
  const Trends trends = ObjectTrends(source, details, kMessagesRange, traffic.size());
  json::array rows;
  for (const auto& each : traffic) {
    json::object row{{"group", each.first.value()}};
    for (const auto& [name, counter] : kTraffic) {
      row[name] = each.second.*counter;
      const auto count = counter;
      PutNonzeroDetails(&row, name, trends, [&each, count](const Sample& sample) {
        return ValueIn(sample.traffic, each.first, count);
      });
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

json::array ReportExchanges(const ReportSource& source, const json::object& details) {
  struct Counted {
    std::shared_ptr<const cluster::Exchange> exchange;
    broker::ExchangeTraffic traffic;
  };
  absl::flat_hash_map<std::string, Counted> exchanges;
  for (const broker::ExchangeTrafficRow& row : source.broker.ListExchangeTraffic()) {
    Counted& counted = exchanges[ExchangeKey(*row.exchange)];
    counted.exchange = row.exchange;
    counted.traffic += row.traffic;
  }
  const Trends trends = ObjectTrends(source, details, kMessagesRange, exchanges.size());
  json::array rows;
  for (const auto& each : exchanges) {
    const std::string& key = each.first;
    const Counted& counted = each.second;
    const auto trend = [&](uint64_t broker::ExchangeTraffic::*counter) {
      return trends.Of(
          [&](const Sample& sample) { return ValueIn(sample.exchanges, key, counter); });
    };
    json::object row{{"vhost", Text(counted.exchange->vhost)},
                     {"name", Text(counted.exchange->name)}};
    for (const auto& [name, counter] : kExchangeTraffic) {
      row[name] = counted.traffic.*counter;
      PutDetails(&row, name, trend(counter));
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace

void AddQueueReports(Reports* reports) {
  reports->push_back({kQueuesReport, ReportQueues});
  reports->push_back({kTrafficReport, ReportTraffic});
  reports->push_back({kExchangesReport, ReportExchanges});
}

}  // namespace warren::management
