#include "operations/diagnosis/observation.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/time/clock.h"

#include "broker/topology/migrating_queue.h"
#include "cluster/catalog/mirroring.h"
#include "operations/backup/backup_status.h"
#include "operations/diagnosis/rule.h"
#include "operations/queues/queues.h"
#include "operations/standby/standby.h"
#include "operations/statistics/balance.h"
#include "operations/statistics/cluster_events.h"
#include "replication/protocol/versions.h"

namespace warren::operations {
namespace {

using QueuesByGroup = absl::flat_hash_map<uint64_t, ObservedQueue*>;

// A node that is stopping fails at once. A moment later it is known to be down.
Report AskForRecent(const Context& context) {
  const base::MonotonicTime begin = context.clock.Now();
  ClusterReport report = context.AskAll(Question::RECENT);
  if (!report.missing.HasAny(Absence::kChanging) || context.clock.Now() - begin > absl::Seconds(1))
    return std::move(report.all);
  absl::SleepFor(absl::Seconds(1));
  return context.AskAll(Question::RECENT).all;
}

void AddRates(const reports::Flow::Rates& more, reports::Flow::Rates* sum) {
  sum->set_published(sum->published() + more.published());
  sum->set_consumed(sum->consumed() + more.consumed());
}

void AssignToQueues(const reports::Recent& recent, const QueuesByGroup& queues) {
  ObservedQueue deleted;
  const auto queue_of = [&](uint64_t group) -> ObservedQueue& {
    const auto found = queues.find(group);
    return found == queues.end() ? deleted : *found->second;
  };
  for (const uint64_t group : recent.led_groups()) queue_of(group).has_leader = true;
  for (const reports::Recent::Queue& state : recent.queues()) queue_of(state.group()).state = state;
  for (const reports::Recent::Traffic& more : recent.traffic()) {
    reports::Recent::Traffic& sum = queue_of(more.group()).traffic;
    AddTo(more.looping(), sum.mutable_looping());
    AddTo(more.refused_as_full(), sum.mutable_refused_as_full());
    AddTo(more.got(), sum.mutable_got());
    AddTo(more.delivered(), sum.mutable_delivered());
    AddTo(more.redelivered(), sum.mutable_redelivered());
  }
  for (const reports::Recent::Outcome& each : recent.outcomes()) {
    queue_of(each.group()).outcome = {each, FromReport(each.first()), FromReport(each.middle()),
                                      FromReport(each.last())};
  }
}

auto NamesOf(const ObservedQueue& queue) {
  return std::tie(queue.record->vhost, queue.record->name);
}

void AddMissingTargets(const broker::VhostView& vhost, Observation* seen) {
  const std::string& name = vhost.record().name;
  vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
    const cluster::DeadLetterTarget& target = queue->dead_letter;
    if (!target.enabled || queue->name.starts_with("amq.dead-letters-")) return;
    std::string missing;
    if (vhost.FindExchange(target.exchange) == nullptr) {
      missing = "exchange '" + target.exchange + "'";
    } else if (target.exchange.empty() && target.routing_key &&
               !vhost.FindQueue(*target.routing_key)) {
      missing = "queue '" + *target.routing_key + "'";
    }
    if (!missing.empty()) seen->missing_targets.push_back({{"queue", name, queue->name}, missing});
  });
  vhost.ForEachExchange([&](const broker::ExchangeView& exchange) {
    const std::optional<std::string>& alternate = exchange.record().alternate;
    if (!alternate || vhost.FindExchange(*alternate) != nullptr) return;
    seen->missing_targets.push_back(
        {{"exchange", name, exchange.record().name}, "exchange '" + *alternate + "'"});
  });
}

void AssignByName(const Report& report, const broker::Topology& topology,
                  const QueuesByGroup& queues) {
  const auto find = [&](const std::string& vhost, const std::string& name) -> ObservedQueue* {
    const broker::VhostView* const view = topology.FindVhost(vhost);
    const broker::QueuePointer* const queue = view == nullptr ? nullptr : view->FindQueue(name);
    return queue == nullptr ? nullptr : queues.at((*queue)->group.value());
  };
  for (const reports::Consumer& consumer : report.consumers()) {
    if (ObservedQueue* const queue = find(consumer.vhost(), consumer.row().queue_name()))
      queue->silent_consumers.push_back(consumer);
  }
  for (const reports::Recent& recent : report.recent()) {
    for (const reports::Recent::Link& link : recent.links()) {
      if (ObservedQueue* const queue = find(link.vhost(), link.source_queue()))
        queue->is_link_source = true;
    }
  }
}

// A member that is still copying its queue protects nothing, so the rules must not count it. The
// leader reports only the number of voters, which is enough: rules name only members that are down.
void LeaveOutLearners(const reports::QueueState& state, const MemberList& nodes,
                      const replication::Connectivity& disks, ObservedQueue* queue) {
  // A stalled disk has a rule of its own. A long copy is reported as a stall too, and is left out.
  uint64_t left = state.voters();
  for (const uint64_t member : state.stalled()) {
    if (state.voters() > 1 && disks.IsStalled(cluster::NodeId(member))) ++left;
  }
  if (left == 0 || left >= queue->record->members.size()) return;
  auto counted = std::make_shared<cluster::Queue>(*queue->record);
  counted->members.clear();
  for (const cluster::NodeId member : queue->record->members) {
    if (nodes.IsUp(member) && left == 0) continue;
    if (nodes.IsUp(member)) --left;
    counted->members.push_back(member);
  }
  queue->record = std::move(counted);
}

// The samples lack new queues and new leaders. An election or a declaration may be in progress, so
// a queue must lack its leader twice.
void LookForLeaders(const Context& context, std::vector<ObservedQueue>* queues) {
  for (const absl::Duration pause : {absl::ZeroDuration(), absl::Milliseconds(500)}) {
    if (std::ranges::all_of(*queues, &ObservedQueue::has_leader)) return;
    absl::SleepFor(pause);
    const QueueFigures figures(context);
    const MemberList nodes = context.Nodes();
    const replication::Connectivity disks = context.broker.node().connectivity();
    for (ObservedQueue& queue : *queues) {
      if (queue.has_leader) continue;
      if (const reports::QueueState* const state = figures.StateOf(*queue.record))
        LeaveOutLearners(*state, nodes, disks, &queue);
      broker::QueuePointer now;
      queue.has_leader = figures.StateOf(*queue.record) != nullptr ||
                         figures.IsUnknown(*queue.record) ||
                         !context.FindQueue(queue.record->vhost, queue.record->name, &now).ok() ||
                         now->group != queue.record->group;
    }
  }
}

// A sum that lacks a node would mislead, so it is left out.
void AskForFlows(const Context& context, const QueuesByGroup& queues) {
  constexpr size_t kQueuesMax = 1000;
  Question question;
  question.set_topic(Question::FLOWS);
  for (const auto& [group, queue] : queues) {
    if (queue->state && Grows(SpanOf(queue->state->ready())) &&
        question.growths().size() < kQueuesMax)
      (*question.mutable_growths())[group] = queue->state->grows_since();
  }
  if (question.growths().empty()) return;
  const ClusterReport report = context.AskAll(question);
  if (report.missing.HasAny(Absence::kChanging)) return;
  std::map<uint64_t, std::vector<const reports::Flow*>> parts;
  for (const reports::Flow& flow : report.all.flows()) parts[flow.group()].push_back(&flow);
  for (const auto& [group, flows] : parts) {
    if (!queues.contains(group)) continue;
    reports::Flow& sum = queues.at(group)->flow;
    const bool has_now = std::ranges::all_of(flows, &reports::Flow::has_now);
    const bool has_before = has_now && std::ranges::all_of(flows, &reports::Flow::has_before);
    for (const reports::Flow* const flow : flows) {
      if (has_now) AddRates(flow->now(), sum.mutable_now());
      if (has_before) AddRates(flow->before(), sum.mutable_before());
    }
  }
}

// Asks for the sizes of queues only if one of them waits for mirrors.
void LookForLackOfRoom(const Context& context, const MemberList& nodes,
                       std::vector<ObservedQueue>* queues) {
  const QueueFigures figures(context);
  for (ObservedQueue& queue : *queues) {
    const cluster::Queue& record = *queue.record;
    const size_t wanted = std::min<size_t>(record.target_group_size, nodes.nodes().size());
    if (!record.is_mirrored() || record.members.size() >= wanted) continue;
    const reports::QueueState* const state = figures.StateOf(record);
    if (state == nullptr) continue;
    ObservedQueue::LackOfRoom lack{.bytes = state->message_bytes()};
    for (const MemberList::Node& node : nodes.nodes()) {
      // A node reports its room shortly after the first policy with ha-mode was set.
      if (absl::c_linear_search(record.members, node.record.node) || !node.record.disk_room)
        continue;
      if (!cluster::HasRoomFor(node.record, lack.bytes)) lack.nodes.push_back(node.name);
    }
    if (nodes.nodes().size() - lack.nodes.size() < wanted) queue.lack_of_room = std::move(lack);
  }
}

bool NeedsStandby(const cluster::Policy& policy) {
  const amqp::Value* const confirm = policy.definition.Find("standby-confirm");
  return policy.definition.Find("standby-max-lag") != nullptr ||
         (confirm != nullptr && confirm->AsString() && *confirm->AsString() == "both");
}

void AddPolicies(const cluster::VhostContent& vhost, const cluster::State& state,
                 Observation* seen) {
  std::ranges::move(FindHiddenPolicies(vhost), std::back_inserter(seen->hidden_policies));
  std::ranges::move(ListIntendedFindings(vhost), std::back_inserter(seen->intended));
  for (const cluster::PolicyMap& policies : vhost.policies) {
    for (const auto& [name, each] : policies) {
      if (each.policy->has_old_reach &&
          state.settings().protocol >= replication::kProtocolMirroredQueues)
        seen->outdated_policies.push_back(each.policy);
      if (NeedsStandby(*each.policy)) seen->standby_policies.push_back(each.policy);
      for (MirroringNote& note : NotesOnMirroring(*each.policy, state))
        seen->mirroring_notes.emplace_back(each.policy, std::move(note));
    }
  }
}

// Reads the records of `warrenctl migrate`; see docs/formats/moved-counts.md.
void AddStreamCopies(const Context& context, const broker::Topology& topology,
                     std::vector<ObservedQueue>* queues) {
  std::vector<std::shared_ptr<const cluster::GlobalParameter>> parameters;
  context.LookAtState([&parameters](const cluster::State& state) {
    for (const auto& [name, parameter] : state.global_parameters()) {
      if (parameter->name.starts_with("warren-migration-stream ")) parameters.push_back(parameter);
    }
  });
  std::map<std::pair<std::string, std::string>, int64_t> times;
  for (const auto& parameter : parameters) {
    boost::system::error_code ignored;
    boost::json::value record = boost::json::parse(parameter->value_json, ignored);
    if (!record.is_object()) continue;
    const auto text = [&record](const char* key) {
      const boost::json::string* const value = record.get_object()[key].if_string();
      return value == nullptr ? std::string() : std::string(value->data(), value->size());
    };
    int64_t& time = times[{text("vhost"), text("name")}];
    const int64_t* const stored = record.get_object()["copied_at"].if_int64();
    if (stored != nullptr) time = std::max(time, *stored);
  }
  if (times.empty()) return;
  for (ObservedQueue& queue : *queues) {
    const auto time = times.find({queue.record->vhost, queue.record->name});
    if (time != times.end() && time->second > 0 && broker::IsMigrating(topology, *queue.record))
      queue.copied_at = absl::FromUnixSeconds(time->second);
  }
}

}  // namespace

std::vector<const reports::Recent*> Observation::Reports() const {
  std::vector<const reports::Recent*> all;
  for (const auto& [id, node] : nodes) {
    if (node.recent) all.push_back(&*node.recent);
  }
  return all;
}

const ObservedQueue* Observation::FindQueue(const std::string& vhost,
                                            const std::string& name) const {
  const auto wanted = std::tie(vhost, name);
  const auto found = std::ranges::lower_bound(queues, wanted, {}, NamesOf);
  return found != queues.end() && NamesOf(*found) == wanted ? &*found : nullptr;
}

bool Observation::HasMajority() const {
  const auto is_up = [](const auto& node) { return node.second.is_up; };
  return 2 * static_cast<size_t>(std::ranges::count_if(nodes, is_up)) > nodes.size();
}

Observation Observe(const Context& context) {
  Observation seen{.time = context.clock.WallNow(),
                   .cluster_name = context.ClusterName(),
                   .self = context.Self()};
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const Report report = AskForRecent(context);
  const MemberList members = context.Nodes();
  const replication::Connectivity disks = context.broker.node().connectivity();
  for (const MemberList::Node& member : members.nodes()) {
    ObservedNode& node = seen.nodes[member.record.node];
    node.name = member.name;
    node.is_up = member.is_up;
    if (disks.IsStalled(member.record.node))
      node.stalled_seconds = disks.LogDelayOf(member.record.node);
    node.unchanged_for = seen.time - context.events.Since(node.name, node.is_up, seen.time);
    for (const reports::Recent& recent : report.recent()) {
      if (recent.node() == node.name) node.recent = recent;
    }
  }
  topology->ForEachVhost([&seen](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&seen](const broker::QueuePointer& queue) {
      seen.queues.push_back({.record = queue, .has_leader = false});
    });
  });
  topology->ForEachRestore([&seen](const auto& restore) { seen.restores.push_back(restore); });
  std::ranges::sort(seen.queues, {}, NamesOf);
  if (seen.restores.empty())
    topology->ForEachVhost([&seen](const auto& vhost) { AddMissingTargets(vhost, &seen); });
  seen.recurrences = SumRecurrences(report);
  QueuesByGroup queues;
  for (ObservedQueue& queue : seen.queues) queues[queue.record->group.value()] = &queue;
  for (const reports::Recent& recent : report.recent()) AssignToQueues(recent, queues);
  AssignByName(report, *topology, queues);
  // Further questions would wait for a silent node again.
  const bool is_silent = std::ranges::any_of(
      seen.nodes, [](const auto& node) { return node.second.is_up && !node.second.recent; });
  seen.standby = GetStandby(context, report, !is_silent);
  // A node without a majority does not learn of new backups.
  if (seen.HasMajority()) seen.backup = GetBackupStatus(context);
  if (context.host.HasStarted()) {
    AddStreamCopies(context, *topology, &seen.queues);
    context.LookAtState([&](const cluster::State& state) {
      for (const auto& [name, vhost] : state.vhosts()) AddPolicies(vhost, state, &seen);
      seen.largest_vhosts = broker::FindLargestVhosts(state, context.broker.quotas());
    });
    seen.vhosts = ListVhostUse(context);
  }
  if (is_silent || !seen.HasMajority() || !context.host.HasStarted()) {
    for (ObservedQueue& queue : seen.queues) queue.has_leader = true;
  } else {
    LookForLeaders(context, &seen.queues);
    AskForFlows(context, queues);
    LookForLackOfRoom(context, members, &seen.queues);
  }
  return seen;
}

}  // namespace warren::operations
