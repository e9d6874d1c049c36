#include "operations/statistics/outcomes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"

#include "operations/statistics/balance.h"

namespace warren::operations {
namespace {

constexpr absl::Duration kUsePeriod = absl::Seconds(55);
// Smaller uses are not sampled, so that thousands of ordinary clients cost nothing.
constexpr uint64_t kSampledUseMin = 4;

// The connections of one application often have a number in their names.
std::string ApplicationOf(const broker::ConnectionRow& row) {
  constexpr size_t kNameBytesMax = 255;
  std::string name(
      row.client_properties.FindText("connection_name").value_or("").substr(0, kNameBytesMax));
  if (name.empty()) return row.peer.address;
  std::ranges::replace_if(name, absl::ascii_isdigit, '#');
  name.erase(
      std::unique(name.begin(), name.end(), [](char a, char b) { return a == '#' && a == b; }),
      name.end());
  return name;
}

}  // namespace

void SampleOutcomes(std::span<const broker::QueueRow> queues, Sample* sample) {
  for (const broker::QueueRow& row : queues) {
    if (!row.serves || !row.balance || row.balance->in.Sum() == 0 || row.queue->copy_of) continue;
    const queue::Counts& counts = row.counts;
    const bool should_move =
        counts.leased + counts.dead_letters > 0 || (counts.ready > 0 && counts.consumers > 0);
    if (!should_move && row.idle_for > 2 * kRecentPeriod) continue;
    sample->outcomes[row.queue->group] = {.balance = *row.balance,
                                          .oldest_unacknowledged = row.oldest_unacknowledged_age,
                                          .dead_letters = row.counts.dead_letters};
  }
}

void SampleUses(std::span<const broker::ConnectionRow> connections,
                std::span<const broker::ConsumerRow> consumers, const broker::Topology& topology,
                Sample* sample) {
  absl::flat_hash_map<uint64_t, uint64_t> consumers_of;
  for (const broker::ConsumerRow& row : consumers) ++consumers_of[row.connection];
  for (const broker::ConnectionRow& row : connections) {
    if (row.vhost.empty() || row.peer.local_port == 0) continue;  // Links have no socket.
    const std::string application = ApplicationOf(row);
    const auto add = [&](std::string_view what, uint64_t count) {
      if (count > 0) sample->uses[{row.vhost, row.user, application, what}] += count;
    };
    add("connections", 1);
    // The first one of each belongs to the connection.
    add("channels", row.channels - std::min<uint32_t>(row.channels, 1));
    add("consumers", consumers_of[row.id] - std::min<uint64_t>(consumers_of[row.id], 1));
  }
  topology.ForEachVhost([sample](const broker::VhostView& vhost) {
    const std::string& name = vhost.record().name;
    uint64_t bindings = 0;
    vhost.ForEachExchange(
        [&](const broker::ExchangeView& each) { bindings += each.binding_count(); });
    sample->uses[{name, "", "", "queues"}] = vhost.queue_count();
    sample->uses[{name, "", "", "exchanges"}] = vhost.exchange_count();
    sample->uses[{name, "", "", "bindings"}] = bindings;
  });
  std::erase_if(sample->uses, [](const auto& each) { return each.second < kSampledUseMin; });
}

void PutOutcomes(std::span<const std::shared_ptr<const Sample>> window, reports::Recent* recent) {
  const Sample& middle = *window[window.size() / 2];
  for (const auto& entry : window.back()->outcomes) {
    const cluster::GroupId group = entry.first;
    const auto has = [group](const auto& sample) { return sample->outcomes.contains(group); };
    if (!std::ranges::all_of(window, has)) continue;
    reports::Recent::Outcome& row = *recent->add_outcomes();
    row.set_group(group.value());
    *row.mutable_first() = ToReport(window.front()->outcomes.at(group).balance);
    *row.mutable_middle() = ToReport(middle.outcomes.at(group).balance);
    *row.mutable_last() = ToReport(entry.second.balance);
    row.set_oldest_unacknowledged_seconds(
        absl::ToDoubleSeconds(entry.second.oldest_unacknowledged));
    row.set_oldest_growth_seconds(absl::ToDoubleSeconds(
        window.back()->queues.at(group).oldest_age - window.front()->queues.at(group).oldest_age));
    for (const auto& sample : window) {
      row.add_unacknowledged(sample->queues.at(group).unacknowledged);
      row.add_dead_letters(sample->outcomes.at(group).dead_letters);
    }
  }
}

void PutGrowingUses(const Samples& samples, reports::Recent* recent) {
  constexpr size_t kSamplesMin = 5;
  if (samples.size() < kSamplesMin) return;
  auto first = samples.end() - kSamplesMin;
  while (first != samples.begin() && samples.back()->time - (*first)->time < kUsePeriod) --first;
  const absl::Duration covered = samples.back()->time - (*first)->time;
  if (covered < kUsePeriod) return;
  for (const auto& entry : samples.back()->uses) {
    const auto in = [&entry](const Sample& sample) {
      const auto found = sample.uses.find(entry.first);
      return found == sample.uses.end() ? 0 : found->second;
    };
    if (in(**first) >= entry.second) continue;
    reports::Recent::Use& row = *recent->add_uses();
    row.set_vhost(std::get<0>(entry.first));
    row.set_user(std::get<1>(entry.first));
    row.set_client(std::get<2>(entry.first));
    row.set_what(std::string(std::get<3>(entry.first)));
    row.set_seconds(static_cast<uint32_t>(absl::ToInt64Seconds(covered)));
    for (auto each = first; each != samples.end(); ++each) row.add_samples(in(**each));
  }
}

void PutRecurrences(broker::LossLedger* ledger, reports::Recent* recent) {
  for (const broker::Recurrences::Row& each : ledger->ListRecurrences()) {
    reports::Recent::Recurrence& row = *recent->add_recurrences();
    row.set_vhost(each.topic.vhost);
    row.set_kind(each.topic.kind);
    row.set_subject(each.topic.subject);
    row.set_detail(each.topic.detail);
    row.set_example(each.example);
    row.mutable_counts()->Add(each.counts.begin(), each.counts.end());
  }
}

}  // namespace warren::operations
