// The commands that change the role of a site.
#include <algorithm>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/blocking_counter.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "broker/ports/availability.h"
#include "broker/standby/host/site_host.h"
#include "broker/standby/roles.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/link_control.h"
#include "cluster/parameters/shovel.h"
#include "cluster/parameters/upstream.h"
#include "operations/definitions/preview.h"
#include "operations/standby/standby.h"
#include "replication/transport/hello.h"

namespace warren::operations {
namespace {

using cluster::Site;
using cluster::SiteRole;
using IncompleteQueue = api::StandbyStatus::IncompleteQueue;

constexpr absl::Duration kProtocolTimeout = absl::Seconds(10);  // A new cluster needs a second.
constexpr absl::Duration kCopyTimeout = absl::Seconds(3);
constexpr absl::Duration kDisconnectTimeout = absl::Seconds(3);
constexpr absl::Duration kPortsTimeout = absl::Seconds(2);

// With the secret.
Site SiteOf(const Context& context) {
  std::shared_ptr<const Site> site;
  context.LookAtState([&site](const cluster::State& state) { site = state.site(); });
  return *site;
}

uint64_t RandomId() {
  std::random_device device;
  return std::uniform_int_distribution<uint64_t>(1, std::numeric_limits<uint64_t>::max())(device);
}

std::string NewSecret() {
  std::random_device device;
  std::string bytes(broker::kSiteSecretBytesMin, '\0');
  for (char& each : bytes) each = static_cast<char>(device());
  const std::string secret = absl::WebSafeBase64Escape(bytes);
  return secret.starts_with('-') ? NewSecret() : secret;  // It must not look like an option.
}

absl::Status AwaitProtocol(const Context& context) {
  const auto is_new = [&context] {
    return context.broker.topology()->settings().protocol >= replication::kProtocolCopies;
  };
  if (context.PollUntil({.within = kProtocolTimeout}, is_new)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "a node of this cluster is down or has an older version; start and upgrade all nodes first");
}

// Replaces the record with next(record). Begins again if the record has changed meanwhile.
absl::Status ChangeSite(const Context& context, Effect effect,
                        absl::FunctionRef<absl::StatusOr<Site>(const Site&)> next) {
  constexpr int kAttemptsMax = 20;
  absl::Status status;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    const Site current = SiteOf(context);
    WARREN_ASSIGN_OR_RETURN(Site site, next(current));
    if (effect == Effect::kPreview) return absl::OkStatus();
    site.version = current.version + 1;
    status = context.broker.Submit(cluster::PutSite{std::move(site)});
    if (!absl::IsAborted(status)) break;
  }
  return status;
}

absl::StatusOr<std::string> ChooseKeptUser(const Context& context, const std::string& asked) {
  if (!asked.empty()) {
    WARREN_RETURN_IF_ERROR(context.FindUser(asked));
    return asked;
  }
  std::string kept;
  context.LookAtState([&kept](const cluster::State& state) {
    kept = state.site()->kept_user;
    for (const auto& [name, user] : state.users()) {
      if (kept.empty() && std::ranges::count(user->tags, "administrator") > 0) kept = name;
    }
  });
  return kept;
}

absl::StatusOr<broker::Pairing> PairingOf(const Context& context,
                                          const api::PairingRequest& request) {
  WARREN_RETURN_IF_ERROR(AwaitProtocol(context));
  WARREN_ASSIGN_OR_RETURN(std::string kept_user, ChooseKeptUser(context, request.keep_user()));
  return broker::Pairing{.secret = request.secret(),
                         .peer_addresses = {request.peers().begin(), request.peers().end()},
                         .kept_user = std::move(kept_user)};
}

// Lists only queues. The other definitions are replaced, and most of them by equal ones.
api::Preview PreviewLosingQueues(const Context& context) {
  api::Preview preview = PreviewDeletingAll(context);
  auto& rows = *preview.mutable_changes();
  rows.erase(std::remove_if(rows.begin(), rows.end(),
                            [](const api::PreviewedChange& row) { return row.kind() != "queue"; }),
             rows.end());
  const size_t queues = AllQueuesOf(context).size();
  preview.set_changes_omitted(queues - std::min(queues, static_cast<size_t>(rows.size())));
  return preview;
}

// Returns the queues of a standby that a restore is filling at the active site.
std::vector<IncompleteQueue> FindUnfilledQueues(const Context& context) {
  std::vector<IncompleteQueue> rows;
  for (const broker::QueuePointer& queue : AllQueuesOf(context)) {
    if (!cluster::WasDeclaredEmpty(*queue) ||
        queue->standby_mode == cluster::StandbyMode::kExcluded)
      continue;
    IncompleteQueue& row = rows.emplace_back();
    row.set_vhost(queue->vhost);
    row.set_name(queue->name);
    row.set_why("the active site has not finished its restore; repeat that restore here");
  }
  return rows;
}

absl::Status CheckSwitchover(const Context& context) {
  const api::StandbyStatus status = GetStandby(context);
  if (status.role() == cluster::SiteRoleName(SiteRole::kActive)) {
    return absl::FailedPreconditionError(
        "this is the active site; run `warrenctl standby switchover` on a node of the standby");
  }
  if (status.role() != cluster::SiteRoleName(SiteRole::kStandby))
    return absl::OkStatus();  // RequestSwitchover() explains the other roles.
  if (status.is_healthy()) {
    // An older active site sends no records of its restores.
    if (!context.broker.topology()->HasRestores() && FindUnfilledQueues(context).empty())
      return absl::OkStatus();
    return absl::FailedPreconditionError(
        "the active site has not finished the restore of a backup; repeat that restore there, or "
        "run `restore --abort`");
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "a switchover needs a standby that follows. ", status.summary(),
      " Wait until it follows. If the active site is lost, use `warrenctl standby promote`"));
}

// Waits until the site serves clients, and returns the record. Returns it earlier if has_failed().
absl::StatusOr<Site> AwaitActive(const Context& context,
                                 absl::FunctionRef<bool(const Site&)> has_failed) {
  std::shared_ptr<const broker::Topology> topology;
  const auto has_ended = [&] {
    topology = context.broker.topology();
    return topology->site().ServesClients() || has_failed(topology->site());
  };
  if (!context.PollUntil({.within = context.time_left}, has_ended))
    return absl::DeadlineExceededError("this site is not active yet");
  if (topology->site().ServesClients()) {
    context.PollUntil({.within = kPortsTimeout}, [&context] {
      return context.host.WhyNotReady() == context.host.WhyNotOperable();
    });
  }
  return topology->site();
}

// Returns what is wrong with the copy, or null.
const char* FaultOf(const absl::StatusOr<standby::CopyAnswer>& answer) {
  if (absl::IsInvalidArgument(answer.status())) return nullptr;  // It has become a queue.
  if (!answer.ok()) return "its copy has no reachable majority";
  const bool has_state =
      answer->applied != raft::Index() ||
      (answer->position.through != raft::Index() && answer->position.IsComplete());
  return has_state ? nullptr : "its copy has not been received yet";
}

// A copy cannot tell that its nodes have gone backwards. A single node's cut goes back with it.
bool MayBeBehindCut(const broker::SiteContext& site, const cluster::Queue& copy) {
  const std::optional<cluster::SiteCut>& cut = site.site().cut;
  return cut && site.state().members().size() > 1 &&
         site.rewinds.MayHaveRewoundSince(raft::LogTime(cut->time.value()), copy.members);
}

std::vector<IncompleteQueue> AskCopies(const Context& context,
                                       const std::vector<broker::QueuePointer>& copies) {
  std::vector<const char*> faults(copies.size());
  absl::BlockingCounter answers(static_cast<int>(copies.size()));
  context.broker.WithSites([&](const broker::SiteHost& sites) {
    for (size_t i = 0; i < copies.size(); ++i) {
      const bool is_doubted = MayBeBehindCut(sites.context(), *copies[i]);
      auto on_answer = [&, i, is_doubted](const absl::StatusOr<standby::CopyAnswer>& answer) {
        faults[i] = FaultOf(answer);
        if (faults[i] == nullptr && is_doubted)
          faults[i] = "its nodes were interrupted after the cut, and may have lost data";
        answers.DecrementCount();
      };
      if (broker::HasReachableMajority(*copies[i], *sites.context().shard)) {
        sites.context().Call(*copies[i], {}, kCopyTimeout, on_answer);
      } else {
        on_answer(absl::UnavailableError("most of its nodes are down"));
      }
    }
  });
  answers.Wait();
  std::vector<IncompleteQueue> rows;
  for (size_t i = 0; i < copies.size(); ++i) {
    if (faults[i] == nullptr) continue;
    IncompleteQueue& row = rows.emplace_back();
    row.set_vhost(copies[i]->vhost);
    row.set_name(copies[i]->name);
    row.set_group(copies[i]->copy_of->source.value());
    row.set_why(faults[i]);
  }
  return rows;
}

// Names the queues that begin without messages when this site is promoted.
void AddExcluded(const std::vector<broker::QueuePointer>& queues, api::StandbyStatus* status) {
  for (const broker::QueuePointer& queue : queues) {
    IncompleteQueue& row = *status->add_emptied_queues();
    row.set_vhost(queue->vhost);
    row.set_name(queue->name);
  }
  status->set_excluded_queues(queues.size());
}

std::vector<broker::QueuePointer> ExcludedQueuesOf(const Context& context) {
  std::vector<broker::QueuePointer> queues = AllQueuesOf(context);
  std::erase_if(queues, [](const broker::QueuePointer& queue) {
    return queue->standby_mode != cluster::StandbyMode::kExcluded || queue->set_aside;
  });
  return queues;
}

struct Prospect {
  std::vector<broker::QueuePointer> copies{};
  std::vector<IncompleteQueue> faulty{};
  std::vector<broker::QueuePointer> excluded{};
};

absl::StatusOr<Prospect> ExamineCopies(const Context& context) {
  const Site site = SiteOf(context);
  if (site.role != SiteRole::kTakingOver)
    WARREN_RETURN_IF_ERROR(broker::ForcePromotion(site).status());
  Prospect prospect;
  if (site.role == SiteRole::kReplaced) return prospect;  // It has its own queues.
  prospect.excluded = ExcludedQueuesOf(context);
  for (broker::QueuePointer& queue : AllQueuesOf(context)) {
    if (queue->copy_of && queue->copy_of->origin == site.origin)
      prospect.copies.push_back(std::move(queue));
  }
  prospect.faulty = AskCopies(context, prospect.copies);
  for (IncompleteQueue& row : FindUnfilledQueues(context))
    prospect.faulty.push_back(std::move(row));
  return prospect;
}

// Returns the status with this cut, and with all queues that may lack older messages.
api::StandbyStatus StatusWith(const Context& context, const Prospect& prospect,
                              const std::optional<cluster::SiteCut>& cut) {
  api::StandbyStatus status = GetStandby(context);
  AddExcluded(prospect.excluded, &status);
  status.clear_last_cut_us();
  status.clear_incomplete_queues();
  std::set<uint64_t> listed;
  for (const IncompleteQueue& row : prospect.faulty) {
    listed.insert(row.group());
    *status.add_incomplete_queues() = row;
  }
  std::vector<replication::GroupId> uncut;
  if (cut) {
    const absl::Duration correction = context.broker.ClockCorrection();
    status.set_last_cut_us(static_cast<int64_t>(cut->time.value()) +
                           absl::ToInt64Microseconds(correction));
    uncut = cut->incomplete;
  } else {
    for (const broker::QueuePointer& copy : prospect.copies) uncut.push_back(copy->copy_of->source);
  }
  for (IncompleteQueue& row : NameIncomplete(uncut, prospect.copies, true)) {
    if (!cut) row.set_why("there is no cut yet");
    if (!listed.contains(row.group())) *status.add_incomplete_queues() = std::move(row);
  }
  return status;
}

// A site that was replaced has its own queues. A cut in its record is from an earlier role.
std::optional<cluster::SiteCut> CutOfCopies(const Site& site) {
  return site.role == SiteRole::kReplaced ? std::nullopt : site.cut;
}

absl::StatusOr<api::StandbyStatus> BecomeActive(
    const Context& context, bool splits,
    absl::FunctionRef<void(const api::StandbyStatus&)> before) {
  WARREN_ASSIGN_OR_RETURN(const Prospect prospect, ExamineCopies(context));
  const Site old = SiteOf(context);
  before(StatusWith(context, prospect, CutOfCopies(old)));
  if (context.is_cancelled()) return absl::CancelledError("the caller has gone");
  if (old.role != SiteRole::kTakingOver) {  // Otherwise an earlier call has not waited.
    const auto promote = [splits](const Site& site) -> absl::StatusOr<Site> {
      if (broker::IsSplitting(site) == splits) return broker::ForcePromotion(site);
      return absl::FailedPreconditionError(
          "`warrenctl standby split` has not finished; repeat it, or pair the sites again");
    };
    WARREN_RETURN_IF_ERROR(ChangeSite(context, Effect::kChange, promote));
  }
  // No cut is recorded after the change of the role.
  const auto cut = old.role == SiteRole::kReplaced ? std::nullopt : SiteOf(context).cut;
  const auto is_replaced = [&old](const Site& site) {
    return site.version > old.version && site.role == SiteRole::kReplaced;
  };
  WARREN_ASSIGN_OR_RETURN(const Site site, AwaitActive(context, is_replaced));
  if (site.ServesClients()) return StatusWith(context, prospect, cut);
  return absl::FailedPreconditionError("the other site has been promoted later than this one");
}

std::vector<const cluster::Parameter*> LinkDefinitionsOf(const broker::Topology& topology) {
  std::vector<const cluster::Parameter*> links;
  topology.ForEachVhost([&links](const broker::VhostView& vhost) {
    for (const auto component : {cluster::kShovelComponent, cluster::kUpstreamComponent})
      vhost.ForEachParameter(component, [&links](const auto& each) { links.push_back(&each); });
  });
  return links;
}

// Returns the changes after which no link of this standby touches what the active site's links use.
absl::StatusOr<cluster::Batch> SeparateLinks(const Context& context) {
  // A standby accepts other definitions only after this step.
  cluster::Batch batch{{cluster::RecordCut{.generation = SiteOf(context).generation}}};
  const std::string name = absl::StrCat(cluster::kSplitIdPrefix, absl::Hex(RandomId()), "\"");
  for (const char* const parameter : {cluster::kFederationNameParameter, cluster::kLinkIdParameter})
    batch.steps.emplace_back(cluster::PutGlobalParameter{{parameter, name}});
  batch.steps.emplace_back(
      cluster::PutGlobalParameter{{cluster::kStaticShovelsPausedParameter, "true"}});
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  if (topology->FindGlobalParameter(cluster::kLastBackupParameter) != nullptr)
    batch.steps.emplace_back(cluster::DeleteGlobalParameter{cluster::kLastBackupParameter});
  for (const cluster::Parameter* const link : LinkDefinitionsOf(*topology)) {
    WARREN_ASSIGN_OR_RETURN(cluster::Parameter paused,
                            cluster::ChangeKey(*link, cluster::kPausedKey, true),
                            absl::StrCat(link->component, " '", link->name, "'"));
    batch.steps.emplace_back(cluster::PutParameter{std::move(paused)});
  }
  return batch;
}

absl::Status CheckSplitOff(const Context& context) {
  const Site site = SiteOf(context);
  if (broker::IsSplitting(site)) return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(broker::BeginSplit(site, "").status());
  if (!OwnSiteStatus(context).set_aside.empty()) {
    return absl::FailedPreconditionError(
        "copies that were set aside may have messages that production has lost. First return them, "
        "or discard them; `warrenctl standby status` lists them. A return needs the pairing: after "
        "`standby stop`, repeat `standby allow` there and `standby follow` here, without --force");
  }
  if (context.broker.topology()->settings().protocol < replication::kProtocolEras)
    return absl::FailedPreconditionError("first upgrade all nodes of this cluster");
  if (context.PollUntil({.within = kDisconnectTimeout},
                        [&] { return !GetStandby(context).has_peer_epoch(); }))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the active site is connected; first run `warrenctl standby stop` there");
}

}  // namespace

absl::StatusOr<api::PairingReply> AllowStandby(const Context& context,
                                               const api::PairingRequest& request, Effect effect) {
  WARREN_ASSIGN_OR_RETURN(const broker::Pairing asked, PairingOf(context, request));
  api::PairingReply reply;
  reply.set_kept_user(asked.kept_user);
  WARREN_RETURN_IF_ERROR(ChangeSite(context, effect, [&](const Site& site) {
    broker::Pairing pairing = asked;
    const bool lacks_secret = pairing.secret.empty() && site.secret.empty();
    if (lacks_secret) pairing.secret = NewSecret();
    reply.set_new_secret(lacks_secret && effect == Effect::kChange ? pairing.secret : "");
    return broker::AllowStandby(site, std::move(pairing), RandomId());
  }));
  return reply;
}

std::vector<std::string> ListOwnAddresses(const Context& context, uint16_t usual_port) {
  std::map<std::string, api::Listener> listeners;  // By node. They open just after the pairing.
  Context brief = context;
  brief.node_timeout = kPortsTimeout;
  context.PollUntil({.within = kPortsTimeout}, [&] {
    const Report report = brief.AskAll(Question::TOTALS).all;
    for (const reports::Node& node : report.nodes()) {
      const auto found = std::ranges::find(node.listeners(), "standby", &api::Listener::protocol);
      if (found != node.listeners().end()) listeners[node.name()] = *found;
    }
    return std::cmp_greater_equal(listeners.size(), report.nodes_size());
  });
  std::vector<std::string> addresses;
  const MemberList members = context.Nodes();
  for (const MemberList::Node& node : members.nodes()) {
    const api::Listener& listener = listeners[node.name];
    std::string host = listener.interface();
    if (host.find_first_not_of("*0.:[]") == std::string::npos) {  // All interfaces.
      const std::string& address = node.record.address;
      host = address.empty() ? node.name.substr(node.name.find('@') + 1)
                             : address.substr(0, address.rfind(':'));
    }
    addresses.push_back(
        absl::StrCat(host, ":", listener.port() == 0 ? usual_port : listener.port()));
  }
  return addresses;
}

absl::StatusOr<api::PairingReply> FollowActiveSite(const Context& context,
                                                   const api::PairingRequest& request,
                                                   Effect effect) {
  WARREN_ASSIGN_OR_RETURN(const broker::Pairing pairing, PairingOf(context, request));
  bool deletes = false;
  WARREN_RETURN_IF_ERROR(ChangeSite(context, effect, [&](const Site& site) -> absl::StatusOr<Site> {
    WARREN_ASSIGN_OR_RETURN(Site next, broker::FollowActiveSite(site, pairing, RandomId()));
    const bool starts_over = site.role == SiteRole::kStandby && request.force();
    deletes = starts_over || site.role == SiteRole::kAlone;
    if (starts_over) return broker::StartOver(std::move(next), RandomId());
    if (deletes && !request.force() && effect == Effect::kChange && !AllQueuesOf(context).empty()) {
      return absl::FailedPreconditionError(
          "this cluster has queues, and a standby deletes its own; add --force to delete them");
    }
    return next;
  }));
  api::PairingReply reply;
  reply.set_kept_user(pairing.kept_user);
  if (deletes && effect == Effect::kPreview) *reply.mutable_losses() = PreviewLosingQueues(context);
  return reply;
}

absl::Status EndPairing(const Context& context, Effect effect) {
  return ChangeSite(context, effect, [](const Site& site) { return broker::EndPairing(site); });
}

absl::StatusOr<api::StandbyStatus> SwitchOver(const Context& context, absl::Duration timeout,
                                              Effect effect) {
  WARREN_RETURN_IF_ERROR(CheckSwitchover(context));
  uint64_t version = 0;
  WARREN_RETURN_IF_ERROR(ChangeSite(context, effect, [&](const Site& site) {
    version = site.version + 1;
    return broker::RequestSwitchover(site, timeout);
  }));
  if (effect == Effect::kPreview) {
    api::StandbyStatus status = GetStandby(context);
    AddExcluded(ExcludedQueuesOf(context), &status);
    return status;
  }
  const auto has_failed = [version](const Site& site) {
    return site.version > version && site.role != SiteRole::kTakingOver &&
           site.switchover_timeout == 0;
  };
  WARREN_ASSIGN_OR_RETURN(const Site site, AwaitActive(context, has_failed));
  if (site.role == SiteRole::kActive) return GetStandby(context);
  return absl::UnavailableError(absl::StrCat(
      "the switchover has failed: ", site.switchover_failure,
      ". This site is still the standby. `warrenctl standby status` shows the role of each site"));
}

absl::StatusOr<api::StandbyStatus> PreviewPromotion(const Context& context) {
  WARREN_ASSIGN_OR_RETURN(const Prospect prospect, ExamineCopies(context));
  return StatusWith(context, prospect, CutOfCopies(SiteOf(context)));
}

absl::StatusOr<api::StandbyStatus> Promote(
    const Context& context, absl::FunctionRef<void(const api::StandbyStatus&)> before) {
  return BecomeActive(context, /*splits=*/false, before);
}

absl::StatusOr<api::StandbyStatus> SplitOff(const Context& context, Effect effect) {
  WARREN_RETURN_IF_ERROR(CheckSplitOff(context));
  if (effect == Effect::kPreview) return PreviewPromotion(context);
  if (SiteOf(context).role == SiteRole::kStandby) {  // Otherwise an earlier call has not waited.
    WARREN_RETURN_IF_ERROR(ChangeSite(
        context, effect, [](const Site& site) { return broker::BeginSplit(site, NewSecret()); }));
    WARREN_ASSIGN_OR_RETURN(cluster::Batch separation, SeparateLinks(context));
    WARREN_RETURN_IF_ERROR(context.broker.Submit(std::move(separation)));
  }
  return BecomeActive(context, /*splits=*/true, [](const auto&) {});
}

absl::Status Rejoin(const Context& context, uint64_t planned_epoch) {
  return ChangeSite(context, Effect::kChange, [&](const Site& site) -> absl::StatusOr<Site> {
    if (site.epoch == planned_epoch) return broker::Rejoin(site, RandomId());
    return absl::FailedPreconditionError(
        "a site was promoted while the messages were saved; run the command again, with a new "
        "target");
  });
}

}  // namespace warren::operations
