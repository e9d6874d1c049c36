// OutgoingStream: queues messages and writes frames, on any thread.
#include <utility>

#include "replication/transport/frame.h"
#include "replication/transport/grpc/byte_buffer.h"
#include "replication/transport/grpc/outgoing_stream.h"

namespace warren::replication {
namespace {

constexpr int kFramesAtOnceMax = 8;

}  // namespace

bool OutgoingStream::Queue(base::BytesChain message) {
  {
    const std::lock_guard lock(mutex_);
    if (!open_ || !outbox_.Push(std::move(message))) {
      ++stats_.dropped;
      return false;
    }
    if (writing_ || outbox_.queued_bytes() < context_.config.frame_bytes_max) return true;
  }
  Flush();
  return true;
}

void OutgoingStream::Flush() {
  {
    const std::lock_guard lock(mutex_);
    if (writing_ || outbox_.empty()) return;
    writing_ = true;
    outbox_.TakeFrame(&frame_);
  }
  WriteFrames();
}

// Limits the number of frames of other threads that the calling thread writes.
void OutgoingStream::WriteFrames() {
  for (int left = kFramesAtOnceMax; left > 0; --left) {
    const auto written = context_.loop->DoNow(&written_, [this] { WriteFrame(); });
    if (!written.has_value()) return;
    const std::shared_ptr<OutgoingStream> self = written_.Disarm();
    const std::lock_guard lock(mutex_);
    if (!*written || !open_ || left == 1) {
      context_.loop->Post(written_.Arm(), *written);
      return;
    }
    if (!TakeNextFrame()) return;
  }
}

bool OutgoingStream::TakeNextFrame() {
  if (is_announced_) return true;
  if (outbox_.empty()) {
    frame_.clear();
    writing_ = false;
    return false;
  }
  outbox_.TakeFrame(&frame_);
  return true;
}

size_t OutgoingStream::QueuedBytes() const {
  const std::lock_guard lock(mutex_);
  return outbox_.queued_bytes();
}

StreamStats OutgoingStream::Stats() const {
  const std::lock_guard lock(mutex_);
  StreamStats stats = stats_;
  stats.connected = open_;
  stats.queued_bytes = outbox_.queued_bytes();
  return stats;
}

void OutgoingStream::WriteFrame() {
  size_t bytes = 0;
  for (const base::BytesChain& message : frame_) bytes += message.size();
  is_announced_ = !is_announced_ && announces_ && bytes > kUnannouncedBytesMax;
  if (is_announced_) return try_->call->Write(ToByteBuffer(base::BytesChain()), written_.Arm());
  const grpc::ByteBuffer frame = ToByteBuffer(EncodeFrame(frame_));
  {
    const std::lock_guard lock(mutex_);
    ++stats_.frames_sent;
    stats_.messages_sent += frame_.size();
    stats_.bytes_sent += bytes;
  }
  try_->call->Write(frame, written_.Arm());
}

}  // namespace warren::replication
