#include "operations/status/links.h"

#include <boost/json/serialize.hpp>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "cluster/parameters/migration.h"
#include "federation/link_data.h"
#include "federation/link_json.h"
#include "federation/provider.h"
#include "links/supervisor/link_runner.h"
#include "operations/context/answers.h"
#include "shovel/shovel_logic.h"
#include "shovel/shovel_status.h"
#include "shovel/shovels.h"

namespace warren::operations {
namespace {

const char* BlockedStatus(links::LinkFlow flow) {
  switch (flow) {
    case links::LinkFlow::kFree:
      return "running";
    case links::LinkFlow::kStalled:
      return "flow";
    case links::LinkFlow::kBlocked:
      return "blocked";
  }
  return "";
}

api::Shovel ToRow(const links::LinkStatus& status, const std::string& node) {
  const auto& data = static_cast<const shovel::ShovelData&>(*status.data);
  const cluster::ShovelEnd& source = data.keys.source;
  const cluster::ShovelEnd& destination = data.keys.destination;
  api::Shovel row;
  row.set_name(status.id.name);
  row.set_vhost(status.id.vhost);
  row.set_type(data.type);
  row.set_state(std::string(shovel::StateOf(status)));
  row.set_last_changed(shovel::TimeText(status.since));
  row.set_source(status.source_uri);
  row.set_source_protocol(source.protocol);
  row.set_source_queue(source.queue.value_or(""));
  row.set_source_exchange(source.exchange.value_or(""));
  row.set_source_exchange_key(source.exchange_key.value_or(""));
  row.set_destination(status.destination_uri);
  row.set_destination_protocol(destination.protocol);
  row.set_destination_queue(destination.queue.value_or(""));
  row.set_destination_exchange(destination.exchange.value_or(""));
  row.set_destination_exchange_key(destination.exchange_key.value_or(""));
  const boost::json::value* refusal = status.details.if_contains("reason");
  if (refusal == nullptr && status.last_error.empty())
    refusal = status.details.if_contains("warning");
  row.set_termination_reason(refusal != nullptr && refusal->is_string()
                                 ? std::string(refusal->get_string().c_str())
                                 : status.last_error);
  if (status.state == links::LinkState::kRunning)
    row.set_blocked_status(BlockedStatus(status.flow));
  const auto number = [&status](const char* name) -> std::optional<uint64_t> {
    const boost::json::value* const value = status.details.if_contains(name);
    if (value == nullptr || !value->is_uint64()) return std::nullopt;
    return value->get_uint64();
  };
  if (const auto remaining = number("remaining")) row.set_remaining(*remaining);
  if (const auto unacked = number("remaining_unacked")) row.set_remaining_unacked(*unacked);
  row.set_pending(status.held_messages);
  row.set_forwarded(status.counters.forwarded);
  if (status.backlog) row.set_source_messages(*status.backlog);
  if (status.last_message) row.set_last_message(shovel::TimeText(*status.last_message));
  row.set_failures(status.failures);
  row.set_rate(status.rate);
  if (status.lag) row.set_lag_seconds(absl::ToDoubleSeconds(*status.lag));
  if (data.keys.workers > 1) row.set_worker(status.id.worker + 1);
  if (data.keys.rate_limit > 0) row.set_rate_limit(data.keys.rate_limit);
  row.set_node(node);
  return row;
}

api::FederationLink DefinitionRow(const links::LinkId& id, const federation::FederationLink& link) {
  api::FederationLink row;
  row.set_id(federation::ShortId(id));
  row.set_vhost(link.vhost);
  if (link.kind == federation::Kind::kExchange) {
    row.set_type("exchange");
    row.set_exchange(link.object);
    row.set_upstream_exchange(link.upstream.object);
  } else {
    row.set_type("queue");
    row.set_queue(link.object);
    row.set_upstream_queue(link.upstream.object);
  }
  row.set_upstream(link.upstream.name);
  return row;
}

api::FederationLink ToLinkRow(const links::LinkStatus& status, const std::string& node) {
  api::FederationLink row =
      DefinitionRow(status.id, static_cast<const federation::FederationLink&>(*status.data));
  row.set_uri(status.source_uri);
  row.set_status(std::string(federation::StateOf(status)));
  row.set_last_changed(federation::TimeText(status.since));
  row.set_error(status.last_error);
  row.set_forwarded(status.counters.forwarded);
  if (status.backlog) row.set_upstream_messages(*status.backlog);
  row.set_failures(status.failures);
  row.set_rate(status.rate);
  if (status.lag) row.set_lag_seconds(absl::ToDoubleSeconds(*status.lag));
  row.set_last_copies(status.last_copies);
  row.set_node(node);
  return row;
}

// The state of the links that no node has reported.
struct Unreported {
  std::string state = "starting";
  std::string why{};
};

Unreported ExplainUnreported(const Context& context, const std::vector<std::string>& missing) {
  if (!context.broker.topology()->site().ServesClients())
    return {.state = "unknown", .why = "links run only at the active site"};
  const std::string why = missing.empty()
                              ? context.host.WhyNotReady()
                              : absl::StrCat("no answer from ", absl::StrJoin(missing, ", "));
  if (why.empty()) return {};
  return {.state = "unknown",
          .why = absl::StrCat("the link runs on no node that ", context.name(), " reaches: ", why)};
}

void AddUnreportedShovels(const Context& context, const Unreported& unreported, Report* report) {
  std::set<std::pair<std::string, std::string>> reported;
  for (const reports::Link& link : report->links())
    reported.emplace(link.shovel().vhost(), link.name());
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  topology->ForEachVhost([&](const broker::VhostView& vhost) {
    vhost.ForEachParameter(shovel::kComponent, [&](const cluster::Parameter& definition) {
      if (reported.contains({definition.vhost, definition.name})) return;
      reports::Link& link = *report->add_links();
      link.set_name(definition.name);
      api::Shovel& row = *link.mutable_shovel();
      row.set_name(definition.name);
      row.set_vhost(definition.vhost);
      row.set_type(shovel::kDynamic);
      row.set_state(unreported.state);
      row.set_termination_reason(unreported.why);
      boost::json::object description = shovel::DefinitionJson(definition);
      description["state"] = unreported.state;
      if (!unreported.why.empty()) description["reason"] = unreported.why;
      link.mutable_description()->set_text(boost::json::serialize(description));
    });
  });
}

void AddUnreportedFederationLinks(const Context& context, const Unreported& unreported,
                                  Report* report) {
  std::set<std::pair<std::string, std::string>> reported;
  for (const reports::Link& link : report->links())
    reported.emplace(link.federation().vhost(), link.name());
  // These links are only listed, so they need no bindings and no name of the cluster.
  federation::FederationProvider provider(
      {.cluster_name = [](const broker::Topology&) { return std::string(); },
       .find_bindings =
           [](const std::string&, const std::string&) {
             return federation::FederationProvider::Bindings();
           },
       .observe_demand = nullptr});
  for (const links::LinkSpec& spec : provider.List(context.broker.topology())) {
    if (reported.contains({spec.id.vhost, spec.id.name})) continue;
    const auto& definition = static_cast<const federation::FederationLink&>(*spec.data);
    reports::Link& link = *report->add_links();
    link.set_name(spec.id.name);
    api::FederationLink& row = *link.mutable_federation() = DefinitionRow(spec.id, definition);
    row.set_status(unreported.state);
    row.set_error(unreported.why);
    boost::json::object description = federation::DefinitionJson(spec.id, definition);
    description["status"] = unreported.state;
    if (!unreported.why.empty()) description["error"] = unreported.why;
    link.mutable_description()->set_text(boost::json::serialize(description));
  }
}

}  // namespace

absl::Status ReportLinks(const Context& context, const Question& question, Report* report) {
  links::LinkSupervisor* const supervisor = context.host.links();
  if (supervisor == nullptr) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(const std::vector<links::LinkStatus> all, supervisor->List());
  const bool are_shovels = question.component() == shovel::kComponent;
  const auto describe = are_shovels ? shovel::StatusJson : federation::LinkJson;
  for (const links::LinkStatus& status : all) {
    if (status.id.component != question.component()) continue;
    reports::Link& link = *report->add_links();
    link.set_name(status.id.name);
    link.mutable_description()->set_text(boost::json::serialize(describe(status, context.name())));
    if (are_shovels) {
      *link.mutable_shovel() = ToRow(status, context.name());
    } else {
      *link.mutable_federation() = ToLinkRow(status, context.name());
    }
  }
  return absl::OkStatus();
}

LinkSamples SampleLinks(const Host& host) {
  LinkSamples samples;
  links::LinkSupervisor* const supervisor = host.links();
  if (supervisor == nullptr) return samples;
  for (const links::LinkStatus& status :
       supervisor->List().value_or(std::vector<links::LinkStatus>())) {
    const links::LinkId& id = status.id;
    LinkSample& sample = samples[{id.component, id.vhost, id.name, id.worker}];
    sample.is_down = status.state == links::LinkState::kFailed ||
                     status.state == links::LinkState::kStarting || links::IsLingering(status);
    sample.is_stalled = !sample.is_down && status.flow == links::LinkFlow::kStalled;
    sample.is_paused = status.state == links::LinkState::kPaused;
    sample.failures = status.failures;
    sample.forwarded = status.counters.forwarded;
    if (status.lag) sample.backlog = status.backlog;  // Otherwise the link does not try to move it.
    sample.lag = status.lag;
    if (id.component == shovel::kComponent) {
      const api::Shovel row = ToRow(status, "");
      sample.title = row.name();
      sample.source_queue = row.source_queue();
      sample.error = row.termination_reason();
    } else {
      const api::FederationLink row = ToLinkRow(status, "");
      sample.title = row.exchange() + row.queue() + " from " + row.upstream();
      sample.error = row.error();
    }
  }
  return samples;
}

void AddLingeringLinks(const Context& context, Report* report) {
  const Host& host = context.host;
  links::LinkSupervisor* const supervisor = host.links();
  if (supervisor == nullptr) return;
  const absl::StatusOr<std::vector<links::LinkStatus>> all = supervisor->List();
  if (!all.ok()) {
    bool migrates = false;  // Otherwise a restart is the cure for the thread of the links.
    context.broker.topology()->ForEachVhost([&migrates](const broker::VhostView& vhost) {
      migrates |=
          vhost.FindParameter("federation-upstream", cluster::kMigrationParameter) != nullptr;
    });
    if (!migrates) return;
    api::CriticalQueue& row = *report->add_critical();
    row.set_name(host.facts().name);
    row.set_type("node");
    row.set_why(absl::StrCat("may still have links: ", all.status().message()));
    return;
  }
  for (const links::LinkStatus& status : *all) {
    const bool lingers = links::IsLingering(status);
    if (status.id.component != federation::kComponent || (!lingers && status.only_copies == 0))
      continue;
    const api::FederationLink link = ToLinkRow(status, "");
    // The link of a tenant must not delay the maintenance of a node.
    if (link.upstream() != cluster::kMigrationParameter) continue;
    api::CriticalQueue& row = *report->add_critical();
    row.set_name(link.queue());
    row.set_vhost(status.id.vhost);
    row.set_type("link");
    row.set_why(
        absl::StrCat("has a link on this node", lingers ? " that " : ": ", status.last_error));
  }
}

absl::Status RestartOwnLink(const Context& context, const Question& question, Report* report) {
  links::LinkSupervisor* const supervisor = context.host.links();
  const links::LinkId id = {
      .component = question.component(), .vhost = question.vhost(), .name = question.name()};
  if (supervisor != nullptr && supervisor->Restart(id).ok()) report->add_outcomes();
  return absl::OkStatus();
}

Report ListLinks(const Context& context, std::string_view component) {
  Question question;
  question.set_topic(Question::LINKS);
  question.set_component(std::string(component));
  ClusterReport report = context.AskAll(question);
  const auto add =
      component == shovel::kComponent ? AddUnreportedShovels : AddUnreportedFederationLinks;
  add(context, ExplainUnreported(context, report.missing.Names(Absence::kDown)), &report.all);
  return std::move(report.all);
}

absl::StatusOr<bool> RestartLink(const Context& context, const links::LinkId& id,
                                 const std::string& node) {
  Question question;
  question.set_topic(Question::RESTART_LINK);
  question.set_node(node);
  question.set_component(id.component);
  question.set_vhost(id.vhost);
  question.set_name(id.name);
  const ClusterReport report = context.AskAll(question);
  WARREN_RETURN_IF_ERROR(
      report.missing.Check(report.all.outcomes().empty() ? Absence::kChanging : Absence::kSilent,
                           "the link may not have been restarted"));
  return !report.all.outcomes().empty();
}

std::shared_ptr<const cluster::Parameter> FindShovel(const Context& context,
                                                     const std::string& vhost,
                                                     const std::string& name) {
  const std::shared_ptr<const broker::Topology> topology = context.broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr) return nullptr;
  return {topology, view->FindParameter(shovel::kComponent, name)};
}

}  // namespace warren::operations
