#include "cluster/formation/split_detector.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::cluster {
namespace {

constexpr absl::Duration kFirstWatchTimeout = absl::Seconds(2);
constexpr absl::Duration kWatchPause = absl::Seconds(2);
// After an answer from the same cluster. A starved cluster must not get much additional load.
constexpr absl::Duration kMemberPause = absl::Seconds(10);

bool HasMember(const NodeReport& report, raft::NodeId node) {
  return std::any_of(report.members.begin(), report.members.end(),
                     [node](const ReportedMember& member) { return member.node == node; });
}

}  // namespace

// ---- Events -------------------------------------------------------------------------------------

void SplitDetector::SetSeeds(Seeds seeds) {
  if (seeds.addresses.empty()) seeds.addresses = std::move(seeds_.addresses);
  seeds_ = std::move(seeds);
}

void SplitDetector::SetOwn(NodeReport own, std::optional<std::vector<raft::NodeId>> members_up) {
  own_ = std::move(own);
  members_up_ = std::move(members_up);
}

bool SplitDetector::IsAsking() const {
  // A registry lists each running node once.
  const size_t registered = seeds_.lock == Seeds::Lock::kNotNeeded ? 0 : seeds_.addresses.size();
  return !members_up_.has_value() ||
         members_up_->size() < std::max({seeds_.expected, own_.members.size(), registered}) ||
         !ForeignNodes().empty();
}

std::vector<SplitDetector::Question> SplitDetector::Step(base::MonotonicTime now) {
  std::vector<Question> questions;
  if (!IsAsking()) return questions;
  for (const std::string& address : seeds_.addresses) PeerAt(address);
  for (const ReportedMember& member : own_.members) PeerAt(member.address);
  std::erase_if(peers_, [this](const auto& each) {
    return !each.second.call.is_pending() && !IsWanted(each.first, each.second);
  });
  for (auto& [address, peer] : peers_) {
    const bool is_member = peer.report && peer.report->cluster == own_.cluster;
    if (is_member && IsUp(peer.report->node)) continue;
    const bool has_answered = is_member && peer.call.last_result().ok();
    if (!peer.call.IsDue(now, has_answered ? kMemberPause : kWatchPause)) continue;
    questions.push_back({.call = {.address = address, .timeout = peer.call.Begin(now)},
                         .has_report = IsSeed(address)});
  }
  return questions;
}

void SplitDetector::OnReport(const std::string& address, const absl::StatusOr<NodeReport>& report,
                             base::MonotonicTime now) {
  Peer& peer = peers_.at(address);
  peer.call.End(report.status(), now);
  if (report.ok()) peer.report = *report;
}

void SplitDetector::OnQuestion(const NodeReport& from) {
  if (IsForeign(from) && Claims(from)) PeerAt(from.address).report = from;
}

SplitDetector::Peer& SplitDetector::PeerAt(const std::string& address) {
  return peers_.try_emplace(address, Peer{.call = RetriedCall(kFirstWatchTimeout, bug_)})
      .first->second;
}

// ---- The other nodes ----------------------------------------------------------------------------

bool SplitDetector::IsSeed(const std::string& address) const {
  const std::vector<std::string>& seeds = seeds_.addresses;
  return std::find(seeds.begin(), seeds.end(), address) != seeds.end();
}

bool SplitDetector::IsUp(raft::NodeId node) const {
  return members_up_.has_value() &&
         std::find(members_up_->begin(), members_up_->end(), node) != members_up_->end();
}

bool SplitDetector::IsAddressOfUpMember(const std::string& address) const {
  return std::any_of(own_.members.begin(), own_.members.end(), [&](const ReportedMember& member) {
    return member.address == address && IsUp(member.node);
  });
}

bool SplitDetector::IsForeign(const NodeReport& report) const {
  return report.stage == NodeReport::Stage::kMember && report.cluster != own_.cluster;
}

bool SplitDetector::Claims(const NodeReport& report) const {
  return std::any_of(report.members.begin(), report.members.end(),
                     [this](const ReportedMember& member) { return member.name == own_.name; });
}

bool SplitDetector::IsWanted(const std::string& address, const Peer& peer) const {
  if (address == own_.address || IsAddressOfUpMember(address)) return false;
  if (IsSeed(address) || (peer.report && IsForeign(*peer.report) && Claims(*peer.report))) {
    return true;
  }
  return !members_up_.has_value() &&
         std::any_of(own_.members.begin(), own_.members.end(),
                     [&](const ReportedMember& member) { return member.address == address; });
}

std::map<std::string, const NodeReport*> SplitDetector::ForeignNodes() const {
  std::map<std::string, const NodeReport*> nodes;
  for (const auto& [address, peer] : peers_) {
    if (!peer.report || !IsForeign(*peer.report) || !IsWanted(address, peer)) continue;
    nodes.emplace(peer.report->name, &*peer.report);
  }
  return nodes;
}

// ---- Conclusions --------------------------------------------------------------------------------

bool SplitDetector::AwaitsFirstResults() const {
  if (seeds_.expected == 0 || 2 * own_.members.size() > seeds_.expected) return false;
  if (seeds_.addresses.empty()) return true;
  return std::any_of(seeds_.addresses.begin(), seeds_.addresses.end(), [this](const auto& address) {
    if (address == own_.address || IsAddressOfUpMember(address)) return false;
    const auto peer = peers_.find(address);
    return peer == peers_.end() || peer->second.call.results() == 0;
  });
}

std::string SplitDetector::ListForeignNodes() const {
  std::string text;
  for (const auto& [name, report] : ForeignNodes()) {
    absl::StrAppend(&text, text.empty() ? "" : ", ", "'", name, "' at ", report->address);
  }
  return text;
}

std::string SplitDetector::FindSplit() const {
  const std::map<std::string, const NodeReport*> foreign = ForeignNodes();
  size_t own = 0;
  for (const ReportedMember& member : own_.members) {
    const bool has_moved = member.node != own_.node && foreign.contains(member.name);
    if (!has_moved) ++own;
  }
  // With more nodes than the hint says, two clusters could each have a majority of the hint.
  const size_t expected = std::max(seeds_.expected, own + foreign.size());
  if (2 * own > expected) return "";
  if (base::IsPlanted<FormationPlantedBug::kHalfIsMajority>(bug_) && 2 * own == expected) return "";
  std::map<std::string, size_t> sizes;
  bool has_rival = false;
  for (const auto& [name, report] : foreign) {
    const bool has_majority = 2 * ++sizes[report->cluster] > expected;
    has_rival = has_rival || has_majority || report->has_queues || !own_.has_queues;
  }
  if (!has_rival) return "";
  return absl::StrCat(
      "the seeds belong to different clusters, and this node's cluster has only ", own, " of the ",
      expected, " expected nodes. In another cluster: ", ListForeignNodes(),
      ". This node keeps its data. If those nodes have left on purpose, remove them from this "
      "node's seeds or lower the size hint, and restart it. Otherwise, if this cluster is the "
      "wrong one, save its data with warrenctl backup, move the node with warrenctl join_cluster, "
      "then use restore --append. "
      "See \"Two clusters\" in docs/clusters.md");
}

// A member may not know a new node yet, so no other answer may list this node.
std::string SplitDetector::FindRemover() const {
  if (members_up_.has_value()) return "";
  std::string remover;
  for (const auto& [address, peer] : peers_) {
    if (!peer.report || !peer.call.last_result().ok()) continue;
    const NodeReport& report = *peer.report;
    if (report.cluster != own_.cluster || !report.has_majority) continue;
    if (HasMember(report, own_.node)) return "";
    remover = report.name;
  }
  return remover;
}

std::string SplitDetector::WhyNotStarted() const {
  if (const std::string remover = FindRemover(); !remover.empty()) {
    return absl::StrCat(
        "the node was removed from its cluster, as node '", remover,
        "' reports, and cannot return with its old data. To add it again as an empty node, stop "
        "it, move its data directory away, and start it");
  }
  if (std::string split = FindSplit(); !split.empty()) return split;
  std::string missing;
  size_t count = 0;
  for (const ReportedMember& member : own_.members) {
    const auto found = peers_.find(member.address);
    if (member.node == own_.node || found == peers_.end()) continue;
    const Peer& peer = found->second;
    std::string why(peer.call.last_result().message());
    if (peer.call.last_result().ok()) {
      if (!peer.report || peer.report->node == member.node) continue;
      why = "it runs without its old data";
    }
    absl::StrAppend(&missing, count++ == 0 ? "" : ", ", "'", member.name, "' (", why, ")");
  }
  if (count == 0 || 2 * count < own_.members.size()) return "";
  return absl::StrCat("the node waits for a majority of its cluster. Missing: ", missing,
                      ". Start these nodes, or repair the network; the node then continues by "
                      "itself. If their data is lost, see \"Losing a majority permanently\" in "
                      "docs/clusters.md");
}

}  // namespace warren::cluster
