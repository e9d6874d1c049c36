#include "broker/clients/declarer.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "base/text/utf8.h"
#include "broker/clients/client_context.h"
#include "broker/events/audit.h"
#include "broker/ports/availability.h"
#include "broker/ports/reply_status.h"
#include "broker/publishing/reply_to.h"
#include "cluster/catalog/arguments.h"

namespace warren::broker {
namespace {

using amqp::Refuse;
using amqp::ReplyCode;

// Removes line breaks, like RabbitMQ. Clients that read names from a file may send them.
std::string GivenName(std::string_view name) {
  std::string given(name);
  std::erase_if(given, [](char c) { return c == '\r' || c == '\n'; });
  return given;
}

amqp::ReplyError DefaultExchangeRefused() {
  return Refuse(ReplyCode::kAccessRefused, "operation not permitted on the default exchange");
}

amqp::ReplyError Reserved(const char* kind, const std::string& name) {
  return Refuse(ReplyCode::kAccessRefused,
                absl::StrCat(kind, " name '", name, "' contains reserved prefix 'amq.*'"));
}

// Returns the exchange that a declaration names in `argument`, if the client's permissions for it
// must be checked. Returns null if there is none, or if the object exists with the same argument,
// which was checked before. `known`: the arguments of the existing object, or null.
const std::string* NewTarget(const amqp::Table& wanted, const amqp::PackedTable* known,
                             std::string_view argument) {
  const amqp::Value* value = wanted.Find(argument);
  const std::string* target = value == nullptr ? nullptr : value->AsString();
  const bool is_there =
      target != nullptr && known != nullptr && known->FindText(argument) == *target;
  return is_there ? nullptr : target;
}

std::string DeclaredType(const cluster::DeclareQueue& command, const cluster::Vhost& vhost) {
  const amqp::Value* wanted = command.arguments.Find("x-queue-type");
  return wanted != nullptr && wanted->AsString() != nullptr
             ? *wanted->AsString()
             : cluster::DefaultQueueType(command, vhost);
}

// A client may lose the generated name of a queue, so the queue must not be durable by its type.
Refusal CheckServerNamed(const cluster::DeclareQueue& command, const cluster::Vhost& vhost) {
  const std::string type = DeclaredType(command, vhost);
  const std::optional<cluster::QueueType> known = cluster::FindQueueType(type);
  if (!known || !cluster::TraitsOf(*known).is_always_durable) return std::nullopt;
  return Refuse(
      ReplyCode::kPreconditionFailed,
      absl::StrCat("Cannot declare a server-named queue for type rabbit_", type, "_queue"));
}

// If the command declares an existing quorum queue as a classic queue, replaces all that RabbitMQ's
// relaxed check ignores by the values of the queue.
void RelaxRedeclaration(const Topology& topology, cluster::DeclareQueue* command) {
  const VhostView* const vhost = topology.FindVhost(command->vhost);
  const QueuePointer* const found = vhost == nullptr ? nullptr : vhost->FindQueue(command->name);
  if (found == nullptr || (*found)->type != cluster::QueueType::kQuorum || command->exclusive ||
      DeclaredType(*command, vhost->record()) != "classic") {
    return;
  }
  amqp::Table arguments = (*found)->arguments.Unpack();
  for (const char* const name :
       {"x-dead-letter-exchange", "x-dead-letter-routing-key", "x-expires", "x-max-length",
        "x-max-length-bytes", "x-message-ttl", "x-single-active-consumer"}) {
    arguments.Erase(name);
    if (const amqp::Value* const value = command->arguments.Find(name)) arguments.Set(name, *value);
  }
  command->arguments = std::move(arguments);
  command->durable = true;
  command->auto_delete = false;
}

cluster::Binding InVhost(cluster::Binding binding, const std::string& vhost) {
  binding.vhost = vhost;
  binding.source = GivenName(binding.source);
  binding.destination = GivenName(binding.destination);
  return binding;
}

// Returns a function that passes a refusal to `done`, or else calls fn(queue, done).
template <typename T, typename Fn>
auto WithQueue(ResultFn<T> done, Fn fn) {
  return [done = std::move(done), fn](DirectoryResult<QueuePointer> found) mutable {
    if (auto* const error = std::get_if<amqp::ReplyError>(&found)) return done(std::move(*error));
    fn(std::get<QueuePointer>(std::move(found)), std::move(done));
  };
}

// Returns a callback that records the result in the audit log and passes it to `done`, also after
// the client has gone. Applications repeat their declarations all the time, so successes for which
// is_redundant(result) holds are left out.
template <typename T, typename IsRedundant>
ResultFn<T> Audited(ClientContext& client, AuditEntry entry, ResultFn<T> done,
                    IsRedundant is_redundant) {
  if (client.platform().audit == nullptr) return done;
  return [auditor = client.auditor(), entry = std::move(entry), done = std::move(done),
          is_redundant](DirectoryResult<T> result) mutable {
    if (const auto* const error = std::get_if<amqp::ReplyError>(&result)) {
      auditor->Record(entry, ToStatus(*error));
    } else if (is_redundant(std::get<T>(result))) {
      auditor->RecordNothing();
    } else {
      auditor->Record(entry, absl::OkStatus());
    }
    done(std::move(result));
  };
}

ResultFn<MessagesGone> AuditedOnQueue(ClientContext& client, base::LogName event,
                                      const std::string& queue, ResultFn<MessagesGone> done) {
  return Audited(client, {.event = event, .vhost = client.vhost(), .name = GivenName(queue)},
                 std::move(done), [](const MessagesGone&) { return false; });
}

}  // namespace

Refusal CheckShortName(const char* what, std::string_view name) {
  if (name.size() <= UINT8_MAX && base::IsUtf8(name)) return std::nullopt;
  return Refuse(ReplyCode::kPreconditionFailed,
                absl::StrCat(what, " must be UTF-8 text of at most 255 bytes"));
}

// ---- Finding queues -----------------------------------------------------------------------------

bool Declarer::IsDown(const cluster::Queue& queue) const {
  return client_.platform().is_down != nullptr && client_.platform().is_down(queue);
}

Refusal Declarer::CheckOwner(const cluster::Queue& queue) const {
  if (!queue.owner || *queue.owner == client_.owner()) return std::nullopt;
  return Refuse(
      ReplyCode::kResourceLocked,
      absl::StrCat("cannot obtain exclusive access to locked queue '", queue.name, "' in vhost '",
                   queue.vhost,
                   "'. It could be originally declared on another connection or the "
                   "exclusive property value does not match that of the original declaration."));
}

DirectoryResult<QueuePointer> Declarer::UseQueue(const Topology& topology,
                                                 std::string_view name) const {
  const VhostView* const vhost = topology.FindVhost(client_.vhost());
  if (vhost == nullptr) return VhostIsDown(client_.vhost());
  const QueuePointer* const queue = vhost->FindQueue(name);
  if (queue == nullptr) return NoSuch("queue", name, client_.vhost());
  if (Refusal refusal = CheckOwner(**queue)) return *std::move(refusal);
  if (IsDown(**queue)) return HomeIsDown(**queue);
  return *queue;
}

DirectoryResult<QueuePointer> Declarer::CheckRead(const Topology& topology, std::string_view name) {
  const std::string given = GivenName(name);
  Refusal refusal = access_.Check(topology, Right::kRead, Kind::kQueue, given);
  if (refusal) return *std::move(refusal);
  return UseQueue(topology, given);
}

bool Declarer::HasQueue(std::string_view name) const {
  const VhostView* const vhost = client_.platform().topology()->FindVhost(client_.vhost());
  return vhost != nullptr && vhost->FindQueue(name) != nullptr;
}

amqp::ReplyError Declarer::WhyGone(const cluster::Queue& queue) const {
  return IsDown(queue) ? HomeIsDown(queue) : NoSuch("queue", queue.name, queue.vhost);
}

// Declaring a reply queue creates nothing: it checks whether its consumer still exists.
void Declarer::FindReplyQueue(const std::string& name, ResultFn<QueueDeclared> done) const {
  const std::optional<ReplyAddress> address = ParseReplyName(name);
  if (name != kReplyQueue && !(address && client_.platform().replies->IsAwaited(*address))) {
    return done(NoSuch("queue", name, client_.vhost()));
  }
  auto queue = std::make_shared<cluster::Queue>();
  queue->name = name;
  done(QueueDeclared{.queue = std::move(queue), .consumers = 1});
}

void Declarer::FindQueue(const std::string& name, Counts counts, ResultFn<QueueDeclared> done) {
  if (IsReplyQueue(name)) return FindReplyQueue(name, std::move(done));
  access_.WhenDecided(
      [this, given = GivenName(name)](const Topology& topology) -> DirectoryResult<QueuePointer> {
        if (Refusal refusal = access_.CheckAny(topology, Kind::kQueue, given)) return *refusal;
        return UseQueue(topology, given);
      },
      WithQueue(std::move(done), [this, counts](QueuePointer queue, auto answer) {
        if (counts == Counts::kNotNeeded) return answer(QueueDeclared{.queue = std::move(queue)});
        client_.platform().directory->CountMessages(std::move(queue), std::move(answer));
      }));
}

// A refusal would make an application start again, with all its declarations. Only a request of an
// operator has a timeout.
void Declarer::AwaitRate(uint64_t objects, Refusal checked, base::Callback<void(Refusal)> then) {
  if (checked || objects == 0) return then(std::move(checked));
  client_.AwaitRate(DeclarationDemand(objects),
                    client_.protocol().is_request ? kRequestDelayMax : absl::InfiniteDuration(),
                    lifetime_.Guard(std::move(then)));
}

// ---- Changing queues ----------------------------------------------------------------------------

void Declarer::DeclareQueue(QueueDeclaration declaration, ResultFn<QueueDeclared> done) {
  if (IsReplyQueue(declaration.name)) return FindReplyQueue(declaration.name, std::move(done));
  const bool is_server_named = declaration.name.empty();
  const auto command = std::make_shared<cluster::DeclareQueue>();
  command->vhost = client_.vhost();
  command->name = is_server_named ? client_.GenerateName(GivenName(declaration.generated_prefix))
                                  : GivenName(declaration.name);
  // Exclusive queues are deleted with their connection anyway.
  command->durable = declaration.durable && !declaration.exclusive;
  command->auto_delete = declaration.auto_delete;
  if (declaration.exclusive) command->exclusive = client_.owner();
  command->arguments = std::move(declaration.arguments);
  command->default_type = client_.config().default_queue_type;
  command->members = {client_.platform().node};
  command->home_incarnation = client_.platform().incarnation;
  command->user = client_.DistinctUser();
  done = Audited(client_, AuditEntryOf(*command), std::move(done),
                 [existed = HasQueue(command->name)](const QueueDeclared& declared) {
                   return existed && !declared.is_new;
                 });
  access_.WhenDecided(
      [this, command, is_server_named](const Topology& topology) {
        return CheckQueue(topology, *command, is_server_named);
      },
      AfterRate(1, [this, command, done = std::move(done)](Refusal refusal) mutable {
        if (refusal) return done(*std::move(refusal));
        if (command->exclusive) done = client_.ExpectOwnQueue(std::move(done));
        if (client_.config().relaxes_redeclarations)
          RelaxRedeclaration(*client_.platform().topology(), command.get());
        client_.platform().directory->DeclareQueue(std::move(*command), std::move(done));
      }));
}

Refusal Declarer::CheckQueue(const Topology& topology, const cluster::DeclareQueue& command,
                             bool is_server_named) {
  const std::string& name = command.name;
  const VhostView* const vhost = topology.FindVhost(command.vhost);
  if (vhost == nullptr) return VhostIsDown(command.vhost);
  if (Refusal refusal = CheckShortName("the name of a queue", name)) return refusal;
  if (!is_server_named && name.starts_with("amq.")) return Reserved("queue", name);
  if (Refusal refusal = access_.Check(topology, Right::kConfigure, Kind::kQueue, name))
    return refusal;
  const QueuePointer* const found = vhost->FindQueue(name);
  const cluster::Queue* known = found == nullptr ? nullptr : found->get();
  // The cluster is about to delete such a queue, and the declaration waits for that.
  if (known != nullptr && known->is_temporary() && IsDown(*known)) {
    known = nullptr;
  }
  if (known != nullptr) {
    if (Refusal refusal = CheckOwner(*known)) return refusal;
    if (IsDown(*known)) return HomeIsDown(*known);
  }
  const std::string* const target = NewTarget(
      command.arguments, known == nullptr ? nullptr : &known->arguments, "x-dead-letter-exchange");
  if (target != nullptr) {
    const amqp::Value* const key = command.arguments.Find("x-dead-letter-routing-key");
    Refusal refusal = CheckTarget(topology, Kind::kQueue, name, *target,
                                  key == nullptr ? nullptr : key->AsString());
    if (refusal) return refusal;
  }
  if (known == nullptr && !command.durable && !command.exclusive &&
      !client_.config().permits_transient_queues) {
    return Refuse(ReplyCode::kInternalError,
                  "Feature `transient_nonexcl_queues` is deprecated. Its use is not permitted per "
                  "the configuration (deprecated_features.permit.transient_nonexcl_queues).");
  }
  return is_server_named ? CheckServerNamed(command, vhost->record()) : std::nullopt;
}

// The broker publishes dead letters and unroutable messages to `target` on the client's behalf, so
// the client needs the permissions for that (CVE-2026-67241, GHSA-8c56-38wg-g99q).
Refusal Declarer::CheckTarget(const Topology& topology, Kind source_kind, const std::string& source,
                              const std::string& target, const std::string* key) {
  if (Refusal refusal = access_.Check(topology, Right::kRead, source_kind, source)) return refusal;
  if (Refusal refusal = access_.Check(topology, Right::kWrite, Kind::kExchange, target))
    return refusal;
  return access_.CheckForwarding(topology, target, key);
}

void Declarer::PurgeQueue(std::string name, ResultFn<MessagesGone> done) {
  done = AuditedOnQueue(client_, "queue.purged", name, std::move(done));
  // The client may be gone by then.
  done = [losses = client_.platform().losses, vhost = client_.vhost(), user = client_.user(), name,
          done = std::move(done)](DirectoryResult<MessagesGone> result) mutable {
    if (const auto* const gone = std::get_if<MessagesGone>(&result); gone && losses != nullptr)
      losses->Record({vhost, LossReason::kPurged, name},
                     {.user = user, .messages = gone->messages});
    done(std::move(result));
  };
  access_.WhenDecided([this, name = std::move(name)](
                          const Topology& topology) { return CheckRead(topology, name); },
                      WithQueue(std::move(done), [this](const QueuePointer& queue, auto answer) {
                        client_.platform().directory->PurgeQueue(queue, std::move(answer));
                      }));
}

void Declarer::DeleteQueue(const std::string& name, DeleteConditions conditions,
                           ResultFn<MessagesGone> done) {
  done = AuditedOnQueue(client_, "queue.deleted", name, std::move(done));
  access_.WhenDecided(
      [this, given = GivenName(name)](const Topology& topology) -> DirectoryResult<QueuePointer> {
        Refusal refusal = access_.Check(topology, Right::kConfigure, Kind::kQueue, given);
        if (refusal) return *std::move(refusal);
        const VhostView* const vhost = topology.FindVhost(client_.vhost());
        if (vhost == nullptr) return VhostIsDown(client_.vhost());
        const QueuePointer* const queue = vhost->FindQueue(given);
        if (queue == nullptr) return QueuePointer();
        if (Refusal locked = CheckOwner(**queue)) return *std::move(locked);
        return *queue;
      },
      WithQueue(std::move(done), [this, conditions](const QueuePointer& queue, auto answer) {
        if (queue == nullptr) return answer(MessagesGone());
        client_.platform().directory->DeleteQueueAs(client_.user(), queue, conditions,
                                                    std::move(answer));
      }));
}

// ---- Exchanges ----------------------------------------------------------------------------------

void Declarer::Submit(cluster::Command command,
                      absl::AnyInvocable<Refusal(const Topology&, const cluster::Command&)> check,
                      ResultFn<Changed> done) {
  done = Audited(client_, AuditEntryOf(command, *client_.platform().topology()), std::move(done),
                 [](const Changed& changed) { return changed.is_redundant; });
  const bool declares = std::holds_alternative<cluster::DeclareExchange>(command) ||
                        std::holds_alternative<cluster::AddBinding>(command);
  const auto shared = std::make_shared<cluster::Command>(std::move(command));
  access_.WhenDecided(
      [shared, check = std::move(check)](const Topology& topology) mutable {
        return check(topology, *shared);
      },
      AfterRate(declares ? 1 : 0, [this, shared, done = std::move(done)](Refusal refusal) mutable {
        if (refusal) return done(*std::move(refusal));
        client_.platform().directory->SubmitAs(client_.user(), std::move(*shared), std::move(done));
      }));
}

void Declarer::DeclareExchange(cluster::DeclareExchange command, ResultFn<Changed> done) {
  command.vhost = client_.vhost();
  command.name = GivenName(command.name);
  command.user = client_.DistinctUser();
  Submit(
      std::move(command),
      [this](const Topology& topology, const cluster::Command& declare) {
        return CheckExchange(topology, std::get<cluster::DeclareExchange>(declare));
      },
      std::move(done));
}

Refusal Declarer::CheckExchange(const Topology& topology, const cluster::DeclareExchange& command) {
  const std::string& name = command.name;
  const VhostView* const vhost = topology.FindVhost(command.vhost);
  if (vhost == nullptr) return VhostIsDown(command.vhost);
  if (name.empty()) return DefaultExchangeRefused();
  if (Refusal refusal = CheckShortName("the name of an exchange", name)) return refusal;
  if (Refusal refusal = access_.Check(topology, Right::kConfigure, Kind::kExchange, name))
    return refusal;
  const ExchangeView* const known = vhost->FindExchange(name);
  if (known == nullptr && name.starts_with("amq.")) return Reserved("exchange", name);
  if (known == nullptr && client_.config().disabled_exchange_types.contains(command.type)) {
    return Refuse(ReplyCode::kPreconditionFailed,
                  absl::StrCat("unknown exchange type '", command.type,
                               "': its plugin is disabled on this node"));
  }
  const std::string* const target =
      NewTarget(command.arguments, known == nullptr ? nullptr : &known->record().arguments,
                "alternate-exchange");
  if (target == nullptr) return std::nullopt;
  return CheckTarget(topology, Kind::kExchange, name, *target, nullptr);
}

void Declarer::FindExchange(const std::string& name, ResultFn<Changed> done) {
  access_.WhenDecided(
      [this, given = GivenName(name)](const Topology& topology) -> DirectoryResult<Changed> {
        const VhostView* const vhost = topology.FindVhost(client_.vhost());
        if (vhost == nullptr) return VhostIsDown(client_.vhost());
        if (given.empty()) return DefaultExchangeRefused();
        if (Refusal refusal = access_.CheckAny(topology, Kind::kExchange, given)) return *refusal;
        if (vhost->FindExchange(given) == nullptr)
          return NoSuch("exchange", given, client_.vhost());
        return Changed();
      },
      std::move(done));
}

void Declarer::DeleteExchange(const std::string& name, bool if_unused, ResultFn<Changed> done) {
  cluster::DeleteExchange command;
  command.vhost = client_.vhost();
  command.name = GivenName(name);
  command.if_unused = if_unused;
  Submit(
      command,
      [this, given = command.name](const Topology& topology, const cluster::Command&) -> Refusal {
        if (given.empty()) return DefaultExchangeRefused();
        if (given.starts_with("amq.")) {
          return Refuse(ReplyCode::kAccessRefused,
                        absl::StrCat("deletion of system exchange '", given, "' in vhost '",
                                     client_.vhost(), "' not allowed"));
        }
        return access_.Check(topology, Right::kConfigure, Kind::kExchange, given);
      },
      std::move(done));
}

// ---- Bindings -----------------------------------------------------------------------------------

void Declarer::Bind(cluster::Binding binding, ResultFn<Changed> done) {
  std::string key = binding.key;
  BindFor(std::move(key), std::move(binding), std::move(done));
}

void Declarer::Unbind(cluster::Binding binding, ResultFn<Changed> done) {
  std::string key = binding.key;
  UnbindFor(std::move(key), std::move(binding), std::move(done));
}

void Declarer::BindFor(std::string key, cluster::Binding binding, ResultFn<Changed> done) {
  Submit(
      cluster::AddBinding{InVhost(std::move(binding), client_.vhost())},
      [this, key = std::move(key)](const Topology& topology,
                                   const cluster::Command& command) -> Refusal {
        const cluster::Binding& added = std::get<cluster::AddBinding>(command).binding;
        if (Refusal refusal = CheckBinding(topology, added, key)) return refusal;
        if (added.kind == cluster::DestinationKind::kQueue) return std::nullopt;
        // Any key can pass a binding: a message with CC or BCC keeps all of its keys.
        return access_.CheckForwarding(topology, added.destination, nullptr);
      },
      std::move(done));
}

void Declarer::AdmitBinding(std::string key, cluster::Binding binding, ResultFn<Changed> done) {
  binding = InVhost(std::move(binding), client_.vhost());
  done =
      Audited(client_, AuditEntryOf(cluster::AddBinding{binding}, *client_.platform().topology()),
              std::move(done), [](const Changed&) { return false; });
  access_.WhenDecided(
      [this, binding = std::move(binding), key = std::move(key)](const Topology& topology) {
        return CheckBinding(topology, binding, key);
      },
      AfterRate(1, [done = std::move(done)](Refusal refusal) mutable {
        refusal ? done(*std::move(refusal)) : done(Changed());
      }));
}

void Declarer::UnbindFor(std::string key, cluster::Binding binding, ResultFn<Changed> done) {
  Submit(
      cluster::RemoveBinding{InVhost(std::move(binding), client_.vhost())},
      [this, key = std::move(key)](const Topology& topology, const cluster::Command& command) {
        return CheckBinding(topology, std::get<cluster::RemoveBinding>(command).binding, key);
      },
      std::move(done));
}

void Declarer::FindBindings(cluster::Binding like, ResultFn<Directory::Bindings> done) {
  like = InVhost(std::move(like), client_.vhost());
  access_.WhenDecided(
      [this, like](const Topology& topology) { return CheckBinding(topology, like, like.key); },
      [this, like, done = std::move(done)](Refusal refusal) mutable {
        if (refusal) return done(*std::move(refusal));
        client_.platform().directory->FindBindings(std::move(like), std::move(done));
      });
}

Refusal Declarer::CheckBinding(const Topology& topology, const cluster::Binding& binding,
                               std::string_view key) {
  const VhostView* const vhost = topology.FindVhost(binding.vhost);
  if (vhost == nullptr) return VhostIsDown(binding.vhost);
  const bool to_queue = binding.kind == cluster::DestinationKind::kQueue;
  if (to_queue && IsReplyQueue(binding.destination)) {
    return Refuse(ReplyCode::kAccessRefused,
                  "cannot bind or unbind to a volatile (direct reply-to) queue");
  }
  if (binding.source.empty() || (!to_queue && binding.destination.empty())) {
    return DefaultExchangeRefused();
  }
  if (Refusal refusal = CheckShortName("a binding key", binding.key)) return refusal;
  const Kind kind = to_queue ? Kind::kQueue : Kind::kExchange;
  if (Refusal refusal = access_.Check(topology, Right::kWrite, kind, binding.destination))
    return refusal;
  if (Refusal refusal = access_.Check(topology, Right::kRead, Kind::kExchange, binding.source))
    return refusal;
  const QueuePointer* const queue = to_queue ? vhost->FindQueue(binding.destination) : nullptr;
  if (queue != nullptr) {
    if (Refusal refusal = CheckOwner(**queue)) return refusal;
  }
  const ExchangeView* const source = vhost->FindExchange(binding.source);
  if (source == nullptr || source->kind() != ExchangeKind::kTopic) return std::nullopt;
  return access_.CheckKey(topology, Right::kRead, binding.source, key);
}

}  // namespace warren::broker
