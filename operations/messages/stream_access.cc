#include "operations/messages/stream_access.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/notification.h"

namespace warren::operations {
namespace {

using broker::StreamHandle;

constexpr absl::Duration kStreamTimeout = absl::Seconds(10);

}  // namespace

// A subscription whose chunks another thread takes. The members belong to the shard.
class StreamAccess::Reader final : public broker::StreamSubscription::Listener {
 public:
  Reader(StreamAccess* access, const stream::OffsetSpec& start) : access_(*access) {
    access_.OnShard([&](StreamHandle& handle) {
      subscription_ = handle.Subscribe(this, std::nullopt);
      subscription_->Start({.start = start});
    });
  }
  ~Reader() override {
    access_.OnShard([this](StreamHandle&) { subscription_.reset(); });
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // Returns nullopt when all chunks before `end` were returned.
  absl::StatusOr<std::optional<broker::StreamChunk>> Next(stream::Offset end) {
    while (true) {
      absl::StatusOr<std::optional<broker::StreamChunk>> chunk = std::nullopt;
      std::shared_ptr<base::Notification> changed;
      access_.OnShard([&](StreamHandle&) {
        if (next_ && *next_ >= end) return;
        if (ended_) {
          chunk = *ended_ == broker::StreamSubscription::End::kDeleted
                      ? absl::NotFoundError("the stream was deleted")
                      : access_.NoAnswer();
          return;
        }
        if (next_) chunk = subscription_->Next();
        if (chunk->has_value()) {
          next_ = (*chunk)->header.next_offset();
        } else {
          changed = changed_ = std::make_shared<base::Notification>();
        }
      });
      if (changed == nullptr) return chunk;
      if (!changed->WaitFor(kStreamTimeout)) return access_.NoAnswer();
    }
  }

 private:
  void OnStarted(stream::Offset first) override {
    next_ = first;
    OnChunks();
  }
  void OnEnd(broker::StreamSubscription::End why) override {
    ended_ = why;
    OnChunks();
  }
  void OnChunks() override {
    if (changed_ != nullptr) std::exchange(changed_, nullptr)->Notify();
  }

  StreamAccess& access_;
  std::unique_ptr<broker::StreamSubscription> subscription_;
  std::optional<stream::Offset> next_;  // Set when the subscription has started.
  std::optional<broker::StreamSubscription::End> ended_;
  std::shared_ptr<base::Notification> changed_;
};

StreamAccess::StreamAccess(broker::Broker* broker, broker::QueuePointer queue)
    : broker_(*broker),
      queue_(std::move(queue)),
      shard_(broker->node().ShardOfGroup(queue_->group)) {
  broker_.node().Do(
      shard_, [this](replication::Shard&) { handle_ = broker_.on(shard_).handles().Open(queue_); });
}

StreamAccess::~StreamAccess() {
  broker_.node().Do(shard_, [this](replication::Shard&) { handle_.reset(); });
}

void StreamAccess::OnShard(absl::FunctionRef<void(StreamHandle&)> task) {
  broker_.node().Do(shard_, [&](replication::Shard&) { task(*handle_->AsStream()); });
}

absl::Status StreamAccess::NoAnswer() const {
  return absl::UnavailableError(absl::StrCat(
      "stream '", queue_->name, "' does not answer; stream_status shows whether it has a leader"));
}

template <typename T, typename Ask>
StreamAccess::Answer<T> StreamAccess::Begin(Ask ask) {
  Answer<T> answer;
  OnShard([&](StreamHandle& handle) { ask(handle, answer.Callback()); });
  return answer;
}

template <typename T>
absl::StatusOr<T> StreamAccess::Await(Answer<T> answer, absl::Duration timeout) const {
  std::optional<absl::StatusOr<T>> result = answer.WaitFor(timeout);
  if (!result || absl::IsUnavailable(result->status())) return NoAnswer();
  return *std::move(result);
}

absl::StatusOr<broker::StreamStatus> StreamAccess::GetStatus() {
  return GetStatuses(&broker_, {queue_}, kStreamTimeout).front();
}

std::vector<absl::StatusOr<broker::StreamStatus>> StreamAccess::GetStatuses(
    broker::Broker* broker, const std::vector<broker::QueuePointer>& streams,
    absl::Duration timeout) {
  std::vector<std::unique_ptr<StreamAccess>> accesses;
  std::vector<Answer<broker::StreamStatus>> answers;
  for (const broker::QueuePointer& queue : streams) {
    accesses.push_back(std::make_unique<StreamAccess>(broker, queue));
    answers.push_back(
        accesses.back()->Begin<broker::StreamStatus>([timeout](StreamHandle& handle, auto done) {
          handle.GetStatus(timeout, std::move(done));
        }));
  }
  std::vector<absl::StatusOr<broker::StreamStatus>> results;
  results.reserve(streams.size());
  for (size_t i = 0; i < streams.size(); ++i)
    results.push_back(accesses[i]->Await(answers[i], timeout));
  return results;
}

absl::StatusOr<broker::StreamTracking> StreamAccess::ListTracked() {
  const auto ask = [](StreamHandle& handle, auto done) { handle.ListTracked(std::move(done)); };
  return Await(Begin<broker::StreamTracking>(ask), kStreamTimeout);
}

absl::StatusOr<std::optional<uint64_t>> StreamAccess::FindOffset(const std::string& reference) {
  const auto ask = [&reference](StreamHandle& handle, auto done) {
    handle.FindTracked(StreamHandle::Tracked::kOffset, reference, std::move(done));
  };
  return Await(Begin<std::optional<uint64_t>>(ask), kStreamTimeout);
}

absl::Status StreamAccess::StoreOffset(const std::string& reference, stream::Offset offset) {
  bool has_room = false;
  OnShard([&](StreamHandle& handle) {
    has_room = handle.HasRoomFor(nullptr);
    if (has_room) handle.StoreOffset(reference, offset);
  });
  if (!has_room) {
    return absl::UnavailableError(
        absl::StrCat("stream '", queue_->name, "' is busy with messages; try again"));
  }
  WARREN_ASSIGN_OR_RETURN(const std::optional<uint64_t> stored, FindOffset(reference));
  if (stored == offset.value()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat("stream '", queue_->name,
                                                    "' has another offset for '", reference,
                                                    "'; stop its consumers and try again"));
}

absl::Status StreamAccess::ReadChunks(const stream::OffsetSpec& start,
                                      absl::FunctionRef<bool(const broker::StreamChunk&)> visit) {
  WARREN_ASSIGN_OR_RETURN(const broker::StreamStatus status, GetStatus());
  const auto* const exact = std::get_if<stream::Offset>(&start);
  const stream::Offset from = exact == nullptr ? status.first : std::max(*exact, status.first);
  if (from >= status.next) return absl::OkStatus();
  Reader reader(this, start);
  while (true) {
    WARREN_ASSIGN_OR_RETURN(const auto chunk, reader.Next(status.next));
    if (!chunk || !visit(*chunk)) return absl::OkStatus();
  }
}

}  // namespace warren::operations
