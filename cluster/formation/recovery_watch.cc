#include "cluster/formation/recovery_watch.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::cluster {
namespace {

constexpr absl::Duration kRecoveryCallTimeout = absl::Seconds(2);
constexpr absl::Duration kRecoveryCallPause = absl::Seconds(5);
// A node that was not heard for so long is no longer reported as running.
constexpr absl::Duration kHeardLifetime = absl::Minutes(1);
constexpr size_t kHeardMax = 1024;

bool Lists(const std::vector<ReportedMember>& nodes, raft::NodeId node) {
  return std::ranges::find(nodes, node, &ReportedMember::node) != nodes.end();
}

bool Lists(const std::vector<raft::NodeId>& nodes, raft::NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

template <typename Nodes>
bool Overlap(const std::vector<ReportedMember>& some, const Nodes& others) {
  return std::ranges::any_of(some, [&](const auto& each) { return Lists(others, each.node); });
}

// On the recovered side, a node that was a member together with a lost node has joined before the
// recovery. So the record has it as a member, even if the node or the record is outdated.
bool LeavesBehind(const RecoveryRecord& record, const NodeReport& node) {
  if (record.cluster != node.cluster || Lists(record.members, node.node)) return false;
  return Lists(record.lost, node.node) ||
         (Lists(node.members, node.node) && Overlap(node.members, record.lost));
}

// Also true if the node's side has removed a lost node, or has a majority, without that recovery.
// Removals before protocol version 8 leave no other trace.
bool IsApart(const RecoveryRecord& record, const NodeReport& node) {
  const auto is_unaware = [&node](const ReportedMember& lost) {
    return (node.has_majority || Lists(node.former, lost.node)) &&
           !(node.recovery && Lists(node.recovery->lost, lost.node));
  };
  return LeavesBehind(record, node) ||
         (!Lists(record.members, node.node) && std::ranges::any_of(record.lost, is_unaware));
}

std::vector<raft::NodeId> KeptBy(const RecoveryWatch::Catalog& catalog) {
  std::vector<raft::NodeId> kept = catalog.former;
  for (const ReportedMember& member : catalog.members) kept.push_back(member.node);
  std::erase_if(kept, [&catalog](raft::NodeId node) { return Lists(catalog.lost, node); });
  return kept;
}

// Returns whether the catalog of `newer` has seen a change of members that `older` has missed: the
// removal of that node, or the replacement of its members. Positions in the catalog's log would not
// prove that, because the log of each side grows by itself.
bool Succeeds(const NodeReport& newer, const NodeReport& older) {
  if (Overlap(newer.members, older.former)) return false;
  return Lists(newer.former, older.node) ||
         (Lists(newer.members, older.node) && !Lists(older.members, newer.node) &&
          Overlap(older.members, newer.former));
}

// The answer to another call can be older, and a question about seeds has neither a record nor
// former members.
bool SaysLess(const NodeReport& report, const NodeReport& known) {
  return report.node == known.node &&
         ((known.is_superseded && !report.is_superseded) || (known.recovery && !report.recovery) ||
          (!known.former.empty() && report.former.empty() && !report.recovery));
}

void AppendNode(const std::string& name, const std::string& address, std::string* text) {
  absl::StrAppend(text, text->empty() ? "" : ", ", "'", name, "' at ", address);
}

// Clients receive the beginning of this text.
std::string WhySuperseded(const RecoveryRecord& record) {
  std::string nodes;
  for (const ReportedMember& member : record.members)
    AppendNode(member.name, member.address, &nodes);
  return absl::StrCat(
      "the cluster has continued without this node after recover_majority, on ", nodes,
      ". This node serves no clients, and keeps its data. To save its messages, start the other "
      "old nodes, run warrenctl backup DIRECTORY here, and then warrenctl restore DIRECTORY "
      "--append --queues-only on the recovered cluster. Messages with a TTL still expire "
      "meanwhile. "
      "Afterwards stop this node, move its data directory away, and start it. See \"When lost "
      "nodes return\" in docs/clusters.md");
}

}  // namespace

RecoveryWatch::RecoveryWatch(NodeReport own, Stored stored)
    : own_(std::move(own)), stored_(std::move(stored)) {
  for (const ReportedMember& member : own_.members) {
    if (member.node != own_.node) untried_.insert(member.address);
  }
}

// ---- Events -------------------------------------------------------------------------------------

void RecoveryWatch::SetCatalog(Catalog catalog) {
  members_up_ = std::move(catalog.members_up);
  YieldToSuccessor(catalog);
  std::vector<raft::NodeId> kept = KeptBy(catalog);
  own_.members = std::move(catalog.members);
  own_.former = std::move(catalog.former);
  std::erase_if(catalog.lost, [this](const auto& each) { return Lists(own_.members, each.node); });
  stored_.own.reset();
  if (!catalog.lost.empty()) {
    stored_.own = RecoveryRecord{.cluster = own_.cluster,
                                 .members = own_.members,
                                 .lost = std::move(catalog.lost),
                                 .kept = std::move(kept)};
  }
  Judge();
}

std::vector<SeedCall> RecoveryWatch::Step(base::MonotonicTime now) {
  std::erase_if(heard_, [now](const auto& each) { return now - each.second.at > kHeardLifetime; });
  const std::set<std::string> wanted = WantedAddresses();
  std::erase_if(calls_, [&wanted](const auto& each) {
    return !each.second.is_pending() && !wanted.contains(each.first);
  });
  std::vector<SeedCall> due;
  for (const std::string& address : wanted) {
    RetriedCall& call =
        calls_.try_emplace(address, kRecoveryCallTimeout, FormationPlantedBug::kNone).first->second;
    if (call.IsDue(now, kRecoveryCallPause))
      due.push_back({.address = address, .timeout = call.Begin(now)});
  }
  return due;
}

void RecoveryWatch::OnAnswer(const std::string& address, const absl::StatusOr<NodeReport>& report,
                             base::MonotonicTime now) {
  calls_.at(address).End(report.status(), now);
  untried_.erase(address);
  if (!report.ok()) return;
  heard_.erase(address);  // Another node may have the address now.
  OnReport(*report, now);
}

void RecoveryWatch::OnReport(const NodeReport& report, base::MonotonicTime now) {
  if (report.cluster != own_.cluster || report.node == own_.node) return;
  // OnAnswer() notices if a state has really ended.
  const auto known = heard_.find(report.address);
  if (known != heard_.end() && SaysLess(report, known->second.report)) return;
  if (heard_.size() >= kHeardMax) heard_.erase(heard_.begin());
  heard_.insert_or_assign(report.address, Heard{.report = report, .at = now});
  Judge();
}

// ---- Conclusions --------------------------------------------------------------------------------

bool RecoveryWatch::IsUp(raft::NodeId node) const {
  return members_up_ && Lists(*members_up_, node);
}

std::set<std::string> RecoveryWatch::WantedAddresses() const {
  std::set<std::string> wanted;
  const auto want = [&wanted](const std::vector<ReportedMember>& nodes) {
    for (const ReportedMember& each : nodes) wanted.insert(each.address);
  };
  want(own_.members);
  if (IsSuperseded()) {
    want(stored_.superseded_by->members);
  } else {
    if (stored_.own) want(stored_.own->lost);
    for (const ReportedMember& member : own_.members) {
      if (IsUp(member.node)) wanted.erase(member.address);
    }
  }
  wanted.erase(own_.address);
  wanted.insert(untried_.begin(), untried_.end());
  return wanted;
}

bool RecoveryWatch::IsProof(const RecoveryRecord& record) const {
  // A new node knows the recoveries of its own side only when it has started.
  if (!members_up_ && !Lists(record.lost, own_.node)) return false;
  if (stored_.own && Overlap(stored_.own->lost, record.members)) return false;
  return LeavesBehind(record, own_) && Overlap(own_.members, record.kept) && !IsRefuted(record);
}

// This node may have missed the removal of the record's members. Another one of its side knows.
bool RecoveryWatch::IsRefuted(const RecoveryRecord& record) const {
  return std::ranges::any_of(heard_, [&](const auto& each) {
    const NodeReport& other = each.second.report;
    return !other.is_superseded && Lists(other.members, own_.node) &&
           Overlap(record.members, other.former) && !Overlap(other.members, record.kept);
  });
}

bool RecoveryWatch::IsOfOtherSide(const NodeReport& report) const {
  if (stored_.own && IsApart(*stored_.own, report)) return true;
  if (!members_up_ || !report.recovery || report.is_superseded) return false;
  NodeReport own = own_;
  own.recovery = stored_.own;
  own.has_majority = 2 * members_up_->size() > own_.members.size();
  return IsApart(*report.recovery, own);
}

void RecoveryWatch::Judge() {
  if (IsSuperseded() && !stored_.own && IsRefuted(*stored_.superseded_by))
    stored_.superseded_by.reset();
  for (const auto& [address, heard] : heard_) {
    const std::optional<RecoveryRecord>& record = heard.report.recovery;
    if (!IsSuperseded() && record && IsProof(*record)) Supersede(*record);
  }
}

// Requires: own_ still has the members from before `catalog`.
void RecoveryWatch::YieldToSuccessor(const Catalog& catalog) {
  if (!Overlap(own_.members, catalog.lost)) return;  // This is not the moment of a recovery.
  NodeReport before = own_;
  before.former = catalog.former;
  std::erase_if(before.former, [this](raft::NodeId node) { return Lists(own_.members, node); });
  std::vector<raft::NodeId> companions = KeptBy(catalog);
  std::erase_if(companions, [&](raft::NodeId node) {
    return node == own_.node || !Lists(catalog.members, node);
  });
  for (const auto& [address, heard] : heard_) {
    const NodeReport& other = heard.report;
    const auto call = calls_.find(address);
    const bool answers = call != calls_.end() && call->second.last_result().ok();
    const bool runs = answers && other.has_majority && !other.is_superseded;
    if (IsSuperseded() || !runs || Overlap(other.members, companions)) continue;
    if (!Succeeds(other, before)) continue;
    RecoveryRecord record{.cluster = own_.cluster, .members = other.members, .lost = own_.members};
    std::erase_if(record.lost, [&](const auto& each) { return Lists(other.members, each.node); });
    std::erase_if(record.members, [this](const auto& each) { return each.node == own_.node; });
    for (const ReportedMember& member : record.members) record.kept.push_back(member.node);
    Supersede(std::move(record));
  }
}

void RecoveryWatch::Supersede(RecoveryRecord record) {
  stored_.superseded_by = std::move(record);
  for (const ReportedMember& member : own_.members) {
    if (member.node != own_.node && IsUp(member.node)) untried_.insert(member.address);
  }
}

void RecoveryWatch::AddTo(NodeReport* report) const {
  report->former = own_.former;
  report->is_superseded = IsSuperseded();
  report->recovery = IsSuperseded() ? stored_.superseded_by : stored_.own;
}

bool RecoveryWatch::AwaitsFirstResults() const {
  return !IsSuperseded() && (!members_up_ || !untried_.empty());
}

SecondCluster RecoveryWatch::Describe() const {
  SecondCluster second;
  if (IsSuperseded()) {
    second.why_superseded = WhySuperseded(*stored_.superseded_by);
    for (const ReportedMember& member : stored_.superseded_by->members)
      second.continuing_nodes.push_back(member.node);
    return second;
  }
  for (const auto& [address, heard] : heard_) {
    const NodeReport& report = heard.report;
    const bool is_replaced = std::ranges::any_of(own_.members, [&](const ReportedMember& member) {
      return member.address == report.address && member.node != report.node && IsUp(member.node);
    });
    if (is_replaced || !IsOfOtherSide(report)) continue;
    // A node that has not been given the record yet is about to stop.
    const auto call = calls_.find(address);
    const bool was_told =
        call != calls_.end() && call->second.results() > 0 && call->second.last_result().ok();
    if (!was_told && !report.recovery) continue;
    AppendNode(report.name, address,
               report.is_superseded ? &second.stopped_nodes : &second.serving_nodes);
  }
  return second;
}

}  // namespace warren::cluster
