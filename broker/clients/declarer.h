// Declarer: declares, binds and deletes queues and exchanges for a client.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"

#include "amqp/table.h"
#include "base/callback.h"
#include "broker/access/access_cache.h"
#include "broker/clients/super_streams.h"
#include "broker/ports/directory.h"
#include "broker/ports/lifetime.h"

namespace warren::broker {

class ClientContext;

struct QueueDeclaration {
  std::string name = {};  // Empty: the broker generates one.
  bool durable = false;
  bool exclusive = false;
  bool auto_delete = false;
  amqp::Table arguments = {};
  std::string generated_prefix = "amq.gen-";
};

// Checks names, permissions and the ownership of exclusive queues, in the order in which RabbitMQ
// does, and passes the request to the Directory. It sets the vhost and the user of commands.
//
// Each function calls `done` once, possibly during the call, and possibly after the declarer was
// destroyed; a request that still waits for permissions or for the vhost's rate is dropped then.
//
// Thread safety: its shard only.
class Declarer {
 public:
  // Both pointers must outlive it.
  Declarer(ClientContext* client, AccessCache* access) : client_(*client), access_(*access) {}

  void DeclareQueue(QueueDeclaration declaration, ResultFn<QueueDeclared> done);
  // A passive declaration. With Counts::kNotNeeded, the queue is not asked and the counts are 0.
  enum class Counts : bool { kNotNeeded, kNeeded };
  void FindQueue(const std::string& name, Counts counts, ResultFn<QueueDeclared> done);
  bool HasQueue(std::string_view name) const;  // Checks no permission.
  void PurgeQueue(std::string name, ResultFn<MessagesGone> done);
  // A missing queue counts as deleted.
  void DeleteQueue(const std::string& name, DeleteConditions conditions,
                   ResultFn<MessagesGone> done);

  void DeclareExchange(cluster::DeclareExchange command, ResultFn<Changed> done);
  void FindExchange(const std::string& name, ResultFn<Changed> done);
  void DeleteExchange(const std::string& name, bool if_unused, ResultFn<Changed> done);

  void Bind(cluster::Binding binding, ResultFn<Changed> done);
  void Unbind(cluster::Binding binding, ResultFn<Changed> done);
  // The same for a binding whose key only encodes `key`, which the permission must allow.
  void BindFor(std::string key, cluster::Binding binding, ResultFn<Changed> done);
  // Only checks, records and charges the binding. For a subscriber that has no queue of its own.
  void AdmitBinding(std::string key, cluster::Binding binding, ResultFn<Changed> done);
  void UnbindFor(std::string key, cluster::Binding binding, ResultFn<Changed> done);
  // See Directory::FindBindings(). Needs the permissions of Bind() (CVE-2026-61837).
  void FindBindings(cluster::Binding like, ResultFn<Directory::Bindings> done);

  // These two check all permissions first. Their steps continue if the client disconnects.
  //
  // Creates the exchange, the partitions and the bindings, or none of them. The result
  // `is_redundant` if the exchange or a partition exists; nothing is changed then.
  void CreateSuperStream(SuperStream wanted, ResultFn<Changed> done);
  // Deletes the exchange and the streams that are bound to it. A missing exchange is an error.
  void DeleteSuperStream(const std::string& name, ResultFn<Changed> done);

  // Returns a queue from which the client may receive messages. For AccessCache::WhenDecided().
  DirectoryResult<QueuePointer> CheckRead(const Topology& topology, std::string_view name);
  // Returns the error for a queue that has gone during a request.
  amqp::ReplyError WhyGone(const cluster::Queue& queue) const;

 private:
  using Kind = AccessCache::Kind;
  void Submit(cluster::Command command,
              absl::AnyInvocable<Refusal(const Topology&, const cluster::Command&)> check,
              ResultFn<Changed> done);
  // Passes `checked` on if it is a refusal. Otherwise waits until the vhost may declare `objects`.
  void AwaitRate(uint64_t objects, Refusal checked, base::Callback<void(Refusal)> then);
  template <typename Fn>  // Returns a function for AccessCache::WhenDecided() that does that.
  auto AfterRate(uint64_t objects, Fn then) {
    return [this, objects, then = std::move(then)](const Refusal& checked) mutable {
      AwaitRate(objects, checked, std::move(then));
    };
  }
  void FindReplyQueue(const std::string& name, ResultFn<QueueDeclared> done) const;
  DirectoryResult<QueuePointer> UseQueue(const Topology& topology, std::string_view name) const;
  bool IsDown(const cluster::Queue& queue) const;
  Refusal CheckOwner(const cluster::Queue& queue) const;
  Refusal CheckQueue(const Topology& topology, const cluster::DeclareQueue& command,
                     bool is_server_named);
  Refusal CheckExchange(const Topology& topology, const cluster::DeclareExchange& command);
  Refusal CheckBinding(const Topology& topology, const cluster::Binding& binding,
                       std::string_view key);
  Refusal CheckSuperStream(const Topology& topology, const SuperStream& wanted);
  Refusal CheckTarget(const Topology& topology, Kind source_kind, const std::string& source,
                      const std::string& target, const std::string* key);

  ClientContext& client_;
  AccessCache& access_;
  Lifetime lifetime_;
};

// Refuses a name that AMQP 0-9-1 could not carry: longer than 255 bytes, or not UTF-8.
Refusal CheckShortName(const char* what, std::string_view name);

}  // namespace warren::broker
