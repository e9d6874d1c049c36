// Connection: from the protocol header to connection.open-ok.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text.h"
#include "broker/protocol/channel.h"
#include "broker/protocol/connection.h"
#include "broker/protocol/link_extensions.h"

namespace warren::broker {
namespace {

using amqp::ReplyCode;

// The header of AMQP 0-9. Clients such as aioamqp and Perl's Net::AMQP send it and speak 0-9-1;
// RabbitMQ accepts it.
constexpr std::string_view kOlderProtocolHeader("AMQP\1\1\0\x09", 8);

// FRAME_MIN_SIZE of the specification, and the default of amqplib before 0.10.6.
constexpr uint32_t kLowestFrameMax = 4096;

// Returns the lower limit, where 0 means "no limit".
template <typename Integer>
Integer Lower(Integer offered, Integer wanted) {
  if (offered == 0 || wanted == 0) return std::max(offered, wanted);
  return std::min(offered, wanted);
}

}  // namespace

Connection::Taken Connection::OnProtocolHeader(const base::Bytes& bytes) {
  const std::string_view header = bytes.view().substr(0, amqp::kProtocolHeader.size());
  // Compares what has arrived, so that clients of other protocols get an answer immediately.
  if (!amqp::kProtocolHeader.starts_with(header) && !kOlderProtocolHeader.starts_with(header)) {
    amqp::PutBytes(output_.Extend(amqp::kProtocolHeader.size()), amqp::kProtocolHeader);
    Over();
    return {.consumed = bytes.size(), .wanted = 1};
  }
  if (header.size() < amqp::kProtocolHeader.size()) {
    return {.consumed = 0, .wanted = amqp::kProtocolHeader.size() - header.size()};
  }
  state_ = State::kStart;
  const std::string properties = amqp::EncodeTable(config().server_properties);
  const std::string mechanisms = absl::StrJoin(Mechanisms(), " ");
  amqp::AppendMethodFrame(&output_, 0,
                          amqp::ConnectionStart{.version_major = 0,
                                                .version_minor = 9,
                                                .server_properties = amqp::TableView(properties),
                                                .mechanisms = mechanisms,
                                                .locales = "en_US"});
  Dirty();
  const Taken rest = OnBytes(bytes.Slice(amqp::kProtocolHeader.size()));
  return {.consumed = rest.consumed + amqp::kProtocolHeader.size(), .wanted = rest.wanted};
}

void Connection::OnHandshakeMethod(const amqp::Method& method) {
  if (const auto* start = std::get_if<amqp::ConnectionStartOk>(&method)) {
    if (state_ == State::kStart) return OnStartOk(*start);
  } else if (const auto* tune = std::get_if<amqp::ConnectionTuneOk>(&method)) {
    if (state_ == State::kTune) return OnTuneOk(*tune);
  } else if (const auto* open = std::get_if<amqp::ConnectionOpen>(&method)) {
    if (state_ == State::kTuned) return OnOpen(*open);
  } else if (const auto* close = std::get_if<amqp::ConnectionClose>(&method)) {
    return OnClose(*close);
  } else if (std::holds_alternative<amqp::ConnectionCloseOk>(method)) {
    return Over();
  }
  OnUnexpected(method);
}

// EXTERNAL is offered only to clients with a certificate that contains a user name.
std::vector<std::string> Connection::Mechanisms() const {
  std::vector<std::string> mechanisms = config().mechanisms;
  if (peer_.certificate_name.empty()) std::erase(mechanisms, "EXTERNAL");
  return mechanisms;
}

void Connection::OnStartOk(const amqp::ConnectionStartOk& start) {
  absl::StatusOr<amqp::Table> properties = start.client_properties.Decode();
  if (!properties.ok()) {
    return Fail(amqp::Refuse(ReplyCode::kSyntaxError, std::string(properties.status().message()),
                             amqp::ConnectionStartOk::kId));
  }
  client_properties_ = *std::move(properties);
  const std::vector<std::string> mechanisms = Mechanisms();
  // CVE-2015-0223: only offered mechanisms are accepted.
  if (std::find(mechanisms.begin(), mechanisms.end(), start.mechanism) == mechanisms.end()) {
    return Fail(amqp::Refuse(
        ReplyCode::kCommandInvalid,
        absl::StrCat("unknown authentication mechanism '", base::Text(start.mechanism), "'"),
        amqp::ConnectionStartOk::kId));
  }
  Authenticate(start.mechanism, start.response);
}

void Connection::Authenticate(std::string_view mechanism, std::string_view response) {
  Login login =
      platform_->authorizer->Authenticate(*platform_->topology(), mechanism, response, peer_);
  mechanism_ = std::string(mechanism);
  const absl::Duration delay = platform_->registry->ThrottleLogin(*this, login);
  if (delay == absl::ZeroDuration()) return AnswerLogin(std::move(login));
  delayed_login_ = std::make_unique<Login>(std::move(login));
  answer_login_at_ = platform_->now() + delay;
  Dirty();
}

void Connection::AnswerLogin(Login login) {
  if (login.user.empty()) return RefuseLogin(mechanism_, login);
  ++platform_->counters->logins_accepted;
  user_ = std::move(login.user);
  tags_ = std::move(login.tags);
  platform_->registry->OnLogin(*this, mechanism_);
  state_ = State::kTune;
  const auto heartbeat = static_cast<uint16_t>(
      std::clamp<int64_t>(absl::ToInt64Seconds(config().heartbeat), 0, UINT16_MAX));
  amqp::AppendMethodFrame(&output_, 0,
                          amqp::ConnectionTune{.channel_max = config().channels_max,
                                               .frame_max = config().frame_bytes_max,
                                               .heartbeat = heartbeat});
  Dirty();
}

// Clients with the required capability get the refusal; for others the connection is closed, as the
// specification requires. The answer does not reveal whether the name or the password was wrong.
void Connection::RefuseLogin(std::string_view mechanism, const Login& login) {
  ++platform_->counters->logins_refused;
  platform_->registry->OnLoginRefused(*this, login.claimed, login.why_not);
  if (login.is_malformed) {
    return Close(amqp::Refuse(ReplyCode::kSyntaxError,
                              absl::StrCat(base::Text(mechanism), " response invalid"),
                              amqp::ConnectionStartOk::kId));
  }
  if (!Can("authentication_failure_close")) return Over();
  Close(amqp::Refuse(ReplyCode::kAccessRefused,
                     absl::StrCat("Login was refused using authentication mechanism ",
                                  base::Text(mechanism), ". For details see the broker logfile.")));
}

void Connection::OnTuneOk(const amqp::ConnectionTuneOk& tune) {
  const auto refuse = [this](const std::string& text) {
    Fail(amqp::Refuse(ReplyCode::kNotAllowed, text, amqp::ConnectionTuneOk::kId));
  };
  const uint32_t offered = config().frame_bytes_max;
  if (tune.frame_max != 0 && tune.frame_max < kLowestFrameMax) {
    return refuse(absl::StrCat("negotiated frame_max = ", tune.frame_max,
                               " is lower than the minimum allowed value (", kLowestFrameMax, ")"));
  }
  if (offered != 0 && tune.frame_max > offered) {
    return refuse(absl::StrCat("negotiated frame_max = ", tune.frame_max,
                               " is higher than the maximum allowed value (", offered, ")"));
  }
  if (config().channels_max != 0 && tune.channel_max > config().channels_max) {
    return refuse(absl::StrCat("negotiated channel_max = ", tune.channel_max,
                               " is higher than the maximum allowed value (", config().channels_max,
                               ")"));
  }
  frame_max_ = Lower(offered, tune.frame_max);
  channel_max_ = Lower(config().channels_max, tune.channel_max);
  heartbeat_ = absl::Seconds(tune.heartbeat);  // The client decides.
  if (tune.heartbeat > 0) next_beat_ = platform_->now() + heartbeat_ / 2;
  state_ = State::kTuned;
  Dirty();
}

void Connection::OnOpen(const amqp::ConnectionOpen& open) {
  if (std::optional<amqp::ReplyError> refusal = EnterVhost(std::string(open.virtual_host))) {
    return Fail(*refusal);
  }
  amqp::AppendMethodFrame(&output_, 0, amqp::ConnectionOpenOk{});
  Dirty();
}

std::optional<amqp::ReplyError> Connection::OpenInProcess(const Login& login,
                                                          const std::string& vhost,
                                                          const amqp::Table& client_properties) {
  user_ = login.user;
  tags_ = login.tags;
  client_properties_ = client_properties;
  frame_max_ = config().frame_bytes_max;
  channel_max_ = config().channels_max;
  // A single request of an operator is executed during an alarm. A client that knows
  // connection.blocked, such as a shovel, publishes continuously and must wait.
  ignores_alarms_ = !Can("connection.blocked");
  if (ignores_alarms_) blocked_.clear();
  return EnterVhost(vhost);
}

std::optional<amqp::ReplyError> Connection::EnterVhost(const std::string& vhost) {
  const auto refuse = [](const std::string& text) {
    return amqp::Refuse(ReplyCode::kNotAllowed, text, amqp::ConnectionOpen::kId);
  };
  const Topology& topology = *platform_->topology();
  if (topology.FindVhost(vhost) == nullptr)
    return refuse(absl::StrCat("vhost ", vhost, " not found"));
  const bool is_node_itself = user_.empty();  // See links/.
  if (!is_node_itself && topology.FindPermission(user_, vhost) == nullptr) {
    return refuse(absl::StrCat("access to vhost '", vhost, "' refused for user '", user_, "'"));
  }
  const Admission admission = platform_->registry->AdmitConnection(topology, user_, vhost);
  switch (admission.verdict) {
    case Admission::kYes:
      break;
    case Admission::kNodeFull:
      return refuse(absl::StrCat("connection refused: node connection limit (", admission.limit,
                                 ") is reached"));
    case Admission::kVhostFull:
      return refuse(absl::StrCat("access to vhost '", vhost, "' refused for user '", user_,
                                 "': connection limit (", admission.limit, ") is reached"));
    case Admission::kUserFull:
      return refuse(absl::StrCat("connection refused for user '", user_,
                                 "': user connection limit (", admission.limit, ") is reached"));
  }
  vhost_ = vhost;
  is_link_ = Can(kLinksCapability);
  state_ = State::kOpen;
  was_open_ = true;
  ++platform_->counters->connections_opened;
  platform_->registry->OnOpened(*this);
  return std::nullopt;
}

}  // namespace warren::broker
