#include "chaos/standby/deposit_book.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::standby_sim {
namespace {

using testing::ElementsAre;
using Confirm = DepositBook::Confirm;

DepositId ConfirmedAt(uint64_t time, Confirm confirm, DepositBook* book) {
  const DepositId id = book->Publish(0, confirm);
  book->OnConfirmed(id, raft::LogTime(time));
  return id;
}

TEST(DepositBookTest, FindsTheBodiesInAnEntry) {
  EXPECT_THAT(DepositBook::FindIn("\1" + DepositBook::BodyOf(7) + "9" + DepositBook::BodyOf(120)),
              ElementsAre(7, 120));
}

TEST(DepositBookTest, ALossExcusesOnlyLocalConfirmsAfterTheCut) {
  DepositBook book;
  const DepositId early = ConfirmedAt(10, Confirm::kLocal, &book);
  const DepositId late = ConfirmedAt(30, Confirm::kLocal, &book);
  const DepositId in_both = ConfirmedAt(30, Confirm::kBoth, &book);
  const DepositId held = book.Publish(0, Confirm::kBoth);
  EXPECT_THAT(book.Owed(), ElementsAre(early, late, in_both));
  book.OnLoss(0, raft::LogTime(20));
  book.OnConfirmed(held, raft::LogTime(40));
  EXPECT_THAT(book.Owed(), ElementsAre(early, in_both, held));
}

TEST(DepositBookTest, ADiscardExcusesNoDepositFromAfterTheLoss) {
  DepositBook book;
  ConfirmedAt(10, Confirm::kBoth, &book);
  book.OnLoss(0, raft::LogTime(20));
  const DepositId later = ConfirmedAt(30, Confirm::kBoth, &book);
  book.OnDiscard();
  EXPECT_THAT(book.Owed(), ElementsAre(later));
}

}  // namespace
}  // namespace warren::standby_sim
