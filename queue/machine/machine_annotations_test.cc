// Annotations that consumers add to messages.
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "queue/annotations.h"
#include "queue/testing/machine_fixture.h"

namespace warren::queue::testing {
namespace {

std::string Encoded(std::initializer_list<Annotation> all) {
  std::string encoded;
  for (const Annotation& each : all) AppendAnnotation(each, &encoded);
  return encoded;
}

class MachineAnnotationsTest : public ::testing::Test {
 protected:
  void Start(uint32_t messages, uint32_t version = Machine::kAnnotationsVersion) {
    queue_.Apply(Upgrade{version});
    queue_.Attach(kAnna, {});
    queue_.PublishMany(messages);
    queue_.Grant(kAnna, messages);
  }
  const Effects& Modify(uint64_t first, uint64_t last, const std::string& annotations,
                        Verdict verdict = Verdict::kReturn) {
    Keys keys;
    for (uint64_t key = first; key <= last; ++key) keys.push_back(key);
    return queue_.SettleAs(kAnna, verdict, keys, Time(), base::Bytes::Copy(annotations));
  }
  std::string Of(uint64_t key) const {
    return std::string(queue_.machine().AnnotationsOf(OrderKey(key)).view());
  }

  MachineFixture queue_;
};

TEST_F(MachineAnnotationsTest, OnlyTheAnnotatedMessageIsDeliveredWithThem) {
  Start(3);
  Modify(2, 2, Encoded({{"a", "1"}}));
  queue_.Return(kAnna, {1, 3});
  const std::vector<DeliveredRange>& ranges = queue_.Grant(kAnna, 3).delivered;
  ASSERT_EQ(ranges.size(), 3u);
  EXPECT_EQ(ranges[1].annotations.view(), Encoded({{"a", "1"}}));
  EXPECT_TRUE(ranges[0].annotations.empty() && ranges[2].annotations.empty());
}

TEST_F(MachineAnnotationsTest, ALaterValueReplacesAnEarlierOneAndTheDeadLetterHasAll) {
  QueueConfig config;
  config.dead_letter = DeadLetterStrategy::kAtMostOnce;
  queue_.Configure(config);
  Start(1);
  Modify(1, 1, Encoded({{"a", "1"}, {"b", "1"}}));
  queue_.Grant(kAnna, 1);
  const Effects& effects = Modify(1, 1, Encoded({{"a", "2"}}), Verdict::kDeadLetter);
  EXPECT_EQ(effects.dead_letters.at(0).annotations.view(), Encoded({{"b", "1"}, {"a", "2"}}));
  EXPECT_EQ(Of(1), "");
}

TEST_F(MachineAnnotationsTest, MessagesBeyondTheLimitOfTheQueueReturnWithoutThem) {
  const std::string large = Encoded({{"a", std::string(4000, 'x')}});
  const uint64_t fitting = kAnnotationBytesOfQueueMax / (large.size() + kBytesPerAnnotatedMessage);
  Start(1100);
  EXPECT_EQ(Modify(1, 1100, large).not_annotated, 1100 - fitting);
  EXPECT_EQ(queue_.counts().ready, 1100u);
  queue_.Apply(Purge());
  EXPECT_EQ(Of(1), "");
}

TEST_F(MachineAnnotationsTest, AMessageKeepsItsAnnotationsIfMoreDoNotFit) {
  const std::string first = Encoded({{"a", std::string(3000, 'x')}});
  Start(1);
  Modify(1, 1, first);
  queue_.Grant(kAnna, 1);
  EXPECT_EQ(Modify(1, 1, Encoded({{"b", std::string(3000, 'x')}})).not_annotated, 1u);
  EXPECT_EQ(Of(1), first);
}

TEST_F(MachineAnnotationsTest, AnEarlierVersionIgnoresThem) {
  Start(1, Machine::kErasVersion);
  Modify(1, 1, Encoded({{"a", "1"}}));
  EXPECT_EQ(Of(1), "");
}

}  // namespace
}  // namespace warren::queue::testing
