// Validation of queue arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/refusals.h"
#include "queue/types.h"
#include "replication/protocol/versions.h"

namespace warren::cluster {

// Refuses arguments of other queue types and invalid values, unless a version of RabbitMQ from 3.10
// to 4.3 accepts them. Unknown arguments are accepted. `protocol` is that of the cluster: older
// nodes refuse more, and all nodes must decide alike.
Refusal CheckQueueArguments(QueueType type, const amqp::Table& arguments, const Subject& subject,
                            uint32_t protocol = replication::kProtocolMax);
// Returns the accepted arguments that are invalid or of another type, separated by commas.
std::string IgnoredQueueArguments(QueueType type, const amqp::Table& arguments);

// The same for the arguments of a consumer.
Refusal CheckConsumerArguments(QueueType type, const amqp::Table& arguments,
                               const Subject& subject);
// Numbers are limited to their ranges, and other values are ignored.
int32_t ConsumerPriorityOf(const amqp::Table& arguments);
std::optional<queue::Span> ConsumerTimeoutOf(const amqp::Table& arguments);

// Returns false if only other queue types have this argument.
bool SupportsArgument(QueueType type, std::string_view name);

// Compares the arguments that the queue type supports. Other arguments may differ, as in RabbitMQ.
Refusal CompareQueueArguments(QueueType type, const amqp::Table& received,
                              const amqp::Table& current, const Subject& subject,
                              uint32_t protocol = replication::kProtocolMax);

// Returns the queue type for a declaration without x-queue-type: the default of the vhost or else
// of the node. Queues that are transient, exclusive or auto-delete are always classic queues.
std::string DefaultQueueType(const DeclareQueue& command, const Vhost& vhost);

// Sets `type` to the declared queue type. Refuses unknown types with 406.
Refusal ResolveQueueType(const DeclareQueue& command, const Vhost& vhost, const Subject& subject,
                         QueueType* type);

}  // namespace warren::cluster
