#include "broker/catalog/queue_states.h"

#include <memory>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class QueueStatesTest : public ::testing::Test {
 protected:
  using Creating = QueueStates::Creating;
  using DeletingGroup = QueueStates::DeletingGroup;

  const cluster::GroupId group_{2000};
  const QueueStates::QueuePointer record_ = std::make_shared<cluster::Queue>();
  QueueStates states_;
};

TEST_F(QueueStatesTest, QueueHasOneOperationAtATime) {
  EXPECT_TRUE(states_.Begin(group_, Creating{.queue = record_}));
  EXPECT_FALSE(states_.Begin(group_, Creating{.queue = nullptr}));
  EXPECT_FALSE(states_.Begin(group_, DeletingGroup{}));
  EXPECT_FALSE(states_.End<DeletingGroup>(group_).has_value());
  EXPECT_EQ(states_.creations(), 1u);

  EXPECT_EQ(states_.End<Creating>(group_).value().queue, record_);
  EXPECT_EQ(states_.creations(), 0u);
  EXPECT_TRUE(states_.Begin(group_, DeletingGroup{}));
}

TEST_F(QueueStatesTest, OperationOutlastsTheRecord) {
  EXPECT_EQ(states_.SetRecord(group_, record_), nullptr);
  states_.Begin(group_, Creating{.queue = record_});
  EXPECT_EQ(states_.SetRecord(group_, nullptr), record_);
  EXPECT_EQ(states_.FindRecord(group_), nullptr);
  EXPECT_EQ(states_.records(), 0u);

  states_.SetRecord(group_, record_);
  states_.ClearRecords();
  states_.ForEachRecord([](const auto&) { ADD_FAILURE() << "a record was kept"; });
  EXPECT_NE(states_.Find<Creating>(group_), nullptr);
}

TEST_F(QueueStatesTest, ChangeDuringAConfigurationCausesAnotherOne) {
  EXPECT_TRUE(states_.BeginConfiguring(group_));
  EXPECT_FALSE(states_.BeginConfiguring(group_));
  EXPECT_TRUE(states_.Begin(group_, Creating{.queue = record_}));
  EXPECT_TRUE(states_.EndConfiguring(group_));

  EXPECT_TRUE(states_.BeginConfiguring(group_));
  EXPECT_FALSE(states_.EndConfiguring(group_));
}

}  // namespace
}  // namespace warren::broker
