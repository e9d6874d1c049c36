#include "amqp/client/connection.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/time/time.h"

#include "amqp/client/session.h"
#include "amqp/client/stream.h"
#include "base/clock.h"

namespace warren::amqp::client {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr size_t kReadBufferBytes = 128 * 1024;
constexpr size_t kReadBytesMin =
    16 * 1024;  // If less room is left, the unprocessed bytes are moved to the front.
constexpr absl::Duration kCloseTimeout = absl::Seconds(5);

base::MonotonicTime Now() { return base::SystemClock().Now(); }

// Buffers received bytes that the session has not consumed yet.
class ReadBuffer {
 public:
  // Returns the address for new data and its size in `room`, which is at least `bytes`.
  char* Room(size_t bytes, size_t* room) {
    if (memory_ == nullptr) Grow(kReadBufferBytes);
    if (begin_ == end_) begin_ = end_ = 0;
    if (capacity_ - end_ < bytes && begin_ > 0) {
      std::memmove(memory_.get(), memory_.get() + begin_, end_ - begin_);
      end_ -= begin_;
      begin_ = 0;
    }
    if (capacity_ - end_ < bytes) Grow(std::max(capacity_ * 2, end_ + bytes));
    *room = capacity_ - end_;
    return memory_.get() + end_;
  }
  void Filled(size_t bytes) { end_ += bytes; }
  void Taken(size_t bytes) { begin_ += bytes; }
  std::string_view unread() const { return {memory_.get() + begin_, end_ - begin_}; }

 private:
  void Grow(size_t capacity) {
    // Not initialised, to save memory pages for idle connections.
    std::unique_ptr<char[]> larger(new char[capacity]);
    if (end_ > 0) std::memcpy(larger.get(), memory_.get(), end_);
    memory_ = std::move(larger);
    capacity_ = capacity;
  }

  std::unique_ptr<char[]> memory_;
  size_t capacity_ = 0;
  size_t begin_ = 0;
  size_t end_ = 0;
};

class ConnectionImpl final : public Connection,
                             public SessionHost,
                             public std::enable_shared_from_this<ConnectionImpl> {
 public:
  ConnectionImpl(asio::io_context* context, const ConnectionOptions& options)
      : context_(context), options_(options), session_(options, this), timer_(*context) {}

  ~ConnectionImpl() override {
    if (stream_ != nullptr) stream_->Close();
  }

  void Start(OnOpened opened) {
    opened_ = std::move(opened);
    deadline_ = Now() + options_.open_timeout;
    OpenStream(context_, options_, [self = shared_from_this()](auto stream) {
      if (!stream.ok()) {
        self->session_.TransportFailed(stream.status());
        return;
      }
      const ConnectionOptions& options = self->options_;
      self->StartOver(options.wrap_stream ? options.wrap_stream(self->context_, *std::move(stream),
                                                                options.connection_name)
                                          : *std::move(stream));
    });
  }

  void Start(std::shared_ptr<Stream> stream, OnOpened opened) {
    opened_ = std::move(opened);
    deadline_ = Now() + options_.open_timeout;
    StartOver(std::move(stream));
  }

  // ---- Connection ------------------------------------------------------------------------------
  void OpenChannel(OnChannel opened) override {
    auto done = std::make_shared<OnChannel>(std::move(opened));
    auto hold = std::make_shared<std::shared_ptr<Channel>>();
    absl::StatusOr<std::shared_ptr<Channel>> channel =
        session_.OpenChannel([done, hold](const absl::StatusOr<Reply>& reply) {
          std::shared_ptr<Channel> opened_channel = std::move(*hold);
          if (reply.ok()) {
            (*done)(std::move(opened_channel));
          } else {
            (*done)(reply.status());
          }
        });
    if (!channel.ok()) {
      (*done)(channel.status());
    } else {
      *hold = *std::move(channel);
    }
  }

  void Close(base::Callback<void()> closed) override {
    if (finished_) {
      closed();
      return;
    }
    close_callbacks_.push_back(std::move(closed));
    ResumeReading();  // For the server's confirmation.
    deadline_ = std::min(deadline_, Now() + kCloseTimeout);
    session_.Close();
    if (!finished_) ArmTimer();
  }

  bool is_open() const override { return session_.state() == ClientSession::State::kOpen; }
  size_t unwritten_bytes() const override { return session_.output().size() + writing_bytes_; }
  bool WouldBlock() const override {
    return session_.output().size() >= options_.unwritten_bytes_high;
  }
  void OnWritable(absl::AnyInvocable<void()> callback) override {
    on_writable_ = std::move(callback);
  }

  void PauseReading() override { paused_ = close_callbacks_.empty(); }
  void ResumeReading() override {
    if (!std::exchange(paused_, false)) return;
    session_.IgnoreSilence(Now());
    if (reading_ || finished_) return;
    asio::post(*context_, [self = shared_from_this()] {
      if (!self->paused_ && !self->reading_) self->TakeWhatWasRead();
    });
  }

  bool blocked() const override { return session_.blocked(); }
  void OnBlocked(absl::AnyInvocable<void(bool, std::string_view)> callback) override {
    on_blocked_ = std::move(callback);
  }
  void OnClosed(absl::AnyInvocable<void(const absl::Status&)> callback) override {
    on_closed_ = std::move(callback);
    if (!told_closed_) return;
    asio::post(*context_, [self = shared_from_this()] { self->ReportClosed(); });
  }

  const Table& server_properties() const override { return session_.server_properties(); }
  uint32_t frame_max() const override { return session_.frame_max(); }
  uint64_t reads() const override { return session_.receives(); }
  asio::io_context* context() const override { return context_; }

  // ---- SessionHost -----------------------------------------------------------------------------
  void OnOutput() override {
    if (writing_ || flush_posted_ || stream_ == nullptr) return;
    flush_posted_ = true;
    asio::post(*context_, [self = shared_from_this()] {
      self->flush_posted_ = false;
      self->WriteMore();
    });
  }

  void OnOpen() override {
    deadline_ = base::MonotonicTime(absl::InfiniteDuration());
    ArmTimer();
    std::exchange(opened_, nullptr)(std::shared_ptr<Connection>(shared_from_this()));
  }

  void OnClosed(const absl::Status& why) override {
    finished_ = true;
    timer_.cancel();
    // Output such as the reply to the server's close is still written.
    if (stream_ != nullptr && !writing_ && session_.output().empty()) stream_->Close();
    why_closed_ = why;
    asio::post(*context_, [self = shared_from_this()] { self->ReportClosed(); });
  }

  void OnBlocked(std::string_view reason) override {
    if (on_blocked_ != nullptr) on_blocked_(true, reason);
  }
  void OnUnblocked() override {
    if (on_blocked_ != nullptr) on_blocked_(false, "");
  }

 private:
  void ReportClosed() {
    told_closed_ = true;
    if (opened_ != nullptr) std::exchange(opened_, nullptr)(why_closed_);
    if (on_closed_ != nullptr) std::exchange(on_closed_, nullptr)(why_closed_);
    for (auto& callback : std::exchange(close_callbacks_, {})) callback();
    // No write will complete any more.
    if (on_writable_ != nullptr) std::exchange(on_writable_, nullptr)();
    on_blocked_ = nullptr;
  }

  void StartOver(std::shared_ptr<Stream> stream) {
    stream_ = std::move(stream);
    session_.Start(Now());
    ReadMore();
    ArmTimer();
  }

  void ReadMore() {
    if (finished_ || paused_ || reading_) return;
    reading_ = true;
    const size_t wanted = session_.BytesWanted();
    const size_t held = buffer_.unread().size();
    size_t room = 0;
    char* into = buffer_.Room(std::max(kReadBytesMin, wanted > held ? wanted - held : 0), &room);
    stream_->Read(into, room, [self = shared_from_this()](absl::StatusOr<size_t> size) {
      self->reading_ = false;
      if (!size.ok()) {
        self->Broken(size.status());
        return;
      }
      self->buffer_.Filled(*size);
      self->TakeWhatWasRead();
    });
  }

  void TakeWhatWasRead() {
    if (finished_) return;
    if (!buffer_.unread().empty()) buffer_.Taken(session_.Receive(buffer_.unread(), Now()));
    ReadMore();
  }

  void WriteMore() {
    if (writing_ || stream_ == nullptr || session_.output().empty()) return;
    Output* output = session_.TakeOutput();
    output->CollectPieces(&pieces_);
    writing_ = true;
    writing_bytes_ = output->size();
    stream_->Write(pieces_,
                   [self = shared_from_this(), output](const absl::StatusOr<size_t>& written) {
                     self->writing_ = false;
                     self->writing_bytes_ = 0;
                     output->Clear();
                     if (!written.ok()) {
                       self->Broken(written.status());
                       return;
                     }
                     self->session_.Wrote(Now());
                     self->WriteMore();
                     if (self->finished_ && !self->writing_) self->stream_->Close();
                     if (self->on_writable_ != nullptr && !self->finished_) self->on_writable_();
                   });
  }

  void Broken(const absl::Status& why) {
    stream_->Close();
    if (!finished_) session_.TransportFailed(why);
  }

  void ArmTimer() {
    if (finished_) return;
    absl::Duration wait = deadline_ - Now();
    const absl::Duration heartbeat = session_.HeartbeatInterval();
    if (heartbeat > absl::ZeroDuration()) wait = std::min(wait, heartbeat / 4);
    if (wait == absl::InfiniteDuration()) {
      timer_.cancel();
      return;
    }
    timer_.expires_after(absl::ToChronoNanoseconds(std::max(wait, absl::ZeroDuration())));
    timer_.async_wait([weak = weak_from_this()](const error_code& error) {
      const std::shared_ptr<ConnectionImpl> self = weak.lock();
      if (!error && self != nullptr) self->OnTimer();
    });
  }

  void OnTimer() {
    if (finished_) return;
    const base::MonotonicTime now = Now();
    if (now >= deadline_) {
      Broken(absl::DeadlineExceededError(
          close_callbacks_.empty()
              ? "the server did not answer in time"
              : "the server did not confirm the closing of the connection in time"));
      return;
    }
    if (paused_) session_.IgnoreSilence(now);
    session_.Tick(now);
    ArmTimer();
  }

  asio::io_context* const context_;
  const ConnectionOptions options_;
  ClientSession session_;
  std::shared_ptr<Stream> stream_;
  asio::steady_timer timer_;
  base::MonotonicTime deadline_{absl::InfiniteDuration()};
  ReadBuffer buffer_;
  bool reading_ = false;
  bool paused_ = false;
  bool writing_ = false;
  bool flush_posted_ = false;
  bool finished_ = false;
  bool told_closed_ = false;
  absl::Status why_closed_;
  size_t writing_bytes_ = 0;
  std::vector<std::string_view> pieces_;
  OnOpened opened_;
  absl::AnyInvocable<void()> on_writable_;
  absl::AnyInvocable<void(bool, std::string_view)> on_blocked_;
  absl::AnyInvocable<void(const absl::Status&)> on_closed_;
  std::vector<absl::AnyInvocable<void()>> close_callbacks_;
};

}  // namespace

void Connection::Open(boost::asio::io_context* context, const ConnectionOptions& options,
                      OnOpened opened) {
  std::make_shared<ConnectionImpl>(context, options)->Start(std::move(opened));
}

void Connection::Open(boost::asio::io_context* context, const ConnectionOptions& options,
                      std::shared_ptr<Stream> stream, OnOpened opened) {
  std::make_shared<ConnectionImpl>(context, options)->Start(std::move(stream), std::move(opened));
}

}  // namespace warren::amqp::client
