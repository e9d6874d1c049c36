#include "bench/load/sockets/framed_socket.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstring>

#include "absl/strings/str_cat.h"

#include "amqp/client/await.h"
#include "amqp/client/co.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::seconds kAnswerTimeout(60);
constexpr size_t kInputBytesMin = 4096;                 // For idle connections.
constexpr size_t kInputBytesUsual = size_t{256} << 10;  // Larger frames enlarge the buffer.

}  // namespace

FramedSocket::FramedSocket(asio::io_context* context)
    : context_(context),
      heartbeat_timer_(*context),
      answer_timer_(*context),
      input_(kInputBytesMin) {}

asio::awaitable<absl::Status> FramedSocket::Connect(
    const amqp::client::ConnectionOptions& options) {
  using Socket = absl::StatusOr<std::shared_ptr<amqp::client::Stream>>;
  auto connect = [this, &options](absl::AnyInvocable<void(Socket)> done) {
    amqp::client::OpenStream(context_, options, std::move(done));
  };
  WARREN_CO_ASSIGN_OR_RETURN(socket_, co_await amqp::client::Await<Socket>(connect));
  Read(0);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> FramedSocket::Answer(std::string request) {
  if (answers_.empty() && why_closed_.ok()) {
    answer_timer_.expires_after(kAnswerTimeout);
    co_await answer_timer_.async_wait(asio::as_tuple(asio::use_awaitable));
  }
  if (answers_.empty()) {
    Fail(absl::DeadlineExceededError("the server did not answer in time"));
    answers_.push_back(why_closed_);
  }
  const absl::Status answer = std::move(answers_.front());
  answers_.pop_front();
  co_return absl::Status(answer.code(), absl::StrCat(request, ": ", answer.message()));
}

void FramedSocket::OnAnswer(absl::Status answer) {
  answers_.push_back(std::move(answer));
  answer_timer_.cancel();
}

void FramedSocket::Fail(const absl::Status& why) {
  if (!why_closed_.ok()) return;
  why_closed_ = why;
  if (socket_ != nullptr) socket_->Close();
  heartbeat_timer_.cancel();
  answer_timer_.cancel();
  if (closed_fn_ != nullptr) closed_fn_(why);
}

// `frame_bytes` is the size of the incomplete frame in the buffer.
void FramedSocket::Read(size_t frame_bytes) {
  const size_t held = input_end_ - input_begin_;
  const bool was_filled = input_end_ == input_.size();
  if (held == 0 || was_filled || input_begin_ + frame_bytes > input_.size()) {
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

void FramedSocket::OnRead() {
  ++reads_;
  while (why_closed_.ok()) {
    const Taken taken = TakeFrame({input_.data() + input_begin_, input_end_ - input_begin_});
    if (!taken.is_complete) return Read(taken.size);
    input_begin_ += taken.size;
  }
}

std::string& FramedSocket::Output() {
  if (!std::exchange(is_writing_, true))
    asio::post(*context_, [self = shared_from_this()] { self->Write(); });
  return output_;
}

void FramedSocket::Write() {
  is_writing_ = !output_.empty() && why_closed_.ok();
  if (!is_writing_) return;
  std::swap(output_, written_);
  output_.clear();
  socket_->Write({written_}, [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
    if (!size.ok()) return self->Fail(size.status());
    self->Write();
    if (self->written_fn_ != nullptr) self->written_fn_();
  });
}

void FramedSocket::BeatEvery(uint32_t milliseconds) {
  if (milliseconds == 0) return;
  heartbeat_timer_.expires_after(std::chrono::milliseconds(milliseconds));
  heartbeat_timer_.async_wait(
      [self = shared_from_this(), milliseconds](const boost::system::error_code& error) {
        if (error || !self->why_closed_.ok()) return;
        self->SendHeartbeat();
        self->BeatEvery(milliseconds);
      });
}

}  // namespace warren::load
