// Connection: from the protocol header to open.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "broker/ports/link_extensions.h"
#include "protocols/amqp10/connection.h"

namespace warren::broker::amqp10_protocol {

// As in RabbitMQ, a client cannot skip SASL: the answer tells it so.
void Connection::OnHeader(std::string_view header) {
  const bool begins_sasl = state_ == State::kFirstHeader;
  const std::string_view expected = begins_sasl ? kSaslHeader : kAmqpHeader;
  Write(expected);
  RequestFlush();
  if (header != expected) {
    return Fail({Condition::kFraming,
                 begins_sasl ? "the client does not begin with SASL; give it a user and a password"
                             : "the protocol header after SASL is wrong"});
  }
  state_ = begins_sasl ? State::kSaslInit : State::kOpenFrame;
  if (!begins_sasl) return;
  Send(0, Code::kSaslMechanisms, [this](Writer& writer) {
    const Writer::Open array = writer.BeginArray(Type::kSymbol);
    for (const std::string& mechanism : OfferedMechanisms()) writer.Symbol(mechanism);
    writer.End(array);
  });
}

void Connection::OnSaslFrame(const Value& performative) {
  const bool is_first = challenged_mechanism_.empty();
  if (CodeOf(performative) != (is_first ? Code::kSaslInit : Code::kSaslResponse))
    return Fail({Condition::kFraming, "unexpected frame during SASL"});
  Fields fields(performative);
  const std::string mechanism =
      is_first ? std::string(fields.Bytes().value_or("")) : challenged_mechanism_;
  const std::optional<std::string_view> response = fields.Bytes();
  const bool is_offered = std::ranges::count(OfferedMechanisms(), mechanism) > 0;
  if (is_offered && is_first && !response && mechanism == "PLAIN") {
    challenged_mechanism_ = mechanism;
    return Send(0, Code::kSaslChallenge, [](Writer& writer) { writer.Binary(""); });
  }
  std::optional<Credentials> credentials =
      is_offered ? ReadSasl(mechanism, response.value_or("")) : std::nullopt;
  if (credentials)
    return LogIn(*std::move(credentials), mechanism,
                 [this](bool is_accepted) { AnswerLogin(is_accepted); });
  ReportRefusedLogin("", is_offered ? "the client sent an invalid authentication response"
                                    : "the client chose a mechanism that is not offered");
  AnswerLogin(/*is_accepted=*/false);
}

void Connection::AnswerLogin(bool is_accepted) {
  if (state_ != State::kSaslInit) return;
  Send(0, Code::kSaslOutcome, [is_accepted](Writer& writer) { writer.Ubyte(is_accepted ? 0 : 1); });
  if (!is_accepted) return Over();
  state_ = State::kSecondHeader;
}

void Connection::OnOpen(const Value& performative) {
  constexpr std::string_view kVhostPrefix = "vhost:";
  constexpr uint32_t kIdleMillisecondsMin = 1000;
  if (CodeOf(performative) != Code::kOpen)
    return Fail({Condition::kIllegalState, "the first frame must be open"});
  Fields fields(performative);
  container_id_ = Printable(fields.Required(fields.Bytes()));
  const std::string_view host = fields.Bytes().value_or("");
  const uint32_t frame_bytes_max = fields.Uint().value_or(UINT32_MAX);
  channel_max_ = static_cast<uint16_t>(
      std::min(fields.Uint().value_or(UINT16_MAX), config().sessions_max - 1U));
  const uint32_t idle_ms = fields.Uint().value_or(0);
  for (int i = 0; i < 4; ++i) fields.Any();  // Locales and capabilities.
  client_properties_ = TableOf(fields.Any());
  if (!fields.is_valid())
    return Fail({Condition::kInvalidField, "a field of open is missing or has a wrong type"});
  if (frame_bytes_max < kFrameBytesMin)
    return Fail({Condition::kFrameSizeTooSmall, absl::StrCat("max-frame-size is ", frame_bytes_max,
                                                             "; the minimum is ", kFrameBytesMin)});
  if (idle_ms > 0 && idle_ms < kIdleMillisecondsMin)
    return Fail(
        {Condition::kNotAllowed,
         absl::StrCat("idle-time-out is ", idle_ms, " ms; the minimum is ", kIdleMillisecondsMin)});
  if (platform().topology()->settings().protocol < replication::kProtocolEnvelopes)
    return Fail({Condition::kNotImplemented,
                 "AMQP 1.0 can be used when all nodes of the cluster, and its standby, have been "
                 "upgraded"});
  sent_frame_bytes_max_ = frame_bytes_max;
  const std::string vhost = host.starts_with(kVhostPrefix)
                                ? std::string(host.substr(kVhostPrefix.size()))
                                : config().default_vhost;
  EnterVhost(vhost, [this, idle_ms](const Refusal& refusal) {
    if (refusal) return Fail(Error::Of(*refusal));
    if (state_ != State::kOpenFrame) return;
    SendOpen();
    state_ = State::kOpen;
    SetHeartbeats(absl::Milliseconds(idle_ms) / 2, config().heartbeat / 2);
  });
}

// The specification advises announcing half of the real timeout.
// A node without a cluster is no member in its catalog.
std::string Connection::NameOf(cluster::NodeId node) const {
  if (const cluster::MemberRecord* const member = platform().topology()->FindMember(node))
    return member->name;
  return node == platform().node ? config().interceptors.node_name : "";
}

void Connection::SendOpen() {
  has_sent_open_ = true;
  const amqp::PackedTable server = config().server_properties;

  Send(0, Code::kOpen, [&](Writer& writer) {
    writer.String(Printable(server.FindText("cluster_name").value_or("warren")));
    writer.Null();  // hostname
    writer.Uint(config().frame_bytes_max);
    writer.Ushort(channel_max_);
    writer.Uint(static_cast<uint32_t>(absl::ToInt64Milliseconds(config().heartbeat / 2)));
    writer.Null();  // outgoing-locales
    writer.Null();  // incoming-locales
    WriteSymbols(writer, {"LINK_PAIR_V1_0", "ANONYMOUS-RELAY"});
    writer.Null();  // desired-capabilities
    const Writer::Open properties = writer.BeginMap();
    for (const char* const name :
         {"cluster_name", "copyright", "information", "platform", "product", "version"}) {
      writer.Symbol(name);
      writer.String(Printable(server.FindText(name).value_or("")));
    }
    writer.Symbol(kStreamPositionsCapability);
    writer.Bool(true);
    writer.Symbol("node");
    writer.String(NameOf(platform().node));
    writer.End(properties);
  });
}

}  // namespace warren::broker::amqp10_protocol
