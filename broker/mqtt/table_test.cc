#include "broker/mqtt/table.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "base/rng.h"
#include "broker/testing/mqtt_broker.h"
#include "cluster/catalog/records/mqtt_names.h"

namespace warren::broker::mqtt {
namespace {

// The table of one node.
struct Replica final : Table::Listener {
  explicit Replica(testing::MqttBroker* broker)
      : table(&broker->platform(), broker->directory.Find("/", cluster::kMqttStateStream), this,
              {}) {}
  void OnChanged(const Table::Row*, const Table::Row*) override {}
  void OnReady() override { is_ready = true; }
  void OnEnd(const absl::Status& why) override { end = why; }

  std::map<std::string, std::pair<uint64_t, size_t>> Content() const {
    std::map<std::string, std::pair<uint64_t, size_t>> content;
    for (const Table::Row& row : table.rows())
      content[std::string(row.key())] = {row.version(), row.value().size()};
    return content;
  }

  Table table;
  bool is_ready = false;
  absl::Status end;
};

class MqttTableTest : public ::testing::Test {
 protected:
  MqttTableTest() {
    cluster::DeclareQueue command;
    command.vhost = "/";
    command.name = cluster::kMqttStateStream;
    command.if_exists = cluster::IfExists::kKeep;
    command.arguments = {{"x-queue-type", "stream"}};
    command.members = {cluster::NodeId(1)};
    broker_.Apply(command);
    a_ = Open();
    b_ = Open();
  }
  std::unique_ptr<Replica> Open() {
    auto replica = std::make_unique<Replica>(&broker_);
    broker_.Run();
    EXPECT_TRUE(replica->is_ready);
    return replica;
  }
  void WriteEnoughForCopy() {
    for (int i = 0; i < 80; ++i)
      a_->table.Write(Table::Change().Put("k" + std::to_string(i % 20), std::string(100'000, 'x')),
                      nullptr);
    broker_.Run();
  }
  void DeleteBeforeCopy() {
    broker_.Pass(Table::kKeepAfterCopy);
    a_->table.Tick(/*compacts=*/true);
    ASSERT_GT(broker_.stream->floor, 0U);
  }

  testing::MqttBroker broker_;
  std::unique_ptr<Replica> a_, b_;
};

TEST_F(MqttTableTest, OfTwoChangesThatRequireOneVersionOnlyTheFirstTakesEffect) {
  absl::Status first, second;
  a_->table.Write(Table::Change().Require("k", 0).Put("k", "a"),
                  [&](const auto& written) { first = written.status(); });
  b_->table.Write(Table::Change().Put("other", "b").Require("k", 0),
                  [&](const auto& written) { second = written.status(); });
  broker_.Run();
  EXPECT_TRUE(first.ok());
  EXPECT_TRUE(absl::IsAborted(second));
  EXPECT_EQ(b_->table.Find("k")->value(), "a");
  EXPECT_EQ(b_->table.Find("other"), nullptr);
}

TEST_F(MqttTableTest, ANewReaderGetsTheSameRowsFromACopyThatChangesInterrupted) {
  WriteEnoughForCopy();
  a_->table.Tick(/*compacts=*/true);
  broker_.Turn();
  b_->table.Tick(/*compacts=*/true);
  base::Rng rng(1);
  for (int turn = 0; turn < 60; ++turn, broker_.Turn()) {
    const std::string key = "k" + std::to_string(rng.Next() % 25);
    const Table::Row* const row = b_->table.Find(key);
    Table::Change change;
    change.Require(key, row == nullptr ? 0 : row->version());
    b_->table.Write(turn % 5 == 0 ? change.Erase(key)
                                  : change.Put(key, std::string(static_cast<size_t>(turn), 'y')),
                    nullptr);
  }
  broker_.Run();
  DeleteBeforeCopy();
  EXPECT_EQ(Open()->Content(), a_->Content());
  EXPECT_EQ(b_->Content(), a_->Content());
}

TEST_F(MqttTableTest, NothingIsDeletedForACopyWithAnUnconfirmedPart) {
  WriteEnoughForCopy();
  broker_.stream->holds_answers = true;
  a_->table.Tick(/*compacts=*/true);
  broker_.stream->Answer();
  broker_.Run();
  broker_.stream->Answer(replication::PublishOutcome::Kind::kUnknown);
  for (int i = 0; i < 10; ++i, broker_.Run()) broker_.stream->Answer();
  broker_.Pass(Table::kKeepAfterCopy);
  a_->table.Tick(/*compacts=*/true);
  EXPECT_EQ(broker_.stream->floor, 0U);
}

TEST_F(MqttTableTest, AReaderThatHasMissedChangesEnds) {
  broker_.stream->readers.back()->is_paused = true;
  WriteEnoughForCopy();
  a_->table.Tick(/*compacts=*/true);
  broker_.Run();
  DeleteBeforeCopy();
  broker_.stream->readers.back()->is_paused = false;
  broker_.stream->Answer();
  broker_.Run();
  EXPECT_TRUE(absl::IsUnavailable(b_->end));
}

}  // namespace
}  // namespace warren::broker::mqtt
