#include "server/node/node_host.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text.h"
#include "server/admin/certificates.h"
#include "server/monitoring/node_metrics.h"

namespace warren::server {
namespace {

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

NodeHost::Answer NodeHost::Convert(PeerAdminClients::Answer answer, std::string_view asked) const {
  const absl::Status status(static_cast<absl::StatusCode>(answer.status.error_code()),
                            answer.status.error_message());
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
    platform_.log.Info(
        "admin.node_unavailable",
        {{"node", answer.from.name}, {"asked", asked}, {"why", std::string(status.message())}});
  }
  const MemberList nodes(platform_.broker->node().identity().node, facts_.name,
                         platform_.broker->ListMembers());
  return {.node = nodes.NameOf(answer.from.node),
          .status = status,
          .messages = std::move(answer.messages)};
}

std::vector<NodeHost::Answer> NodeHost::AskOthers(const reports::Question& question,
                                                  std::optional<absl::Duration> timeout) const {
  const bool grows = !timeout;
  if (grows) {
    const absl::MutexLock lock(&mutex_);
    timeout = absl::FromChrono(report_timeout_.limit());
  }
  api::ReportRequest request;
  request.set_question(question.SerializeAsString());
  const base::MonotonicTime asked_at = platform_.clock->Now();
  std::vector<Answer> answers;
  for (PeerAdminClients::Answer& answer : peer_admins_.AskAll(
           FullMethod("ReportAdmin/Report"), request.SerializeAsString(), *timeout)) {
    for (std::string& message : answer.messages) {
      api::Piece piece;
      if (!piece.ParseFromString(message))
        answer.status = {grpc::StatusCode::DATA_LOSS, "the answer is malformed"};
      message = std::move(*piece.mutable_text());
    }
    answers.push_back(Convert(std::move(answer), reports::Question::Topic_Name(question.topic())));
  }
  // A call that has timed out counts with the limit, which makes the next one longer.
  const absl::MutexLock lock(&mutex_);
  if (grows)
    report_timeout_.OnSuccess(absl::ToChronoNanoseconds(platform_.clock->Now() - asked_at));
  return answers;
}

NodeHost::Answer NodeHost::Call(cluster::NodeId node, std::string_view method,
                                const google::protobuf::Message& request,
                                absl::Duration timeout) const {
  for (const cluster::MemberRecord& member : peer_admins_.Present()) {
    if (member.node == node)
      return Convert(
          peer_admins_.Ask(member, FullMethod(method), request.SerializeAsString(), timeout),
          method);
  }
  return {.node = "",
          .status = absl::UnavailableError("it is not a member of the cluster any more")};
}

}  // namespace warren::server
