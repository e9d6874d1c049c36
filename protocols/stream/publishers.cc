#include "protocols/stream/publishers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/clients/room_for_lists.h"
#include "protocols/refused_messages.h"
#include "protocols/stream/session.h"
#include "protocols/stream/user_id_check.h"

namespace warren::broker::stream_protocol {
namespace {

void RecordErrors(const ClientContext& client, uint64_t entries, Code code) {
  RecordRefused(client, entries,
                "stream protocol, error code " + std::to_string(static_cast<int>(code)));
}

constexpr uint64_t kPublisherBytes = 512;  // Here, and for its name in a stream.

}  // namespace

class Publishers::Publisher final : public QueuePublisher {
 public:
  Publisher(Publishers* owner, std::shared_ptr<QueueHandle> opened, std::string_view name)
      : handle(std::move(opened)), stream(*handle->AsStream()), reference(name), owner_(*owner) {}
  ~Publisher() override { handle->Forget(this); }
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  uint64_t unconfirmed() const { return published - confirmed - errored; }
  void Record(const Run& run) {
    (run.code == Code::kOk ? confirmed : errored) += run.count;
    outcomes.push_back(run);
    owner_.OnOutcomes(run.count);
  }

  void OnOutcome(QueueHandle& /*handle*/, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override {
    Code code = Code::kOk;
    if (kind != replication::PublishOutcome::Kind::kConfirmed) {
      code = reason == queue::Refusal::kRemoved ? Code::kStreamDoesNotExist
                                                : Code::kStreamNotAvailable;
      // With an unknown outcome, the stream may have them.
      if (kind == replication::PublishOutcome::Kind::kRefused)
        RecordErrors(owner_.connection_, last - first + 1, code);
      owner_.session_.EndStreamLater(handle->queue()->name);
    }
    Record({.first = stream::PublishingId(first.value()), .count = last - first + 1, .code = code});
  }
  void OnRoom(QueueHandle& /*handle*/) override { owner_.connection_.RetryLater(); }

  const std::shared_ptr<QueueHandle> handle;
  StreamHandle& stream;
  const std::string reference;
  std::vector<Run> outcomes;              // Not sent yet.
  std::optional<CorrelationId> deletion;  // Of a DeletePublisher that waits.
  bool is_refused = false;                // By a quota, and for good.
  uint64_t published = 0;
  uint64_t confirmed = 0;
  uint64_t errored = 0;
  QuotaCharge memory;

 private:
  Publishers& owner_;
};

Publishers::Publishers(Connection* connection, Session* session)
    : connection_(*connection), session_(*session), counters_(*connection->counters()) {}

Publishers::~Publishers() { counters_.publishers_ended += publishers_.size(); }

// ---- Declaring and deleting ---------------------------------------------------------------------

Code Publishers::Declare(const DeclarePublisher& request, std::shared_ptr<QueueHandle> handle) {
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    const Publisher& other = *at->second;
    const bool conflicts = at->first == request.publisher_id ||
                           (!other.reference.empty() && other.reference == request.reference &&
                            other.handle == handle);
    if (conflicts && !other.deletion) return Code::kPreconditionFailed;
    at = conflicts ? Remove(at) : std::next(at);
  }
  const uint64_t bytes = WithRoomForLists(connection_, kPublisherBytes);
  if (const Refusal why = connection_.AdmitMemory(bytes, amqp::ReplyCode::kPreconditionFailed)) {
    connection_.platform().registry->OnChannelError(connection_, 0, *why);  // Logs the reason.
    return Code::kPreconditionFailed;
  }
  auto added = std::make_unique<Publisher>(this, std::move(handle), request.reference);
  added->memory = ChargeMemory(connection_.quota(), bytes);
  publishers_.emplace(request.publisher_id, std::move(added));
  ++counters_.publishers_begun;
  return Code::kOk;
}

void Publishers::Delete(const DeletePublisher& request) {
  const auto found = publishers_.find(request.publisher_id);
  if (found == publishers_.end() || found->second->deletion) {
    return connection_.Send(
        DeletePublisherResponse{request.correlation_id, Code::kPublisherDoesNotExist});
  }
  found->second->deletion = request.correlation_id;
  if (found->second->unconfirmed() == 0) Remove(found);
}

Publishers::Map::iterator Publishers::Remove(Map::iterator at) {
  const Publisher& publisher = *at->second;
  Report(at->first, publisher.outcomes);
  if (publisher.deletion) connection_.Send(DeletePublisherResponse{*publisher.deletion, Code::kOk});
  OnOutcomes(publisher.unconfirmed());
  connection_.RetryLater();  // A frame may be waiting for this publisher's room.
  ++counters_.publishers_ended;
  return publishers_.erase(at);
}

bool Publishers::EndAllOf(std::string_view stream) {
  const size_t before = publishers_.size();
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    at = at->second->handle->queue()->name == stream ? Remove(at) : std::next(at);
  }
  return publishers_.size() != before;
}

// ---- Publishing ---------------------------------------------------------------------------------

// Calls visit(StreamHandle::NewEntry&) for each entry. Unlike Decode(), needs no memory. Returns
// false if the frame is malformed.
template <typename Visit>
bool Publishers::ReadEntries(const Frame& frame, Visit visit) {
  amqp::WireReader reader(frame.fields.substr(sizeof(PublisherId)));
  const bool has_filters = frame.id == PublishV2::kId;
  StreamHandle::NewEntry entry = {.entry = {}};
  for (uint32_t count = reader.Long(); count > 0; --count) {
    entry.id = stream::PublishingId(reader.LongLong());
    if (has_filters) {
      const auto size = static_cast<int16_t>(reader.Short());
      entry.filter_value.reset();
      if (size >= 0) entry.filter_value = reader.View(static_cast<size_t>(size));
    }
    entry.entry = stream::ReadEntry(&reader);
    if (!reader.ok()) return false;
    visit(entry);
  }
  return reader.AtEnd();
}

Execution Publishers::Publish(const Frame& frame) {
  if (frame.fields.empty()) return Execution::kMalformed;
  const auto id = static_cast<PublisherId>(frame.fields.front());
  const auto found = publishers_.find(id);
  const VhostQuota* const quota = connection_.quota().get();
  Execution result = Execution::kMustWait;
  if (found == publishers_.end() || found->second->deletion) {
    result = RefuseAll(frame, Code::kPublisherDoesNotExist);
  } else if (found->second->is_refused) {
    result = RefuseAll(frame, Code::kPreconditionFailed);
  } else if (HasRoom(*found->second)) {
    result = quota != nullptr && quota->limits_publishers()
                 ? AppendWithinQuota(frame, *found->second)
                 : Append(frame, *found->second);
  }
  if (result != Execution::kMustWait) turn_ = {};
  return result;
}

Execution Publishers::RefuseAll(const Frame& frame, Code code) {
  std::vector<Run> refused;
  const bool is_valid = ReadEntries(frame, [&](const StreamHandle::NewEntry& entry) {
    refused.push_back({.first = entry.id, .count = 1, .code = code});
  });
  if (!is_valid) return Execution::kMalformed;
  RecordErrors(connection_, refused.size(), code);
  Report(static_cast<PublisherId>(frame.fields.front()), refused);
  connection_.Dirty();
  return Execution::kDone;
}

// The credits of subscriptions arrive behind the frame, so it must not wait without end then.
Execution Publishers::AppendWithinQuota(const Frame& frame, Publisher& publisher) {
  uint64_t messages = 0;
  if (!ReadEntries(frame, [&](const auto& each) { messages += each.entry.records(); }))
    return Execution::kMalformed;
  VhostQuota& quota = *connection_.quota();
  const uint64_t bytes = frame.fields.size();
  QuotaCharge reserved;
  QuotaWait wait = quota.Await(MessageDemand(messages, bytes), &turn_);
  if (!wait && publisher.published == 0 && !publisher.reference.empty()) {
    QuotaCharge name;  // The stream's memory is measured soon.
    wait = quota.Reserve({.in_memory = kPublisherBytes}, Overdraft::kConsumer, &name);
  }
  if (!wait) wait = quota.Reserve({.bytes = bytes}, Overdraft::kNone, &reserved);
  const cluster::Queue& stream = *publisher.handle->queue();
  if (!wait) {
    const Execution result = Append(frame, publisher);
    connection_.platform().keep_until_measured(stream.group, std::move(reserved));
    return result;
  }
  if (wait.is_endless() && connection_.Consumes()) {
    connection_.NoteAtQuota(wait);
    publisher.is_refused = !publisher.reference.empty();
    if (publisher.is_refused) session_.EndStreamLater(stream.name);
    return RefuseAll(frame, Code::kPreconditionFailed);
  }
  if (!std::exchange(awaits_quota_, true)) {
    connection_.AwaitQuota(wait, lifetime_.Guard([this] {
      awaits_quota_ = false;
      connection_.RetryLater();
    }));
  }
  return Execution::kMustWait;
}

bool Publishers::HasRoom(Publisher& publisher) {
  if (connection_.awaits_standby()) return false;
  const QueuePointer& queue = publisher.handle->queue();
  if (ExceedsStandbyLag(connection_.platform(), *queue) && connection_.IsHeldBack(*queue)) {
    connection_.AwaitStandby({queue}, [connection = &connection_] { connection->RetryLater(); });
    return false;
  }
  if (unconfirmed_ >= connection_.stream_config().unconfirmed_max) is_throttled_ = true;
  return !is_throttled_ && publisher.stream.HasRoomFor(&publisher);
}

// Like RabbitMQ, refuses an invalid entry together with the rest of its frame.
Execution Publishers::Append(const Frame& frame, Publisher& publisher) {
  const uint64_t bytes_max = connection_.config().message_bytes_max;
  uint64_t accepted = 0;
  uint64_t bytes = 0;
  std::vector<Run> refused;
  UserIdCheck user_ids(&connection_);
  const bool is_valid = ReadEntries(frame, [&](StreamHandle::NewEntry& entry) {
    const size_t size = entry.entry.data.size();
    if (!refused.empty() || size > bytes_max ||
        (entry.entry.sub_batch && !stream::IsAcceptable(entry.entry)) ||
        !user_ids.Allows(entry.entry)) {
      return refused.push_back({.first = entry.id, .count = 1, .code = Code::kPreconditionFailed});
    }
    entry.reference = publisher.reference;
    publisher.stream.Append(&publisher, PublishTicket(entry.id.value()), entry);
    ++accepted;
    bytes += size;
    CountSize(&counters_, size);
  });
  if (const Refusal& why = user_ids.refusal()) {  // The client only gets a code.
    connection_.platform().registry->OnChannelError(connection_, 0, *why);
  }
  publisher.published += accepted + refused.size();
  unconfirmed_ += accepted + refused.size();
  counters_.published += accepted;
  counters_.published_confirm += accepted;
  counters_.routed += accepted;
  counters_.published_bytes += bytes;
  if (!refused.empty()) RecordErrors(connection_, refused.size(), refused.front().code);
  for (const Run& run : refused) publisher.Record(run);
  return is_valid ? Execution::kDone : Execution::kMalformed;
}

// ---- Outcomes -----------------------------------------------------------------------------------

void Publishers::OnOutcomes(uint64_t entries) {
  unconfirmed_ -= entries;
  is_flush_due_ = true;
  connection_.Dirty();
  const Config& config = connection_.stream_config();
  const bool has_room =
      unconfirmed_ == 0 || unconfirmed_ + config.unconfirmed_room_min < config.unconfirmed_max;
  if (has_room && std::exchange(is_throttled_, false)) connection_.RetryLater();
}

void Publishers::Flush() {
  if (!std::exchange(is_flush_due_, false)) return;
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    Publisher& publisher = *at->second;
    Report(at->first, std::exchange(publisher.outcomes, {}));
    at = publisher.deletion && publisher.unconfirmed() == 0 ? Remove(at) : std::next(at);
  }
}

// Writes PublishConfirm and PublishError without a list of all ids. No frame exceeds the negotiated
// size, unless it has only one id.
void Publishers::Report(PublisherId id, const std::vector<Run>& runs) {
  constexpr size_t kHeadBytes = kFrameHeaderBytes + sizeof(PublisherId) + sizeof(uint32_t);
  const auto report = [&](bool confirms) {
    const size_t item_bytes = sizeof(uint64_t) + (confirms ? 0 : sizeof(Code));
    const uint64_t items_max =
        (std::max<size_t>(connection_.frame_bytes_max(), kHeadBytes + item_bytes) - kHeadBytes) /
        item_bytes;
    const auto is_wanted = [confirms](const Run& run) {
      return (run.code == Code::kOk) == confirms;
    };
    uint64_t left = 0;
    for (const Run& run : runs) left += is_wanted(run) ? run.count : 0;
    (confirms ? counters_.confirmed : counters_.refused) += left;
    uint64_t room = 0;  // In the current frame.
    char* out = nullptr;
    const auto put = [&](const Run& run, uint64_t i) {
      if (room == 0) {
        room = std::min(left, items_max);
        const size_t size = kHeadBytes + room * item_bytes;
        out = PutFrameHeader(connection_.output().Extend(size),
                             confirms ? PublishConfirm::kId : PublishError::kId,
                             size - kFrameHeaderBytes);
        out = amqp::PutInteger(out, static_cast<uint8_t>(id));
        out = amqp::PutInteger(out, static_cast<uint32_t>(room));
        connection_.CountCode(run.code);
      }
      out = amqp::PutInteger(out, (run.first + i).value());
      if (!confirms) out = amqp::PutInteger(out, static_cast<uint16_t>(run.code));
    };
    for (const Run& run : runs) {
      for (uint64_t i = 0; i < run.count && is_wanted(run); ++i, --room, --left) put(run, i);
    }
  };
  report(true);
  report(false);
}

// ---- For the session ----------------------------------------------------------------------------

void Publishers::AddUsedStreams(std::vector<StreamUse>* uses) const {
  for (const auto& [id, publisher] : publishers_) {
    uses->push_back({.stream = publisher->handle->queue().get(), .right = Right::kWrite});
  }
}

void Publishers::AddTo(std::vector<StreamPublisherRow>* rows) const {
  for (const auto& [id, publisher] : publishers_) {
    rows->push_back({.id = static_cast<uint8_t>(id),
                     .stream = publisher->handle->queue()->name,
                     .reference = publisher->reference,
                     .published = publisher->published,
                     .confirmed = publisher->confirmed,
                     .errored = publisher->errored});
  }
}

}  // namespace warren::broker::stream_protocol
