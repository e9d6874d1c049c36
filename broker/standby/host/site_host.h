// SiteHost: this node's part in the pair of sites, and in backups.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "base/growing_timeout.h"
#include "broker/ports/lifetime.h"
#include "broker/standby/follower/copy_delay_limit.h"
#include "broker/standby/follower/removal_budget.h"
#include "broker/standby/returns/rejoin_planner.h"
#include "broker/standby/returns/request_server.h"
#include "broker/standby/returns/set_aside_copies.h"
#include "broker/standby/roles.h"
#include "broker/standby/site_context.h"
#include "broker/standby/site_status.h"

namespace warren::broker {

class FlowFollower;
class FlowGateway;

// Any node accepts connections. The leader of each site's catalog also keeps one connection to the
// other site. The sites exchange their roles on both; the flow uses that of the standby. The leader
// also completes promotions, and ends switchovers that take too long.
//
// A node of the active site that has no majority keeps a connection of its own. It cannot record
// that the other site was promoted, so it refuses clients by itself until its cluster has done so.
//
// Thread safety: the catalog's shard only.
class SiteHost {
 public:
  explicit SiteHost(SiteContext context);
  ~SiteHost();

  // Call when the broker has started. Before, the other functions do nothing or refuse.
  void Begin(SitePlatform platform, FirstRole first_role);
  void End();  // Closes all connections, and calls the platform no more.

  // A backup gets all durable queues, and sends no Greeting. The caller has authenticated the peer.
  // kBackupOfStandby gets the copies instead.
  enum class Peer : uint8_t { kSite, kBackup, kBackupOfStandby };
  SiteLinkId Accept(std::unique_ptr<SiteLink> link, Peer peer);
  void OnMessage(SiteLinkId id, const base::Bytes& message);
  void OnClosed(SiteLinkId id, const absl::Status& why);

  SiteStatus GetStatus() const;
  const std::string& why_no_clients() const { return why_no_clients_; }  // Empty: it serves them.
  const SiteContext& context() const { return context_; }
  SetAsideCopies& set_aside() { return set_aside_; }
  RejoinPlanner& rejoin() { return rejoin_; }

  // ---- For the ShardBroker

  void OnChanges(std::span<const cluster::Change> changes);
  void OnAnswer(replication::NodeId from, standby::Note note);
  void Tick();
  // Returns the protocol version that the other site uses, or 0 if this node has no connection.
  uint32_t ProtocolOfPeer() const;

 private:
  struct Link {
    SiteLinkId id;
    Peer kind = Peer::kSite;
    base::MonotonicTime opened_at;
    base::MonotonicTime heard_at = opened_at;
    std::unique_ptr<SiteLink> transport{};
    std::string address{};  // Only if this node has opened it.
    std::optional<standby::Greeting> peer{};
    std::shared_ptr<FlowGateway> gateway{};
    std::shared_ptr<FlowFollower> follower{};
    bool has_had_flow = false;
    bool has_failed = false;
  };

  struct Calls {  // To the other site.
    struct Pending {
      std::optional<standby::SiteRequest> request;  // Until it is sent.
      SiteResultFn done;
    };
    std::map<uint64_t, Pending> pending;
    uint64_t last_id = 0;
    SiteLinkId link;
    size_t next_address = 0;
    size_t failures = 0;
    base::MonotonicTime used_at;
  };

  SiteLinkId Add(Peer peer);
  Conversation ConversationOf(SiteLinkId id);
  void Fail(SiteLinkId id, const std::string& why);
  void Close(SiteLinkId id, const std::string& why);
  void Send(Link& link, const standby::Message& message);
  void OnStart(Link& link, const standby::Start& start);
  void Review(Link& link);
  void Follow(Link& link);
  Reaction React(const standby::Greeting& peer);
  std::optional<cluster::Site> UnrecordedReplacement() const;
  void UpdateService();
  void OnSiteChanged();
  void Greet(Link& link);
  void Lead();
  void Connect(Link& link, size_t address);
  void TakeFirstRole();
  void FailSwitchover(const std::string& why);
  void EndLateSwitchover();
  void TakeOver();
  void WatchLimits(const cluster::Queue& queue);
  struct TakingOver;
  void RecordTakeOver(const TakingOver& work, cluster::Site* site) const;
  void OnTakenOver(const TakingOver& work);
  // site_host_lag.cc
  void NoteCut();
  void WatchNodes(std::span<const cluster::Change> changes = {});
  void WatchInclusion(const cluster::Queue& queue);
  void AddIncludedQueues(raft::LogTime cut, SiteStatus* status) const;
  void AddIncompleteLags(raft::LogTime cut, SiteStatus* status) const;
  void AddBlockedQueues(SiteStatus* status) const;

  // site_host_calls.cc
  void AskOtherSite(standby::SiteRequest request, SiteResultFn done);
  void SendCalls();
  void OnCallLinkClosed(const Link& link, const std::string& why);
  void EndCalls(const absl::Status& why, bool ends_unsent);
  void CloseIdleCallLink();
  void OnSiteAnswer(const Link& link, standby::SiteAnswer answer);
  void OnSiteCall(const Link& link, standby::SiteCall call);

  SiteContext context_;
  RequestServer server_{&context_};
  SetAsideCopies set_aside_;
  RejoinPlanner rejoin_;
  Calls calls_;
  FirstRole first_role_;
  bool has_begun_ = false;
  cluster::Site seen_;  // At the last call of OnSiteChanged().
  // Has shown that this site was replaced. Kept until the record says so, too.
  std::optional<standby::Greeting> successor_;
  std::string why_no_clients_;
  base::MonotonicTime role_since_;
  base::MonotonicTime switchover_since_;
  base::MonotonicTime cut_changed_at_;

  std::map<SiteLinkId, std::unique_ptr<Link>> links_;
  uint64_t last_link_ = 0;
  SiteLinkId outgoing_;
  size_t next_address_ = 0;
  uint32_t failures_ = 0;  // Of outgoing connections, since the last one that worked.
  base::MonotonicTime connect_at_;
  base::GrowingTimeout silence_timeout_{std::chrono::seconds(5)};
  CopyDelayLimit copy_delay_limit_;
  RemovalBudget removal_budget_;
  std::string problem_;
  uint64_t bytes_sent_ = 0;

  bool is_reacting_ = false;
  bool is_taking_over_ = false;
  bool may_have_copies_ = true;
  std::set<cluster::GroupId> limited_copies_;  // Those that drop messages beyond a length.
  // Earlier cuts say nothing about these queues. The time is that at which a queue's exclusion or
  // restore has ended; nullopt while it lasts. The entry for kCatalogGroup applies to all copies of
  // a standby: the last time at which a node of that site may have lost data.
  std::map<cluster::GroupId, std::optional<raft::LogTime>> copied_since_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
