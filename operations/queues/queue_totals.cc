#include "operations/queues/queue_totals.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"

namespace warren::operations {
namespace {

QueueTotals Zero() {
  QueueTotals totals;
  for (const char* const name : {"messages", "messages_ready", "messages_unacknowledged"})
    CounterNamed(name, &totals.lengths);
  totals.consumers = 0;
  return totals;
}

void SetUnknown(uint64_t unknown_queues, uint64_t known_queues, QueueTotals* totals) {
  if (unknown_queues == 0) return;
  if (known_queues == 0) *totals = {};
  totals->unknown_queues = unknown_queues;
  for (Counter& each : totals->lengths) each.set_is_rate_unknown(true);
}

// Adds the samples of `part` to `bounds`. An unknown sample counts as 0.
void AddToLowerBounds(const Counters& part, Counters* bounds) {
  for (const Counter& each : part) {
    if (each.times().empty()) continue;
    Counter known = each;
    for (int64_t& sample : *known.mutable_samples()) sample = std::max<int64_t>(sample, 0);
    Add(known, &CounterNamed(known.name(), bounds));
  }
}

// A node takes its samples with it when it stops, so all earlier sums become unknown. For each
// length with unknown samples, adds the counter NAME_at_least with the sums of the known queues.
void PutLowerBounds(Counters bounds, Counters* lengths) {
  for (Counter& bound : bounds) {
    const auto length = absl::c_find_if(
        *lengths, [&bound](const Counter& each) { return each.name() == bound.name(); });
    if (length == lengths->end() || !absl::c_linear_search(length->samples(), kUnknownSample))
      continue;
    bound.set_name(bound.name() + "_at_least");
    bound.set_value(length->value());
    bound.set_is_rate_unknown(true);
    bound.clear_complete_since();
    *lengths->Add() = std::move(bound);
  }
}

// The censuses of all nodes. The nodes take theirs at slightly different times, so they may
// disagree about a queue that was just created or deleted. The lowest expectation applies.
class ClusterCensus {
 public:
  void Add(const Counter& counted, const Counter& expected) {
    operations::Add(counted, &counted_);
    if (expected.value() < expected_) expected_rate_ = expected.rate();
    expected_ = std::min(expected_, expected.value());
    for (int i = 0; i < std::min(expected.times_size(), expected.samples_size()); ++i) {
      Moment& moment = moments_[expected.times(i)];
      moment.expected = std::min(moment.expected, expected.samples(i));
      ++moment.nodes;
    }
    ++nodes_;
  }

  void Mark(QueueTotals* totals) const {
    std::map<int64_t, bool> is_complete;
    // A sample does not expect new queues. If the next sample expects more and lacks some, this one
    // may lack them too. The same holds if a node has lost this sample in a restart. The samples
    // are ordered newest first.
    Moment next{.expected = static_cast<int64_t>(expected_), .nodes = nodes_};
    bool next_has_all = counted_.value() >= expected_;
    for (int i = 0; i < counted_.times_size(); ++i) {
      const auto found = moments_.find(counted_.times(i));
      if (found == moments_.end()) continue;
      const Moment& moment = found->second;
      const bool has_all = counted_.samples(i) >= moment.expected;
      const bool has_new_ones = next_has_all && moment.nodes >= next.nodes;
      is_complete[counted_.times(i)] =
          has_all && (has_new_ones || next.expected <= moment.expected);
      next = moment;
      next_has_all = has_all;
    }
    for (Counter& length : totals->lengths) {
      for (int i = 0; i < length.times_size(); ++i) {
        if (!is_complete[length.times(i)]) length.set_samples(i, kUnknownSample);
      }
      length.clear_complete_since();
      UpdateAverages(&length);
      // Queues have entered or left the sum between the last two samples, with all their messages.
      if (std::abs(counted_.rate() - expected_rate_) > 1e-6) length.set_is_rate_unknown(true);
    }
    SetUnknown(expected_ - std::min(expected_, counted_.value()), counted_.value(), totals);
  }

 private:
  struct Moment {
    int64_t expected = INT64_MAX;
    int nodes = 0;  // That have a sample of this time.
  };

  int nodes_ = 0;
  Counter counted_;
  uint64_t expected_ = UINT64_MAX;
  double expected_rate_ = 0;
  std::map<int64_t, Moment> moments_;  // By time.
};

}  // namespace

QueueTotals TotalsOfCluster(const Report& report) {
  if (report.nodes().empty()) return {};
  QueueTotals totals = Zero();
  Counters bounds;
  ClusterCensus census;
  bool has_census = true;
  for (const reports::Node& node : report.nodes()) {
    Add(node.lengths(), &totals.lengths);
    AddToLowerBounds(node.lengths(), &bounds);
    totals.consumers = totals.consumers.value_or(0) + node.consumers();
    has_census = has_census && node.census_size() == 2;
    if (has_census) census.Add(node.census(0), node.census(1));
  }
  if (has_census) census.Mark(&totals);
  PutLowerBounds(std::move(bounds), &totals.lengths);
  return totals;
}

QueueTotals TotalsOfVhosts(const QueueFigures& figures, const ExpectedQueues& expected,
                           absl::Span<const broker::VhostView* const> vhosts) {
  QueueTotals totals = Zero();
  Counters bounds;
  uint64_t known = 0;
  uint64_t unknown = 0;
  const auto add = [&](const broker::QueuePointer& queue) {
    const reports::QueueState* const state = figures.StateOf(*queue);
    if (state == nullptr) {
      unknown += expected.Has(*queue) ? 1 : 0;
      return;
    }
    ++known;
    for (const auto& [name, value] : {std::pair("messages", state->messages()),
                                      {"messages_ready", state->ready()},
                                      {"messages_unacknowledged", state->unacknowledged()}}) {
      Counter& sum = CounterNamed(name, &totals.lengths);
      sum.set_value(sum.value() + value);
    }
    Add(state->trends(), &totals.lengths);
    AddToLowerBounds(state->trends(), &bounds);
    totals.consumers = totals.consumers.value_or(0) + state->consumers();
  };
  for (const broker::VhostView* const vhost : vhosts) vhost->ForEachQueue(add);
  // The samples of a queue are on its leader's node.
  for (Counter& length : totals.lengths) {
    for (int i = 0; i < length.times_size(); ++i) {
      if (unknown > 0 || length.times(i) < length.complete_since())
        length.set_samples(i, kUnknownSample);
    }
    length.clear_complete_since();
    UpdateAverages(&length);
  }
  SetUnknown(unknown, known, &totals);
  PutLowerBounds(std::move(bounds), &totals.lengths);
  return totals;
}

}  // namespace warren::operations
