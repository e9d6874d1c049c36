#include "chaos/standby/workers.h"

#include <map>
#include <set>
#include <string>
#include <utility>

#include "amqp/properties.h"
#include "amqp/table.h"
#include "chaos/standby/definitions.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

using broker_sim::ReceivedMessage;

constexpr size_t kUnconfirmedMax = 50;

// Publishes to one stage. In stage 0 it makes the jobs, and otherwise takes them from the previous.
class Worker final : public SiteUser {
 public:
  Worker(const UserGround& ground, size_t stage) : SiteUser(ground), stage_(stage) {}

  bool IsDone() const override { return unconfirmed_.empty(); }

  void OnOpen() override {
    client_.Call(amqp::ConfirmSelect{}, IgnoreReply);
    if (stage_ == 0) return Produce();
    client_.Call(amqp::BasicQos{.prefetch_count = static_cast<uint16_t>(rng_.Between(5, 50))},
                 IgnoreReply);
    client_.Call(amqp::BasicConsume{.queue = ground_.setup.chain[stage_ - 1]}, IgnoreReply);
  }

  void OnLost() override {
    unconfirmed_.clear();
    returned_.clear();
    User::OnLost();
  }

  void OnMessage(const ReceivedMessage& message) override {
    const size_t stage = message.returned ? stage_ : stage_ - 1;
    const std::optional<MessageId> id = ground_.book.Deliver(stage, message.body);
    if (id && message.returned) returned_.insert(*id);
    if (id && !message.returned)
      PublishAfter(ground_.setup.work_time, ground_.book.JobOf(*id), message.tag);
  }

  void OnConfirm(uint64_t last, bool multiple, bool is_confirmed) override {
    const auto first = multiple ? unconfirmed_.begin() : unconfirmed_.lower_bound(last);
    const auto end = unconfirmed_.upper_bound(last);
    for (auto at = first; at != end; ++at) {
      const auto [id, tag] = at->second;
      const bool is_stored = returned_.erase(id) == 0 && is_confirmed;
      if (is_stored) ground_.book.Confirm(ground_.side, id);
      if (stage_ == 0) continue;
      if (is_stored) client_.Tell(amqp::BasicAck{.delivery_tag = tag});
      if (!is_stored) PublishAfter(Milliseconds(200), ground_.book.JobOf(id), tag);
    }
    unconfirmed_.erase(first, end);
  }

 private:
  void Produce() {
    if (is_finishing_) return;
    ActLater([this] { Produce(); });
    if (unconfirmed_.size() >= kUnconfirmedMax) return;
    for (uint64_t count = rng_.Between(1, 2); count > 0; --count) {
      const bool is_in_both = ground_.setup.confirms_in_both && WaitsForStandby();
      Publish(ground_.book.NewJob(ground_.side, is_in_both), /*tag=*/0);
    }
  }

  void PublishAfter(Duration delay, JobId job, uint64_t tag) {
    Later(delay, [this, job, tag] { Publish(job, tag); });
  }

  void Publish(JobId job, uint64_t tag) {
    const size_t padding = rng_.Below(rng_.OneIn(50) ? 6000 : 100);
    const MessageId id = ground_.book.Publish(ground_.side, job, stage_, padding);
    amqp::BasicPublish method{.routing_key = ground_.setup.chain[stage_], .mandatory = true};
    amqp::Properties properties;
    properties.delivery_mode = amqp::kPersistent;
    if (stage_ == 1 && ground_.setup.has_delays) {
      method.exchange = kDelayingExchange;
      properties.headers = amqp::Table{{"x-delay", static_cast<int64_t>(rng_.Below(1500))}};
    }
    unconfirmed_[client_.Publish(method, properties, ground_.book.BodyOf(id))] = {id, tag};
  }

  const size_t stage_;
  std::map<uint64_t, std::pair<MessageId, uint64_t>> unconfirmed_;  // With the tags to acknowledge.
  std::set<MessageId> returned_;  // Their queue was lost, and is not declared again yet.
};

class Reader final : public SiteUser {
 public:
  using SiteUser::SiteUser;

  void OnOpen() override {
    read_.clear();
    next_offset_ = 0;
    losses_ = ground_.book.losses();
    const std::string arguments = amqp::EncodeTable({{"x-stream-offset", "first"}});
    client_.Call(amqp::BasicQos{.prefetch_count = 4 * kAckEvery}, IgnoreReply);
    client_.Call(amqp::BasicConsume{.queue = ground_.setup.chain.back(),
                                    .arguments = amqp::TableView(arguments)},
                 IgnoreReply);
  }

  void OnMessage(const ReceivedMessage& message) override {
    if (losses_ != ground_.book.losses()) return Reconnect();  // The stream may have gone back.
    const std::optional<MessageId> id = ground_.book.Deliver(kStages - 1, message.body);
    if (!id) return;
    const amqp::Properties properties = amqp::Properties::DecodeValid(message.properties);
    const auto offset =
        static_cast<uint64_t>(*properties.headers->Find("x-stream-offset")->AsInteger());
    const uint64_t expected = next_offset_++;
    if (offset != expected || (!read_.insert(*id).second && !ground_.book.accepts_duplicates())) {
      world_->timeline().Violated(
          "StreamHasNoGapsOrDuplicates",
          fmt::format("message {} has offset {}, after {} others", *id, offset, expected));
    }
    ground_.book.ReadResult(ground_.side, offset, *id);
    if (message.tag % kAckEvery == 0)
      client_.Tell(amqp::BasicAck{.delivery_tag = message.tag, .multiple = true});
  }

 private:
  static constexpr uint16_t kAckEvery = 50;
  std::set<MessageId> read_;
  uint64_t next_offset_ = 0;
  uint64_t losses_ = 0;  // Before this connection.
};

// Only the digests and the definitions show what becomes of these queues.
class Declarer final : public SiteUser {
 public:
  using SiteUser::SiteUser;
  void OnOpen() override { ChangeLater(); }

 private:
  void ChangeLater() {
    Later(ground_.setup.change_every, [this] {
      if (is_finishing_) return;
      const std::string name = fmt::format("extra-{}", rng_.Below(3));
      client_.Call(amqp::QueueDelete{.queue = name}, [this, name](const amqp::Method&) {
        rng_.OneIn(3) ? ChangeLater() : Declare(name);
      });
    });
  }

  amqp::Table DrawArguments() {
    switch (rng_.Below(ground_.setup.MayLose() ? 3 : 5)) {
      case 0:
        return {{"x-queue-type", "stream"},
                {"x-max-length-bytes", 3000},
                {"x-stream-max-segment-size-bytes", 1000}};
      case 1:
        return {{"x-queue-type", "quorum"}, {"x-max-length", 5}};
      case 2:
        return {{"x-queue-type", "quorum"},
                {"x-message-ttl", 500},
                {"x-dead-letter-exchange", broker_sim::kByKey}};
      case 3:
        return {{"x-max-priority", 3}, {"x-expires", 3000}};
      default:
        return {};
    }
  }

  void Declare(const std::string& name) {
    const std::string arguments = amqp::EncodeTable(DrawArguments());
    client_.Call(
        amqp::QueueDeclare{.queue = name, .durable = true, .arguments = amqp::TableView(arguments)},
        IgnoreReply);
    client_.Call(amqp::QueueBind{.queue = name, .exchange = "amq.fanout"},
                 [this](const amqp::Method&) { Fill(rng_.Below(8)); });
  }

  void Fill(uint64_t messages) {
    if (messages == 0) return ChangeLater();
    client_.Publish("amq.fanout", "", std::string(rng_.Below(600), '.'));
    ActLater([this, messages] { Fill(messages - 1); });
  }
};

}  // namespace

void AddWorkers(const UserGround& ground) {
  broker_sim::World* const world = ground.world;
  for (size_t stage = 0; stage < kStages; ++stage) {
    world->Add(std::make_unique<Worker>(ground, stage));
  }
  world->Add(std::make_unique<Reader>(ground));
  world->Add(std::make_unique<Declarer>(ground));
}

}  // namespace warren::standby_sim
