// Handshake and close of a connection: the methods of channel 0.
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "amqp/client/error.h"
#include "amqp/client/session.h"
#include "amqp/sasl.h"

namespace warren::amqp::client {
namespace {

constexpr std::array<std::string_view, 6> kCapabilities = {
    "publisher_confirms",     "exchange_exchange_bindings", "basic.nack",
    "consumer_cancel_notify", "connection.blocked",         "authentication_failure_close"};

// Returns the lower of both values, where 0 means no limit.
template <typename Integer>
Integer Agreed(Integer ours, Integer theirs) {
  if (ours == 0 || theirs == 0) return std::max(ours, theirs);
  return std::min(ours, theirs);
}

std::string_view NameOf(Mechanism mechanism) {
  switch (mechanism) {
    case Mechanism::kPlain:
      return "PLAIN";
    case Mechanism::kAmqplain:
      return "AMQPLAIN";
    case Mechanism::kExternal:
      return "EXTERNAL";
    case Mechanism::kAnonymous:
      return "ANONYMOUS";
  }
  return "";
}

std::string ResponseOf(const ConnectionOptions& options) {
  const Credentials credentials{.username = options.username, .password = options.password};
  switch (options.mechanism) {
    case Mechanism::kPlain:
      return EncodePlain(credentials);
    case Mechanism::kAmqplain:
      return EncodeAmqplain(credentials);
    case Mechanism::kExternal:
    case Mechanism::kAnonymous:
      return "";
  }
  return "";
}

}  // namespace

std::string ClientSession::ClientProperties() const {
  const Value* const given = options_.properties.Find("capabilities");
  Table capabilities = given != nullptr && given->AsTable() ? *given->AsTable() : Table();
  for (const std::string_view capability : kCapabilities) capabilities.Set(capability, true);
  Table properties = options_.properties;
  properties.Set("product", "Warren");
  properties.Set("platform", "C++");
  properties.Set("capabilities", std::move(capabilities));
  if (!options_.connection_name.empty())
    properties.Set("connection_name", options_.connection_name);
  return EncodeTable(properties);
}

ClientSession::Step ClientSession::OnStart(const ConnectionStart& start) {
  if (state_ != State::kStarting) {
    return Fault(ReplyCode::kCommandInvalid, "unexpected connection.start");
  }
  absl::StatusOr<Table> properties = start.server_properties.Decode();
  if (!properties.ok()) {
    return Fault(ReplyCode::kSyntaxError, std::string(properties.status().message()));
  }
  server_properties_ = *std::move(properties);
  const std::string_view mechanism = NameOf(options_.mechanism);
  const std::vector<std::string> offered =
      absl::StrSplit(absl::string_view(start.mechanisms.data(), start.mechanisms.size()), ' ');
  if (std::find(offered.begin(), offered.end(), mechanism) == offered.end()) {
    End(absl::UnauthenticatedError(absl::StrCat("the server does not offer ",
                                                std::string(mechanism), ", but ",
                                                std::string(start.mechanisms))));
    return Step::kFailed;
  }
  const std::string client_properties = ClientProperties();
  const std::string response = ResponseOf(options_);
  AppendMethodFrame(OutputFor()->text(), 0,
                    ConnectionStartOk{.client_properties = TableView(client_properties),
                                      .mechanism = mechanism,
                                      .response = response,
                                      .locale = "en_US"});
  state_ = State::kTuning;
  return Step::kDone;
}

ClientSession::Step ClientSession::OnTune(const ConnectionTune& tune) {
  if (state_ != State::kTuning) {
    return Fault(ReplyCode::kCommandInvalid, "unexpected connection.tune");
  }
  // The minimum of the specification; RabbitMQ requires twice as much.
  constexpr uint32_t kSmallest = 4096;
  if (tune.frame_max != 0 && tune.frame_max < kSmallest) {
    return Fault(ReplyCode::kSyntaxError, "the offered maximum frame size is too small");
  }
  frame_max_ = Agreed(frame_max_, tune.frame_max);
  channel_max_ = Agreed(options_.channel_max, tune.channel_max);
  heartbeat_seconds_ = options_.heartbeat_seconds == 0
                           ? uint16_t{0}
                           : Agreed(options_.heartbeat_seconds, tune.heartbeat);
  std::string* const out = OutputFor()->text();
  AppendMethodFrame(
      out, 0,
      ConnectionTuneOk{
          .channel_max = channel_max_, .frame_max = frame_max_, .heartbeat = heartbeat_seconds_});
  AppendMethodFrame(out, 0, ConnectionOpen{.virtual_host = options_.vhost, .capabilities = {}});
  if (channel_max_ == 0) channel_max_ = UINT16_MAX;
  state_ = State::kOpening;
  return Step::kDone;
}

ClientSession::Step ClientSession::OnPeerClose(const ConnectionClose& close) {
  AppendMethodFrame(OutputFor()->text(), 0, ConnectionCloseOk{});
  if (state_ == State::kClosing) {
    End(absl::CancelledError("closed by both sides"));
  } else {
    End(StatusOf(ReplyError{.code = static_cast<ReplyCode>(close.reply_code),
                            .text = std::string(close.reply_text),
                            .method = {close.class_id, close.method_id},
                            .scope = ReplyScope::kConnection}));
  }
  return Step::kFailed;
}

ClientSession::Step ClientSession::OnConnectionMethod(const Method& method) {
  if (const auto* start = std::get_if<ConnectionStart>(&method)) return OnStart(*start);
  if (const auto* tune = std::get_if<ConnectionTune>(&method)) return OnTune(*tune);
  if (const auto* close = std::get_if<ConnectionClose>(&method)) return OnPeerClose(*close);
  if (std::holds_alternative<ConnectionSecure>(method)) {
    End(absl::UnauthenticatedError(
        "the server requested another response than the mechanism supports"));
    return Step::kFailed;
  }
  if (std::holds_alternative<ConnectionOpenOk>(method) && state_ == State::kOpening) {
    state_ = State::kOpen;
    host_->OnOpen();
    return Step::kDone;
  }
  if (std::holds_alternative<ConnectionCloseOk>(method) && state_ == State::kClosing) {
    End(absl::CancelledError("closed by the client"));
    return Step::kFailed;
  }
  if (const auto* blocked = std::get_if<ConnectionBlocked>(&method)) {
    blocked_ = true;
    host_->OnBlocked(blocked->reason);
    return Step::kDone;
  }
  if (std::holds_alternative<ConnectionUnblocked>(method)) {
    blocked_ = false;
    host_->OnUnblocked();
    return Step::kDone;
  }
  if (std::holds_alternative<ConnectionUpdateSecretOk>(method)) return Step::kDone;
  return Fault(ReplyCode::kCommandInvalid,
               absl::StrCat(std::string(amqp::NameOf(method)), " was unexpected"));
}

}  // namespace warren::amqp::client
