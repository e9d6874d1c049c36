#include "broker/dead_letters/waiting_queue.h"

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/messages/message.h"
#include "broker/routing/stable_hash.h"
#include "cluster/catalog/effective_config.h"

namespace warren::broker {
namespace {

constexpr char kWaitingPrefix[] = "amq.dead-letters-";
constexpr char kSourceArgument[] = "x-dead-letters-of";
constexpr char kKeyArgument[] = "x-dead-letter-routing-key";
constexpr char kProtectedArgument[] = "x-dead-letters-protected";
constexpr char kLocalArgument[] = "x-dead-letters-local";  // The catalog reads it.
constexpr int kWaitingQueueExpiresMs = 120'000;  // Once it is empty and its source is gone.

constexpr char kMixedSuffix[] = "-mixed";
constexpr int kPlainWaitingQueuesMax = 3;  // Of one source.

// A restore or a promotion changes the groups, so the group alone is not unique.
std::string NameOfWaitingQueue(const cluster::Queue& source, int number = 1) {
  return absl::StrCat(kWaitingPrefix, absl::Hex(StableHash(source.name, source.group.value())),
                      number == 1 ? "" : absl::StrCat("-", number));
}

std::string ChooseWaitingQueue(const cluster::Queue& source, const Topology& topology) {
  std::optional<std::string> unused;
  for (int number = 1; number <= kPlainWaitingQueuesMax; ++number) {
    std::string name = NameOfWaitingQueue(source, number);
    const QueuePointer* const waiting = topology.FindVhost(source.vhost)->FindQueue(name);
    if (waiting != nullptr && TakesLettersOf(**waiting, source)) return name;
    if (waiting == nullptr && !unused) unused = name;
  }
  return unused.value_or(NameOfWaitingQueue(source) + kMixedSuffix);
}

bool IsAtLeastOnce(const cluster::Queue& queue) {
  return queue.config.dead_letter == queue::DeadLetterStrategy::kAtLeastOnce;
}

bool IsLocal(const cluster::Queue& queue) {
  return queue.standby_mode == cluster::StandbyMode::kExcluded;
}

}  // namespace

bool IsDeleted(const cluster::Queue& source, const Topology& topology) {
  const QueuePointer* const present = topology.FindVhost(source.vhost)->FindQueue(source.name);
  return present == nullptr || (*present)->group != source.group;
}

cluster::DeclareQueue WaitingQueueOf(const cluster::Queue& source, const Topology& topology) {
  const bool is_confirmed = IsAtLeastOnce(source);
  cluster::DeclareQueue command;
  command.vhost = source.vhost;
  command.name = ChooseWaitingQueue(source, topology);
  command.if_exists = cluster::IfExists::kKeep;
  command.arguments = {{"x-queue-type", "quorum"},
                       {"x-internal-purpose", "dead-letters"},
                       {kSourceArgument, source.name},
                       {"x-dead-letter-exchange", source.dead_letter.exchange},
                       {"x-dead-letter-strategy", is_confirmed ? "at-least-once" : "at-most-once"},
                       {"x-overflow", "reject-publish"},
                       {"x-message-ttl", 0},  // An ordinary message would stay for ever.
                       {"x-expires", kWaitingQueueExpiresMs}};
  if (source.dead_letter.routing_key)
    command.arguments.Set(kKeyArgument, *source.dead_letter.routing_key);
  if (source.standby_mode == cluster::StandbyMode::kBoth)
    command.arguments.Set(kProtectedArgument, true);
  if (IsLocal(source)) command.arguments.Set(kLocalArgument, true);
  if (is_confirmed && source.target_group_size > cluster::kGroupSizeByDefault)
    command.arguments.Set("x-quorum-initial-group-size", int64_t{source.target_group_size});
  return command;
}

bool TakesLettersOf(const cluster::Queue& waiting, const cluster::Queue& source) {
  const LetterSource known = SourceOfLettersIn(waiting);
  const bool is_weaker = (IsAtLeastOnce(source) && !IsAtLeastOnce(waiting)) ||
                         (SourceOfLettersIn(source).is_protected && !known.is_protected);
  const bool has_route = waiting.dead_letter.exchange == source.dead_letter.exchange &&
                         known.routing_key == source.dead_letter.routing_key;
  return !waiting.copy_of && waiting.name.starts_with(NameOfWaitingQueue(source)) &&
         (has_route || IsMixed(waiting)) && !is_weaker && IsLocal(waiting) == IsLocal(source);
}

bool IsMixed(const cluster::Queue& queue) {
  return IsWaitingQueue(queue) && queue.name.ends_with(kMixedSuffix);
}

base::BytesChain PackWithRoute(const cluster::Queue& source, const base::BytesChain& content) {
  amqp::Properties properties;
  properties.reply_to = source.dead_letter.routing_key;
  const std::string encoded = properties.Encode();
  return PackMessage(
      {.exchange = source.dead_letter.exchange, .routing_key = "", .properties = encoded}, content);
}

std::optional<base::Bytes> UnpackRoute(const base::Bytes& packed, cluster::Queue* mixed) {
  const absl::StatusOr<Message> message = Message::Parse(packed);
  if (!message.ok()) return std::nullopt;
  mixed->dead_letter.exchange = message->exchange();
  mixed->dead_letter.routing_key = message->DecodeProperties().reply_to;
  return message->body();
}

bool IsWaitingQueue(const cluster::Queue& queue) { return queue.name.starts_with(kWaitingPrefix); }

LetterSource SourceOfLettersIn(const cluster::Queue& queue) {
  if (!IsWaitingQueue(queue)) {
    return {.name = queue.name,
            .routing_key = queue.dead_letter.routing_key,
            .is_protected = queue.standby_mode == cluster::StandbyMode::kBoth};
  }
  return {.name = queue.arguments.FindText(kSourceArgument).value_or(queue.name),
          .routing_key = queue.dead_letter.routing_key,
          .is_protected = queue.arguments.Find(kProtectedArgument).has_value()};
}

}  // namespace warren::broker
