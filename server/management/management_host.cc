#include "server/management/management_host.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

#include "base/status_macros.h"
#include "broker/member_list.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/certificates.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {
namespace {

constexpr char kReportMethod[] = "/warren.admin.v1.ReportAdmin/Report";

absl::Status ToAbsl(const grpc::Status& status) {
  return absl::Status(static_cast<absl::StatusCode>(status.error_code()), status.error_message());
}

}  // namespace

ManagementHost::ManagementHost(Platform platform, management::NodeFacts facts,
                               base::MonotonicTime began)
    : platform_(std::move(platform)),
      facts_(std::move(facts)),
      began_(began),
      peer_admins_(platform_.broker, platform_.config->cluster) {}

std::vector<management::ListenerFacts> ManagementHost::Listeners() const {
  std::vector<management::ListenerFacts> listeners;
  for (const PortFacts& port : platform_.ports()) {
    absl::string_view address = port.interface;
    if (absl::ConsumePrefix(&address, "[")) absl::ConsumeSuffix(&address, "]");
    listeners.push_back({.protocol = port.protocol,
                         .ip_address = std::string(address),
                         .port = port.port,
                         .tls = TlsOf(port.protocol, *platform_.config) != nullptr});
  }
  return listeners;
}

std::vector<management::CertificateFacts> ManagementHost::Certificates() const {
  std::vector<management::CertificateFacts> certificates;
  for (management::ListenerFacts& listener : Listeners()) {
    const net::TlsSettings* const tls = TlsOf(listener.protocol, *platform_.config);
    const std::optional<absl::Time> expires =
        tls == nullptr ? std::nullopt : ExpiryOf(tls->certificate_file);
    if (!expires) continue;
    certificates.push_back({.file = tls->certificate_file,
                            .authority_file = tls->ca_file,
                            .expires = *expires,
                            .authority_expires = ExpiryOf(tls->ca_file),
                            .listener = std::move(listener)});
  }
  return certificates;
}

management::ProcessFacts ManagementHost::Process() const {
  const ProcessUse use = ReadProcessUse();
  return {.descriptors_used = use.open_descriptors,
          .descriptors_max = use.descriptors_max,
          .sockets_used = platform_.broker->connections()};
}

std::vector<PeerAdminClients::Answer> ManagementHost::AskForReports(
    const std::string& request) const {
  absl::Duration limit;
  {
    const absl::MutexLock lock(&mutex_);
    limit = absl::FromChrono(report_timeout_.limit());
  }
  const base::MonotonicTime asked_at = platform_.clock->Now();
  std::vector<PeerAdminClients::Answer> answers =
      peer_admins_.AskAll(kReportMethod, request, limit);
  // A call that has timed out counts with the limit, which makes the next one longer.
  const absl::MutexLock lock(&mutex_);
  report_timeout_.OnSuccess(absl::ToChronoNanoseconds(platform_.clock->Now() - asked_at));
  return answers;
}

std::vector<management::Host::Answer> ManagementHost::AskOthers(const std::string& question) const {
  api::ReportRequest request;
  request.set_question(question);
  const broker::MemberList nodes(platform_.broker->node().identity().node, facts_.name,
                                 platform_.broker->ListMembers());
  std::vector<Answer> answers;
  for (const PeerAdminClients::Answer& answer : AskForReports(request.SerializeAsString())) {
    Answer& given = answers.emplace_back();
    given.node = nodes.NameOf(answer.from.node);
    if (!answer.status.ok()) continue;
    std::string text;
    for (const std::string& message : answer.messages) {
      api::Piece piece;
      if (piece.ParseFromString(message)) text += piece.text();
    }
    given.text = std::move(text);
  }
  return answers;
}

// ---- Through this node's admin API --------------------------------------------------------------

namespace {

absl::Status NotServing() { return absl::UnavailableError("the node is still starting"); }

// Reads all rows of a stream. `take` returns an error to report, or OK.
template <typename Row, typename Reader, typename Take>
absl::Status ReadAll(Reader reader, Take take) {
  absl::Status first;
  Row row;
  while (reader->Read(&row)) {
    absl::Status status = take(row);
    if (first.ok()) first = std::move(status);
  }
  const absl::Status finished = ToAbsl(reader->Finish());
  return finished.ok() ? first : finished;
}

}  // namespace

absl::Status ManagementHost::RebalanceQueues() const {
  const std::shared_ptr<grpc::Channel> admin = platform_.admin();
  if (admin == nullptr) return NotServing();
  grpc::ClientContext context;
  return ReadAll<api::NodeLoad>(
      api::ReplicaAdmin::NewStub(admin)->Rebalance(&context, api::RebalanceRequest()),
      [](const api::NodeLoad&) { return absl::OkStatus(); });
}

absl::StatusOr<std::vector<management::Host::Critical>> ManagementHost::ListCritical(
    const std::string& node) const {
  const std::shared_ptr<grpc::Channel> admin = platform_.admin();
  if (admin == nullptr) return NotServing();
  api::ListCriticalQueuesRequest request;
  request.set_member(node);
  grpc::ClientContext context;
  std::vector<Critical> critical;
  WARREN_RETURN_IF_ERROR(ReadAll<api::CriticalQueue>(
      api::NodeAdmin::NewStub(admin)->ListCriticalQueues(&context, request),
      [&critical](const api::CriticalQueue& row) {
        critical.push_back(
            {.type = row.type(), .vhost = row.vhost(), .name = row.name(), .why = row.why()});
        return absl::OkStatus();
      }));
  return critical;
}

absl::StatusOr<std::vector<management::Host::Replica>> ManagementHost::ListReplicas(
    const std::string& vhost, const std::string& queue) const {
  const std::shared_ptr<grpc::Channel> admin = platform_.admin();
  if (admin == nullptr) return NotServing();
  api::ListMembersRequest request;
  request.set_vhost(vhost);
  request.set_queue(queue);
  grpc::ClientContext context;
  std::vector<Replica> replicas;
  WARREN_RETURN_IF_ERROR(ReadAll<api::QueueMember>(
      api::QueueAdmin::NewStub(admin)->ListMembers(&context, request),
      [&replicas](const api::QueueMember& member) {
        Replica& replica = replicas.emplace_back(Replica{.node = member.node(),
                                                         .state = member.state(),
                                                         .membership = member.membership(),
                                                         .last = member.last(),
                                                         .term = member.term(),
                                                         .commit = std::nullopt,
                                                         .snapshot = std::nullopt});
        if (member.has_commit()) replica.commit = member.commit();
        if (member.has_snapshot()) replica.snapshot = member.snapshot();
        return absl::OkStatus();
      }));
  return replicas;
}

absl::Status ManagementHost::ChangeReplica(ReplicaChange change, const std::string& node,
                                           const std::string& vhost,
                                           const std::string& queue) const {
  const std::shared_ptr<grpc::Channel> admin = platform_.admin();
  if (admin == nullptr) return NotServing();
  api::ChangeMemberRequest request;
  request.set_vhost(vhost);
  request.set_queue(queue);
  request.set_member(node);
  grpc::ClientContext context;
  api::Done done;
  const auto stub = api::ReplicaAdmin::NewStub(admin);
  return ToAbsl(change == ReplicaChange::kAdd ? stub->AddMember(&context, request, &done)
                                              : stub->DeleteMember(&context, request, &done));
}

absl::Status ManagementHost::ChangeReplicas(ReplicaChange change, const std::string& node,
                                            const QueuePatterns& patterns) const {
  const std::shared_ptr<grpc::Channel> admin = platform_.admin();
  if (admin == nullptr) return NotServing();
  api::ChangeMembersRequest request;
  request.set_member(node);
  request.set_vhost_pattern(patterns.vhost);
  request.set_queue_pattern(patterns.queue);
  request.set_even_sizes_only(patterns.even_sizes_only);
  grpc::ClientContext context;
  const auto stub = api::ReplicaAdmin::NewStub(admin);
  return ReadAll<api::ChangedQueue>(change == ReplicaChange::kAdd ? stub->Grow(&context, request)
                                                                  : stub->Shrink(&context, request),
                                    [](const api::ChangedQueue& queue) {
                                      if (queue.result() == "ok") return absl::OkStatus();
                                      return absl::FailedPreconditionError(absl::StrCat(
                                          "queue '", queue.name(), "': ", queue.result()));
                                    });
}

}  // namespace warren::server
