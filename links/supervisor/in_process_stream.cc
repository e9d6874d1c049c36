#include "links/supervisor/in_process_stream.h"

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstring>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/containers/ring.h"
#include "protocols/amqp091/connection.h"

namespace warren::links {
namespace {

namespace asio = boost::asio;

constexpr char kLoopback[] = "127.0.0.1";

class InProcessStream final : public amqp::client::Stream,
                              public std::enable_shared_from_this<InProcessStream> {
 public:
  InProcessStream(asio::io_context* context, broker::Broker* broker, uint32_t number)
      : context_(*context),
        broker_(*broker),
        node_(broker->node()),
        shard_(static_cast<replication::ShardNo>(number % broker->shards())),
        deadline_(std::in_place, *context),
        number_(number) {}

  void Open(std::optional<std::string> acts_for) {
    OnShard([acts_for = std::move(acts_for)](InProcessStream& self, base::MonotonicTime) {
      self.Begin(acts_for);
    });
  }

  // ---- Stream, on the client's thread

  void Read(char* into, size_t size, Done done) override {
    if (IsEnded(&done)) return;
    {
      const absl::MutexLock lock(&mutex_);
      reading_ = {.into = into, .size = size, .done = std::move(done)};
    }
    CompleteRead();
  }

  void Write(const std::vector<std::string_view>& pieces, Done done) override {
    if (IsEnded(&done)) return;
    size_t size = 0;
    for (const std::string_view piece : pieces) size += piece.size();
    base::BytesBuilder bytes(size);
    for (const std::string_view piece : pieces) bytes.Append(piece);
    {
      const absl::MutexLock lock(&mutex_);
      to_broker_ = bytes.Freeze();
      written_ = std::move(done);
    }
    Wake();
  }

  void Close() override {
    {
      const absl::MutexLock lock(&mutex_);
      if (std::exchange(is_closed_, true)) return;
    }
    deadline_.reset();
    OnShard([](InProcessStream& self, base::MonotonicTime) { self.Drop(); });
    End(absl::CancelledError("this node has closed the connection"));
  }

 private:
  struct Reading {
    char* into = nullptr;
    size_t size = 0;
    Done done;
  };

  template <typename Task>
  void OnShard(Task task) {
    node_.Post(shard_, [self = shared_from_this(), task = std::move(task)](
                           replication::Shard& shard) mutable { task(*self, shard.Now()); });
  }

  // Schedules one call of Serve() on the shard, unless one is scheduled already.
  void Wake() {
    if (is_woken_.exchange(true)) return;
    OnShard([](InProcessStream& self, base::MonotonicTime now) { self.Serve(now); });
  }

  // ---- On the client's thread

  // If the stream has ended, completes the operation with the error and returns true.
  bool IsEnded(Done* done) {
    const absl::MutexLock lock(&mutex_);
    if (ended_.ok()) return false;
    asio::post(context_, [done = std::move(*done), why = ended_]() mutable { done(why); });
    return true;
  }

  void CompleteRead() {
    Done done;
    size_t size = 0;
    bool is_emptied = false;
    {
      const absl::MutexLock lock(&mutex_);
      if (reading_.done == nullptr || from_broker_.empty()) return;
      while (size < reading_.size && !from_broker_.empty()) {
        base::Bytes& piece = from_broker_.front();
        const size_t taken = std::min(piece.size(), reading_.size - size);
        std::memcpy(reading_.into + size, piece.data(), taken);
        size += taken;
        piece = piece.Slice(taken);
        if (piece.empty()) from_broker_.PopFront();
      }
      unread_by_client_ -= size;
      done = std::move(reading_.done);
      reading_ = {};
      is_emptied = from_broker_.empty();
    }
    if (is_emptied) Wake();  // The broker can deliver more.
    asio::post(context_, [done = std::move(done), size]() mutable { done(size); });
  }

  void CompleteWrite() {
    Done done;
    {
      const absl::MutexLock lock(&mutex_);
      done = std::exchange(written_, nullptr);
    }
    if (done != nullptr) done(size_t{0});
  }

  void End(const absl::Status& why) {
    std::vector<Done> done;
    {
      const absl::MutexLock lock(&mutex_);
      ended_ = why;
      if (reading_.done != nullptr) done.push_back(std::move(reading_.done));
      if (written_ != nullptr) done.push_back(std::move(written_));
      reading_ = {};
      written_ = nullptr;
    }
    for (Done& each : done) {
      asio::post(context_, [each = std::move(each), why]() mutable { each(why); });
    }
  }

  void ArmDeadline(base::MonotonicTime now, base::MonotonicTime at) {
    if (!deadline_) return;  // Closed.
    deadline_->expires_after(absl::ToChronoNanoseconds(std::max(at - now, absl::ZeroDuration())));
    deadline_->async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
      const auto self = weak.lock();
      if (!error && self != nullptr) self->Wake();
    });
  }

  // ---- On the shard's thread

  void Begin(const std::optional<std::string>& acts_for) {
    broker::Peer peer;
    peer.address = kLoopback;
    peer.port = static_cast<uint16_t>(number_ % UINT16_MAX + 1);  // Distinguishes streams in logs.
    peer.local_address = broker_.config().node_name;              // See broker::IsInProcess().
    peer.is_loopback = true;
    connection_ =
        broker_.on(shard_).NewClient<broker::amqp091::Connection>(peer, [weak = weak_from_this()] {
          if (const auto self = weak.lock()) self->Wake();
        });
    if (connection_ == nullptr) {
      EndSoon(absl::UnavailableError("the node accepts no more connections"));
    } else if (acts_for) {
      connection_->ActFor(*acts_for);
    }
  }

  void Drop() {
    if (connection_ == nullptr) return;
    connection_->OnClosed("");
    connection_.reset();
  }

  // The context may be destroyed right after Close().
  template <typename Task>
  void OnClient(Task task) {
    const absl::MutexLock lock(&mutex_);
    if (!is_closed_) asio::post(context_, std::move(task));
  }

  void EndSoon(absl::Status why) {
    OnClient([self = shared_from_this(), why = std::move(why)] { self->End(why); });
  }

  void Serve(base::MonotonicTime now) {
    is_woken_ = false;
    if (connection_ == nullptr) return;
    if (const auto at = connection_->NextDeadline(); at && *at <= now) connection_->OnDeadline(now);
    const bool is_written = PassInput();
    connection_->Flush();
    const bool has_output = PassOutput();
    const bool is_over = connection_->IsOver();
    const std::optional<base::MonotonicTime> next = connection_->NextDeadline();
    const bool is_new_deadline = next && next != armed_for_;
    if (!is_written && !has_output && !is_over && !is_new_deadline) return;
    if (is_new_deadline) armed_for_ = next;
    OnClient([self = shared_from_this(), is_written, is_over, is_new_deadline, now, next] {
      if (is_written) self->CompleteWrite();
      self->CompleteRead();
      if (is_new_deadline) self->ArmDeadline(now, *next);
      if (is_over) self->EndWhenRead();
    });
  }

  // Passes the client's bytes to the broker. Returns true if the client may write more.
  bool PassInput() {
    base::Bytes bytes;
    {
      const absl::MutexLock lock(&mutex_);
      bytes = std::exchange(to_broker_, {});
    }
    if (!bytes.empty()) {
      is_writing_ = true;
      unread_ = unread_.empty() ? std::move(bytes) : Joined(unread_, bytes);
    }
    if (!is_writing_) return false;
    while (!unread_.empty()) {
      if (!connection_->WantsToRead()) return false;
      const auto taken = connection_->OnBytes(unread_);
      unread_ = unread_.Slice(taken.consumed);
      if (taken.consumed == 0) {
        if (!connection_->WantsToRead()) return false;
        break;  // The rest is the beginning of a frame.
      }
    }
    is_writing_ = false;
    return true;
  }

  static base::Bytes Joined(const base::Bytes& a, const base::Bytes& b) {
    base::BytesBuilder both(a.size() + b.size());
    both.Append(a.view());
    both.Append(b.view());
    return both.Freeze();
  }

  // Passes the broker's output to the client, and returns true if there is any. Reports how much is
  // unread, so that the broker stops delivering while it is too much.
  bool PassOutput() {
    base::BytesChain output;
    connection_->TakeOutput(&output, SIZE_MAX);
    const size_t size = output.size();
    size_t left = 0;
    {
      const absl::MutexLock lock(&mutex_);
      for (const base::Bytes& piece : output.pieces()) from_broker_.PushBack(piece);
      left = unread_by_client_ += size;
    }
    if (size > 0 || left != left_) connection_->OnWritten(size, left);
    left_ = left;
    return left > 0;
  }

  void EndWhenRead() {
    {
      const absl::MutexLock lock(&mutex_);
      if (!from_broker_.empty()) {
        // The client must first read the remaining output. Then Serve() runs again, and calls
        // EndWhenRead() again.
        return;
      }
    }
    End(absl::UnavailableError("the broker closed the connection"));
  }

  asio::io_context& context_;
  broker::Broker& broker_;
  // While the broker stops, its shards still serve this connection, but broker_.node() is invalid.
  replication::Node& node_;
  const replication::ShardNo shard_;
  // For the client's thread. Close() destroys it, because a shard may destroy this object.
  std::optional<asio::steady_timer> deadline_;
  const uint32_t number_;
  std::atomic<bool> is_woken_ = false;

  // ---- The shard's thread
  std::unique_ptr<broker::amqp091::Connection> connection_;
  base::Bytes unread_;
  bool is_writing_ = false;  // The client waits until its bytes are processed.
  size_t left_ = 0;
  std::optional<base::MonotonicTime> armed_for_;

  // ---- Both threads
  absl::Mutex mutex_;
  base::Bytes to_broker_ ABSL_GUARDED_BY(mutex_);
  base::Ring<base::Bytes> from_broker_ ABSL_GUARDED_BY(mutex_);
  size_t unread_by_client_ ABSL_GUARDED_BY(mutex_) = 0;
  Reading reading_ ABSL_GUARDED_BY(mutex_);
  Done written_ ABSL_GUARDED_BY(mutex_);
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Status ended_ ABSL_GUARDED_BY(mutex_);  // Why the stream has ended. OK: it has not.
};

}  // namespace

std::shared_ptr<amqp::client::Stream> OpenInProcess(asio::io_context* context,
                                                    broker::Broker* broker,
                                                    std::optional<std::string> acts_for) {
  static std::atomic<uint32_t> number = 0;
  auto stream = std::make_shared<InProcessStream>(context, broker, number++);
  stream->Open(std::move(acts_for));
  return stream;
}

}  // namespace warren::links
