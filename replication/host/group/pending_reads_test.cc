#include "replication/host/group/pending_reads.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::pending_reads_test {
namespace {

TEST(PendingReadsTest, NewMachineGetsNoReadOfItsPredecessor) {
  PendingReads reads;
  reads.Add(1, PendingReads::Own{});
  reads.Add(2, PendingReads::Own{0, {}, 100, [](const auto&) {}});
  reads.DropThoseOfTheMachine();
  EXPECT_EQ(reads.FindOwn(1), nullptr);
  EXPECT_EQ(reads.TakeOwn(2).bytes_max, 100u);
  EXPECT_TRUE(reads.empty());
}

TEST(PendingReadsTest, LinearizableReadWaitsUntilItsIndexIsApplied) {
  PendingReads reads;
  for (const uint64_t number : {1u, 2u, 3u}) {
    raft::ReadReady read;
    read.id = raft::ReadId(number);
    read.index = raft::Index(10 * number);
    reads.OnConfirmed(read);
  }
  EXPECT_EQ(reads.TakeReady(raft::Index(9)), raft::ReadId());
  EXPECT_EQ(reads.TakeReady(raft::Index(29)), raft::ReadId(2));
  EXPECT_EQ(reads.TakeReady(raft::Index(29)), raft::ReadId());
  EXPECT_EQ(reads.TakeReady(raft::Index(30)), raft::ReadId(3));
}

}  // namespace
}  // namespace warren::replication::pending_reads_test
