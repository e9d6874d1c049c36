#include "broker/mqtt/wills.h"

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "broker/access/access_cache.h"
#include "broker/access/authenticator.h"
#include "broker/limits/fan_out.h"
#include "broker/messages/mqtt_envelope.h"
#include "broker/messages/mqtt_topic.h"
#include "broker/publishing/message_router.h"

namespace warren::broker::mqtt {

// Checks the permission, stores the will if it is retained, and publishes it.
class Wills::Sending final : private QueuePublisher {
 public:
  Sending(Wills* owner, const Table::Row& row)
      : owner_(*owner),
        context_(owner->context_),
        row_(row),
        waiting_(HasWaited() ? WaitingWill::Decode(row.value())
                             : WaitingWill{.version = row.version(), .due = row.value()}),
        due_(DueWill::Decode(waiting_.due)),
        client_id_(row_.key().substr(1, row_.key().find('\0') - 1)),
        begun_(context_.platform.now()) {
    context_.platform.post(lifetime_.Guard([this] { Begin(); }));
  }
  ~Sending() override {
    for (const auto& handle : handles_) handle->Forget(this);
  }

  void Await(std::shared_ptr<void> waiter) {
    has_client_ = true;
    if (!is_finished_) waiters_.push_back(std::move(waiter));
  }
  void AwaitOutcome(std::shared_ptr<void> waiter) {
    if (!is_finished_) patient_waiters_.push_back(std::move(waiter));
  }
  void Tick() {
    if (context_.platform.now() - begun_ >= absl::Seconds(1)) waiters_.clear();
    if (is_writing_ || unanswered_ > 0 || failed_.empty()) return;
    if (HasClientReturned()) {
      failed_.clear();
      return Refuse(kWhyOvertaken);
    }
    unsent_ = std::exchange(failed_, {});
    unanswered_ = unsent_.size();
    SendUnsent();
  }

 private:
  static constexpr absl::Duration kRetriesLast = absl::Minutes(10);  // For an unavailable queue.
  static constexpr char kWhyOvertaken[] = "its client has returned while it waited for a queue";

  bool HasWaited() const { return row_.key().starts_with(kWaitingWillRow); }
  // The will could then follow the message by which the client says that it is online.
  bool HasClientReturned() const {
    const Table::Row* const session = context_.table.Find(RowKey(kSessionRow, client_id_));
    return session != nullptr && SessionRecord::Decode(session->value()).is_connected();
  }

  void Begin() {
    const absl::StatusOr<Message> message = Message::Parse(due_.will.message);
    std::optional<Envelope> envelope = message.ok() ? Envelope::Of(message->head()) : std::nullopt;
    if (due_.origin != context_.origin || !envelope) return Finish();
    if (const std::string why = context_.WhyWillStopped(due_.will); !why.empty()) {
      const bool has_room = context_.quota == nullptr || context_.quota->HasSpareMemory();
      return has_client_ || !has_room ? Refuse(why) : End();
    }
    envelope->arrived_ms = static_cast<uint64_t>(absl::ToUnixMillis(context_.platform.log_now()));
    const std::string encoded = envelope->Encode();
    MessageHead head = message->head();
    head.envelope = encoded;
    content_ = EncodeMessage(head, base::BytesChain(message->body()));
    message_ = *Message::Parse(content_);
    if (HasWaited()) return HasClientReturned() ? Refuse(kWhyOvertaken) : Route();
    if (due_.will.user.empty()) return Retain();
    Peer peer;
    peer.is_loopback = true;
    context_.platform.authenticator->LogIn(
        OwnerCredentials(due_.will.user), peer,
        OnShard<Login>(context_.platform,
                       lifetime_.Guard([this](const Login& login) { Check(login); })));
  }

  void Check(const Login& login) {
    if (login.is_error) return End();
    if (login.principal == nullptr) return Refuse(login.why_not);
    access_.emplace(&context_.platform, login.principal, context_.vhost, client_id_);
    access_->WhenDecided(
        [this](const Topology& topology) {
          return access_->CheckRoute(topology, Right::kWrite, message_.exchange(),
                                     KeyOf(Envelope::Of(message_.head())->topic));
        },
        [this](const Refusal& refusal) { refusal ? Refuse(refusal->text) : Retain(); });
  }

  // A late node must not replace what was retained or cleared after the will became due.
  void Retain() {
    const Envelope envelope = *Envelope::Of(message_.head());
    if (!envelope.retains) return Route();
    if (context_.table.Find(row_.key()) == nullptr) return End();
    Table::Change change;
    change.Require(row_.key(), row_.version());
    if (!owner_.retained_.RequireUnchanged(envelope.topic, row_.version(), &change)) return Route();
    if (const absl::Status status = owner_.retained_.Put(content_, &change); !status.ok()) {
      Report(std::string(status.message()));
      return Route();
    }
    context_.table.Write(change, lifetime_.Guard([this](const absl::StatusOr<uint64_t>& written) {
      if (absl::IsAborted(written.status())) return Retain();
      written.ok() ? Route() : End();
    }));
  }

  void Route() {
    const std::shared_ptr<const Topology> topology = context_.platform.topology();
    const VhostView* const vhost = topology->FindVhost(context_.vhost);
    const ExchangeView* const exchange =
        vhost == nullptr ? nullptr : vhost->FindExchange(message_.exchange());
    if (exchange == nullptr) return Refuse("its exchange does not exist");
    const auto properties =
        amqp::PropertiesView::Parse(message_.properties()).value_or(amqp::PropertiesView());
    absl::StatusOr<queue::NewMessage> described = DescribeMessage(properties, message_.size(), {});
    if (!described.ok()) return Refuse(std::string(described.status().message()));
    described->producer = VhostContext::StampOf(due_.series, waiting_.version);
    const std::array keys = {message_.routing_key()};
    const RoutingResult routed =
        context_.platform.router->Route(*topology, *vhost, *exchange,
                                        {.head = message_.head(),
                                         .keys = keys,
                                         .properties = properties,
                                         .body = base::BytesChain(message_.body()),
                                         .message = *described,
                                         .only_queues = HasWaited() ? &waiting_.queues : nullptr});
    if (routed.IsTooExpensive()) return Refuse("routing it takes too many steps");
    for (const RoutedMessage& copy : routed.copies) {
      for (const QueuePointer* const queue : copy.queues) {
        handles_.push_back(context_.platform.handles->Open(*queue));
        copies_.push_back({handles_.back().get(), PublishTicket(2 * copies_.size() + 1),
                           copy.message, copy.content});
      }
    }
    unsent_ = copies_;
    unanswered_ = unsent_.size();
    if (context_.quota != nullptr && context_.quota->limits_publishers()) {
      const uint64_t messages = CountAsMessages(unsent_.size(), routed.steps);
      context_.quota->Charge(MessageDemand(messages, messages * message_.size()));
      unmeasured_ = ChargeUnmeasured(context_.quota, {.bytes = unsent_.size() * message_.size()});
    }
    unsent_.empty() ? Finish() : SendUnsent();
  }

  void SendUnsent() {
    std::erase_if(unsent_, [this](const Copy& copy) {
      return copy.to->Publish(this, copy.ticket, queue::NewMessage(copy.message),
                              base::BytesChain(copy.content));
    });
  }
  void OnRoom(QueueHandle& /*handle*/) override { SendUnsent(); }
  void OnOutcome(QueueHandle& handle, PublishTicket ticket, PublishTicket /*last*/,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override {
    using queue::Refusal;
    Copy& copy = copies_[ticket.value() / 2];
    // The stamp of a will that has waited can be too old for the queue to check.
    const bool is_stamp_refused =
        reason != Refusal::kNone && reason != Refusal::kLength && reason != Refusal::kRemoved;
    if (is_stamp_refused) copy.message.producer = {};
    // An exclusive queue ends with its client, and a full queue counts its own refusals.
    if (kind != replication::PublishOutcome::Kind::kConfirmed &&
        (reason == Refusal::kNone || is_stamp_refused) && !handle.queue()->owner) {
      if (context_.platform.now() - begun_ < kRetriesLast &&
          (context_.quota == nullptr || context_.quota->HasSpareMemory())) {
        failed_.push_back(copy);
        memory_.Set(content_.size() + sizeof(*this) + copies_.size() * sizeof(Copy));
      } else {
        Report(absl::StrCat("queue '", handle.queue()->name, "' is unavailable"));
      }
    }
    if (--unanswered_ == 0 && (!is_finished_ || failed_.size() != waiting_.queues.size())) Finish();
  }

  void Report(const std::string& why) const {
    context_.logger.Warning("mqtt.will_refused", {{"client_id", client_id_}, {"why", why}});
    if (context_.platform.losses == nullptr) return;
    context_.platform.losses->Record(
        {.vhost = context_.vhost, .exchange = message_.exchange(), .detail = why},
        {.exchange = message_.exchange(),
         .routing_key = message_.routing_key(),
         .user = due_.will.user});
  }
  void Refuse(const std::string& why) {
    Report(why);
    Finish();
  }
  void Finish() {
    is_finished_ = true;
    waiters_.clear();
    patient_waiters_.clear();
    waiting_.node = context_.platform.node;
    waiting_.queues.clear();
    for (const Copy& copy : failed_) waiting_.queues.push_back(copy.to->queue()->name);
    const std::string key = RowKey(kWaitingWillRow, row_.key().substr(1));
    Table::Change change;
    change.Erase(row_.key());
    failed_.empty() ? change.Erase(key) : change.Put(key, waiting_.Encode());
    is_writing_ = true;
    context_.table.Write(change, lifetime_.Guard([this](const auto&) {
      is_writing_ = false;
      if (failed_.empty()) End();
    }));
  }
  // If the row still exists, Wills::Tick() begins again.
  void End() {
    context_.platform.post(owner_.lifetime_.Guard(
        [&owner = owner_, key = std::string(row_.key())] { owner.sending_.erase(key); }));
  }

  struct Copy {
    QueueHandle* to = nullptr;
    PublishTicket ticket;  // Odd, so that each has an outcome of its own. The half is its index.
    queue::NewMessage message;
    base::BytesChain content;
  };
  Wills& owner_;
  const VhostContext& context_;
  const Table::Row row_;
  WaitingWill waiting_;
  const DueWill due_;
  const std::string client_id_;
  const base::MonotonicTime begun_;
  base::Bytes content_;
  Message message_;  // Refers to content_.
  std::optional<AccessCache> access_;
  std::vector<std::shared_ptr<QueueHandle>> handles_;
  std::vector<Copy> copies_;
  std::vector<Copy> unsent_;
  std::vector<Copy> failed_;  // The next tick sends them again.
  size_t unanswered_ = 0;
  QuotaCharge unmeasured_;
  QuotaCharge memory_ = ChargeMemory(context_.quota);
  bool has_client_ = false;  // It has returned.
  bool is_finished_ = false;
  bool is_writing_ = false;
  std::vector<std::shared_ptr<void>> waiters_;  // Each continues when no will holds it.
  std::vector<std::shared_ptr<void>> patient_waiters_;
  Lifetime lifetime_;
};

Wills::Wills(const VhostContext* context, const Retained* retained)
    : context_(*context), retained_(*retained) {}

Wills::~Wills() = default;

void Wills::MakeDue(std::string_view client_id, uint64_t version, Will will,
                    Table::Change* change) const {
  const DueWill due{
      .origin = context_.origin, .series = context_.Series(), .will = std::move(will)};
  change->Put(RowPrefix(kWillRow, client_id) + std::to_string(version), due.Encode());
}

Wills::Sending& Wills::Start(const Table::Row& row) {
  std::unique_ptr<Sending>& sending = sending_[std::string(row.key())];
  if (sending == nullptr) sending = std::make_unique<Sending>(this, row);
  return *sending;
}

std::vector<Wills::Sending*> Wills::StartAll(std::string_view client_id) {
  std::vector<Sending*> started;
  const std::string prefix = RowPrefix(kWillRow, client_id);
  const Table::Rows& rows = context_.table.rows();
  for (auto row = rows.lower_bound(std::string_view(prefix));
       row != rows.end() && row->key().starts_with(prefix); ++row)
    started.push_back(&Start(*row));
  return started;
}

void Wills::Publish(std::string_view client_id) { StartAll(client_id); }

void Wills::PublishBeforeClient(std::string_view client_id, base::Callback<void()> done) {
  const std::shared_ptr<void> waiter(nullptr, [done = std::move(done)](void*) mutable { done(); });
  for (Sending* const each : StartAll(client_id)) each->Await(waiter);
}

std::vector<std::string> Wills::TopicsOf(std::string_view client_id) const {
  std::vector<std::string> topics;
  const std::string prefix = RowPrefix(kWillRow, client_id);
  const Table::Rows& rows = context_.table.rows();
  for (auto row = rows.lower_bound(std::string_view(prefix));
       row != rows.end() && row->key().starts_with(prefix); ++row) {
    const absl::StatusOr<Message> message =
        Message::Parse(DueWill::Decode(row->value()).will.message);
    if (const auto envelope = message.ok() ? Envelope::Of(message->head()) : std::nullopt)
      topics.emplace_back(envelope->topic);
  }
  return topics;
}

void Wills::AwaitOutcomes(std::string_view client_id, base::Callback<void()> done) {
  const std::shared_ptr<void> waiter(nullptr, [done = std::move(done)](void*) mutable { done(); });
  const std::string prefix = RowPrefix(kWillRow, client_id);
  for (auto each = sending_.lower_bound(prefix);
       each != sending_.end() && each->first.starts_with(prefix); ++each)
    each->second->AwaitOutcome(waiter);
}

void Wills::ResumeWaiting() {
  const Table::Rows& rows = context_.table.rows();
  for (auto row = rows.lower_bound(std::string_view(&kWaitingWillRow, 1));
       row != rows.end() && row->key().starts_with(kWaitingWillRow); ++row) {
    if (!sending_.contains(RowKey(kWillRow, row->key().substr(1))) &&
        context_.StandsInFor(WaitingWill::Decode(row->value()).node))
      Start(*row);
  }
}

void Wills::Tick() {
  constexpr uint64_t kTicksUntilOverdue = 3;
  for (const auto& [key, sending] : sending_) sending->Tick();
  if (++ticks_ % kTicksUntilOverdue != 0) return;
  const uint64_t overdue = std::exchange(overdue_version_, context_.table.version());
  if (context_.duties.has_alarm) return;
  ResumeWaiting();
  if (!context_.duties.is_in_charge) return;
  const Table::Rows& rows = context_.table.rows();
  for (auto row = rows.lower_bound(std::string_view(&kWillRow, 1));
       row != rows.end() && row->key().starts_with(kWillRow); ++row) {
    if (row->version() <= overdue) Start(*row);
  }
}

}  // namespace warren::broker::mqtt
