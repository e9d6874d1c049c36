#include "operations/status/recent.h"

#include <linux/magic.h>
#include <sys/vfs.h>

#include <algorithm>
#include <span>
#include <utility>

#include "base/status_macros.h"
#include "broker/access/catalog_backend.h"
#include "broker/dead_letters/death_headers.h"
#include "operations/context/answers.h"
#include "operations/statistics/outcomes.h"
#include "operations/statistics/queue_facts.h"
#include "operations/statistics/statistics.h"
#include "operations/status/health.h"
#include "operations/status/node.h"

namespace warren::operations {
namespace {

using reports::Recent;
using Window = std::span<const std::shared_ptr<const Sample>>;

// Returns the newest samples that cover kRecentPeriod; none if there are too few.
Window WindowOf(const Samples& samples) {
  constexpr size_t kSamplesMin = 5;  // For four quarters.
  for (size_t count = kSamplesMin; count <= samples.size(); ++count) {
    const Window window = Window(samples).last(count);
    if (window.back()->time - window.front()->time >= kRecentPeriod) return window;
  }
  return {};
}

// A counter begins again if its object is replaced. That counts as no increase.
template <typename Value>
reports::Increase IncreaseOf(Window window, Value value) {
  const auto between = [&value](const Sample& from, const Sample& to) {
    const auto before = static_cast<uint64_t>(value(from));
    return std::max(static_cast<uint64_t>(value(to)), before) - before;
  };
  const Sample& middle = *window[window.size() / 2];
  reports::Increase increase;
  increase.set_earlier(between(*window.front(), middle));
  increase.set_later(between(middle, *window.back()));
  return increase;
}

// Returns an entry of zeros if there is none.
template <typename Map>
typename Map::mapped_type EntryIn(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? typename Map::mapped_type() : found->second;
}

using Numbers = google::protobuf::RepeatedField<uint64_t>;

// Adds the bytes that were left until the alarms, with the present limits.
void AddRoom(const Sample& sample, const broker::AlarmLimits& limits, Numbers* memory,
             Numbers* disk) {
  const broker::Resources& used = sample.totals.resources;
  if (limits.memory_used_max != UINT64_MAX)
    memory->Add(limits.memory_used_max - std::min(limits.memory_used_max, used.memory_used));
  disk->Add(used.disk_free - std::min(used.disk_free, limits.disk_free_min));
}

// The log takes disk space in large steps, so slow growth shows only over a longer time.
void PutRoomOfTenMinutes(const Samples& of_node, Recent* recent) {
  constexpr absl::Duration kPeriod = absl::Minutes(10);
  if (of_node.empty() || of_node.back()->time - of_node.front()->time < kPeriod) return;
  const Sample& now = *of_node.back();
  for (int quarters = 4; quarters >= 0; --quarters) {
    const auto sample =
        std::ranges::lower_bound(of_node, now.time - kPeriod / 4 * quarters, {}, &Sample::time);
    AddRoom(**sample, now.totals.limits, recent->mutable_memory()->mutable_room_of_ten_minutes(),
            recent->mutable_disk()->mutable_room_of_ten_minutes());
  }
}

void PutCounters(Window window, Recent* recent) {
  using S = const Sample&;
  const auto of = [window](auto value) { return IncreaseOf(window, value); };
  *recent->mutable_syncs() = of([](S s) { return s.load.syncs; });
  *recent->mutable_sync_microseconds() =
      of([](S s) { return absl::ToInt64Microseconds(s.load.sync_time); });
  if (std::ranges::all_of(window, [](const auto& s) { return s->load.throttling.has_value(); })) {
    *recent->mutable_cpu_periods() = of([](S s) { return s.load.throttling->periods; });
    *recent->mutable_cpu_periods_throttled() = of([](S s) { return s.load.throttling->throttled; });
  }
  if (std::ranges::all_of(window, [](const auto& s) { return s->load.cpu_waiting.has_value(); })) {
    *recent->mutable_cpu_waiting_microseconds() =
        of([](S s) { return absl::ToInt64Microseconds(*s.load.cpu_waiting); });
  }
  *recent->mutable_connections_closed() =
      of([](S s) { return s.totals.counters.connections_closed; });
  *recent->mutable_channels_closed() = of([](S s) { return s.totals.counters.channels_closed; });
  *recent->mutable_queues_deleted() = of([](S s) { return s.totals.counters.queues_deleted; });
}

void PutElections(const Samples& samples, Recent* recent) {
  for (size_t i = 1; i < samples.size(); ++i) {
    const uint64_t won = samples[i]->totals.elections - samples[i - 1]->totals.elections;
    if (won > 0 && samples.back()->time - samples[i]->time < absl::Seconds(55))
      (*recent->mutable_elections())[absl::ToUnixSeconds(samples[i]->time)] = won;
  }
}

// Looks at all samples since this node leads the queue.
void PutHistory(const Samples& samples, cluster::GroupId group, Recent::Queue* queue) {
  const Sample& now = *samples.back();
  const uint64_t ready = now.queues.at(group).ready;
  uint64_t lowest = ready;
  queue->set_grows_since(absl::ToUnixSeconds(now.time));
  for (auto sample = samples.rbegin(); sample != samples.rend(); ++sample) {
    const auto found = (*sample)->queues.find(group);
    if (found == (*sample)->queues.end()) return;
    // Small changes before the growth do not move its beginning.
    if (found->second.ready + (ready - lowest) / 50 < lowest) {
      lowest = found->second.ready;
      queue->set_grows_since(absl::ToUnixSeconds((*sample)->time));
    }
  }
}

// A client that drains a queue between two samples shows only in the queue's balance.
bool HasConsumed(const Sample& before, const Sample& after, cluster::GroupId group) {
  const auto from = before.outcomes.find(group);
  const auto to = after.outcomes.find(group);
  if (from == before.outcomes.end() || to == after.outcomes.end()) return false;
  const auto finished = [](const Sample::Outcome& each) {
    return each.balance.out[queue::Departure::kAcknowledged] +
           each.balance.out[queue::Departure::kSentWithoutAck];
  };
  return finished(to->second) > finished(from->second);
}

// Puts what is usual for the queue, from the samples since this node leads it.
void PutHabits(const Samples& samples, absl::Time period_begins, cluster::GroupId group,
               Recent::Queue* queue) {
  size_t first = samples.size();
  while (first > 0 && samples[first - 1]->queues.contains(group)) --first;
  const auto seconds = [](absl::Duration time) {
    return static_cast<uint64_t>(absl::ToInt64Seconds(time));
  };
  absl::Time consumed_at = samples[first]->time;
  bool had_consumer = false;
  bool was_absent = false;
  for (size_t i = first; i < samples.size(); ++i) {
    const Sample& sample = *samples[i];
    const Sample::QueueLengths& lengths = sample.queues.at(group);
    if (sample.time <= period_begins) {
      queue->set_held_before(std::max(
          queue->held_before(), lengths.messages - std::min(lengths.messages, lengths.ready)));
    }
    const bool is_visit = lengths.consumers == 0 && i > first &&
                          samples[i - 1]->queues.at(group).consumers == 0 &&
                          HasConsumed(*samples[i - 1], sample, group);
    if (lengths.consumers == 0 && !is_visit) {
      was_absent = true;
      continue;
    }
    if (std::exchange(was_absent, false) && (had_consumer || is_visit)) {
      // Old samples are too far apart to show the previous visit. The age of the backlog shows it.
      const Sample& before = *samples[i - 1];
      const absl::Duration drained =
          before.queues.at(group).oldest_age + (sample.time - before.time) - lengths.oldest_age;
      queue->set_usual_seconds_without_consumer(
          std::max(queue->usual_seconds_without_consumer(),
                   seconds(std::max(sample.time - consumed_at, drained))));
    }
    consumed_at = sample.time;
    had_consumer = true;
  }
  if (had_consumer)
    queue->set_seconds_without_consumer(seconds(samples.back()->time - consumed_at));
}

void PutQueues(const Samples& samples, Window window, Recent* recent) {
  const Sample& now = *window.back();
  const Sample& middle = *window[window.size() / 2];
  for (const auto& [group, lengths] : now.queues) {
    if (lengths.messages == 0 && !now.stalled.contains(group)) continue;
    Recent::Queue& queue = *recent->add_queues();
    queue.set_group(group.value());
    queue.set_oldest_seconds(absl::ToDoubleSeconds(lengths.oldest_age));
    queue.set_consumers(lengths.consumers);
    for (const auto& sample : window) {
      const auto found = sample->queues.find(group);
      if (found == sample->queues.end()) continue;
      queue.add_ready(found->second.ready);
      queue.add_held(found->second.messages -
                     std::min(found->second.messages, found->second.ready));
    }
    if (std::cmp_less(queue.ready_size(), window.size())) {
      queue.clear_held();
      queue.clear_ready();
      queue.add_ready(lengths.ready);
    }
    for (const cluster::NodeId member : EntryIn(now.stalled, group)) {
      if (absl::c_linear_search(EntryIn(middle.stalled, group), member))
        queue.add_stalled(member.value());
    }
    PutHistory(samples, group, &queue);
    PutHabits(samples, window.front()->time, group, &queue);
  }
}

void PutTraffic(Window window, Recent* recent) {
  for (const auto& entry : window.back()->traffic) {
    const broker::QueueTraffic& now = entry.second;
    if (now.looping + now.refused_as_full + now.got + now.got_auto + now.redelivered == 0) continue;
    const auto in = [&entry](const Sample& sample) { return EntryIn(sample.traffic, entry.first); };
    Recent::Traffic& row = *recent->add_traffic();
    row.set_group(entry.first.value());
    *row.mutable_looping() = IncreaseOf(window, [&](const Sample& s) { return in(s).looping; });
    *row.mutable_refused_as_full() =
        IncreaseOf(window, [&](const Sample& s) { return in(s).refused_as_full; });
    *row.mutable_got() =
        IncreaseOf(window, [&](const Sample& s) { return in(s).got + in(s).got_auto; });
    *row.mutable_delivered() =
        IncreaseOf(window, [&](const Sample& s) { return in(s).delivered + in(s).got; });
    *row.mutable_redelivered() =
        IncreaseOf(window, [&](const Sample& s) { return in(s).redelivered; });
  }
  for (const auto& entry : window.back()->exchanges) {
    if (entry.second.unroutable_dropped + entry.second.unroutable_returned == 0) continue;
    const auto in = [&entry](const Sample& sample) {
      return EntryIn(sample.exchanges, entry.first);
    };
    Recent::Exchange& row = *recent->add_exchanges();
    std::tie(*row.mutable_vhost(), *row.mutable_name()) = SplitExchangeKey(entry.first);
    *row.mutable_dropped() =
        IncreaseOf(window, [&](const Sample& s) { return in(s).unroutable_dropped; });
    *row.mutable_returned() =
        IncreaseOf(window, [&](const Sample& s) { return in(s).unroutable_returned; });
  }
}

void PutLinks(const Samples& samples, Window window, Recent* recent) {
  const Sample& now = *window.back();
  for (const auto& entry : now.links) {
    const LinkSample& link = entry.second;
    const auto in = [&entry](const Sample& sample) { return EntryIn(sample.links, entry.first); };
    Recent::Link& row = *recent->add_links();
    row.set_component(std::get<0>(entry.first));
    row.set_vhost(std::get<1>(entry.first));
    row.set_name(link.title);
    row.set_source_queue(link.source_queue);
    row.set_is_paused(link.is_paused);
    row.set_error(link.error);
    if (link.lag) row.set_lag_seconds(absl::ToDoubleSeconds(*link.lag));
    *row.mutable_failures() = IncreaseOf(window, [&](const Sample& s) { return in(s).failures; });
    *row.mutable_forwarded() = IncreaseOf(window, [&](const Sample& s) { return in(s).forwarded; });
    const auto seconds_of = [&](bool LinkSample::*state) {
      auto since = now.time;
      for (auto each = samples.rbegin(); each != samples.rend() && in(**each).*state; ++each)
        since = (*each)->time;
      return static_cast<uint32_t>(absl::ToInt64Seconds(now.time - since));
    };
    row.set_seconds_down(seconds_of(&LinkSample::is_down));
    row.set_seconds_stalled(seconds_of(&LinkSample::is_stalled));
    if (!link.backlog) continue;
    const bool is_whole =
        std::ranges::all_of(window, [&](const auto& s) { return in(*s).backlog.has_value(); });
    for (const auto& sample : is_whole ? window : window.last(1))
      row.add_backlog(in(*sample).backlog.value_or(0));
  }
}

void PutLostMessages(const Context& context, Recent* recent) {
  for (const broker::QueueRow& row : context.broker.ListQueues()) {
    if (row.serves && row.balance && row.balance->HasDamage()) {
      const uint64_t at = row.balance->damaged_at.value();
      if (context.clock.WallNow() - absl::FromUnixMicros(static_cast<int64_t>(at)) >
          absl::Hours(24))
        continue;
      Recent::Lost& lost = *recent->add_lost();
      lost.set_group(row.queue->group.value());
      lost.set_is_of_queue(true);
    }
    if (!row.serves || !row.stream || row.stream->lost == 0) continue;
    Recent::Lost& lost = *recent->add_lost();
    lost.set_group(row.queue->group.value());
    lost.set_messages(row.stream->lost);
    lost.set_first_offset(row.stream->first_lost.value());
    lost.set_last_offset(row.stream->last_lost.value());
  }
}

// These need no samples.
void PutPresent(const Context& context, Recent* recent) {
  const broker::Totals totals = context.broker.Collect(broker::QueueSums());
  recent->mutable_memory()->set_value(totals.resources.memory_used);
  recent->mutable_memory()->set_limit(totals.limits.memory_used_max);
  recent->mutable_memory()->set_has_alarm(totals.alarms.memory);
  recent->mutable_disk()->set_value(totals.resources.disk_free);
  recent->mutable_disk()->set_limit(totals.limits.disk_free_min);
  recent->mutable_disk()->set_has_alarm(totals.alarms.disk);
  recent->set_memory_available(totals.resources.memory_available);
  for (api::ExpiringCertificate& each : ListExpiringCertificates(context, "30", "days")
                                            .value_or(std::vector<api::ExpiringCertificate>())) {
    *recent->add_certificates() = std::move(each);
  }
  if (!absl::c_linear_search(context.broker.config().loopback_users, "guest")) {
    // Not Broker::LogIn(), which would also try the password on other backends.
    broker::MakeCatalogBackend([&context] { return context.broker.topology(); })
        ->LogIn({.user = "guest", .secret = base::Secret("guest")}, {},
                [recent](const broker::Login& login) {
                  recent->set_admits_remote_guest(login.principal != nullptr);
                });
  }
  struct statfs disk = {};
  recent->set_has_data_in_memory(statfs(context.host.facts().data_directory.c_str(), &disk) == 0 &&
                                 disk.f_type == TMPFS_MAGIC);
}

Recent::Queue::Head KindOfHead(const std::optional<HeadMessage>& head,
                               const cluster::Queue& queue) {
  if (!head) return Recent::Queue::HEAD_UNKNOWN;
  if (head->expires && queue.dead_letter.enabled) return Recent::Queue::HEAD_EXPIRES;
  const queue::Deaths deaths = broker::ReadDeaths(head->properties.headers.value_or(amqp::Table()));
  const bool has_returned =
      std::ranges::count(deaths.entries(), queue.name, &queue::Death::queue) > 0;
  if (deaths.entries().empty() || has_returned) return Recent::Queue::HEAD_ORDINARY;
  return deaths.entries().front().reason == queue::DeathReason::kExpired
             ? Recent::Queue::HEAD_EXPIRED
             : Recent::Queue::HEAD_DEAD_LETTER;
}

reports::Flow::Rates RatesBetween(const Sample& from, const Sample& to, cluster::GroupId group) {
  const broker::QueueTraffic before = EntryIn(from.traffic, group);
  const broker::QueueTraffic after = EntryIn(to.traffic, group);
  const auto rate = [&](uint64_t first, uint64_t last) {
    return static_cast<double>(std::max(first, last) - first) /
           absl::ToDoubleSeconds(to.time - from.time);
  };
  const auto consumed = [](const broker::QueueTraffic& traffic) {
    return traffic.acknowledged + traffic.delivered_auto + traffic.got_auto;
  };
  reports::Flow::Rates rates;
  rates.set_published(rate(before.published, after.published));
  rates.set_consumed(rate(consumed(before), consumed(after)));
  return rates;
}

}  // namespace

void PutSamples(const Samples& samples, Recent* recent) {
  const Window window = WindowOf(samples);
  if (!samples.empty()) {
    // The diagnosis asks for the voters of all queues that are not listed here.
    if (samples.back()->totals.of_queues.short_of_members == 0) {
      for (const auto& [group, lengths] : samples.back()->queues)
        recent->add_led_groups(group.value());
    }
    PutElections(samples, recent);
  }
  if (window.empty()) return;
  recent->set_seconds(
      static_cast<uint32_t>(absl::ToInt64Seconds(window.back()->time - window.front()->time)));
  for (const auto& sample : window) {
    AddRoom(*sample, window.back()->totals.limits, recent->mutable_memory()->mutable_room(),
            recent->mutable_disk()->mutable_room());
  }
  PutCounters(window, recent);
  PutQueues(samples, window, recent);
  PutTraffic(window, recent);
  PutLinks(samples, window, recent);
  PutOutcomes(window, recent);
  PutGrowingUses(samples, recent);
}

reports::Flow FlowOf(const Samples& samples, cluster::GroupId group, absl::Time grows_since) {
  reports::Flow flow;
  flow.set_group(group.value());
  const Window window = WindowOf(samples);
  if (window.empty()) return flow;
  *flow.mutable_now() = RatesBetween(*window[window.size() / 2], *window.back(), group);
  // The last half minute before the growth, or what is known of it.
  const auto last = std::find_if(samples.rbegin(), samples.rend(),
                                 [&](const auto& sample) { return sample->time <= grows_since; });
  if (last == samples.rend()) return flow;
  auto first = last;
  while (first + 1 != samples.rend() && (*last)->time - (*first)->time < kLoadPeriod) ++first;
  if (first != last) *flow.mutable_before() = RatesBetween(**first, **last, group);
  return flow;
}

void KnownHeads::Put(const Context& context, const Sample& sample, Recent* recent) {
  Heads known;
  {
    const absl::MutexLock lock(&mutex_);
    known = heads_;
  }
  Heads current;
  const base::MonotonicTime deadline = context.clock.Now() + kHeadReadingTime;
  absl::flat_hash_map<uint64_t, Recent::Queue*> unknown;
  for (Recent::Queue& queue : *recent->mutable_queues()) {
    if (queue.consumers() > 0) continue;
    if (const auto found = known.find(queue.group()); found != known.end()) {
      queue.set_head(current[queue.group()] = found->second);
    } else {
      unknown[queue.group()] = &queue;
    }
  }
  const auto look = [&](const broker::QueuePointer& queue) {
    const auto found = unknown.find(queue->group.value());
    if (found == unknown.end() || context.clock.Now() > deadline) return;
    const Sample::QueueLengths& lengths = sample.queues.at(queue->group);
    const auto head = ReadHead(&context.broker, *queue, lengths.ready, lengths.ready_bytes);
    found->second->set_head(KindOfHead(head, *queue));
    if (head) current[found->first] = found->second->head();
  };
  if (!unknown.empty()) {
    context.broker.topology()->ForEachVhost(
        [&look](const broker::VhostView& vhost) { vhost.ForEachQueue(look); });
  }
  const absl::MutexLock lock(&mutex_);
  heads_.swap(current);
}

absl::Status ReportRecent(const Context& context, const Question& question, Report* report) {
  Recent& recent = *report->add_recent();
  recent.set_node(context.name());
  recent.set_takes_samples(context.host.facts().has_statistics);
  recent.set_uptime_seconds(static_cast<uint64_t>(absl::ToInt64Seconds(context.host.uptime())));
  const std::string why_stuck = context.host.WhyStuck();
  recent.set_why_not_ready(why_stuck.empty() ? context.host.WhyNotOperable() : why_stuck);
  recent.set_is_drained(context.host.IsDrained());
  const cluster::SecondCluster second = context.host.DescribeSecondCluster();
  recent.set_why_superseded(second.why_superseded);
  recent.set_stopped_lost_nodes(second.stopped_nodes);
  recent.set_serving_lost_nodes(second.serving_nodes);
  recent.set_unmerged_definitions(context.broker.core().catalog().own_definitions().size);
  if (!context.host.HasStarted() || !why_stuck.empty()) return absl::OkStatus();
  PutPresent(context, &recent);
  PutLostMessages(context, &recent);
  PutRecurrences(&context.broker.losses(), &recent);
  const std::shared_ptr<const Samples> of_node = context.statistics.node_samples();
  *recent.mutable_load() = LoadOf(*of_node);
  PutRoomOfTenMinutes(*of_node, &recent);
  const std::shared_ptr<const Samples> samples = context.statistics.object_samples();
  PutSamples(*samples, &recent);
  // A queue may have got members since, which do not vote yet.
  if (!samples->empty() &&
      samples->back()->topology_version != context.broker.topology()->version())
    recent.clear_led_groups();
  if (!samples->empty() && context.broker.topology()->site().ServesClients())
    context.known_heads.Put(context, *samples->back(), &recent);
  WARREN_RETURN_IF_ERROR(ReportSiteLink(context, question, report));
  return ReportConsumers(context, question, report);
}

absl::Status ReportFlows(const Context& context, const Question& question, Report* report) {
  const std::shared_ptr<const Samples> samples = context.statistics.object_samples();
  for (const auto& growth : question.growths()) {
    *report->add_flows() =
        FlowOf(*samples, cluster::GroupId(growth.first), absl::FromUnixSeconds(growth.second));
  }
  return absl::OkStatus();
}

}  // namespace warren::operations
