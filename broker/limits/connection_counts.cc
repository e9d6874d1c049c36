#include "broker/limits/connection_counts.h"

#include <algorithm>
#include <utility>

namespace warren::broker {
namespace {

bool IsFull(std::optional<uint64_t> limit, uint64_t count) { return limit && count >= *limit; }

}  // namespace

uint64_t ConnectionCounts::Of(const Counts& counts, std::string_view name) {
  const auto found = counts.find(name);
  return found == counts.end() ? 0 : found->second;
}

void ConnectionCounts::Subtract(Counts& counts, std::string_view name, uint64_t count) {
  const auto found = counts.find(name);
  if (found == counts.end()) return;
  found->second -= std::min(found->second, count);
  if (found->second == 0) counts.erase(found);
}

bool ConnectionCounts::AddSocket(std::optional<uint64_t> max) {
  absl::MutexLock lock(&mutex_);
  if (IsFull(max, sockets_)) return false;
  ++sockets_;
  return true;
}

void ConnectionCounts::RemoveSocket() {
  absl::MutexLock lock(&mutex_);
  sockets_ -= std::min<uint64_t>(sockets_, 1);
}

uint64_t ConnectionCounts::sockets() const {
  absl::MutexLock lock(&mutex_);
  return sockets_;
}

OverLimit ConnectionCounts::Add(std::string_view vhost, std::string_view user,
                                const Limits& limits) {
  absl::MutexLock lock(&mutex_);
  if (IsFull(limits.node, connections_)) return OverLimit::kNode;
  if (IsFull(limits.vhost, InVhostOfAll(vhost))) return OverLimit::kVhost;
  if (IsFull(limits.user, OfUserOfAll(user))) return OverLimit::kUser;
  ++connections_;
  ++own_.in_vhost[std::string(vhost)];
  ++own_.of_user[std::string(user)];
  NoteChange(vhost, user);
  return OverLimit::kNone;
}

void ConnectionCounts::Remove(std::string_view vhost, std::string_view user) {
  absl::MutexLock lock(&mutex_);
  connections_ -= std::min<uint64_t>(connections_, 1);
  Subtract(own_.in_vhost, vhost, 1);
  Subtract(own_.of_user, user, 1);
  NoteChange(vhost, user);
}

void ConnectionCounts::NoteChange(std::string_view vhost, std::string_view user) {
  changed_vhosts_.emplace(vhost);
  changed_users_.emplace(user);
}

uint64_t ConnectionCounts::InVhostOfAll(std::string_view vhost) const {
  uint64_t count = Of(own_.in_vhost, vhost);
  for (const auto& [node, other] : others_) count += Of(other.in_vhost, vhost);
  return count;
}

uint64_t ConnectionCounts::OfUserOfAll(std::string_view user) const {
  uint64_t count = Of(own_.of_user, user);
  for (const auto& [node, other] : others_) count += Of(other.of_user, user);
  return count;
}

uint64_t ConnectionCounts::InVhost(std::string_view vhost) const {
  absl::MutexLock lock(&mutex_);
  return InVhostOfAll(vhost);
}

uint64_t ConnectionCounts::OfUser(std::string_view user) const {
  absl::MutexLock lock(&mutex_);
  return OfUserOfAll(user);
}

// ---- Other nodes --------------------------------------------------------------------------------

std::vector<NamedCount> ConnectionCounts::All() const {
  absl::MutexLock lock(&mutex_);
  std::vector<NamedCount> all;
  for (const auto& [name, count] : own_.in_vhost) {
    all.push_back({.kind = NamedCount::Kind::kVhost, .name = name, .connections = count});
  }
  for (const auto& [name, count] : own_.of_user) {
    all.push_back({.kind = NamedCount::Kind::kUser, .name = name, .connections = count});
  }
  return all;
}

std::vector<NamedCount> ConnectionCounts::TakeChanges() {
  absl::MutexLock lock(&mutex_);
  std::vector<NamedCount> changes;
  for (const std::string& name : std::exchange(changed_vhosts_, {})) {
    changes.push_back(
        {.kind = NamedCount::Kind::kVhost, .name = name, .connections = Of(own_.in_vhost, name)});
  }
  for (const std::string& name : std::exchange(changed_users_, {})) {
    changes.push_back(
        {.kind = NamedCount::Kind::kUser, .name = name, .connections = Of(own_.of_user, name)});
  }
  return changes;
}

void ConnectionCounts::SetCountsOf(replication::NodeId node,
                                   const std::vector<NamedCount>& counts) {
  absl::MutexLock lock(&mutex_);
  Connections& other = others_[node];
  for (const NamedCount& each : counts) {
    if (each.connections == 0) {
      other.Of(each.kind).erase(each.name);
    } else {
      other.Of(each.kind)[each.name] = each.connections;
    }
  }
}

void ConnectionCounts::ForgetCountsOf(replication::NodeId node) {
  absl::MutexLock lock(&mutex_);
  others_.erase(node);
}

OverLimit ConnectionCounts::AddChannel(std::string_view user, const Limits& limits) {
  absl::MutexLock lock(&mutex_);
  if (IsFull(limits.node, channels_)) return OverLimit::kNode;
  if (IsFull(limits.user, Of(channels_of_user_, user))) return OverLimit::kUser;
  ++channels_;
  ++channels_of_user_[std::string(user)];
  return OverLimit::kNone;
}

void ConnectionCounts::RemoveChannels(std::string_view user, uint64_t count) {
  absl::MutexLock lock(&mutex_);
  channels_ -= std::min(channels_, count);
  Subtract(channels_of_user_, user, count);
}

uint64_t ConnectionCounts::channels() const {
  absl::MutexLock lock(&mutex_);
  return channels_;
}

}  // namespace warren::broker
