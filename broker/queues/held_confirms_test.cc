#include "broker/queues/held_confirms.h"

#include <vector>

#include "gmock/gmock.h"

#include "broker/testing/machine_handle.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using Kind = replication::PublishOutcome::Kind;

class HeldConfirmsTest : public ::testing::Test, public QueuePublisher {
 protected:
  HeldConfirmsTest() {
    confirms_.SetWaitsForStandby([this] { return waits_; });
  }

  static std::shared_ptr<const cluster::Queue> QueueOf(uint64_t group, cluster::StandbyMode mode) {
    auto queue = std::make_shared<cluster::Queue>();
    queue->group = cluster::GroupId(group);
    queue->standby_mode = mode;
    return queue;
  }
  void Tell(QueueHandle& handle, uint64_t ticket, Kind kind = Kind::kConfirmed) {
    confirms_.Tell(handle, {this, PublishTicket(ticket), PublishTicket(ticket)}, kind, {});
  }
  void OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket, Kind kind,
                 queue::Refusal) override {
    told_.push_back(first.value());
    if (kind != Kind::kConfirmed) refused_.push_back(first.value());
    if (leaves_) confirms_.Forget(handle, this);
  }
  void OnRoom(QueueHandle&) override {}
  bool MovesProtected(PublishTicket first, PublishTicket) const override {
    return first.value() >= 100;
  }

  testing::MachineHandles handles_;
  testing::MachineHandle one_{&handles_, QueueOf(1, cluster::StandbyMode::kBoth)};
  testing::MachineHandle two_{&handles_, QueueOf(2, cluster::StandbyMode::kBoth)};
  HeldConfirms confirms_;
  bool waits_ = true;
  bool leaves_ = false;
  std::vector<uint64_t> told_;
  std::vector<uint64_t> refused_;
};

TEST_F(HeldConfirmsTest, ConfirmWaitsForALaterMark) {
  const uint64_t earlier = confirms_.TakeMark();
  Tell(one_, 1);
  const uint64_t mark = confirms_.TakeMark();
  Tell(one_, 2);
  confirms_.Release(earlier, {});
  EXPECT_THAT(told_, IsEmpty());
  confirms_.Release(mark, {});
  EXPECT_THAT(told_, ElementsAre(1));
}

TEST_F(HeldConfirmsTest, IncompleteQueueHoldsOnlyItsOwnConfirms) {
  Tell(one_, 1);
  Tell(two_, 2);
  confirms_.Release(confirms_.TakeMark(), std::vector{cluster::GroupId(1)});
  EXPECT_THAT(told_, ElementsAre(2));
  EXPECT_TRUE(confirms_.HasAnyOf(one_));
  EXPECT_FALSE(confirms_.HasAnyOf(two_));
}

TEST_F(HeldConfirmsTest, QueueThatWasDeclaredAloneWaitsForAMarkAfterTheHealing) {
  bool is_healed = false;
  confirms_.SetHasOwnDefinitions([&is_healed] { return !is_healed; });
  one_.SetQueue(QueueOf(cluster::kFirstProvisionalGroup.value(), cluster::StandbyMode::kBoth));
  Tell(one_, 1);
  const uint64_t earlier = confirms_.TakeMark();
  confirms_.Release(earlier, {});
  is_healed = true;
  for (int i = 0; i < 2; ++i) confirms_.Release(earlier, {});
  EXPECT_THAT(told_, IsEmpty());
  confirms_.Release(confirms_.TakeMark(), {});
  EXPECT_THAT(told_, ElementsAre(1));
}

TEST_F(HeldConfirmsTest, NoCutConfirmsAMessageThatItsQueueHasLost) {
  Tell(one_, 1);
  Tell(two_, 2);
  confirms_.RefuseIf([](cluster::GroupId queue) { return queue == cluster::GroupId(1); });
  confirms_.Release(confirms_.TakeMark(), {});
  EXPECT_THAT(told_, ElementsAre(1, 2));
  EXPECT_THAT(refused_, ElementsAre(1));
  EXPECT_TRUE(confirms_.empty());
}

TEST_F(HeldConfirmsTest, InterruptionOfTheOnlyNodeRefusesEarlierMessages) {
  auto queue = std::make_shared<cluster::Queue>(*one_.queue());
  queue->members = {cluster::NodeId(7)};
  testing::MachineHandle single(&handles_, queue);
  uint64_t interruptions = 3;
  confirms_.SetInterruptionsOf([&interruptions](cluster::NodeId) { return interruptions; });
  Tell(single, 1);
  ++interruptions;
  Tell(single, 2);
  confirms_.Release(confirms_.TakeMark(), {});
  EXPECT_THAT(told_, ElementsAre(1, 2));
  EXPECT_THAT(refused_, ElementsAre(1));
}

TEST_F(HeldConfirmsTest, ProtectedMessageThatMovesWaitsForTheCopyOfItsNewQueue) {
  testing::MachineHandle local(&handles_, QueueOf(3, cluster::StandbyMode::kLocal));
  testing::MachineHandle excluded(&handles_, QueueOf(4, cluster::StandbyMode::kExcluded));
  Tell(local, 100);
  Tell(local, 1);
  Tell(excluded, 101);
  confirms_.Release(confirms_.TakeMark(), std::vector{cluster::GroupId(3)});
  EXPECT_THAT(told_, ElementsAre(1, 101));
  confirms_.Release(confirms_.TakeMark(), {});
  EXPECT_THAT(told_, ElementsAre(1, 101, 100));
}

TEST_F(HeldConfirmsTest, RefusalDoesNotWait) {
  Tell(one_, 1, Kind::kRefused);
  EXPECT_THAT(told_, ElementsAre(1));
}

TEST_F(HeldConfirmsTest, ConfirmsAreSentWhenThePolicyIsNoLongerInForce) {
  Tell(one_, 1);
  Tell(two_, 2);
  two_.SetQueue(QueueOf(2, cluster::StandbyMode::kLocal));
  confirms_.Release(0, {});
  waits_ = false;
  confirms_.Release(0, {});
  EXPECT_THAT(told_, ElementsAre(2, 1));
}

TEST_F(HeldConfirmsTest, PublisherMayLeaveInItsCallback) {
  Tell(one_, 1);
  Tell(one_, 2);
  leaves_ = true;
  confirms_.Release(confirms_.TakeMark(), {});
  EXPECT_THAT(told_, ElementsAre(1));
  EXPECT_TRUE(confirms_.empty());
}

}  // namespace
}  // namespace warren::broker
