#include "broker/local_client.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <set>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/timed_wait.h"
#include "broker/clients/client_channel.h"
#include "broker/events/audit.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kRequestTimeout = absl::Seconds(30);
constexpr absl::Duration kLeaveTimeout = absl::Seconds(5);
constexpr size_t kUnreadBytesMax = size_t{1} << 20;  // Beyond it, the consumer gets no credit.

replication::ShardNo NextShard(const Broker& broker) {
  static std::atomic<uint32_t> next = 0;
  return static_cast<replication::ShardNo>(next++ % broker.shards());
}

absl::StatusOr<LocalClient::Received> ToReceived(const cluster::Queue& queue,
                                                 const replication::DeliveredMessage& delivered) {
  WARREN_ASSIGN_OR_RETURN(const Message message, Message::Parse(delivered.content));
  LocalClient::Received received{.redelivered = delivered.acquired > 0,
                                 .exchange = std::string(message.exchange()),
                                 .routing_key = std::string(message.routing_key()),
                                 .properties = message.DecodeProperties(),
                                 .body = message.body(),
                                 .content = delivered.content,
                                 .has_deaths = message.has_deaths()};
  if (HasDeliveryCounts(queue, delivered)) AddDeliveryCounts(delivered, &received.properties);
  return received;
}

amqp::ReplyError Unreadable(const absl::Status& status) {
  return amqp::Refuse(amqp::ReplyCode::kInternalError, std::string(status.message()));
}

// Calls `then` when these queues have executed all earlier commands of the shard, or have failed.
void CatchUp(QueueHandles* handles, std::set<cluster::GroupId> queues,
             base::Callback<void()> then) {
  if (queues.empty()) return then();
  const cluster::GroupId first = queues.extract(queues.begin()).value();
  handles->CatchUp(first,
                   [handles, rest = std::move(queues), then = std::move(then)](CaughtUp) mutable {
                     CatchUp(handles, std::move(rest), std::move(then));
                   });
}

}  // namespace

struct LocalClient::Shared {
  // Changes the fields below on the shard, and wakes the client's thread.
  template <typename Change>
  void Update(Change change) {
    const std::lock_guard lock(mutex);
    change();
    changed.notify_all();
  }
  void Fail(const amqp::ReplyError& error) {
    Update([&] { refusal = refusal.value_or(error); });
  }

  std::unique_ptr<Connection> connection;  // For the shard only, like `channel`.
  Channel* channel = nullptr;              // Null unless it takes requests.
  std::set<cluster::GroupId> sources;      // Of the messages from Get(). For the shard only.
  std::atomic<size_t> unread_bytes = 0;

  std::mutex mutex;
  std::condition_variable changed;
  Refusal refusal;  // The first one.
  uint64_t answers = 0;
  bool is_routed = true;
  bool is_caught_up = false;  // After the end of the connection, with `sources`.
  std::deque<std::pair<Received, size_t>> received;  // With their sizes.
};

struct LocalClient::Outgoing {
  std::string exchange;
  std::string routing_key;
  std::string properties;
  base::BytesChain body;
  bool is_republished = false;  // Only then the next fields are used.
  bool had_deaths = false;
  std::string blind_keys = {};
  std::string envelope = {};
  std::string queue = {};
};

class LocalClient::Channel final : public ClientChannel {
 public:
  Channel(ClientContext* client, Shared* shared) : ClientChannel(client, 1), shared_(*shared) {}

  void Publish(Outgoing message) {
    outgoing_.push_back(std::move(message));
    if (publisher().state() == Publisher::State::kReady) OnRoom();
  }
  void AwaitConfirms(DoneFn done) {
    confirmed_ = std::move(done);
    FlushLater();
  }
  void HideDeliveries() { hides_deliveries_ = true; }
  void Release() override {
    if (std::exchange(hides_deliveries_, false))
      Settle(0, /*multiple=*/true, queue::Verdict::kUndelivered, nullptr);
    shared_.channel = nullptr;
    ClientChannel::Release();
  }
  void Fail(const amqp::ReplyError& error) {
    ReportError(error);
    outgoing_.clear();
    shared_.channel = nullptr;
    shared_.Fail(error);
  }

  void FlushLater() override {
    if (std::exchange(wants_flush_, true)) return;
    client().platform().post(Guard([this] {
      wants_flush_ = false;
      FlushConsumers();
      publisher().SendConfirms(
          [](uint64_t, bool) {},
          [this](uint64_t, bool) {
            Fail(held_back_.value_or(
                amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, "a queue refused the message")));
          });
      if (!outgoing_.empty() || publisher().confirms().undecided() > 0) return;
      std::exchange(confirmed_, nullptr)(std::nullopt);
    }));
  }

 private:
  void OnRoom() override {
    while (!outgoing_.empty() && publisher().state() == Publisher::State::kReady) {
      const Outgoing& next = outgoing_.front();
      const Refusal refusal =
          publisher().Publish({.exchange = next.exchange,
                               .routing_key = next.routing_key,
                               .properties = next.properties,
                               .body = next.body,
                               .mandatory = true,
                               .wants_confirm = true,
                               .moved_to = next.queue.empty() ? nullptr : &next.queue,
                               .envelope = next.envelope,
                               .is_republished = next.is_republished,
                               .had_deaths = next.had_deaths,
                               .blind_keys = next.blind_keys});
      if (refusal || held_back_) return Fail(refusal ? *refusal : *held_back_);
      if (publisher().state() != Publisher::State::kAwaitsAccess) outgoing_.pop_front();
    }
  }
  // A request must not wait for as long as the standby is away.
  void OnHeldBack(std::vector<QueuePointer> queues) override {
    if (queues.front()->standby_lag_max == 0) {
      held_back_ = amqp::Refuse(amqp::ReplyCode::kResourceError,
                                absl::StrCat("a restore moves held messages to queue '",
                                             queues.front()->name, "'; publish again later"));
      return;
    }
    held_back_ = amqp::Refuse(
        amqp::ReplyCode::kResourceError,
        absl::StrCat("publishers are blocked: the standby is too far behind for queue '",
                     queues.front()->name, "'; see `warrenctl standby status`"));
  }
  void OnRefusedByQuota(const QuotaWait& why) override {
    held_back_ =
        amqp::Refuse(amqp::ReplyCode::kResourceError, client().quota()->WhyStopped(why.cause));
  }
  void OnAccessDecided() override { OnRoom(); }
  void OnReturned(const MessageHead&, const base::Bytes&) override {
    shared_.Update([this] { shared_.is_routed = false; });
  }
  void Deliver(const Deliveries& deliveries) override {
    for (const replication::DeliveredMessage& message : deliveries.messages) {
      absl::StatusOr<Received> received =
          ToReceived(*deliveries.consumer->handle()->queue(), message);
      if (!received.ok()) return Fail(Unreadable(received.status()));
      shared_.unread_bytes += message.content.size();
      shared_.Update(
          [&] { shared_.received.emplace_back(*std::move(received), message.content.size()); });
    }
  }
  void OnCancelledByBroker(const std::string&, ConsumerEnd) override {
    shared_.Fail(amqp::Refuse(amqp::ReplyCode::kNotFound, "the broker has ended the consumer"));
  }

  Shared& shared_;
  std::deque<Outgoing> outgoing_;
  Refusal held_back_;
  DoneFn confirmed_;
  bool wants_flush_ = false;
  bool hides_deliveries_ = false;
};

class LocalClient::Connection final : public ClientContext {
 public:
  Connection(const ClientPlatform* platform, uint64_t id, Peer peer, Shared* shared)
      : ClientContext(
            platform, id, std::move(peer),
            {.name = "Direct", .version = "0-9-1", .label = "amqp091", .is_request = true}),
        shared_(*shared) {}

  void Open(PrincipalPointer principal, const std::string& vhost, std::shared_ptr<Auditor> auditor,
            DoneFn done) {
    SetAuditor(auditor ? std::move(auditor) : std::make_shared<Auditor>(platform().audit, Actor()));
    LogInAs(std::move(principal));
    EnterVhost(vhost, [this, done = std::move(done)](Refusal refusal) mutable {
      if (!refusal) refusal = AdmitChannel();
      if (refusal) return done(std::move(refusal));
      auto channel = std::make_unique<Channel>(this, &shared_);
      shared_.channel = channel.get();
      AddChannel(std::move(channel));
      done(std::nullopt);
    });
  }
  // A single request of an administrator is executed during an alarm.
  Refusal CheckAlarm() const {
    if (alarm().empty() || principal()->HasTag(*platform().topology(), "administrator"))
      return std::nullopt;
    return amqp::Refuse(amqp::ReplyCode::kResourceError,
                        absl::StrCat("publishers are blocked: ", alarm()));
  }
  Refusal CheckRates(const Outgoing& message) const {
    const QuotaWait wait =
        quota()->DelayOf(MessageDemand(1, message.properties.size() + message.body.size()));
    if (wait.time <= kRequestDelayMax) return std::nullopt;
    return amqp::Refuse(amqp::ReplyCode::kResourceError, quota()->WhyStopped(wait.cause));
  }
  void Disconnect(std::string_view reason) override {
    shared_.Fail(amqp::Refuse(amqp::ReplyCode::kConnectionForced, reason));
    Leave([] {});
  }
  bool TakesMessages() const override { return shared_.unread_bytes < kUnreadBytesMax; }
  bool TakesReplies() const override { return false; }
  using ClientContext::End;
  using ClientContext::Leave;

 private:
  void Wake() override {}

  Shared& shared_;
};

LocalClient::LocalClient(Broker* broker, const Peer& peer, PrincipalPointer principal,
                         std::string vhost, std::shared_ptr<Auditor> auditor)
    : broker_(*broker), shard_(NextShard(*broker)), shared_(std::make_shared<Shared>()) {
  refusal_ = Wait(kRequestTimeout, [shard = &broker->on(shard_), shared = shared_, peer,
                                    principal = std::move(principal), vhost = std::move(vhost),
                                    auditor = std::move(auditor)](DoneFn done) {
    shared->connection = shard->NewClient<Connection>(peer, shared.get());
    if (shared->connection != nullptr)
      return shared->connection->Open(principal, vhost, auditor, std::move(done));
    if (const std::string why = shard->WhyNotActiveSite(); !why.empty())
      return done(
          amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, why + "; use the active site"));
    done(amqp::Refuse(amqp::ReplyCode::kInternalError,
                      "the node has reached its limit on connections, or is stopping"));
  });
}

// Calls begin(done) on the shard. Waits until `done` is called, or the client has failed.
Refusal LocalClient::Wait(absl::Duration timeout, absl::AnyInvocable<void(DoneFn)> begin) {
  std::unique_lock lock(shared_->mutex);
  const uint64_t before = shared_->answers;
  lock.unlock();
  broker_.node().Post(shard_, [weak = std::weak_ptr(shared_),
                               begin = std::move(begin)](replication::Shard&) mutable {
    begin([weak](const Refusal& refusal) {
      const std::shared_ptr<Shared> shared = weak.lock();
      if (shared == nullptr) return;
      if (refusal && shared->channel != nullptr) return shared->channel->Fail(*refusal);
      if (refusal) return shared->Fail(*refusal);
      shared->Update([&] { ++shared->answers; });
    });
  });
  lock.lock();
  const auto is_done = [&] { return shared_->answers > before || shared_->refusal.has_value(); };
  if (base::WaitFor(shared_->changed, lock, timeout, is_done)) return shared_->refusal;
  return amqp::WithUnknownOutcome(
      amqp::Refuse(amqp::ReplyCode::kInternalError, "the node did not answer in time"));
}

Refusal LocalClient::Run(absl::AnyInvocable<void(Channel&, DoneFn)> request) {
  if (refusal_) return refusal_;
  return refusal_ = Wait(kRequestTimeout,
                         [shared = shared_, request = std::move(request)](DoneFn done) mutable {
                           if (shared->channel == nullptr) return;  // The client has failed.
                           shared->channel->SendSettlement();
                           request(*shared->channel, std::move(done));
                         });
}

void LocalClient::Post(absl::AnyInvocable<void(Channel&)> task) {
  if (refusal_) return;
  broker_.node().Post(shard_,
                      [shared = shared_, task = std::move(task)](replication::Shard&) mutable {
                        if (shared->channel != nullptr) task(*shared->channel);
                      });
}

Refusal LocalClient::Declare(absl::AnyInvocable<void(Declarer&, DoneFn)> request) {
  return Run([request = std::move(request)](Channel& channel, DoneFn done) mutable {
    request(channel.declarer(), std::move(done));
  });
}

void LocalClient::Publish(std::string exchange, std::string routing_key,
                          const amqp::Properties& properties, base::Bytes body) {
  Send({.exchange = std::move(exchange),
        .routing_key = std::move(routing_key),
        .properties = properties.Encode(),
        .body = base::BytesChain(std::move(body))});
}

void LocalClient::Republish(const Received& message, std::string queue) {
  const Message stored = Message::Parse(message.content).value();  // Get() has parsed it before.
  Send({.exchange = message.exchange,
        .routing_key = message.routing_key,
        .properties = std::string(stored.properties()),
        .body = base::BytesChain(message.body),
        .is_republished = true,
        .had_deaths = message.has_deaths,
        .blind_keys = JoinKeys(stored.BlindKeys()),
        .envelope = std::string(stored.envelope()),
        .queue = std::move(queue)});
}

void LocalClient::Send(Outgoing message) {
  Post([shared = shared_.get(), message = std::move(message)](Channel& channel) mutable {
    if (const Refusal refusal = shared->connection->CheckAlarm()) return channel.Fail(*refusal);
    if (const Refusal refusal = shared->connection->CheckRates(message))
      return channel.Fail(*refusal);
    channel.Publish(std::move(message));
  });
}

Refusal LocalClient::AwaitConfirms(bool* routed) {
  if (Run([](Channel& channel, DoneFn done) { channel.AwaitConfirms(std::move(done)); }))
    return refusal_;
  const std::lock_guard lock(shared_->mutex);
  *routed = std::exchange(shared_->is_routed, true);
  return std::nullopt;
}

Refusal LocalClient::Get(std::string queue, std::optional<Received>* message) {
  const auto got = std::make_shared<std::optional<Received>>();
  Run([queue = std::move(queue), got, shared = shared_.get()](Channel& channel, DoneFn done) {
    channel.Get(queue, /*no_ack=*/false,
                [got, shared, done = std::move(done)](DirectoryResult<Fetched> result) mutable {
                  if (const auto* const error = std::get_if<amqp::ReplyError>(&result))
                    return done(*error);
                  const Fetched& fetched = std::get<Fetched>(result);
                  if (fetched.message == nullptr) return done(std::nullopt);
                  shared->sources.insert(fetched.queue->group);
                  absl::StatusOr<Received> received = ToReceived(*fetched.queue, *fetched.message);
                  if (!received.ok()) return done(Unreadable(received.status()));
                  received->delivery_tag = fetched.tag.value();
                  received->messages_left = fetched.ready_left;
                  *got = *std::move(received);
                  done(std::nullopt);
                });
  });
  *message = refusal_ ? std::nullopt : std::move(*got);
  return refusal_;
}

void LocalClient::HideDeliveries() {
  Post([](Channel& channel) { channel.HideDeliveries(); });
}

void LocalClient::Settle(uint64_t delivery_tag, queue::Verdict verdict) {
  Post([delivery_tag, verdict](Channel& channel) {
    const Refusal refusal = channel.Settle(delivery_tag, /*multiple=*/false, verdict, nullptr);
    if (refusal) channel.Fail(*refusal);
  });
}

Refusal LocalClient::Consume(std::string queue) {
  return Run([queue = std::move(queue)](Channel& channel, DoneFn done) {
    Consumer::Options options;
    options.tag = "local";
    options.no_ack = true;
    channel.Consume(
        queue, std::move(options),
        [done = std::move(done)](const auto& result) mutable { done(RefusalOf(result)); });
  });
}

Refusal LocalClient::Receive(absl::Duration timeout, std::optional<Received>* message) {
  message->reset();
  if (refusal_) return refusal_;
  std::unique_lock lock(shared_->mutex);
  base::WaitFor(shared_->changed, lock, timeout,
                [this] { return !shared_->received.empty() || shared_->refusal.has_value(); });
  if (shared_->received.empty()) return refusal_ = shared_->refusal;
  auto [received, bytes] = std::move(shared_->received.front());
  shared_->received.pop_front();
  lock.unlock();
  *message = std::move(received);
  const size_t before = shared_->unread_bytes.fetch_sub(bytes);
  if (before >= kUnreadBytesMax && before - bytes < kUnreadBytesMax) {
    Post([](Channel& channel) { channel.FlushLater(); });
  }
  return std::nullopt;
}

void LocalClient::Close() {
  if (shared_ == nullptr) return;
  if (!refusal_) {
    refusal_ = Wait(kLeaveTimeout, [shared = shared_](DoneFn done) {
      shared->connection->Leave([done = std::move(done)]() mutable { done(std::nullopt); });
    });
  }
  broker_.node().Do(shard_, [this](replication::Shard&) {
    auto caught_up = [shared = shared_] { shared->Update([&] { shared->is_caught_up = true; }); };
    if (shared_->connection == nullptr) return caught_up();
    shared_->connection->End("");
    CatchUp(shared_->connection->platform().handles, shared_->sources, std::move(caught_up));
    shared_->connection.reset();
  });
  {  // Also after a refusal: the caller may report the messages that it has moved before.
    std::unique_lock lock(shared_->mutex);
    base::WaitFor(shared_->changed, lock, kLeaveTimeout, [this] { return shared_->is_caught_up; });
  }
  shared_.reset();
  if (!refusal_) refusal_ = amqp::Refuse(amqp::ReplyCode::kInternalError, "the client is closed");
}

}  // namespace warren::broker
