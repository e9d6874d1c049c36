#include "protocols/stream/subscriptions.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/clients/stream_reader.h"
#include "protocols/stream/session.h"

namespace warren::broker::stream_protocol {
namespace {

constexpr size_t kPropertiesMax = 2 * kFilterValuesMax;
constexpr size_t kPropertyBytesMax = 128 << 10;  // Of one subscription.
// A slice keeps all data of its read in memory, and a filter may have skipped most of that.
constexpr size_t kFilteredSliceMin = 64 << 10;

std::optional<std::string_view> FindProperty(const StringMap& map, std::string_view key) {
  const auto found = std::ranges::find(map, key, &StringMap::value_type::first);
  return found == map.end() ? std::nullopt : std::optional(found->second);
}

bool IsSingleActive(const StringMap& properties) {
  return FindProperty(properties, "single-active-consumer") == "true";
}

bool AreAcceptable(const StringMap& properties) {
  size_t bytes = 0;
  size_t filters = 0;
  for (const auto& [key, value] : properties) {
    bytes += key.size() + value.size();
    filters += key.starts_with("filter.") ? 1 : 0;
  }
  const std::string_view name = FindProperty(properties, "name").value_or("");
  return properties.size() <= kPropertiesMax && bytes <= kPropertyBytesMax &&
         filters <= kFilterValuesMax && name.size() <= kReferenceBytesMax &&
         (!name.empty() || !IsSingleActive(properties));
}

QueueAccess::ConsumerSize SizeOf(const StringMap& properties) {
  QueueAccess::ConsumerSize size{.filters = properties.size()};
  for (const auto& [key, value] : properties) size.argument_bytes += key.size() + value.size();
  return size;
}

StreamSelection SelectionOf(const Subscribe& request) {
  const StringMap& properties = request.properties.entries;
  StreamSelection selection{
      .start = request.start,
      .matches_unfiltered = FindProperty(properties, "match-unfiltered") == "true"};
  for (const auto& [key, value] : properties) {
    if (key.starts_with("filter.")) selection.filter_values.emplace_back(value);
  }
  return selection;
}

std::optional<ConsumerGroupName> GroupOf(const Subscribe& request, const VhostView& vhost,
                                         StreamSession* session) {
  const StringMap& properties = request.properties.entries;
  if (!IsSingleActive(properties)) return std::nullopt;
  ConsumerGroupName group{.name = std::string(*FindProperty(properties, "name")), .partition = {}};
  const auto super_stream = FindProperty(properties, "super-stream");
  const ExchangeView* const exchange = super_stream ? vhost.FindExchange(*super_stream) : nullptr;
  if (exchange == nullptr) return group;
  const std::vector<const cluster::Binding*> partitions = session->FindPartitions(*exchange);
  const auto found = std::ranges::find(partitions, request.stream, &cluster::Binding::destination);
  if (found != partitions.end())
    group.partition = static_cast<uint32_t>(found - partitions.begin());
  return group;
}

}  // namespace

// ---- One subscription ---------------------------------------------------------------------------

class Subscriptions::Subscription final : private StreamSubscription::Listener {
 public:
  Subscription(Subscriptions* owner, const Subscribe& request, std::shared_ptr<QueueHandle> handle,
               QuotaCharge memory, std::optional<ConsumerGroupName> group)
      : owner_(*owner),
        connection_(owner->connection_),
        id_(request.subscription_id),
        group_(std::move(group)),
        properties_(ToTable(request.properties.entries)),
        selection_(SelectionOf(request)),
        reader_(&connection_, std::move(handle), std::move(memory), this, group_),
        request_(request.correlation_id),
        credit_(request.credit),
        is_active_(!group_) {
    if (is_active_) reader_.Start(selection_);
  }
  ~Subscription() override { std::erase(owner_.ready_, this); }
  Subscription(const Subscription&) = delete;
  Subscription& operator=(const Subscription&) = delete;

  const cluster::Queue& stream() const { return reader_.stream(); }

  // Answers Subscribe. Returns false if that was done before.
  bool Answer(Code code) {
    if (!request_) return false;
    connection_.Send(SubscribeResponse{*std::exchange(request_, std::nullopt), code});
    return true;
  }

  // Like RabbitMQ, counts the credit of a waiting consumer although it reports an error.
  Code Grant(uint16_t credit) {
    credit_ += credit;
    MarkReady();
    return is_active_ && !update_ ? Code::kOk : Code::kPreconditionFailed;
  }

  void OnAnswer(const ConsumerUpdateResponse& response) {
    if (!update_ || update_->id != response.correlation_id) return;
    update_.reset();
    if (!is_active_) return reader_.Stop();
    StreamSelection selection = selection_;
    selection.start = response.start.value_or(selection.start);
    reader_.Start(selection);
  }

  std::optional<base::MonotonicTime> deadline() const {
    return update_ ? std::optional(update_->deadline) : std::nullopt;
  }

  // Returns false if it has stopped because the socket has no room.
  bool DeliverChunks() {
    for (; credit_ > 0 && is_reading_; --credit_) {
      if (!connection_.TakesMessages()) return false;
      std::optional<StreamChunk> chunk = reader_.Next();
      if (!chunk) break;
      Send(*std::move(chunk));
    }
    is_ready_ = false;
    return true;
  }

  StreamSubscriptionRow Describe() const {
    return {.id = static_cast<uint8_t>(id_),
            .stream = stream().name,
            .consumed = reader_.consumed(),
            .credit = credit_,
            .next_offset = is_reading_ ? std::optional(next_.value()) : std::nullopt,
            .active = is_active_,
            .group = group_,
            .properties = properties_};
  }

 private:
  struct Update {  // The latest ConsumerUpdate, until it is answered.
    CorrelationId id = {};
    base::MonotonicTime deadline;
  };

  void MarkReady() {
    if (credit_ == 0 || !is_reading_ || std::exchange(is_ready_, true)) return;
    owner_.ready_.push_back(this);
    connection_.RequestFlush();
  }

  void Send(StreamChunk chunk) {
    OutputQueue& output = connection_.output();
    const DeliveredChunk head{.header = chunk.header};
    if (connection_.takes_deliver_v2()) {
      AppendFrameHead(DeliverV2{id_, reader_.last_chunk(), head}, &output);
    } else {
      AppendFrameHead(Deliver{id_, head}, &output);
    }
    next_ = chunk.header.next_offset();
    const bool is_filtered = !selection_.filter_values.empty();
    if (chunk.data.size() >= (is_filtered ? kFilteredSliceMin : OutputQueue::kSliceMin)) {
      output.AppendSlice(std::move(chunk.data));
    } else {
      amqp::PutBytes(output.Extend(chunk.data.size()), chunk.data.view());
    }
  }

  void OnTurn(bool is_active) override {
    Answer(Code::kOk);
    if (!std::exchange(is_active_, is_active) && !is_active) return;
    is_reading_ = false;
    update_ = Update{
        .id = static_cast<CorrelationId>(++owner_.last_update_),
        .deadline = connection_.platform().now() + connection_.stream_config().answer_timeout};
    connection_.SetTimer(update_->deadline);
    connection_.Send(ConsumerUpdate{update_->id, id_, is_active});
  }

  void OnStarted(stream::Offset first) override {
    Answer(Code::kOk);
    is_reading_ = is_active_ && !update_;
    next_ = first;
    MarkReady();
  }

  void OnChunks() override { MarkReady(); }

  void OnEnd(StreamSubscription::End why) override {
    using End = StreamSubscription::End;
    is_reading_ = false;
    Code code = why == End::kDeleted ? Code::kStreamDoesNotExist : Code::kStreamNotAvailable;
    if (why == End::kRefused) code = Code::kPreconditionFailed;
    if (!Answer(code)) return owner_.session_.EndStreamLater(stream().name);
    owner_.subscriptions_.extract(id_);  // Destroys this object.
  }

  Subscriptions& owner_;
  Connection& connection_;
  const SubscriptionId id_;
  const std::optional<ConsumerGroupName> group_;
  const amqp::PackedTable properties_;
  const StreamSelection selection_;
  StreamReader reader_;
  std::optional<CorrelationId> request_;  // Of Subscribe, until it is answered.
  std::optional<Update> update_;
  uint64_t credit_;
  stream::Offset next_;
  bool is_active_;
  bool is_reading_ = false;
  bool is_ready_ = false;  // It is in Subscriptions::ready_.
};

// ---- All subscriptions --------------------------------------------------------------------------

Subscriptions::Subscriptions(Connection* connection, StreamSession* session)
    : connection_(*connection), session_(*session) {}

Subscriptions::~Subscriptions() { subscriptions_.clear(); }

void Subscriptions::Add(const Subscribe& request, std::shared_ptr<QueueHandle> handle) {
  if (subscriptions_.contains(request.subscription_id)) {
    return connection_.Send(SubscribeResponse{request.correlation_id, Code::kSubscriptionIdInUse});
  }
  const VhostView* const vhost = connection_.platform().topology()->FindVhost(connection_.vhost());
  if (vhost == nullptr || !AreAcceptable(request.properties.entries)) {
    return connection_.Send(SubscribeResponse{request.correlation_id, Code::kPreconditionFailed});
  }
  DirectoryResult<QuotaCharge> memory =
      session_.access().AdmitConsumer(SizeOf(request.properties.entries));
  if (const auto* const why = std::get_if<amqp::ReplyError>(&memory)) {
    session_.access().Report(*why);
    return connection_.Send(SubscribeResponse{request.correlation_id, Code::kPreconditionFailed});
  }
  subscriptions_.emplace(request.subscription_id,
                         std::make_unique<Subscription>(this, request, std::move(handle),
                                                        std::get<QuotaCharge>(std::move(memory)),
                                                        GroupOf(request, *vhost, &session_)));
}

void Subscriptions::On(const Unsubscribe& request) {
  const auto node = subscriptions_.extract(request.subscription_id);
  if (!node.empty()) node.mapped()->Answer(Code::kOk);
  connection_.Send(UnsubscribeResponse{request.correlation_id,
                                       node.empty() ? Code::kSubscriptionIdUnknown : Code::kOk});
}

void Subscriptions::On(const Credit& request) {
  const auto found = subscriptions_.find(request.subscription_id);
  const Code code = found == subscriptions_.end() ? Code::kSubscriptionIdUnknown
                                                  : found->second->Grant(request.credit);
  if (code != Code::kOk) connection_.Send(CreditResponse{code, request.subscription_id});
}

void Subscriptions::On(const ConsumerUpdateResponse& response) {
  for (const auto& [id, subscription] : subscriptions_) subscription->OnAnswer(response);
}

void Subscriptions::OnTimer(base::MonotonicTime now) {
  for (const auto& [id, subscription] : subscriptions_) {
    const std::optional<base::MonotonicTime> deadline = subscription->deadline();
    if (!deadline) continue;
    connection_.SetTimer(*deadline);
    if (now < *deadline) continue;
    return connection_.Disconnect(absl::StrCat("the single active consumer of stream '",
                                               subscription->stream().name,
                                               "' has not answered a ConsumerUpdate"));
  }
}

// The subscription that fills the socket goes to the end of the line.
void Subscriptions::Flush() {
  if (!connection_.TakesMessages()) return;
  auto at = ready_.begin();
  while (at != ready_.end() && (*at)->DeliverChunks()) ++at;
  ready_.erase(ready_.begin(), at);
  if (!ready_.empty()) std::rotate(ready_.begin(), ready_.begin() + 1, ready_.end());
}

bool Subscriptions::EndAllOf(std::string_view stream) {
  bool is_known = false;
  for (auto at = subscriptions_.begin(); at != subscriptions_.end();) {
    const bool ends = at->second->stream().name == stream;
    if (ends && !at->second->Answer(Code::kStreamNotAvailable)) is_known = true;
    at = ends ? subscriptions_.erase(at) : std::next(at);
  }
  return is_known;
}

void Subscriptions::AddUsedStreams(std::vector<QueueUse>* uses) const {
  for (const auto& [id, subscription] : subscriptions_) {
    uses->push_back({.queue = &subscription->stream(), .kind = QueueUse::Kind::kReading});
  }
}

void Subscriptions::AddTo(std::vector<StreamSubscriptionRow>* rows) const {
  for (const auto& [id, subscription] : subscriptions_) rows->push_back(subscription->Describe());
}

}  // namespace warren::broker::stream_protocol
