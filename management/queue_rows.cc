#include "management/queue_rows.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <utility>

#include "cluster/definitions/table_json.h"
#include "management/numbers.h"

namespace warren::management {
namespace {

constexpr int64_t kDeliveryLimit = 20;  // RabbitMQ's default for quorum queues.

json::value TextOrNull(const std::string& text) {
  return text.empty() ? json::value() : json::value(Text(text));
}

// Returns the queue's group id in a row of a report; nullopt if it is invalid.
std::optional<cluster::GroupId> GroupOf(const json::value& row) {
  const json::value* const group = row.get_object().if_contains("group");
  if (group == nullptr || !group->is_number()) return std::nullopt;
  boost::system::error_code error;
  const auto id = group->to_number<uint64_t>(error);
  return error ? std::nullopt : std::optional(cluster::GroupId(id));
}

// Adds the numbers in the leader's report with RabbitMQ's names.
void PutLengths(const json::object& report, cluster::Durability durability, Fields* fields) {
  const bool is_in_memory = durability == cluster::Durability::kInMemory;
  const auto put = [&](std::string_view name, std::string_view in_report) {
    fields->Put(name, [&] { return static_cast<int64_t>(NumberAt(report, in_report)); });
  };
  put("messages", "total");
  put("messages_ready", "ready");
  put("messages_unacknowledged", "unacknowledged");
  const auto details = [&report](std::initializer_list<const char*> names) {
    json::object sum;
    for (const char* const name : names) AddNumbers(ObjectAt(report, name), &sum);
    if (sum.empty()) sum["rate"] = 0.0;
    return sum;
  };
  fields->Put("messages_details", [&] {
    return details({"ready_details", "unacknowledged_details"});
  });
  fields->Put("messages_ready_details", [&] { return details({"ready_details"}); });
  fields->Put("messages_unacknowledged_details",
              [&] { return details({"unacknowledged_details"}); });
  put("messages_persistent", "persistent");
  put("messages_ram", is_in_memory ? "total" : "");
  put("messages_delayed", "delayed");
  put("message_bytes", "total_bytes");
  put("message_bytes_ready", "ready_bytes");
  put("message_bytes_unacknowledged", "unacknowledged_bytes");
  put("message_bytes_persistent", "persistent_bytes");
  put("message_bytes_ram", is_in_memory ? "total_bytes" : "");
  put("consumers", "consumers");
  // Not measured. In RabbitMQ, 1 means that consumers are always ready for the next message.
  const auto capacity = [&report] { return NumberAt(report, "consumers") > 0 ? 1.0 : 0.0; };
  fields->Put("consumer_capacity", capacity);
  fields->Put("consumer_utilisation", capacity);
  put("memory", "memory");
}

}  // namespace

// ---- Vhosts -------------------------------------------------------------------------------------

VisibleVhosts::VisibleVhosts(const Context& context, const Request& request)
    : topology_(context.broker.topology()) {
  topology_->ForEachVhost([&](const broker::VhostView& vhost) {
    if (request.MayMonitor() ||
        topology_->FindPermission(request.caller.user, vhost.record().name) != nullptr) {
      vhosts_.push_back(&vhost);
    }
  });
  std::sort(vhosts_.begin(), vhosts_.end(),
            [](const auto* a, const auto* b) { return a->record().name < b->record().name; });
}

bool VisibleVhosts::Has(std::string_view name) const {
  return std::any_of(vhosts_.begin(), vhosts_.end(),
                     [name](const auto* vhost) { return vhost->record().name == name; });
}

// ---- Queues -------------------------------------------------------------------------------------

const QueueReports::Report& QueueReports::Get(std::string_view kind,
                                              std::optional<Report>* report) const {
  if (report->has_value()) return **report;
  Report& made = report->emplace();
  json::object details = request_.sample_ranges;
  if (only_ != nullptr) details[kOnlyGroup] = only_->group.value();
  made.report = Collect(context_, {.report = kind, .details = std::move(details)});
  made.by_group.reserve(made.report.rows.size());
  for (const json::value& row : made.report.rows) {
    if (const auto group = GroupOf(row)) made.by_group[*group].push_back(&row.get_object());
  }
  return made;
}

json::object QueueReports::Messages(const cluster::Queue& queue) const {
  json::object sum;
  const Report& traffic = Get(kTrafficReport, &traffic_);
  const auto found = traffic.by_group.find(queue.group);
  if (found == traffic.by_group.end()) return sum;
  for (const json::object* const row : found->second) AddNumbers(*row, &sum);
  sum.erase("group");
  AddMissingRates(&sum);
  PutSum("deliver_get", sum, {"deliver", "deliver_no_ack", "get", "get_no_ack"}, &sum);
  return sum;
}

// During a change of leader, two nodes may report the queue. Either report can be used.
const json::object* QueueReports::Find(const cluster::Queue& queue) const {
  const Report& lengths = Get(kQueuesReport, &lengths_);
  const auto found = lengths.by_group.find(queue.group);
  return found == lengths.by_group.end() ? nullptr : found->second.back();
}

ExchangeMessages::ExchangeMessages(const Context& context, const Request& request) {
  const ClusterReport report =
      Collect(context, {.report = kExchangesReport, .details = request.sample_ranges});
  for (const json::value& each : report.rows) {
    json::object row = each.get_object();
    json::object& sum = exchanges_[{TextAt(row, "vhost"), TextAt(row, "name")}];
    row.erase("vhost");
    row.erase("name");
    AddNumbers(row, &sum);
  }
}

const json::object* ExchangeMessages::Find(const cluster::Exchange& exchange) const {
  const auto found = exchanges_.find({exchange.vhost, exchange.name});
  return found == exchanges_.end() ? nullptr : &found->second;
}

json::object VhostMessages(const broker::VhostView& vhost, const QueueReports& queues,
                           const ExchangeMessages& exchanges) {
  json::object sums;
  vhost.ForEachQueue(
      [&](const broker::QueuePointer& queue) { AddNumbers(queues.Messages(*queue), &sums); });
  vhost.ForEachExchange([&](const broker::ExchangeView& exchange) {
    if (const json::object* const counted = exchanges.Find(exchange.record())) {
      AddNumbers(*counted, &sums);
    }
  });
  if (!sums.empty()) PutSum("publish", json::object(sums), {"publish_in"}, &sums);
  for (const char* const name :
       {"publish_in", "publish_in_details", "publish_out", "publish_out_details"}) {
    sums.erase(name);
  }
  return sums;
}

json::value QueueRows::SoleConsumerTag(const cluster::Queue& queue, bool is_exclusive) const {
  if (!tags_) {
    tags_.emplace();
    const ReportRequest request{.report = kConsumersReport,
                                .details = {{kOnlySoleConsumers, true}}};
    for (const json::value& each : Collect(context_, request).rows) {
      const json::object& row = each.get_object();
      const json::object& of = ObjectAt(row, "queue");
      const json::value* const exclusive = row.if_contains("exclusive");
      const bool row_is_exclusive = exclusive != nullptr && *exclusive == json::value(true);
      if (!row_is_exclusive && TextAt(row, "activity_status") != "single_active") continue;
      (*tags_)[{TextAt(of, "vhost"), TextAt(of, "name"), row_is_exclusive}] =
          TextAt(row, "consumer_tag");
    }
  }
  const auto found = tags_->find({queue.vhost, queue.name, is_exclusive});
  return found == tags_->end() ? json::value() : Text(found->second);
}

void QueueRows::PutMembers(const cluster::Queue& queue, const json::object* report,
                           Fields* fields) const {
  const json::value* const stalled = report == nullptr ? nullptr : report->if_contains("stalled");
  const auto is_online = [&](cluster::NodeId member) {
    if (stalled == nullptr || !stalled->is_array()) return nodes_.IsUp(member);
    const json::array& all = stalled->get_array();
    return nodes_.IsUp(member) &&
           std::find(all.begin(), all.end(), json::value(member.value())) == all.end();
  };
  const auto names = [&](bool online_only) {
    std::vector<std::string> sorted;
    for (const cluster::NodeId member : queue.members) {
      if (!online_only || is_online(member)) sorted.push_back(nodes_.NameOf(member));
    }
    std::sort(sorted.begin(), sorted.end());
    json::array array;
    for (const std::string& name : sorted) array.push_back(Text(name));
    return array;
  };
  fields->Put("members", [&] { return names(false); });
  fields->Put("online", [&] { return names(true); });
  if (report != nullptr) fields->Put("leader", TextAt(*report, "node"));
  fields->Put("open_files", json::object());
  fields->Put("delivery_limit", [&]() -> json::value {
    const auto limit = queue.arguments.Find("x-delivery-limit");
    return limit && limit->AsInteger() ? *limit->AsInteger() : kDeliveryLimit;
  });
  const json::object none;
  const json::object& figures = report == nullptr ? none : *report;
  fields->Put("messages_dlx", static_cast<int64_t>(NumberAt(figures, "dead_letters")));
  fields->Put("message_bytes_dlx", static_cast<int64_t>(NumberAt(figures, "dead_letter_bytes")));
}

json::object QueueRows::Make(const cluster::Queue& queue, const Columns& columns) const {
  Fields fields(columns);
  const json::object* const report = reports_.Find(queue);
  const double consumers = report == nullptr ? 0 : NumberAt(*report, "consumers");
  fields.Put("name", queue.name);
  fields.Put("vhost", queue.vhost);
  fields.Put("type", cluster::QueueTypeName(queue.type));
  fields.Put("durable", queue.durable);
  fields.Put("auto_delete", queue.auto_delete);
  fields.Put("exclusive", queue.owner.has_value());
  fields.Put("arguments", [&] { return cluster::TableToJson(queue.arguments.Unpack()); });
  fields.Put("node", [&]() -> json::value {
    if (report != nullptr) return Text(TextAt(*report, "node"));
    return Text(queue.members.empty() ? std::string() : nodes_.NameOf(queue.members.front()));
  });
  fields.Put("state", report == nullptr ? "down" : "running");
  fields.Put("policy", [&] { return TextOrNull(queue.policy); });
  fields.Put("operator_policy", [&] { return TextOrNull(queue.operator_policy); });
  fields.Put("effective_policy_definition", [&] {
    const broker::VhostView* const vhost = topology_->FindVhost(queue.vhost);
    return vhost == nullptr ? json::object() : cluster::TableToJson(vhost->EffectivePolicy(queue));
  });
  if (queue.type == cluster::QueueType::kQuorum) {
    PutMembers(queue, report, &fields);
  } else {
    fields.Put("storage_version", 2);
    fields.Put("exclusive_consumer_tag", [&] {
      return consumers == 1 ? SoleConsumerTag(queue, /*is_exclusive=*/true) : json::value();
    });
    fields.Put("head_message_timestamp", json::value());
  }
  fields.Put("single_active_consumer_tag", [&] {
    const bool has_one = consumers > 0 && queue.config.single_active_consumer;
    return has_one ? SoleConsumerTag(queue, /*is_exclusive=*/false) : json::value();
  });
  if (report != nullptr) PutLengths(*report, queue.durability(), &fields);
  fields.Put("message_stats", [&] { return reports_.Messages(queue); });
  return fields.Take();
}

broker::QueuePointer FindQueue(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  const broker::QueuePointer* const queue =
      vhost == nullptr ? nullptr : vhost->FindQueue(request.Argument("name"));
  return queue == nullptr ? nullptr : *queue;
}

int64_t CountOwn(const Context& context, const Request& request, std::string_view report) {
  const ClusterReport rows = Collect(context, {.report = report});
  return std::count_if(rows.rows.begin(), rows.rows.end(), [&](const json::value& row) {
    return TextAt(row.get_object(), "user") == request.caller.user;
  });
}

}  // namespace warren::management
