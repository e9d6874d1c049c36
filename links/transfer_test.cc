#include "links/transfer.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/ports/link_extensions.h"
#include "links/forwarder.h"
#include "links/supervisor/link_set.h"
#include "links/testing/test_run.h"

namespace warren::links {
namespace {

namespace client = amqp::client;
using broker::testing::InMemoryBroker;
using cluster::LinkAckMode;
using ::testing::HasSubstr;

// Forwards from the queue "in" to the queue "out", with a prefetch count of at least 10.
class CopyLogic final : public LinkLogic {
 public:
  explicit CopyLogic(Transfer::Options options) : options_(std::move(options)) {
    options_.source.consumer.queue = "in";
    options_.source.prefetch = std::max<uint16_t>(options_.source.prefetch, 10);
    if (options_.source.delivery_limit == 0) options_.source.delivery_limit = 20;
  }

  void Begin(LinkRun* run) override {
    run->OpenChannel(End::kSource, [this, run](auto channel) {
      transfer_.emplace(run, options_, *channel, [&](MessageSink::Events events) {
        return std::make_unique<Forwarder>(run, Destination(), std::move(events));
      });
      run->SetRunning();
      transfer_->Start();
    });
  }
  Transfer* transfer() override { return transfer_ ? &*transfer_ : nullptr; }

 private:
  Forwarder::Options Destination() const {
    return {.uses_confirms = options_.ack_mode == LinkAckMode::kOnConfirm,
            .prepare = [](const client::DeliveryView& message, client::Message* outgoing) {
              *outgoing = {
                  .routing_key = "out", .mandatory = true, .properties = message.properties};
              return message.body != "drop";
            }};
  }

  Transfer::Options options_;
  std::optional<Transfer> transfer_;
};

class TransferTest : public ::testing::Test {
 protected:
  void Declare(InMemoryBroker* broker, const std::string& queue, amqp::Table arguments = {}) {
    OnChannel(broker, [&](client::Channel& channel) {
      client::QueueSpec spec(queue);
      spec.arguments = std::move(arguments);
      channel.DeclareQueue(spec, nullptr);
    });
  }
  void Publish(const std::string& body, int count = 1, amqp::Table headers = {}) {
    amqp::Properties properties;
    properties.headers = std::move(headers);
    const std::string encoded = properties.Encode();
    OnChannel(&source_, [&](client::Channel& channel) {
      for (int i = 0; i < count; ++i) {
        (void)channel.Publish({.routing_key = "in", .properties = encoded},
                              base::Bytes::Copy(body));
      }
    });
  }
  // Removes messages from a queue of the destination.
  void Take(const std::string& queue, int count) {
    OnChannel(&destination_, [&](client::Channel& channel) {
      for (int i = 0; i < count; ++i) channel.Get(queue, client::AckMode::kAutomatic, nullptr);
    });
  }
  // Removes all messages from a queue.
  std::vector<client::Delivery> TakeAll(InMemoryBroker* broker, const std::string& queue) {
    std::vector<client::Delivery> all;
    OnChannel(broker, [&](client::Channel& channel) {
      for (uint64_t left = broker->Ready(queue); left > 0; --left) {
        channel.Get(queue, client::AckMode::kAutomatic, [&](auto got) { all.push_back(**got); });
      }
    });
    return all;
  }
  std::string Arrived() {
    std::string bodies;
    for (const auto& message : TakeAll(&destination_, "out")) bodies += message.body.view();
    return bodies;
  }
  static void PassSeconds(testing::TestRun& run, int seconds) {
    for (int i = 0; i < seconds; ++i) run.Pass(absl::Seconds(1));
  }
  // Cuts the connection to the source and connects again.
  static void Reconnect(testing::TestRun& run, const Transfer::Options& options = {}) {
    run.Cut(End::kSource);
    run.Run();
    run.Begin(std::make_unique<CopyLogic>(options));
  }
  std::unique_ptr<testing::TestRun> Start(Transfer::Options options = {}) {
    auto run = std::make_unique<testing::TestRun>(&source_, &destination_);
    run->Begin(std::make_unique<CopyLogic>(options));
    EXPECT_TRUE(run->is_running);
    return run;
  }

  InMemoryBroker source_;
  InMemoryBroker destination_;

 private:
  template <typename Task>
  void OnChannel(InMemoryBroker* broker, Task task) {
    testing::MemoryClient client(broker);
    const auto channel = client.session().OpenChannel(nullptr);
    ASSERT_TRUE(channel.ok());
    task(**channel);
    while (client.Pump()) {
    }
  }
};

class TransferModeTest : public TransferTest, public ::testing::WithParamInterface<LinkAckMode> {};

TEST_P(TransferModeTest, MovesAllMessages) {
  Declare(&source_, "in");
  Declare(&destination_, "out");
  Publish("m", 25);
  const auto run = Start({.ack_mode = GetParam()});
  EXPECT_EQ(destination_.Ready("out"), 25);
  EXPECT_EQ(run->counters().forwarded, 25);
  EXPECT_EQ(run->counters().settled, 25);
  run->Cut(End::kSource);  // Messages without an acknowledgement would return to the queue.
  EXPECT_EQ(source_.Ready("in"), 0);
}

INSTANTIATE_TEST_SUITE_P(AllModes, TransferModeTest,
                         ::testing::Values(LinkAckMode::kOnConfirm, LinkAckMode::kOnPublish,
                                           LinkAckMode::kNoAck));

TEST_F(TransferTest, AMessageThatCannotBeRoutedStaysAtTheSource) {
  Declare(&source_, "in");
  const auto run = Start();
  Publish("m", 3);
  run->Run();
  ASSERT_TRUE(run->failure.has_value());
  EXPECT_TRUE(absl::IsNotFound(*run->failure));
  EXPECT_FALSE(run->is_running);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 3);
}

// Refused messages must not return to the source queue, which would drop them after some failed
// deliveries.
TEST_F(TransferTest, RefusedMessagesArePublishedAgainUntilThereIsRoom) {
  Declare(&source_, "in");
  Declare(&destination_, "out", {{"x-max-length", 2}, {"x-overflow", "reject-publish"}});
  Publish("m", 5);
  const auto run = Start();
  EXPECT_EQ(destination_.Ready("out"), 2);
  const uint64_t refused = run->counters().refused;
  EXPECT_EQ(refused, 3);
  run->Run();
  EXPECT_EQ(run->counters().refused, refused);  // Not yet.
  constexpr int kAttempts = 40;                 // More than a queue's delivery limit.
  for (int i = 0; i < kAttempts; ++i) run->Pass(absl::Seconds(1));
  EXPECT_EQ(run->counters().refused, refused + 3 * kAttempts);
  EXPECT_EQ(run->counters().settled, 2);
  Take("out", 2);
  run->Pass(absl::Seconds(1));
  EXPECT_EQ(run->counters().settled, 4);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 1);
}

TEST_F(TransferTest, DroppedMessagesAreAcknowledged) {
  Declare(&source_, "in");
  Declare(&destination_, "out");
  Publish("drop", 2);
  Publish("keep");
  const auto run = Start();
  EXPECT_EQ(destination_.Ready("out"), 1);
  EXPECT_EQ(run->counters().dropped, 2);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
}

TEST_F(TransferTest, StopsAfterTheGivenNumberOfMessages) {
  Declare(&source_, "in");
  Declare(&destination_, "out");
  Publish("m", 25);
  const auto run = Start({.source = {.messages_max = 7}});
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 7);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 18);
}

// A blocked broker does not read, so acknowledged messages would be lost when the link is stopped.
TEST_F(TransferTest, MessagesAreNotAcknowledgedDuringAnAlarm) {
  Declare(&source_, "in");
  Declare(&destination_, "out");
  const auto run = Start({.ack_mode = LinkAckMode::kOnPublish});
  run->is_blocked = true;
  Publish("m", 5);
  run->Run();
  EXPECT_EQ(run->counters().settled, 0);
  EXPECT_EQ(destination_.Ready("out"), 0);
  run->is_blocked = false;
  Publish("n", 1);
  run->Run();
  EXPECT_EQ(Arrived(), "mmmmmn");
  run->is_blocked = true;
  Publish("m", 5);
  run->Run();
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 5);
}

// ---- Delivery limits ----------------------------------------------------------------------------

const amqp::Table kQuorum = {{"x-queue-type", "quorum"}};
const amqp::Table kFull = {{"x-max-length", 0}, {"x-overflow", "reject-publish"}};

TEST_F(TransferTest, KeepsItsMessagesAndTheirOrderWhileTheDestinationFails) {
  testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in", kQuorum);
  Declare(&destination_, "out");
  const auto run = Start();
  destination_.backend.Forbid(broker::Right::kWrite, "amq.default");
  run->Cut(End::kDestination);
  for (const char* const body : {"a", "b", "c"}) Publish(body);
  PassSeconds(*run, 50);
  EXPECT_FALSE(run->IsOver());
  EXPECT_THAT(run->failure->ToString(), HasSubstr("ACCESS_REFUSED"));
  EXPECT_EQ(source_.Ready("in"), 0);
  destination_.backend = {};
  destination_.backend.AddUser("guest", "guest");
  PassSeconds(*run, 2);
  EXPECT_TRUE(run->is_running);
  EXPECT_EQ(Arrived(), "abc");
}

TEST_F(TransferTest, TakesNothingBeforeTheDestinationIsConnected) {
  Declare(&source_, "in");
  Declare(&destination_, "out");
  Publish("m", 3);
  testing::TestRun run(&source_, &destination_);
  run.is_destination_down = true;
  run.Begin(std::make_unique<CopyLogic>(Transfer::Options()));
  PassSeconds(run, 3);
  EXPECT_FALSE(run.is_running);
  EXPECT_EQ(source_.Ready("in"), 3);
  run.is_destination_down = false;
  PassSeconds(run, 1);
  EXPECT_EQ(Arrived(), "mmm");
}

TEST_F(TransferTest, AWarrenSourceCountsNoReturns) {
  Declare(&source_, "in", kQuorum);
  Declare(&destination_, "out", kFull);
  Publish("m", 5);
  const auto run = Start();
  for (int i = 0; i < 30; ++i) Reconnect(*run);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 5);
}

TEST_F(TransferTest, TakesOneMessageAtATimeAfterAFailure) {
  testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in", kQuorum);
  Declare(&destination_, "out", {{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
  Publish("m", 30);
  const auto run = Start();
  EXPECT_EQ(source_.Ready("in"), 19);
  Reconnect(*run);
  EXPECT_EQ(source_.Ready("in"), 28);
  Take("out", 1);
  PassSeconds(*run, 1);
  EXPECT_EQ(source_.Ready("in"), 18);  // One was confirmed, so it takes ten again.
}

TEST_F(TransferTest, PausesBeforeTheSourceDropsAMessage) {
  testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in", kQuorum);
  Declare(&destination_, "out", {{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
  for (const char* const body : {"a", "b", "c"}) Publish(body);
  const auto run = Start();
  for (int i = 0; i < 40; ++i) Reconnect(*run);
  EXPECT_EQ(source_.Ready("in"), 2);
  EXPECT_THAT(run->status().last_error, HasSubstr("delivery limit is assumed to be 20"));
  std::string arrived;
  for (int i = 0; i < 6; ++i) {
    arrived += Arrived();
    PassSeconds(*run, 1);
  }
  EXPECT_EQ(arrived, "abbc");  // The first "b" is the copy.
}

// The link runs in a LinkSet, which replaces its runner whenever the definition changes.
class PausedTransferTest : public TransferTest {
 protected:
  class IgnoredLines final : public base::LogSink {
    void Write(const base::LogRecord& /*record*/) override {}
  };

  void SetUp() override {
    testing::ImitateRabbitMq(&source_);
    Declare(&source_, "in", kQuorum);
    Declare(&destination_, "out", {{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
    for (const char* const body : {"a", "b", "c", "d"}) Publish(body);
    run_.platform.log = base::Logger(&log_);
    links_.emplace(run_.platform, replication::NodeId(1));
    spec_.source.uris = {base::Secret("amqp://source")};
    spec_.destination.uris = {base::Secret("amqp://destination")};
    spec_.is_node_local = true;
    spec_.make_logic = [](const auto&) { return std::make_unique<CopyLogic>(Transfer::Options()); };
  }
  void TearDown() override {
    links_->StopAll([] {});
    PassSeconds(run_, 5);
    EXPECT_EQ(*run_.platform.held_bytes, 0);
  }

  void SetPaused(bool is_paused) {
    spec_.is_paused = is_paused;
    spec_.revision += "'";
    links_->Define({spec_}, "cluster");
    links_->Update({.may_run = true});
    PassSeconds(run_, 1);
  }
  // Other links use up all returns of "b", "c" and "d". Then this link takes them, and pauses.
  void PauseWithLastCopies() {
    for (int i = 0; i < 20; ++i) Start();
    SetPaused(false);
    SetPaused(true);
    ASSERT_EQ(source_.Ready("in"), 0);
  }
  std::string DrainDestination() {
    std::string arrived;
    for (int i = 0; i < 10; ++i) {
      arrived += Arrived();
      PassSeconds(run_, 1);
    }
    return arrived;
  }

  testing::TestRun run_{&source_, &destination_};
  IgnoredLines lines_;
  base::LogPipeline log_{{}, &lines_, run_.platform.clock};
  LinkSpec spec_;
  std::optional<LinkSet> links_;
};

TEST_F(PausedTransferTest, PausesDoNotUseUpTheDeliveryLimit) {
  for (int i = 0; i < 80; ++i) SetPaused(i % 2 == 1);
  EXPECT_EQ(source_.Ready("in"), 3);
  SetPaused(false);
  EXPECT_EQ(DrainDestination(), "abbcd");  // The first "b" is the copy.
}

TEST_F(PausedTransferTest, KeepsTheMessagesThatTheSourceDrops) {
  PauseWithLastCopies();
  EXPECT_THAT(links_->List().front().last_error, HasSubstr("has probably dropped 3 messages"));
  EXPECT_GT(*run_.platform.held_bytes, 0);
  spec_.source.user = "another administrator";
  SetPaused(false);
  EXPECT_EQ(DrainDestination(), "abcd");
  EXPECT_EQ(links_->List().front().last_error, "");
  EXPECT_EQ(log_.CountOf(base::LogLevel::kError), 0);
}

TEST_F(PausedTransferTest, FinishesOnlyWhenItHasMovedItsCopies) {
  PauseWithLastCopies();
  spec_.make_logic = [](const auto&) {
    return std::make_unique<CopyLogic>(Transfer::Options{.source = {.messages_max = 0}});
  };
  SetPaused(false);
  EXPECT_EQ(DrainDestination(), "abcd");
  EXPECT_EQ(links_->List().front().state, LinkState::kFinished);
}

TEST_F(PausedTransferTest, TakesOneMessageAfterAPauseAtALowLimit) {
  spec_.make_logic = [](const auto&) {
    return std::make_unique<CopyLogic>(Transfer::Options{.source = {.delivery_limit = 1}});
  };
  for (const bool is_paused : {false, true, false}) SetPaused(is_paused);
  EXPECT_EQ(source_.Ready("in"), 2);
  EXPECT_EQ(DrainDestination(), "abcd");
}

TEST_F(PausedTransferTest, AnotherWorkerMovesTheCopiesOfARemovedOne) {
  spec_.id.worker = 1;
  PauseWithLastCopies();
  spec_.id.worker = 0;
  SetPaused(false);
  EXPECT_EQ(DrainDestination(), "abcd");
}

TEST_F(PausedTransferTest, AHigherLimitEndsTheWaitForACopy) {
  for (int i = 0; i < 80; ++i) SetPaused(i % 2 == 1);
  spec_.make_logic = [](const auto&) {
    return std::make_unique<CopyLogic>(Transfer::Options{.source = {.delivery_limit = 100}});
  };
  SetPaused(false);
  EXPECT_EQ(DrainDestination(), "abcd");
}

TEST_F(PausedTransferTest, AMigrationKeepsItsCopiesWithNewCredentials) {
  spec_.destination.moves_to = "out";
  PauseWithLastCopies();
  spec_.source.uris = {base::Secret("amqp://source"), base::Secret("amqp://admin:new@source")};
  SetPaused(false);
  EXPECT_EQ(log_.CountOf(base::LogLevel::kError), 0);
  EXPECT_EQ(DrainDestination(), "abcd");
}

TEST_F(PausedTransferTest, AnotherUserOfTheSourceGetsNoCopies) {
  PauseWithLastCopies();
  spec_.source.uris = {base::Secret("amqp://source"), base::Secret("amqp://mallory@source")};
  spec_.source.user = "mallory";
  spec_.destination.moves_to = "out";  // As if the link belonged to a migration.
  SetPaused(false);
  EXPECT_EQ(DrainDestination(), "a");
  EXPECT_EQ(log_.CountOf(base::LogLevel::kError), 1);
}

TEST_F(TransferTest, ASlowDestinationDoesNotUseUpTheDeliveryLimit) {
  testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in", kQuorum);
  Declare(&destination_, "out", {{"x-max-length", 1}, {"x-overflow", "reject-publish"}});
  Publish("m", 30);
  Transfer::Options options;
  options.source.prefetch = 100;
  const auto run = Start(options);
  size_t arrived = 0;
  for (int i = 0; i < 40; ++i) {
    arrived += Arrived().size();
    PassSeconds(*run, 1);
    Reconnect(*run, options);
  }
  EXPECT_EQ(arrived, 30);
}

TEST_F(TransferTest, TakesNoMoreMessagesThanItWillMove) {
  for (const uint64_t limit : {1U, 7U, 10U, 11U, 23U}) {
    Declare(&source_, "in");
    Declare(&destination_, "out");
    Publish("m", 40);
    const auto run = Start({.source = {.messages_max = limit}});
    EXPECT_TRUE(run->is_finished);
    EXPECT_EQ(Arrived().size(), limit);
    const std::vector<client::Delivery> left = TakeAll(&source_, "in");
    EXPECT_EQ(left.size(), 40 - limit);
    for (const client::Delivery& message : left) EXPECT_FALSE(message.redelivered) << limit;
  }
}

TEST_F(TransferTest, AcknowledgesWhileItWaitsForTheRestOfItsMessages) {
  Declare(&source_, "in");
  Declare(&destination_, "out");
  Publish("m", 4);
  const auto run = Start({.source = {.messages_max = 7}});
  PassSeconds(*run, 2);
  Publish("m", 2);
  PassSeconds(*run, 3);
  EXPECT_FALSE(run->is_finished);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
  EXPECT_EQ(Arrived().size(), 6);
}

TEST_F(TransferTest, AStopWaitsForTheConfirmsOfSentMessages) {
  testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in");
  Declare(&destination_, "out");
  const auto run = Start();
  Publish("m", 25);
  run->Step(End::kSource);
  run->Stop();
  run->Run();
  EXPECT_TRUE(run->IsOver());
  EXPECT_EQ(destination_.Ready("out"), 10);
  EXPECT_EQ(source_.Ready("in"), 15);
}

// ---- Refused messages ---------------------------------------------------------------------------

class RefusedMessageTest : public TransferTest {
 protected:
  RefusedMessageTest() {
    destination_.config.message_bytes_max = 4;
    Declare(&source_, "in");
    Declare(&destination_, "out");
    for (const char* const body : {"a", "b", "large", "c", "d"}) Publish(body);
  }
};

TEST_F(RefusedMessageTest, IsHeldAndReportedWhileOthersPass) {
  const auto run = Start();
  Publish("e", 20);
  PassSeconds(*run, 30);
  EXPECT_EQ(Arrived(), "abcd" + std::string(20, 'e'));
  EXPECT_TRUE(run->is_running);
  EXPECT_EQ(run->status().flow, LinkFlow::kStalled);
  EXPECT_THAT(run->status().last_error, HasSubstr("refuses 1 of the link's messages: 406"));
  destination_.config.message_bytes_max = 5;
  PassSeconds(*run, 9);
  EXPECT_EQ(Arrived(), "large");
  EXPECT_EQ(run->status().flow, LinkFlow::kFree);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
}

TEST_F(RefusedMessageTest, IsMovedToTheNamedQueue) {
  const auto run = Start({.refused_queue = "refused"});
  EXPECT_EQ(Arrived(), "abcd");
  const std::vector<client::Delivery> moved = TakeAll(&source_, "refused");
  ASSERT_EQ(moved.size(), 1);
  EXPECT_EQ(moved[0].body.view(), "large");
  const amqp::Table headers = *amqp::Properties::DecodeValid(moved[0].properties).headers;
  EXPECT_THAT(*headers.Find("x-refused-reason")->AsString(), HasSubstr("PRECONDITION_FAILED"));
  EXPECT_EQ(run->counters().set_aside, 1);
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
}

TEST_F(RefusedMessageTest, StaysAtTheSourceIfItCannotBeMoved) {
  source_.backend.Forbid(broker::Right::kConfigure, "refused");
  const auto run = Start({.refused_queue = "refused"});
  PassSeconds(*run, 20);
  EXPECT_THAT(run->status().last_error, HasSubstr("cannot move them to 'refused': 403"));
  run->Cut(End::kSource);
  EXPECT_EQ(source_.Ready("in"), 1);
}

TEST_F(TransferTest, ALargeMessageIsSentOnlyAfterTheConfirmsOfEarlierOnes) {
  testing::ImitateRabbitMq(&source_);
  destination_.config.message_bytes_max = 2000;
  Declare(&source_, "in");
  Declare(&destination_, "out");
  for (int i = 0; i < 3; ++i) {
    Publish("m", 2);
    Publish(std::string(3000, 'x'));
  }
  const auto run = Start();
  EXPECT_EQ(Arrived(), "mmmmmm");
  EXPECT_EQ(run->status().isolated_messages, 3);
}

TEST_F(TransferTest, PublishersAtTheSourceCannotDirectMessages) {
  testing::ImitateRabbitMq(&source_);
  Declare(&source_, "in");
  Declare(&destination_, "out");
  Publish("a", 1, {{std::string(broker::kOnlyQueuesHeader), amqp::Array{"other"}}});
  const auto run = Start();
  EXPECT_EQ(Arrived(), "a");
}

// ---- Memory -------------------------------------------------------------------------------------

TEST_F(TransferTest, StopsReadingAtTheMemoryLimits) {
  const std::string body(100'000, 'x');
  const std::vector<MemoryLimits> limits = {{.link_bytes_max = 250'000},
                                            {.node_bytes_max = 250'000}};
  for (const MemoryLimits& each : limits) {
    Declare(&source_, "in");
    Declare(&destination_, "out");
    testing::TestRun run(&source_, &destination_);
    run.platform.limits = each;
    run.Begin(std::make_unique<CopyLogic>(Transfer::Options()));
    run.is_blocked = true;
    Publish(body, 20);
    PassSeconds(run, 2);
    EXPECT_EQ(run.status().held_messages, 3);
    run.is_blocked = false;
    PassSeconds(run, 1);
    EXPECT_EQ(Arrived().size(), 20 * body.size());
    EXPECT_EQ(*run.platform.held_bytes, 0);
  }
}

}  // namespace
}  // namespace warren::links
