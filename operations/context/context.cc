#include "operations/context/context.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "broker/settings/cluster_name.h"
#include "cluster/definitions/table_json.h"

namespace warren::operations {
namespace {

absl::Status Missing(api::Absent::What kind, const std::string& text) {
  api::Absent absent;
  absent.set_what(kind);
  absl::Status status = absl::NotFoundError(text);
  status.SetPayload(kAbsentPayload, absl::Cord(absent.SerializeAsString()));
  return status;
}

// Adds the rows of the answer to `all`, or returns why that is not possible.
absl::Status MergeAnswer(const Host::Answer& answer, Report* all) {
  if (!answer.status.ok()) return answer.status;
  Report one;
  if (!one.ParseFromString(absl::StrJoin(answer.messages, "")))
    return absl::DataLossError("the answer is no report of this version");
  all->MergeFrom(one);
  return absl::OkStatus();
}

Absence AbsenceOf(const Host::Answer& answer, const MemberList& members) {
  if (answer.status.ok()) return Absence::kUnreadable;
  const MemberList::Node* const node = members.Find(answer.node);
  const bool has_gone = node != nullptr && !node->is_up;
  return answer.is_starting || has_gone ? Absence::kChanging : Absence::kSilent;
}

void LogAbsence(const base::Logger& log, const std::string& node, Absence absence,
                const Question& question, const absl::Status& why) {
  const std::string& asked = Question::Topic_Name(question.topic());
  if (absence == Absence::kChanging) {
    log.Info("admin.node_unavailable", {{"node", node}, {"asked", asked}, {"why", why}});
  } else {
    log.Warning("admin.report_missing", {{"node", node}, {"asked", asked}, {"why", why}});
  }
}

}  // namespace

ClusterReport Context::AskAll(const Question& question) const {
  ClusterReport report;
  const auto is_asked = [&question](const std::string& node) {
    return question.node().empty() || question.node() == node;
  };
  if (const absl::Status own = ask_here(question, &report.all); !own.ok()) {
    report.missing.Add(name(), Absence::kSilent);
    LogAbsence(log, name(), Absence::kSilent, question, own);
  }
  const std::vector<Host::Answer> answers = host.AskOthers(question, node_timeout);
  const MemberList members = Nodes();
  for (const Host::Answer& answer : answers) {
    const absl::Status merged = MergeAnswer(answer, &report.all);
    if (merged.ok() || !is_asked(answer.node)) continue;
    const Absence absence = AbsenceOf(answer, members);
    report.missing.Add(answer.node, absence);
    LogAbsence(log, answer.node, absence, question, merged);
  }
  for (const MemberList::Node& node : members.nodes()) {
    const bool was_called = std::ranges::count(answers, node.name, &Host::Answer::node) > 0;
    if (was_called || node.record.node == Self() || !is_asked(node.name)) continue;
    report.missing.Add(node.name, node.is_up ? Absence::kChanging : Absence::kDown);
  }
  note_missing(report.missing);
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
