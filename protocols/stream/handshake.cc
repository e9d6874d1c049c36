// The commands that a connection executes without its session.
//
//   PeerProperties -> SaslHandshake -> SaslAuthenticate -> Tune -> Open
#include <algorithm>
#include <array>
#include <utility>

#include "protocols/stream/connection.h"
#include "protocols/stream/session.h"

namespace warren::broker::stream_protocol {
namespace {

using ConnectionCommands = CommandList<Heartbeat, PeerProperties, SaslHandshake, SaslAuthenticate,
                                       Tune, TuneResponse, Open, ExchangeCommandVersions, Close>;

constexpr absl::Duration kRefusalDelay = absl::Seconds(3);  // As in RabbitMQ; slows down guessing.

// The list and the order of RabbitMQ: a client finds Publish by its position.
constexpr std::array kAnnouncedKeys = {Key::kDeclarePublisher,
                                       Key::kPublish,
                                       Key::kQueryPublisherSequence,
                                       Key::kDeletePublisher,
                                       Key::kSubscribe,
                                       Key::kCredit,
                                       Key::kStoreOffset,
                                       Key::kQueryOffset,
                                       Key::kUnsubscribe,
                                       Key::kCreate,
                                       Key::kDelete,
                                       Key::kMetadata,
                                       Key::kClose,
                                       Key::kHeartbeat,
                                       Key::kRoute,
                                       Key::kPartitions,
                                       Key::kStreamStats,
                                       Key::kCreateSuperStream,
                                       Key::kDeleteSuperStream,
                                       Key::kResolveOffsetSpec};

}  // namespace

Execution Connection::ExecuteOwn(const Frame& frame) {
  bool is_allowed = false;
  const DispatchResult result = Dispatch(
      ConnectionCommands(), frame, [&](const auto& command) { is_allowed = this->On(command); });
  if (result == DispatchResult::kMalformed) return Execution::kMalformed;
  return is_allowed ? Execution::kDone : Execution::kUnknownCommand;
}

bool Connection::On(const PeerProperties& request) {
  if (principal() != nullptr) return false;
  client_properties_ = ToTable(request.properties);
  PeerPropertiesResponse response{.correlation_id = request.correlation_id};
  for (const auto& [name, value] : config().server_properties) {
    if (const std::string* text = value.AsString()) response.properties.emplace_back(name, *text);
  }
  Send(response);
  return true;
}

template <typename Response>
void Connection::Refuse(const Response& response, std::string reason) {
  CountCode(response.code);
  refusal_ = LastAnswer{.frame = "", .at = platform().now() + kRefusalDelay};
  AppendFrame(response, &refusal_->frame);
  close_reason_ = std::move(reason);
  SetTimer(refusal_->at);
  RequestFlush();
}

// ---- SASL ---------------------------------------------------------------------------------------

bool Connection::On(const SaslHandshake& request) {
  const std::vector<std::string> mechanisms = OfferedMechanisms();
  Send(SaslHandshakeResponse{.correlation_id = request.correlation_id,
                             .mechanisms = {mechanisms.begin(), mechanisms.end()}});
  return true;
}

bool Connection::On(const SaslAuthenticate& request) {
  const bool is_renewal = principal() != nullptr;
  if (is_renewal && session_ == nullptr) return false;
  const CorrelationId id = request.correlation_id;
  const bool is_offered = std::ranges::count(OfferedMechanisms(), request.mechanism) > 0;
  std::optional<Credentials> credentials;
  if (is_renewal && request.mechanism != mechanism_) {
    AnswerSasl(id, Code::kSaslCannotChangeMechanism);
  } else if (!is_offered) {
    AnswerSasl(id, Code::kSaslMechanismNotSupported);
  } else if (credentials = ReadSasl(request.mechanism, request.data.bytes); !credentials) {
    ReportRefusedLogin("", "the client sent an invalid authentication response");
    AnswerSasl(id, Code::kSaslError);
  } else if (is_renewal) {
    RenewSecret(id, *std::move(credentials));
  } else {
    mechanism_ = request.mechanism;
    claimed_user_ = credentials->user;
    LogIn(*std::move(credentials), mechanism_, [this, id](bool is_accepted) {
      AnswerSasl(id, is_accepted ? Code::kOk : Code::kAuthenticationFailure);
      if (!is_accepted) return;
      Send(Tune{
          .frame_bytes_max = config_.frame_bytes_max,
          .heartbeat_seconds = static_cast<uint32_t>(absl::ToInt64Seconds(config_.heartbeat))});
    });
  }
  return true;
}

// The password of another user is not verified, so it cannot be guessed here. A token names its
// user itself.
void Connection::RenewSecret(CorrelationId id, Credentials credentials) {
  if (credentials.kind == Credentials::Kind::kCertificate) return AnswerSasl(id, Code::kOk);
  if (!principal()->expiry() && credentials.user != claimed_user_) {
    return AnswerSasl(id, Code::kSaslCannotChangeUser);
  }
  LogInAgain(std::move(credentials.secret), [this, id](Renewal result) {
    if (result == Renewal::kOtherUser) return AnswerSasl(id, Code::kSaslCannotChangeUser);
    if (result == Renewal::kVhostRefused) return AnswerSasl(id, Code::kVhostAccessRefused);
    AnswerSasl(id, result == Renewal::kAccepted ? Code::kOk : Code::kAuthenticationFailure);
  });
}

void Connection::AnswerSasl(CorrelationId id, Code code) {
  const SaslAuthenticateResponse response{.correlation_id = id, .code = code};
  const bool is_malformed = code == Code::kSaslMechanismNotSupported || code == Code::kSaslError;
  if (code != Code::kOk && !is_malformed) return Refuse(response, "authentication failed");
  Send(response);
  if (is_malformed) End("authentication failed");
}

// ---- Tune and Open ------------------------------------------------------------------------------

bool Connection::On(const Tune& answer) {
  if (principal() == nullptr) return false;
  if (answer.frame_bytes_max != 0) {
    frame_bytes_max_ = std::min(frame_bytes_max_, answer.frame_bytes_max);
  }
  const absl::Duration heartbeat = absl::Seconds(answer.heartbeat_seconds);
  SetHeartbeats(heartbeat, heartbeat);
  return true;
}

bool Connection::On(const TuneResponse& answer) {
  return On(Tune{answer.frame_bytes_max, answer.heartbeat_seconds});
}

bool Connection::On(const Open& request) {
  if (principal() == nullptr || has_entered()) return false;
  EnterVhost(std::string(request.vhost), [this, id = request.correlation_id](
                                             const Refusal& refusal) { OnEntered(id, refusal); });
  return true;
}

void Connection::OnEntered(CorrelationId id, const Refusal& refusal) {
  if (refusal) {
    platform().registry->OnConnectionError(*this, *refusal);
    return Refuse(OpenResponse{.correlation_id = id, .code = Code::kVhostAccessRefused},
                  refusal->text);
  }
  session_ = std::make_unique<StreamSession>(this);
  const cluster::StreamAddresses::Address address = OwnAddress();
  const std::string port = std::to_string(address.port);
  const StringMap properties = {{"advertised_host", address.host}, {"advertised_port", port}};
  Send(OpenResponse{.correlation_id = id, .properties = {properties}});
}

// A listener accepts clients a moment before the shard has its address.
cluster::StreamAddresses::Address Connection::OwnAddress() const {
  const cluster::StreamAddresses::Address& known = AddressAmong(config().stream_addresses);
  if (known.port != 0) return known;
  return {.host = peer().local_address, .port = peer().local_port};
}

bool Connection::On(const ExchangeCommandVersions& request) {
  takes_deliver_v2_ = std::ranges::any_of(request.commands, [](const VersionRange& each) {
    return each.key == Key::kDeliver && each.version_min <= 2 && each.version_max >= 2;
  });
  ExchangeCommandVersionsResponse response{.correlation_id = request.correlation_id};
  for (const Key key : kAnnouncedKeys) {
    const CommandId latest = key == Key::kPublish ? PublishV2::kId : RequestId(key);
    response.commands.push_back({.key = key, .version_max = latest.version});
  }
  Send(response);
  return true;
}

bool Connection::On(const Close& request) {
  Send(CloseResponse{.correlation_id = request.correlation_id});
  End("");
  return true;
}

}  // namespace warren::broker::stream_protocol
