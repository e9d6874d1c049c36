#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/status_macros.h"
#include "cluster/definitions/table_json.h"
#include "operations/messages/stored_messages.h"
#include "operations/queues/mirrors.h"
#include "operations/queues/queue_type.h"
#include "operations/queues/queues.h"
#include "operations/queues/replicas.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/json.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

// Maximum size of a body that is shown, since it is only for display.
constexpr size_t kPayloadShownMax = size_t{64} << 10;

std::string_view StateName(queue::MessageState state) {
  switch (state) {
    case queue::MessageState::kReady:
      return "ready";
    case queue::MessageState::kLeased:
      return "unacknowledged";
    case queue::MessageState::kRetrying:
      return "waits for a retry";
    case queue::MessageState::kDeadLetter:
      return "dead letter";
  }
  return "";
}

class QueueAdmin final : public api::QueueAdmin::Service {
 public:
  explicit QueueAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ListQueues(ServerContext* call, const api::ListQueuesRequest* request,
                          grpc::ServerWriter<api::Queue>* writer) override {
    return WriteAll(writer, operations::ListQueues(admin_.For(*call), *request));
  }

  grpc::Status SyncQueue(ServerContext* call, const api::SyncQueueRequest* request,
                         api::Done*) override {
    return ToGrpc(operations::SyncQueue(admin_.For(*call), request->vhost(), request->queue()));
  }

  grpc::Status CancelSyncQueue(ServerContext* call, const api::SyncQueueRequest* request,
                               api::Done*) override {
    return ToGrpc(
        operations::CancelSyncQueue(admin_.For(*call), request->vhost(), request->queue()));
  }

  grpc::Status PurgeQueue(ServerContext* call, const api::PurgeQueueRequest* request,
                          api::MessagesGone* reply) override {
    broker::QueuePointer queue;
    grpc::Status found =
        ToGrpc(admin_.context().FindQueue(request->vhost(), request->name(), &queue));
    if (!found.ok()) return found;
    const absl::StatusOr<uint64_t> purged = admin_.broker().PurgeQueue(queue);
    admin_.broker().losses().Record({queue->vhost, broker::LossReason::kPurged, queue->name},
                                    {.user = "warrenctl", .messages = purged.value_or(0)});
    return Count(*call, {.event = "queue.purged", .vhost = queue->vhost, .name = queue->name},
                 purged, reply);
  }

  grpc::Status ChangeQueueType(ServerContext* call, const api::ChangeQueueTypeRequest* request,
                               api::QueueTypeChanged* reply) override {
    const absl::StatusOr<api::QueueTypeChanged> changed = operations::ChangeQueueType(
        admin_.For(*call), *request, admin_.calls().AuditorOf(*call).get());
    if (changed.ok()) *reply = *changed;
    return admin_.Done(*call,
                       {.event = "queue.type_changed",
                        .vhost = request->vhost(),
                        .name = request->queue(),
                        .details = {{"type", request->type()}}},
                       changed.status());
  }

  grpc::Status DeleteQueue(ServerContext* call, const api::DeleteQueueRequest* request,
                           api::MessagesGone* reply) override {
    broker::QueuePointer queue;
    grpc::Status found =
        ToGrpc(admin_.context().FindQueue(request->vhost(), request->name(), &queue));
    if (!found.ok()) return found;
    return Count(*call, {.event = "queue.deleted", .vhost = queue->vhost, .name = queue->name},
                 admin_.broker().DeleteQueue(
                     queue, {.if_unused = request->if_unused(), .if_empty = request->if_empty()},
                     admin_.calls().AuditorOf(*call)->user()),
                 reply);
  }

  grpc::Status PeekMessage(ServerContext*, const api::PeekMessageRequest* request,
                           api::PeekedMessage* reply) override {
    broker::QueuePointer queue;
    grpc::Status found =
        ToGrpc(admin_.context().FindQueue(request->vhost(), request->queue(), &queue));
    if (!found.ok()) return found;
    if (request->position() == 0) {
      return {grpc::StatusCode::INVALID_ARGUMENT, "the position must be at least 1"};
    }
    absl::Status shown =
        absl::NotFoundError(absl::StrCat("no message at position ", request->position()));
    const auto show = [&](const operations::StoredMessage& message) {
      shown = absl::OkStatus();
      Describe(message, reply);
      return false;
    };
    const absl::Status read = operations::StoredMessages::Open(&admin_.broker(), queue)
                                  ->Read({.position = request->position()}, show);
    return ToGrpc(read.ok() ? shown : read);
  }

  grpc::Status ListMembers(ServerContext* call, const api::ListMembersRequest* request,
                           grpc::ServerWriter<api::QueueMember>* writer) override {
    return WriteAll(writer,
                    operations::ListMembers(admin_.For(*call), request->vhost(), request->queue()));
  }

 private:
  grpc::Status Count(const ServerContext& call, const AuditEntry& entry,
                     const absl::StatusOr<uint64_t>& gone, api::MessagesGone* reply) const {
    if (gone.ok()) reply->set_messages(*gone);
    return admin_.Done(call, entry, gone.status());
  }

  static void Describe(const operations::StoredMessage& message, api::PeekedMessage* reply) {
    if (const auto& place = message.in_stream) {
      const char* const kind = place->unreadable > 0 ? "compressed, at offset " : "at offset ";
      reply->set_state(absl::StrCat(kind, place->offset.value()));
    } else {
      reply->set_state(std::string(StateName(message.in_queue->state)));
      reply->set_priority(message.in_queue->priority);
      reply->set_delivery_count(message.in_queue->failed);
    }
    const amqp10::Amqp091Message& content = message.content;
    reply->set_exchange(std::string(content.exchange));
    reply->set_routing_key(std::string(content.routing_key));
    const std::optional<amqp10::ShownMessage> shown = message.ShowSections();
    const base::Bytes& body = shown ? shown->body : content.body;
    reply->set_size(body.size());
    reply->set_payload(std::string(body.view().substr(0, kPayloadShownMax)));
    if (shown) WriteTable(shown->sections, reply->mutable_sections());
    // If the publisher has sent malformed headers, the rest is shown without them.
    const auto properties = amqp::Properties::Decode(content.properties);
    if (properties.ok())
      WriteJson(cluster::PropertiesToJson(*properties), reply->mutable_properties());
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeQueueAdmin(const AdminContext* admin) {
  return std::make_unique<QueueAdmin>(admin);
}

}  // namespace warren::server
