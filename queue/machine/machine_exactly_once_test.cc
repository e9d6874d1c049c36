// Detection of duplicates.
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "queue/testing/machine_fixture.h"

namespace warren::queue::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// ---- Producers ----------------------------------------------------------------------------------

TEST(MachineProducerTest, RepeatedSequenceIsADuplicateAndNotRefused) {
  MachineFixture queue;
  queue.Publish({{.producer = From("p", 1)}, {.producer = From("p", 2)}});
  queue.Publish({{.producer = From("p", 2)}, {.producer = From("p", 3)}});
  EXPECT_THAT(queue.Refusals(), IsEmpty());
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  EXPECT_THAT(queue.Ready(), ElementsAre(1, 2, 3));
}

TEST(MachineProducerTest, RepeatedSequenceIsADuplicateAfterTheFirstWasConsumed) {
  MachineFixture queue;
  queue.Attach(kAnna, {.auto_settle = true, .prefetch = 1});
  queue.Publish({{.producer = From("p", 1)}});
  queue.Publish({{.producer = From("p", 1)}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  EXPECT_THAT(queue.Received(kAnna), ElementsAre(1));
}

TEST(MachineProducerTest, DuplicatesWithinOneBatchAreFound) {
  MachineFixture queue;
  queue.Publish({{.producer = From("p", 1)}, {.producer = From("p", 1)}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  EXPECT_EQ(queue.counts().ready, 1u);
}

TEST(MachineProducerTest, GapsAndDisorderAreNoDuplicates) {
  MachineFixture queue;
  for (const uint64_t sequence : {10u, 5u, 7u, 100u}) {
    queue.Publish({{.producer = From("p", sequence)}});
    EXPECT_EQ(queue.effects().published.at(0).duplicates, 0u);
  }
  EXPECT_EQ(queue.counts().ready, 4u);
}

TEST(MachineProducerTest, ProducersHaveSeparateSequences) {
  MachineFixture queue;
  queue.Publish({{.producer = From("p", 1)}, {.producer = From("q", 1)}});
  EXPECT_EQ(queue.counts().ready, 2u);
  EXPECT_EQ(queue.counts().producers, 2u);
}

TEST(MachineProducerTest, AnOlderEpochIsFencedAndANewerStartsAnew) {
  MachineFixture queue;
  queue.Publish({{.producer = From("p", 1, /*epoch=*/1)}});
  queue.Publish({{.producer = From("p", 1, /*epoch=*/2)}});
  EXPECT_EQ(queue.counts().ready, 2u);
  queue.Publish({{.producer = From("p", 2, /*epoch=*/1)}});
  EXPECT_THAT(queue.Refusals(), ElementsAre(Refusal::kProducerFenced));
}

TEST(MachineProducerTest, SequenceBelowTheWindowIsTooOld) {
  QueueConfig config;
  config.producers.window = 64;
  MachineFixture queue(config);
  queue.Publish({{.producer = From("p", 100)}});
  queue.Publish({{.producer = From("p", 36)}, {.producer = From("p", 37)}});
  EXPECT_THAT(queue.effects().refused, ElementsAre(RefusedMessage{0, Refusal::kSequenceTooOld}));
  EXPECT_EQ(queue.counts().ready, 2u);
}

TEST(MachineProducerTest, SequenceBelowTheFloorIsTooOld) {
  MachineFixture queue;
  queue.Publish({{.producer = From("p", 10, 1, /*floor=*/10)}});
  queue.Publish({{.producer = From("p", 9)}});
  EXPECT_THAT(queue.Refusals(), ElementsAre(Refusal::kSequenceTooOld));
}

TEST(MachineProducerTest, MessageRefusedForLengthCanBeSentAgain) {
  QueueConfig config;
  config.max_length = 0;
  config.overflow = Overflow::kRejectPublish;
  MachineFixture queue(config);
  queue.Publish({{.producer = From("p", 1)}});
  EXPECT_THAT(queue.Refusals(), ElementsAre(Refusal::kLength));
  queue.Configure(QueueConfig());
  queue.Publish({{.producer = From("p", 1)}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 0u);
  EXPECT_EQ(queue.counts().ready, 1u);
}

TEST(MachineProducerTest, ProducerBeyondTheLimitIsRefused) {
  QueueConfig config;
  config.producers.producers_max = 1;
  MachineFixture queue(config);
  queue.Publish({{.producer = From("p", 1)}, {.producer = From("q", 1)}});
  EXPECT_THAT(queue.effects().refused, ElementsAre(RefusedMessage{1, Refusal::kTooManyProducers}));
}

TEST(MachineProducerTest, ExpiredProducerIsRefusedUntilItIsForgotten) {
  QueueConfig config;
  config.producers.expires = 10 * kSecond;
  config.producers.forgotten = 20 * kSecond;
  MachineFixture queue(config);
  queue.Publish({{.producer = From("p", 1)}});
  queue.Advance(10 * kSecond);
  EXPECT_EQ(queue.counts().producers, 0u);
  queue.Publish({{.producer = From("p", 2)}});
  EXPECT_THAT(queue.Refusals(), ElementsAre(Refusal::kProducerExpired));
  queue.Advance(10 * kSecond);
  queue.Publish({{.producer = From("p", 2)}});
  EXPECT_THAT(queue.Refusals(), IsEmpty());
}

TEST(MachineProducerTest, ExpiredProducerCanStartANewEpoch) {
  QueueConfig config;
  config.producers.expires = 10 * kSecond;
  MachineFixture queue(config);
  queue.Publish({{.producer = From("p", 1, 1)}});
  queue.Advance(10 * kSecond);
  queue.Publish({{.producer = From("p", 1, 2)}});
  EXPECT_THAT(queue.Refusals(), IsEmpty());
  EXPECT_EQ(queue.counts().ready, 2u);
}

TEST(MachineProducerTest, DelayedMessagesAreDeduplicated) {
  MachineFixture queue;
  queue.Publish({{.delay = kSecond, .producer = From("p", 1)}});
  queue.Publish({{.delay = kSecond, .producer = From("p", 1)}});
  EXPECT_EQ(queue.counts().delayed, 1u);
}

TEST(MachineProducerTest, ProducerSequencesSurviveASnapshot) {
  MachineFixture queue;
  for (const uint64_t sequence : {1u, 2u, 5u, 900u}) {
    queue.Publish({{.producer = From("p", sequence)}});
  }
  queue.Restore();
  for (const uint64_t sequence : {1u, 2u, 5u, 900u}) {
    queue.Publish({{.producer = From("p", sequence)}});
    EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u) << sequence;
  }
  queue.Publish({{.producer = From("p", 3)}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 0u);
}

TEST(MachineProducerTest, AWholeBatchSentByAnotherSessionIsStoredOnce) {
  MachineFixture queue;
  std::vector<Message> batch;
  for (uint64_t sequence = 1; sequence <= 256; ++sequence) {
    batch.push_back({.producer = From("p", sequence)});
  }
  queue.Publish(batch);
  queue.Detach(kPublisher);  // The application's connection failed before it got the result.
  queue.Publish(batch);
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 256u);
  EXPECT_EQ(queue.counts().ready, 256u);
}

// ---- Deduplication by a header ------------------------------------------------------------------

QueueConfig Deduplicating(uint32_t cache_size = 100, Span ttl = 0) {
  QueueConfig config;
  config.deduplication = DeduplicationConfig{.cache_size = cache_size, .ttl = ttl};
  return config;
}

TEST(MachineDeduplicationTest, RememberedIdIsADuplicate) {
  MachineFixture queue(Deduplicating());
  queue.Publish({{.id = "a"}, {.id = "b"}, {.id = "a"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  EXPECT_THAT(queue.Ready(), ElementsAre(1, 2));
  EXPECT_EQ(queue.counts().deduplication_ids, 2u);
}

TEST(MachineDeduplicationTest, AShiftedSnapshotEqualsTheStateOfALaterQueue) {
  constexpr int64_t kShift = 3600 * kSecond;
  MachineFixture early(Deduplicating());
  MachineFixture late(Deduplicating());
  late.AdvanceWithoutTick(kShift);
  for (MachineFixture* const queue : {&early, &late}) {
    queue->Publish(
        {{.ttl = 5 * kSecond}, {.delay = kSecond}, {.producer = From("p", 1)}, {.id = "a"}});
  }
  EXPECT_EQ(early.machine().TakeShiftedSnapshot(kShift).Serialize(),
            late.machine().TakeSnapshot().Serialize());
  EXPECT_EQ(late.machine().TakeShiftedSnapshot(-kShift).Serialize(),
            early.machine().TakeSnapshot().Serialize());
}

TEST(MachineDeduplicationTest, WithoutConfigurationIdsAreIgnored) {
  MachineFixture queue;
  queue.Publish({{.id = "a"}, {.id = "a"}});
  EXPECT_EQ(queue.counts().ready, 2u);
}

TEST(MachineDeduplicationTest, MessagesWithoutIdAreNotCompared) {
  MachineFixture queue(Deduplicating());
  queue.PublishMany(3);
  EXPECT_EQ(queue.counts().ready, 3u);
}

TEST(MachineDeduplicationTest, FullCacheForgetsTheOldestId) {
  MachineFixture queue(Deduplicating(2));
  // The duplicate does not renew "a".
  queue.Publish({{.id = "a"}, {.id = "b"}, {.id = "a"}, {.id = "c"}});
  queue.Publish({{.id = "a"}, {.id = "c"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  EXPECT_EQ(queue.counts().ready, 4u);
}

TEST(MachineDeduplicationTest, IdsAreForgottenAfterTheirTime) {
  MachineFixture queue(Deduplicating(100, kSecond));
  queue.Publish({{.id = "a"}});
  queue.Advance(kSecond - 1);
  queue.Publish({{.id = "a"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  queue.Advance(1);
  EXPECT_EQ(queue.counts().deduplication_ids, 0u);
  queue.Publish({{.id = "a"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 0u);
}

TEST(MachineDeduplicationTest, RefusedMessageIsNotRemembered) {
  QueueConfig config = Deduplicating();
  config.max_length = 0;
  config.overflow = Overflow::kRejectPublish;
  MachineFixture queue(config);
  queue.Publish({{.id = "a"}});
  queue.Configure(Deduplicating());
  queue.Publish({{.id = "a"}});
  EXPECT_EQ(queue.counts().ready, 1u);
}

TEST(MachineDeduplicationTest, DisablingDeduplicationForgetsAllIds) {
  MachineFixture queue(Deduplicating());
  queue.Publish({{.id = "a"}});
  queue.Configure(QueueConfig());
  queue.Configure(Deduplicating());
  queue.Publish({{.id = "a"}});
  EXPECT_EQ(queue.counts().ready, 2u);
}

TEST(MachineDeduplicationTest, IdsSurviveASnapshotInTheirOrder) {
  MachineFixture queue(Deduplicating(2));
  queue.Publish({{.id = "a"}, {.id = "b"}});
  queue.Restore();
  queue.Publish({{.id = "c"}, {.id = "b"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  queue.Publish({{.id = "a"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 0u);
}

TEST(MachineDeduplicationTest, ProducerSequenceIsCheckedFirst) {
  MachineFixture queue(Deduplicating());
  queue.Publish({{.producer = From("p", 1), .id = "a"}});
  // The sequence is new, but the id is a duplicate.
  queue.Publish({{.producer = From("p", 2), .id = "a"}});
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 1u);
  queue.Publish({{.producer = From("p", 2), .id = "b"}});  // Sequence 2 was not stored.
  EXPECT_EQ(queue.effects().published.at(0).duplicates, 0u);
  EXPECT_EQ(queue.counts().ready, 2u);
}

}  // namespace
}  // namespace warren::queue::testing
