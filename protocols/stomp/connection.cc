#include "protocols/stomp/connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/text.h"
#include "protocols/stomp/session.h"

namespace warren::broker::stomp {
namespace {

using amqp::ReplyCode;

constexpr std::array<std::string_view, 3> kVersions = {"1.2", "1.1", "1.0"};
constexpr uint64_t kUncountedBytesMax =
    4096;  // Most incomplete frames are complete a moment later.

std::string_view CommonVersion(const std::string& accepted) {
  for (const std::string_view version : kVersions) {
    for (const absl::string_view each : absl::StrSplit(accepted, ',')) {
      if (absl::StripAsciiWhitespace(each) == base::Text(version)) return version;
    }
  }
  return "";
}

// Returns the intervals at which the client sends and wants heartbeats: 0, or at least a second.
std::optional<std::array<uint32_t, 2>> ReadHeartbeats(const Frame& frame) {
  const std::pair<std::string, std::string> texts =
      absl::StrSplit(frame.Get("heart-beat", "0,0"), absl::MaxSplits(',', 1));
  std::array<uint32_t, 2> milliseconds = {};
  if (!absl::SimpleAtoi(texts.first, milliseconds.data()) ||
      !absl::SimpleAtoi(texts.second, &milliseconds[1]))
    return std::nullopt;
  for (uint32_t& each : milliseconds) each = each == 0 ? 0 : std::max(each / 1000, 1U) * 1000;
  return milliseconds;
}

std::string ErrorHead(std::string_view message, const std::string& headers) {
  std::string head = "ERROR\n";
  AppendHeader("message", message, &head);
  return absl::StrCat(head, "content-type:text/plain\nversion:1.0,1.1,1.2\n", headers);
}

}  // namespace

std::string ReceiptHeader(const Frame& frame) {
  std::string line;
  if (const std::string* const id = frame.Find("receipt")) AppendHeader("receipt-id", *id, &line);
  return line;
}

// NOLINTNEXTLINE(readability-function-size): five of the parameters are for SocketClient.
Connection::Connection(const ClientPlatform* platform, uint64_t id, Peer peer,
                       std::string_view name, const Config* config, absl::AnyInvocable<void()> wake)
    : SocketClient(platform, id, std::move(peer), {.name = name, .version = "", .label = "stomp"},
                   std::move(wake)),
      config_(*config) {}

Connection::~Connection() {
  platform().unfinished->End(&unfinished_);
  RemoveChannels();
}

// ---- Input --------------------------------------------------------------------------------------

bool Connection::WantsToRead() const {
  if (is_closing_) return !is_over_;
  return !IsPaused() && !OutputIsFull() && (session_ == nullptr || !session_->IsBusy());
}

Connection::Taken Connection::OnBytes(const base::Bytes& bytes) {
  if (!is_closing_ && !HasTurnFor(bytes.size())) return {.consumed = 0, .wanted = 0};
  size_t at = 0;
  while (at < bytes.size() && !is_closing_ && WantsToRead()) {
    const uint64_t bytes_max =
        session_ == nullptr ? config_.first_frame_bytes_max : config_.frame_bytes_max;
    const FrameParser::Result result = parser_.Parse(bytes, &at, bytes_max);
    if (result == FrameParser::Result::kMalformed) {
      Fail("Malformed frame", amqp::Refuse(ReplyCode::kFrameError, parser_.error()),
           ReceiptHeader(parser_.frame()));
    } else if (result == FrameParser::Result::kFrame) {
      platform().unfinished->End(&unfinished_);
      counted_bytes_ = 0;
      OnFrame(parser_.Take());
      SpendFrame();
    } else if (result == FrameParser::Result::kHead && session_ != nullptr &&
               parser_.frame().command == "SEND") {
      NotePublisher();
    }
  }
  if (!is_closing_ && parser_.size() > std::max(kUncountedBytesMax, counted_bytes_)) {
    const uint64_t more = parser_.size() - std::exchange(counted_bytes_, parser_.size());
    platform().unfinished->Grow(&unfinished_, more, *this, this);
  }
  NoteInput(at, bytes.size() - at);
  if (is_closing_) return {.consumed = bytes.size()};
  return {.consumed = at, .wanted = at < bytes.size() ? 0U : 1U};
}

void Connection::RefuseUnfinished(const amqp::ReplyError& error) {
  platform().unfinished->End(&unfinished_);
  Fail(error, ReceiptHeader(parser_.Take()));
}

void Connection::OnFrame(Frame frame) {
  const bool is_connect = frame.command == "CONNECT" || frame.command == "STOMP";
  if (session_ != nullptr) {
    if (!is_connect) return session_->Execute(std::move(frame));
    return Fail("Bad CONNECT",
                amqp::Refuse(ReplyCode::kCommandInvalid, "the connection is already open"), "");
  }
  if (is_connect || config_.implicit_connect) return Connect(std::move(frame), !is_connect);
  Report("Illegal command", "You must log in using CONNECT first", ReceiptHeader(frame));
}

// ---- CONNECT ------------------------------------------------------------------------------------

void Connection::Connect(Frame frame, bool is_implicit) {
  const Frame none;
  const Frame& connect = is_implicit ? none : frame;
  const std::string_view version = CommonVersion(connect.Get("accept-version", "1.0"));
  if (version.empty()) return Report("Version mismatch", "Supported versions are 1.0,1.1,1.2", "");
  if (!ReadHeartbeats(connect))
    return Report("Bad CONNECT", "heart-beat must be two numbers of milliseconds", "");
  SetProtocolVersion(version);
  Credentials credentials{
      .user = connect.Get("login", config_.default_user),
      .secret = base::Secret(connect.Get("passcode", config_.default_password.Reveal()))};
  const bool by_certificate = config_.certificate_login && connect.Find("login") == nullptr &&
                              !peer().certificate_name.empty();
  if (by_certificate)
    credentials = {.kind = Credentials::Kind::kCertificate, .user = peer().certificate_name};
  auto enter = [this, user = credentials.user, vhost = connect.Get("host", config_.default_vhost),
                is_implicit, first = std::move(frame)](bool is_accepted) mutable {
    if (!is_accepted) {
      return Close(ErrorHead("Bad CONNECT", ""),
                   base::Bytes::Copy(absl::StrCat("Access refused for user '", user, "'\n")));
    }
    EnterVhost(vhost, [this, is_implicit, first = std::move(first)](Refusal refusal) mutable {
      if (!refusal) refusal = AdmitChannel();
      if (refusal) return Fail("Bad CONNECT", *refusal, "");
      OnEntered(std::move(first), is_implicit);
    });
  };
  LogIn(std::move(credentials), by_certificate ? "EXTERNAL" : "PLAIN", std::move(enter));
}

void Connection::OnEntered(Frame frame, bool is_implicit) {
  auto session = std::make_unique<StompSession>(this);
  session_ = session.get();
  session_name_ = GenerateName("session-");
  AddChannel(std::move(session));
  if (is_implicit) {
    if (frame.command == "SEND") NotePublisher();
    return session_->Execute(std::move(frame));
  }
  const auto [sends, wants] = *ReadHeartbeats(frame);
  SetHeartbeats(absl::Milliseconds(wants), absl::Milliseconds(sends));
  std::string head = "CONNECTED\n";
  if (!config_.hides_server) {
    const amqp::PackedTable server = config().server_properties;
    AppendHeader("server",
                 absl::StrCat(base::Text(server.FindText("product").value_or("")), "/",
                              base::Text(server.FindText("version").value_or(""))),
                 &head);
  }
  Send(absl::StrCat(head, "session:", session_name_, "\nheart-beat:", wants, ",", sends,
                    "\nversion:", base::Text(protocol().version), "\n"));
}

// ---- Output -------------------------------------------------------------------------------------

void Connection::Send(std::string head, const base::Bytes& body) {
  if (is_over_) return;
  const auto append = [this](std::string_view bytes) {
    bytes.copy(output().Extend(bytes.size()), bytes.size());
  };
  if (!body.empty() || head.starts_with("MESSAGE"))
    absl::StrAppend(&head, "content-length:", body.size(), "\n");
  append(head + "\n");
  if (body.size() >= OutputQueue::kSliceMin) {
    output().AppendSlice(body);
  } else if (!body.empty()) {
    append(body.view());
  }
  append({"\0\n", 2});
  RequestFlush();
}

void Connection::Flush() {
  BeginFlush();
  if (session_ != nullptr) session_->Flush();
  EndTurn();
}

void Connection::Report(std::string_view message, std::string_view detail,
                        const std::string& headers) {
  Send(ErrorHead(message, headers), base::Bytes::Copy(absl::StrCat(base::Text(detail), "\n")));
}

ConnectionRow Connection::Describe() const {
  ConnectionRow row = SocketClient::Describe();
  row.client_properties = {{"product", "STOMP client"}, {"session_id", session_name_}};
  row.channels_max = 1;
  return row;
}

// ---- Closing ------------------------------------------------------------------------------------

void Connection::Fail(const amqp::ReplyError& error, const std::string& headers) {
  Fail(absl::AsciiStrToLower(base::Text(amqp::NameOf(error.code))), error, headers);
}

void Connection::Fail(std::string_view message, const amqp::ReplyError& error,
                      const std::string& headers) {
  if (is_closing_) return;
  platform().registry->OnConnectionError(*this, error);
  close_reason_ = error.text;
  Close(ErrorHead(message, headers), base::Bytes::Copy(error.text + "\n"));
}

void Connection::Disconnect(std::string_view reason) {
  if (is_closing_) return;
  close_reason_ = amqp::Refuse(ReplyCode::kConnectionForced, reason).text;
  Close(ErrorHead("connection_forced", ""), base::Bytes::Copy(close_reason_ + "\n"));
}

void Connection::CheckPermissions() {
  if (session_ != nullptr && !is_closing_) session_->CheckBindings();
}

void Connection::OnHeartbeatsMissed() {
  if (!is_closing_) close_reason_ = "no heartbeat from the client";
  Close("");
}

void Connection::Close(std::string last_head, base::Bytes last_body) {
  if (std::exchange(is_closing_, true)) return;
  last_head_ = std::move(last_head);
  last_body_ = std::move(last_body);
  StartCloseTimer();
  Wake();
  Leave([this] { SendLastFrame(); });
}

void Connection::SendLastFrame() {
  if (!last_head_.empty()) Send(std::exchange(last_head_, {}), last_body_);
  is_over_ = true;
  Wake();
}

// A client that closes its socket with unread bytes resets the connection. Its last frames may then
// be behind one that waits, for example for the declaration of its queue.
bool Connection::OnPeerGone() {
  is_peer_gone_ = !is_closing_;
  return is_peer_gone_;
}

void Connection::OnClosed(const std::string& reason) {
  const bool was_closing = std::exchange(is_closing_, true);
  is_over_ = true;
  session_ = nullptr;
  End(was_closing ? close_reason_ : reason);
}

}  // namespace warren::broker::stomp
