#include "replication/transport/grpc/outgoing_stream.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <random>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "base/check.h"
#include "replication/transport/grpc/byte_buffer.h"
#include "replication/transport/grpc/channel_arguments.h"
#include "replication/transport/grpc/proven_call.h"
#include "replication/transport/grpc/tls.h"

namespace warren::replication {
namespace {

// Interval for logging repeated failures.
constexpr absl::Duration kReportInterval = absl::Minutes(1);
// A peer whose kernel acknowledges data may be starved, and a new connection would not help it. So
// its process has this many attempt limits to answer a ping. That detects a failure behind a proxy.
constexpr int kAttemptsPerPing = 5;

// gRPC's messages start with details of the connection attempt before the actual error.
absl::string_view WithoutPreamble(absl::string_view error) {
  for (const absl::string_view last_of_it : {"last error: ", "to remote host: "}) {
    const size_t at = error.rfind(last_of_it);
    if (at != absl::string_view::npos) error.remove_prefix(at + last_of_it.size());
  }
  return error;
}

// Explains errors of gRPC and OpenSSL that result from the answers of a PeerConnectionGate. For
// display only.
absl::string_view HintAt(const std::string& error, bool with_tls) {
  if (with_tls && absl::StrContains(error, "wrong version number")) {
    return " (the peer does not use TLS)";
  }
  if (!with_tls && absl::StrContains(error, "http1.x server")) {
    return " (the peer uses TLS, or is not a Warren node)";
  }
  return "";
}

}  // namespace

OutgoingStream::OutgoingStream(const StreamContext* context, PeerAddress peer, StreamClass stream)
    : context_(*context),
      peer_(std::move(peer)),
      stream_(stream),
      log_(context_.log.With({{"peer", peer_.name}, {"stream", Name(stream)}})),
      participant_(context_.loop),
      schedule_(context_.config, base::Rng(std::random_device{}(), static_cast<uint64_t>(stream))),
      outbox_({.queued_bytes_max = context_.config.QueuedBytesMax(stream),
               .frame_bytes_max = context_.config.frame_bytes_max,
               .message_bytes_max = context_.config.message_bytes_max}) {
  stats_.peer = peer_.node;
  stats_.stream = stream;
}

// ---- Any thread -------------------------------------------------------------------------------

void OutgoingStream::Open() {
  const std::lock_guard lock(mutex_);
  if (!closed_) context_.loop->Post(retry_.Arm(), true);
}

void OutgoingStream::Close() {
  const std::lock_guard lock(mutex_);
  closed_ = true;
  open_ = false;
  outbox_.Clear();
  if (try_ != nullptr) CancelTry();
  context_.loop->Cancel(&retry_);
}

void OutgoingStream::CancelTry() {
  try_->asking_context.TryCancel();
  try_->context.TryCancel();
}

// ---- The loop: opening ------------------------------------------------------------------------

// `ok` is false if the delay was ended by RetryNow() or Close().
void OutgoingStream::OnRetry(bool ok) {
  if (!ok || !probe_.HasFailed()) {
    StartTry();
    return;
  }
  ReportFailure(
      absl::UnavailableError(absl::StrCat(peer_.address, ": the host accepts no connection")));
  const auto addresses = context_.resolver->Known(peer_.address);
  if (addresses.has_value() && addresses->ok()) probe_.Continue(**addresses);
  context_.resolver->Refresh(peer_.address);
  RetryAfter(schedule_.OnFailure(absl::ZeroDuration()));
}

void OutgoingStream::StartTry() {
  const auto addresses = context_.resolver->Known(peer_.address);
  if (!addresses.has_value() || !addresses->ok()) {
    {
      const std::lock_guard lock(mutex_);
      if (closed_) return;
    }
    if (addresses.has_value()) ReportFailure(addresses->status());
    context_.resolver->Refresh(peer_.address);
    RetryAfter(schedule_.OnFailure(absl::ZeroDuration()));
    return;
  }
  const std::lock_guard lock(mutex_);
  if (closed_) return;
  WARREN_CHECK(try_ == nullptr && !writing_);
  try_ = std::make_unique<Try>();
  try_->addresses = **addresses;
  try_->began = context_.clock->Now();
  grpc::ChannelArguments arguments =
      ClientArguments({.handshake = schedule_.attempt_limit(),
                       .ping_interval = context_.config.keepalive_interval,
                       .ping_timeout = kAttemptsPerPing * schedule_.attempt_limit()},
                      peer_.name);
  try_->socket.Attach(schedule_.silence_limit(), &arguments);
  try_->channel =
      grpc::CreateCustomChannel(GrpcTarget(try_->addresses), context_.credentials, arguments);
  try_->timing = true;
  context_.loop->RunAfter(schedule_.dial_limit(), timeout_.Arm());
  grpc::GenericStub stub(try_->channel);
  try_->asking = stub.PrepareUnaryCall(&try_->asking_context, kChallengeMethod,
                                       ToByteBuffer(base::BytesChain()), context_.loop->queue());
  try_->asking->StartCall();
  try_->asking->Finish(&try_->incoming, &try_->status, challenge_.Arm());
}

void OutgoingStream::OnChallenge(bool /*ok*/) {
  if (!try_->status.ok()) {
    End();
    return;
  }
  auto seal =
      ProveTo(try_->incoming, context_.authenticator->secret(), kPeerMethod, &try_->context);
  if (!seal.ok()) {
    try_->why = seal.status();
    End();
    return;
  }
  try_->seal = *std::move(seal);
  grpc::GenericStub stub(try_->channel);
  static const std::string process =
      absl::StrCat(std::random_device()(), "-", std::random_device()());
  try_->context.AddMetadata(kProcessKey, process);
  try_->call = stub.PrepareCall(&try_->context, kPeerMethod, context_.loop->queue());
  try_->call->StartCall(started_.Arm());
}

void OutgoingStream::OnStarted(bool ok) {
  if (!ok) {
    End();
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    writing_ = true;
  }
  const std::string hello =
      try_->seal->Seal(EncodeHello({.from = context_.self, .to = peer_.node, .stream = stream_}));
  try_->call->Write(ToByteBuffer(base::BytesChain(base::Bytes::Copy(hello))), written_.Arm());
  Read();
}

void OutgoingStream::OnTimeout(bool ok) {
  try_->timing = false;
  if (!ok || try_->phase != Phase::kOpening) {
    OverIfFinished();
    return;
  }
  const absl::Duration dial_left = schedule_.dial_limit() - try_->socket.UnansweredFor();
  const absl::Duration left = schedule_.attempt_limit() - (context_.clock->Now() - try_->began);
  if (std::min(dial_left, left) > absl::ZeroDuration()) {
    try_->timing = true;
    context_.loop->RunAfter(std::min(dial_left, left), timeout_.Arm());
    return;
  }
  const bool is_dial = dial_left <= absl::ZeroDuration();
  try_->exceeded = is_dial ? Exceeded::kDialLimit : Exceeded::kAttemptLimit;
  if (try_->why.ok()) {
    try_->why = absl::UnavailableError(absl::StrCat(
        peer_.address, is_dial ? ": no answer within " : ": the handshake took longer than ",
        absl::FormatDuration(is_dial ? schedule_.dial_limit() : schedule_.attempt_limit())));
  }
  CancelTry();
}

void OutgoingStream::Read() {
  try_->reading = true;
  try_->call->Read(&try_->incoming, read_.Arm());
}

void OutgoingStream::OnRead(bool ok) {
  try_->reading = false;
  if (!ok) {
    End();
    return;
  }
  // Peers send nothing after their reply. Messages of later versions are ignored.
  if (try_->phase == Phase::kOpening && try_->why.ok()) OnReply(ToBytes(try_->incoming));
  Read();
}

void OutgoingStream::OnReply(const base::Bytes& bytes) {
  const auto opened = try_->seal->Open(bytes.view());
  if (!opened.ok()) {
    try_->why = opened.status();
    CancelTry();
    return;
  }
  const auto reply = DecodeHelloReply(*opened);
  if (!reply.ok()) {
    Refuse({RefusalReason::kMalformed, std::string(reply.status().message())});
    return;
  }
  if (reply->refusal.has_value()) {
    try_->why = ToStatus(*reply->refusal);  // The peer ends the stream.
    return;
  }
  const CertificateNames certificate =
      context_.connects_with_tls ? NamesInCertificate(*try_->context.auth_context()) : std::nullopt;
  const auto refusal = JudgeReply(context_.self, peer_, *reply, certificate);
  if (refusal.has_value()) {
    Refuse(*refusal);
  } else {
    Accepted(*reply);
  }
}

// Sends the reason to the peer, which then ends the stream: messages that are sent before a
// cancellation may be lost. The timeout limits the wait.
void OutgoingStream::Refuse(const Refusal& refusal) {
  try_->why = ToStatus(refusal);
  try_->parting = refusal;
  bool idle = false;
  {
    const std::lock_guard lock(mutex_);
    idle = !std::exchange(writing_, true);
  }
  if (idle) OnWritten(true);
}

void OutgoingStream::Accepted(const HelloReply& reply) {
  try_->phase = Phase::kOpen;
  try_->opened_at = context_.clock->Now();
  schedule_.OnOpened(try_->socket.RoundTrip(), *try_->opened_at - try_->began);
  try_->socket.SetSilenceLimit(schedule_.silence_limit());
  probe_.Stop();
  {
    const std::lock_guard lock(mutex_);
    if (closed_) return;
    open_ = true;
    stats_.protocol_max = reply.from.protocol_max;
    announces_ =
        std::min(reply.from.protocol_max, context_.self.protocol_max) >= kProtocolAnnouncingFrames;
    context_.loop->Cancel(&timeout_);
  }
  failure_.reset();
  Note("peer.connected", {{"address", peer_.address},
                          {"incarnation", reply.from.incarnation},
                          {"tls", context_.connects_with_tls}});
  context_.listener->OnConnected(peer_.node, stream_, reply.from.incarnation);
}

// ---- The loop: open ---------------------------------------------------------------------------

void OutgoingStream::OnWritten(bool ok) {
  if (try_->parting.has_value() && ok) {
    const std::string parting = EncodeRefusal(*std::exchange(try_->parting, std::nullopt));
    try_->call->Write(ToByteBuffer(base::BytesChain(base::Bytes::Copy(parting))), written_.Arm());
    return;
  }
  bool more = false;
  {
    const std::lock_guard lock(mutex_);
    if (!ok || !open_) {
      outbox_.Clear();
      is_announced_ = false;
    }
    more = TakeNextFrame();
  }
  if (more) {
    WriteFrames();
  } else {
    FinishIfQuiet();
  }
}

// ---- The loop: the end ------------------------------------------------------------------------

void OutgoingStream::End() {
  try_->phase = Phase::kEnding;
  {
    const std::lock_guard lock(mutex_);
    open_ = false;
    outbox_.Clear();
    context_.loop->Cancel(&timeout_);
  }
  FinishIfQuiet();
}

// Requests the call's status after all other operations have completed.
void OutgoingStream::FinishIfQuiet() {
  if (try_->phase != Phase::kEnding || try_->reading || try_->finishing) return;
  {
    const std::lock_guard lock(mutex_);
    if (writing_) return;
  }
  try_->finishing = true;
  // The stream was not opened; `status` is that of the challenge call.
  if (try_->call == nullptr) {
    OnFinished(true);
    return;
  }
  try_->call->Finish(&try_->status, finished_.Arm());
}

void OutgoingStream::OnFinished(bool /*ok*/) {
  try_->finished = true;
  OverIfFinished();
}

void OutgoingStream::OverIfFinished() {
  if (try_->finished && !try_->timing) Over();
}

void OutgoingStream::Over() {
  const absl::Status why = WhyItFailed();
  const auto opened_at = try_->opened_at;
  std::unique_ptr<Try> over;
  {
    const std::lock_guard lock(mutex_);
    over = std::move(try_);
    if (closed_) return;
  }
  context_.resolver->Refresh(peer_.address);
  using Break = ConnectSchedule::Break;
  const absl::Duration delay =
      opened_at.has_value()
          ? schedule_.OnBroken(context_.clock->Now() - *opened_at,
                               over->socket.WasRetransmitting() ? Break::kSilence : Break::kOther)
          : ScheduleAfterFailure(*over);
  over.reset();
  if (opened_at.has_value()) {
    Note("peer.disconnected", {{"why", why.message()}});
    context_.listener->OnDisconnected(peer_.node, stream_,
                                      absl::AbortedError(std::string(why.message())));
  } else {
    ReportFailure(why);
  }
  if (delay == absl::ZeroDuration()) {
    StartTry();
  } else {
    RetryAfter(delay);
  }
}

absl::Duration OutgoingStream::ScheduleAfterFailure(const Try& failed) {
  // If the loop was late, the kernel may have ended the dial before the timer did.
  if (failed.exceeded == Exceeded::kDialLimit ||
      failed.socket.UnansweredFor() >= schedule_.silence_limit()) {
    context_.resolver->Demote(peer_.address, failed.addresses.front());
    const bool is_late = probe_.HasAnswer();
    probe_.Continue(failed.addresses);
    return schedule_.OnDialTimeout(is_late ? ConnectSchedule::Host::kAnswersLate
                                           : ConnectSchedule::Host::kSilent);
  }
  probe_.Stop();
  if (failed.exceeded == Exceeded::kAttemptLimit) return schedule_.OnAttemptTimeout();
  const bool was_refused = failed.socket.UnansweredFor() > absl::ZeroDuration();
  if (was_refused) probe_.Continue(failed.addresses);
  return schedule_.OnFailure(context_.clock->Now() - failed.began);
}

void OutgoingStream::RetryAfter(absl::Duration delay) {
  const std::lock_guard lock(mutex_);
  if (!closed_) context_.loop->RunAfter(delay, retry_.Arm());
}

absl::Status OutgoingStream::WhyItFailed() const {
  if (!try_->why.ok()) return try_->why;
  const grpc::Status& status = try_->status;
  if (status.ok()) return absl::UnavailableError("the peer has closed the stream");
  const std::string text =
      absl::StrCat(peer_.address, ": ", WithoutPreamble(status.error_message()));
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) return NoSuchNode();
  if (status.error_code() == grpc::StatusCode::UNAUTHENTICATED) {
    return absl::UnauthenticatedError(
        absl::StrCat("this node's cluster secret differs from that of the node at ", text));
  }
  return absl::UnavailableError(absl::StrCat(text, HintAt(text, context_.connects_with_tls)));
}

void OutgoingStream::ReportFailure(const absl::Status& why) {
  const base::MonotonicTime now = context_.clock->Now();
  const bool is_news = failure_ != why.code();
  if (is_news || now >= next_report_) {
    next_report_ = now + kReportInterval;
    const bool refused = why.code() != absl::StatusCode::kUnavailable;
    // The first refusal may be temporary, because one of the nodes has just joined or started.
    if (refused && !is_news && stream_ == StreamClass::kControl) {
      log_.Warning("peer.refused", {{"address", peer_.address}, {"reason", why}});
    } else {
      Note(refused ? base::LogName("peer.refused") : base::LogName("peer.unreachable"),
           {{"why", why.message()}});
    }
  }
  failure_ = why.code();
  if (is_news) context_.listener->OnDisconnected(peer_.node, stream_, why);
}

// A failure usually affects all streams to a peer; only the control stream logs it at level info.
// The listener decides whether an unreachable peer needs a warning.
void OutgoingStream::Note(base::LogName event, base::Logger::Fields fields) const {
  if (stream_ == StreamClass::kControl) {
    log_.Info(event, fields);
  } else {
    log_.Debug(event, fields);
  }
}

}  // namespace warren::replication
