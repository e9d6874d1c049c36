// IncomingStream: a stream on which a peer sends to this node.
#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/support/byte_buffer.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/transport/grpc/call_cipher.h"
#include "replication/transport/grpc/event_loop.h"
#include "replication/transport/grpc/reply_holder.h"
#include "replication/transport/grpc/stream_context.h"
#include "replication/transport/hello.h"

namespace warren::replication {

// Counts what one peer has sent on one stream class.
struct ReceivedCounts {
  std::atomic<uint64_t> messages{0};
  std::atomic<uint64_t> bytes{0};
};

class IncomingStream;

// Decides about streams that peers open. Called on the loop.
class Reception {
 public:
  virtual ~Reception() = default;
  // Waits for the next stream.
  virtual void AwaitNext() = 0;
  // Accepts the stream, replacing an older one of the same peer and class, or returns the reason
  // for refusing it.
  virtual std::optional<Refusal> Receive(const std::shared_ptr<IncomingStream>& stream,
                                         const Hello& hello,
                                         const CertificateNames& certificate) = 0;
  // The stream has ended. Only called for accepted streams.
  virtual void Leave(IncomingStream* stream) = 0;
};

// Handles a stream from its opening, through the handshake, to its end. A client that has not
// proven that it knows the cluster's secret receives no information, and none of its messages is
// read. Calls that request a challenge are answered here too.
//
// Thread safety: on the loop only, except where noted.
class IncomingStream : public std::enable_shared_from_this<IncomingStream> {
 public:
  IncomingStream(const StreamContext* context, Reception* reception);

  void AwaitIn(grpc::AsyncGenericService* service);  // Call once, on any thread.

  // From now on, this stream does not call the transport's listener, not even when it ends.
  void Silence() { counts_ = nullptr; }
  void Cancel();  // Any thread, after the stream was opened.

  // For accepted streams only.
  NodeId from() const { return hello_.from.node; }
  StreamClass stream() const { return hello_.stream; }
  std::string ProcessOfOpener() const;  // See kProcessKey. Empty if it is unknown.
  // Receive() calls this before it accepts a stream.
  void Admit(std::shared_ptr<ReceivedCounts> counts) { counts_ = std::move(counts); }

 private:
  enum class Phase { kGreeting, kOpen, kEnding };

  void OnOpened(bool ok);
  void OnTimeout(bool ok);
  void OnRead(bool ok);
  void OnReplied(bool ok);
  void OnFinished(bool ok);
  void OnHello(const base::Bytes& bytes);
  void OnFrame(const base::Bytes& bytes);
  void Reply(const std::optional<Refusal>& refusal);
  void SendLast(std::string_view message);
  void LogRefusal(const Refusal& refusal, const Hello* hello);
  void LogRefusalByPeer(std::string_view bytes);
  void End(const grpc::Status& status);
  void FinishIfQuiet();
  CertificateNames Certificate() const;

  const StreamContext& context_;
  Reception* const reception_;
  const EventLoop::Participant participant_;
  grpc::GenericServerContext server_context_;
  grpc::GenericServerAsyncReaderWriter call_{&server_context_};
  Completion<IncomingStream> opened_{this, &IncomingStream::OnOpened};
  Completion<IncomingStream> timeout_{this, &IncomingStream::OnTimeout};
  Completion<IncomingStream> read_{this, &IncomingStream::OnRead};
  Completion<IncomingStream> replied_{this, &IncomingStream::OnReplied};
  Completion<IncomingStream> finished_{this, &IncomingStream::OnFinished};

  std::atomic<bool> cancelled_{false};

  Phase phase_ = Phase::kGreeting;
  // The cipher of the handshake. Set when the client has proven that it knows the secret.
  std::optional<CallCipher> seal_;
  Hello hello_;
  std::optional<ReplyHolder> replies_;  // Only if the peer announces its large frames.
  // Null if the stream is not accepted, or after Silence().
  std::shared_ptr<ReceivedCounts> counts_;
  // Whether a frame has arrived. Only the first message can be a refusal instead of a frame.
  bool has_frames_ = false;
  bool replying_ = false;
  bool finishing_ = false;
  grpc::Status status_;  // The final status of the call.
  grpc::ByteBuffer buffer_;
  // The messages of the last frame; a member to reuse its memory.
  std::vector<base::Bytes> messages_;
};

}  // namespace warren::replication
