#include "protocols/stream/session.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

namespace warren::broker::stream_protocol {
namespace {

using SessionCommands =
    CommandList<Credit, StoreOffset, DeclarePublisher, DeletePublisher, QueryPublisherSequence,
                Subscribe, Unsubscribe, QueryOffset, ResolveOffsetSpec, ConsumerUpdateResponse,
                Create, Delete, StreamStats, Metadata, CreateSuperStream, DeleteSuperStream, Route,
                Partitions>;

using FoundValue = std::optional<uint64_t>;

constexpr absl::Duration kStatsTimeout = absl::Seconds(8);  // Clients wait for 10 seconds.

// A longer reference is never stored, and neither is an empty one.
std::string_view StorableReference(std::string_view reference) {
  return reference.size() <= kReferenceBytesMax ? reference : "";
}

Map<int64_t> StatisticsOf(const StreamStatus& status) {
  const auto value = [&status](stream::Offset offset) {
    return status.messages() == 0 ? -1 : static_cast<int64_t>(offset.value());
  };
  return {{"committed_chunk_id", value(status.last_chunk)},
          {"first_chunk_id", value(status.first)},
          {"last_chunk_id", value(status.last_chunk)},
          {"committed_offset", value(status.next - 1)}};
}

}  // namespace

Code CodeOf(const absl::Status& status) {
  if (status.ok()) return Code::kOk;
  return absl::IsNotFound(status) ? Code::kStreamDoesNotExist : Code::kStreamNotAvailable;
}

Session::Session(Connection* connection)
    : connection_(*connection),
      platform_(connection->platform()),
      access_(&platform_, connection->principal(), connection->vhost()),
      declarer_(connection, &access_),
      publishers_(connection, this),
      subscriptions_(connection, this) {}

Session::~Session() {
  if (awaited_room_ != nullptr) awaited_room_->Forget(this);
}

Execution Session::Execute(const Frame& frame) {
  if (checks_streams_) EndStreams();
  if (frame.id == Publish::kId || frame.id == PublishV2::kId) return publishers_.Publish(frame);
  bool is_done = false;
  switch (Dispatch(SessionCommands(), frame, [&](const auto& command) { is_done = On(command); })) {
    case DispatchResult::kUnknownCommand:
      return Execution::kUnknownCommand;
    case DispatchResult::kMalformed:
      return Execution::kMalformed;
    case DispatchResult::kHandled:
      break;
  }
  return is_done ? Execution::kDone : Execution::kMustWait;
}

// The response to Delete precedes the MetadataUpdate.
void Session::Flush() {
  if (checks_streams_ && !is_busy_) EndStreams();
  publishers_.Flush();
  subscriptions_.Flush();
}

// ---- Finding streams ----------------------------------------------------------------------------

bool Session::IsDecided() {
  if (!access_.IsPending()) return true;
  access_.WhenAnswered([this] { connection_.Retry(); });
  return false;
}

const QueuePointer* Session::FindStream(const Topology& topology, std::string_view name) const {
  const VhostView* const vhost = topology.FindVhost(connection_.vhost());
  const QueuePointer* const queue = vhost == nullptr ? nullptr : vhost->FindQueue(name);
  return queue != nullptr && (*queue)->traits().is_stream ? queue : nullptr;
}

std::optional<Session::Found> Session::OpenStream(std::string_view name, Right right) {
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const Refusal refusal = access_.Check(*topology, right, Kind::kQueue, name);
  if (!IsDecided()) return std::nullopt;
  if (refusal) {
    platform_.registry->OnChannelError(connection_, 0, *refusal);
    return Found{.code = Code::kAccessRefused};
  }
  const QueuePointer* const stream = FindStream(*topology, name);
  if (stream == nullptr) return Found{.code = Code::kStreamDoesNotExist};
  return Found{.handle = platform_.handles->Open(*stream)};
}

// ---- Publishers and subscriptions ---------------------------------------------------------------

bool Session::On(const DeclarePublisher& request) {
  std::optional<Found> found = OpenStream(request.stream, Right::kWrite);
  if (!found) return false;
  if (found->code == Code::kOk) {
    found->code = connection_.has_alarm() || request.reference.size() > kReferenceBytesMax
                      ? Code::kPreconditionFailed
                      : publishers_.Declare(request, std::move(found->handle));
  }
  connection_.Send(DeclarePublisherResponse{request.correlation_id, found->code});
  return true;
}

bool Session::On(const DeletePublisher& request) {
  publishers_.Delete(request);
  return true;
}

bool Session::On(const Subscribe& request) {
  if (!HasTurnToRoute()) return false;  // It may look for its partition.
  std::optional<Found> found = OpenStream(request.stream, Right::kRead);
  if (!found) return false;
  if (found->code == Code::kOk) {
    subscriptions_.Add(request, std::move(found->handle));
  } else {
    connection_.Send(SubscribeResponse{request.correlation_id, found->code});
  }
  return true;
}

bool Session::On(const StoreOffset& request) {
  if (StorableReference(request.reference).empty()) return true;
  const std::optional<Found> found = OpenStream(request.stream, Right::kRead);
  if (!found || found->code != Code::kOk) return found.has_value();
  if (IsLinkPosition(request.reference)) {
    const std::string why = "offset '" + std::string(request.reference) +
                            "' is the position of a link, and clients cannot change it";
    platform_.registry->OnChannelError(connection_, 0,
                                       amqp::Refuse(amqp::ReplyCode::kAccessRefused, why));
    return true;
  }
  StreamHandle& stream = *found->handle->AsStream();
  if (awaited_room_ != nullptr) std::exchange(awaited_room_, nullptr)->Forget(this);
  if (!stream.HasRoomFor(this)) {
    awaited_room_ = found->handle;
    return false;
  }
  const VhostQuota* const quota = connection_.quota().get();
  if (quota == nullptr || quota->HasRoomForStreamName()) {
    stream.StoreOffset(request.reference, request.offset);
  } else {
    StoreKnownOffset(request, found->handle);
  }
  return true;
}

// Only a new name needs memory. The request has no response, so a refusal ends the connection.
void Session::StoreKnownOffset(const StoreOffset& request, std::shared_ptr<QueueHandle> handle) {
  is_busy_ = true;
  StreamHandle& stream = *handle->AsStream();
  const auto asked = asked_.insert(asked_.end(), std::move(handle));
  auto on_found = [this, asked, reference = std::string(request.reference),
                   offset = request.offset](const absl::StatusOr<FoundValue>& stored) {
    if (stored.ok() && *stored) (*asked)->AsStream()->StoreOffset(reference, offset);
    asked_.erase(asked);
    is_busy_ = false;
    if (!stored.ok() || *stored) return connection_.RetryLater();
    connection_.Disconnect(absl::StrCat("cannot store the new offset '", reference, "': ",
                                        connection_.quota()->WhyStopped(Quota::kMemoryBytes)));
  };
  stream.FindTracked(StreamHandle::Tracked::kOffset, request.reference,
                     lifetime_.Guard(std::move(on_found)));
}

// ---- Questions to a stream ----------------------------------------------------------------------

// Calls ask(StreamHandle&, AnswerFn<Value>), and later fill(const Value&, Response*).
template <typename Response, typename Value, typename Ask, typename Fill>
bool Session::AskStream(CorrelationId id, std::string_view name, Ask ask, Fill fill) {
  const std::optional<Found> found = OpenStream(name, Right::kRead);
  if (!found) return false;
  if (found->code != Code::kOk) {
    connection_.Send(Response{.correlation_id = id, .code = found->code});
    return true;
  }
  const auto asked = asked_.insert(asked_.end(), found->handle);
  ask(*found->handle->AsStream(),
      lifetime_.Guard([this, id, asked, fill](const absl::StatusOr<Value>& value) {
        Response response{.correlation_id = id, .code = CodeOf(value.status())};
        if (value.ok()) fill(*value, &response);
        connection_.Send(response);
        asked_.erase(asked);
      }));
  return true;
}

bool Session::On(const QueryPublisherSequence& request) {
  return AskStream<QueryPublisherSequenceResponse, FoundValue>(
      request.correlation_id, request.stream,
      [&request](StreamHandle& stream, auto done) {
        stream.FindTracked(StreamHandle::Tracked::kPublishingId,
                           StorableReference(request.reference), std::move(done));
      },
      [](const FoundValue& id, QueryPublisherSequenceResponse* response) {
        response->sequence = stream::PublishingId(id.value_or(0));
      });
}

bool Session::On(const QueryOffset& request) {
  return AskStream<QueryOffsetResponse, FoundValue>(
      request.correlation_id, request.stream,
      [&request](StreamHandle& stream, auto done) {
        stream.FindTracked(StreamHandle::Tracked::kOffset, StorableReference(request.reference),
                           std::move(done));
      },
      [](const FoundValue& offset, QueryOffsetResponse* response) {
        response->offset = stream::Offset(offset.value_or(0));
        if (!offset) response->code = Code::kNoOffset;
      });
}

bool Session::On(const ResolveOffsetSpec& request) {
  return AskStream<ResolveOffsetSpecResponse, stream::Offset>(
      request.correlation_id, request.stream,
      [&request](StreamHandle& stream, auto done) { stream.Locate(request.spec, std::move(done)); },
      [](stream::Offset offset, ResolveOffsetSpecResponse* response) {
        response->offset = offset;
      });
}

bool Session::On(const StreamStats& request) {
  return AskStream<StreamStatsResponse, StreamStatus>(
      request.correlation_id, request.stream,
      [](StreamHandle& stream, auto done) { stream.GetStatus(kStatsTimeout, std::move(done)); },
      [](const StreamStatus& status, StreamStatsResponse* response) {
        response->statistics = StatisticsOf(status);
      });
}

// ---- Ending the use of streams ------------------------------------------------------------------

std::vector<StreamUse> Session::UsedStreams() const {
  std::vector<StreamUse> uses;
  publishers_.AddUsedStreams(&uses);
  subscriptions_.AddUsedStreams(&uses);
  return uses;
}

void Session::EndStreamLater(const std::string& stream) {
  ended_streams_.insert(stream);
  CheckStreamsLater();
}

void Session::CheckStreamsLater() {
  checks_streams_ = true;
  connection_.Dirty();
}

void Session::EndStreams() {
  checks_streams_ = false;
  const std::shared_ptr<const Topology> topology = platform_.topology();
  for (const StreamUse& use : UsedStreams()) {
    const QueuePointer* const now = FindStream(*topology, use.stream->name);
    if (now == nullptr || (*now)->group != use.stream->group)
      ended_streams_.insert(use.stream->name);
  }
  for (const std::string& stream : std::exchange(ended_streams_, {})) {
    const bool had_publishers = publishers_.EndAllOf(stream);
    if (subscriptions_.EndAllOf(stream) || had_publishers) {
      connection_.Send(MetadataUpdate{.stream = stream});
    }
  }
}

void Session::CheckPermissions() {
  if (access_.IsPending()) {  // Answers that are on their way may be older than the change.
    if (std::exchange(checks_permissions_later_, true)) return;
    return access_.WhenAnswered([this] {
      platform_.post(lifetime_.Guard([this] {
        checks_permissions_later_ = false;
        CheckPermissions();
      }));
    });
  }
  access_.WhenDecided(
      [this](const Topology& topology) {
        std::vector<std::string> refused;
        for (const StreamUse& use : UsedStreams()) {
          const std::string& name = use.stream->name;
          if (!access_.Allows(topology, use.right, Kind::kQueue, name)) refused.push_back(name);
        }
        return refused;
      },
      [this](const std::vector<std::string>& refused) {
        for (const std::string& stream : refused) EndStreamLater(stream);
      });
}

void Session::AddTo(ConnectionRow* row) const {
  publishers_.AddTo(&row->stream_publishers);
  subscriptions_.AddTo(&row->stream_subscriptions);
}

}  // namespace warren::broker::stream_protocol
