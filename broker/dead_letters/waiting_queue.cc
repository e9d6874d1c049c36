#include "broker/dead_letters/waiting_queue.h"

#include "absl/strings/str_cat.h"

#include "broker/routing/stable_hash.h"

namespace warren::broker {
namespace {

constexpr char kWaitingPrefix[] = "amq.dead-letters-";
constexpr char kSourceArgument[] = "x-dead-letters-of";
constexpr char kKeyArgument[] = "x-dead-letter-routing-key";
constexpr char kProtectedArgument[] = "x-dead-letters-protected";
constexpr int kWaitingQueueExpiresMs = 120'000;  // Once it is empty and its source is gone.

// A restore or a promotion changes the groups, so the group alone is not unique.
std::string NameOfWaitingQueue(const cluster::Queue& source) {
  return absl::StrCat(kWaitingPrefix, absl::Hex(StableHash(source.name, source.group.value())));
}

}  // namespace

cluster::DeclareQueue WaitingQueueOf(const cluster::Queue& source) {
  const bool is_confirmed = source.config.dead_letter == queue::DeadLetterStrategy::kAtLeastOnce;
  cluster::DeclareQueue command;
  command.vhost = source.vhost;
  command.name = NameOfWaitingQueue(source);
  command.if_exists = cluster::IfExists::kKeep;
  command.arguments = {{"x-queue-type", "quorum"},
                       {"x-internal-purpose", "dead-letters"},
                       {kSourceArgument, source.name},
                       {"x-dead-letter-exchange", source.dead_letter.exchange},
                       {"x-dead-letter-strategy", is_confirmed ? "at-least-once" : "at-most-once"},
                       {"x-overflow", "reject-publish"},
                       {"x-message-ttl", 0},  // A restore may append letters as ordinary messages.
                       {"x-expires", kWaitingQueueExpiresMs}};
  if (source.dead_letter.routing_key)
    command.arguments.Set(kKeyArgument, *source.dead_letter.routing_key);
  if (source.standby_mode == cluster::StandbyMode::kBoth)
    command.arguments.Set(kProtectedArgument, true);
  return command;
}

bool TakesLettersOf(const cluster::Queue& waiting, const cluster::Queue& source) {
  return !waiting.copy_of && waiting.name == NameOfWaitingQueue(source) &&
         waiting.dead_letter.exchange == source.dead_letter.exchange &&
         SourceOfLettersIn(waiting).routing_key == source.dead_letter.routing_key;
}

bool IsWaitingQueue(const cluster::Queue& queue) { return queue.name.starts_with(kWaitingPrefix); }

// Policies match waiting queues too, so only their arguments count.
LetterSource SourceOfLettersIn(const cluster::Queue& queue) {
  if (!IsWaitingQueue(queue)) {
    return {.name = queue.name,
            .routing_key = queue.dead_letter.routing_key,
            .is_protected = queue.standby_mode == cluster::StandbyMode::kBoth};
  }
  const std::optional<std::string_view> key = queue.arguments.FindText(kKeyArgument);
  return {.name = queue.arguments.FindText(kSourceArgument).value_or(queue.name),
          .routing_key = key ? std::optional(std::string(*key)) : std::nullopt,
          .is_protected = queue.arguments.Find(kProtectedArgument).has_value()};
}

}  // namespace warren::broker
