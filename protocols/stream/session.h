// StreamSession: the requests of a connection that has entered its vhost.
#pragma once

#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/clients/queue_access.h"
#include "broker/ports/lifetime.h"
#include "protocols/stream/connection.h"
#include "protocols/stream/publishers.h"
#include "protocols/stream/subscriptions.h"

namespace warren::broker::stream_protocol {

// Opens streams with its QueueAccess, and passes requests to its Publishers and Subscriptions, to
// the streams, or to the Declarer. Requests take effect in their order. Questions to one stream are
// answered when the stream answers, so a stream without a leader does not delay the others.
//
// If a stream is deleted or fails, or a permission for it is revoked, the session ends all its
// publishers and subscriptions, and sends MetadataUpdate.
//
// Thread safety: its shard only.
class StreamSession final : private QueuePublisher, private QueueAccess::Listener {
 public:
  explicit StreamSession(Connection* connection);  // It must outlive the session.
  ~StreamSession() override;
  StreamSession(const StreamSession&) = delete;
  StreamSession& operator=(const StreamSession&) = delete;

  bool IsBusy() const {
    return is_busy_ || asked_.size() >= kQuestionsMax;
  }  // Execute() must wait.
  Execution Execute(const Frame& frame);
  void Flush();
  void OnTimer(base::MonotonicTime now) { subscriptions_.OnTimer(now); }

  bool HasSubscriptions() const { return !subscriptions_.empty(); }
  void EndStreamLater(const std::string& stream);
  void CheckStreamsLater();  // Ends the streams that were deleted.
  QueueAccess& access() { return access_; }
  std::vector<const cluster::Binding*> FindPartitions(const ExchangeView& super_stream);
  void AddTo(ConnectionRow* row) const;

 private:
  static constexpr size_t kQuestionsMax = 256;
  struct Found {
    Code code = Code::kOk;
    std::shared_ptr<QueueHandle> handle = nullptr;  // Only with kOk.
  };
  struct MetadataAnswers;

  // These return false if the request must wait. It has had no effect then.
  bool On(const DeclarePublisher& request);
  bool On(const DeletePublisher& request);
  bool On(const QueryPublisherSequence& request);
  bool On(const Subscribe& request);
  bool On(const StoreOffset& request);
  bool On(const QueryOffset& request);
  bool On(const ResolveOffsetSpec& request);
  bool On(const StreamStats& request);
  bool On(const auto& other) {
    subscriptions_.On(other);
    return true;
  }
  // topology_requests.cc
  bool On(const Create& request);
  bool On(const Delete& request);
  bool On(const CreateSuperStream& request);
  bool On(const DeleteSuperStream& request);
  bool On(const Metadata& request);
  bool On(const Route& request);
  bool On(const Partitions& request);
  template <typename Response, typename Result>
  ResultFn<Result> AnswerChange(CorrelationId id);
  void AnswerMetadata(const MetadataAnswers& answers);
  void StoreKnownOffset(const StoreOffset& request, std::shared_ptr<QueueHandle> handle);

  bool IsDecided();       // If a permission is pending, the request is retried when it is known.
  bool HasTurnToRoute();  // If not, the frame is executed again later.
  void CountRouteSteps(uint64_t steps);
  std::optional<Found> OpenStream(std::string_view name,
                                  QueueUse::Kind kind);  // nullopt: !IsDecided().
  template <typename Response, typename Value, typename Ask, typename Fill>
  bool AskStream(CorrelationId id, std::string_view name, Ask ask, Fill fill);
  void EndStreams();

  // QueueAccess::Listener
  std::vector<QueueUse> ListUses() const override;
  void OnRevoked(const std::vector<QueueUse>& uses) override;

  // For StoreOffset, which has no outcome.
  void OnOutcome(QueueHandle&, PublishTicket, PublishTicket, replication::PublishOutcome::Kind,
                 queue::Refusal) override {}
  void OnRoom(QueueHandle& /*handle*/) override { connection_.RetryLater(); }

  Connection& connection_;
  const ClientPlatform& platform_;
  QueueAccess access_;
  Publishers publishers_;
  Subscriptions subscriptions_;
  std::list<std::shared_ptr<QueueHandle>> asked_;  // One for each question without an answer.
  std::shared_ptr<QueueHandle> awaited_room_;      // The last stream without room for an offset.
  std::set<std::string> ended_streams_;
  bool checks_streams_ = false;
  bool is_busy_ = false;  // Later requests must wait for the end of this one.
  Lifetime lifetime_;
};

Code CodeOf(const absl::Status& status);  // For the errors of a StreamHandle.

}  // namespace warren::broker::stream_protocol
