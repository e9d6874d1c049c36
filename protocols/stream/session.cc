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

StreamSession::StreamSession(Connection* connection)
    : connection_(*connection),
      platform_(connection->platform()),
      access_(connection, 0, this),
      publishers_(connection, this),
      subscriptions_(connection, this) {}

StreamSession::~StreamSession() {
  if (awaited_room_ != nullptr) awaited_room_->Forget(this);
}

Execution StreamSession::Execute(const Frame& frame) {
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
void StreamSession::Flush() {
  if (checks_streams_ && !is_busy_) EndStreams();
  publishers_.Flush();
  subscriptions_.Flush();
}

// ---- Finding streams ----------------------------------------------------------------------------

bool StreamSession::IsDecided() {
  return access_.IsDecided([this] { connection_.Retry(); });
}

std::optional<StreamSession::Found> StreamSession::OpenStream(std::string_view name,
                                                              QueueUse::Kind kind) {
  auto opened = access_.OpenStream(name, kind, [this] { connection_.Retry(); });
  if (!opened) return std::nullopt;
  if (opened->handle != nullptr) return Found{.handle = std::move(opened->handle)};
  return Found{.code = opened->is_refused ? Code::kAccessRefused : Code::kStreamDoesNotExist};
}

// ---- Publishers and subscriptions ---------------------------------------------------------------

bool StreamSession::On(const DeclarePublisher& request) {
  std::optional<Found> found = OpenStream(request.stream, QueueUse::Kind::kWriting);
  if (!found) return false;
  if (found->code == Code::kOk) {
    found->code = connection_.has_alarm() || request.reference.size() > kReferenceBytesMax
                      ? Code::kPreconditionFailed
                      : publishers_.Declare(request, std::move(found->handle));
  }
  connection_.Send(DeclarePublisherResponse{request.correlation_id, found->code});
  return true;
}

bool StreamSession::On(const DeletePublisher& request) {
  publishers_.Delete(request);
  return true;
}

bool StreamSession::On(const Subscribe& request) {
  if (!HasTurnToRoute()) return false;  // It may look for its partition.
  std::optional<Found> found = OpenStream(request.stream, QueueUse::Kind::kReading);
  if (!found) return false;
  if (found->code == Code::kOk) {
    subscriptions_.Add(request, std::move(found->handle));
  } else {
    connection_.Send(SubscribeResponse{request.correlation_id, found->code});
  }
  return true;
}

bool StreamSession::On(const StoreOffset& request) {
  if (StorableReference(request.reference).empty()) return true;
  const std::optional<Found> found = OpenStream(request.stream, QueueUse::Kind::kReading);
  if (!found || found->code != Code::kOk) return found.has_value();
  if (!access_.MayStoreOffset(request.reference)) return true;
  StreamHandle& stream = *found->handle->AsStream();
  if (awaited_room_ != nullptr) std::exchange(awaited_room_, nullptr)->Forget(this);
  if (!stream.HasRoomFor(this)) {
    awaited_room_ = found->handle;
    return false;
  }
  if (!access_.CheckRoomForOffset()) {
    stream.StoreOffset(request.reference, request.offset);
  } else {
    StoreKnownOffset(request, found->handle);
  }
  return true;
}

// Only a new name needs memory. The request has no response, so a refusal ends the connection.
void StreamSession::StoreKnownOffset(const StoreOffset& request,
                                     std::shared_ptr<QueueHandle> handle) {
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
bool StreamSession::AskStream(CorrelationId id, std::string_view name, Ask ask, Fill fill) {
  const std::optional<Found> found = OpenStream(name, QueueUse::Kind::kReading);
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

bool StreamSession::On(const QueryPublisherSequence& request) {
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

bool StreamSession::On(const QueryOffset& request) {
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

bool StreamSession::On(const ResolveOffsetSpec& request) {
  return AskStream<ResolveOffsetSpecResponse, stream::Offset>(
      request.correlation_id, request.stream,
      [&request](StreamHandle& stream, auto done) { stream.Locate(request.spec, std::move(done)); },
      [](stream::Offset offset, ResolveOffsetSpecResponse* response) {
        response->offset = offset;
      });
}

bool StreamSession::On(const StreamStats& request) {
  return AskStream<StreamStatsResponse, StreamStatus>(
      request.correlation_id, request.stream,
      [](StreamHandle& stream, auto done) { stream.GetStatus(kStatsTimeout, std::move(done)); },
      [](const StreamStatus& status, StreamStatsResponse* response) {
        response->statistics = StatisticsOf(status);
      });
}

// ---- Ending the use of streams ------------------------------------------------------------------

std::vector<QueueUse> StreamSession::ListUses() const {
  std::vector<QueueUse> uses;
  publishers_.AddUsedStreams(&uses);
  subscriptions_.AddUsedStreams(&uses);
  return uses;
}

void StreamSession::EndStreamLater(const std::string& stream) {
  ended_streams_.insert(stream);
  CheckStreamsLater();
}

void StreamSession::CheckStreamsLater() {
  checks_streams_ = true;
  connection_.RequestFlush();
}

void StreamSession::EndStreams() {
  checks_streams_ = false;
  const std::shared_ptr<const Topology> topology = platform_.topology();
  for (const QueueUse& use : ListUses()) {
    const QueuePointer* const now = access_.FindStream(*topology, use.queue->name);
    if (now == nullptr || (*now)->group != use.queue->group) ended_streams_.insert(use.queue->name);
  }
  for (const std::string& stream : std::exchange(ended_streams_, {})) {
    const bool had_publishers = publishers_.EndAllOf(stream);
    if (subscriptions_.EndAllOf(stream) || had_publishers) {
      connection_.Send(MetadataUpdate{.stream = stream});
    }
  }
}

void StreamSession::OnRevoked(const std::vector<QueueUse>& uses) {
  for (const QueueUse& use : uses) EndStreamLater(use.queue->name);
}

void StreamSession::AddTo(ConnectionRow* row) const {
  publishers_.AddTo(&row->stream_publishers);
  subscriptions_.AddTo(&row->stream_subscriptions);
}

}  // namespace warren::broker::stream_protocol
