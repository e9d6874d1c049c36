// OutgoingStream: the stream on which a node sends to one peer, for one stream class.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/byte_buffer.h>

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes_chain.h"
#include "base/clock.h"
#include "replication/transport/connect_schedule.h"
#include "replication/transport/grpc/call_cipher.h"
#include "replication/transport/grpc/event_loop.h"
#include "replication/transport/grpc/sockets/dialed_socket.h"
#include "replication/transport/grpc/sockets/host_probe.h"
#include "replication/transport/grpc/stream_context.h"
#include "replication/transport/outbox.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// Opens a stream, and opens it again after failures, until it is closed. Each attempt uses its own
// channel and TCP connection, because gRPC's channels would use their own back-off and share
// connections between stream classes. ConnectSchedule decides the delays and limits. An attempt
// uses the last known addresses of the peer's name; each failure starts a lookup in the background.
//
//   waiting --timer--> opening --reply accepts--> open
//      ^                  |                         |
//      +----- ended <-----+-------------------------+
//
// An attempt starts with a separate call that requests a challenge from the peer. The peer receives
// no information that it could read without the cluster's secret, and its reply is ignored unless
// it proves that the peer knows the secret too.
//
// A thread that flushes an open and idle stream writes immediately, and usually gRPC completes the
// write at once. Messages that arrive meanwhile are packed into the next frame. The loop handles
// frames that gRPC cannot write immediately, and those that follow them.
//
// Thread safety: public functions on any thread, others on the loop, except where noted.
class OutgoingStream : public std::enable_shared_from_this<OutgoingStream> {
 public:
  OutgoingStream(const StreamContext* context, PeerAddress peer, StreamClass stream);

  void Open();  // Call once.
  // Permanent. Does not call the listener, but one call that has already begun may still arrive.
  void Close();
  // Ends the delay before the next attempt. Call when the peer has connected to this node.
  void RetryNow() { context_.loop->Cancel(&retry_); }

  // Adds a message. It is written at the next Flush(), or as soon as a frame is full.
  bool Queue(base::BytesChain message);
  void Flush();
  size_t QueuedBytes() const;
  StreamStats Stats() const;  // Counters of what was sent.

 private:
  enum class Phase { kOpening, kOpen, kEnding };
  enum class Exceeded { kNothing, kDialLimit, kAttemptLimit };
  // One attempt, from its start until gRPC has completed all its operations.
  struct Try {
    IpAddresses addresses;
    base::MonotonicTime began;
    Exceeded exceeded = Exceeded::kNothing;
    DialedSocket socket;
    std::shared_ptr<grpc::Channel> channel;
    grpc::ClientContext asking_context;
    std::unique_ptr<grpc::GenericClientAsyncResponseReader> asking;  // Requests the challenge.
    grpc::ClientContext context;
    // Null until the challenge has arrived.
    std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call;
    std::optional<CallCipher> seal;  // The cipher of the handshake.
    grpc::ByteBuffer incoming;
    grpc::Status status;
    Phase phase = Phase::kOpening;
    bool reading = false;
    bool timing = false;  // The timer for the handshake is set.
    bool finishing = false;
    bool finished = false;
    absl::Status why;                // Why this node has ended the attempt.
    std::optional<Refusal> parting;  // The refusal to send to the peer after the hello.
    std::optional<base::MonotonicTime> opened_at;
  };

  void StartTry();
  void CancelTry();
  void OnRetry(bool ok);
  void OnChallenge(bool ok);
  void OnStarted(bool ok);
  void OnRead(bool ok);
  void OnReply(const base::Bytes& bytes);
  void OnWritten(bool ok);
  void OnTimeout(bool ok);
  void OnFinished(bool ok);
  void Accepted(const HelloReply& reply);
  void Refuse(const Refusal& refusal);
  void Read();
  void End();
  void FinishIfQuiet();
  void OverIfFinished();
  void Over();
  absl::Duration ScheduleAfterFailure(const Try& failed);
  void RetryAfter(absl::Duration delay);
  absl::Status WhyItFailed() const;
  void ReportFailure(const absl::Status& why);
  void Note(base::LogName event, base::Logger::Fields fields) const;
  // These run on the thread that has set writing_.
  void WriteFrame();   // Writes frame_, or its announcement.
  void WriteFrames();  // Writes frame_ and all that follow.
  // Requires mutex_. Returns false if there is no frame; then writing_ is no longer set.
  bool TakeNextFrame();

  const StreamContext& context_;
  const PeerAddress peer_;
  const StreamClass stream_;
  const base::Logger log_;
  const EventLoop::Participant participant_;
  Completion<OutgoingStream> retry_{this, &OutgoingStream::OnRetry};
  Completion<OutgoingStream> challenge_{this, &OutgoingStream::OnChallenge};
  Completion<OutgoingStream> started_{this, &OutgoingStream::OnStarted};
  Completion<OutgoingStream> read_{this, &OutgoingStream::OnRead};
  Completion<OutgoingStream> written_{this, &OutgoingStream::OnWritten};
  Completion<OutgoingStream> timeout_{this, &OutgoingStream::OnTimeout};
  Completion<OutgoingStream> finished_{this, &OutgoingStream::OnFinished};

  // For the loop only.
  ConnectSchedule schedule_;
  HostProbe probe_;
  std::optional<absl::StatusCode> failure_;  // The last failure that the listener was told.
  base::MonotonicTime next_report_;          // When a repeated failure may be reported again.

  mutable std::mutex mutex_;  // Guards all members below.
  // Changed only on the loop, which may therefore read it without the lock.
  std::unique_ptr<Try> try_;
  Outbox outbox_;
  bool closed_ = false;
  bool open_ = false;
  bool writing_ = false;  // A write is in progress or about to start.
  // For the thread that has set writing_; a member to reuse its memory.
  std::vector<base::BytesChain> frame_;
  bool is_announced_ = false;  // The last write announced frame_. For the same thread.
  bool announces_ = false;     // The peer expects that large frames are announced.
  StreamStats stats_;
};

}  // namespace warren::replication
