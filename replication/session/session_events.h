// SessionEvents: collects the events of a session until its state is consistent.
#pragma once

#include <utility>
#include <variant>
#include <vector>

#include "replication/session/session.h"

namespace warren::replication {

// Thread safety: a plain value.
class SessionEvents {
 public:
  void Published(const PublishOutcome& outcome);  // Merged with the previous outcome if possible.
  void Delivered(ConsumerNumber consumer, std::vector<DeliveredMessage> messages) {
    events_.emplace_back(Delivery{consumer, std::move(messages)});
  }
  void Consumer(ConsumerNumber consumer, queue::ConsumerEventKind kind) {
    events_.emplace_back(ConsumerNews{.consumer = consumer, .kind = kind});
  }
  void Lost(ConsumerNumber consumer, queue::KeyRange keys) {
    events_.emplace_back(LostKeys{.consumer = consumer, .keys = keys});
  }
  void Got(GetOutcome outcome) { events_.emplace_back(std::move(outcome)); }
  void Room() { room_ = true; }
  void CaughtUp(bool carried_out) { events_.emplace_back(CatchUp{carried_out}); }
  void Ended(absl::Status why) { events_.emplace_back(std::move(why)); }

  // Reports all events, including those that are added meanwhile. Has no effect if it is already
  // running. If `listener` is null, the events are discarded.
  void Notify(SessionListener* listener);

 private:
  struct Delivery {
    ConsumerNumber consumer;
    std::vector<DeliveredMessage> messages;
  };
  struct CatchUp {
    bool carried_out = false;
  };
  using Event = std::variant<Delivery, ConsumerNews, LostKeys, GetOutcome, CatchUp, absl::Status>;

  void NotifyOne(const Event& event, SessionListener* listener);

  std::vector<PublishOutcome> published_;
  std::vector<Event> events_;
  bool room_ = false;
  bool telling_ = false;
};

}  // namespace warren::replication
