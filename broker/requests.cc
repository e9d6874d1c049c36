// Broker: requests of other threads that wait for a shard or a backend.
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "base/threads/awaited.h"
#include "broker/broker.h"
#include "broker/clients/client_context.h"
#include "broker/ports/reply_status.h"
#include "broker/standby/host/site_host.h"
#include "cluster/catalog/unfinished_restore.h"

namespace warren::broker {
namespace {

using replication::Shard;
using replication::ShardNo;

// Calls begin(shard, answer) on the shard and waits until answer(result) is called.
template <typename Result, typename Begin>
Result Await(replication::Node& node, ShardNo shard, Begin begin) {
  return base::Await<Result>([&](const auto& answer) {
    node.Post(shard, [&begin, answer](Shard& owner) { begin(owner, answer); });
  });
}

absl::StatusOr<uint64_t> Count(const DirectoryResult<MessagesGone>& result) {
  if (const auto* error = std::get_if<amqp::ReplyError>(&result)) return ToStatus(*error);
  return std::get<MessagesGone>(result).messages;
}

// Calls begin(answer), and waits until a backend calls answer(result). Returns nullopt if it does
// not do so in time.
template <typename Result, typename Begin>
std::optional<Result> AwaitBackend(Begin begin) {
  constexpr absl::Duration kBackendTimeout = absl::Seconds(30);
  base::Awaited<Result> answer;
  begin(answer.Callback());
  return answer.WaitFor(kBackendTimeout);
}

}  // namespace

Login Broker::LogIn(Credentials credentials, const Peer& peer) {
  const auto begin = [&](LoginFn done) {
    core_->shared().authenticator->LogIn(std::move(credentials), peer, std::move(done));
  };
  return AwaitBackend<Login>(begin).value_or(
      Login{.why_not = "the authentication backend did not answer in time", .is_error = true});
}

Answer Broker::Ask(const Principal& principal, const AccessRequest& asked) {
  AccessRequest request = asked;
  if (asked.kind == AccessRequest::Kind::kQueue)
    request.name = cluster::NameForPermissions(asked.name);
  cluster::AccessRules rules(1);
  const Decision decision = DecideFor(principal, request, *topology(), &rules);
  if (decision != Decision::kPending) return {.is_allowed = decision == Decision::kAllowed};
  const auto begin = [&](Principal::AnswerFn done) { principal.Ask(request, std::move(done)); };
  return AwaitBackend<Answer>(begin).value_or(Answer{.is_error = true});
}

absl::StatusOr<uint64_t> Broker::PurgeQueue(const QueuePointer& queue) {
  const ShardNo shard = node_->ShardOfGroup(queue->group);
  return Count(Await<DirectoryResult<MessagesGone>>(*node_, shard, [&](Shard&, auto answer) {
    on(shard).directory().PurgeQueue(queue, std::move(answer));
  }));
}

absl::StatusOr<uint64_t> Broker::DeleteQueue(const QueuePointer& queue, DeleteConditions conditions,
                                             const std::string& acting_user) {
  const ShardNo shard = node_->ShardOfGroup(queue->group);
  return Count(Await<DirectoryResult<MessagesGone>>(*node_, shard, [&](Shard&, auto answer) {
    on(shard).directory().DeleteQueueAs(acting_user, queue, conditions, std::move(answer));
  }));
}

std::optional<replication::GroupView> Broker::ViewGroup(replication::GroupId group) {
  std::optional<replication::GroupView> view;
  node_->Do(node_->ShardOfGroup(group), [&](Shard& shard) {
    if (const replication::Group* const found = shard.Find(group)) view = found->View();
  });
  return view;
}

void Broker::WithSites(absl::FunctionRef<void(SiteHost&)> task) {
  const replication::ShardNo home = core_->catalog().shard();
  node_->Do(home, [&](replication::Shard&) { task(on(home).sites()); });
}

void Broker::ReadCatalog(absl::FunctionRef<void(const cluster::Catalog&)> look) {
  node_->Do(core_->catalog().shard(), [&](Shard&) {
    if (core_->catalog().catalog() != nullptr) look(*core_->catalog().catalog());  // Has joined.
  });
}

uint64_t Broker::CloseConnections(absl::FunctionRef<bool(const Client&)> which,
                                  std::string_view reason, std::optional<Outage> outage) {
  uint64_t closed = 0;
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&](Shard&) { closed += on(shard).DisconnectIf(which, reason, outage); });
  }
  return closed;
}

bool Broker::EvictConsumer(uint64_t connection, uint16_t channel, std::string_view tag) {
  bool is_evicted = false;
  for (ShardNo shard = 0; shard < shards() && !is_evicted; ++shard) {
    node_->Do(shard, [&](Shard&) {
      // ShardBroker::NewClient() creates only objects of this class.
      auto* const client = static_cast<ClientContext*>(on(shard).FindClient(connection));
      is_evicted = client != nullptr && client->EvictConsumer(channel, tag);
    });
  }
  return is_evicted;
}

void Broker::ChangeAlarmLimits(absl::FunctionRef<void(AlarmConfig*)> change) {
  core_->shared().alarms.ChangeLimits(config_.alarms, change);
  const replication::ShardNo shard = core_->catalog().shard();
  node_->Do(shard, [this, shard](replication::Shard&) { on(shard).CheckResourcesNow(); });
}

void Broker::SetFeatures(const OptionalFeatures& features) {
  for (replication::ShardNo shard = 0; shard < shards(); ++shard) {
    node_->Do(shard, [&](replication::Shard&) { on(shard).SetFeatures(features); });
  }
}

void Broker::PublishEvent(Event event) {
  const replication::ShardNo shard = core_->catalog().shard();
  node_->Post(shard, [this, shard, event = std::move(event)](replication::Shard&) mutable {
    on(shard).PublishEvent(std::move(event));
  });
}

}  // namespace warren::broker
