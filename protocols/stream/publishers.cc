#include "protocols/stream/publishers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "protocols/refused_messages.h"
#include "protocols/stream/session.h"
#include "protocols/stream/user_id_check.h"

namespace warren::broker::stream_protocol {
namespace {

void RecordErrors(const ClientContext& client, uint64_t entries, Code code) {
  RecordRefused(client, entries,
                "stream protocol, error code " + std::to_string(static_cast<int>(code)));
}

}  // namespace

class Publishers::Publisher final : public StreamWriter {
 public:
  Publisher(Publishers* owner, Options options)
      : StreamWriter(&owner->connection_, std::move(options)), owner_(*owner) {}

  void Record(const Publishers::Run& run) {
    CountOutcomes(run.count, /*is_confirmed=*/run.code == Code::kOk);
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
      owner_.session_.EndStreamLater(stream().name);
    }
    Record({.first = stream::PublishingId(first.value()), .count = last - first + 1, .code = code});
  }

  std::vector<Publishers::Run> outcomes;  // Not sent yet.
  std::optional<CorrelationId> deletion;  // Of a DeletePublisher that waits.
  bool is_refused = false;                // By a quota, and for good.

 private:
  Publishers& owner_;
};

Publishers::Publishers(Connection* connection, StreamSession* session)
    : connection_(*connection), session_(*session) {}

Publishers::~Publishers() = default;

// ---- Declaring and deleting ---------------------------------------------------------------------

Code Publishers::Declare(const DeclarePublisher& request, std::shared_ptr<QueueHandle> handle) {
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    const Publisher& other = *at->second;
    const bool conflicts = at->first == request.publisher_id ||
                           (!other.reference().empty() && other.reference() == request.reference &&
                            other.handle() == handle);
    if (conflicts && !other.deletion) return Code::kPreconditionFailed;
    at = conflicts ? Remove(at) : std::next(at);
  }
  DirectoryResult<QuotaCharge> memory = session_.access().AdmitStreamWriter();
  if (const auto* const why = std::get_if<amqp::ReplyError>(&memory)) {
    session_.access().Report(*why);
    return Code::kPreconditionFailed;
  }
  StreamWriter::Options options{.handle = std::move(handle),
                                .memory = std::get<QuotaCharge>(std::move(memory)),
                                .reference = request.reference,
                                .wake = [connection = &connection_] { connection->RetryLater(); }};
  publishers_.emplace(request.publisher_id, std::make_unique<Publisher>(this, std::move(options)));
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
  return publishers_.erase(at);
}

bool Publishers::EndAllOf(std::string_view stream) {
  const size_t before = publishers_.size();
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    at = at->second->stream().name == stream ? Remove(at) : std::next(at);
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
  if (found == publishers_.end() || found->second->deletion)
    return RefuseAll(frame, Code::kPublisherDoesNotExist);
  Publisher& publisher = *found->second;
  if (publisher.is_refused) return RefuseAll(frame, Code::kPreconditionFailed);
  if (!HasRoom(publisher)) return Execution::kMustWait;
  return publisher.IsLimited() ? AppendWithinQuota(frame, publisher) : Append(frame, publisher);
}

Execution Publishers::RefuseAll(const Frame& frame, Code code) {
  std::vector<Run> refused;
  const bool is_valid = ReadEntries(frame, [&](const StreamHandle::NewEntry& entry) {
    refused.push_back({.first = entry.id, .count = 1, .code = code});
  });
  if (!is_valid) return Execution::kMalformed;
  RecordErrors(connection_, refused.size(), code);
  connection_.counters()->refused += refused.size();  // No writer has seen them.
  Report(static_cast<PublisherId>(frame.fields.front()), refused);
  connection_.RequestFlush();
  return Execution::kDone;
}

Execution Publishers::AppendWithinQuota(const Frame& frame, Publisher& publisher) {
  uint64_t messages = 0;
  if (!ReadEntries(frame, [&](const auto& each) { messages += each.entry.records(); }))
    return Execution::kMalformed;
  const StreamWriter::Admission admission = publisher.Admit(messages, frame.fields.size());
  if (admission == StreamWriter::Admission::kAdmitted) return Append(frame, publisher);
  if (admission == StreamWriter::Admission::kMustWait) return Execution::kMustWait;
  publisher.is_refused = !publisher.reference().empty();
  if (publisher.is_refused) session_.EndStreamLater(publisher.stream().name);
  return RefuseAll(frame, Code::kPreconditionFailed);
}

bool Publishers::HasRoom(Publisher& publisher) {
  if (connection_.awaits_standby() || !publisher.HasRoom()) return false;
  if (unconfirmed_ >= connection_.stream_config().unconfirmed_max) is_throttled_ = true;
  return !is_throttled_;
}

// Like RabbitMQ, refuses an invalid entry together with the rest of its frame.
Execution Publishers::Append(const Frame& frame, Publisher& publisher) {
  std::vector<Run> refused;
  UserIdCheck user_ids(&connection_);
  const bool is_valid = ReadEntries(frame, [&](StreamHandle::NewEntry& entry) {
    if (refused.empty() && publisher.Accepts(entry.entry) && user_ids.Allows(entry.entry))
      return publisher.Append(entry);
    refused.push_back({.first = entry.id, .count = 1, .code = Code::kPreconditionFailed});
  });
  if (user_ids.refusal())
    session_.access().Report(*user_ids.refusal());  // The client only gets a code.
  unconfirmed_ += publisher.EndRun(refused.size());
  if (!refused.empty()) RecordErrors(connection_, refused.size(), refused.front().code);
  for (const Run& run : refused) publisher.Record(run);
  return is_valid ? Execution::kDone : Execution::kMalformed;
}

// ---- Outcomes -----------------------------------------------------------------------------------

void Publishers::OnOutcomes(uint64_t entries) {
  unconfirmed_ -= entries;
  is_flush_due_ = true;
  connection_.RequestFlush();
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

void Publishers::AddUsedStreams(std::vector<QueueUse>* uses) const {
  for (const auto& [id, publisher] : publishers_) {
    uses->push_back({.queue = &publisher->stream(), .kind = QueueUse::Kind::kWriting});
  }
}

void Publishers::AddTo(std::vector<StreamPublisherRow>* rows) const {
  for (const auto& [id, publisher] : publishers_) {
    rows->push_back({.id = static_cast<uint8_t>(id),
                     .stream = publisher->stream().name,
                     .reference = publisher->reference(),
                     .published = publisher->published(),
                     .confirmed = publisher->confirmed(),
                     .errored = publisher->errored()});
  }
}

}  // namespace warren::broker::stream_protocol
