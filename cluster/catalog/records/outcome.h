#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "amqp/reply.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

// The result of a command.
struct Outcome {
  // Set if the command was refused; then nothing has changed. The texts are RabbitMQ's. The caller
  // sets ReplyError::method.
  std::optional<amqp::ReplyError> error;
  size_t step = 0;  // For a batch: the index of the refused step.

  bool made = false;  // DeclareQueue, DeclareExchange: the object was created.
  // DeclareQueue, DeleteQueue: the queue; null if it does not exist.
  std::shared_ptr<const Queue> queue;
  // DeclareExchange, DeleteExchange: the exchange; null if it does not exist.
  std::shared_ptr<const Exchange> exchange;

  // The command has succeeded without changing anything. Set by the host of the catalog.
  bool is_redundant = false;

  bool ok() const { return !error.has_value(); }
};

}  // namespace warren::cluster
