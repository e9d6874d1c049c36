#include "bench/load/sockets/stream_connection.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/co.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;
using stream_protocol::Code;

constexpr uint32_t kReceivedFrameBytesMax = uint32_t{1} << 30;

constexpr auto kMeanings = std::to_array<std::pair<Code, const char*>>({
    {Code::kStreamDoesNotExist, "the stream does not exist"},
    {Code::kStreamExists, "the stream exists"},
    {Code::kStreamNotAvailable, "the stream is not available on this node"},
    {Code::kAuthenticationFailure, "wrong user or password"},
    {Code::kSaslLoopbackOnly, "the user may connect only from the server's machine"},
    {Code::kVhostAccessRefused, "no access to the virtual host"},
    {Code::kAccessRefused, "access refused"},
    {Code::kPreconditionFailed, "precondition failed"},
});

std::string TextOfCode(Code code) {
  std::string text = absl::StrCat("code ", static_cast<int>(code));
  for (const auto& [known, meaning] : kMeanings) {
    if (known == code) absl::StrAppend(&text, ", ", meaning);
  }
  return text;
}

// Returns false if the frame is not this command, or if there is no callback.
template <typename Command>
bool PassOn(const stream_protocol::Frame& frame, Command* command,
            const std::function<void(const Command&)>& callback) {
  if (callback == nullptr || !stream_protocol::Decode(frame, command)) return false;
  callback(*command);
  return true;
}

}  // namespace

asio::awaitable<absl::StatusOr<StreamConnection::Ptr>> StreamConnection::Open(
    asio::io_context* context, amqp::client::ConnectionOptions options) {
  auto connection = std::make_shared<StreamConnection>(context);
  const absl::Status opened = co_await connection->Handshake(std::move(options));
  if (opened.ok()) co_return connection;
  connection->Fail(opened);
  co_return opened;
}

asio::awaitable<absl::Status> StreamConnection::Handshake(amqp::client::ConnectionOptions options) {
  heartbeat_seconds_ = options.heartbeat_seconds;
  WARREN_CO_RETURN_IF_ERROR(co_await Connect(options));
  stream_protocol::PeerProperties peer;
  peer.properties = {{"product", "warren-perf"}, {"connection_name", options.connection_name}};
  Send(peer);
  WARREN_CO_RETURN_IF_ERROR(co_await Answer("start the stream protocol"));
  Send(stream_protocol::SaslHandshake());
  WARREN_CO_RETURN_IF_ERROR(co_await Answer("ask for mechanisms"));
  const std::string login = '\0' + options.username + '\0' + options.password.Reveal();
  Send(stream_protocol::SaslAuthenticate{.mechanism = "PLAIN", .data = {login}});
  WARREN_CO_RETURN_IF_ERROR(co_await Answer(absl::StrCat("log in as '", options.username, "'")));
  WARREN_CO_RETURN_IF_ERROR(co_await Answer("wait for Tune"));
  Send(stream_protocol::Open{.vhost = options.vhost});
  co_return co_await Answer(absl::StrCat("open virtual host '", options.vhost, "'"));
}

asio::awaitable<void> StreamConnection::Close() {
  Send(stream_protocol::Close{.reason = "the run has ended"});
  (co_await Answer("close")).IgnoreError();  // The connection ends in any case.
  Fail(absl::CancelledError("closed by the client"));
}

FramedSocket::Taken StreamConnection::TakeFrame(std::string_view input) {
  const stream_protocol::FrameResult result =
      stream_protocol::ParseFrame(input, kReceivedFrameBytesMax);
  if (result.status == stream_protocol::FrameStatus::kNeedMore) return {.size = result.size};
  if (result.status != stream_protocol::FrameStatus::kFrame || !OnFrame(result.frame)) {
    Fail(absl::UnavailableError(
        "the server sent an unexpected frame; is this its port for the stream protocol?"));
  }
  return {.is_complete = true, .size = result.size};
}

bool StreamConnection::OnFrame(const stream_protocol::Frame& frame) {
  stream_protocol::Deliver deliver;
  stream_protocol::PublishError error;
  return PassOn(frame, &deliver, callbacks_.deliver) ||
         PassOn(frame, &confirm_, callbacks_.confirm) || PassOn(frame, &error, callbacks_.error) ||
         OnControlFrame(frame);
}

bool StreamConnection::OnControlFrame(const stream_protocol::Frame& frame) {
  using stream_protocol::Decode;
  if (stream_protocol::Tune tune; Decode(frame, &tune)) {
    if (tune.frame_bytes_max > 0) frame_bytes_max_ = tune.frame_bytes_max;
    if (tune.heartbeat_seconds > 0) {
      heartbeat_seconds_ = std::min(heartbeat_seconds_, tune.heartbeat_seconds);
    }
    Send(stream_protocol::Tune{frame_bytes_max_, heartbeat_seconds_});
    BeatEvery(heartbeat_seconds_ * 500);
    OnAnswer(absl::OkStatus());
  } else if (stream_protocol::Close close; Decode(frame, &close)) {
    Fail(absl::UnavailableError(
        absl::StrCat("the server closed the connection: ", std::string(close.reason), " (",
                     TextOfCode(close.code), ")")));
  } else if (stream_protocol::MetadataUpdate update; Decode(frame, &update)) {
    Fail(absl::UnavailableError(
        absl::StrCat("stream '", std::string(update.stream), "' is no longer available")));
  } else if (stream_protocol::CreditResponse credit; Decode(frame, &credit)) {
    Fail(absl::UnavailableError(absl::StrCat("credit was refused: ", TextOfCode(credit.code))));
  } else if (frame.id.is_response && !has_answer()) {
    // The responses to all requests of this client begin with these two fields.
    stream_protocol::FieldReader reader(frame.fields);
    stream_protocol::CorrelationId unused = {};
    Code code = {};
    reader(unused, code);
    OnAnswer(code == Code::kOk             ? absl::OkStatus()
             : code == Code::kStreamExists ? absl::AlreadyExistsError(TextOfCode(code))
                                           : absl::FailedPreconditionError(TextOfCode(code)));
  } else {
    return frame.id == stream_protocol::Heartbeat::kId;
  }
  return true;
}

}  // namespace warren::load
