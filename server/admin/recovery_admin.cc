// RecoveryAdmin: continues after the permanent loss of nodes, and reports what is lost.
#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using cluster::GroupId;
using cluster::NodeId;
using grpc::ServerContext;

grpc::Status Refuse(const std::string& text) {
  return {grpc::StatusCode::FAILED_PRECONDITION, text};
}

bool IsAmong(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

// The groups that have lost their majority, according to the remaining nodes. In each group, the
// member continues whose log would win an election among the remaining ones: it contains everything
// that any of them knows to be committed.
class Stranded {
 public:
  void Add(NodeId node, const api::StrandedGroup& seen) {
    Group& group = groups_[GroupId(seen.group())];
    group.is_gone = group.is_gone || seen.is_gone();
    if (group.row.type().empty()) {
      group.row.set_name(seen.name());
      group.row.set_vhost(seen.vhost());
      group.row.set_type(seen.type());
    }
    const auto rank = [](const api::StrandedGroup::Member& of) {
      return std::tuple(of.is_whole(), of.last_term(), of.last_index());
    };
    if (!seen.has_member()) return;
    if (!group.goes_on.IsNone() && rank(seen.member()) <= rank(group.best)) return;
    group.goes_on = node;
    group.best = seen.member();
  }

  // Returns no node if the catalog has a majority.
  NodeId CatalogAt() const {
    const auto found = groups_.find(broker::kCatalogGroup);
    return found == groups_.end() ? NodeId() : found->second.goes_on;
  }
  std::map<NodeId, std::vector<GroupId>> QueuesByNode() const {
    std::map<NodeId, std::vector<GroupId>> queues;
    for (const auto& [id, group] : groups_) {
      if (id != broker::kCatalogGroup && !group.goes_on.IsNone())
        queues[group.goes_on].push_back(id);
    }
    return queues;
  }

  void Fail(GroupId id, std::string why) { groups_[id].fault = std::move(why); }
  std::vector<api::Recovered> Rows(const MemberList& member_list, bool is_done) const {
    std::vector<api::Recovered> rows;
    for (const auto& [id, group] : groups_) {
      const bool is_left = !group.goes_on.IsNone();
      if (!is_left && !group.is_gone) continue;  // The group has a majority without the lost nodes.
      api::Recovered& row = rows.emplace_back(group.row);
      if (is_left) row.set_goes_on(member_list.NameOf(group.goes_on));
      if (!group.fault.empty()) {
        row.set_result(group.fault);
      } else if (is_left) {
        row.set_result(is_done ? "ok" : "would continue");
      } else {
        row.set_result(is_done ? "lost" : "would be lost: all its members are on lost nodes");
      }
    }
    return rows;
  }

 private:
  struct Group {
    api::Recovered row;
    NodeId goes_on;  // Not set if no remaining member needs to continue alone.
    api::StrandedGroup::Member best;
    bool is_gone = false;
    std::string fault;
  };
  std::map<GroupId, Group> groups_;  // The catalog comes first.
};

class RecoveryAdmin final : public api::RecoveryAdmin::Service {
 public:
  explicit RecoveryAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status RecoverMajority(ServerContext* call, const api::RecoverMajorityRequest* request,
                               grpc::ServerWriter<api::Recovered>* writer) override {
    std::vector<NodeId> lost;
    if (grpc::Status found = FindLost(request->lost(), &lost); !found.ok()) return found;
    Stranded stranded;
    if (grpc::Status asked = AskAll(*call, lost, &stranded); !asked.ok()) return asked;
    const MemberList member_list = admin_.LookAtNodes();
    if (request->for_good()) {
      if (grpc::Status done = CarryOut(lost, &stranded); !done.ok()) return done;
      const AuditEntry entry{.event = "cluster.majority_recovered", .name = request->lost()};
      if (grpc::Status noted = admin_.Done(*call, entry, absl::OkStatus()); !noted.ok())
        return noted;
    }
    return WriteAll(writer, stranded.Rows(member_list, request->for_good()),
                    [](const api::Recovered& row) { return row; });
  }

  grpc::Status ResumeVoting(ServerContext* call, const api::ResumeVotingRequest*,
                            api::Done*) override {
    const MemberList member_list = admin_.LookAtNodes();
    for (const MemberList::Node& node : member_list.nodes()) {
      if (node.is_up) continue;
      return Refuse(absl::StrCat(node.name,
                                 " is down: start it, because it may have more data than the "
                                 "others. If it is permanently lost, use recover_majority"));
    }
    if (admin_.broker().ResumeVoting() == 0) {
      return Refuse(
          "no replica on this node needs this; run the command on a node that has logged "
          "group.cannot_vote");
    }
    return admin_.Done(*call, {.event = "node.voting_resumed"}, absl::OkStatus());
  }

  grpc::Status ListStranded(ServerContext*, const api::ListStrandedRequest* request,
                            grpc::ServerWriter<api::StrandedGroup>* writer) override {
    std::vector<NodeId> lost;
    for (const uint64_t node : request->lost()) lost.emplace_back(node);
    const MemberList member_list = admin_.LookAtNodes();
    for (const MemberList::Node& node : member_list.nodes()) {
      if (node.is_up && IsAmong(lost, node.record.node)) {
        return Refuse(
            absl::StrCat(node.name, " is running; name only nodes that are permanently lost"));
      }
    }
    return WriteAll(writer, StrandedHere(lost), [](const api::StrandedGroup& row) { return row; });
  }

  grpc::Status GoOnAlone(ServerContext*, const api::GoOnAloneRequest* request,
                         grpc::ServerWriter<api::GoneOn>* writer) override {
    std::vector<GroupId> groups;
    for (const uint64_t group : request->groups()) groups.emplace_back(group);
    std::vector<NodeId> forget;
    for (const uint64_t node : request->forget()) forget.emplace_back(node);
    return WriteAll(writer, GoOnHere(groups, forget), [](const api::GoneOn& row) { return row; });
  }

 private:
  // All unavailable nodes must be named as lost. If one returned later with its own log, it could
  // revert what was decided without it.
  grpc::Status FindLost(const std::string& names, std::vector<NodeId>* lost) const {
    for (const auto& name : absl::StrSplit(names, absl::ByAnyChar(", "), absl::SkipEmpty())) {
      MemberList::Node node;
      const grpc::Status found = admin_.FindNode(std::string(name), &node);
      if (!found.ok()) return found;
      if (node.is_up)
        return Refuse(
            absl::StrCat(node.name, " is running; name only nodes that are permanently lost"));
      lost->push_back(node.record.node);
    }
    if (lost->empty()) return {grpc::StatusCode::INVALID_ARGUMENT, "name at least one lost node"};
    const MemberList member_list = admin_.LookAtNodes();
    for (const MemberList::Node& node : member_list.nodes()) {
      if (node.is_up || IsAmong(*lost, node.record.node)) continue;
      return Refuse(absl::StrCat(node.name,
                                 " is also down: start it, because it may have more data than the "
                                 "others, or add it to the lost nodes if it will never return"));
    }
    return grpc::Status::OK;
  }

  grpc::Status AskAll(const ServerContext& call, const std::vector<NodeId>& lost,
                      Stranded* stranded) const {
    for (const api::StrandedGroup& row : StrandedHere(lost)) stranded->Add(Self(), row);
    api::ListStrandedRequest request;
    for (const NodeId node : lost) request.add_lost(node.value());
    grpc::Status failed;
    admin_.AskOthers(
        call, "RecoveryAdmin/ListStranded", request, [&](const PeerAdminClients::Answer& answer) {
          for (const std::string& message : answer.messages) {
            api::StrandedGroup row;
            if (row.ParseFromString(message)) stranded->Add(answer.from.node, row);
          }
          if (answer.status.ok()) return true;
          failed = Refuse(absl::StrCat(
              answer.from.name, " did not report its queues: ", answer.status.error_message()));
          return false;
        });
    return failed;
  }

  // The catalog comes first, because it determines the members of the cluster, and so which nodes
  // may lead queues.
  grpc::Status CarryOut(const std::vector<NodeId>& lost, Stranded* stranded) const {
    const NodeId catalog = stranded->CatalogAt();
    if (catalog.IsNone()) {
      const absl::Status forgotten = admin_.broker().ForgetLost(lost);
      if (!forgotten.ok()) return ToGrpc(forgotten);
    } else {
      for (const api::GoneOn& row : GoOn(catalog, {broker::kCatalogGroup}, lost)) {
        if (!row.error().empty()) return Refuse(absl::StrCat("the catalog: ", row.error()));
        if (row.has_stranded()) stranded->Add(catalog, row.stranded());
      }
    }
    for (const auto& [node, groups] : stranded->QueuesByNode()) {
      for (const api::GoneOn& row : GoOn(node, groups, {})) {
        if (!row.error().empty()) stranded->Fail(GroupId(row.group()), row.error());
      }
    }
    return grpc::Status::OK;
  }

  std::vector<api::GoneOn> GoOn(NodeId node, const std::vector<GroupId>& groups,
                                const std::vector<NodeId>& forget) const {
    if (node == Self()) return GoOnHere(groups, forget);
    api::GoOnAloneRequest request;
    for (const GroupId group : groups) request.add_groups(group.value());
    for (const NodeId gone : forget) request.add_forget(gone.value());
    const PeerAdminClients::Answer answer = admin_.Ask(node, "RecoveryAdmin/GoOnAlone", request);
    std::vector<api::GoneOn> rows;
    for (const std::string& message : answer.messages) {
      if (api::GoneOn row; row.ParseFromString(message)) rows.push_back(std::move(row));
    }
    for (size_t i = 0; !answer.status.ok() && i < groups.size(); ++i) {
      api::GoneOn& row = rows.emplace_back();
      row.set_group(groups[i].value());
      row.set_error(answer.status.error_message());
    }
    return rows;
  }

  // ---- On the called node

  NodeId Self() const { return admin_.broker().node().identity().node; }

  std::vector<api::StrandedGroup> StrandedHere(const std::vector<NodeId>& lost) const {
    std::map<GroupId, api::StrandedGroup> rows;
    for (const broker::StrandedMember& member : admin_.broker().ListStranded(lost)) {
      api::StrandedGroup& row = rows[member.group];
      if (member.group == broker::kCatalogGroup) row.set_type("catalog");
      row.mutable_member()->set_last_term(member.last.term.value());
      row.mutable_member()->set_last_index(member.last.index.value());
      row.mutable_member()->set_is_whole(member.is_whole);
    }
    const auto is_lost = [&lost](NodeId node) { return IsAmong(lost, node); };
    admin_.LookAtState([&](const cluster::State& state) {
      for (const auto& [vhost_name, vhost] : state.vhosts()) {
        for (const auto& [name, queue] : vhost.queues) {
          const auto& members = queue->members;
          // The remaining members may not know the group yet.
          if (std::none_of(members.begin(), members.end(), is_lost)) continue;
          api::StrandedGroup& row = rows[queue->group];
          row.set_is_gone(std::all_of(members.begin(), members.end(), is_lost));
          row.set_name(queue->name);
          row.set_vhost(queue->vhost);
          row.set_type(std::string(cluster::QueueTypeName(queue->type)));
        }
      }
    });
    std::vector<api::StrandedGroup> list;
    for (auto& [group, row] : rows) {
      row.set_group(group.value());
      list.push_back(std::move(row));
    }
    return list;
  }

  // The leader of the catalog may know more than any node before: the last entries may have been
  // committed without any remaining node knowing it.
  std::vector<api::GoneOn> GoOnHere(const std::vector<GroupId>& groups,
                                    const std::vector<NodeId>& forget) const {
    std::vector<absl::Status> results = admin_.broker().GoOnAlone(groups);
    std::vector<api::GoneOn> rows;
    if (!forget.empty() && results.front().ok()) {
      for (api::StrandedGroup& group : StrandedHere(forget)) {
        rows.emplace_back().mutable_stranded()->Swap(&group);
      }
      results.front() = admin_.broker().ForgetLost(forget);
    }
    for (size_t i = 0; i < groups.size(); ++i) {
      api::GoneOn& row = rows.emplace_back();
      row.set_group(groups[i].value());
      row.set_error(std::string(results[i].message()));
    }
    return rows;
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeRecoveryAdmin(const AdminContext* admin) {
  return std::make_unique<RecoveryAdmin>(admin);
}

}  // namespace warren::server
