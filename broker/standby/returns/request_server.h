// RequestServer: executes the requests of standby/site_calls.h, for this site or the other one.
#pragma once

#include <list>
#include <memory>

#include "broker/ports/lifetime.h"
#include "broker/standby/returns/leader_wait.h"
#include "broker/standby/returns/returned_publisher.h"
#include "broker/standby/site_context.h"

namespace warren::broker {

// Thread safety: the catalog's shard only.
class RequestServer {
 public:
  explicit RequestServer(const SiteContext* context) : context_(*context) {}

  // See AskSiteFn. AppendReturned requires that this node serves clients.
  void Execute(standby::SiteRequest request, SiteResultFn done);
  void Tick();
  void End();  // Forgets all requests.

 private:
  struct Comparison;
  struct Publishing {
    std::unique_ptr<ReturnedPublisher> publisher;
    base::MonotonicTime until;
  };

  using ReplyFn = base::Callback<void(const replication::Reply&)>;
  void Ask(const cluster::Queue& queue, replication::Question question, ReplyFn done);
  void Compare(standby::CompareLogs request, SiteResultFn done);
  void AskLeader(const std::shared_ptr<Comparison>& work, size_t log, const cluster::Queue& queue);
  void Append(standby::AppendReturned request, SiteResultFn done);
  void Publish(const cluster::Shared<cluster::Queue>& queue, standby::AppendReturned request,
               SiteResultFn done);

  const SiteContext& context_;
  std::list<Publishing> publishing_;
  LeaderWait leader_wait_;
  Lifetime lifetime_;
};

standby::TakenLogs TakenLogsOf(const cluster::Site& site);

}  // namespace warren::broker
