#include "chaos/broker/purger.h"

#include <utility>
#include <variant>

#include "chaos/broker/world.h"
#include "fmt/format.h"

namespace warren::broker_sim {

std::string Purger::queue() const { return fmt::format("purged-{}-{}", number_, generation_); }

QueueHistory& Purger::history() const { return world_->ledger().HistoryOf(queue()); }

void Purger::OnOpen() {
  if (is_finishing_) return;
  is_busy_ = true;
  client_.Call(amqp::ConfirmSelect{}, [](const amqp::Method&) {});
  const bool is_quorum = (number_ + generation_) % 2 == 0 || world_->setup().MayLose();
  const std::string arguments = is_quorum ? QuorumArguments() : "";
  client_.Call(
      amqp::QueueDeclare{
          .queue = queue(), .durable = true, .arguments = amqp::TableView(arguments)},
      [this](const amqp::Method&) { Answered(); });
}

void Purger::OnLost() {
  if (std::exchange(is_busy_, false)) {
    ++generation_;
    messages_ = 0;
  }
  User::OnLost();
}

void Purger::Answered() {
  is_busy_ = false;
  ActLater([this] { Act(); });
}

void Purger::Act() {
  if (is_finishing_) return;
  if (rng_.OneIn(10)) return Reconnect();
  is_busy_ = true;
  const uint64_t choice = rng_.Below(6);
  if (choice < 3) {
    ++history().sent;
    client_.Publish("", queue(), "purged");
  } else if (choice == 3 && messages_ > 0) {
    client_.Call(amqp::QueueDelete{.queue = queue(), .if_empty = true},
                 [this](const amqp::Method&) { ExpectMessages(0); });
  } else {
    history().purged_max = history().stored;
    client_.Call(amqp::QueuePurge{.queue = queue()}, [this](const amqp::Method& reply) {
      ExpectMessages(std::get<amqp::QueuePurgeOk>(reply).message_count);
      history().purged += std::exchange(messages_, 0);
      Answered();
    });
  }
}

void Purger::ExpectMessages(uint32_t reported) {
  if (reported == messages_) return;
  world_->timeline().Violated(
      "RequestsRunOnce", fmt::format("queue {} had {} messages, but {} were confirmed since its "
                                     "last purge",
                                     queue(), reported, messages_));
}

void Purger::OnConfirm(uint64_t /*last*/, bool /*multiple*/, bool is_stored) {
  if (!is_stored) return Reconnect();
  ++messages_;
  ++history().stored;
  Answered();
}

void Purger::OnChannelClosed(uint16_t code, std::string_view text) {
  if (text.contains("no queue")) {
    return world_->timeline().Violated(
        "RefusalsAreFinal",
        fmt::format("queue {} is gone, although no deletion has succeeded", queue()));
  }
  if (text.contains("not empty")) is_busy_ = false;
  User::OnChannelClosed(code, text);
}

}  // namespace warren::broker_sim
