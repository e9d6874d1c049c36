#include "replication/host/shard/append_timer.h"

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

constexpr GroupId kGroup{7};
constexpr NodeId kPeer{2};

raft::Message Append(uint64_t last) {
  raft::Message message;
  message.type = raft::MessageType::kAppend;
  message.to = kPeer;
  message.entries.emplace_back().id.index = raft::Index(last);
  return message;
}

raft::Message Response(uint64_t index) {
  raft::Message message;
  message.type = raft::MessageType::kAppendResponse;
  message.from = kPeer;
  message.index = raft::Index(index);
  return message;
}

TEST(AppendTimerTest, TimeEndsWhenTheEntryIsAcknowledged) {
  base::ManualClock clock;
  AppendTimer timer(&clock);
  timer.OnSent(kGroup, Append(5));
  clock.Advance(absl::Nanoseconds(50));
  timer.OnReceived(kGroup, Response(4));
  timer.OnReceived(GroupId(8), Response(9));
  EXPECT_EQ(timer.times().count(), 0u);
  timer.OnReceived(kGroup, Response(5));
  timer.OnReceived(kGroup, Response(5));
  EXPECT_EQ(timer.times().count(), 1u);
  EXPECT_EQ(timer.times().Max(), 50u);
}

TEST(AppendTimerTest, MessagesWithoutEntriesAndRefusalsAreNotTimed) {
  base::ManualClock clock;
  AppendTimer timer(&clock);
  raft::Message probe = Append(5);
  probe.entries.clear();
  timer.OnSent(kGroup, probe);
  timer.OnReceived(kGroup, Response(5));
  timer.OnSent(kGroup, Append(6));
  raft::Message refusal = Response(6);
  refusal.reject = true;
  timer.OnReceived(kGroup, refusal);
  EXPECT_EQ(timer.times().count(), 0u);
}

}  // namespace
}  // namespace warren::replication
