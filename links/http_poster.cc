#include "links/http_poster.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "base/text.h"

namespace warren::links {

HttpPoster::HttpPoster(boost::asio::io_context* context, HttpServer server,
                       absl::Duration first_timeout)
    : context_(*context),
      server_(std::move(server)),
      timeout_(absl::ToChronoNanoseconds(first_timeout)),
      timer_(*context),
      buffer_(4096, '\0') {}

void HttpPoster::Post(const HttpPost& post, OnAnswer answered) {
  request_ = std::make_shared<const std::string>(absl::StrCat(server_.head, base::Text(post.fields),
                                                              "Content-Length: ", post.body.size(),
                                                              "\r\n\r\n", base::Text(post.body)));
  answered_ = std::move(answered);
  const absl::Duration limit = absl::FromChrono(timeout_.limit());
  server_.options.open_timeout = limit;
  posted_at_ = std::chrono::steady_clock::now();
  timer_.expires_after(timeout_.limit());
  timer_.async_wait([self = shared_from_this(), number = ++posts_,
                     limit](const boost::system::error_code& error) {
    if (error || number != self->posts_ || self->answered_ == nullptr) return;
    self->Finish(absl::DeadlineExceededError(
        absl::StrCat("the server has not answered within ", absl::FormatDuration(limit))));
  });
  is_reused_ = stream_ != nullptr;
  Send();
}

void HttpPoster::Send() {
  const uint64_t attempt = ++attempt_;
  if (stream_ == nullptr) {
    return amqp::client::OpenStream(&context_, server_.options,
                                    [self = shared_from_this(), attempt](auto stream) {
                                      if (attempt != self->attempt_) {
                                        if (stream.ok()) (*stream)->Close();
                                        return;
                                      }
                                      if (!stream.ok()) return self->Finish(stream.status());
                                      self->stream_ = *std::move(stream);
                                      self->Send();
                                    });
  }
  reader_.emplace();
  is_written_ = false;
  // If writing fails, the server may have answered before, for example that the body is too large.
  stream_->Write({*request_}, [self = shared_from_this(), request = request_,
                               attempt](const absl::StatusOr<size_t>& size) {
    if (attempt == self->attempt_) self->is_written_ = size.ok();
  });
  Read();
}

void HttpPoster::Read() {
  stream_->Read(
      buffer_.data(), buffer_.size(),
      [self = shared_from_this(), attempt = attempt_](const absl::StatusOr<size_t>& size) {
        if (attempt == self->attempt_) self->OnRead(size);
      });
}

void HttpPoster::OnRead(const absl::StatusOr<size_t>& size) {
  if (size.ok()) {
    is_reused_ = false;  // The server has received this request.
    reader_->Parse({buffer_.data(), *size});
  } else {
    DropConnection();
    if (std::exchange(is_reused_, false)) return Send();
    reader_->OnEnd();
  }
  switch (reader_->state()) {
    case net::HttpResponseReader::State::kReading:
      return Read();
    case net::HttpResponseReader::State::kMalformed:
      DropConnection();
      return Finish(size.ok()
                        ? absl::UnavailableError("the server has sent an answer that is not HTTP")
                        : size.status());
    case net::HttpResponseReader::State::kWhole:
      if (!reader_->keeps_open() || !is_written_) DropConnection();
      return Finish(reader_->status());
  }
}

void HttpPoster::Finish(const absl::StatusOr<int>& answer) {
  timer_.cancel();
  ++attempt_;
  if (answer.ok()) timeout_.OnSuccess(std::chrono::steady_clock::now() - posted_at_);
  if (absl::IsDeadlineExceeded(answer.status())) timeout_.OnTimeout();
  if (!answer.ok()) DropConnection();
  OnAnswer answered = std::exchange(answered_, nullptr);
  answered(answer);
}

void HttpPoster::Close() {
  answered_ = nullptr;
  timer_.cancel();
  ++attempt_;
  DropConnection();
}

void HttpPoster::DropConnection() {
  if (stream_ != nullptr) std::exchange(stream_, nullptr)->Close();
}

}  // namespace warren::links
