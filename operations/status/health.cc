#include "operations/status/health.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "operations/context/answers.h"
#include "operations/status/links.h"

namespace warren::operations {
namespace {

const char* CriticalReason(broker::CriticalGroup::Why why) {
  using Why = broker::CriticalGroup::Why;
  if (why == Why::kNoLeader) return "has no leader";
  return why == Why::kNoMajority ? "has no majority on the node" : "would lose its majority";
}

api::CriticalQueue CriticalRow(const broker::CriticalGroup& group) {
  api::CriticalQueue row;
  row.set_why(CriticalReason(group.why));
  if (group.queue == nullptr) {
    row.set_type("catalog");
    return row;
  }
  row.set_name(group.queue->name);
  row.set_vhost(group.queue->vhost);
  row.set_type(std::string(cluster::QueueTypeName(group.queue->type)));
  return row;
}

// The first names are in lower case, without separators.
constexpr auto kProtocolNames = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"amqp091", "amqp"},
     {"amqp10", "amqp"},
     {"amqps", "amqp/ssl"},
     {"amqp/tls", "amqp/ssl"},
     {"mqtts", "mqtt/ssl"},
     {"mqtt/tls", "mqtt/ssl"},
     {"stomps", "stomp/ssl"},
     {"stomp/tls", "stomp/ssl"},
     {"streams", "stream"},
     {"stream/tls", "stream/ssl"},
     {"webamqp", "http/web-amqp"},
     {"webamqp/ssl", "https/web-amqp"},
     {"webamqp/tls", "https/web-amqp"},
     {"webmqtt", "http/web-mqtt"},
     {"webmqtt/ssl", "https/web-mqtt"},
     {"webmqtt/tls", "https/web-mqtt"},
     {"webstomp", "http/web-stomp"},
     {"webstomp/ssl", "https/web-stomp"},
     {"webstomp/tls", "https/web-stomp"},
     {"http1", "http"},
     {"http11", "http"},
     {"httpapi", "http"},
     {"management", "http"},
     {"managementui", "http"},
     {"ui", "http"},
     {"cli", "clustering"},
     {"distribution", "clustering"},
     {"prometheus", "http/prometheus"}});

}  // namespace

std::vector<api::Alarm> OwnAlarms(const Context& context, const broker::Alarms& alarms) {
  std::vector<api::Alarm> rows;
  for (const auto& [resource, is_on] :
       {std::pair("memory", alarms.memory),
        {"disk", alarms.disk},
        {"disk_stalled", ShouldClientsLeave(context.broker.node())}}) {
    if (!is_on) continue;
    rows.emplace_back().set_node(context.name());
    rows.back().set_resource(resource);
  }
  return rows;
}

std::vector<api::Alarm> ListAlarms(const Context& context) {
  std::vector<api::Alarm> rows;
  const ClusterReport report = context.AskAll(Question::TOTALS);
  for (const reports::Node& node : report.all.nodes())
    rows.insert(rows.end(), node.alarms().begin(), node.alarms().end());
  return rows;
}

std::string WhyDiskHangs(const replication::Node& node) {
  const uint32_t seconds = node.connectivity().LogDelayOf(node.identity().node);
  if (seconds < replication::kLogStalledSeconds) return "";
  return absl::StrCat("the disk hangs: a write of the log has waited for ", seconds, " s");
}

bool ShouldClientsLeave(const replication::Node& node) {
  constexpr uint32_t kUselessSeconds = 30;  // The requests of clients time out.
  const replication::Connectivity disks = node.connectivity();
  // Not the remembered delay: after a pause of shared storage, all nodes have one.
  if (disks.own_log_wait >= kUselessSeconds) return true;
  const uint32_t delay = disks.LogDelayOf(node.identity().node);
  if (delay < replication::kLogStalledSeconds) return false;
  size_t faster = 0;
  for (const replication::NodeId other : disks.reached) {
    if (replication::IsMuchFaster(disks.LogDelayOf(other), delay)) ++faster;
  }
  return 2 * faster > disks.reached.size();
}

std::string WhyThreadsWait(const Context& context) {
  std::string why = context.host.WhyStuck();
  return why.empty() ? WhyDiskHangs(context.broker.node()) : why;
}

std::vector<api::Listener> OpenListeners(const Context& context) {
  const std::set<std::string> always_open = {
      "admin", "clustering", "http", "http/prometheus", "https", "https/prometheus", "standby"};
  std::vector<api::Listener> rows = context.host.Listeners(Host::Expiry::kOmit);
  if (context.host.WhyNotReady().empty()) return rows;
  std::erase_if(rows, [&](const auto& row) { return !always_open.contains(row.protocol()); });
  return rows;
}

std::string ProtocolNamed(std::string_view name) {
  std::string lower = absl::AsciiStrToLower(base::Text(name));
  std::string plain = lower;
  std::erase_if(plain, [](char c) { return c == '-' || c == '_' || c == '.'; });
  for (const auto& [other, usual] : kProtocolNames) {
    if (other == plain) return std::string(usual);
  }
  return lower;
}

absl::StatusOr<std::vector<api::ExpiringCertificate>> ListExpiringCertificates(
    const Context& context, const std::string& within, const std::string& unit) {
  const std::map<std::string, int> days = {
      {"days", 1}, {"weeks", 7}, {"months", 30}, {"years", 365}};
  if (!days.contains(unit)) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected days, weeks, months or years, not '", unit, "'"));
  }
  uint32_t count = 0;
  if (!absl::SimpleAtoi(within, &count))
    return absl::InvalidArgumentError(absl::StrCat("'", within, "' is not a number"));
  const absl::Time limit = context.clock.WallNow() + absl::Hours(24) * days.at(unit) * count;
  std::vector<api::ExpiringCertificate> rows;
  for (const api::Listener& listener : context.host.Listeners(Host::Expiry::kRead)) {
    const auto check = [&](const std::string& file, const std::string& expires, bool is_authority) {
      absl::Time time;
      const bool is_known = absl::ParseTime("%Y-%m-%d %H:%M:%S", expires, &time, nullptr);
      if (file.empty() || (is_known && time >= limit)) return;
      api::ExpiringCertificate& row = rows.emplace_back();
      *row.mutable_listener() = listener;
      row.set_is_authority(is_authority);
      row.set_file(file);
      row.set_expires(expires);
    };
    check(listener.certificate(), listener.certificate_expires(), false);
    check(listener.ca_certificate(), listener.ca_certificate_expires(), true);
  }
  return rows;
}

absl::Status ReportCritical(const Context& context, const Question& question, Report* report) {
  for (const broker::CriticalGroup& group :
       context.broker.ListCritical(cluster::NodeId(question.member()))) {
    *report->add_critical() = CriticalRow(group);
  }
  if (cluster::NodeId(question.member()) == context.broker.node().identity().node)
    AddLingeringLinks(context, report);
  return absl::OkStatus();
}

std::vector<api::CriticalQueue> ListCritical(const Context& context, cluster::NodeId without) {
  Question question;
  question.set_topic(Question::CRITICAL_QUEUES);
  question.set_member(without.value());
  ClusterReport report = context.AskAll(question);
  // A rolling upgrade waits for this check, so it also asks nodes with another format of reports.
  const MemberList nodes = context.Nodes();
  api::ListCriticalQueuesRequest request;
  request.set_member(nodes.NameOf(without));
  for (const MemberList::Node& node : nodes.nodes()) {
    if (!report.missing.Has(node.name, Absence::kUnreadable)) continue;
    const Host::Answer answer = context.host.Call(node.record.node, "NodeAdmin/ListCriticalQueues",
                                                  request, kCommandTimeout);
    const auto add = [&report](const std::string& row) {
      return report.all.add_critical()->ParseFromString(row);
    };
    if (answer.status.ok() && absl::c_all_of(answer.messages, add))
      report.missing.Remove(node.name);
  }
  for (const std::string& node : report.missing.Names(Absence::kChanging))
    *report.all.add_critical() = SilentNodeRow(node);
  // Each replica of a group without a leader reports it.
  std::map<std::tuple<std::string, std::string, std::string>, api::CriticalQueue> unique;
  for (const api::CriticalQueue& row : report.all.critical())
    unique.try_emplace({row.type(), row.vhost(), row.name()}, row);
  std::vector<api::CriticalQueue> rows;
  rows.reserve(unique.size());
  for (auto& [key, row] : unique) rows.push_back(std::move(row));
  return rows;
}

api::CriticalQueue SilentNodeRow(const std::string& name) {
  api::CriticalQueue row;
  row.set_name(name);
  row.set_type("node");
  row.set_why("did not report its queues");
  return row;
}

std::string ReadableName(const api::CriticalQueue& row) {
  if (row.type() == "catalog") return "the catalog";
  if (row.type() == "node") return row.name();
  return absl::StrCat("queue '", row.name(), "' in vhost '", row.vhost(), "'");
}

std::string Summarize(const std::vector<api::CriticalQueue>& rows) {
  std::string text = absl::StrCat(ReadableName(rows.front()), " ", rows.front().why());
  if (rows.size() > 1) {
    absl::StrAppend(&text, "; list_critical_queues shows ", rows.size() - 1, " more");
  }
  return text;
}

}  // namespace warren::operations
