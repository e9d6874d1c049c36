#include "bench/load/stream_connection.h"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/await.h"
#include "amqp/client/co.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;
using stream_protocol::Code;

constexpr std::chrono::seconds kAnswerTimeout(60);
constexpr size_t kInputBytesMin = 4096;                 // For idle connections.
constexpr size_t kInputBytesUsual = size_t{256} << 10;  // Larger frames enlarge the buffer.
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

StreamConnection::StreamConnection(asio::io_context* context,
                                   std::shared_ptr<amqp::client::Stream> socket)
    : context_(context),
      socket_(std::move(socket)),
      heartbeat_timer_(*context),
      answer_timer_(*context),
      input_(kInputBytesMin) {}

asio::awaitable<absl::StatusOr<StreamConnection::Ptr>> StreamConnection::Open(
    asio::io_context* context, amqp::client::ConnectionOptions options) {
  using Socket = absl::StatusOr<std::shared_ptr<amqp::client::Stream>>;
  auto connect = [context, &options](absl::AnyInvocable<void(Socket)> done) {
    amqp::client::OpenStream(context, options, std::move(done));
  };
  WARREN_CO_ASSIGN_OR_RETURN(auto socket, co_await amqp::client::Await<Socket>(connect));
  auto connection = std::make_shared<StreamConnection>(context, std::move(socket));
  const absl::Status opened = co_await connection->Handshake(std::move(options));
  if (opened.ok()) co_return connection;
  connection->Fail(opened);
  co_return opened;
}

asio::awaitable<absl::Status> StreamConnection::Handshake(amqp::client::ConnectionOptions options) {
  heartbeat_seconds_ = options.heartbeat_seconds;
  Read(0);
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

asio::awaitable<absl::Status> StreamConnection::Answer(std::string request) {
  if (answers_.empty() && why_closed_.ok()) {
    answer_timer_.expires_after(kAnswerTimeout);
    co_await answer_timer_.async_wait(asio::as_tuple(asio::use_awaitable));
  }
  if (answers_.empty()) {
    Fail(absl::DeadlineExceededError("the server did not answer in time"));
    co_return absl::Status(why_closed_.code(), absl::StrCat(request, ": ", why_closed_.message()));
  }
  const Code code = answers_.front();
  answers_.pop_front();
  if (code == Code::kOk) co_return absl::OkStatus();
  co_return absl::Status(code == Code::kStreamExists ? absl::StatusCode::kAlreadyExists
                                                     : absl::StatusCode::kFailedPrecondition,
                         absl::StrCat(request, ": ", TextOfCode(code)));
}

asio::awaitable<void> StreamConnection::Close() {
  Send(stream_protocol::Close{.reason = "the run has ended"});
  (co_await Answer("close")).IgnoreError();  // The connection ends in any case.
  Fail(absl::CancelledError("closed by the client"));
}

void StreamConnection::Fail(const absl::Status& why) {
  if (!why_closed_.ok()) return;
  why_closed_ = why;
  socket_->Close();
  heartbeat_timer_.cancel();
  answer_timer_.cancel();
  if (callbacks_.closed != nullptr) callbacks_.closed(why);
}

// `frame_bytes` is the size of the incomplete frame in the buffer.
void StreamConnection::Read(size_t frame_bytes) {
  const size_t held = input_end_ - input_begin_;
  const bool was_filled = input_end_ == input_.size();
  if (held == 0 || input_begin_ + frame_bytes > input_.size()) {
    std::memmove(input_.data(), input_.data() + input_begin_, held);
    input_begin_ = 0;
    input_end_ = held;
  }
  input_.resize(std::max({input_.size(), frame_bytes, was_filled ? kInputBytesUsual : 0}));
  socket_->Read(input_.data() + input_end_, input_.size() - input_end_,
                [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
                  if (!size.ok()) return self->Fail(size.status());
                  self->input_end_ += *size;
                  self->OnRead();
                });
}

void StreamConnection::OnRead() {
  ++reads_;
  while (why_closed_.ok()) {
    const stream_protocol::FrameResult result = stream_protocol::ParseFrame(
        {input_.data() + input_begin_, input_end_ - input_begin_}, kReceivedFrameBytesMax);
    if (result.status == stream_protocol::FrameStatus::kNeedMore) return Read(result.size);
    if (result.status != stream_protocol::FrameStatus::kFrame || !OnFrame(result.frame)) {
      return Fail(absl::UnavailableError(
          "the server sent an unexpected frame; is this its port for the stream protocol?"));
    }
    input_begin_ += result.size;
  }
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
    Beat();
    answers_.push_back(Code::kOk);
    answer_timer_.cancel();
  } else if (stream_protocol::Close close; Decode(frame, &close)) {
    Fail(absl::UnavailableError(
        absl::StrCat("the server closed the connection: ", std::string(close.reason), " (",
                     TextOfCode(close.code), ")")));
  } else if (stream_protocol::MetadataUpdate update; Decode(frame, &update)) {
    Fail(absl::UnavailableError(
        absl::StrCat("stream '", std::string(update.stream), "' is no longer available")));
  } else if (stream_protocol::CreditResponse credit; Decode(frame, &credit)) {
    Fail(absl::UnavailableError(absl::StrCat("credit was refused: ", TextOfCode(credit.code))));
  } else if (frame.id.is_response && answers_.empty()) {
    // The responses to all requests of this client begin with these two fields.
    stream_protocol::FieldReader reader(frame.fields);
    stream_protocol::CorrelationId unused = {};
    reader(unused, answers_.emplace_back());
    answer_timer_.cancel();
  } else {
    return frame.id == stream_protocol::Heartbeat::kId;
  }
  return true;
}

void StreamConnection::WriteSoon() {
  if (std::exchange(is_writing_, true)) return;
  asio::post(*context_, [self = shared_from_this()] { self->Write(); });
}

void StreamConnection::Write() {
  is_writing_ = !output_.empty() && why_closed_.ok();
  if (!is_writing_) return;
  std::swap(output_, written_);
  output_.clear();
  socket_->Write({written_}, [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
    if (!size.ok()) return self->Fail(size.status());
    self->Write();
    if (self->callbacks_.written != nullptr) self->callbacks_.written();
  });
}

void StreamConnection::Beat() {
  if (heartbeat_seconds_ == 0) return;
  heartbeat_timer_.expires_after(heartbeat_seconds_ * std::chrono::milliseconds(500));
  heartbeat_timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (error || !self->why_closed_.ok()) return;
    self->Send(stream_protocol::Heartbeat());
    self->Beat();
  });
}

}  // namespace warren::load
