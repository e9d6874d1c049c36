#include "server/cluster/relay_service.h"

#include <grpcpp/completion_queue.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/support/byte_buffer.h>

#include <string>
#include <utility>

namespace warren::server {
namespace {

// A gRPC call with raw bytes as messages and blocking functions.
class PlainCall {
 public:
  PlainCall(const std::shared_ptr<grpc::Channel>& channel, const std::string& method,
            grpc::ClientContext* context)
      : stub_(channel), stream_(stub_.PrepareCall(context, method, &steps_)) {
    stream_->StartCall(nullptr);
    Wait();
  }
  ~PlainCall() {
    steps_.Shutdown();
    while (Wait()) {
    }
  }
  PlainCall(const PlainCall&) = delete;
  PlainCall& operator=(const PlainCall&) = delete;

  void Send(const std::string& message) {
    const grpc::Slice slice(message);
    stream_->WriteLast(grpc::ByteBuffer(&slice, 1), grpc::WriteOptions(), nullptr);
    Wait();
  }

  bool Receive(std::string* message) {
    grpc::ByteBuffer buffer;
    stream_->Read(&buffer, nullptr);
    grpc::Slice slice;
    if (!Wait() || !buffer.DumpToSingleSlice(&slice).ok()) return false;
    message->assign(reinterpret_cast<const char*>(slice.begin()), slice.size());
    return true;
  }

  grpc::Status Finish() {
    grpc::Status status;
    stream_->Finish(&status, nullptr);
    Wait();
    return status;
  }

 private:
  bool Wait() {
    void* tag = nullptr;
    bool went_well = false;
    return steps_.Next(&tag, &went_well) && went_well;
  }

  grpc::CompletionQueue steps_;
  grpc::GenericStub stub_;
  const std::unique_ptr<grpc::GenericClientAsyncReaderWriter> stream_;
};

}  // namespace

void RelayService::SetAdmin(std::shared_ptr<grpc::Channel> admin) {
  const absl::MutexLock lock(&mutex_);
  admin_ = std::move(admin);
}

grpc::Status RelayService::Call(const relay::v1::RelayedCall& call,
                                std::chrono::system_clock::time_point deadline, SendMessage send) {
  if (call.to() != self_.value()) {
    return {grpc::StatusCode::FAILED_PRECONDITION,
            "this is not the requested node; another node uses its address"};
  }
  std::shared_ptr<grpc::Channel> admin;
  {
    const absl::MutexLock lock(&mutex_);
    admin = admin_;
  }
  if (admin == nullptr) return {grpc::StatusCode::UNAVAILABLE, kStillStarting};
  grpc::ClientContext passed_on;
  passed_on.set_deadline(deadline);
  PlainCall plain(admin, call.method(), &passed_on);
  plain.Send(call.request());
  for (std::string message; plain.Receive(&message);) {
    if (send(std::move(message))) continue;
    passed_on.TryCancel();
    break;
  }
  return plain.Finish();
}

}  // namespace warren::server
