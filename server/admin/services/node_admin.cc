#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "operations/diagnosis/diagnose.h"
#include "operations/membership/node_removal.h"
#include "operations/membership/stop_advisor.h"
#include "operations/queues/mirrors.h"
#include "operations/reporter.h"
#include "operations/status/health.h"
#include "operations/status/node.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {
namespace {

using grpc::ServerContext;
using operations::StopAdvisor;

constexpr absl::Duration kHealTimeout = absl::Seconds(30);
constexpr absl::Duration kResetTimeout = absl::Minutes(10);

class NodeAdmin final : public api::NodeAdmin::Service {
 public:
  explicit NodeAdmin(const AdminContext* admin)
      : admin_(*admin), stop_advisor_(admin->platform().clock) {}

  grpc::Status Ping(ServerContext*, const api::PingRequest*, api::Pong* pong) override {
    pong->set_node(admin_.facts().name);
    pong->set_version(admin_.facts().version);
    pong->set_why_not_ready(host().WhyNotReady());
    pong->set_ready(pong->why_not_ready().empty());
    pong->set_is_started(host().WhyNotOperable().empty() ||
                         admin_.platform().is_closed_by_operator());
    pong->set_why_stuck(operations::WhyThreadsWait(admin_.context()));
    pong->set_is_split_off(admin_.platform().is_split_off());
    for (const cluster::NodeId node : host().DescribeSecondCluster().continuing_nodes)
      pong->add_continuing_nodes(admin_.context().Nodes().NameOf(node));
    pong->set_id(admin_.broker().node().identity().node.value());
    pong->set_wants_to_stop(stop_advisor_.WantsToStop());
    return grpc::Status::OK;
  }

  grpc::Status GetStatus(ServerContext*, const api::GetStatusRequest*,
                         api::NodeStatus* status) override {
    const broker::Totals totals = admin_.broker().Collect();
    *status->mutable_runtime() = operations::RuntimeOf(admin_.context());
    for (const api::Alarm& alarm : operations::OwnAlarms(admin_.context(), totals.alarms))
      *status->add_alarms() = alarm;
    const bool limits_memory = totals.limits.memory_used_max != UINT64_MAX;
    status->mutable_memory()->set_used_bytes(totals.resources.memory_used);
    status->mutable_memory()->set_limit_bytes(limits_memory ? totals.limits.memory_used_max : 0);
    status->mutable_disk()->set_free_bytes(totals.resources.disk_free);
    status->mutable_disk()->set_limit_bytes(totals.limits.disk_free_min);
    const ProcessUse process = ReadProcessUse();
    status->mutable_file_descriptors()->set_used(process.open_descriptors);
    status->mutable_file_descriptors()->set_limit(process.descriptors_max);
    PutTotals(totals, status->mutable_totals());
    *status->mutable_load() = operations::LoadOf(*admin_.context().statistics.node_samples());
    for (const api::Listener& row : host().Listeners(operations::Host::Expiry::kRead))
      *status->add_listeners() = row;
    return grpc::Status::OK;
  }

  grpc::Status GetClusterStatus(ServerContext* call, const api::GetClusterStatusRequest*,
                                api::ClusterStatus* status) override {
    status->set_cluster_name(admin_.context().ClusterName());
    status->set_protocol(admin_.broker().topology()->settings().protocol);
    admin_.broker().ReadCatalog([status](const cluster::Catalog& catalog) {
      if (const auto& former = catalog.state().former_members(); !former.empty())
        status->set_last_removed(absl::StrCat(absl::Hex(former.back()->node.value())));
    });
    const MemberList member_list = admin_.context().Nodes();
    const replication::Matrix matrix = admin_.broker().node().Reachability();
    const replication::Connectivity disks = admin_.broker().node().connectivity();
    for (const MemberList::Node& node : member_list.nodes()) {
      // The catalog has no record of a node that is not clustered.
      const bool is_self = node.record.node == admin_.broker().node().identity().node;
      api::ClusterStatus::Member& member = *status->add_members();
      member.set_node(node.name);
      member.set_id(absl::StrCat(absl::Hex(node.record.node.value())));
      member.set_running(node.is_up);
      member.set_in_maintenance(node.record.drained || (is_self && host().IsDrained()));
      member.set_address(node.record.address);
      member.set_zone(node.record.zone);
      const auto row = std::find_if(matrix.begin(), matrix.end(), [&](const auto& each) {
        return each.observer == node.record.node;
      });
      if (!node.is_up) continue;  // The last report of an unavailable node is outdated.
      member.set_disk_stalled(disks.IsStalled(node.record.node));
      // A node without peers has no row and needs no majority.
      member.set_has_majority(row == matrix.end() ? member_list.nodes().size() == 1
                                                  : row->holds_lease);
      if (row == matrix.end()) continue;
      for (const replication::PeerView& peer : row->sees) {
        if (peer.reachable) member.add_reaches(member_list.NameOf(peer.node));
      }
    }
    for (api::Alarm& alarm : operations::ListAlarms(admin_.For(*call)))
      status->add_alarms()->Swap(&alarm);
    return grpc::Status::OK;
  }

  grpc::Status ListFindings(ServerContext* call, const api::ListFindingsRequest* request,
                            grpc::ServerWriter<api::Finding>* writer) override {
    const operations::Context context = admin_.For(*call);
    const auto findings = operations::Diagnose(context, absl::ZeroDuration());
    return WriteAll(writer, request->all() ? ToRows(*findings) : ToMergedRows(*findings));
  }

  grpc::Status ListAlarms(ServerContext* call, const api::ListAlarmsRequest*,
                          grpc::ServerWriter<api::Alarm>* writer) override {
    return WriteAll(writer, operations::ListAlarms(admin_.For(*call)));
  }

  grpc::Status ListListeners(ServerContext*, const api::ListListenersRequest* request,
                             grpc::ServerWriter<api::Listener>* writer) override {
    std::vector<api::Listener> rows = host().Listeners(operations::Host::Expiry::kRead);
    const std::string protocol = operations::ProtocolNamed(request->protocol());
    std::erase_if(rows,
                  [&](const auto& row) { return !protocol.empty() && row.protocol() != protocol; });
    return WriteAll(writer, rows);
  }

  grpc::Status ListExpiringCertificates(
      ServerContext*, const api::ListExpiringCertificatesRequest* request,
      grpc::ServerWriter<api::ExpiringCertificate>* writer) override {
    return WriteAll(writer, operations::ListExpiringCertificates(
                                admin_.context(), request->within(), request->unit()));
  }

  grpc::Status ListSettings(ServerContext*, const api::ListSettingsRequest*,
                            grpc::ServerWriter<api::Setting>* writer) override {
    return WriteAll(writer, admin_.platform().settings->Get(), [](const EffectiveSetting& setting) {
      api::Setting row;
      row.set_key(setting.key);
      row.set_value(setting.value);
      row.set_origin(setting.origin.ToText());
      return row;
    });
  }

  grpc::Status Drain(ServerContext* call, const api::DrainRequest* request, api::Done*) override {
    if (request->at_once()) return DrainAtOnce(*call);
    const absl::Duration timeout =
        absl::Seconds(request->wait_seconds() == 0 ? 30 : request->wait_seconds());
    const base::Clock& clock = *admin_.platform().clock;
    const base::MonotonicTime until = clock.Now() + timeout;
    admin_.Announce(*call, "maintenance.draining");
    absl::Status drained = admin_.platform().drain(timeout);
    std::vector<api::CriticalQueue> critical;
    admin_.For(*call).PollUntil({.within = until - clock.Now(), .every = absl::Milliseconds(100)},
                                [&] {
                                  critical = operations::ListCritical(admin_.For(*call), Self());
                                  return critical.empty();
                                });
    // A node that stops no longer reports its links.
    if (drained.ok() && host().links() == nullptr)
      drained = absl::UnavailableError("the node was told to stop while it may still be needed");
    if (drained.ok() && !critical.empty()) {
      drained = absl::DeadlineExceededError(
          absl::StrCat("the node is drained, but still needed: ", operations::Summarize(critical)));
    }
    return admin_.Done(*call, {.event = "node.drained"}, drained);
  }

  grpc::Status Revive(ServerContext* call, const api::ReviveRequest*, api::Done*) override {
    const absl::Status revived = admin_.platform().revive();
    if (revived.ok()) admin_.Announce(*call, "maintenance.revived");
    return admin_.Done(*call, {.event = "node.revived"}, revived);
  }

  grpc::Status AskToStop(ServerContext* call, const api::AskToStopRequest*,
                         api::StopAdvice* reply) override {
    // The old side has no clients to protect, and the nodes that would replace this one never come.
    if (!host().DescribeSecondCluster().why_superseded.empty()) {
      reply->set_may_stop(true);
      reply->set_is_shutdown(true);
      return grpc::Status::OK;
    }
    std::vector<api::CriticalQueue> critical;
    const StopAdvisor::Advice advice = stop_advisor_.Advise([&] {
      std::vector<StopAdvisor::OtherNode> others = OtherNodes(&critical);
      // A silent node would only delay the answer again.
      if (critical.empty()) critical = operations::ListCritical(admin_.For(*call), Self());
      return StopAdvisor::Situation{.is_needed = !critical.empty(), .others = std::move(others)};
    });
    reply->set_may_stop(advice != StopAdvisor::Advice::kWait);
    reply->set_is_shutdown(advice == StopAdvisor::Advice::kJustStop);
    if (critical.empty()) return grpc::Status::OK;
    if (reply->may_stop()) {
      admin_.platform().log.Info("node.stops_although_needed",
                                 {{"why", operations::Summarize(critical)}});
      return grpc::Status::OK;
    }
    reply->set_why_not(absl::StrCat("the node is needed: ", operations::Summarize(critical)));
    admin_.platform().log.Warning("node.waits_to_stop", {{"why", reply->why_not()}});
    return grpc::Status::OK;
  }

  grpc::Status StopWaiting(ServerContext* call, const api::StopWaitingRequest*,
                           api::Done*) override {
    if (!stop_advisor_.Release()) {
      return {grpc::StatusCode::FAILED_PRECONDITION,
              absl::StrCat(admin_.facts().name,
                           " is not waiting to stop; run this command on a node that logs "
                           "node.waits_to_stop")};
    }
    return admin_.Done(*call, {.event = "node.stop_released"}, absl::OkStatus());
  }

  grpc::Status ListCriticalQueues(ServerContext* call,
                                  const api::ListCriticalQueuesRequest* request,
                                  grpc::ServerWriter<api::CriticalQueue>* writer) override {
    MemberList::Node node;
    const std::string& name = request->member().empty() ? admin_.facts().name : request->member();
    if (grpc::Status found = ToGrpc(admin_.context().FindNode(name, &node)); !found.ok())
      return found;
    const auto list =
        request->only_mirrored() ? operations::ListCriticalMirrored : operations::ListCritical;
    return WriteAll(writer, list(admin_.For(*call), node.record.node),
                    [](const api::CriticalQueue& row) { return row; });
  }

  grpc::Status ForgetMember(ServerContext* call, const api::ForgetMemberRequest* request,
                            api::Done*) override {
    const absl::StatusOr<MemberList::Node> found =
        operations::FindNodeToForget(admin_.context(), request->member(),
                                     operations::NodeEvacuation::LossOf(request->for_good()));
    if (!found.ok()) return ToGrpc(found.status());
    MemberList::Node node = *found;
    const AuditEntry entry{.event = "cluster.member_forgotten", .name = node.name};
    if (node.is_up) {  // Its process runs after stop_app, and must not continue as a member.
      api::ResetRequest reset;
      reset.set_for_good(request->for_good());
      const absl::Duration timeout = std::min(kResetTimeout, admin_.For(*call).time_left);
      const grpc::Status done =
          ToGrpc(host().Call(node.record.node, "MembershipAdmin/Reset", reset, timeout).status);
      // The node may restart before it has answered.
      const bool has_left =
          done.ok() || !ToGrpc(admin_.context().FindNode(request->member(), &node)).ok();
      return has_left ? admin_.Done(*call, entry, absl::OkStatus()) : done;
    }
    // The command has only the node's id, so its entry would not name the node.
    const std::shared_ptr<broker::Auditor> auditor = admin_.calls().AuditorOf(*call);
    broker::Auditor for_events(nullptr, {.user = auditor->user()});
    return admin_.Done(
        *call, entry, admin_.broker().Submit(cluster::RemoveMember{node.record.node}, &for_events));
  }

  grpc::Status ListPartitions(ServerContext*, const api::ListPartitionsRequest*,
                              grpc::ServerWriter<api::Partition>* writer) override {
    return WriteAll(writer, admin_.platform().partitions->Entries(),
                    [](const PartitionLog::Entry& entry) {
                      api::Partition row;
                      row.set_began(ToText(entry.began));
                      if (entry.ended) row.set_ended(ToText(*entry.ended));
                      for (const std::string& cut : entry.cuts) row.add_cuts(cut);
                      return row;
                    });
  }

  grpc::Status Heal(ServerContext* call, const api::HealRequest*, api::Done*) override {
    return admin_.Done(*call, {.event = "cluster.healed"}, Heal(*call));
  }

  grpc::Status ListHealings(ServerContext*, const api::ListHealingsRequest*,
                            grpc::ServerWriter<api::MergedDefinition>* writer) override {
    const MemberList member_list = admin_.context().Nodes();
    const std::shared_ptr<const cluster::Healing> healing = admin_.broker().healing();
    const absl::Duration correction = admin_.broker().ClockCorrection();
    for (const cluster::HealingRecord& record : healing->history()) {
      const std::string healed =
          ToText(absl::FromUnixMicros(static_cast<int64_t>(record.decided.value())) + correction);
      const grpc::Status written =
          WriteAll(writer, record.fates, [&](const cluster::AdoptionResult& fate) {
            api::MergedDefinition row;
            row.set_healed(healed);
            row.set_node(member_list.NameOf(fate.home));
            row.set_kind(std::string(cluster::ObjectKindName(fate.kind)));
            row.set_vhost(fate.vhost);
            row.set_name(fate.name);
            row.set_fate(std::string(cluster::AdoptionOutcomeName(fate.fate)));
            row.set_new_name(fate.new_name);
            if (fate.reason != cluster::AdoptionReason::kNodeCutOff)
              row.set_messages(fate.messages);
            row.set_why(std::string(cluster::AdoptionReasonText(fate.reason)));
            return row;
          });
      if (!written.ok()) return written;
    }
    return grpc::Status::OK;
  }

 private:
  static std::string ToText(absl::Time time) {
    return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", time, absl::UTCTimeZone());
  }

  // Queues that no other node can lead remain on this node, and without a majority the cluster
  // cannot be told. Succeeds if the node serves no clients afterwards, even if draining was
  // incomplete.
  grpc::Status DrainAtOnce(const ServerContext& call) const {
    constexpr absl::Duration kTimeout = absl::Seconds(5);
    admin_.Announce(call, "maintenance.draining");
    const absl::Status drained = admin_.platform().drain(kTimeout);
    const bool is_serving = host().WhyNotOperable().empty();
    return admin_.Done(call, {.event = "node.drained"}, is_serving ? drained : absl::OkStatus());
  }

  absl::Status Heal(ServerContext& call) const {
    cluster::BeginHealing begin;
    for (const broker::Broker::MemberView& member : admin_.broker().ListMembers()) {
      if (!member.is_up) {
        return absl::FailedPreconditionError(absl::StrCat(
            member.record.name,
            " is down: start it, or remove it with forget_cluster_node, then try again"));
      }
      begin.members.push_back({.node = member.record.node, .name = member.record.name});
    }
    const std::shared_ptr<const cluster::Healing> before = admin_.broker().healing();
    if (begin.members.empty()) return absl::OkStatus();  // The node is not clustered.
    if (!std::holds_alternative<cluster::Healing::Idle>(before->phase())) {
      return absl::FailedPreconditionError(
          "healing is already in progress; healing_history shows the result when it is complete");
    }
    begin.round = before->round() + 1;
    admin_.broker().Execute(cluster::Propose{begin});
    const operations::Context context = admin_.For(call);
    const auto is_healed = [&] {
      const std::shared_ptr<const cluster::Healing> now = admin_.broker().healing();
      return now->round() >= begin.round &&
             std::holds_alternative<cluster::Healing::Idle>(now->phase());
    };
    if (context.PollUntil({.within = std::min(kHealTimeout, context.time_left)}, is_healed))
      return absl::OkStatus();
    return absl::DeadlineExceededError(
        "healing has started but is not complete yet; healing_history shows the result when it is "
        "complete");
  }

  const operations::Host& host() const { return admin_.context().host; }
  cluster::NodeId Self() const { return admin_.broker().node().identity().node; }

  // Returns the state of all other nodes. Adds a row to `critical` for each node that is silent or
  // stops first. Of two nodes that want to stop, the one with the lower id stops first; otherwise
  // each would count on the other.
  std::vector<StopAdvisor::OtherNode> OtherNodes(std::vector<api::CriticalQueue>* critical) const {
    using State = StopAdvisor::OtherNode::State;
    std::map<cluster::NodeId, State> answered;
    for (const Answer& answer :
         admin_.platform().peer_admins.AskAll("/warren.admin.v1.NodeAdmin/Ping", "")) {
      api::Pong pong;
      if (answer.messages.empty() || !pong.ParseFromString(answer.messages[0])) continue;
      answered[answer.from.node] = pong.wants_to_stop() ? State::kWantsToStop : State::kStays;
    }
    std::vector<StopAdvisor::OtherNode> others;
    const MemberList member_list = admin_.context().Nodes();
    for (const MemberList::Node& node : member_list.nodes()) {
      if (node.record.node == Self()) continue;
      State state = node.record.drained ? State::kDrainedAndDown : State::kDown;
      if (const auto found = answered.find(node.record.node); found != answered.end()) {
        state = found->second;
        if (state == State::kWantsToStop && node.record.node < Self() && !node.record.drained) {
          critical->push_back(operations::SilentNodeRow(node.name));
          critical->back().set_why("stops first");
        }
      } else if (node.is_up) {
        state = State::kSilent;
        critical->push_back(operations::SilentNodeRow(node.name));
      }
      others.push_back({.node = node.record.node, .state = state});
    }
    return others;
  }

  static void PutTotals(const broker::Totals& from, api::NodeStatus::Totals* totals) {
    totals->set_connections(from.connections);
    totals->set_channels(from.channels);
    totals->set_queues(from.queues);
    totals->set_exchanges(from.exchanges);
    totals->set_virtual_hosts(from.vhosts);
    totals->set_users(from.users);
    totals->set_consumers(from.of_queues.consumers);
    totals->set_messages_ready(from.of_queues.ready);
    totals->set_messages_unacknowledged(from.of_queues.unacknowledged);
    totals->set_queues_short_of_members(from.of_queues.short_of_members);
  }

  const AdminContext& admin_;
  StopAdvisor stop_advisor_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeNodeAdmin(const AdminContext* admin) {
  return std::make_unique<NodeAdmin>(admin);
}

}  // namespace warren::server
