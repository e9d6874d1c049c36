#include "chaos/formation/catalogs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "chaos/formation/world.h"

namespace warren::formation_sim {

using cluster::ReportedMember;

std::string Catalogs::Create(const ReportedMember& founder) {
  const std::string id = absl::StrCat("cluster-", clusters_.size() + 1);
  clusters_[id] = {{.record = founder, .votes = true}};
  return id;
}

absl::Status Catalogs::Admit(size_t by, const ReportedMember& joiner) {
  if (!HasMajority(by)) return absl::UnavailableError("no majority");
  std::vector<Member>& members = clusters_.at(world_.host(by).cluster());
  for (const Member& member : members) {
    if (member.record.node == joiner.node) return absl::OkStatus();
    if (member.record.name == joiner.name && IsUp(by, member)) {
      return absl::FailedPreconditionError("the name is in use");
    }
  }
  std::erase_if(members, [&](const Member& member) { return member.record.name == joiner.name; });
  members.push_back({.record = joiner, .votes = false});
  return absl::OkStatus();
}

void Catalogs::Promote(const std::string& cluster, raft::NodeId node) {
  for (Member& member : clusters_.at(cluster)) member.votes |= member.record.node == node;
}

void Catalogs::Remove(const std::string& cluster, raft::NodeId node) {
  std::erase_if(clusters_.at(cluster),
                [node](const Member& member) { return member.record.node == node; });
}

void Catalogs::RemoveLost(const std::string& cluster) {
  std::erase_if(clusters_.at(cluster), [&](const Member& member) {
    const Host& host = world_.HostAt(member.record.address);
    const bool may_arrive = host.cluster().empty() && !member.votes;
    return host.id() != member.record.node || (host.cluster() != cluster && !may_arrive);
  });
}

std::vector<ReportedMember> Catalogs::MembersOf(const std::string& cluster) const {
  std::vector<ReportedMember> records;
  for (const Member& member : clusters_.at(cluster)) records.push_back(member.record);
  return records;
}

bool Catalogs::IsMember(const std::string& cluster, raft::NodeId node) const {
  const std::vector<Member>& members = clusters_.at(cluster);
  return std::any_of(members.begin(), members.end(),
                     [node](const Member& member) { return member.record.node == node; });
}

bool Catalogs::IsUp(size_t from, const Member& member) const {
  const Host& host = world_.HostAt(member.record.address);
  return host.is_running() && host.id() == member.record.node &&
         host.cluster() == world_.host(from).cluster() && world_.IsLinked(from, host.number());
}

std::vector<raft::NodeId> Catalogs::MembersUp(size_t host) const {
  std::vector<raft::NodeId> up;
  for (const Member& member : clusters_.at(world_.host(host).cluster())) {
    if (IsUp(host, member)) up.push_back(member.record.node);
  }
  return up;
}

bool Catalogs::HasMajority(size_t host) const {
  const Host& own = world_.host(host);
  if (own.cluster().empty() || !IsMember(own.cluster(), own.id())) return false;
  size_t voters = 0;
  size_t up = 0;
  for (const Member& member : clusters_.at(own.cluster())) {
    if (member.votes) ++voters;
    if (member.votes && IsUp(host, member)) ++up;
  }
  return 2 * up > voters;
}

}  // namespace warren::formation_sim
