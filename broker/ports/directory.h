// Directory: the interface of connections to the catalog and to queues.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "amqp/reply.h"
#include "base/callback.h"
#include "cluster/catalog/command.h"
#include "cluster/catalog/records.h"

namespace warren::broker {

// The result, or the refusal for the client. The caller sets the refusal's `method`.
template <typename T>
using DirectoryResult = std::variant<T, amqp::ReplyError>;

struct QueueDeclared {
  std::shared_ptr<const cluster::Queue> queue;
  uint64_t messages = 0;  // Ready messages.
  uint32_t consumers = 0;
};
struct MessagesGone {  // Messages that were purged, or deleted with the queue.
  uint64_t messages = 0;
};
struct Changed {};

struct DeleteConditions {
  bool if_unused = false;
  bool if_empty = false;
};

// Called by connections on their shard. Each call is answered exactly once, later, on the same
// shard. Every shard sees the change when the answer arrives. The caller may have been destroyed by
// then; the callback must check.
//
// The caller checks permissions, names and the limits of its connection. The Directory checks
// everything that depends on other clients: existence, equivalence, ownership, and limits of the
// vhost.
class Directory {
 public:
  virtual ~Directory() = default;

  // Answers when the queue is available. If an equivalent queue exists, returns that.
  virtual void DeclareQueue(cluster::DeclareQueue command,
                            base::Callback<void(DirectoryResult<QueueDeclared>)> done) = 0;
  // Returns the counts of an existing queue. For passive declarations, which count as use of the
  // queue.
  virtual void LookAtQueue(std::shared_ptr<const cluster::Queue> queue,
                           base::Callback<void(DirectoryResult<QueueDeclared>)> done) = 0;
  virtual void DeleteQueue(std::shared_ptr<const cluster::Queue> queue, DeleteConditions conditions,
                           base::Callback<void(DirectoryResult<MessagesGone>)> done) = 0;
  virtual void PurgeQueue(std::shared_ptr<const cluster::Queue> queue,
                          base::Callback<void(DirectoryResult<MessagesGone>)> done) = 0;

  // For all other commands: exchanges, bindings, users, policies and so on.
  virtual void Submit(cluster::Command command,
                      base::Callback<void(DirectoryResult<Changed>)> done) = 0;
};

}  // namespace warren::broker
