// Converts the state to an image and back.
#include <algorithm>
#include <utility>

#include "queue/machine/queue_state.h"

namespace warren::queue {

QueueState::QueueState(QueueImage image, PlantedBug planted_bug) : planted_bug_(planted_bug) {
  consumers_.Plant(planted_bug_);
  SetState(std::move(image));
}

QueueImage QueueState::TakeImage() const {
  QueueImage image;
  image.config = config_;
  image.version = version_;
  image.applied = applied_;
  image.now = now_;
  image.removed = removed_;
  image.last_used = use_.last;
  image.expiry_reported = use_.expiry_reported;
  image.messages = messages_;
  image.ready = ready_;
  image.tries = tries_;
  image.consumers = consumers_.all();
  image.active = consumers_.active();
  image.turns = consumers_.Turns();
  image.next_order = consumers_.next_order();
  image.sessions = sessions_.all();
  image.retrying = retrying_;
  image.dead_letters = dead_letters_;
  image.delayed_messages = delayed_messages_;
  image.delayed = delayed_;
  image.producers = producers_;
  image.deduplication = deduplication_;
  image.balance = balance_;
  image.eras = eras_;
  image.annotations = annotations_;
  image.salvaged = salvaged_;
  if (Planted<PlantedBug::kSnapshotForgetsAcks>()) {
    const uint64_t forgotten =
        std::min(balance_.in[Arrival::kPublished], balance_.out[Departure::kAcknowledged]);
    image.balance.in[Arrival::kPublished] -= forgotten;
    image.balance.out[Departure::kAcknowledged] -= forgotten;
  }
  return image;
}

void QueueState::SetState(QueueImage image) {
  config_ = image.config;
  version_ = image.version;
  applied_ = image.applied;
  now_ = image.now;
  removed_ = image.removed;
  use_.last = image.last_used;
  use_.expiry_reported = image.expiry_reported;
  messages_ = std::move(image.messages);
  ready_ = std::move(image.ready);
  tries_ = std::move(image.tries);
  retrying_ = std::move(image.retrying);
  dead_letters_ = std::move(image.dead_letters);
  delayed_messages_ = std::move(image.delayed_messages);
  delayed_ = std::move(image.delayed);
  producers_ = std::move(image.producers);
  deduplication_ = std::move(image.deduplication);
  balance_ = image.balance;
  eras_ = std::move(image.eras);
  annotations_ = std::move(image.annotations);
  salvaged_ = image.salvaged;
  outbox_ = Outbox();
  drained_.clear();

  sessions_ = Sessions();
  for (auto& [id, session] : image.sessions) sessions_.Restore(id, std::move(session));
  consumers_ = Consumers();
  consumers_.Plant(planted_bug_);
  for (const auto& [id, session] : sessions_.all()) {
    if (session.IsSuspected()) consumers_.SetTrusted(id, false);
  }
  for (auto& [id, consumer] : image.consumers) consumers_.Restore(std::move(consumer));
  for (const auto& [priority, order] : image.turns) consumers_.RestoreTurn(priority, order);
  consumers_.RestoreActive(image.active);
  consumers_.set_next_order(image.next_order);
  consumers_.UpdateActive(config_);
  consumers_.UpdateAll(config_);
  CountAll();
}

void QueueState::CountAll() {
  tallies_ = {};
  const auto count = [this](KeyRange keys, MessageTotals& tally) {
    tally += Count(keys);
    tallies_.persistent += {messages_.PersistentIn(keys), messages_.PersistentBytesIn(keys)};
  };
  const auto count_all = [this](const base::IntervalSet& keys, MessageTotals& tally) {
    const MessageTable::Totals totals = messages_.TotalsOf(keys);
    tally += {keys.size(), totals.bytes};
    tallies_.persistent += {totals.persistent, totals.persistent_bytes};
  };
  for (const ReadySet::Level& level : ready_.levels()) count_all(level.keys, tallies_.ready);
  for (const auto& [id, consumer] : consumers_.all()) {
    count_all(consumer.leases.keys(), tallies_.leased);
  }
  for (const auto& [key, due] : retrying_.by_key()) count({key, key}, tallies_.retrying);
  for (const auto& [number, letter] : dead_letters_.letters()) {
    count({letter.key, letter.key}, tallies_.dead);
  }
  for (const auto& [key, due] : delayed_.by_key()) {
    const MessageRecord record = delayed_messages_->Get(key);
    tallies_.delayed += {1, record.size};
    if (record.persistent) tallies_.persistent += {1, record.size};
  }
}

}  // namespace warren::queue
