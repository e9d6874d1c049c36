#include "replication/transport/grpc/testing/raw_client.h"

#include <grpcpp/create_channel.h>

#include "gtest/gtest.h"

#include "replication/transport/grpc/byte_buffer.h"
#include "replication/transport/grpc/channel_arguments.h"
#include "replication/transport/grpc/proven_call.h"

namespace warren::replication {

RawClient::RawClient(const std::string& address)
    : channel_(grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(),
                                         ClientArguments({.handshake = kHandshakeTimeMax,
                                                          .ping_interval = kHandshakeTimeMax,
                                                          .ping_timeout = kHandshakeTimeMax},
                                                         address))) {}

RawClient::~RawClient() {
  if (context_ != nullptr) context_->TryCancel();
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) {
  }
}

void RawClient::Open(const std::string& method, const base::Secret& secret) {
  call_.reset();
  context_ = std::make_unique<grpc::ClientContext>();
  auto seal = AskAndProve(channel_, secret, method, context_.get());
  ASSERT_TRUE(seal.ok()) << seal.status();
  seal_ = *std::move(seal);
  Start(method);
}

void RawClient::OpenWith(const std::string& method, const std::string& proof) {
  call_.reset();
  context_ = std::make_unique<grpc::ClientContext>();
  if (!proof.empty()) context_->AddMetadata(kProofKey, proof);
  Start(method);
}

void RawClient::Start(const std::string& method) {
  call_ = grpc::GenericStub(channel_).PrepareCall(context_.get(), method, &queue_);
  call_->StartCall(this);
  EXPECT_TRUE(AwaitStep());
}

// The node may already have ended the call.
void RawClient::Say(std::string_view bytes) {
  call_->Write(ToByteBuffer(base::BytesChain(base::Bytes::Copy(bytes))), this);
  AwaitStep();
}

std::string RawClient::Hear() {
  grpc::ByteBuffer buffer;
  call_->Read(&buffer, this);
  return AwaitStep() ? std::string(ToBytes(buffer).view()) : "";
}

std::string RawClient::HearSealed() {
  const auto opened = seal_->Open(Hear());
  EXPECT_TRUE(opened.ok()) << opened.status();
  return opened.value_or("");
}

grpc::Status RawClient::End() {
  grpc::Status status;
  call_->Finish(&status, this);
  AwaitStep();
  return status;
}

bool RawClient::AwaitStep() {
  void* tag = nullptr;
  bool ok = false;
  return queue_.Next(&tag, &ok) && ok;
}

}  // namespace warren::replication
