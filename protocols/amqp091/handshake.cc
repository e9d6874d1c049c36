// Connection: from the protocol header to connection.open-ok.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "broker/ports/link_extensions.h"
#include "protocols/amqp091/channel.h"
#include "protocols/amqp091/connection.h"

namespace warren::broker::amqp091 {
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
    amqp::PutBytes(output().Extend(amqp::kProtocolHeader.size()), amqp::kProtocolHeader);
    Over();
    return {.consumed = bytes.size(), .wanted = 1};
  }
  if (header.size() < amqp::kProtocolHeader.size()) {
    return {.consumed = 0, .wanted = amqp::kProtocolHeader.size() - header.size()};
  }
  state_ = State::kStart;
  const std::string properties = amqp::EncodeTable(config().server_properties);
  const std::string mechanisms = absl::StrJoin(Mechanisms(), " ");
  Send(amqp::ConnectionStart{.version_major = 0,
                             .version_minor = 9,
                             .server_properties = amqp::TableView(properties),
                             .mechanisms = mechanisms,
                             .locales = "en_US"});
  const Taken rest = OnFrames(bytes.Slice(amqp::kProtocolHeader.size()));
  return {.consumed = rest.consumed + amqp::kProtocolHeader.size(), .wanted = rest.wanted};
}

void Connection::OnHandshakeMethod(const amqp::Method& method) {
  if (const auto* start = std::get_if<amqp::ConnectionStartOk>(&method)) {
    if (state_ == State::kStart) return OnStartOk(*start);
  } else if (const auto* tune = std::get_if<amqp::ConnectionTuneOk>(&method)) {
    if (state_ == State::kTune) return OnTuneOk(*tune);
  } else if (const auto* open = std::get_if<amqp::ConnectionOpen>(&method)) {
    if (state_ == State::kTuned) return OnOpen(*open);
  } else if (std::holds_alternative<amqp::ConnectionClose>(method)) {
    return OnClose();
  } else if (std::holds_alternative<amqp::ConnectionCloseOk>(method)) {
    return Over();
  }
  OnUnexpected(method);
}

std::vector<std::string> Connection::Mechanisms() const {
  if (acts_for_ != nullptr) return {"PLAIN"};
  return OfferedMechanisms();
}

void Connection::OnStartOk(const amqp::ConnectionStartOk& start) {
  // Anybody can send this, so nothing is decoded: that would take longer than sending it.
  std::optional<amqp::PackedTable> properties = amqp::PackedTable::Copy(start.client_properties);
  if (!properties) {
    return Fail(amqp::Refuse(ReplyCode::kSyntaxError,
                             "client-properties: malformed, too deep, or too many fields",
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
  const std::string mechanism(start.mechanism);
  if (acts_for_ != nullptr && acts_for_->empty()) {
    if (const auto queue = client_properties_.FindText(kMoveToProperty))
      moves_to_ = std::make_unique<std::string>(*queue);
    LogInAs(NodePrincipal());
    return AnswerLogin(mechanism, /*is_accepted=*/true);
  }
  std::optional<Credentials> credentials = ReadCredentials(start);
  if (!credentials) {
    ReportRefusedLogin("", "the client sent an invalid authentication response");
    return Close(amqp::Refuse(ReplyCode::kSyntaxError, mechanism + " response invalid",
                              amqp::ConnectionStartOk::kId));
  }
  LogIn(*std::move(credentials), mechanism,
        [this, mechanism](bool is_accepted) { AnswerLogin(mechanism, is_accepted); });
}

std::optional<Credentials> Connection::ReadCredentials(const amqp::ConnectionStartOk& start) const {
  if (acts_for_ != nullptr) return OwnerCredentials(*acts_for_);
  return ReadSasl(start.mechanism, start.response);
}

// Clients with the required capability get the refusal; for others the connection is closed, as the
// specification requires. The answer does not reveal whether the name or the password was wrong.
void Connection::AnswerLogin(const std::string& mechanism, bool is_accepted) {
  if (!is_accepted && acts_for_ != nullptr) {
    return Close(amqp::Refuse(
        ReplyCode::kAccessRefused,
        absl::StrCat("the user '", *acts_for_,
                     "' who defined the link does not exist any more, or its backend has failed")));
  }
  if (!is_accepted) {
    if (!Can("authentication_failure_close")) return Over();
    return Close(amqp::Refuse(ReplyCode::kAccessRefused,
                              absl::StrCat("Login was refused using authentication mechanism ",
                                           mechanism, ". For details see the broker logfile.")));
  }
  state_ = State::kTune;
  const auto heartbeat = static_cast<uint16_t>(
      std::clamp<int64_t>(absl::ToInt64Seconds(config().heartbeat), 0, UINT16_MAX));
  Send(amqp::ConnectionTune{.channel_max = config().channels_max,
                            .frame_max = config().frame_bytes_max,
                            .heartbeat = heartbeat});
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
  SetHeartbeats(absl::Seconds(tune.heartbeat),
                absl::Seconds(tune.heartbeat));  // The client decides.
  state_ = State::kTuned;
  RequestFlush();
}

void Connection::OnOpen(const amqp::ConnectionOpen& open) {
  EnterVhost(std::string(open.virtual_host), [this](Refusal refusal) {
    if (refusal) {
      refusal->method = amqp::ConnectionOpen::kId;
      return Fail(*refusal);
    }
    is_link_ = Can(kLinksCapability);
    state_ = State::kOpen;
    Send(amqp::ConnectionOpenOk{});
  });
}

}  // namespace warren::broker::amqp091
