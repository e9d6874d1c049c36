// Copies the messages of queues for a backup, and publishes them again.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/status_macros.h"
#include "broker/local_client.h"
#include "broker/messages/message.h"
#include "broker/messages/message_position.h"
#include "operations/stream_access.h"
#include "proto/admin.grpc.pb.h"
#include "server/admin/services.h"

namespace warren::server {
namespace {

using grpc::ServerContext;

constexpr size_t kPartBytesMax = size_t{1} << 20;
// An import waits for confirms after this many messages or bytes.
constexpr uint64_t kUnconfirmedMax = 1000;
constexpr size_t kUnconfirmedBytesMax = size_t{8} << 20;

// Returns false if the client has gone.
bool WriteParts(const cluster::Queue& queue, std::string_view properties, std::string_view body,
                grpc::ServerWriter<api::MessagePart>* writer) {
  api::MessagePart part;
  part.set_vhost(queue.vhost);
  part.set_queue(queue.name);
  part.set_properties(std::string(properties));
  do {
    part.set_body(std::string(body.substr(0, kPartBytesMax)));
    body.remove_prefix(part.body().size());
    part.set_continues(!body.empty());
    if (!writer->Write(part)) return false;
    part.Clear();
  } while (!body.empty());
  return true;
}

// Publishes the messages of one import through the default exchange, in their order.
class Importer {
 public:
  explicit Importer(broker::Broker* broker) : broker_(*broker) {}

  uint64_t stored() const { return stored_; }

  absl::Status Add(const api::MessagePart& message) {
    if (client_ == nullptr || message.vhost() != vhost_ || message.queue() != queue_) {
      WARREN_RETURN_IF_ERROR(Begin(message));
    }
    // The destination would drop messages of a producer as duplicates, and CC would copy them to
    // other queues.
    amqp::Properties properties =
        amqp::Properties::DecodeValid(broker::WithoutProducer(message.properties()));
    if (properties.headers) properties.headers->Erase("CC");
    client_->Publish("", queue_, properties, base::Bytes::Copy(message.body()));
    ++unconfirmed_;
    unconfirmed_bytes_ += message.body().size();
    const bool is_full =
        unconfirmed_ >= kUnconfirmedMax || unconfirmed_bytes_ >= kUnconfirmedBytesMax;
    return is_full ? Flush() : absl::OkStatus();
  }

  absl::Status Flush() {
    if (unconfirmed_ == 0) return absl::OkStatus();
    bool routed = true;
    if (const auto refusal = client_->AwaitConfirms(&routed)) return Failed(refusal->text);
    if (!routed) return Failed("the queue does not exist; import the definitions first");
    stored_ += std::exchange(unconfirmed_, 0);
    unconfirmed_bytes_ = 0;
    return absl::OkStatus();
  }

 private:
  absl::Status Begin(const api::MessagePart& first) {
    WARREN_RETURN_IF_ERROR(Flush());
    vhost_ = first.vhost();
    queue_ = first.queue();
    const std::shared_ptr<const broker::Topology> topology = broker_.topology();
    const broker::VhostView* const vhost = topology->FindVhost(vhost_);
    if (vhost == nullptr || vhost->FindQueue(queue_) == nullptr) {
      return Failed("the queue does not exist; import the definitions first");
    }
    client_ = std::make_unique<broker::LocalClient>(&broker_, broker::Peer(),
                                                    broker::NodePrincipal(), vhost_);
    const broker::Refusal& refusal = client_->refusal();
    return refusal ? Failed(refusal->text) : absl::OkStatus();
  }

  absl::Status Failed(const std::string& why) const {
    return absl::FailedPreconditionError(absl::StrCat("queue '", queue_, "' in vhost '", vhost_,
                                                      "': ", why, ". At least ", stored_,
                                                      " messages were imported before"));
  }

  broker::Broker& broker_;
  std::unique_ptr<broker::LocalClient> client_;
  std::string vhost_;
  std::string queue_;
  uint64_t stored_ = 0;
  uint64_t unconfirmed_ = 0;
  size_t unconfirmed_bytes_ = 0;
};

class BackupAdmin final : public api::BackupAdmin::Service {
 public:
  explicit BackupAdmin(const AdminContext* admin) : admin_(*admin) {}

  grpc::Status ExportMessages(ServerContext* call, const api::ExportMessagesRequest* request,
                              grpc::ServerWriter<api::MessagePart>* writer) override {
    broker::QueuePointer queue;
    grpc::Status found =
        ToGrpc(admin_.context().FindQueue(request->vhost(), request->queue(), &queue));
    if (!found.ok()) return found;
    return admin_.Done(
        *call, {.event = "messages.exported", .vhost = queue->vhost, .name = queue->name},
        queue->traits().is_stream ? ExportStream(queue, writer) : Export(*queue, writer));
  }

  grpc::Status ImportMessages(ServerContext* call, grpc::ServerReader<api::MessagePart>* reader,
                              api::MessagesImported* reply) override {
    Importer importer(&admin_.broker());
    absl::Status status = Import(reader, &importer);
    if (status.ok()) status = importer.Flush();
    reply->set_messages(importer.stored());
    return admin_.Done(*call, {.event = "messages.imported"}, status);
  }

 private:
  // Reads the messages by their places in the queue. If a message leaves the queue meanwhile, the
  // later ones move up, and the export could miss one of them. So the export fails then.
  absl::Status Export(const cluster::Queue& queue,
                      grpc::ServerWriter<api::MessagePart>* writer) const {
    broker::Broker& broker = admin_.broker();
    std::optional<queue::OrderKey> last;
    uint64_t place = 0;
    for (;; ++place) {
      const auto peeked = broker.PeekQueue(queue, place);
      if (absl::IsNotFound(peeked.status())) break;
      if (!peeked.ok()) return peeked.status();
      if (last && !IsAt(queue, place - 1, *last)) return Changed(queue);
      last = peeked->message.key;
      WARREN_ASSIGN_OR_RETURN(const auto message, broker::Message::Parse(peeked->content));
      if (!WriteParts(queue, message.properties(), message.body().view(), writer))
        return absl::CancelledError("the client has gone");
    }
    return !last || IsAt(queue, place - 1, *last) ? absl::OkStatus() : Changed(queue);
  }

  absl::Status ExportStream(const broker::QueuePointer& queue,
                            grpc::ServerWriter<api::MessagePart>* writer) const {
    absl::Status status;
    std::optional<stream::Offset> next;
    const auto write = [&](const operations::StreamMessage& message) {
      if (message.unreadable > 0 || next.value_or(message.offset) != message.offset) {
        status = absl::FailedPreconditionError(absl::StrCat(
            "stream '", queue->name, "' in vhost '", queue->vhost, "': the message at offset ",
            next.value_or(message.offset).value(),
            message.unreadable > 0 ? " is compressed; copy the stream with a stream client"
                                   : " was deleted during the export; try again"));
      } else if (!WriteParts(*queue, message.content.properties, message.content.body.view(),
                             writer)) {
        status = absl::CancelledError("the client has gone");
      }
      next = message.offset + 1;
      return status.ok();
    };
    WARREN_RETURN_IF_ERROR(
        operations::StreamAccess(&admin_.broker(), queue).Read(stream::NamedOffset::kFirst, write));
    return status;
  }

  bool IsAt(const cluster::Queue& queue, uint64_t place, queue::OrderKey key) const {
    const auto peeked = admin_.broker().PeekQueue(queue, place);
    return peeked.ok() && peeked->message.key == key;
  }

  static absl::Status Changed(const cluster::Queue& queue) {
    return absl::FailedPreconditionError(
        absl::StrCat("queue '", queue.name, "' in vhost '", queue.vhost,
                     "': messages were removed or overtaken during the export; stop its clients "
                     "and try again"));
  }

  absl::Status Import(grpc::ServerReader<api::MessagePart>* reader, Importer* importer) const {
    const uint64_t bytes_max = admin_.broker().config().clients.message_bytes_max;
    api::MessagePart message;
    while (reader->Read(&message)) {
      for (api::MessagePart more; message.continues(); message.set_continues(more.continues())) {
        if (!reader->Read(&more)) return absl::InvalidArgumentError("a message is incomplete");
        message.mutable_body()->append(more.body());
        if (message.body().size() > bytes_max) {
          return absl::InvalidArgumentError("a message is larger than max_message_size");
        }
      }
      WARREN_RETURN_IF_ERROR(importer->Add(message));
    }
    return absl::OkStatus();
  }

  const AdminContext& admin_;
};

}  // namespace

std::unique_ptr<grpc::Service> MakeBackupAdmin(const AdminContext* admin) {
  return std::make_unique<BackupAdmin>(admin);
}

}  // namespace warren::server
