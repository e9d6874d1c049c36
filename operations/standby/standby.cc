// The status of the pair of sites.
#include "operations/standby/standby.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/text/utf8.h"
#include "broker/catalog/catalog_host.h"
#include "broker/standby/host/site_host.h"
#include "broker/standby/returns/earlier_returns.h"
#include "cluster/catalog/records/federation_name.h"
#include "operations/context/answers.h"

namespace warren::operations {
namespace {

using cluster::SiteRole;

// The status is needed most when nodes fail, and this node knows the cut without them.
constexpr absl::Duration kSiteLinkTimeout = absl::Seconds(2);

std::string LagText(absl::Duration lag) {
  return absl::FormatDuration(
      absl::Trunc(lag, lag < absl::Seconds(1) ? absl::Milliseconds(1) : absl::Seconds(1)));
}

// The leader of the catalog keeps trying to connect. The problem of another node may be old.
void MergeLinks(const Report& report, api::StandbyStatus* status) {
  for (const reports::SiteLink& link : report.site_links()) {
    if (link.has_peer_set_aside())
      status->set_peer_set_aside(std::max(status->peer_set_aside(), link.peer_set_aside()));
    if (link.blocks_publishers()) status->set_blocks_publishers(true);
    if (!link.problem().empty() && (link.leads_catalog() || status->problem().empty()))
      status->set_problem(link.problem());
    if (link.peer_role().empty() || (status->has_peer_epoch() && !link.leads_catalog())) continue;
    status->set_peer_role(link.peer_role());
    status->set_peer_epoch(link.peer_epoch());
  }
}

// Returns the state and the summary of a site that is active, or a standby.
std::pair<const char*, std::string> JudgeFlow(const broker::SiteStatus& own, bool is_whole,
                                              const api::StandbyStatus& status) {
  const bool is_connected = status.has_peer_epoch();
  // A node that has not answered may have the connection.
  if (!is_connected && (is_whole || !own.IsFollowing())) {
    return {"disconnected",
            absl::StrCat("The standby does not follow: the sites are not connected.",
                         own.lag ? " Its last cut is " + LagText(*own.lag) + " old." : "")};
  }
  const SiteRole expected =
      own.site.role == SiteRole::kStandby ? SiteRole::kActive : SiteRole::kStandby;
  if (is_connected && status.peer_role() != cluster::SiteRoleName(expected)) {
    return {"disconnected",
            absl::StrCat("The standby does not follow: the other site has the role ",
                         status.peer_role(), ".")};
  }
  if (own.IsFollowing()) return {"following", "The standby follows the active site."};
  if (own.site.role == SiteRole::kStandby && own.site.generation == 0)
    return {"disconnected", "The standby does not follow: it has not reached the active site yet."};
  if (!own.lag) return {"copying", "The standby has no cut yet. It first copies the backlog."};
  if (*own.lag > broker::kFollowingLagMax)
    return {"lagging", absl::StrCat("The standby is ", LagText(*own.lag), " behind.")};
  return {"incomplete", absl::StrCat("The standby has no complete copy of ", own.incomplete.size(),
                                     own.incomplete.size() == 1 ? " queue." : " queues.")};
}

std::pair<const char*, std::string> JudgeRole(const broker::SiteStatus& own, bool is_whole,
                                              const api::StandbyStatus& status) {
  switch (own.site.role) {
    case SiteRole::kAlone:
      return {"not_paired", "This cluster has no standby, and is no standby."};
    case SiteRole::kHandingOver:
      return {"switching_over", "This site hands its role over to the standby."};
    case SiteRole::kTakingOver:
      return {"promoting", "This site is becoming the active one."};
    case SiteRole::kReplaced:
      if (own.site.HasHandedOver()) {
        return {"handed_over",
                "This site has handed its role over, but has not heard that the other site has "
                "taken it. Possibly no site serves clients."};
      }
      return {"replaced", "The other site has become active. This site does not follow it."};
    case SiteRole::kStandby:
      if (own.site.switchover_timeout == 0) break;
      return {"switching_over", "This site has asked the active site for a switchover."};
    case SiteRole::kActive:
      break;
  }
  return JudgeFlow(own, is_whole, status);
}

// Names of AMQP objects need not be UTF-8.
boost::json::string ValidText(std::string_view text) {
  boost::json::string valid;
  while (!text.empty()) {
    const size_t size = base::Utf8CharacterSize(text);
    valid.append(size == 0 ? std::string_view("\xEF\xBF\xBD") : text.substr(0, size));
    text.remove_prefix(std::max<size_t>(size, 1));
  }
  return valid;
}

boost::json::array IncompleteToJson(const api::StandbyStatus& status) {
  boost::json::array rows;
  for (const api::StandbyStatus::IncompleteQueue& queue : status.incomplete_queues()) {
    boost::json::object row{{"group", queue.group()}, {"why", ValidText(queue.why())}};
    if (!queue.name().empty()) {
      row["vhost"] = ValidText(queue.vhost());
      row["name"] = ValidText(queue.name());
    }
    if (queue.has_lag_seconds()) row["lag_seconds"] = queue.lag_seconds();
    rows.push_back(std::move(row));
  }
  return rows;
}

boost::json::array BlockedToJson(const api::StandbyStatus& status) {
  boost::json::array rows;
  for (const api::StandbyStatus::BlockedQueue& queue : status.blocked_queues()) {
    boost::json::object row{{"vhost", ValidText(queue.vhost())},
                            {"name", ValidText(queue.name())},
                            {"max_lag_seconds", queue.max_lag_seconds()}};
    if (queue.has_lag_seconds()) row["lag_seconds"] = queue.lag_seconds();
    rows.push_back(std::move(row));
  }
  return rows;
}

void AddQueueLags(const broker::SiteStatus& own, api::StandbyStatus* status) {
  const auto set_lag = [&own](replication::GroupId queue, auto& row) {
    const auto found = own.queue_lags.find(queue);
    if (found != own.queue_lags.end()) row.set_lag_seconds(absl::ToDoubleSeconds(found->second));
  };
  for (auto& row : *status->mutable_incomplete_queues())
    set_lag(replication::GroupId(row.group()), row);
  for (const broker::QueuePointer& queue : own.blocked) {
    api::StandbyStatus::BlockedQueue& row = *status->add_blocked_queues();
    row.set_vhost(queue->vhost);
    row.set_name(queue->name);
    row.set_max_lag_seconds(absl::ToDoubleSeconds(absl::Microseconds(queue->standby_lag_max)));
    set_lag(queue->group, row);
  }
}

std::string TimeAsRfc3339(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", time, absl::UTCTimeZone());
}

// The comparison does not know of returns, which may have published the same messages.
const char* StateOfCopy(const cluster::SetAside& copy, bool may_be_returned) {
  if (!copy.messages) return copy.LacksRoom() ? "no_room" : "comparing";
  return copy.shared && !may_be_returned ? "lacking" : "unknown";
}

// Also explains the queues that are incomplete because of them.
void AddSetAside(broker::SiteStatus own, absl::Duration clock_correction,
                 api::StandbyStatus* status) {
  std::ranges::stable_sort(own.set_aside, {},
                           [](const auto& copy) { return copy->set_aside->since; });
  absl::flat_hash_map<uint64_t, const char*> whys;              // By source.
  absl::flat_hash_map<uint32_t, cluster::GroupId> last_copies;  // See cluster::ReturnedLog.
  for (const cluster::ReturnedLog& log : own.site.returned) {
    // The return of a whole copy may have declared the queue, whose copy then has a higher id.
    const cluster::GroupId last =
        log.after == raft::Index() ? cluster::GroupId(UINT64_MAX) : log.last_copy;
    last_copies[log.queue] = std::max(last_copies[log.queue], last);
  }
  for (const broker::QueuePointer& record : own.set_aside) {
    const cluster::SetAside& copy = *record->set_aside;
    api::StandbyStatus::SetAsideCopy& row = *status->add_set_aside();
    row.set_id(record->group.value());
    row.set_vhost(copy.vhost);
    row.set_name(copy.name);
    row.set_cause(std::string(cluster::SetAsideCauseName(copy.cause)));
    row.set_since(TimeAsRfc3339(absl::UnixEpoch() + absl::Microseconds(copy.since.value()) +
                                clock_correction));
    row.set_state(
        StateOfCopy(copy, record->group <= last_copies[broker::EarlierReturns::KeyOf(copy)]));
    if (copy.messages) row.set_messages(*copy.messages);
    if (copy.messages || copy.origin != own.site.origin) continue;
    whys[copy.source.value()] = copy.LacksRoom()
                                    ? "there is no room beside its copy that was set aside"
                                    : "its copy was set aside, and a new one is being filled";
  }
  for (api::StandbyStatus::IncompleteQueue& row : *status->mutable_incomplete_queues()) {
    if (whys.contains(row.group())) row.set_why(whys.at(row.group()));
  }
}

boost::json::array SetAsideToJson(const api::StandbyStatus& status) {
  boost::json::array rows;
  for (const api::StandbyStatus::SetAsideCopy& copy : status.set_aside()) {
    boost::json::object row{{"id", copy.id()},
                            {"vhost", ValidText(copy.vhost())},
                            {"name", ValidText(copy.name())},
                            {"cause", ValidText(copy.cause())},
                            {"since", ValidText(copy.since())},
                            {"state", ValidText(copy.state())}};
    if (copy.has_messages()) row["messages"] = copy.messages();
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace

broker::SiteStatus OwnSiteStatus(const Context& context) {
  broker::SiteStatus status;
  if (context.host.HasStarted())
    context.broker.WithSites([&](const broker::SiteHost& sites) { status = sites.GetStatus(); });
  return status;
}

absl::Status ReportSiteLink(const Context& context, const Question&, Report* report) {
  const broker::SiteStatus own = OwnSiteStatus(context);
  if (own.site.role == SiteRole::kAlone && own.problem.empty()) return absl::OkStatus();
  reports::SiteLink& link = *report->add_site_links();
  link.set_node(context.name());
  if (own.peer) {
    link.set_peer_role(std::string(cluster::SiteRoleName(own.peer->role)));
    link.set_peer_epoch(own.peer->epoch);
    link.set_peer_set_aside(own.peer_set_aside);
  }
  link.set_problem(own.problem);
  link.set_blocks_publishers(own.blocks_publishers);
  const auto catalog = context.broker.ViewGroup(broker::kCatalogGroup);
  link.set_leads_catalog(catalog && catalog->leads);
  return absl::OkStatus();
}

std::vector<broker::QueuePointer> AllQueuesOf(const Context& context) {
  std::vector<broker::QueuePointer> queues;
  context.broker.topology()->ForEachVhost([&queues](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&queues](const broker::QueuePointer& queue) { queues.push_back(queue); });
  });
  return queues;
}

std::vector<api::StandbyStatus::IncompleteQueue> NameIncomplete(
    std::span<const replication::GroupId> groups, std::span<const broker::QueuePointer> queues,
    bool are_copies) {
  absl::flat_hash_map<uint64_t, const cluster::Queue*> by_group;
  for (const broker::QueuePointer& queue : queues) {
    if (queue->set_aside || (are_copies && !queue->copy_of)) continue;
    by_group[(are_copies ? queue->copy_of->source : queue->group).value()] = queue.get();
  }
  std::vector<api::StandbyStatus::IncompleteQueue> rows;
  for (const replication::GroupId group : groups) {
    api::StandbyStatus::IncompleteQueue& row = rows.emplace_back();
    row.set_group(group.value());
    row.set_why("the last cut does not include it");
    const auto found = by_group.find(group.value());
    if (found == by_group.end()) continue;
    row.set_vhost(found->second->vhost);
    row.set_name(found->second->name);
  }
  return rows;
}

void JudgeStandby(const broker::SiteStatus& own, bool is_whole, api::StandbyStatus* status) {
  auto [state, summary] = JudgeRole(own, is_whole, *status);
  status->set_state(state);
  status->set_summary(std::move(summary));
  status->set_is_healthy(status->state() == "following");
  if (status->is_healthy()) status->clear_problem();
}

api::StandbyStatus GetStandby(const Context& context, const Report& report, bool is_whole) {
  const broker::SiteStatus own = OwnSiteStatus(context);
  const cluster::Site& site = own.site;
  api::StandbyStatus status;
  status.set_role(std::string(cluster::SiteRoleName(site.role)));
  if (site.role != SiteRole::kAlone) {
    status.set_epoch(site.epoch);
    if (own.largest_lag) status.set_lag_seconds(absl::ToDoubleSeconds(*own.largest_lag));
    if (own.lag_bytes) status.set_lag_bytes(*own.lag_bytes);
    if (own.cut) status.set_last_cut_us(absl::ToUnixMicros(*own.cut));
    if (own.lag_max) status.set_max_lag_seconds(absl::ToDoubleSeconds(*own.lag_max));
    for (const std::string& address : site.peer_addresses) status.add_peers(address);
    status.set_runs_alone(site.runs_alone);
    status.set_switchover_failure(site.switchover_failure);
    status.set_kept_user(site.kept_user);
    status.set_lacks_link_id(
        site.role == SiteRole::kStandby && own.cut &&
        context.broker.topology()->FindGlobalParameter(cluster::kLinkIdParameter) == nullptr);
  }
  MergeLinks(report, &status);  // The configured first role may have a problem, too.
  if (!own.incomplete.empty()) {
    const bool are_copies = site.role == SiteRole::kStandby || site.role == SiteRole::kTakingOver;
    for (auto& row : NameIncomplete(own.incomplete, AllQueuesOf(context), are_copies))
      *status.add_incomplete_queues() = std::move(row);
  }
  AddQueueLags(own, &status);
  if (!own.set_aside.empty()) AddSetAside(own, context.broker.ClockCorrection(), &status);
  JudgeStandby(own, is_whole, &status);
  return status;
}

api::StandbyStatus GetStandby(const Context& context) {
  Context brief = context;
  brief.node_timeout = kSiteLinkTimeout;
  const ClusterReport report = brief.AskAll(Question::STANDBY);
  return GetStandby(context, report.all, !report.missing.HasAny(Absence::kChanging));
}

api::StandbyStatus CheckStandby(const Context& context) {
  constexpr absl::Duration kLookForCutEvery = absl::Milliseconds(50);
  const broker::SiteStatus first = OwnSiteStatus(context);
  if (first.site.role != SiteRole::kActive || !first.IsFollowing()) return GetStandby(context);
  const absl::Time asked_at = *first.cut + *first.lag;
  bool is_fresh = false;
  for (absl::Duration waited; !is_fresh && waited <= broker::kFollowingLagMax;
       waited += kLookForCutEvery) {
    absl::SleepFor(kLookForCutEvery);
    const broker::SiteStatus own = OwnSiteStatus(context);
    is_fresh = own.cut > asked_at;
    if (!own.IsFollowing()) break;
  }
  api::StandbyStatus status = GetStandby(context);
  if (is_fresh || !status.is_healthy() || status.last_cut_us() > absl::ToUnixMicros(asked_at))
    return status;
  status.set_state("lagging");
  status.set_summary("The standby has not reported a new cut.");
  status.set_is_healthy(false);
  return status;
}

boost::json::object ToJson(const api::StandbyStatus& status) {
  boost::json::object json;
  const auto put_text = [&json](const char* key, const std::string& text) {
    if (!text.empty()) json[key] = ValidText(text);
  };
  put_text("role", status.role());
  if (status.has_epoch()) json["epoch"] = status.epoch();
  put_text("state", status.state());
  json["is_healthy"] = status.is_healthy();
  put_text("summary", status.summary());
  if (status.lacks_link_id()) json["lacks_link_id"] = true;
  if (status.has_lag_seconds()) json["lag_seconds"] = status.lag_seconds();
  if (status.has_lag_bytes()) json["lag_bytes"] = status.lag_bytes();
  if (status.has_max_lag_seconds()) json["max_lag_seconds"] = status.max_lag_seconds();
  if (status.has_last_cut_us()) {
    json["last_cut"] = TimeAsRfc3339(absl::FromUnixMicros(status.last_cut_us()));
    json["last_cut_us"] = status.last_cut_us();
  }
  if (status.has_last_cut_us() || status.has_excluded_queues())
    json["incomplete_queues"] = IncompleteToJson(status);
  if (status.has_excluded_queues()) {
    json["excluded_queues"] = status.excluded_queues();
    boost::json::array& rows = json["emptied_queues"].emplace_array();
    for (const auto& queue : status.emptied_queues()) {
      rows.push_back(boost::json::object{{"vhost", ValidText(queue.vhost())},
                                         {"name", ValidText(queue.name())}});
    }
  }
  put_text("problem", status.problem());
  put_text("peer_role", status.peer_role());
  if (status.has_peer_epoch()) json["peer_epoch"] = status.peer_epoch();
  boost::json::array& peers = json["peers"].emplace_array();
  for (const std::string& peer : status.peers()) peers.emplace_back(ValidText(peer));
  json["runs_alone"] = status.runs_alone();
  json["blocks_publishers"] = status.blocks_publishers();
  json["blocked_queues"] = BlockedToJson(status);
  json["set_aside"] = SetAsideToJson(status);
  if (status.has_peer_set_aside()) json["peer_set_aside"] = status.peer_set_aside();
  put_text("switchover_failure", status.switchover_failure());
  put_text("kept_user", status.kept_user());
  return json;
}

}  // namespace warren::operations
