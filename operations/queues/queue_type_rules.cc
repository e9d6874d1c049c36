#include "operations/queues/queue_type_rules.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cluster/catalog/queue_type_change.h"

namespace warren::operations {
namespace {

using Sentences = std::vector<std::string>;

constexpr char kPolicyRemedy[] = "; first set a policy for the new type that keeps this setting";

// An unset limit is infinite.
bool IsTighter(std::optional<uint64_t> after, std::optional<uint64_t> before) {
  return after && (!before || *after < *before);
}

void AddLengthObstacles(const queue::QueueConfig& before, const queue::QueueConfig& after,
                        const queue::Counts& counts, Sentences* to) {
  if (after.overflow != queue::Overflow::kDropHead) return;
  const bool is_limited = after.max_length || after.max_length_bytes;
  if (is_limited && before.overflow != queue::Overflow::kDropHead) {
    return to->push_back(
        "when it is full, it would drop its oldest messages instead of refusing new ones; first "
        "set a policy for the new type with the overflow reject-publish");
  }
  // Messages that are not ready count as soon as they are.
  const uint64_t messages = counts.total() + counts.delayed;
  if (IsTighter(after.max_length, before.max_length) && messages > *after.max_length) {
    to->push_back(absl::StrCat("it has ", messages, " messages, and would drop those above the ",
                               "max-length of ", *after.max_length, "; first consume them"));
  }
  const uint64_t bytes = counts.total_bytes() + counts.delayed_bytes;
  if (IsTighter(after.max_length_bytes, before.max_length_bytes) &&
      bytes > *after.max_length_bytes) {
    to->push_back(absl::StrCat("it has ", bytes, " bytes, and would drop the messages above the ",
                               "max-length-bytes of ", *after.max_length_bytes,
                               "; first consume them"));
  }
}

void AddMessageObstacles(const cluster::Queue& before, const cluster::Queue& after,
                         const queue::Counts& counts, Sentences* to) {
  AddLengthObstacles(before.config, after.config, counts, to);
  if (before.dead_letter.enabled && !after.dead_letter.enabled) {
    to->push_back(absl::StrCat("it would drop the messages that it now dead-letters to '",
                               before.dead_letter.exchange, "'", kPolicyRemedy));
  }
  if (counts.dead_letters > 0 &&
      after.config.dead_letter != queue::DeadLetterStrategy::kAtLeastOnce) {
    to->push_back(absl::StrCat("it would drop ", counts.dead_letters,
                               " dead letters that their target has not confirmed; wait for that"));
  }
  // The application's own limit returns with its first type.
  if (after.config.delivery_limit && !before.config.delivery_limit && !after.dead_letter.enabled &&
      !after.arguments.Find("x-delivery-limit")) {
    to->push_back(absl::StrCat("a policy would add a delivery-limit of ",
                               *after.config.delivery_limit,
                               ", which drops messages; first give the queue a "
                               "dead-letter-exchange, or exclude it from that policy"));
  }
  if (IsTighter(after.config.message_ttl, before.config.message_ttl) &&
      !after.dead_letter.enabled) {
    to->push_back(
        "a policy would add or shorten its message-ttl, which drops messages; first give the queue "
        "that message-ttl or a dead-letter-exchange, or exclude it from that policy");
  }
  if (IsTighter(after.config.expires, before.config.expires) && counts.consumers == 0 &&
      counts.total() + counts.delayed > 0) {
    to->push_back(
        "it has no consumers, and a policy with `expires` would delete it with its messages; first "
        "consume them, or exclude the queue from that policy");
  }
}

// Returns an empty text if the consumer keeps working. `consumers` is the number of all of them.
std::string ObstacleOf(const reports::Consumer& consumer, const TypeChange& change,
                       size_t consumers) {
  const cluster::Queue& after = change.after;
  if (consumer.channel().row().global_prefetch_count() > 0 && !after.traits().has_channel_prefetch)
    return "uses a global prefetch limit, which the new type refuses; use a limit per consumer";
  if (consumer.exclusive() && !after.traits().has_exclusive_consumers)
    return "is exclusive, which the new type does not enforce; cancel it first";
  if (consumer.exclusive() && (consumers > 1 || after.config.single_active_consumer))
    return "asks to be exclusive, which the new type would refuse; remove that flag";
  const auto timeout = [](const cluster::Queue& of) {
    return of.config.consumer_timeout == queue::Span{0} ? std::nullopt : of.config.consumer_timeout;
  };
  const double held = consumer.row().oldest_unacknowledged_seconds() * queue::kSecond;
  if (IsTighter(timeout(after), timeout(change.before)) &&
      held >= static_cast<double>(timeout(after).value_or(0)))
    return "has held a message for longer than the new consumer-timeout; wait, or raise that";
  return "";
}

// Returns the names of the arguments that only `one` has.
std::string ArgumentsOnlyOf(const cluster::Queue& one, const cluster::Queue& other) {
  std::vector<std::string> names;
  for (const auto& [name, value] : one.arguments.Unpack()) {
    // The rules of priority never change.
    if (name == cluster::kArgFirstDeclaration || name == "x-max-priority") continue;
    if (!other.arguments.view().Has(name)) names.push_back(name);
  }
  return absl::StrJoin(names, ", ");
}

std::string ReplicasText(const TypeChange& change) {
  const size_t now = change.before.members.size();
  size_t then = std::min<size_t>(change.after.target_group_size, change.nodes);
  if (change.after.traits().is_always_replicated) then = std::max(then, now);
  const char* const weakness = then == 1   ? "; the queue is unavailable while its node is down"
                               : then == 2 ? "; the queue waits while either node is down"
                                           : "";
  return absl::StrCat("replicas: ", now, " -> ", then, weakness);
}

// Returns how the standby would protect the queue less, or nothing.
std::string LostProtection(const cluster::Queue& before, const cluster::Queue& after) {
  using cluster::StandbyMode;
  if (before.standby_mode != StandbyMode::kExcluded && after.standby_mode == StandbyMode::kExcluded)
    return "a standby would no longer copy its messages";
  if (before.standby_mode == StandbyMode::kBoth && after.standby_mode != StandbyMode::kBoth)
    return "its confirms would no longer wait for the standby";
  const bool loses_limit = before.standby_lag_max != 0 && after.standby_lag_max == 0;
  return loses_limit ? "it would lose its standby-max-lag" : "";
}

std::string PrioritiesText(const queue::QueueConfig& config) {
  if (!config.max_priority) return "priorities stay those of a quorum queue";
  if (*config.max_priority == 0) return "priorities of messages stay without effect";
  return absl::StrCat("priorities stay 0 to ", unsigned{*config.max_priority}, " (x-max-priority)");
}

}  // namespace

Sentences ListObstacles(const TypeChange& change, const queue::Counts& counts,
                        const std::vector<reports::Consumer>& consumers) {
  constexpr size_t kObstaclesMax = 8;
  Sentences obstacles;
  AddMessageObstacles(change.before, change.after, counts, &obstacles);
  if (const std::string lost = LostProtection(change.before, change.after); !lost.empty()) {
    obstacles.push_back(absl::StrCat(
        lost, "; first give the policy for the new type the same keys ", "for the standby"));
  }
  const uint64_t bytes = counts.total_bytes() + counts.delayed_bytes;
  for (const auto& [node, room] : change.disk_room) {
    if (bytes <= room || obstacles.size() >= kObstaclesMax) continue;
    obstacles.push_back(absl::StrCat("a replica of its ", bytes, " bytes would raise the disk ",
                                     "alarm of ", node, ", which blocks all publishers; first ",
                                     "consume messages, or free disk space there"));
  }
  for (const reports::Consumer& consumer : consumers) {
    const std::string why = ObstacleOf(consumer, change, consumers.size());
    if (why.empty() || obstacles.size() >= kObstaclesMax) continue;
    obstacles.push_back(absl::StrCat("consumer '", consumer.row().consumer_tag(), "' on channel '",
                                     consumer.channel().row().name(), "' ", why));
  }
  return obstacles;
}

Sentences ListChangesOfBehaviour(const TypeChange& change) {
  const cluster::Queue& before = change.before;
  const cluster::Queue& after = change.after;
  const cluster::QueueTraits& traits = after.traits();
  Sentences changes = {ReplicasText(change), PrioritiesText(after.config)};
  changes.push_back(traits.has_exclusive_consumers ? "exclusive consumers are enforced"
                                                   : "the exclusive flag of consumers is ignored");
  if (!traits.has_channel_prefetch)
    changes.push_back("consumers on a channel with a global prefetch limit are refused");
  changes.push_back(absl::StrCat("redelivered messages ", traits.counts_deliveries ? "get" : "lose",
                                 " the header x-delivery-count"));
  if (traits.counts_deliveries && !after.config.delivery_limit)
    changes.push_back("no delivery limit is added");
  if (after.config.delivery_limit)
    changes.push_back("earlier deliveries count towards the delivery limit");
  if (const std::string names = ArgumentsOnlyOf(before, after); !names.empty())
    changes.push_back(absl::StrCat("these arguments lose their effect: ", names));
  if (const std::string names = ArgumentsOnlyOf(after, before); !names.empty())
    changes.push_back(absl::StrCat("these arguments take effect again: ", names));
  if (before.standby_mode != after.standby_mode || before.standby_lag_max != after.standby_lag_max)
    changes.push_back("the policy keys for the standby change");
  return changes;
}

}  // namespace warren::operations
