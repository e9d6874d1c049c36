#include "broker/clients/super_streams.h"

#include <algorithm>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "broker/clients/client_context.h"
#include "broker/clients/declarer.h"
#include "broker/events/audit.h"
#include "broker/ports/availability.h"
#include "broker/ports/reply_status.h"

namespace warren::broker {
namespace {

amqp::ReplyError InvalidSuperStream(const SuperStream& wanted, const std::string& why) {
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed,
                      absl::StrCat("invalid super stream '", wanted.name, "': ", why));
}

Refusal CheckSuperStreamNames(const SuperStream& wanted, size_t partitions_max) {
  const std::vector<std::string>& partitions = wanted.partitions;
  if (partitions.empty() || partitions.size() > partitions_max) {
    return InvalidSuperStream(wanted,
                              absl::StrCat("it must have 1 to ", partitions_max, " partitions"));
  }
  if (wanted.binding_keys.size() != partitions.size()) {
    return InvalidSuperStream(wanted, "it must have one binding key for each partition");
  }
  if (std::set(partitions.begin(), partitions.end()).size() != partitions.size()) {
    return InvalidSuperStream(wanted, "two partitions have the same name");
  }
  for (size_t i = 0; i <= partitions.size(); ++i) {
    const std::string& name = i < partitions.size() ? partitions[i] : wanted.name;
    if (Refusal refusal = CheckShortName("the name of a stream", name)) return refusal;
    if (name.empty() || name.starts_with("amq.") ||
        name.find_first_of("\r\n") != std::string::npos) {
      return InvalidSuperStream(wanted, "a name is empty, begins with 'amq.' or has a line break");
    }
  }
  for (const std::string& key : wanted.binding_keys) {
    if (Refusal refusal = CheckShortName("a binding key", key)) return refusal;
  }
  return std::nullopt;
}

// Creates or deletes one super stream, and keeps itself alive until then. The exchange and all
// bindings appear and disappear in one step, so no client hashes its keys to a part of the
// partitions.
class SuperStreamChange : public std::enable_shared_from_this<SuperStreamChange> {
 public:
  SuperStreamChange(ClientContext& client, SuperStream subject, ResultFn<Changed> done)
      : platform_(client.platform()),
        auditor_(client.auditor()),
        user_(client.DistinctUser()),
        vhost_(client.vhost()),
        subject_(std::move(subject)),
        done_(std::move(done)) {}

  void Create() {
    if (streams_.size() == subject_.partitions.size()) return CreateExchange();
    cluster::DeclareQueue command;
    command.vhost = vhost_;
    command.name = subject_.partitions[streams_.size()];
    command.arguments = subject_.arguments;
    command.arguments.Set("x-queue-type", "stream");
    if (command.arguments.Find("x-queue-leader-locator") == nullptr) {
      command.arguments.Set("x-queue-leader-locator", "balanced");
    }
    command.members = {platform_.node};
    command.home_incarnation = platform_.incarnation;
    command.user = user_;
    auto go_on = [self = shared_from_this(),
                  entry = AuditEntryOf(command)](const DirectoryResult<QueueDeclared>& result) {
      const auto* const declared = std::get_if<QueueDeclared>(&result);
      const bool existed = declared != nullptr && !declared->is_new;
      if (existed) self->result_ = Changed{.is_redundant = true};
      if (existed || !self->Record(entry, RefusalOf(result))) return self->DeleteStreams();
      self->streams_.push_back(declared->queue);
      self->Create();
    };
    platform_.directory->DeclareQueue(std::move(command), std::move(go_on));
  }

  void Delete(std::vector<QueuePointer> streams) {
    streams_ = std::move(streams);
    const cluster::Command command = cluster::DeleteExchange{vhost_, subject_.name};
    platform_.directory->SubmitAs(
        user_, command,
        [self = shared_from_this(), entry = AuditEntryOf(command, *platform_.topology())](
            const DirectoryResult<Changed>& result) {
          if (!self->Record(entry, RefusalOf(result))) self->streams_.clear();
          self->DeleteStreams();
        });
  }

 private:
  void CreateExchange() {
    cluster::DeclareExchange exchange;
    exchange.vhost = vhost_;
    exchange.name = subject_.name;
    exchange.arguments.Set(kSuperStreamArgument, true);
    exchange.user = user_;
    cluster::Batch batch{.steps = {exchange}};
    for (size_t i = 0; i < streams_.size(); ++i) {
      batch.steps.emplace_back(cluster::AddBinding{
          {.vhost = vhost_,
           .source = subject_.name,
           .destination = subject_.partitions[i],
           .key = subject_.binding_keys[i],
           .arguments = {{std::string(kPartitionOrderArgument), static_cast<int64_t>(i)}}}});
    }
    platform_.directory->SubmitAs(
        user_, std::move(batch),
        [self = shared_from_this(), entry = AuditEntryOf(exchange, *platform_.topology())](
            const DirectoryResult<Changed>& result) {
          if (self->Record(entry, RefusalOf(result))) self->streams_.clear();
          self->DeleteStreams();
        });
  }

  // The last step. It stops at an error, because each further attempt could wait as long.
  void DeleteStreams() {
    if (streams_.empty()) return done_(std::move(result_));
    const QueuePointer stream = std::move(streams_.back());
    streams_.pop_back();
    platform_.directory->DeleteQueueAs(
        user_, stream, {},
        [self = shared_from_this(), stream](const DirectoryResult<MessagesGone>& result) {
          const AuditEntry entry{
              .event = "queue.deleted", .vhost = stream->vhost, .name = stream->name};
          if (!self->Record(entry, RefusalOf(result))) self->streams_.clear();
          self->DeleteStreams();
        });
  }

  // Keeps the first error as the result. Returns whether the step has succeeded.
  bool Record(const AuditEntry& entry, const Refusal& refusal) {
    auditor_->Record(entry, refusal ? ToStatus(*refusal) : absl::OkStatus());
    if (refusal && !RefusalOf(result_)) result_ = *refusal;
    return !refusal;
  }

  const ClientPlatform& platform_;
  const std::shared_ptr<Auditor> auditor_;
  const std::string user_;
  const std::string vhost_;
  const SuperStream subject_;
  ResultFn<Changed> done_;
  std::vector<QueuePointer> streams_;  // Those that were created, or that must be deleted.
  DirectoryResult<Changed> result_ = Changed();
};

// Decodes no large value, which could not be a number.
int64_t OrderOf(const cluster::Binding& binding) {
  constexpr size_t kNumberBytesMax = 64;
  bool is_short = false;
  binding.arguments.view().ForEach([&](std::string_view name, char, std::string_view value) {
    is_short = name == kPartitionOrderArgument && value.size() <= kNumberBytesMax;
    return name != kPartitionOrderArgument;
  });
  const auto value = is_short ? binding.arguments.Find(kPartitionOrderArgument) : std::nullopt;
  int64_t order = value ? value->AsInteger().value_or(INT64_MAX) : INT64_MAX;
  const std::string* const text = value ? value->AsString() : nullptr;
  return text == nullptr || absl::SimpleAtoi(*text, &order) ? order : INT64_MAX;
}

}  // namespace

SuperStream SuperStreamWithKeys(const std::string& name, std::vector<std::string> binding_keys) {
  SuperStream made{.name = name, .binding_keys = std::move(binding_keys)};
  for (const std::string& key : made.binding_keys) {
    made.partitions.push_back(absl::StrCat(name, "-", key));
  }
  return made;
}

std::vector<const cluster::Binding*> PartitionsOf(const ExchangeView& exchange) {
  std::vector<std::pair<int64_t, const cluster::Binding*>> ordered;
  exchange.ForEachBindingToStream([&ordered](const cluster::Binding& binding) {
    ordered.emplace_back(OrderOf(binding), &binding);
  });
  std::ranges::sort(ordered, {}, [](const auto& each) {
    return std::tie(each.first, each.second->destination, each.second->key);
  });
  std::vector<const cluster::Binding*> bindings;
  bindings.reserve(ordered.size());
  for (const auto& [order, binding] : ordered) bindings.push_back(binding);
  return bindings;
}

// ---- The part of the Declarer -------------------------------------------------------------------

Refusal Declarer::CheckSuperStream(const Topology& topology, const SuperStream& wanted) {
  if (topology.FindVhost(client_.vhost()) == nullptr) return VhostIsDown(client_.vhost());
  for (const Right right : {Right::kConfigure, Right::kRead}) {
    if (Refusal refusal = access_.Check(topology, right, Kind::kExchange, wanted.name))
      return refusal;
  }
  for (const std::string& partition : wanted.partitions) {
    for (const Right right : {Right::kConfigure, Right::kWrite}) {
      if (Refusal refusal = access_.Check(topology, right, Kind::kQueue, partition)) return refusal;
    }
  }
  return std::nullopt;
}

void Declarer::CreateSuperStream(SuperStream wanted, ResultFn<Changed> done) {
  Refusal invalid = CheckSuperStreamNames(wanted, client_.config().super_stream_partitions_max);
  if (invalid) return done(*std::move(invalid));
  const auto shared = std::make_shared<const SuperStream>(std::move(wanted));
  access_.WhenDecided(
      [this, shared](const Topology& topology) -> DirectoryResult<Changed> {
        if (Refusal refusal = CheckSuperStream(topology, *shared)) return *std::move(refusal);
        const VhostView& vhost = *topology.FindVhost(client_.vhost());
        const auto exists = [&](const std::string& name) {
          return vhost.FindQueue(name) != nullptr;
        };
        return Changed{.is_redundant = vhost.FindExchange(shared->name) != nullptr ||
                                       std::ranges::any_of(shared->partitions, exists)};
      },
      [this, shared, done = std::move(done)](DirectoryResult<Changed> checked) mutable {
        if (const Refusal refusal = RefusalOf(checked)) {
          client_.auditor()->Record(
              {.event = "exchange.declared", .vhost = client_.vhost(), .name = shared->name},
              ToStatus(*refusal));
        } else if (!std::get<Changed>(checked).is_redundant) {
          auto create = [this, shared, done = std::move(done)](Refusal too_fast) mutable {
            if (too_fast) return done(*std::move(too_fast));
            std::make_shared<SuperStreamChange>(client_, *shared, std::move(done))->Create();
          };
          return AwaitRate(1 + 2 * shared->partitions.size(), std::nullopt, std::move(create));
        }
        done(std::move(checked));
      });
}

void Declarer::DeleteSuperStream(const std::string& name, ResultFn<Changed> done) {
  using Streams = std::vector<QueuePointer>;
  access_.WhenDecided(
      [this, name](const Topology& topology) -> DirectoryResult<Streams> {
        SuperStream found{.name = name};
        if (Refusal refusal = CheckSuperStream(topology, found)) return *std::move(refusal);
        const VhostView& vhost = *topology.FindVhost(client_.vhost());
        const ExchangeView* const exchange = vhost.FindExchange(name);
        if (exchange == nullptr) return NoSuch("exchange", name, client_.vhost());
        if (name.empty() || name.starts_with("amq.")) {
          return InvalidSuperStream(found, "a system exchange cannot be deleted");
        }
        std::set<std::string> names;
        exchange->ForEachBindingToStream(
            [&](const cluster::Binding& each) { names.insert(each.destination); });
        found.partitions.assign(names.begin(), names.end());
        if (Refusal refusal = CheckSuperStream(topology, found)) return *std::move(refusal);
        Streams streams;
        for (const std::string& each : names) streams.push_back(*vhost.FindQueue(each));
        return streams;
      },
      [this, name, done = std::move(done)](DirectoryResult<Streams> found) mutable {
        if (Refusal refusal = RefusalOf(found)) {
          client_.auditor()->Record(
              {.event = "exchange.deleted", .vhost = client_.vhost(), .name = name},
              ToStatus(*refusal));
          return done(*std::move(refusal));
        }
        std::make_shared<SuperStreamChange>(client_, SuperStream{.name = name}, std::move(done))
            ->Delete(std::get<Streams>(std::move(found)));
      });
}

}  // namespace warren::broker
