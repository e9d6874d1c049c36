#include "management/json/queue_rows.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <utility>

#include "cluster/definitions/table_json.h"
#include "management/route.h"
#include "operations/queues/mirrors.h"
#include "operations/statistics/stream_lag.h"

namespace warren::management {
namespace {

json::value TextOrNull(const std::string& text) {
  return text.empty() ? json::value() : json::value(Text(text));
}

void PutLengths(const reports::QueueState& state, cluster::Durability durability, Fields* fields) {
  const auto put = [fields](std::string_view name, uint64_t value) {
    fields->Put(name, static_cast<int64_t>(value));
  };
  const auto put_trend = [&](std::string_view name, std::string_view details, uint64_t value) {
    put(name, value);
    const auto found = std::find_if(state.trends().begin(), state.trends().end(),
                                    [name](const auto& each) { return each.name() == name; });
    // The leader omits the trend of a length that has not changed.
    const operations::Counter& trend =
        found == state.trends().end() ? operations::Counter::default_instance() : *found;
    if (HasDetails(trend)) fields->Put(details, [&] { return DetailsOf(trend); });
  };
  put_trend("messages", "messages_details", state.messages());
  put_trend("messages_ready", "messages_ready_details", state.ready());
  put_trend("messages_unacknowledged", "messages_unacknowledged_details", state.unacknowledged());
  const bool is_in_memory = durability == cluster::Durability::kInMemory;
  put("messages_ram", is_in_memory ? state.messages() : 0);
  put("message_bytes_ram", is_in_memory ? state.message_bytes() : 0);
  put("messages_persistent", state.persistent());
  put("messages_delayed", state.delayed());
  put("message_bytes", state.message_bytes());
  put("message_bytes_ready", state.ready_bytes());
  put("message_bytes_unacknowledged", state.unacknowledged_bytes());
  put("message_bytes_persistent", state.persistent_bytes());
  put("consumers", state.consumers());
  put("memory", state.memory_bytes());
  if (state.has_oldest_message_seconds())
    fields->Put("oldest_message_seconds", state.oldest_message_seconds());
  if (!state.has_consumer_capacity()) return;
  fields->Put("consumer_capacity", state.consumer_capacity());
  fields->Put("consumer_utilisation", state.consumer_capacity());
}

void PutOffsets(const reports::StreamState& stream, Fields* fields) {
  fields->Put("segments", static_cast<int64_t>(stream.segments()));
  fields->Put("first_offset", static_cast<int64_t>(stream.first_offset()));
  fields->Put("committed_offset", operations::OffsetBefore(stream.next_offset()));
  if (stream.first_offset() == stream.next_offset()) return;
  fields->Put("committed_chunk_id", static_cast<int64_t>(stream.last_chunk()));
  fields->Put("first_timestamp", stream.first_time());
  fields->Put("last_timestamp", stream.last_time());
}

}  // namespace

// ---- Vhosts -------------------------------------------------------------------------------------

VisibleVhosts::VisibleVhosts(const Context& context, const Request& request)
    : topology_(context.broker.topology()) {
  topology_->ForEachVhost([&](const broker::VhostView& vhost) {
    if (MaySee(context, request, vhost.record().name)) {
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

operations::QueueFigures FiguresFor(const Context& context, const Request& request,
                                    const cluster::Queue* only) {
  Question question;
  *question.mutable_ranges() = request.sample_ranges;
  if (only != nullptr) question.set_group(only->group.value());
  // The leaders must read a message for that.
  question.set_with_head_timestamps(
      only != nullptr || request.query.Get("columns").contains("head_message_timestamp"));
  return operations::QueueFigures(context, question);
}

json::value QueueRows::SoleConsumerTag(const cluster::Queue& queue, bool is_exclusive) const {
  if (!tags_) {
    tags_.emplace();
    const operations::ClusterReport report = context_.AskAll(Question::SOLE_CONSUMERS);
    for (const reports::Consumer& each : report.all.consumers()) {
      (*tags_)[{each.vhost(), each.row().queue_name(), each.exclusive()}] =
          each.row().consumer_tag();
    }
  }
  const auto found = tags_->find({queue.vhost, queue.name, is_exclusive});
  return found == tags_->end() ? json::value() : Text(found->second);
}

void QueueRows::PutMembers(const cluster::Queue& queue, const reports::QueueState* state,
                           Fields* fields) const {
  const auto sorted = [](std::vector<std::string> names) {
    std::sort(names.begin(), names.end());
    return Texts(names);
  };
  fields->Put("members", [&] {
    std::vector<std::string> names;
    for (const cluster::NodeId member : queue.members) names.push_back(nodes_.NameOf(member));
    return sorted(std::move(names));
  });
  fields->Put("online", [&] { return sorted(operations::OnlineMembers(queue, state, nodes_)); });
  if (state != nullptr) fields->Put("leader", state->node());
  if (const auto mirrors = operations::MirrorsOf(queue, state, nodes_)) {
    fields->Put("slave_nodes", [&] { return sorted(mirrors->running); });
    fields->Put("synchronised_slave_nodes", [&] { return sorted(mirrors->synchronised); });
    fields->Put("recoverable_slaves", [&] { return sorted(mirrors->all); });
  }
  if (!queue.traits().is_always_replicated) return;
  if (queue.traits().has_offsets) {
    if (state != nullptr) PutOffsets(state->stream(), fields);
    return;
  }
  fields->Put("open_files", json::object());
  const std::optional<uint32_t> limit = queue.config.delivery_limit;
  fields->Put("delivery_limit",
              [limit] { return limit ? json::value(*limit) : json::value("unlimited"); });
  if (state == nullptr) return;
  fields->Put("messages_dlx", static_cast<int64_t>(state->dead_letters()));
  fields->Put("message_bytes_dlx", static_cast<int64_t>(state->dead_letter_bytes()));
}

json::object QueueRows::Make(const cluster::Queue& queue, const Columns& columns) const {
  Fields fields(columns);
  const reports::QueueState* const state = figures_.StateOf(queue);
  const uint64_t consumers = state == nullptr ? 0 : state->consumers();
  fields.Put("name", queue.name);
  fields.Put("vhost", queue.vhost);
  fields.Put("type", cluster::QueueTypeName(queue.type));
  fields.Put("durable", queue.durable);
  fields.Put("auto_delete", queue.auto_delete);
  fields.Put("exclusive", queue.owner.has_value());
  fields.Put("arguments", [&] { return cluster::TableToJson(queue.arguments.Unpack()); });
  if (queue.members.size() == 1 || !figures_.IsUnknown(queue)) {
    fields.Put("node", [&]() -> json::value {
      if (state != nullptr) return Text(state->node());
      return Text(queue.members.empty() ? std::string() : nodes_.NameOf(queue.members.front()));
    });
  }
  fields.Put("state", operations::StateName(queue, figures_, nodes_));
  fields.Put("policy", [&] { return TextOrNull(queue.policy); });
  fields.Put("operator_policy", [&] { return TextOrNull(queue.operator_policy); });
  fields.Put("effective_policy_definition", [&] {
    const broker::VhostView* const vhost = topology_->FindVhost(queue.vhost);
    return vhost == nullptr ? json::object() : cluster::TableToJson(vhost->EffectivePolicy(queue));
  });
  if (queue.is_movable()) PutMembers(queue, state, &fields);
  if (!queue.traits().is_always_replicated) {
    fields.Put("storage_version", 2);
    fields.Put("exclusive_consumer_tag", [&] {
      return consumers == 1 ? SoleConsumerTag(queue, /*is_exclusive=*/true) : json::value();
    });
  }
  if (state != nullptr && state->has_head_message_timestamp()) {
    fields.Put("head_message_timestamp", json::value(state->head_message_timestamp()));
  } else if (!queue.traits().is_always_replicated) {
    fields.Put("head_message_timestamp", json::value());  // RabbitMQ's clients expect the field.
  }
  if (columns.Has("redelivery_rate")) {
    if (const auto rate = figures_.RedeliveryRate(queue)) fields.Put("redelivery_rate", *rate);
  }
  fields.Put("single_active_consumer_tag", [&] {
    const bool has_one = consumers > 0 && queue.config.single_active_consumer;
    return has_one ? SoleConsumerTag(queue, /*is_exclusive=*/false) : json::value();
  });
  if (state != nullptr) PutLengths(*state, queue.durability(), &fields);
  fields.Put("message_stats", [&] { return TrafficOf(figures_, queue); });
  return fields.Take();
}

broker::QueuePointer FindQueue(const Context& context, const Request& request) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.Argument("vhost"));
  const broker::QueuePointer* const queue =
      vhost == nullptr ? nullptr : vhost->FindQueue(request.Argument("name"));
  return queue == nullptr ? nullptr : *queue;
}

}  // namespace warren::management
