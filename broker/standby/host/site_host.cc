#include "broker/standby/host/site_host.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"

#include "broker/ports/availability.h"
#include "broker/standby/follower/flow_follower.h"
#include "broker/standby/gateway/flow_gateway.h"

namespace warren::broker {
namespace {

using cluster::SiteRole;

// The other site greets every second. Nothing else can delay that in this direction.
constexpr absl::Duration kSilenceOfIncoming = absl::Minutes(1);
constexpr absl::Duration kFirstGreetingTakes = absl::Seconds(5);
constexpr absl::Duration kConnectAgainMin = absl::Milliseconds(20);
constexpr absl::Duration kConnectAgainMax = absl::Seconds(1);

bool HasOwnQueues(SiteRole role) {
  return role != SiteRole::kStandby && role != SiteRole::kTakingOver;
}
bool FeedsStandby(SiteRole role) {
  return role == SiteRole::kActive || role == SiteRole::kHandingOver;
}

// A copy is deleted early when another queue gets its name. The standby follows nevertheless.
void DropDeletedQueues(const cluster::State& state, std::vector<cluster::GroupId>* sources) {
  if (sources->empty()) return;
  const bool has_copies = !HasOwnQueues(state.site()->role);
  absl::flat_hash_set<cluster::GroupId> existing;
  for (const auto& [name, vhost] : state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!has_copies) existing.insert(queue->group);
      if (has_copies && queue->copy_of) existing.insert(queue->copy_of->source);
    }
  }
  std::erase_if(*sources, [&](cluster::GroupId source) { return !existing.contains(source); });
}

// Returns the sources of the standby's copies that match.
template <typename Predicate>
std::vector<cluster::GroupId> SourcesOfCopies(const cluster::State& state, Predicate matches) {
  std::vector<cluster::GroupId> sources;
  for (const auto& [name, vhost] : state.vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (queue->copy_of && queue->copy_of->origin == state.site()->origin && matches(*queue))
        sources.push_back(queue->copy_of->source);
    }
  }
  return sources;
}

std::vector<cluster::GroupId> SourcesOfUnreachableCopies(const SiteContext& context) {
  const auto is_trusted = [&](const auto& member) { return context.shard->Trusts(member.first); };
  if (std::ranges::all_of(context.state().members(), is_trusted)) return {};
  return SourcesOfCopies(context.state(), [&](const cluster::Queue& copy) {
    return !HasReachableMajority(copy, *context.shard);
  });
}

// A node of the standby that starts, returns or is removed may have lost data. So a cut proves
// nothing unless it is later than that event. Requires: the status has a cut.
void AddDoubtedCopies(const SiteContext& context, raft::LogTime event, SiteStatus* status) {
  if (status->site.cut->time.value() > event.value()) {
    status->incomplete = SourcesOfUnreachableCopies(context);
    return;
  }
  status->incomplete = SourcesOfCopies(context.state(), [](const auto&) { return true; });
  absl::flat_hash_set<cluster::GroupId> named(status->incomplete.begin(), status->incomplete.end());
  for (const cluster::GroupId source : status->site.cut->incomplete) {
    if (named.insert(source).second) status->incomplete.push_back(source);
  }
}

// A backup that connects again gets the kind that fits the new role.
std::string WhyNoBackup(SiteHost::Peer kind, const cluster::Site& site) {
  const bool is_of_standby = kind == SiteHost::Peer::kBackupOfStandby;
  if (IsSplitting(site) ||
      (is_of_standby ? site.role != SiteRole::kStandby : !HasOwnQueues(site.role)))
    return "the role of the site is changing; try again";
  return is_of_standby && !site.cut
             ? "the standby has no cut yet; wait for `warrenctl standby check`"
             : "";
}

}  // namespace

SiteHost::SiteHost(SiteContext context)
    : context_(std::move(context)),
      set_aside_(&context_,
                 [this](standby::SiteRequest request, SiteResultFn done) {
                   why_no_clients_.empty() ? server_.Execute(std::move(request), std::move(done))
                                           : AskOtherSite(std::move(request), std::move(done));
                 }),
      rejoin_(&context_, std::bind_front(&RequestServer::Execute, &server_),
              std::bind_front(&SiteHost::AskOtherSite, this)) {}
SiteHost::~SiteHost() = default;

void SiteHost::Begin(SitePlatform platform, FirstRole first_role) {
  context_.platform = std::move(platform);
  first_role_ = std::move(first_role);
  has_begun_ = true;
  role_since_ = cut_changed_at_ = context_.shard->Now();
  copied_since_[kCatalogGroup] = context_.Now();  // The catalog's entry concerns all copies.
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      WatchLimits(*queue);
      WatchInclusion(*queue);
    }
  }
  OnSiteChanged();
  NoteCut();
  WatchNodes();
  context_.rewinds.NoteAll(context_.Now());
}

void SiteHost::End() {
  has_begun_ = false;
  links_.clear();
  calls_ = {};
  server_.End();
  set_aside_.End();
  rejoin_.End();
  lifetime_.End();
}

// ---- Connections

SiteLinkId SiteHost::Add(Peer peer) {
  const SiteLinkId id(++last_link_);
  links_[id] =
      std::make_unique<Link>(Link{.id = id, .kind = peer, .opened_at = context_.shard->Now()});
  return id;
}

SiteLinkId SiteHost::Accept(std::unique_ptr<SiteLink> link, Peer peer) {
  if (!has_begun_) {
    link->Send(
        standby::Encode<standby::Message>(standby::Refusal{"the node is starting or stopping"}));
    return {};
  }
  Link& added = *links_.at(Add(peer));
  added.transport = std::move(link);
  Greet(added);
  return added.id;
}

void SiteHost::Send(Link& link, const standby::Message& message) {
  if (link.has_failed) return;
  base::BytesChain bytes = standby::Encode(message);
  if (link.kind == Peer::kSite) bytes_sent_ += bytes.size();
  link.transport->Send(std::move(bytes));
}

void SiteHost::Greet(Link& link) {
  if (link.kind != Peer::kSite) return;
  standby::Greeting greeting = GreetingOf(context_.site(), context_.state().settings().protocol);
  if (link.peer && link.peer->protocol >= replication::kProtocolUpgradingMachines)
    greeting.set_aside = cluster::SetAsideIn(context_.state()).size();
  Send(link, std::move(greeting));
}

Conversation SiteHost::ConversationOf(SiteLinkId id) {
  return {.id = id,
          .send = [this, id](const standby::Message& message) { Send(*links_.at(id), message); },
          .fail = [this, id](const std::string& why) { Fail(id, why); },
          .protocol =
              [this, id] {
                const std::optional<standby::Greeting>& peer = links_.at(id)->peer;
                return peer ? peer->protocol : 0;
              }};
}

void SiteHost::Fail(SiteLinkId id, const std::string& why) {
  Link& link = *links_.at(id);
  Send(link, standby::Refusal{why});
  if (std::exchange(link.has_failed, true)) return;
  // The request for a switchover can itself make a new follower fail to record its generation. The
  // next follower then passes the request on.
  if (link.follower != nullptr && link.follower->has_generation() &&
      !link.follower->has_sent_ready())
    FailSwitchover(why);
  context_.platform.after(absl::ZeroDuration(),
                          lifetime_.Guard([this, id, why] { Close(id, why); }));
}

void SiteHost::OnClosed(SiteLinkId id, const absl::Status& why) {
  const auto found = links_.find(id);
  if (found == links_.end() || found->second->has_failed) return;
  Close(id, why.ok() ? "the connection has ended" : std::string(why.message()));
}

// An empty reason means that nothing has failed.
void SiteHost::Close(SiteLinkId id, const std::string& why) {
  const auto found = links_.extract(id);
  if (found.empty()) return;
  Link& link = *found.mapped();
  if (link.gateway != nullptr) link.gateway->Abandon();
  if (id == calls_.link) OnCallLinkClosed(link, why);
  if (id != outgoing_) return;
  outgoing_ = {};
  if (why.empty()) return;
  const std::string problem = absl::StrCat(link.address, ": ", why);
  // The addresses take turns, so only the first round of failures is worth reporting.
  const bool is_news = failures_ < context_.site().peer_addresses.size();
  if (is_news && !context_.site().ServesClients())
    context_.logger.Warning("standby.disconnected", {{"why", problem}});
  problem_ = problem;
  ++next_address_;
  const absl::Duration pause =
      std::min(kConnectAgainMin * (1 << std::min(failures_++, 10u)), kConnectAgainMax);
  connect_at_ = context_.shard->Now() + pause;
  context_.platform.after(pause, lifetime_.Guard([this] { Lead(); }));
}

void SiteHost::OnMessage(SiteLinkId id, const base::Bytes& bytes) {
  const auto found = links_.find(id);
  if (found == links_.end() || found->second->has_failed) return;
  Link& link = *found->second;
  link.heard_at = context_.shard->Now();
  absl::StatusOr<standby::Message> message = standby::Decode<standby::Message>(bytes);
  if (!message.ok()) return Fail(id, std::string(message.status().message()));
  if (const auto* const refusal = std::get_if<standby::Refusal>(&*message)) {
    if (link.follower != nullptr) FailSwitchover(refusal->why);
    return Close(id, refusal->why.empty() ? "refused" : refusal->why);
  }
  if (const auto* const start = std::get_if<standby::Start>(&*message))
    return OnStart(link, *start);
  if (auto* const call = std::get_if<standby::SiteCall>(&*message))
    return OnSiteCall(link, std::move(*call));
  auto* const answer = std::get_if<standby::SiteAnswer>(&*message);
  if (answer != nullptr && link.follower == nullptr) return OnSiteAnswer(link, std::move(*answer));
  auto* const greeting = std::get_if<standby::Greeting>(&*message);
  if (greeting != nullptr && link.kind == Peer::kSite) {
    link.peer = std::move(*greeting);
    Review(link);
    if (id == calls_.link) SendCalls();
  } else if (link.gateway != nullptr) {
    link.gateway->OnMessage(*message);
  } else if (link.follower != nullptr) {
    link.follower->OnMessage(*std::move(message));
  }
}

void SiteHost::OnStart(Link& link, const standby::Start& start) {
  const SiteRole role = context_.site().role;
  const bool is_backup = link.kind != Peer::kSite;
  if (link.has_had_flow || (!is_backup && !link.peer)) return Fail(link.id, "an unexpected start");
  // A backup without branches may be too old for the logs of copies.
  if (is_backup && start.wants_branches) {
    const std::string why = WhyNoBackup(link.kind, context_.site());
    if (!why.empty()) return Fail(link.id, why);
  } else if (link.kind == Peer::kBackupOfStandby) {
    return Fail(link.id,
                "a backup of a standby needs upgraded nodes and an upgraded warrenctl; until then, "
                "use the active site");
  } else if (is_backup ? !HasOwnQueues(role) : !FeedsStandby(role)) {
    return Fail(link.id, WhyNoClients(context_.site()) + "; use the active site");
  }
  if (context_.state().settings().protocol < replication::kProtocolCopies ||
      (start.wants_branches && !context_.HasHistories()))
    return Fail(link.id, "first upgrade all nodes of the cluster");
  link.has_had_flow = true;
  WatchNodes();
  auto which = is_backup ? cluster::CopiedQueues::kAll : cluster::CopiedQueues::kForStandby;
  if (link.kind == Peer::kBackupOfStandby) which = cluster::CopiedQueues::kCopies;
  link.gateway = std::make_shared<FlowGateway>(&context_, ConversationOf(link.id), which, start);
}

void SiteHost::OnAnswer(replication::NodeId from, standby::Note note) {
  const uint64_t reader = std::visit([](const auto& each) { return each.reply_to.reader; }, note);
  const auto found = links_.find(SiteLinkId(reader));
  if (found == links_.end() || found->second->gateway == nullptr) return;
  found->second->gateway->OnAnswer(from, std::move(note));
}

// ---- Roles

// Call when this site or the other one may have changed.
void SiteHost::Review(Link& link) {
  const cluster::Site& site = context_.site();
  if (link.has_failed) return;
  if (link.kind != Peer::kSite) {
    const std::string why = WhyNoBackup(link.kind, site);
    if (link.gateway != nullptr && !why.empty()) Fail(link.id, why);
    return;
  }
  // The connection stays, so that the other site learns the new role at once.
  if (!FeedsStandby(site.role)) link.gateway.reset();
  if (site.role != SiteRole::kStandby) link.follower.reset();
  if (!link.peer) return;
  const Reaction reaction = React(*link.peer);
  if (!reaction.refusal.empty()) return Fail(link.id, reaction.refusal);
  if (link.follower != nullptr) return link.follower->OnSiteChanged();
  if (link.id == outgoing_ && !reaction.next) Follow(link);
}

void SiteHost::Follow(Link& link) {
  const cluster::Site& site = context_.site();
  if (site.role != SiteRole::kStandby) {
    failures_ = 0;
    return problem_.clear();
  }
  const auto role = static_cast<SiteRole>(link.peer->role);
  if (role != SiteRole::kActive || link.peer->epoch != site.epoch) {
    problem_ = absl::StrCat(link.address, ": the other site is not active; its role is ",
                            std::string(SiteRoleName(role)));
    if (role == SiteRole::kActive && link.peer->epoch < site.epoch) {
      problem_ = absl::StrCat(link.address,
                              ": the other site is active in an earlier epoch. If it "
                              "was restored from before a promotion, promote this site");
    }
    // That node may be cut off from its cluster.
    if (context_.shard->Now() - std::max(role_since_, link.opened_at) > kFirstGreetingTakes)
      Fail(link.id, problem_.substr(link.address.size() + 2));
    return;
  }
  if (link.peer->protocol > context_.state().settings().protocol)
    return Fail(link.id, "the active site has a later version; upgrade all nodes of the standby");
  // It was restored from before its upgrade, and could not tell which queues it has lost.
  if (link.peer->protocol < replication::kProtocolUpgradingMachines &&
      !site.source_catalog.empty()) {
    problem_ = "the active site has gone back to an earlier version; upgrade all its nodes";
    return;
  }
  // Its own standby has kept it at an earlier version, in which it would delete its queues.
  if (site.is_planned && !context_.HasHistories() &&
      context_.supported_protocol() >= replication::kProtocolUpgradingMachines)
    return;
  if (std::exchange(link.has_had_flow, true)) return Fail(link.id, "the roles have changed");
  link.follower = std::make_shared<FlowFollower>(&context_, ConversationOf(link.id),
                                                 &copy_delay_limit_, &removal_budget_);
}

void SiteHost::OnChanges(std::span<const cluster::Change> changes) {
  if (!has_begun_) return;
  WatchNodes(changes);
  for (const cluster::Change& change : changes) {
    if (const auto* const put = std::get_if<cluster::QueuePut>(&change)) {
      WatchLimits(*put->queue);
      WatchInclusion(*put->queue);
    } else if (const auto* const gone = std::get_if<cluster::QueueGone>(&change)) {
      limited_copies_.erase(gone->queue->group);
      copied_since_.erase(gone->queue->group);
    } else if (std::holds_alternative<cluster::MemberGone>(change)) {
      copied_since_[kCatalogGroup] = context_.Now();
    }
  }
  for (const auto& [id, link] : links_) {
    if (link->gateway != nullptr) link->gateway->OnChanges(changes);
  }
  const cluster::Site& site = context_.site();
  if (site.cut != seen_.cut) {
    seen_.cut = site.cut;
    cut_changed_at_ = context_.shard->Now();
    NoteCut();
  }
  // The catalog is still reporting these changes, so new commands wait.
  if (site.version != seen_.version)
    context_.platform.after(absl::ZeroDuration(), lifetime_.Guard([this] { OnSiteChanged(); }));
}

void SiteHost::OnSiteChanged() {
  const cluster::Site& site = context_.site();
  const base::MonotonicTime now = context_.shard->Now();
  const cluster::Site before = std::exchange(seen_, site);
  if (before.role != site.role) {
    role_since_ = now;
    may_have_copies_ = true;
    if (!FeedsStandby(before.role)) context_.rewinds.ForgetEvents();
    context_.logger.Warning("standby.role_changed",
                            {{"role", SiteRoleName(site.role)}, {"epoch", site.epoch}});
  }
  if (before.epoch != site.epoch || !FeedsStandby(site.role)) context_.source->ForgetNews();
  if (before.switchover_timeout == 0) switchover_since_ = now;
  if (before.secret != site.secret || before.peer_addresses != site.peer_addresses)
    Close(outgoing_, "");
  if (before.role != site.role || outgoing_.IsNone()) connect_at_ = {};
  UpdateService();
  if (before.version != site.version || site.version == 0) context_.platform.changed(site);
  for (const auto& [id, link] : links_) {
    if (before.role != site.role || before.epoch != site.epoch) Greet(*link);
    // Only a new greeting may fill the free place. The last one can be from a site that is lost.
    const bool awaits_peer = site.peer_id == 0 && link->kind == Peer::kSite && !link->follower &&
                             (!link->gateway || FeedsStandby(site.role));
    if (!awaits_peer) Review(*link);
  }
  Lead();
}

void SiteHost::Tick() {
  if (!has_begun_) return;
  const base::MonotonicTime now = context_.shard->Now();
  if (successor_) React(*successor_);
  WatchNodes();
  std::optional<raft::LogTime>& doubted_at = copied_since_[kCatalogGroup];
  const bool has_clock_gone_back = doubted_at > context_.Now();
  if (has_clock_gone_back || !SourcesOfUnreachableCopies(context_).empty())
    doubted_at = context_.Now();
  for (const auto& [id, link] : links_) {
    if (link->has_failed) continue;
    Greet(*link);
    if (link->gateway != nullptr) link->gateway->Tick();
    if (link->follower != nullptr) link->follower->Tick();
    // A large message on a slow connection delays everything behind it.
    absl::Duration limit = absl::FromChrono(silence_timeout_.limit());
    if (!link->peer) limit = kFirstGreetingTakes * (1 << std::min(failures_, 3u));
    if (link->address.empty()) limit = kSilenceOfIncoming * context_.shard->timeout_factor();
    if (link->kind == Peer::kSite && now - link->heard_at > limit) {
      if (link->follower != nullptr) silence_timeout_.OnTimeout();
      Fail(id, absl::StrCat("no answer for ", absl::FormatDuration(limit)));
    } else if (link->follower != nullptr && link->follower->has_recorded()) {
      failures_ = 0;
      problem_ = link->follower->problem();
      if (GetStatus().IsFollowing()) silence_timeout_.OnSuccess({});
    }
  }
  CloseIdleCallLink();
  server_.Tick();
  if (context_.catalog->leads()) set_aside_.Tick();
  Lead();
}

// ---- Status

uint32_t SiteHost::ProtocolOfPeer() const {
  uint32_t version = 0;
  for (const auto& [id, link] : links_) {
    if (link->peer && !link->has_failed) version = std::max(version, link->peer->protocol);
  }
  return version;
}

SiteStatus SiteHost::GetStatus() const {
  SiteStatus status;
  if (context_.catalog->catalog() == nullptr) return status;
  const base::MonotonicTime now = context_.shard->Now();
  const std::optional<cluster::Site> replaced = UnrecordedReplacement();
  const cluster::Site& site = status.site = replaced.value_or(context_.site());
  status.site.secret.clear();
  const std::optional<FlowSource::News>& news = context_.source->news();
  raft::LogTime cut;
  if (site.role == SiteRole::kStandby && site.cut) {
    cut = raft::LogTime(site.cut->time.value());
    status.cut = context_.shard->WallTimeOf(cut);
    status.incomplete = site.cut->incomplete;
    // The clocks of the sites may differ.
    const absl::Time time = context_.shard->WallTimeOf(context_.Now());
    status.lag =
        std::max(time - *status.cut, has_begun_ ? now - cut_changed_at_ : absl::Duration());
    status.lag_bytes = site.cut->bytes_behind;
  } else if (FeedsStandby(site.role) && news) {
    cut = news->cut.time;
    status.cut = context_.shard->WallTimeOf(cut);
    status.incomplete = news->cut.incomplete;
    AddIncludedQueues(cut, &status);
    status.lag = now - news->cut_at;
    status.lag_bytes = news->bytes_behind;
  }
  DropDeletedQueues(context_.state(), &status.incomplete);
  if (has_begun_ && site.role == SiteRole::kStandby && status.IsFollowing())
    AddDoubtedCopies(context_, *copied_since_.at(kCatalogGroup), &status);
  if (status.lag > kFollowingLagMax) status.lag_bytes.reset();
  if (status.lag) AddIncompleteLags(cut, &status);
  AddBlockedQueues(&status);
  for (const auto& [id, link] : links_) {
    // A node that is cut off from the other site's cluster may name an old epoch.
    if (link->peer && !link->has_failed &&
        (!status.peer || status.peer->epoch <= link->peer->epoch))
      status.peer = {static_cast<SiteRole>(link->peer->role), link->peer->epoch};
    if (link->peer) status.peer_set_aside = std::max(status.peer_set_aside, link->peer->set_aside);
  }
  status.set_aside = cluster::SetAsideIn(context_.state());
  // An active site that its standby reaches needs no connection of its own.
  if (!FeedsStandby(site.role) || !status.IsFollowing()) status.problem = problem_;
  if (site.version == 0 && status.problem.empty() && !first_role_.standby_mark.empty())
    status.problem = why_no_clients_;
  if (replaced && context_.catalog->is_alone()) {
    status.problem =
        "this site has no majority, so it cannot record its new role. Start its other nodes, or "
        "run `warrenctl recover_majority`";
  }
  status.bytes_sent = bytes_sent_;
  return status;
}

}  // namespace warren::broker
