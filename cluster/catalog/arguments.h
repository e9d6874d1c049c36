// Validation of queue arguments.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.h"
#include "cluster/catalog/command.h"
#include "cluster/catalog/records.h"
#include "cluster/catalog/refusals.h"

namespace warren::cluster {

// Refuses arguments that another queue type supports but this one does not, and invalid values.
// Unknown arguments are accepted.
Refusal CheckQueueArguments(QueueType type, const amqp::Table& arguments, const Subject& subject);

// The same for the arguments of a consumer.
Refusal CheckConsumerArguments(QueueType type, const amqp::Table& arguments,
                               const Subject& subject);

// Returns false if only other queue types have this argument.
bool SupportsArgument(QueueType type, std::string_view name);

// Compares the arguments that the queue type supports. Other arguments may differ, as in RabbitMQ.
Refusal CompareQueueArguments(QueueType type, const amqp::Table& received,
                              const amqp::Table& current, const Subject& subject);

// Returns the queue type for a declaration without x-queue-type: the default of the vhost or else
// of the node. Queues that are transient, exclusive or auto-delete are always classic queues.
std::string DefaultQueueType(const DeclareQueue& command, const Vhost& vhost);

// Sets `type` to the declared queue type. Refuses unknown types with 406.
Refusal ResolveQueueType(const DeclareQueue& command, const Vhost& vhost, const Subject& subject,
                         QueueType* type);

}  // namespace warren::cluster
