#include "protocols/mqtt/connection.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/mqtt/records.h"
#include "cluster/parameters/json_text.h"
#include "protocols/mqtt/session.h"

namespace warren::broker::mqtt {
namespace {

// The socket keeps the beginning of a packet up to this size. Larger ones are collected and
// counted.
constexpr size_t kKeptPacketBytesMax = 4096;
constexpr size_t kClientIdBytesMax = 4096;  // Each change of the session's state has it twice.
// For each step before CONNACK, on a fast cluster. The state continues to load, and a late claim
// makes the limit longer, so the next attempt has a better chance.
constexpr absl::Duration kOpeningStepTimeout = absl::Seconds(10);

uint8_t ReturnCodeOfVersion3(Reason reason) {
  switch (reason) {
    case Reason::kUnsupportedVersion:
      return 1;
    case Reason::kInvalidClientId:
      return 2;
    case Reason::kBadCredentials:
      return 4;
    case Reason::kNotAuthorized:
    case Reason::kQuotaExceeded:
      return 5;
    default:
      return 3;
  }
}

// Some reasons are valid in only one of CONNACK and DISCONNECT.
Reason ReasonInConnack(Reason reason) {
  const bool is_valid = reason != Reason::kShuttingDown && reason != Reason::kKeepAliveTimeout &&
                        reason != Reason::kTakenOver && reason != Reason::kAdministrative &&
                        reason != Reason::kCredentialExpired && reason != Reason::kUnspecified;
  return is_valid ? reason : Reason::kUnavailable;
}

// Reads a global parameter such as {"1884": "vhost"}.
std::optional<std::string> FindMapped(const Topology& topology, const char* parameter,
                                      const std::string& key) {
  const cluster::GlobalParameter* const found = topology.FindGlobalParameter(parameter);
  if (found == nullptr) return std::nullopt;
  const boost::json::value map = cluster::ParseStoredJson(found->value_json);
  const boost::json::value* const value =
      map.is_object() ? map.get_object().if_contains(key) : nullptr;
  if (value == nullptr || !value->is_string()) return std::nullopt;
  return std::string(value->get_string().data(), value->get_string().size());
}

}  // namespace

Reason ReasonOf(const amqp::ReplyError& error) {
  if (error.code == amqp::ReplyCode::kAccessRefused) return Reason::kNotAuthorized;
  return error.cause == amqp::ReplyError::Cause::kConnectionLimit ? Reason::kQuotaExceeded
                                                                  : Reason::kUnspecified;
}

// NOLINTNEXTLINE(readability-function-size): five of the parameters are for SocketClient.
Connection::Connection(const ClientPlatform* platform, uint64_t id, Peer peer,
                       std::string_view name, const Config* config, absl::AnyInvocable<void()> wake,
                       const net::ConversationPort* port)
    : SocketClient(platform, id, std::move(peer), {.name = name, .version = "", .label = "mqtt"},
                   std::move(wake)),
      config_(*config),
      port_(port) {}

Connection::~Connection() {
  platform().unfinished->End(&unfinished_);
  RemoveChannels();
}

// ---- Input

// The end of the input would end the connection, and with it the work on these messages.
bool Connection::WantsToRead() const {
  return TakesPackets() && !(is_peer_gone_ && session_->HasUnfinishedMessages());
}

bool Connection::TakesPackets() const {
  if (is_over_ || IsPaused() || OutputIsFull()) return false;
  return !has_connect_ || (is_accepted_ && !session_->IsBusy());
}

Connection::Taken Connection::OnBytes(const base::Bytes& bytes) {
  if (!is_over_ && !HasTurnFor(bytes.size())) return {.consumed = 0, .wanted = 0};
  size_t at = 0;
  size_t wanted = 0;
  while (at < bytes.size() && wanted == 0 && TakesPackets()) at += Take(bytes.Slice(at), &wanted);
  NoteInput(at, bytes.size() - at);
  if (is_over_ || at == bytes.size()) return {.consumed = bytes.size()};
  return {.consumed = at, .wanted = wanted};
}

// Returns the number of bytes that it has used.
size_t Connection::Take(const base::Bytes& bytes, size_t* wanted) {
  if (missing_bytes_ == 0) {
    const FixedHeader header = FixedHeader::Parse(bytes.view());
    if (header.state == FixedHeader::State::kIncomplete) *wanted = 1;
    if (*wanted > 0 || !Admits(header)) return 0;
    if (header.PacketBytes() <= bytes.size()) {
      OnPacket(bytes.Slice(0, header.PacketBytes()));
      return header.PacketBytes();
    }
    if (header.PacketBytes() <= kKeptPacketBytesMax) {
      *wanted = header.PacketBytes() - bytes.size();
      return 0;
    }
    missing_bytes_ = header.PacketBytes();
  }
  const size_t taken = std::min(missing_bytes_, bytes.size());
  unfinished_packet_ += bytes.view().substr(0, taken);
  missing_bytes_ -= taken;
  if (missing_bytes_ > 0) {
    platform().unfinished->Grow(&unfinished_, taken, *this, this);
  } else {
    platform().unfinished->End(&unfinished_);
    OnPacket(base::Bytes::Adopt(std::exchange(unfinished_packet_, {})));
  }
  return taken;
}

bool Connection::Admits(const FixedHeader& header) {
  const uint32_t bytes_max =
      has_connect_ ? config_.packet_bytes_max : config_.first_packet_bytes_max;
  if (header.state == FixedHeader::State::kMalformed ||
      !HasValidFlags(header.first, terms_.version)) {
    Fail(Error{Reason::kMalformed, "the fixed header of a packet is malformed"});
  } else if ((header.type() == Type::kConnect) == has_connect_) {
    Fail(Error{Reason::kProtocolError, "the first packet, and only that, must be CONNECT"});
  } else if (header.PacketBytes() > bytes_max) {
    Fail(Error{Reason::kTooLarge, absl::StrCat("a packet has ", header.PacketBytes(),
                                               " bytes; the limit is ", bytes_max)});
  } else if (header.type() == Type::kPublish) {
    NotePublisher();
  }
  return TakesPackets();
}

void Connection::RefuseUnfinished(const amqp::ReplyError& error) {
  platform().unfinished->End(&unfinished_);
  unfinished_packet_ = std::string();
  Fail(Error{Reason::kQuotaExceeded, error.text});
}

void Connection::OnPacket(const base::Bytes& packet) {
  const FixedHeader header = FixedHeader::Parse(packet.view());
  const base::Bytes body = packet.Slice(header.size);
  has_connect_ ? session_->Execute(header, body) : OnConnect(body);
  SpendFrame();
}

// ---- CONNECT

void Connection::OnConnect(const base::Bytes& body) {
  has_connect_ = true;
  const Decoded<Connect> decoded = DecodeConnect(body.view(), &terms_.version);
  SetProtocolVersion(terms_.version == Version::k5     ? "5-0"
                     : terms_.version == Version::k311 ? "3-1-1"
                                                       : "3-1");
  if (const auto* const error = std::get_if<Error>(&decoded)) return Fail(*error);
  const auto& connect = std::get<Connect>(decoded);
  AgreeOnTerms(connect);
  if (connect.properties.Find(PropertyId::kAuthenticationMethod))
    return Fail(
        Error{Reason::kBadAuthenticationMethod, "enhanced authentication is not supported"});
  if (connect.properties.Find(PropertyId::kAuthenticationData))
    return Fail(Error{Reason::kProtocolError, "the authentication data has no method"});
  if (terms_.client_id.size() > kClientIdBytesMax) {
    return Fail(Error{Reason::kInvalidClientId,
                      absl::StrCat("a client id may have ", kClientIdBytesMax, " bytes")});
  }
  if (terms_.is_id_assigned && !connect.is_clean && connect.version != Version::k5)
    return Fail(
        Error{Reason::kInvalidClientId, "a client without an id must ask for a clean session"});
  Credentials credentials{.user = std::string(connect.user.value_or(config().anonymous_user)),
                          .secret = connect.password ? base::Secret(std::string(*connect.password))
                                                     : config().anonymous_password};
  const bool by_certificate =
      !connect.user && config_.certificate_login && !peer().certificate_name.empty();
  if (by_certificate) {
    credentials = {.kind = Credentials::Kind::kCertificate, .user = peer().certificate_name};
  } else if (connect.user.has_value() != connect.password.has_value() ||
             (!connect.user && !config_.allows_anonymous)) {
    ReportRefusedLogin(connect.user.value_or(""), "the user name or the password is missing");
    return CloseWith({Reason::kBadCredentials, "a user name and a password are required"});
  }
  std::string vhost = ChooseVhost(&credentials);
  LogIn(std::move(credentials),
        by_certificate ? "EXTERNAL"
        : connect.user ? "PLAIN"
                       : "ANONYMOUS",
        [this, vhost = std::move(vhost), body, connect](bool is_accepted) {
          if (is_accepted) return Enter(vhost, body, connect);
          CloseWith({Reason::kBadCredentials, "the login was refused"});
        });
}

void Connection::AgreeOnTerms(const Connect& connect) {
  const Properties& asked = connect.properties;
  const bool is_v5 = connect.version == Version::k5;
  const uint32_t expiry_max =
      config_.session_expiry_seconds_max.value_or(SessionRecord::kNeverExpires);
  const uint32_t expiry =
      is_v5 || connect.is_clean ? asked.Number(PropertyId::kSessionExpiry).value_or(0) : expiry_max;
  terms_ = {
      .version = connect.version,
      .client_id = connect.client_id.empty() ? GenerateName("") : std::string(connect.client_id),
      .is_id_assigned = connect.client_id.empty(),
      .is_clean = connect.is_clean,
      .expiry_seconds = std::min(expiry, expiry_max),
      .window = static_cast<uint16_t>(std::min<uint32_t>(
          asked.Number(PropertyId::kReceiveMaximum).value_or(UINT16_MAX), config_.prefetch)),
      .topic_aliases = static_cast<uint16_t>(std::min<uint32_t>(
          asked.Number(PropertyId::kTopicAliasMaximum).value_or(0), config_.topic_aliases_max)),
      .packet_bytes_max = std::min(
          asked.Number(PropertyId::kMaximumPacketSize).value_or(UINT32_MAX), kPacketBytesMax)};
  const uint16_t most = config_.keep_alive_seconds_max;
  if (is_v5 && most > 0 && (connect.keep_alive_seconds == 0 || connect.keep_alive_seconds > most))
    terms_.changed_keep_alive = most;
  // The client may be silent for two intervals.
  SetHeartbeats(
      absl::ZeroDuration(),
      absl::Seconds(terms_.changed_keep_alive.value_or(connect.keep_alive_seconds)) * 3 / 4);
  amqp::Array user_properties;
  asked.ForEach([&user_properties](const Property& each) {
    constexpr size_t kShownMax = 32;
    if (each.id == PropertyId::kUserProperty && user_properties.size() < kShownMax)
      user_properties.emplace_back(amqp::Array{each.text, each.value});
  });
  amqp::Table shown = {{"client_id", terms_.client_id}};
  if (!user_properties.empty()) shown.Set("user_property", std::move(user_properties));
  client_properties_ = shown;
}

// The order is RabbitMQ's. Removes a vhost from the user name.
std::string Connection::ChooseVhost(Credentials* credentials) const {
  const std::shared_ptr<const Topology> topology = platform().topology();
  std::optional<std::string> vhost;
  if (credentials->kind == Credentials::Kind::kCertificate) {
    vhost = FindMapped(*topology, "mqtt_default_vhosts", credentials->user);
  } else if (const size_t colon = credentials->user.rfind(':'); colon != std::string::npos) {
    vhost = credentials->user.substr(0, colon);
    credentials->user.erase(0, colon + 1);
  }
  if (!vhost)
    vhost = FindMapped(*topology, "mqtt_port_to_vhost_mapping", absl::StrCat(peer().local_port));
  return vhost.value_or(config_.vhost);
}

// `connect` refers to `body`.
void Connection::Enter(const std::string& vhost, base::Bytes body, const Connect& connect) {
  EnterVhost(vhost, [this, vhost, body = std::move(body), connect](Refusal refusal) {
    if (refusal && ReasonOf(*refusal) != Reason::kQuotaExceeded) {
      const bool exists = platform().topology()->FindVhost(vhost) != nullptr;
      return Fail(Error{exists ? Reason::kNotAuthorized : Reason::kBadCredentials, refusal->text});
    }
    if (!refusal) refusal = AdmitChannel();
    if (refusal) return Fail(Error{Reason::kQuotaExceeded, refusal->text});
    auto session = std::make_unique<MqttSession>(this);
    session_ = session.get();
    AddChannel(std::move(session));
    OnOpeningStep();
    Wake();
    session_->Open(connect.will);
  });
}

void Connection::OnOpeningStep() {
  if (!is_accepted_)
    SetTimer(platform().now() + kOpeningStepTimeout + 3 * platform().mqtt->time_to_take());
}

void Connection::OnTimer(base::MonotonicTime /*now*/) {
  if (!is_accepted_)
    Fail(Error{Reason::kUnavailable, "the state of the session is not available now"});
}

void Connection::Accept(bool has_session) {
  std::string properties;
  PutNumber(PropertyId::kSessionExpiry, terms_.expiry_seconds, &properties);
  PutNumber(PropertyId::kMaximumPacketSize, config_.packet_bytes_max, &properties);
  PutNumber(PropertyId::kTopicAliasMaximum, config_.topic_aliases_max, &properties);
  if (terms_.UnreleasedMax() < UINT16_MAX)
    PutNumber(PropertyId::kReceiveMaximum, terms_.UnreleasedMax(), &properties);
  if (terms_.is_id_assigned) PutText(PropertyId::kAssignedClientId, terms_.client_id, &properties);
  if (terms_.changed_keep_alive)
    PutNumber(PropertyId::kServerKeepAlive, *terms_.changed_keep_alive, &properties);
  PacketWriter connack(Type::kConnack);
  connack.Byte(has_session && terms_.version != Version::k31 ? 1 : 0).Code(Reason::kSuccess);
  connack.WithProperties(terms_.version, properties);
  if (connack.SizeWith(0) > terms_.packet_bytes_max)
    return Fail(Error{Reason::kTooLarge, "CONNACK exceeds the client's Maximum Packet Size"});
  is_abandoned_ = HasClientLeft();
  Send(connack);
  is_accepted_ = true;
  Resume();
}

// ---- Output

void Connection::Send(const PacketWriter& packet, const base::Bytes& payload) {
  if (is_over_) return;
  const auto append = [this](std::string_view bytes) {
    bytes.copy(output().Extend(bytes.size()), bytes.size());
  };
  append(packet.Finish(payload.size()));
  if (payload.size() >= OutputQueue::kSliceMin) {
    output().AppendSlice(payload);
  } else if (!payload.empty()) {
    append(payload.view());
  }
  RequestFlush();
}

void Connection::SendAcknowledgement(Type type, uint16_t id, Reason reason) {
  PacketWriter packet(type, type == Type::kPubrel ? 2 : 0);
  packet.Short(id);
  if (terms_.version == Version::k5 && reason != Reason::kSuccess) packet.Code(reason);
  Send(packet);
}

void Connection::Flush() {
  BeginFlush();
  if (session_ != nullptr && !is_over_) session_->Flush();
  EndTurn();
}

ConnectionRow Connection::Describe() const {
  ConnectionRow row = SocketClient::Describe();
  row.heartbeat = row.heartbeat * 4 / 3;
  row.client = terms_.client_id;
  row.client_properties = client_properties_;
  return row;
}

bool Connection::Consumes() const {
  return SocketClient::Consumes() || (session_ != nullptr && session_->relay() != nullptr);
}

void Connection::CheckPermissions() {
  if (session_ != nullptr && !is_over_) session_->CheckPermissions();
}

// ---- Closing

void Connection::Fail(const amqp::ReplyError& error) { Fail(Error{ReasonOf(error), error.text}); }

void Connection::Fail(const absl::Status& of_store) {
  const Reason reason = absl::IsResourceExhausted(of_store)  ? Reason::kQuotaExceeded
                        : absl::IsPermissionDenied(of_store) ? Reason::kNotAuthorized
                        : absl::IsAborted(of_store)          ? Reason::kTakenOver
                                                             : Reason::kUnavailable;
  Fail(Error{reason, std::string(of_store.message())});
}

void Connection::Fail(const Error& error) {
  if (is_over_) return;
  const amqp::ReplyCode code =
      error.reason == Reason::kNotAuthorized ? amqp::ReplyCode::kAccessRefused
      : error.reason == Reason::kMalformed   ? amqp::ReplyCode::kFrameError
      : error.reason == Reason::kTakenOver   ? amqp::ReplyCode::kConnectionForced
                                             : amqp::ReplyCode::kNotAllowed;
  amqp::ReplyError logged = amqp::Refuse(code, "");
  logged.text = error.text;
  platform().registry->OnConnectionError(*this, logged);
  if (error.reason == Reason::kTakenOver)
    platform().registry->OnCutOff(*this, absl::StrCat("client id taken over: ", terms_.client_id));
  CloseWith(error);
}

void Connection::CloseWith(const Error& error) {
  constexpr size_t kAroundReasonString = 12;
  if (is_over_) return;
  close_reason_ = error.text;
  std::string properties;
  const std::string_view text = ShortKey(error.text);
  if (IsValidText(text) && text.size() + kAroundReasonString <= terms_.packet_bytes_max)
    PutText(PropertyId::kReasonString, text, &properties);
  const bool is_bad_packet = error.reason == Reason::kMalformed ||
                             error.reason == Reason::kProtocolError ||
                             error.reason == Reason::kInvalidTopic;
  if (terms_.version == Version::k5 && is_accepted_) {
    const Reason reason = error.reason == Reason::kUnavailable ? Reason::kBusy : error.reason;
    Send(PacketWriter(Type::kDisconnect).Code(reason).WithProperties(Version::k5, properties));
  } else if (terms_.version == Version::k5) {
    Send(PacketWriter(Type::kConnack)
             .Byte(0)
             .Code(ReasonInConnack(error.reason))
             .WithProperties(Version::k5, properties));
  } else if (has_connect_ && !is_accepted_ && !is_bad_packet) {
    Send(PacketWriter(Type::kConnack).Byte(0).Byte(ReturnCodeOfVersion3(error.reason)));
  }
  Close();
}

// The next connection with this id deletes the queues that are left, so nothing is awaited.
void Connection::Close() {
  if (std::exchange(is_over_, true)) return;
  Leave([] {});
  Wake();
}

void Connection::OnOutage(Outage outage) {
  is_outage_ = true;
  SocketClient::OnOutage(outage);
}

void Connection::Disconnect(std::string_view reason) {
  const std::optional<absl::Time> expiry =
      principal() == nullptr ? std::nullopt : principal()->expiry();
  const bool has_expired = expiry && *expiry <= platform().wall_now();
  CloseWith({is_outage_    ? Reason::kShuttingDown
             : has_expired ? Reason::kCredentialExpired
                           : Reason::kAdministrative,
             std::string(reason)});
}

void Connection::OnHeartbeatsMissed() {
  CloseWith({Reason::kKeepAliveTimeout, "the keep alive has expired"});
}

// A client that closes its socket with unread bytes resets the connection. Its last message and its
// DISCONNECT may then be behind packets that have had to wait.
bool Connection::OnPeerGone() {
  is_peer_gone_ = is_accepted_ && !is_over_;
  return is_peer_gone_;
}

void Connection::OnClosed(const std::string& reason) {
  const bool was_closed = std::exchange(is_over_, true);
  session_ = nullptr;
  End(was_closed ? close_reason_ : reason);
}

}  // namespace warren::broker::mqtt
