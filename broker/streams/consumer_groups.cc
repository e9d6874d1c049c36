#include "broker/streams/consumer_groups.h"

#include <algorithm>
#include <string_view>

#include "absl/container/btree_map.h"

namespace warren::broker::streams {

void ConsumerGroups::Attend(const Appended& batch, raft::Index index) {
  const Attendance& now = *batch.attendance;
  std::erase_if(attendants_, [&](const Attendant& each) { return each.writer == batch.writer; });
  if (now.consumers > 0) {
    attendants_.push_back({batch.writer, batch.node, batch.incarnation, now.consumers});
  }

  absl::btree_map<MemberId, const Attendance::Member*> unknown;
  for (const Attendance::Member& member : now.members) unknown.emplace(member.id, &member);
  std::vector<GroupMember> kept;
  for (GroupMember& member : members_) {
    if (member.writer == batch.writer) {
      const auto reported = unknown.extract(member.role.id);
      if (reported.empty()) continue;
      const bool has_released = reported.mapped()->released == member.role.turn;
      if (has_released && member.role.role != GroupRole::kRefused) {
        member.role.role = GroupRole::kWaiting;
      }
    }
    kept.push_back(std::move(member));
  }
  const bool concerns_groups = !now.members.empty() || kept.size() != members_.size();
  members_ = std::move(kept);
  for (const auto& [id, member] : unknown) {
    members_.push_back({batch.writer, member->group, {id, GroupRole::kWaiting, {}}});
  }
  if (concerns_groups) GiveTurns(index);
}

void ConsumerGroups::Expel(const Expelled& expelled, raft::Index index) {
  std::erase_if(attendants_, [&](const Attendant& each) {
    return each.node == expelled.node && each.incarnation <= expelled.incarnation;
  });
  std::erase_if(members_,
                [this](const GroupMember& each) { return FindAttendant(each.writer) == nullptr; });
  GiveTurns(index);
}

void ConsumerGroups::GiveTurns(raft::Index index) {
  ++version_;
  absl::btree_map<std::string_view, std::vector<GroupMember*>> groups;
  for (GroupMember& member : members_) {
    if (member.role.role == GroupRole::kRefused) continue;
    std::vector<GroupMember*>& group = groups[member.group.name];
    if (group.empty() || group.front()->group.partition == member.group.partition) {
      group.push_back(&member);
    } else {
      member.role.role = GroupRole::kRefused;
    }
  }
  for (const auto& [name, group] : groups) {
    GroupMember* const due = group[group.front()->group.partition.value_or(0) % group.size()];
    const auto holder = std::ranges::find_if(
        group, [](const GroupMember* each) { return each->role.role != GroupRole::kWaiting; });
    if (holder == group.end()) {
      due->role.role = GroupRole::kActive;
      due->role.turn = index;
    } else if (*holder != due) {
      (*holder)->role.role = GroupRole::kReleasing;
    }
  }
}

const Attendant* ConsumerGroups::FindAttendant(WriterId writer) const {
  const auto found = std::ranges::find(attendants_, writer, &Attendant::writer);
  return found == attendants_.end() ? nullptr : &*found;
}

uint64_t ConsumerGroups::CountConsumers() const {
  uint64_t consumers = 0;
  for (const Attendant& each : attendants_) consumers += each.consumers;
  return consumers;
}

WatchResult ConsumerGroups::RolesOf(WriterId writer) const {
  WatchResult result = {.version = version_, .is_attending = FindAttendant(writer) != nullptr};
  for (const GroupMember& member : members_) {
    if (member.writer == writer) result.roles.push_back(member.role);
  }
  return result;
}

std::vector<StreamGroupMember> ConsumerGroups::ListMembers() const {
  std::vector<StreamGroupMember> list;
  for (const GroupMember& member : members_) {
    const Attendant* const shard = FindAttendant(member.writer);
    if (shard != nullptr) list.push_back({member.group, shard->node, member.role.role});
  }
  std::stable_sort(list.begin(), list.end(),
                   [](const auto& a, const auto& b) { return a.group.name < b.group.name; });
  return list;
}

void ConsumerGroups::AddTo(Image* image) const {
  image->groups_version = version_;
  image->attendants = attendants_;
  image->members = members_;
}

}  // namespace warren::broker::streams
