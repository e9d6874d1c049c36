#include "server/monitoring/balance_metrics.h"

#include <array>
#include <string>
#include <string_view>

namespace warren::server {
namespace {

using queue::DeadLetterStrategy;
using queue::DeathReason;

// The series are those of RabbitMQ: its classic queues have no delivery limit and no at-least-once.
void AddDeaths(const broker::DeathCounts& deaths, MetricsText* page) {
  constexpr std::array<std::string_view, 3> kStrategies = {"disabled", "at_most_once",
                                                           "at_least_once"};
  const auto add = [&](std::string_view name, std::string_view help, DeathReason reason) {
    page->Family(name, MetricsText::Type::kCounter, help);
    for (size_t i = 0; i < kStrategies.size(); ++i) {
      const bool is_kept = static_cast<DeadLetterStrategy>(i) == DeadLetterStrategy::kAtLeastOnce;
      const uint64_t classic = deaths.classic[i][reason];
      if (classic > 0 || (!is_kept && reason != DeathReason::kDeliveryLimit)) {
        page->Value(classic, {{"queue_type", "rabbit_classic_queue"},
                              {"dead_letter_strategy", kStrategies[i]}});
      }
      const uint64_t quorum = deaths.quorum[i][reason];
      if (quorum > 0 || !is_kept || reason != DeathReason::kMaxLength) {
        page->Value(quorum, {{"queue_type", "rabbit_quorum_queue"},
                             {"dead_letter_strategy", kStrategies[i]}});
      }
    }
  };
  add("global_messages_dead_lettered_maxlen_total",
      "Messages dead-lettered or discarded because the queue was full.", DeathReason::kMaxLength);
  add("global_messages_dead_lettered_expired_total",
      "Messages dead-lettered or discarded because they expired.", DeathReason::kExpired);
  add("global_messages_dead_lettered_rejected_total",
      "Messages dead-lettered or discarded because a consumer rejected them.",
      DeathReason::kRejected);
  add("global_messages_dead_lettered_delivery_limit_total",
      "Messages dead-lettered or discarded because they reached the delivery limit.",
      DeathReason::kDeliveryLimit);
  constexpr auto kKept = static_cast<size_t>(DeadLetterStrategy::kAtLeastOnce);
  page->Counter("global_messages_dead_lettered_confirmed_total",
                "At-least-once dead letters that their targets have confirmed.",
                deaths.quorum[kKept].Sum(),
                {{"queue_type", "rabbit_quorum_queue"}, {"dead_letter_strategy", "at_least_once"}});
}

}  // namespace

void AddLossMetrics(const NodeSnapshot& node, MetricsText* page) {
  AddDeaths(node.deaths, page);
  page->Counter("warren_messages_discarded_total",
                "Messages that were dropped as unroutable, or died and reached no other queue.",
                node.totals.discarded);
  if (node.losses.empty()) return;
  page->Family("warren_vhost_messages_not_consumed_total", MetricsText::Type::kCounter,
               "This node's part of the totals of `warrenctl balance`.");
  for (const auto& [vhost, account] : node.losses) {
    for (size_t i = 0; i < static_cast<size_t>(broker::LossReason::kLost); ++i) {
      page->Value(account.counts.values[i],
                  {{"vhost", vhost}, {"reason", broker::kLossReasonNames[i]}});
    }
  }
  page->Family("warren_vhost_loss_events", MetricsText::Type::kGauge,
               "Losses of nodes, majorities or sites that `warrenctl balance` lists.");
  for (const auto& [vhost, account] : node.losses)
    page->Value(uint64_t{account.events.size()}, {{"vhost", vhost}});
}

void AddBalanceMetrics(std::span<const broker::QueueRow> led, MetricsText* page) {
  // Most queues use few of the entries, so those that are 0 are left out.
  const auto add = [&](std::string_view name, std::string_view help, std::string_view label,
                       const auto& names, auto tally) {
    bool has_family = false;
    for (const broker::QueueRow& row : led) {
      for (size_t i = 0; row.balance && i < names.size(); ++i) {
        const uint64_t messages = ((*row.balance).*tally).values[i];
        if (messages == 0) continue;
        if (!std::exchange(has_family, true)) page->Family(name, MetricsText::Type::kCounter, help);
        page->Value(messages,
                    {{"vhost", row.queue->vhost}, {"queue", row.queue->name}, {label, names[i]}});
      }
    }
  };
  add("warren_queue_messages_in_total", "Messages that have entered the queue.", "way",
      queue::kArrivalNames, &queue::Balance::in);
  add("warren_queue_messages_out_total", "Messages that have left the queue.", "way",
      queue::kDepartureNames, &queue::Balance::out);
  add("warren_queue_messages_died_total", "Messages that have died, by what became of them.",
      "fate", queue::kFateNames, &queue::Balance::fates);
  bool has_family = false;
  for (const broker::QueueRow& row : led) {
    if (!row.balance) continue;
    if (!std::exchange(has_family, true)) {
      page->Family("warren_queue_messages_discarded_total", MetricsText::Type::kCounter,
                   "Messages that have died and reached no other queue.");
    }
    page->Value(row.balance->Discarded(),
                {{"vhost", row.queue->vhost}, {"queue", row.queue->name}});
  }
}

}  // namespace warren::server
