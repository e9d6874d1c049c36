#pragma once

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

#include "base/back_off.h"
#include "base/monotonic_time.h"
#include "links/link_logic.h"
#include "links/message_sink.h"

namespace warren::shovel {

// Posts the messages of a shovel to an HTTP server, one by one and in order.
//
//   answer                    action
//   2xx                       settles the message
//   400, 413, 415, 422, 431   reports the message as refused
//   other, or no answer       posts the message again, after a delay that doubles up to a minute
//
// Other 4xx answers, such as 401 and 404, usually mean that the shovel's definition is wrong. So
// they never remove messages from the queue.
//
// Threads: the links' thread.
class HttpForwarder final : public links::MessageSink {
 public:
  static constexpr absl::Duration kDelayMin = absl::Seconds(1);
  static constexpr absl::Duration kDelayMax = absl::Seconds(60);

  // `run` must outlive the forwarder.
  HttpForwarder(links::LinkRun* run, Events events) : run_(run), events_(std::move(events)) {}

  void Open() override { events_.opened(); }  // The poster connects for the first message.
  bool HasRoom() const override { return !message_ && !is_stopped_; }
  void Send(links::HeldMessage message) override;
  void Tick() override { Post(); }
  void Stop() override { is_stopped_ = true; }
  bool AwaitsAnswers() const override { return is_posted_; }
  std::string Problem() const override { return delays_.has_grown() ? last_refusal_ : ""; }
  // Why the server did not accept the latest message. Empty if it was accepted.
  const std::string& last_refusal() const { return last_refusal_; }

 private:
  void Post();
  void OnAnswer(const absl::StatusOr<int>& status);

  links::LinkRun* const run_;
  Events events_;
  std::optional<links::HeldMessage> message_;
  bool is_posted_ = false;  // The message has no answer yet.
  bool is_stopped_ = false;
  std::string last_refusal_;
  base::BackOff delays_{kDelayMin, kDelayMax};
  base::MonotonicTime not_before_;
};

}  // namespace warren::shovel
