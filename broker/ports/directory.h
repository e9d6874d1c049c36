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
#include "cluster/catalog/records/command.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// The result, or the refusal for the client. The caller sets the refusal's `method`.
template <typename T>
using DirectoryResult = std::variant<T, amqp::ReplyError>;

template <typename T>
std::optional<amqp::ReplyError> RefusalOf(const DirectoryResult<T>& result) {
  const auto* const error = std::get_if<amqp::ReplyError>(&result);
  return error == nullptr ? std::nullopt : std::optional(*error);
}
template <typename T>
using ResultFn = base::Callback<void(DirectoryResult<T>)>;

struct QueueDeclared {
  std::shared_ptr<const cluster::Queue> queue;
  uint64_t messages = 0;  // Ready messages.
  uint64_t retrying = 0;  // Returned messages that wait for a delayed retry.
  uint32_t consumers = 0;
  bool is_new = false;          // This declaration has created the queue.
  cluster::NodeId leader = {};  // None if the counts do not come from a leader.
};
struct MessagesGone {  // Messages that were purged, or deleted with the queue.
  uint64_t messages = 0;
};
struct Changed {
  bool is_redundant = false;  // The catalog was already in the requested state.
};

struct DeleteConditions {
  bool if_unused = false;
  bool if_empty = false;
  // Messages in any state count. Only with `if_empty`, and only from protocol version 9 on.
  bool if_no_messages = false;
  bool if_expired = false;  // Only with `if_unused`, and only from protocol version 10 on.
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
  virtual void DeclareQueue(cluster::DeclareQueue command, ResultFn<QueueDeclared> done) = 0;
  // Returns the counts of an existing queue. For passive declarations, which count as use of the
  // queue.
  virtual void CountMessages(std::shared_ptr<const cluster::Queue> queue,
                             ResultFn<QueueDeclared> done) = 0;
  // Events name `user` as the cause of the change. Empty: the broker itself.
  virtual void DeleteQueueAs(const std::string& user, std::shared_ptr<const cluster::Queue> queue,
                             DeleteConditions conditions, ResultFn<MessagesGone> done) = 0;
  void DeleteQueue(std::shared_ptr<const cluster::Queue> queue, DeleteConditions conditions,
                   ResultFn<MessagesGone> done) {
    DeleteQueueAs({}, std::move(queue), conditions, std::move(done));
  }
  virtual void PurgeQueue(std::shared_ptr<const cluster::Queue> queue,
                          ResultFn<MessagesGone> done) = 0;

  // Returns the bindings that differ from `like` at most in their arguments. If `like` has no
  // source, returns all bindings to its destination.
  using Bindings = std::vector<std::shared_ptr<const cluster::Binding>>;
  virtual void FindBindings(cluster::Binding like, ResultFn<Bindings> done) = 0;
  // For all other commands: exchanges, bindings, users, policies and so on.
  virtual void SubmitAs(const std::string& user, cluster::Command command,
                        ResultFn<Changed> done) = 0;
  void Submit(cluster::Command command, ResultFn<Changed> done) {
    SubmitAs({}, std::move(command), std::move(done));
  }
};

}  // namespace warren::broker
