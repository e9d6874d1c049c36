#include "server/cluster/join_client.h"

#include <string>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "replication/transport/grpc/grpc_status.h"
#include "replication/transport/hello.h"
#include "server/cluster/peer_call.h"

namespace warren::server {
namespace {

using ReportStage = cluster::NodeReport::Stage;

template <typename Reply>
absl::StatusOr<Reply> CallSeed(const cluster::SeedCall& call, const peer::v1::Request& request,
                               const ClusterSettings& settings) {
  const std::string& seed = call.address;
  const replication::PeerAddress to{
      .node = {}, .name = seed.substr(0, seed.rfind(':')), .address = seed};
  const PeerReply answer = CallPeer(settings, to, call.timeout, request);
  if (!answer.status.ok()) return replication::FromGrpcStatus(answer.status);
  Reply reply;
  if (answer.messages.size() != 1 || !reply.ParseFromString(answer.messages[0])) {
    return absl::UnavailableError("the other node sent an invalid reply");
  }
  return reply;
}

void PutReportedNode(const cluster::ReportedMember& member, join::v1::Node* node) {
  node->set_id(member.node.value());
  node->set_name(member.name);
  node->set_address(member.address);
}

std::vector<cluster::ReportedMember> ReportedNodes(
    const google::protobuf::RepeatedPtrField<join::v1::Node>& nodes) {
  std::vector<cluster::ReportedMember> members;
  for (const join::v1::Node& node : nodes) {
    members.push_back(
        {.node = raft::NodeId(node.id()), .name = node.name(), .address = node.address()});
  }
  return members;
}

}  // namespace

absl::StatusOr<join::v1::JoinReply> AskToJoin(const cluster::SeedCall& call,
                                              join::v1::JoinRequest request,
                                              const ClusterSettings& settings) {
  request.set_protocol_min(replication::kProtocolMin);
  request.set_protocol_max(settings.protocol_max);
  peer::v1::Request outer;
  *outer.mutable_join() = std::move(request);
  return CallSeed<join::v1::JoinReply>(call, outer, settings);
}

absl::StatusOr<cluster::NodeReport> AskForReport(const cluster::SeedCall& call,
                                                 const std::optional<cluster::NodeReport>& own,
                                                 const ClusterSettings& settings) {
  peer::v1::Request outer;
  join::v1::ReportRequest* const request = outer.mutable_report();
  if (own.has_value()) *request->mutable_from() = ToMessage(*own);
  WARREN_ASSIGN_OR_RETURN(const auto reply, CallSeed<join::v1::Report>(call, outer, settings));
  return FromMessage(reply);
}

join::v1::Report ToMessage(const cluster::NodeReport& report) {
  join::v1::Report message;
  PutReportedNode({.node = report.node, .name = report.name, .address = report.address},
                  message.mutable_node());
  message.set_is_empty(report.stage == ReportStage::kEmpty);
  message.set_is_first(report.is_first);
  message.set_cluster(report.cluster);
  for (const auto& member : report.members) PutReportedNode(member, message.add_members());
  message.set_has_majority(report.has_majority);
  message.set_has_queues(report.has_queues);
  message.set_is_split_off(report.is_split_off);
  if (report.recovery) *message.mutable_recovery() = ToMessage(*report.recovery);
  message.set_has_noted_start(report.has_noted_start);
  message.set_is_superseded(report.is_superseded);
  for (const raft::NodeId node : report.former) message.add_former(node.value());
  return message;
}

cluster::NodeReport FromMessage(const join::v1::Report& message) {
  cluster::NodeReport report{
      .stage = message.is_empty() ? ReportStage::kEmpty : ReportStage::kJoining,
      .node = raft::NodeId(message.node().id()),
      .name = message.node().name(),
      .address = message.node().address(),
      .is_first = message.is_first(),
      .cluster = message.cluster(),
      .members = ReportedNodes(message.members()),
      .has_majority = message.has_majority(),
      .has_queues = message.has_queues(),
      .is_split_off = message.is_split_off(),
      .is_superseded = message.is_superseded(),
      .has_noted_start = message.has_noted_start()};
  for (const uint64_t node : message.former()) report.former.emplace_back(node);
  if (!report.cluster.empty()) report.stage = ReportStage::kMember;
  if (message.has_recovery()) report.recovery = FromMessage(message.recovery());
  return report;
}

join::v1::Recovery ToMessage(const cluster::RecoveryRecord& record) {
  join::v1::Recovery message;
  message.set_cluster(record.cluster);
  for (const auto& member : record.members) PutReportedNode(member, message.add_members());
  for (const auto& lost : record.lost) PutReportedNode(lost, message.add_lost());
  for (const raft::NodeId node : record.kept) message.add_kept(node.value());
  return message;
}

cluster::RecoveryRecord FromMessage(const join::v1::Recovery& message) {
  cluster::RecoveryRecord record{.cluster = message.cluster(),
                                 .members = ReportedNodes(message.members()),
                                 .lost = ReportedNodes(message.lost())};
  for (const uint64_t node : message.kept()) record.kept.emplace_back(node);
  return record;
}

}  // namespace warren::server
