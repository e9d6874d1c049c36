#include "server/admin/critical_queues.h"

#include <map>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::server {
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

}  // namespace

std::vector<api::CriticalQueue> ListCritical(const AdminContext& admin,
                                             const grpc::ServerContext& call,
                                             cluster::NodeId without) {
  // Each replica of a group without a leader reports it.
  std::map<std::tuple<std::string, std::string, std::string>, api::CriticalQueue> unique;
  const auto add = [&unique](const api::CriticalQueue& row) {
    unique.try_emplace({row.type(), row.vhost(), row.name()}, row);
  };
  for (const broker::CriticalGroup& group : admin.broker().ListCritical(without)) {
    add(CriticalRow(group));
  }
  if (!AdminContext::IsRelayed(call)) {
    const MemberList member_list = admin.LookAtNodes();
    api::ListCriticalQueuesRequest request;
    request.set_member(member_list.NameOf(without));
    for (const Answer& answer : admin.platform().peer_admins.AskAll(
             "/warren.admin.v1.NodeAdmin/ListCriticalQueues", request.SerializeAsString())) {
      if (!answer.status.ok()) add(SilentNodeRow(member_list.NameOf(answer.from.node)));
      for (const std::string& message : answer.messages) {
        if (api::CriticalQueue row; row.ParseFromString(message)) add(row);
      }
    }
  }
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

std::string Summarize(const std::vector<api::CriticalQueue>& rows) {
  const api::CriticalQueue& first = rows.front();
  std::string text = first.type() == "catalog" ? "the catalog"
                     : first.type() == "node"  ? first.name()
                                               : absl::StrCat("queue '", first.name(),
                                                              "' in vhost '", first.vhost(), "'");
  absl::StrAppend(&text, " ", first.why());
  if (rows.size() > 1) {
    absl::StrAppend(&text, "; list_critical_queues shows ", rows.size() - 1, " more");
  }
  return text;
}

}  // namespace warren::server
