#include "server/node/node_host.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "server/admin/certificates.h"
#include "server/cluster/relay_service.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {
namespace {

// Users wait for the page. The maximum leaves time to answer them before their request fails.
constexpr std::chrono::seconds kReportTimeout(5);
constexpr std::chrono::seconds kReportTimeoutMax(40);

std::string FullMethod(std::string_view method) {
  return absl::StrCat("/warren.admin.v1.", base::Text(method));
}

std::string ExpiryText(const std::string& file) {
  const std::optional<absl::Time> expires = ExpiryOf(file);
  return expires ? absl::FormatTime("%Y-%m-%d %H:%M:%S", *expires, absl::UTCTimeZone()) : "";
}

}  // namespace

NodeHost::NodeHost(Platform platform, operations::NodeFacts facts, base::MonotonicTime began)
    : platform_(std::move(platform)),
      facts_(std::move(facts)),
      began_(began),
      peer_admins_(platform_.broker, platform_.config->cluster) {}

std::vector<api::Listener> NodeHost::Listeners(Expiry expiry) const {
  std::vector<api::Listener> rows;
  for (const PortFacts& port : platform_.ports()) {
    api::Listener& row = rows.emplace_back();
    row.set_node(facts_.name);
    row.set_interface(port.interface);
    row.set_port(port.port);
    row.set_protocol(port.protocol);
    row.set_purpose(port.purpose);
    const CertificateFiles files = CertificatesOf(port.protocol, *platform_.config);
    if (files.certificate.empty()) continue;
    row.set_certificate(files.certificate);
    row.set_ca_certificate(files.authority);
    if (expiry == Expiry::kOmit) continue;
    row.set_certificate_expires(ExpiryText(files.certificate));
    row.set_ca_certificate_expires(ExpiryText(files.authority));
  }
  return rows;
}

operations::Descriptors NodeHost::CountDescriptors() const {
  const ProcessUse use = ReadProcessUse();
  return {.used = use.open_descriptors, .limit = use.descriptors_max};
}

NodeHost::Answer NodeHost::Convert(PeerAdminClients::Answer answer) const {
  const absl::Status status(static_cast<absl::StatusCode>(answer.status.error_code()),
                            answer.status.error_message());
  const MemberList nodes(platform_.broker->node().identity().node, facts_.name,
                         platform_.broker->ListMembers());
  return {.node = nodes.NameOf(answer.from.node),
          .status = status,
          .messages = std::move(answer.messages),
          .is_starting = absl::IsUnavailable(status) && status.message() == kStillStarting};
}

std::vector<NodeHost::Answer> NodeHost::AskOthers(const reports::Question& question,
                                                  std::optional<absl::Duration> timeout) const {
  const bool grows = !timeout;
  if (grows) {
    const absl::MutexLock lock(&mutex_);
    const auto found =
        report_timeouts_.try_emplace(question.topic(), kReportTimeout, kReportTimeoutMax).first;
    timeout = absl::FromChrono(found->second.limit());
  }
  api::ReportRequest request;
  request.set_question(question.SerializeAsString());
  const base::MonotonicTime asked_at = platform_.clock->Now();
  std::vector<Answer> answers;
  const std::string method = FullMethod("ReportAdmin/Report");
  std::vector<PeerAdminClients::Answer> replies;
  if (question.node().empty()) {
    replies = peer_admins_.AskAll(method, request.SerializeAsString(), *timeout);
  } else {
    const MemberList nodes(platform_.broker->node().identity().node, facts_.name,
                           platform_.broker->ListMembers());
    for (const cluster::MemberRecord& member : peer_admins_.Present()) {
      if (nodes.NameOf(member.node) == question.node())
        replies.push_back(peer_admins_.Ask(member, method, request.SerializeAsString(), *timeout));
    }
  }
  for (PeerAdminClients::Answer& answer : replies) {
    for (std::string& message : answer.messages) {
      api::Piece piece;
      if (!piece.ParseFromString(message))
        answer.status = {grpc::StatusCode::DATA_LOSS, "the answer is malformed"};
      message = std::move(*piece.mutable_text());
    }
    answers.push_back(Convert(std::move(answer)));
  }
  // A call that has timed out counts with the limit, which makes the next one longer.
  const absl::MutexLock lock(&mutex_);
  const absl::Duration took = platform_.clock->Now() - asked_at;
  if (grows) report_timeouts_.at(question.topic()).OnSuccess(absl::ToChronoNanoseconds(took));
  return answers;
}

NodeHost::Answer NodeHost::Call(cluster::NodeId node, std::string_view method,
                                const google::protobuf::Message& request,
                                absl::Duration timeout) const {
  for (const cluster::MemberRecord& member : peer_admins_.Present()) {
    if (member.node != node) continue;
    Answer answer =
        Convert(peer_admins_.Ask(member, FullMethod(method), request.SerializeAsString(), timeout));
    if (!answer.status.ok()) {
      platform_.log.Info("admin.node_unavailable",
                         {{"node", answer.node}, {"asked", method}, {"why", answer.status}});
    }
    return answer;
  }
  return {.node = "",
          .status = absl::UnavailableError("it is not a member of the cluster any more")};
}

}  // namespace warren::server
