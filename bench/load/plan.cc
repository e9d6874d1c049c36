#include "bench/load/plan.h"

#include <map>

#include "bench/load/stamp.h"

namespace warren::load {
namespace {

// Runs with different ids should have different numbers, because messages are distinguished by
// them.
uint8_t RunOf(const std::string& id) {
  uint32_t hash = 2166136261u;  // The FNV hash is the same in every process.
  for (const char c : id) hash = (hash ^ static_cast<uint8_t>(c)) * 16777619u;
  return static_cast<uint8_t>(hash ^ (hash >> 8) ^ (hash >> 16) ^ (hash >> 24));
}

bool ReachIsKnown(const Options& options) {
  if (options.consumers == 0 || options.producers == 0 || options.consumer_messages > 0) {
    return false;
  }
  if (options.size < Stamp::kCheckedBytes) return false;
  if (options.predeclared && !options.exchange.empty()) return false;
  return options.exchange.empty() || options.exchange_type == "direct" ||
         options.exchange_type == "fanout";
}

// Returns the checkers for each routing key. An empty key means all checkers.
std::map<std::string, std::vector<uint32_t>> ReachOf(const Options& options, const Plan& plan) {
  std::map<std::string, std::vector<uint32_t>> reach;
  const bool fanout = !options.exchange.empty() && options.exchange_type == "fanout";
  for (uint32_t i = 0; i < plan.consumers_of.size(); ++i) {
    const std::string& queue = plan.queues[options.stream_queue ? plan.consumers[i].queue : i];
    reach[fanout ? "" : options.RoutingKeyOf(queue)].push_back(i);
  }
  return reach;
}

void PlanConsumers(const Options& options, Plan* plan) {
  plan->consumers_of.resize(options.stream_queue
                                ? size_t{options.consumers} * options.consumer_channels
                                : plan->queues.size());
  for (uint32_t connection = 0; connection < options.consumers; ++connection) {
    const uint32_t queue = connection % static_cast<uint32_t>(plan->queues.size());
    for (uint32_t channel = 0; channel < options.consumer_channels; ++channel) {
      const uint32_t checker =
          options.stream_queue ? static_cast<uint32_t>(plan->consumers.size()) : queue;
      plan->consumers.push_back(
          {.number_in_checker = plan->consumers_of[checker]++,
           .connection = connection,
           .thread = (options.stream_queue ? connection : queue) % options.threads,
           .queue = queue,
           .checker = checker});
    }
  }
}

}  // namespace

Plan MakePlan(const Options& options) {
  Plan plan;
  plan.run = RunOf(options.id);
  plan.queues = options.Queues();
  PlanConsumers(options, &plan);
  plan.loss_checked = ReachIsKnown(options);
  const auto queue_count = static_cast<uint32_t>(plan.queues.size());
  for (uint32_t connection = 0; connection < options.producers; ++connection) {
    const uint32_t queue = connection % queue_count;
    for (uint32_t channel = 0; channel < options.producer_channels; ++channel) {
      plan.producers.push_back({.number = static_cast<uint16_t>(plan.producers.size()),
                                .connection = connection,
                                .thread = options.threads - 1 - connection % options.threads,
                                .queue = plan.queues[queue],
                                .routing_key = options.RoutingKeyOf(plan.queues[queue]),
                                .reaches = {}});
    }
  }
  if (plan.loss_checked) {
    const auto reach = ReachOf(options, plan);
    for (Plan::PlannedProducer& producer : plan.producers) {
      const auto found = reach.find(reach.contains("") ? "" : producer.routing_key);
      if (found != reach.end()) producer.reaches = found->second;
    }
  }
  return plan;
}

}  // namespace warren::load
