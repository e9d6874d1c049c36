#include "links/transfer.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "links/amqp10/translated_channel.h"

namespace warren::links {
namespace {

namespace client = amqp::client;
using cluster::LinkAckMode;
using Demand = SourceConsumer::Demand;

constexpr absl::Duration kTick = absl::Seconds(1);
constexpr absl::Duration kCountInterval = absl::Seconds(5);
constexpr absl::Duration kRebindInterval = absl::Seconds(3);
constexpr absl::Duration kWatchedRebindInterval = absl::Minutes(1);
// After a node has failed, a broker keeps the consumer of its link for at most three heartbeats.
constexpr absl::Duration kOldConsumerMax = absl::Seconds(35);
// The other workers of a shovel have cancelled their consumers after this time, also on other
// nodes.
constexpr absl::Duration kSiblingsEndMax = absl::Seconds(2);
constexpr absl::Duration kEndLookPause = absl::Milliseconds(50);
constexpr size_t kOverheadBytes = 256;  // Of each held message, so that empty ones count, too.

SourceConsumer::Options SourceOf(const Transfer::Options& options) {
  SourceConsumer::Options source = options.source;
  source.prefetch = PrefetchFor(options.rate_limit, source.prefetch);
  source.consumer.ack = options.ack_mode == LinkAckMode::kNoAck ? client::AckMode::kAutomatic
                                                                : client::AckMode::kManual;
  return source;
}

}  // namespace

Transfer::Transfer(LinkRun* run, Options options, std::shared_ptr<client::Channel> channel,
                   MakeSink make_sink)
    : run_(run),
      options_(std::move(options)),
      created_(run->Now()),
      source_(run, SourceOf(options_), std::move(channel),
              {.delivered =
                   [this](const client::DeliveryView& message) {
                     Hold(message);
                     Update();
                   },
               .changed = [this] { Update(); }}),
      isolated_(run, options_.refused_queue,
                [this](const HeldMessage& message) {
                  ++run_->counters().set_aside;
                  Settle(message);
                  pace_->Set(absl::ZeroDuration(), [this] { Update(); });
                }),
      sink_(make_sink(SinkEvents())),
      commands_(run, End::kSource),
      tick_(run->MakeTimer()),
      pace_(run->MakeTimer()),
      is_wanted_(options_.is_wanted),
      rebound_at_(created_) {
  if (options_.rate_limit > 0) limit_.emplace(options_.rate_limit);
}

MessageSink::Events Transfer::SinkEvents() {
  MessageSink::Events events;
  events.opened = [this] {
    is_open_ = true;
    Update();
  };
  events.failed = [this](const absl::Status& why) { OnSinkFailed(why); };
  events.settled = [this](const HeldMessage& message, auto fate) { OnSettled(message, fate); };
  events.refused = [this](HeldMessage message, const std::string& why) {
    OnRefused(std::move(message), why);
  };
  events.answered = [this] {
    is_doubted_ = false;
    Update();
  };
  return events;
}

void Transfer::Start() {
  LinkMemory& memory = run_->memory();
  const std::string& queue = options_.source.consumer.queue;
  if (!memory.queue.empty() && memory.queue != queue) {
    memory.near_limit.Discard(run_->log(), "the link has another source queue");
    StreamPosition position = std::move(memory.stream_position);  // It knows the new queue.
    memory = {};
    memory.stream_position = std::move(position);
  }
  memory.queue = queue;
  const uint32_t limit = options_.source.delivery_limit;
  if (std::exchange(memory.delivery_limit, limit) != limit) memory.near_limit.KeepOnlyDropped();
  memory.near_limit.Resend([this](const client::DeliveryView& copy) {
    Hold(copy);
    ++held_.copies;
  });
  sink_->Open();
  Tick();
}

void Transfer::SetWanted(bool is_wanted) {
  is_wanted_ = is_wanted;
  Update();
}

void Transfer::SetSharing(bool shares) {
  if (std::exchange(shares_, shares) == shares) return;
  source_.SetSharing(shares);
  if (!shares) returns_.OnEarlierRunEnded(run_->Now(), held_.bytes);
}

void Transfer::Drain(base::Callback<void()> drained) {
  drained_ = std::move(drained);
  ends_consumer_ = !is_draining_ && source_.MustEndBeforeStop();
  if (ends_consumer_ && options_.source.has_siblings && !return_at_)
    return_at_ = run_->Now() + kSiblingsEndMax;
  if (!ends_consumer_) StopSending();
  Update();
}

void Transfer::StopSending() {
  ends_consumer_ = false;
  is_draining_ = true;
  sink_->Stop();
}

// ---- Messages -----------------------------------------------------------------------------------

void Transfer::Hold(const client::DeliveryView& message) {
  const size_t bytes = kOverheadBytes + message.properties.size() + message.body.size();
  if (shares_) returns_.OnSharedDelivery(run_->Now());
  const bool is_returned = message.redelivered && (shares_ || returns_.is_collecting());
  if (is_returned) returns_.OnReturned(run_->Now());
  (is_returned ? returned_ : waiting_).PushBack({.content = KeptMessage(message), .bytes = bytes});
  ++held_.messages;
  held_.bytes += bytes;
}

void Transfer::OnSettled(const HeldMessage& message, MessageSink::Fate fate) {
  if (fate == MessageSink::Fate::kAccepted) {
    if (options_.on_accepted) options_.on_accepted();
    is_doubted_ = false;
    if (held_.copies == 0 && !source_.SeesManyReturns()) run_->memory().has_failed = false;
  } else {
    ++run_->counters().dropped;
  }
  if (message.is_isolated) isolated_.OnAccepted(message);
  Settle(message);
}

void Transfer::OnRefused(HeldMessage message, const std::string& why) {
  ++run_->counters().refused;
  // Other messages can pass this one.
  if (held_.copies == 0 && !source_.SeesManyReturns()) run_->memory().has_failed = false;
  const bool rejects = options_.rejects_refused && options_.refused_queue.empty();
  if (!message.is_isolated) {
    run_->log().Warning("link.message_refused", {{"bytes", message.content.view().body.size()},
                                                 {"why", why},
                                                 {"action", rejects ? "rejected" : "isolated"}});
  }
  if (!rejects) return isolated_.Add(std::move(message), why);
  ++run_->counters().dropped;
  if (!NearLimit::IsCopy(message.content.tag())) source_.Reject(message.content.tag());
  Release(message);
}

void Transfer::Settle(const HeldMessage& message) {
  if (!NearLimit::IsCopy(message.content.tag())) source_.Settle(message.content.tag());
  Release(message);
}

void Transfer::Release(const HeldMessage& message) {
  --held_.messages;
  held_.bytes -= message.bytes;
  NearLimit& near_limit = run_->memory().near_limit;
  const bool is_copy = NearLimit::IsCopy(message.content.tag());
  if (is_copy) --held_.copies;
  const bool was_dropped = near_limit.Remove(message.content.tag());
  if (!is_copy || was_dropped) ++run_->counters().settled;
}

// Without acknowledgements, the source would go on sending messages that cannot be returned.
void Transfer::OnSinkFailed(const absl::Status& why) {
  is_open_ = is_reported_ = false;
  is_doubted_ = true;
  if (options_.ack_mode == LinkAckMode::kNoAck) return run_->FailAt(End::kDestination, why);
  run_->OnDestinationFailed(why);
  Update();
}

// Does everything that the latest events have made possible.
void Transfer::Update() {
  if (run_->IsOver() || std::exchange(is_updating_, true)) return;
  // The single message of a probe would return behind the others.
  const bool sends =
      ends_consumer_ ? held_.messages == 1 && !options_.source.has_siblings : !is_draining_;
  if (sends) SendWaiting();
  source_.Update(DemandOnSource());
  if (ends_consumer_ && !source_.is_consuming() && !source_.is_changing()) StopSending();
  is_updating_ = false;
  // A handover needs the answers and the returns that are behind the messages, and RabbitMQ closes
  // a connection that is not read for 30 s. So only the node's limit applies then.
  const bool hands_over = shares_ || returns_.is_collecting() || is_handing_over_ || ends_consumer_;
  const size_t stuck_bytes = hands_over ? held_.bytes : isolated_.bytes();
  // NearLimit counts the copies. The link holds no other messages meanwhile.
  held_.copies > 0 ? run_->SetHeldBytes(0, 0)
                   : run_->SetHeldBytes(held_.bytes - stuck_bytes, stuck_bytes);
  const bool awaits_siblings = return_at_ && held_.messages > 0 && run_->Now() < *return_at_;
  if (ends_consumer_ || awaits_siblings) pace_->Set(kEndLookPause, [this] { Update(); });
  if (source_.is_changing()) return;
  if (is_draining_) {
    if (!sink_->AwaitsAnswers() && !awaits_siblings) std::exchange(drained_, nullptr)();
  } else if (is_open_ && held_.copies == 0 && source_.IsDone()) {
    run_->Finish();
  } else if (is_open_ && !is_reported_ && (!is_doubted_ || held_.messages == isolated_.size())) {
    is_reported_ = true;
    run_->OnDestinationWorks();
  }
}

// Other brokers count neither a cancelled consumer nor its messages. If this node failed then, the
// next one would take the queue for empty, and finish. So the consumer stays while messages are
// on their way.
Demand Transfer::DemandOnSource() const {
  if (ends_consumer_) return Demand::kEnd;
  if (options_.when_empty == WhenEmpty::kFinish && !source_.is_warren() && source_.is_consuming()) {
    if (is_draining_ ? sink_->AwaitsAnswers() : held_.messages > 0) return Demand::kStay;
  }
  // Otherwise acknowledgements could still wait when the connection closes.
  if (is_draining_ && source_.EndsQuietly()) return Demand::kStay;
  if (returns_.is_collecting() && !is_draining_) return Demand::kKeep;
  // With a limit, the last acknowledgements wait until the consumer is cancelled.
  if (!is_wanted_ || (is_draining_ && options_.source.messages_max)) return Demand::kNone;
  const bool takes =
      is_open_ || (options_.source_expires && options_.ack_mode == LinkAckMode::kOnConfirm);
  return takes && held_.copies == 0 && !is_draining_ ? Demand::kTake : Demand::kKeep;
}

// At a Warren source, the end of the sharing has renewed the consumer already. A single active
// consumer gets the returned messages first.
bool Transfer::AwaitsEarlierRun() {
  if (!returns_.is_collecting()) return shares_;
  const bool needs_credit =
      source_.IsFull() && !source_.is_warren() && !options_.source.must_not_cancel;
  if (returns_.Look(run_->Now(), {held_.bytes, source_.is_changing(), needs_credit}))
    source_.Renew();
  if (!returns_.is_collecting()) return false;
  pace_->Set(returns_.next_look() - run_->Now(), [this] { Update(); });
  return true;
}

void Transfer::SendWaiting() {
  isolated_.Retry(sink_.get());
  if (AwaitsEarlierRun()) return;
  while (!(returned_.empty() && waiting_.empty()) && sink_->HasRoom()) {
    if (limit_ && !limit_->Take(run_->Now())) {
      return pace_->Set(limit_->next() - run_->Now(), [this] { Update(); });
    }
    base::Ring<HeldMessage>& next = returned_.empty() ? waiting_ : returned_;
    HeldMessage message = std::move(next.front());
    next.PopFront();
    sink_->Send(std::move(message));
  }
}

// ---- Periodic work ------------------------------------------------------------------------------

void Transfer::Tick() {
  if (run_->IsOver()) return;
  tick_->Set(kTick, [this] { Tick(); });
  source_.Tick();
  sink_->Tick();
  isolated_.Tick();
  Update();
  if (run_->IsOver() || commands_.is_busy() || run_->Now() < next_count_) return;
  if (options_.when_empty == WhenEmpty::kContinue) next_count_ = run_->Now() + kCountInterval;
  commands_.FindQueue(options_.source.consumer.queue, [this](const auto& reply) {
    if (reply.ok()) return OnCounted(*reply);
    if (absl::IsNotFound(reply.status())) source_.Fail(reply.status());
  });
}

// One count of 0 does not prove that the queue is empty: a delivery may be on its way, or the
// consumer of an earlier attempt may still hold messages. A queue of Warren without a majority
// reports 0 messages, but then it does not count this link's consumer either.
void Transfer::OnCounted(const client::Reply& queue) {
  if (queue.messages != kUnknownMessages) run_->SetBacklog(queue.messages);
  other_consumers_ = queue.consumers - (queue.consumers > 0 && source_.is_consuming() ? 1 : 0);
  const bool is_alone = other_consumers_ == 0 || run_->Now() - created_ > kOldConsumerMax;
  const bool is_empty = queue.messages == 0 && held_.messages == 0 && is_alone &&
                        source_.is_consuming() && (queue.consumers > 0 || !source_.is_warren());
  const bool was_empty = taken_when_empty_ == source_.taken();
  taken_when_empty_ = is_empty ? std::optional(source_.taken()) : std::nullopt;
  if (!is_empty || !was_empty || options_.when_empty == WhenEmpty::kContinue) return;
  if (options_.when_empty == WhenEmpty::kFinish) return Drain([this] { run_->Finish(); });
  is_wanted_ = false;
  Drain([this] {
    commands_.DeleteQueue(options_.source.consumer.queue, [this](const auto& reply) {
      reply.ok() ? run_->Finish() : run_->Fail(reply.status());
    });
  });
}

bool Transfer::IsRebindDue() {
  const bool is_watched = was_exchange_watched_ && source_.WatchesExchange();
  if (run_->Now() < rebound_at_ + (is_watched ? kWatchedRebindInterval : kRebindInterval)) {
    return false;
  }
  rebound_at_ = run_->Now();
  was_exchange_watched_ = source_.WatchesExchange();
  return true;
}

std::vector<client::BindingSpec> Transfer::TakeRemovedBindings() {
  if (is_draining_) return {};
  return source_.TakeRemovedBindings();
}

// ---- Status -------------------------------------------------------------------------------------

std::string Transfer::Problem() const {
  if (std::string problem = source_.StreamProblem(); !problem.empty()) return problem;
  std::string text = isolated_.Problem();
  if (text.empty()) text = sink_->Problem();
  if (!text.empty()) text = absl::StrCat("destination ", run_->Uri(End::kDestination), ": ", text);
  const bool is_stuck_probe = isolated_.size() > 0 && source_.WaitsForProbe();
  if (held_.copies == 0 && !is_stuck_probe) return text;
  return absl::StrCat(text, text.empty() ? "" : "; ",
                      "the link takes no messages until the destination accepts one, because the "
                      "source would soon drop them: its delivery limit is assumed to be ",
                      options_.source.delivery_limit);
}

void Transfer::Describe(LinkStatus* status) const {
  status->held_messages = held_.messages;
  status->held_bytes = held_.bytes;
  status->isolated_messages = isolated_.size();
}

}  // namespace warren::links
