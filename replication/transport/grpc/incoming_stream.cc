#include "replication/transport/grpc/incoming_stream.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "replication/transport/frame.h"
#include "replication/transport/grpc/byte_buffer.h"
#include "replication/transport/grpc/grpc_status.h"
#include "replication/transport/grpc/proven_call.h"
#include "replication/transport/grpc/tls.h"

namespace warren::replication {

IncomingStream::IncomingStream(const StreamContext* context, Reception* reception)
    : context_(*context), reception_(reception), participant_(context->loop) {}

void IncomingStream::AwaitIn(grpc::AsyncGenericService* service) {
  grpc::ServerCompletionQueue* queue = context_.loop->queue();
  service->RequestCall(&server_context_, &call_, queue, queue, opened_.Arm());
}

void IncomingStream::OnOpened(bool ok) {
  if (!ok) return;  // The server is shutting down.
  reception_->AwaitNext();
  if (server_context_.method() == kChallengeMethod) {
    SendLast(context_.authenticator->NewChallenge(server_context_.peer()));
    return;
  }
  replies_.emplace(context_.authenticator->connections().Duplicate(server_context_.peer()));
  auto seal = AdmitCall(server_context_, server_context_.method(), context_.authenticator.get());
  if (!seal.ok()) {
    End(ToGrpcStatus(seal.status()));
    return;
  }
  if (server_context_.method() != kPeerMethod) {
    End({grpc::StatusCode::UNIMPLEMENTED, "unknown method"});
    return;
  }
  seal_ = *std::move(seal);
  context_.loop->RunAfter(context_.config.connect_timeout_max, timeout_.Arm());
  call_.Read(&buffer_, read_.Arm());
}

void IncomingStream::Cancel() {
  cancelled_ = true;
  server_context_.TryCancel();
}

void IncomingStream::OnTimeout(bool ok) {
  if (ok && phase_ == Phase::kGreeting) Cancel();
}

void IncomingStream::OnRead(bool ok) {
  if (!ok) {
    End(status_);
    return;
  }
  const base::Bytes bytes = ToBytes(buffer_);
  if (phase_ == Phase::kGreeting) {
    OnHello(bytes);
  } else {
    OnFrame(bytes);
  }
  if (phase_ == Phase::kOpen) call_.Read(&buffer_, read_.Arm());
}

// ---- Handshake --------------------------------------------------------------------------------

CertificateNames IncomingStream::Certificate() const {
  if (context_.accepts_plaintext && !UsesTls(server_context_.auth_context().get())) {
    return std::nullopt;
  }
  return NamesInCertificate(*server_context_.auth_context());
}

void IncomingStream::OnHello(const base::Bytes& bytes) {
  context_.loop->Cancel(&timeout_);
  const auto opened = seal_->Open(bytes.view());
  if (!opened.ok()) {  // The message was modified.
    End(ToGrpcStatus(opened.status()));
    return;
  }
  auto hello = DecodeHello(*opened);
  if (!hello.ok()) {
    const Refusal refusal{RefusalReason::kMalformed, std::string(hello.status().message())};
    LogRefusal(refusal, nullptr);
    Reply(refusal);
    return;
  }
  hello_ = *std::move(hello);
  if (std::min(hello_.from.protocol_max, context_.self.protocol_max) < kProtocolAnnouncingFrames) {
    replies_.reset();
  }
  const auto refusal = reception_->Receive(shared_from_this(), hello_, Certificate());
  if (refusal.has_value()) LogRefusal(*refusal, &hello_);
  Reply(refusal);
}

void IncomingStream::Reply(const std::optional<Refusal>& refusal) {
  const std::string reply =
      seal_->Seal(EncodeHelloReply({.from = context_.self, .refusal = refusal}));
  if (refusal.has_value()) {
    SendLast(reply);
    return;
  }
  phase_ = Phase::kOpen;
  replying_ = true;
  call_.Write(ToByteBuffer(base::BytesChain(base::Bytes::Copy(reply))), replied_.Arm());
}

void IncomingStream::SendLast(std::string_view message) {
  phase_ = Phase::kEnding;
  finishing_ = true;
  call_.WriteAndFinish(ToByteBuffer(base::BytesChain(base::Bytes::Copy(message))),
                       grpc::WriteOptions(), grpc::Status::OK, finished_.Arm());
}

std::string IncomingStream::ProcessOfOpener() const {
  const auto found = server_context_.client_metadata().find(kProcessKey);
  if (found == server_context_.client_metadata().end()) return "";
  return std::string(found->second.data(), found->second.size());
}

void IncomingStream::LogRefusal(const Refusal& refusal, const Hello* hello) {
  const std::string key = absl::StrCat(hello != nullptr ? hello->from.name : "", " ", refusal.text);
  if (!context_.refusals->ShouldLog(key, context_.clock->Now())) return;
  const base::Logger log =
      context_.log.With({{"peer", hello != nullptr ? hello->from.name : "unknown"},
                         {"stream", hello != nullptr ? Name(hello->stream) : ""},
                         {"address", server_context_.peer()},
                         {"reason", ToStatus(refusal)}});
  // These are normal while a node joins or restarts. If they persist, the sender logs a warning.
  const bool may_pass = refusal.reason == RefusalReason::kNotAMember ||
                        refusal.reason == RefusalReason::kOtherNode ||
                        refusal.reason == RefusalReason::kStale;
  may_pass ? log.Info("peer.refused") : log.Warning("peer.refused");
}

// ---- Frames -----------------------------------------------------------------------------------

void IncomingStream::OnFrame(const base::Bytes& bytes) {
  if (counts_ == nullptr || cancelled_) return;  // Another stream has replaced this one, or will.
  if (!std::exchange(has_frames_, true) && LooksLikeRefusal(bytes.view())) {
    LogRefusalByPeer(bytes.view());
    End(grpc::Status::OK);
    return;
  }
  if (replies_.has_value()) {
    if (bytes.empty()) return replies_->OnLargeFrameAnnounced();
    replies_->OnFrame(bytes.size());
  }
  const absl::Status status = DecodeFrame(bytes, context_.config.message_bytes_max, &messages_);
  if (!status.ok()) {
    context_.log.Error(
        "peer.frame_malformed",
        {{"peer", hello_.from.name}, {"stream", Name(hello_.stream)}, {"why", status}});
    End({grpc::StatusCode::INVALID_ARGUMENT, std::string(status.message())});
    return;
  }
  uint64_t message_bytes = 0;
  for (const base::Bytes& message : messages_) message_bytes += message.size();
  counts_->messages.fetch_add(messages_.size(), std::memory_order_relaxed);
  counts_->bytes.fetch_add(message_bytes, std::memory_order_relaxed);
  context_.listener->OnMessages(from(), stream(), messages_);
  messages_.clear();
}

void IncomingStream::LogRefusalByPeer(std::string_view bytes) {
  const auto refusal = DecodeRefusal(bytes);
  const absl::Status reason = refusal.ok() ? ToStatus(*refusal) : refusal.status();
  const std::string key = absl::StrCat("by ", hello_.from.name, " ", reason.message());
  if (!context_.refusals->ShouldLog(key, context_.clock->Now())) return;
  context_.log.Warning(
      "peer.refused_by_peer",
      {{"peer", hello_.from.name}, {"stream", Name(hello_.stream)}, {"reason", reason}});
}

// ---- The end ----------------------------------------------------------------------------------

void IncomingStream::OnReplied(bool /*ok*/) {
  replying_ = false;
  FinishIfQuiet();
}

// Requires: no read is pending.
void IncomingStream::End(const grpc::Status& status) {
  if (phase_ == Phase::kOpen && counts_ != nullptr) reception_->Leave(this);
  counts_.reset();
  replies_.reset();
  phase_ = Phase::kEnding;
  status_ = status;
  context_.loop->Cancel(&timeout_);
  FinishIfQuiet();
}

void IncomingStream::FinishIfQuiet() {
  if (phase_ != Phase::kEnding || replying_ || finishing_) return;
  finishing_ = true;
  call_.Finish(status_, finished_.Arm());
}

void IncomingStream::OnFinished(bool /*ok*/) {}

}  // namespace warren::replication
