#include "operations/context.h"

#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "broker/cluster_name.h"
#include "cluster/definitions/table_json.h"
#include "operations/reporter.h"

namespace warren::operations {
namespace {

absl::Status Missing(api::Absent::What kind, const std::string& text) {
  api::Absent absent;
  absent.set_what(kind);
  absl::Status status = absl::NotFoundError(text);
  status.SetPayload(kAbsentPayload, absl::Cord(absent.SerializeAsString()));
  return status;
}

}  // namespace

ClusterReport Context::AskAll(const Question& question) const {
  ClusterReport report;
  if (!reporter.Answer(question, &report.all).ok()) report.missing.push_back(name());
  for (Host::Answer& answer : host.AskOthers(question, node_timeout)) {
    Report one;
    if (answer.status.ok() && one.ParseFromString(absl::StrJoin(answer.messages, ""))) {
      report.all.MergeFrom(one);
    } else {
      if (answer.status.ok()) report.unreadable.push_back(answer.node);
      report.missing.push_back(std::move(answer.node));
    }
  }
  if (missing_nodes == nullptr) return report;
  missing_nodes->insert(report.missing.begin(), report.missing.end());
  const MemberList members = Nodes();
  for (const MemberList::Node& node : members.nodes()) {
    if (!node.is_up) missing_nodes->insert(node.name);
  }
  return report;
}

ClusterReport Context::AskAll(Question::Topic topic, const reports::SampleRanges& ranges) const {
  Question question;
  question.set_topic(topic);
  *question.mutable_ranges() = ranges;
  return AskAll(question);
}

std::string Context::ClusterName() const {
  return broker::ClusterName(*broker.topology(), host.facts().cluster_name);
}

absl::Status Context::FindUser(const std::string& user) const {
  if (broker.topology()->FindUser(user) != nullptr) return absl::OkStatus();
  return Missing(api::Absent::WHAT_USER, absl::StrCat("no user '", user, "'"));
}

absl::Status Context::FindVhost(const std::string& vhost) const {
  if (broker.topology()->FindVhost(vhost) != nullptr) return absl::OkStatus();
  return Missing(api::Absent::WHAT_VHOST, absl::StrCat("no virtual host '", vhost, "'"));
}

absl::Status Context::FindNode(const std::string& node_name, MemberList::Node* node) const {
  const MemberList members = Nodes();
  const MemberList::Node* const found = node_name.empty() ? nullptr : members.Find(node_name);
  if (found != nullptr) {
    *node = *found;
    return absl::OkStatus();
  }
  std::vector<std::string> names;
  for (const MemberList::Node& each : members.nodes()) names.push_back(each.name);
  return absl::NotFoundError(absl::StrCat("the cluster has no node '", node_name,
                                          "'; its nodes are ", absl::StrJoin(names, ", ")));
}

absl::Status Context::FindQueue(const std::string& vhost, const std::string& queue_name,
                                broker::QueuePointer* queue) const {
  const std::shared_ptr<const broker::Topology> topology = broker.topology();
  const broker::VhostView* const view = topology->FindVhost(vhost);
  if (view == nullptr)
    return Missing(api::Absent::WHAT_VHOST, absl::StrCat("no virtual host '", vhost, "'"));
  const broker::QueuePointer* const found = view->FindQueue(queue_name);
  if (found == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("no queue '", queue_name, "' in virtual host '", vhost, "'"));
  }
  *queue = *found;
  return absl::OkStatus();
}

void Context::LookAtState(absl::FunctionRef<void(const cluster::State&)> look) const {
  broker.ReadCatalog([&](const cluster::Catalog& catalog) { look(catalog.state()); });
}

absl::Status Context::LookAtVhost(const std::string& vhost, LookFn look) const {
  bool found = false;
  LookAtState([&](const cluster::State& state) {
    const cluster::VhostContent* const content = state.FindVhost(vhost);
    found = content != nullptr;
    if (found) look(*content);
  });
  return found ? absl::OkStatus() : FindVhost(vhost);
}

void AddOutcome(const absl::Status& status, Report* report) {
  reports::Outcome& outcome = *report->add_outcomes();
  outcome.set_code(static_cast<uint32_t>(status.code()));
  outcome.set_error(std::string(status.message()));
}

absl::Status ToStatus(const reports::Outcome& outcome) {
  return {static_cast<absl::StatusCode>(outcome.code()), outcome.error()};
}

api::Table ToTable(const amqp::Table& table) {
  api::Table text;
  text.set_text(boost::json::serialize(cluster::TableToJson(table)));
  return text;
}

}  // namespace warren::operations
