#include "broker/standby/gateway/sent_batches.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::broker::sent_batches_test {
namespace {

TEST(SentBatchesTest, BytesAndCoverageWaitUntilTheirBatchIsStored) {
  SentBatches batches;
  batches.Add(standby::Definitions{}, 100, standby::Lane::kOrdinary);
  EXPECT_EQ(batches.Close({}).items.size(), 1u);
  batches.Add(standby::Piece{}, 30, standby::Lane::kUrgent);
  batches.Close({});
  batches.AttachCoverage({});
  EXPECT_EQ(batches.BytesOf(standby::Lane::kOrdinary), 100u);
  EXPECT_TRUE(batches.DefinitionsWaitSince().has_value());
  EXPECT_FALSE(batches.OnStored(1, {}).has_value());
  EXPECT_EQ(batches.bytes(), 30u);
  EXPECT_FALSE(batches.DefinitionsWaitSince().has_value());
  EXPECT_TRUE(batches.OnStored(99, {}).has_value());
  EXPECT_EQ(batches.stored(), 2u) << "a reader cannot report more than was sent";
}

}  // namespace
}  // namespace warren::broker::sent_batches_test
