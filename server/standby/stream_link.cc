#include "server/standby/stream_link.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "base/threads/thread_name.h"
#include "base/threads/timed_wait.h"
#include "standby/formats.h"

namespace warren::server {

// Shared by a link, which the shard owns, and the threads of its stream.
class StreamOutbox {
 public:
  void Push(base::BytesChain message) {
    Change([&] {
      if (!has_ended_) messages_.push_back(std::move(message));
    });
  }

  // A stream that is still connecting, or has much to write, may never get to its last message.
  void Close() {
    Change([this] {
      is_closed_ = true;
      if (!is_running_ || is_writing_ || messages_.size() > kLastMessagesMax) Cancel();
    });
  }

  void SetCancel(std::function<void()> cancel) {
    Change([&] {
      cancel_ = std::move(cancel);
      if (is_closed_ && !is_running_) Cancel();
    });
  }

  void OnRunning(const FrameStream& stream) {
    Change([&] {
      is_running_ = true;
      cancel_ = stream.cancel;
    });
  }

  void OnEnded() {
    Change([this] {
      has_ended_ = true;
      if (is_writing_) Cancel();
    });
  }

  void WriteAll(const FrameStream& stream) {
    std::unique_lock lock(mutex_);
    for (bool is_open = true; is_open;) {
      changed_.wait(lock, [this] { return !messages_.empty() || is_closed_ || has_ended_; });
      if (messages_.empty() || has_ended_) break;
      const base::BytesChain message = std::move(messages_.front());
      messages_.pop_front();
      is_writing_ = message.size() > kLargeBytes;
      lock.unlock();
      is_open = stream.write(standby::Compress(message.Flatten().view()));
      lock.lock();
      is_writing_ = false;
    }
    // The peer closes the stream when it has read a refusal. Cancelling could discard that.
    base::WaitFor(changed_, lock, kPeerCloses, [this] { return has_ended_; });
    if (!has_ended_) Cancel();
  }

 private:
  static constexpr size_t kLastMessagesMax = 4;
  static constexpr size_t kLargeBytes = 4096;
  static constexpr absl::Duration kPeerCloses = absl::Milliseconds(250);

  void Change(absl::FunctionRef<void()> change) {
    const std::lock_guard lock(mutex_);
    change();
    changed_.notify_all();
  }
  void Cancel() const {
    if (cancel_) cancel_();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<base::BytesChain> messages_;
  std::function<void()> cancel_;
  bool is_running_ = false;
  bool is_writing_ = false;  // A large message.
  bool is_closed_ = false;   // By the SiteHost.
  bool has_ended_ = false;   // The stream.
};

namespace {

class StreamLink final : public broker::SiteLink {
 public:
  explicit StreamLink(std::shared_ptr<StreamOutbox> outbox) : outbox_(std::move(outbox)) {}
  ~StreamLink() override { outbox_->Close(); }
  void Send(base::BytesChain message) override { outbox_->Push(std::move(message)); }

 private:
  const std::shared_ptr<StreamOutbox> outbox_;
};

}  // namespace

NewLink MakeLink() {
  auto outbox = std::make_shared<StreamOutbox>();
  return {.link = std::make_unique<StreamLink>(outbox), .outbox = outbox};
}

void SetCancel(StreamOutbox* outbox, std::function<void()> cancel) {
  outbox->SetCancel(std::move(cancel));
}

// Waiting for the shard keeps a fast peer from filling its mailbox.
void RunStream(broker::Broker* broker, broker::SiteLinkId id, StreamOutbox* outbox,
               const FrameStream& stream) {
  outbox->OnRunning(stream);
  std::thread writer([&] {
    base::NameThisThread("site writer");
    outbox->WriteAll(stream);
  });
  for (std::string frame; stream.read(&frame);) {
    // The host refuses an empty message, and tells the peer.
    const base::Bytes message = standby::Decompress(frame).value_or(base::Bytes());
    broker->WithSites([&](broker::SiteHost& sites) { sites.OnMessage(id, message); });
  }
  outbox->OnEnded();
  writer.join();
  outbox->SetCancel(nullptr);
}

void ReportEnd(broker::Broker* broker, broker::SiteLinkId id, absl::Status why) {
  broker->WithSites([&](broker::SiteHost& sites) { sites.OnClosed(id, why); });
}

void ServeStream(broker::Broker* broker, const FrameStream& stream, broker::SiteHost::Peer peer) {
  NewLink made = MakeLink();
  broker::SiteLinkId id;
  broker->WithSites(
      [&](broker::SiteHost& sites) { id = sites.Accept(std::move(made.link), peer); });
  RunStream(broker, id, made.outbox.get(), stream);
  ReportEnd(broker, id, absl::OkStatus());
}

}  // namespace warren::server
