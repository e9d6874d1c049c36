// CatalogDirectory: a shard's interface to the catalog and to queues, for its connections.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "broker/catalog/catalog_host.h"
#include "broker/catalog/queue_reconciler.h"
#include "broker/ports/directory.h"
#include "broker/ports/metrics.h"
#include "broker/ports/queue_handle.h"
#include "replication/sharded_node.h"

namespace warren::broker {

// Forwards requests to the catalog's shard and to queues, and returns the answers. All objects in
// the platform must outlive it; answers may arrive after its destruction.
//
// Thread safety: its shard only.
class CatalogDirectory final : public Directory {
 public:
  struct Platform {
    replication::ShardedNode* node = nullptr;
    replication::Shard* shard = nullptr;
    QueueHandles* handles = nullptr;  // May be null.
    CatalogHost* catalog = nullptr;
    QueueReconciler* reconciler = nullptr;
    Counters* counters = nullptr;
    // The type of queues for which neither the declaration nor the vhost specifies one.
    cluster::QueueType default_type = cluster::QueueType::kClassic;
  };
  explicit CatalogDirectory(Platform platform) : platform_(platform) {}

  void DeclareQueue(cluster::DeclareQueue command, ResultFn<QueueDeclared> done) override;
  void CountMessages(std::shared_ptr<const cluster::Queue> queue,
                     ResultFn<QueueDeclared> done) override;
  void DeleteQueueAs(const std::string& user, std::shared_ptr<const cluster::Queue> queue,
                     DeleteConditions conditions, ResultFn<MessagesGone> done) override;
  void PurgeQueue(std::shared_ptr<const cluster::Queue> queue,
                  ResultFn<MessagesGone> done) override;
  void FindBindings(cluster::Binding like, ResultFn<Bindings> done) override;
  void SubmitAs(const std::string& user, cluster::Command command, ResultFn<Changed> done) override;

  // Call about once a second. Retries failed DropOwner commands, and ends requests to queues whose
  // only node has failed, or which do not answer in time.
  void Tick();

 private:
  using AnswerFn = replication::GroupRequestClient::AnswerFn;
  // A request to a queue, which may fail or lose its majority before it answers.
  struct Asked {
    std::shared_ptr<const cluster::Queue> queue;
    AnswerFn answer;  // Null after the answer.
    base::MonotonicTime until;
    base::MonotonicTime until_without_majority;  // Applies while most members are unreachable.
    bool waits_for_node = false;          // Otherwise refused while the queue's only node is down.
    replication::RequestId request = {};  // Not set until earlier commands have been executed.
  };

  // If the queue is just being deleted, declares it again after `pause`.
  void Declare(cluster::DeclareQueue command, absl::Duration pause, ResultFn<QueueDeclared> done);
  void RenewAndCount(const std::shared_ptr<const cluster::Queue>& queue, AnswerFn answer);
  // Runs the task after the queue has processed everything that this shard has sent to it. Tick()
  // answers requests that have no answer in time, or whose queue has had no leader for too long,
  // with DEADLINE_EXCEEDED.
  void InOrder(Asked request, absl::AnyInvocable<void(const std::shared_ptr<Asked>&)> task);
  void AskInOrder(const std::shared_ptr<const cluster::Queue>& queue,
                  absl::Duration without_majority, replication::Question question, AnswerFn answer);
  void EndLateRequests();
  // Runs the task on the catalog's shard.
  template <typename Task>
  void AtCatalog(Task task) {
    platform_.node->Post(platform_.catalog->shard(),
                         [task = std::move(task)](replication::Shard&) mutable { task(); });
  }
  // Returns a callback that calls `done` on this shard, and may itself be called on any shard.
  template <typename Result, typename Done>
  auto Here(Done done) {
    return [node = platform_.node, here = platform_.shard->shard(),
            done = std::move(done)](Result result) mutable {
      node->Post(here, [done = std::move(done), result = std::move(result)](
                           replication::Shard&) mutable { done(std::move(result)); });
    };
  }

  const Platform platform_;
  std::vector<cluster::DropOwner> unheard_;
  std::vector<std::shared_ptr<Asked>> asked_;  // Removed by the Tick() after the answer.
};

}  // namespace warren::broker
