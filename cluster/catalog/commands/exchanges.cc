#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "cluster/catalog/applying.h"
#include "cluster/catalog/exchange_arguments.h"
#include "cluster/catalog/policies.h"
#include "cluster/catalog/removing.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {
namespace {

using amqp::ReplyCode;

constexpr std::string_view kReservedPrefix = "amq.";

Refusal Compare(const DeclareExchange& command, const Exchange& exchange, const Subject& subject,
                uint32_t protocol) {
  if (Refusal refusal = CompareField(subject, "type", command.type, exchange.type)) return refusal;
  if (Refusal refusal = CompareFlag(subject, "durable", command.durable, exchange.durable)) {
    return refusal;
  }
  if (Refusal refusal =
          CompareFlag(subject, "auto_delete", command.auto_delete, exchange.auto_delete)) {
    return refusal;
  }
  if (Refusal refusal = CompareFlag(subject, "internal", command.internal, exchange.internal)) {
    return refusal;
  }
  // RabbitMQ compares no arguments of its own for these types.
  const bool is_like_direct =
      protocol >= replication::kProtocolMirroredQueues &&
      (exchange.type == "x-consistent-hash" || exchange.type == "x-recent-history");
  return CompareExchangeArguments(is_like_direct ? "direct" : exchange.type, command.arguments,
                                  exchange.arguments.Unpack(), subject);
}

Refusal CheckNew(const DeclareExchange& command, const State& state, const Subject& subject) {
  if (Refusal refusal = CheckName("exchange", command.name)) return refusal;
  // Declared by a client, not by imported definitions.
  const bool by_client = command.if_exists == IfExists::kCompare;
  if (by_client && command.name.starts_with(kReservedPrefix)) {
    return amqp::Refuse(
        ReplyCode::kAccessRefused,
        absl::StrCat("exchange name '", command.name, "' contains reserved prefix 'amq.*'"));
  }
  const auto& cluster_max = state.settings().exchanges_max;
  if (by_client && cluster_max && state.exchanges() >= *cluster_max) {
    return PreconditionFailed(absl::StrCat("cannot declare exchange '", command.name,
                                           "': exchange limit in cluster (", *cluster_max,
                                           ") is reached"));
  }
  if (by_client) {
    if (Refusal refusal = CheckComparable(*state.FindVhost(command.vhost), subject)) return refusal;
  }
  if (Refusal refusal = CheckTable(ToText(subject), command.arguments)) return refusal;
  return CheckExchangeArguments(command.type, command.arguments, subject);
}

}  // namespace

Refusal Apply(const DeclareExchange& command, Work& work) {
  if (!IsExchangeType(command.type)) {
    return PreconditionFailed(absl::StrCat("invalid exchange type '", command.type, "'"));
  }
  const VhostContent* vhost = work.state.FindVhost(command.vhost);
  if (vhost == nullptr) return NoSuchVhost(command.vhost);
  if (command.name.empty()) return DefaultExchangeRefused();
  const Subject subject{.kind = "exchange", .name = command.name, .vhost = command.vhost};
  if (const Shared<Exchange>* found = work.state.FindExchange(command.vhost, command.name)) {
    if (command.if_exists == IfExists::kCompare) {
      if (Refusal refusal = Compare(command, **found, subject, work.state.settings().protocol))
        return refusal;
    }
    work.outcome.exchange = *found;
    return std::nullopt;
  }
  if (Refusal refusal = CheckNew(command, work.state, subject)) return refusal;

  Exchange exchange{.vhost = command.vhost,
                    .name = command.name,
                    .type = command.type,
                    .durable = command.durable,
                    .auto_delete = command.auto_delete,
                    .internal = command.internal,
                    .arguments = command.arguments,
                    .policy = {},
                    .alternate = {},
                    .user = command.user};
  Resolve(*vhost, &exchange);
  const auto made = std::make_shared<const Exchange>(std::move(exchange));
  work.state.PutExchange(made);
  work.changes.emplace_back(ExchangePut{made});
  work.outcome.exchange = made;
  work.outcome.made = true;
  return std::nullopt;
}

Refusal Apply(const DeleteExchange& command, Work& work) {
  const Subject subject{.kind = "exchange", .name = command.name, .vhost = command.vhost};
  if (command.name.empty()) return DefaultExchangeRefused();
  if (command.name.starts_with(kReservedPrefix)) {
    return amqp::Refuse(ReplyCode::kAccessRefused,
                        absl::StrCat("deletion of system ", ToText(subject), " not allowed"));
  }
  const Shared<Exchange>* found = work.state.FindExchange(command.vhost, command.name);
  // Deleting an exchange that does not exist is not an error.
  if (found == nullptr) return std::nullopt;
  if (command.if_unused && work.state.FindVhost(command.vhost)->bindings.HasSource(command.name)) {
    return PreconditionFailed(ToText(subject) + " in use");
  }
  const Shared<Exchange> exchange = *found;
  Remove(exchange, work);
  work.outcome.exchange = exchange;
  return std::nullopt;
}

}  // namespace warren::cluster
