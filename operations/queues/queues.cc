#include "operations/queues/queues.h"

#include <algorithm>
#include <array>
#include <limits>

#include "absl/algorithm/container.h"

#include "base/status_macros.h"
#include "broker/clients/client_id.h"
#include "cluster/catalog/pattern.h"
#include "operations/backup/restore.h"
#include "operations/context/answers.h"
#include "operations/queues/mirrors.h"
#include "operations/statistics/queue_facts.h"
#include "operations/statistics/statistics.h"

namespace warren::operations {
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

constexpr char kUnknownState[] = "unknown";

bool IsAsked(const api::Queue& row, const api::ListQueuesRequest& request, const std::string& self,
             bool is_cut_off) {
  switch (request.which()) {
    case api::ListQueuesRequest::WHICH_ONLINE:
      return !row.leader().empty();
    case api::ListQueuesRequest::WHICH_OFFLINE:
      return is_cut_off || (row.leader().empty() && row.state() != kUnknownState);
    case api::ListQueuesRequest::WHICH_LOCAL:
      return row.leader() == self;
    default:
      return true;
  }
}

bool IsAsked(const cluster::Queue& queue, const Question& question) {
  return (!question.has_group() || queue.group.value() == question.group()) &&
         (!question.has_vhost() || queue.vhost == question.vhost());
}

void PutCounts(const queue::Counts& counts, reports::QueueState* state) {
  state->set_messages(counts.total());
  state->set_message_bytes(counts.total_bytes());
  state->set_ready(counts.ready);
  state->set_ready_bytes(counts.ready_bytes);
  state->set_unacknowledged(counts.leased);
  state->set_unacknowledged_bytes(counts.leased_bytes);
  state->set_persistent(counts.persistent);
  state->set_persistent_bytes(counts.persistent_bytes);
  state->set_dead_letters(counts.dead_letters);
  state->set_dead_letter_bytes(counts.dead_letters_bytes);
  state->set_delayed(counts.delayed + counts.retrying);
  state->set_consumers(counts.consumers);
}

void PutStream(const broker::StreamStatus& status, reports::StreamState* state) {
  state->set_first_offset(status.first.value());
  state->set_next_offset(status.next.value());
  state->set_segments(status.segments);
  state->set_last_chunk(status.last_chunk.value());
  state->set_first_time(status.first_time.ms);
  state->set_last_time(status.last_time.ms);
}

void PutCounts(const reports::QueueState& state, api::Queue* row) {
  row->set_messages(state.messages());
  row->set_messages_ready(state.ready());
  row->set_messages_unacknowledged(state.unacknowledged());
  row->set_messages_persistent(state.persistent());
  row->set_messages_delayed(state.delayed());
  row->set_message_bytes(state.message_bytes());
  row->set_message_bytes_ready(state.ready_bytes());
  row->set_message_bytes_unacknowledged(state.unacknowledged_bytes());
  row->set_message_bytes_persistent(state.persistent_bytes());
  row->set_consumers(state.consumers());
  if (state.has_oldest_message_seconds())
    row->set_oldest_message_seconds(state.oldest_message_seconds());
  if (state.has_head_message_timestamp())
    row->set_head_message_timestamp(state.head_message_timestamp());
  if (!state.has_consumer_capacity()) return;
  row->set_consumer_capacity(state.consumer_capacity());
  row->set_consumer_utilisation(state.consumer_capacity());
}

void PutMirrors(const Mirrors& mirrors, cluster::GroupId group, api::Queue* row) {
  const auto put = [group](const std::vector<std::string>& names, api::TextList* nodes,
                           api::TextList* pids) {
    for (const std::string& name : names) {
      nodes->add_texts(name);
      pids->add_texts(broker::ConnectionPid(name, group.value()));
    }
  };
  put(mirrors.running, row->mutable_slave_nodes(), row->mutable_slave_pids());
  put(mirrors.synchronised, row->mutable_synchronised_slave_nodes(),
      row->mutable_synchronised_slave_pids());
  *row->mutable_mirror_pids() = row->slave_pids();
  *row->mutable_synchronised_mirror_pids() = row->synchronised_slave_pids();
}

api::Queue ToRow(const cluster::Queue& queue, const QueueFigures& figures,
                 const MemberList& nodes) {
  const reports::QueueState* const state = figures.StateOf(queue);
  api::Queue row;
  row.set_name(queue.name);
  row.set_vhost(queue.vhost);
  row.set_type(std::string(cluster::QueueTypeName(queue.type)));
  row.set_durable(queue.durable);
  row.set_auto_delete(queue.auto_delete);
  row.set_exclusive(queue.owner.has_value());
  *row.mutable_arguments() = ToTable(queue.arguments.Unpack());
  row.set_policy(queue.policy);
  row.set_operator_policy(queue.operator_policy);
  if (queue.config.delivery_limit) row.set_delivery_limit(*queue.config.delivery_limit);
  if (queue.owner)
    row.set_owner_pid(
        broker::ConnectionPid(nodes.NameOf(queue.owner->node), queue.owner->connection));
  for (const cluster::NodeId member : queue.members) row.add_members(nodes.NameOf(member));
  for (const std::string& name : OnlineMembers(queue, state, nodes)) row.add_online(name);
  row.set_state(std::string(StateName(queue, figures, nodes)));
  row.set_pid(broker::ConnectionPid(state == nullptr ? row.members(0) : state->node(),
                                    queue.group.value()));
  if (state == nullptr) return row;
  row.set_leader(state->node());
  if (const auto mirrors = MirrorsOf(queue, state, nodes)) PutMirrors(*mirrors, queue.group, &row);
  PutCounts(*state, &row);
  if (queue.is_movable())
    row.set_missing_members(broker::MissingMembers(queue, state->voters(), nodes.nodes().size()));
  return row;
}

}  // namespace

// ---- This node ----------------------------------------------------------------------------------

absl::Status ReportQueues(const Context& context, const Question& question, Report* report) {
  std::vector<broker::QueueRow> queues = context.broker.ListQueues();
  const Trends trends = Trends::OfObjects(context, question.ranges().lengths(),
                                          question.has_group() ? 1 : queues.size());
  std::erase_if(queues, [&question](const broker::QueueRow& row) {
    return !row.serves || !IsAsked(*row.queue, question);
  });
  const std::shared_ptr<const Samples> samples = context.statistics.object_samples();
  absl::flat_hash_map<cluster::GroupId, uint64_t> timestamps;
  if (question.with_head_timestamps())
    timestamps = ReadHeadTimestamps(&context.broker, context.clock, queues);
  report->mutable_queues()->Reserve(static_cast<int>(queues.size()));
  for (const broker::QueueRow& row : queues) {
    reports::QueueState& state = *report->add_queues();
    state.set_group(row.queue->group.value());
    state.set_node(context.name());
    PutCounts(row.counts, &state);
    if (row.stream) PutStream(*row.stream, state.mutable_stream());
    if (row.counts.ready > 0 && !row.stream)
      state.set_oldest_message_seconds(absl::ToDoubleSeconds(row.oldest_age));
    if (const auto capacity = ConsumerCapacity(row, *samples))
      state.set_consumer_capacity(*capacity);
    if (const auto found = timestamps.find(row.queue->group); found != timestamps.end())
      state.set_head_message_timestamp(found->second);
    state.set_memory_bytes(row.memory_bytes);
    state.set_voters(row.voters);
    for (const cluster::NodeId member : row.stalled) state.add_stalled(member.value());
    for (const cluster::NodeId member : row.synchronised) state.add_synchronised(member.value());
    const auto put = [&](const char* name, uint64_t Sample::QueueLengths::*length) {
      const auto earlier = [&](const Sample& sample) {
        const cluster::GroupId group = row.queue->group;
        const auto found = sample.queues.find(group);
        if (found != sample.queues.end()) return static_cast<double>(found->second.*length);
        // Another node led the queue, or it did not exist yet.
        return group <= sample.newest_queue ? std::numeric_limits<double>::quiet_NaN() : 0.0;
      };
      if (!trends.IsFlat(earlier)) trends.Put(name, 0, earlier, state.mutable_trends());
    };
    put("messages", &Sample::QueueLengths::messages);
    put("messages_ready", &Sample::QueueLengths::ready);
    put("messages_unacknowledged", &Sample::QueueLengths::unacknowledged);
  }
  return absl::OkStatus();
}

absl::Status ReportLogs(const Context& context, const Question&, Report* report) {
  for (const broker::QueueRow& row : context.broker.ListQueues()) {
    if (!row.queue->is_replicated()) continue;
    reports::Log& log = *report->add_logs();
    log.set_group(row.queue->group.value());
    log.set_node(context.name());
    log.set_leads(row.serves);
    log.set_term(row.log.term);
    log.set_written(row.log.written);
    log.set_committed(row.log.committed);
    log.set_commit_milliseconds(absl::ToDoubleMilliseconds(row.log.commit_time));
  }
  return absl::OkStatus();
}

absl::Status ReportQueueTraffic(const Context& context, const Question& question, Report* report) {
  absl::flat_hash_map<cluster::GroupId, broker::QueueTraffic> queues;
  for (const broker::QueueTrafficRow& row : context.broker.ListQueueTraffic()) {
    if (IsAsked(*row.queue, question)) queues[row.queue->group] += row.traffic;
  }
  const Trends trends = Trends::OfObjects(context, question.ranges().messages(), queues.size());
  for (const auto& queue : queues) {
    reports::Traffic& row = *report->add_traffic();
    row.set_group(queue.first.value());
    for (const auto& counter : kTraffic) {
      const auto earlier = [&](const Sample& sample) {
        return ValueIn(sample.traffic, queue.first, counter.second);
      };
      // Most counters of most queues are 0. QueueFigures adds those again.
      if (queue.second.*counter.second == 0 && trends.IsFlat(earlier)) continue;
      trends.Put(counter.first, queue.second.*counter.second, earlier, row.mutable_counters());
    }
  }
  return absl::OkStatus();
}

absl::Status ReportExchangeTraffic(const Context& context, const Question& question,
                                   Report* report) {
  absl::flat_hash_map<std::string, broker::ExchangeTrafficRow> exchanges;
  for (const broker::ExchangeTrafficRow& row : context.broker.ListExchangeTraffic()) {
    const auto [known, is_new] = exchanges.try_emplace(ExchangeKey(*row.exchange), row);
    if (!is_new) known->second.traffic += row.traffic;
  }
  const Trends trends = Trends::OfObjects(context, question.ranges().messages(), exchanges.size());
  for (const auto& exchange : exchanges) {
    reports::Traffic& row = *report->add_traffic();
    row.set_vhost(exchange.second.exchange->vhost);
    row.set_name(exchange.second.exchange->name);
    for (const auto& counter : kExchangeTraffic) {
      const auto earlier = [&](const Sample& sample) {
        return ValueIn(sample.exchanges, exchange.first, counter.second);
      };
      trends.Put(counter.first, exchange.second.traffic.*counter.second, earlier,
                 row.mutable_counters());
    }
  }
  return absl::OkStatus();
}

// ---- The cluster --------------------------------------------------------------------------------

const Report& QueueFigures::Fetch(Question::Topic topic) const {
  Question question = question_;
  question.set_topic(topic);
  ClusterReport report = context_.AskAll(question);
  missing_.Add(report.missing);
  if (topic == Question::QUEUES) NoteAbsentLeaders(report.missing);
  return reports_[topic] = std::move(report.all);
}

// Only a majority may conclude that a node is down, and only if none of its nodes reaches that one.
void QueueFigures::NoteAbsentLeaders(const MissingNodes& missing) const {
  if (!missing.HasAny(Absence::kDown)) return;
  const bool has_majority = context_.broker.node().HoldsLease();
  const replication::Connectivity network = context_.broker.node().connectivity();
  const MemberList nodes = context_.Nodes();
  for (const MemberList::Node& node : nodes.nodes()) {
    if (!missing.Has(node.name, Absence::kDown)) continue;
    const cluster::NodeId id = node.record.node;
    const bool is_relayed = std::ranges::count(network.routes, id, &replication::Route::to) > 0;
    if (is_relayed || missing.Has(node.name, Absence::kChanging)) {
      unknown_leaders_.push_back(id);
    } else if (!has_majority) {
      cut_off_.push_back(id);
    }
  }
}

// During a change of leader, two nodes may report the queue. Either report can be used.
const reports::QueueState* QueueFigures::StateOf(const cluster::Queue& queue) const {
  if (!reports_.contains(Question::QUEUES)) {
    for (const reports::QueueState& row : Fetch(Question::QUEUES).queues())
      states_[row.group()] = &row;
  }
  const auto found = states_.find(queue.group.value());
  return found == states_.end() ? nullptr : found->second;
}

bool QueueFigures::IsUnknown(const cluster::Queue& queue) const {
  if (StateOf(queue) != nullptr) return false;
  return std::ranges::find_first_of(queue.members, unknown_leaders_) != queue.members.end() ||
         IsCutOff(queue);
}

bool QueueFigures::IsCutOff(const cluster::Queue& queue) const {
  if (StateOf(queue) != nullptr) return false;
  const auto beyond = std::ranges::count_if(queue.members, [this](cluster::NodeId node) {
    return absl::c_linear_search(cut_off_, node);
  });
  return 2 * static_cast<size_t>(beyond) > queue.members.size();
}

void QueueFigures::AddTraffic(const cluster::Queue& queue, Counters* sums) const {
  if (!reports_.contains(Question::QUEUE_TRAFFIC)) {
    for (const reports::Traffic& row : Fetch(Question::QUEUE_TRAFFIC).traffic())
      queues_[row.group()].push_back(&row);
  }
  const auto found = queues_.find(queue.group.value());
  if (found == queues_.end() || missing_.HasAny(Absence::kSilent)) return;
  for (const auto& counter : kTraffic) CounterNamed(counter.first, sums);
  for (const reports::Traffic* const row : found->second) Add(row->counters(), sums);
}

std::optional<double> QueueFigures::RedeliveryRate(const cluster::Queue& queue) const {
  if (StateOf(queue) == nullptr || !context_.host.facts().has_statistics) return std::nullopt;
  Counters traffic;
  AddTraffic(queue, &traffic);
  if (missing_.HasAny(Absence::kSilent)) return std::nullopt;  // Consumers can be on any node.
  return traffic.empty() ? 0 : CounterNamed("redeliver", &traffic).rate();
}

void QueueFigures::AddTraffic(const cluster::Exchange& exchange, Counters* sums) const {
  if (!reports_.contains(Question::EXCHANGE_TRAFFIC)) {
    for (const reports::Traffic& row : Fetch(Question::EXCHANGE_TRAFFIC).traffic())
      exchanges_[{row.vhost(), row.name()}].push_back(&row);
  }
  const auto found = exchanges_.find({exchange.vhost, exchange.name});
  if (found == exchanges_.end() || missing_.HasAny(Absence::kSilent)) return;
  for (const reports::Traffic* const row : found->second) Add(row->counters(), sums);
}

// The counters of publishers come from the exchanges, because the queues count each copy.
void QueueFigures::AddTraffic(const broker::VhostView& vhost, Counters* sums) const {
  Counters all;
  vhost.ForEachQueue([&](const broker::QueuePointer& queue) { AddTraffic(*queue, &all); });
  vhost.ForEachExchange([&](const broker::ExchangeView& view) { AddTraffic(view.record(), &all); });
  if (all.empty()) return;
  Add(CounterNamed("publish_in", &all), &CounterNamed("publish", sums));
  for (const Counter& each : all) {
    if (!each.name().starts_with("publish")) Add(each, &CounterNamed(each.name(), sums));
  }
}

std::vector<std::string> OnlineMembers(const cluster::Queue& queue,
                                       const reports::QueueState* state, const MemberList& nodes) {
  std::vector<std::string> names;
  for (const cluster::NodeId member : queue.members) {
    const bool is_stalled = state != nullptr &&
                            queue.durability() == cluster::Durability::kOnDisk &&
                            absl::c_linear_search(state->stalled(), member.value());
    if (nodes.IsUp(member) && !is_stalled) names.push_back(nodes.NameOf(member));
  }
  return names;
}

std::string_view StateName(const cluster::Queue& queue, const QueueFigures& figures,
                           const MemberList& nodes) {
  const reports::QueueState* const state = figures.StateOf(queue);
  if (state != nullptr) {
    if (IsBeingRestored(queue)) return "restoring";
    if (state->stalled().empty()) return "running";
    const bool commits = 2 * OnlineMembers(queue, state, nodes).size() > queue.members.size();
    return commits ? "running" : "stalled";
  }
  const size_t online = OnlineMembers(queue, state, nodes).size();
  if (queue.traits().is_stream && online > 0 && 2 * online <= queue.members.size())
    return "minority";
  return figures.IsUnknown(queue) ? kUnknownState : "down";
}

absl::StatusOr<std::vector<api::Queue>> ListQueues(const Context& context,
                                                   const api::ListQueuesRequest& request) {
  WARREN_ASSIGN_OR_RETURN(const auto pattern, cluster::Pattern::Compile(request.queue_pattern()));
  WARREN_RETURN_IF_ERROR(context.FindVhost(request.vhost()));
  std::vector<api::Queue> rows;
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const vhost = topology->FindVhost(request.vhost());
  if (vhost == nullptr) return rows;
  Question question;
  question.set_vhost(request.vhost());
  question.set_with_head_timestamps(request.with_head_message_timestamp());
  const QueueFigures figures(context, question);
  const MemberList nodes = context.Nodes();
  vhost->ForEachQueue([&](const broker::QueuePointer& queue) {
    if (!pattern->Matches(queue->name)) return;
    api::Queue row = ToRow(*queue, figures, nodes);
    *row.mutable_effective_policy_definition() = ToTable(vhost->EffectivePolicy(*queue));
    if (request.with_redelivery_rate()) {
      if (const auto rate = figures.RedeliveryRate(*queue)) row.set_redelivery_rate(*rate);
    }
    if (IsAsked(row, request, context.name(), figures.IsCutOff(*queue)))
      rows.push_back(std::move(row));
  });
  std::sort(rows.begin(), rows.end(),
            [](const auto& a, const auto& b) { return a.name() < b.name(); });
  return rows;
}

}  // namespace warren::operations
