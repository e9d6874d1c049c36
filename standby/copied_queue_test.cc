#include "standby/copied_queue.h"

#include <vector>

#include "gtest/gtest.h"

#include "replication/session/queue_entry.h"

namespace warren::standby {
namespace {

using queue::kSecond;

// In the other log, the contents of each entry are at a tenth of its index.
class CopiedQueueTest : public ::testing::Test {
 protected:
  CopiedQueueTest() {
    Apply(queue::AttachSession{queue::SessionId(5), queue::SessionEpoch(1), {}});
  }

  queue::Stamp NextStamp() {
    return {queue::SessionId(5), queue::SessionEpoch(1), queue::SessionNumber(++number_), {}};
  }
  // In the first second. The entries have the indexes 10, 20, and so on.
  raft::Entry Next(const queue::Command& command) {
    const auto* const publish = std::get_if<queue::Publish>(&command);
    const std::vector<base::BytesChain> contents(publish == nullptr ? 0 : publish->messages.size(),
                                                 base::BytesChain(base::Bytes::Copy("secret")));
    const replication::SealedPayload payload = contents.empty()
                                                   ? replication::PackCommand(command)
                                                   : replication::PackContents(command, contents);
    index_ = index_ + 10;
    return {
        .id = {index_, raft::Term(1)}, .time = raft::LogTime(kSecond), .payload = payload.bytes};
  }
  raft::Entry ExtractOutline(const queue::Command& command) {
    raft::Entry entry = Next(command);
    entry.payload = copy_.ExtractOutline(entry).value().payload;
    return entry;
  }
  void Apply(const queue::Command& command) { copy_.Apply(ExtractOutline(command)); }
  queue::Publish Publish(size_t count, const queue::NewMessage& message = {}) {
    return {NextStamp(), std::vector<queue::NewMessage>(count, message)};
  }

  // Returns the machine that is restored from the result.
  queue::Machine TakeOver(const std::vector<raft::Entry>& held, const TakeOverOptions& options) {
    const auto entry_of = [](Index source) { return Index(source.value() / 10); };
    copy_.TakeOver(held, options, {.entry_of = entry_of, .last = Index(index_.value() / 10 + 1)});
    copy_.machine().CheckInvariants();
    queue::Machine restored = queue::Machine::Restore(copy_.State()).value();
    restored.CheckInvariants();
    EXPECT_EQ(restored.Digest(), copy_.Digest());
    return restored;
  }
  static std::vector<queue::MessageView> MessagesOf(const queue::Machine& machine) {
    return machine.ListMessages(
        {.from = {}, .state = {}, .priority = {}, .messages_max = SIZE_MAX});
  }

  CopiedQueue copy_;
  Index index_;
  uint64_t number_ = 0;
};

TEST_F(CopiedQueueTest, OutlineHasNoContents) {
  const CopiedMachine::Outline outline = copy_.ExtractOutline(Next(Publish(1))).value();
  EXPECT_TRUE(outline.has_contents);
  EXPECT_EQ(outline.payload.view().find("secret"), std::string_view::npos);
  EXPECT_FALSE(copy_.ExtractOutline(Next(queue::Tick())).value().has_contents);
}

TEST_F(CopiedQueueTest, RefusesAnEntryOfALaterVersion) {
  const raft::Entry upgrade = Next(queue::Upgrade{queue::Machine::kVersionMax + 1});
  EXPECT_EQ(copy_.ExtractOutline(upgrade).status().code(), absl::StatusCode::kUnimplemented);
}

// There are enough messages to seal several chunks of the message table.
TEST_F(CopiedQueueTest, MessagesGetThePositionsOfTheOtherLog) {
  std::vector<queue::Position> expected;
  std::vector<raft::Entry> held;
  for (uint32_t batch = 0; batch < 2000; ++batch) {
    const uint32_t count = 1 + batch % 9;
    held.push_back(ExtractOutline(Publish(count)));
    for (uint32_t slot = 0; slot < count; ++slot) {
      expected.push_back({queue::EntryIndex(index_.value() / 10), slot});
    }
    if (batch < 1990) copy_.Apply(std::exchange(held, {}).front());
  }

  const queue::Machine machine = TakeOver(held, {});

  std::vector<queue::Position> found;
  for (const queue::MessageView& view : MessagesOf(machine)) found.push_back(view.position);
  EXPECT_TRUE(found == expected);
  EXPECT_EQ(machine.LiveEntries().size(), 2000u);
  EXPECT_EQ(machine.applied(), queue::EntryIndex(2002));
}

TEST_F(CopiedQueueTest, FailoverMarksAllMessagesAsDelivered) {
  Apply(Publish(1));
  const auto messages = MessagesOf(TakeOver({ExtractOutline(Publish(1))}, {.is_planned = false}));
  ASSERT_EQ(messages.size(), 2u);
  for (const queue::MessageView& view : messages) {
    EXPECT_EQ(view.acquired, 1u);
    EXPECT_EQ(view.failed, 0u);
  }
}

TEST_F(CopiedQueueTest, SwitchoverMarksNoMessageThatWasNotDelivered) {
  Apply(Publish(1));
  EXPECT_EQ(MessagesOf(TakeOver({}, {.is_planned = true})).at(0).acquired, 0u);
}

TEST_F(CopiedQueueTest, SwitchoverMarksAMessageThatWasLeased) {
  Apply(Publish(1));
  Apply(queue::Get{NextStamp()});
  EXPECT_EQ(MessagesOf(TakeOver({}, {.is_planned = true})).at(0).acquired, 1u);
}

TEST_F(CopiedQueueTest, LetterThatWasPutBackIsPublishedAgainAsAMessage) {
  queue::NewMessage letter;
  letter.death = queue::DeathReason::kExpired;
  EXPECT_EQ(ToPublishAgain(letter, {}, queue::Time()), queue::NewMessage());
}

TEST_F(CopiedQueueTest, TtlIsExtendedOnlyForMessagesThatHaveOne) {
  queue::NewMessage message;
  Apply(Publish(1, message));
  message.ttl = 10 * kSecond;
  Apply(Publish(1, message));

  queue::Machine machine =
      TakeOver({}, {.now = raft::LogTime(100 * kSecond), .ttl_extension_us = 99 * kSecond});

  queue::Effects effects;
  machine.Apply(machine.applied() + 1, queue::Time(109 * kSecond), queue::Tick(), effects);
  const auto messages = MessagesOf(machine);
  ASSERT_EQ(messages.size(), 2u);
  EXPECT_EQ(messages[0].expires, std::nullopt);
  EXPECT_EQ(messages[1].expires, queue::Time(110 * kSecond));
}

TEST_F(CopiedQueueTest, DelayedMessagesKeepTheirTimeAndGetNewPositions) {
  queue::NewMessage message;
  message.delay = 60 * kSecond;
  Apply(Publish(1, message));

  queue::Machine machine =
      TakeOver({ExtractOutline(Publish(1, message))}, {.now = raft::LogTime(9 * kSecond)});

  EXPECT_EQ(machine.GetCounts().delayed, 2u);
  queue::Effects effects;
  machine.Apply(machine.applied() + 1, queue::Time(61 * kSecond), queue::Tick(), effects);
  const auto messages = MessagesOf(machine);
  ASSERT_EQ(messages.size(), 2u);
  EXPECT_EQ(messages[0].position.entry, queue::EntryIndex(2));
  EXPECT_EQ(messages[1].position.entry, queue::EntryIndex(3));
}

}  // namespace
}  // namespace warren::standby
