// A session and its leader, which the test controls.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "replication/session/testing/fake_session_host.h"

namespace warren::replication {

class SessionFixture : public ::testing::Test {
 protected:
  static constexpr SessionId kSession{77};
  static constexpr ConsumerNumber kConsumer{4};

  SessionFixture() { Open(SessionConfig()); }

  void Open(const SessionConfig& config) {
    host_.sent.clear();
    session_ = std::make_unique<Session>(config, kSession, GroupId(7),
                                         std::vector<NodeId>{NodeId(1), NodeId(2), NodeId(3)},
                                         &host_, &listener_);
  }

  // Sends the leader's answer that the session is attached.
  void Attached(NodeId leader, uint64_t epoch, uint64_t number,
                std::vector<KnownConsumer> consumers = {}) {
    Outcome outcome = Next(epoch, 1);
    outcome.attached.push_back(
        {.number = SessionNumber(number), .got_again = 0, .consumers = std::move(consumers)});
    Hear(leader, std::move(outcome));
  }
  Outcome Next(uint64_t epoch, uint64_t sequence) {
    Outcome outcome;
    outcome.session = kSession;
    outcome.epoch = SessionEpoch(epoch);
    outcome.sequence = sequence;
    return outcome;
  }
  void Hear(NodeId from, SessionMessage message) {
    session_->OnMessage(from, std::move(message));
    session_->Flush();
  }
  SessionRefused Refused(uint64_t epoch, SessionRefusal why, uint64_t number = 0,
                         NodeId leader = {}) {
    return {.session = kSession,
            .epoch = SessionEpoch(epoch),
            .number = SessionNumber(number),
            .why = why,
            .leader = leader,
            .retry_after = absl::Milliseconds(10)};
  }
  PublishId Publish(const std::string& body) {
    queue::NewMessage message;
    message.size = static_cast<uint32_t>(body.size());
    return session_->Publish(std::move(message), base::BytesChain(base::Bytes::Copy(body)));
  }
  void PassTime(absl::Duration time) {
    host_.now = host_.now + time;
    session_->Advance();
    session_->Flush();
  }
  void AttachWithConsumer(uint32_t prefetch = 10, std::optional<queue::Span> timeout = {}) {
    Attached(NodeId(1), 1, 0);
    session_->AttachConsumer(kConsumer, {.prefetch = prefetch, .timeout = timeout});
    session_->Flush();
    Outcome outcome = Next(1, 2);
    outcome.applied = SessionNumber(1);
    outcome.consumers = {{.consumer = kConsumer, .kind = queue::ConsumerEventKind::kAttached}};
    outcome.deliveries = {{.consumer = kConsumer,
                           .again = false,
                           .messages = {{.key = OrderKey(5), .content = base::Bytes::Copy("a")},
                                        {.key = OrderKey(6), .content = base::Bytes::Copy("b")}}}};
    Hear(NodeId(1), std::move(outcome));
    host_.Take();
  }

  FakeSessionHost host_;
  FakeSessionListener listener_;
  std::unique_ptr<Session> session_;
};

}  // namespace warren::replication
