#include "federation/move_ledger.h"

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace warren::federation {
namespace {

class MoveLedgerTest : public ::testing::Test {
 protected:
  std::shared_ptr<MoveLedger> StartLedger() {
    return std::make_shared<MoveLedger>(
        1, MoveLedger::Store{
               .read = [this](const std::string&) { return stored_; },
               .write =
                   [this](const cluster::GlobalParameter& record, std::function<void(bool)> done) {
                     written_ = record.value_json;
                     done_ = std::move(done);
                   }});
  }
  void Answer(bool is_stored) {
    if (is_stored) stored_ = written_;
    std::exchange(done_, nullptr)(is_stored);
  }
  // Leaves the last write without an answer.
  void MoveOne() {
    const auto tally = StartLedger()->Open("/", "q", cluster::Move::kIn);
    tally->Refresh({});
    Answer(true);
    tally->Add();
  }

  std::string stored_;
  std::string written_;
  std::function<void(bool)> done_;
};

TEST_F(MoveLedgerTest, CountsContinueAfterARestart) {
  for (int i = 0; i < 2; ++i) {
    MoveOne();
    Answer(true);
  }
  EXPECT_EQ(stored_, R"({"vhost":"%2F","state":"closed","in":{"q":2},"out":{}})");
}

TEST_F(MoveLedgerTest, ALostCountMarksTheRecordForEver) {
  for (const bool is_stored : {false, true, true}) {
    MoveOne();
    Answer(is_stored);
  }
  EXPECT_EQ(stored_, R"({"vhost":"%2F","state":"incomplete","in":{"q":2},"out":{}})");
}

TEST_F(MoveLedgerTest, ALinkTakesOnlyItsOwnDeclarationBack) {
  for (const bool ends_in_order : {true, false, true}) {
    auto tally = StartLedger()->Open("/", "q", cluster::Move::kIn);
    tally->ForgetDeclaration();
    tally->AddDeclaration();
    tally->Refresh({});
    Answer(true);
    if (ends_in_order) tally->ForgetDeclaration();
    tally = nullptr;
    Answer(true);
  }
  EXPECT_EQ(stored_, R"({"vhost":"%2F","state":"closed","in":{},"out":{},"declared":{"q":1}})");
}

TEST_F(MoveLedgerTest, ADeclarationWhileTheRecordClosesIsStored) {
  const auto ledger = StartLedger();
  ledger->Open("/", "q", cluster::Move::kIn);
  ledger->Open("/", "q", cluster::Move::kIn)->AddDeclaration();
  while (done_ != nullptr) Answer(true);
  EXPECT_EQ(stored_, R"({"vhost":"%2F","state":"closed","in":{},"out":{},"declared":{"q":1}})");
}

TEST_F(MoveLedgerTest, TooManyDeclaredQueuesMakeTheRecordIncomplete) {
  const auto ledger = StartLedger();
  for (int i = 0; i < 5000; ++i)
    ledger->Open("/", std::to_string(i), cluster::Move::kIn)->AddDeclaration();
  while (done_ != nullptr) Answer(true);
  EXPECT_TRUE(stored_.starts_with(R"({"vhost":"%2F","state":"incomplete")"));
}

TEST_F(MoveLedgerTest, ALinkThatStartsWhileTheRecordClosesWaitsUntilItIsOpenAgain) {
  const auto ledger = StartLedger();
  auto tally = ledger->Open("/", "q", cluster::Move::kIn);
  tally->Refresh({});
  tally = nullptr;
  Answer(true);

  tally = ledger->Open("/", "q", cluster::Move::kOut);
  Answer(true);
  EXPECT_FALSE(tally->is_recorded());
  tally->Refresh({});
  Answer(true);
  EXPECT_TRUE(tally->is_recorded());
}

}  // namespace
}  // namespace warren::federation
