#include "replication/host/group/served_fetch.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication::served_fetch_test {
namespace {

using State = ServedFetch::State;

// Of the entries 1 to 6, the first is dead and the second is missing.
ServedFetch Serve(uint64_t bytes_max) {
  FetchRequest request;
  request.indexes.InsertRange(1, 6);
  request.bytes_max = bytes_max;
  return ServedFetch(raft::NodeId(2), request, GroupConfig(), {}, [](raft::Index index) {
    return index.value() == 1   ? State::kDead
           : index.value() == 2 ? State::kMissing
                                : State::kStored;
  });
}

TEST(ServedFetchTest, FullAnswerDoesNotClaimThatUnreadEntriesAreMissing) {
  ServedFetch fetch = Serve(1);
  ASSERT_EQ(fetch.NextRead(32).first, raft::Index(3));
  raft::Entry entry;
  entry.id.index = raft::Index(3);
  entry.payload = base::Bytes::Copy("payload");
  fetch.OnRead({entry});
  EXPECT_TRUE(fetch.IsComplete());
  const FetchAnswer answer = fetch.TakeAnswer();
  EXPECT_EQ(answer.last_considered, raft::Index(3));
  EXPECT_EQ(answer.dead.size(), 1u);
}

TEST(ServedFetchTest, UnreadableEntryIsSkipped) {
  ServedFetch fetch = Serve(1000);
  fetch.OnFirstMissing([](raft::Index) { return false; });
  EXPECT_EQ(fetch.NextRead(2).first, raft::Index(4));
  EXPECT_EQ(fetch.NextRead(2).last, raft::Index(5));
}

}  // namespace
}  // namespace warren::replication::served_fetch_test
