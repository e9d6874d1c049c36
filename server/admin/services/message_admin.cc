#include <string>

#include "operations/messages/dead_letters.h"
#include "operations/messages/redrive.h"
#include "operations/queues/consumers.h"
#include "operations/queues/message_search.h"
#include "operations/streams/stream_contents.h"
#include "proto/message_admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

constexpr absl::Duration kProgressInterval = absl::Seconds(1);

class MessageAdmin final : public api::MessageAdmin::Service {
 public:
  explicit MessageAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListDeadLetters(ServerContext* call, const api::ListDeadLettersRequest* request,
                               api::DeadLetters* reply) override {
    const auto letters = operations::ListDeadLetters(admin_.For(*call), *request);
    if (letters.ok()) *reply = *letters;
    return ToGrpc(letters.status());
  }

  grpc::Status Redrive(ServerContext* call, const api::RedriveRequest* request,
                       grpc::ServerWriter<api::RedriveProgress>* writer) override {
    const operations::Context context = admin_.For(*call);
    api::RedriveProgress progress;
    base::MonotonicTime reported = context.clock.Now();
    const auto report = [&] {
      if (context.clock.Now() - reported < kProgressInterval) return true;
      reported = context.clock.Now();
      return writer->Write(progress);
    };
    const absl::Status status = operations::Redrive(context, *request, report, &progress);
    writer->Write(progress);
    return admin_.Done(*call, operations::AuditEntryOf(*request, progress), status);
  }

  grpc::Status FindMessage(ServerContext* call, const api::FindMessageRequest* request,
                           api::FoundMessages* reply) override {
    const auto found = operations::FindMessage(
        admin_.For(*call), *request, [](const cluster::Queue&) { return true; },
        [](const api::Loss&) { return true; });
    if (found.ok()) *reply = *found;
    return ToGrpc(found.status());
  }

  grpc::Status GetBalance(ServerContext* call, const api::GetBalanceRequest* request,
                          api::Balance* reply) override {
    absl::StatusOr<api::Balance> balance =
        operations::GetBalance(admin_.For(*call), *request, [](const api::Loss&) { return true; });
    if (balance.ok()) reply->Swap(&*balance);
    return ToGrpc(balance.status());
  }

  grpc::Status CancelConsumer(ServerContext* call, const api::CancelConsumerRequest* request,
                              api::ConsumerCancelled* reply) override {
    const operations::Context context = admin_.For(*call);
    const auto consumer =
        operations::FindConsumer(context, request->vhost(), request->channel(), request->tag());
    if (consumer.ok()) reply->set_queue(consumer->row().queue_name());
    return admin_.Done(
        *call,
        {.event = "consumer.cancelled_by_operator",
         .vhost = request->vhost(),
         .name = request->tag(),
         .details = {{"channel", request->channel()}}},
        consumer.ok() ? operations::CancelConsumer(context, *consumer) : consumer.status());
  }

  grpc::Status ReadStream(ServerContext* call, const api::ReadStreamRequest* request,
                          api::StreamChunks* reply) override {
    return admin_.DoneRepeatedly(
        *call, {.event = "messages.viewed", .vhost = request->vhost(), .name = request->stream()},
        operations::ReadStream(admin_.For(*call), *request, reply));
  }

  grpc::Status WriteStream(ServerContext* call, const api::WriteStreamRequest* request,
                           api::StreamWritten* /*reply*/) override {
    AuditEntry entry{.event = "stream.written",
                     .vhost = request->vhost(),
                     .name = request->stream(),
                     .details = {{"reference", request->reference()},
                                 {"entries", std::to_string(request->entries_size())}}};
    if (request->has_stored_offset())
      entry.details.emplace_back("offset", std::to_string(request->stored_offset()));
    return admin_.DoneRepeatedly(*call, entry,
                                 operations::WriteStream(admin_.For(*call), *request));
  }

 private:
  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeMessageAdmin(const AdminContext* admin) {
  return std::make_unique<MessageAdmin>(admin);
}

}  // namespace warren::server
