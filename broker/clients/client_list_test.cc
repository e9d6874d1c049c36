#include "broker/clients/client_list.h"

#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/clock.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class KeptLines final : public base::LogSink {
 public:
  void Write(const base::LogRecord& record) override { lines.emplace_back(record.text); }
  std::vector<std::string> lines;
};

// A client that does not use AMQP.
class OtherClient final : public Client {
 public:
  OtherClient(uint64_t id, std::string user, std::string vhost)
      : id_(id), user_(std::move(user)), vhost_(std::move(vhost)) {}

  uint64_t id() const override { return id_; }
  const Protocol& protocol() const override { return protocol_; }
  const Peer& peer() const override { return peer_; }
  const std::string& user() const override { return user_; }
  const UserIdentity& identity() const override { return identity_; }
  const std::string& vhost() const override { return vhost_; }
  ConnectionRow Describe() const override { return {.id = id_, .user = user_, .vhost = vhost_}; }
  void AddTo(std::vector<ChannelRow>*) const override {}
  void AddTo(std::vector<ChannelCountersRow>*) const override {}
  void AddTo(Counters* counters) const override { counters->published += 1; }
  void AddTo(std::vector<ConsumerRow>* rows) const override {
    rows->push_back({.connection = id_, .queue = "q"});
  }
  void SetBlocked(std::string_view reason) override { blocked = std::string(reason); }
  void Disconnect(std::string_view reason) override { disconnected = std::string(reason); }
  void OnPermissionsChanged() override { ++permission_changes; }
  void OnExclusiveQueue() override {}
  void OnReply(const ReplyAddress&, const base::Bytes&) override {}

  std::string blocked;
  std::string disconnected;
  int permission_changes = 0;

 private:
  const uint64_t id_;
  const Protocol protocol_ = {.name = "Other", .version = "1", .label = "other"};
  const Peer peer_;
  const std::string user_;
  const std::string vhost_;
  const UserIdentity identity_ = {.name = user_};
};

class ClientListTest : public ::testing::Test {
 protected:
  ClientListTest() : client_(&broker_) {
    client_.Open();
    client_.OpenChannel(1);
  }

  KeptLines log_;
  base::SystemClock clock_;
  base::LogPipeline pipeline_{{}, &log_, &clock_};
  ClientList list_{{.clock = &clock_, .logger = base::Logger(&pipeline_)}};
  testing::InMemoryBroker broker_;
  testing::TestClient client_;
};

TEST_F(ClientListTest, ErrorsAreLoggedWithTheClientsIdentity) {
  list_.OnChannelError(client_.connection(), 7,
                       amqp::Refuse(amqp::ReplyCode::kNotFound, "no queue 'q'"));
  list_.OnConnectionError(client_.connection(),
                          amqp::Refuse(amqp::ReplyCode::kNotAllowed, "not now"));
  const std::string id = absl::StrCat("connection=", client_.connection().id());
  EXPECT_THAT(
      log_.lines,
      ElementsAre(
          AllOf(StartsWith("channel.error.not_found "), HasSubstr(id), HasSubstr("channel=7"),
                HasSubstr("user=guest"), HasSubstr("vhost=/"), HasSubstr("code=404"),
                HasSubstr("NOT_FOUND - no queue 'q'")),
          AllOf(StartsWith("connection.error.not_allowed "), HasSubstr(id), HasSubstr("user=guest"),
                HasSubstr("vhost=/"), HasSubstr("code=530"), HasSubstr("NOT_ALLOWED - not now"))));
}

TEST_F(ClientListTest, FrequentErrorsDoNotHideOthers) {
  for (int i = 0; i < 1000; ++i) {
    list_.OnChannelError(client_.connection(), 1,
                         amqp::Refuse(amqp::ReplyCode::kNotFound, "no queue 'q'"));
  }
  EXPECT_LT(log_.lines.size(), 1000u);
  list_.OnChannelError(client_.connection(), 1,
                       amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, "inequivalent arg"));
  EXPECT_THAT(log_.lines.back(), HasSubstr("inequivalent arg"));
}

TEST_F(ClientListTest, ClientsOfAnyProtocolAreTreatedAlike) {
  OtherClient ann(1, "ann", "/");
  list_.Add(&ann);
  Alarms alarms;
  alarms.memory = true;
  list_.SetAlarms(alarms);
  OtherClient bob(2, "bob", "/");
  list_.Add(&bob);
  EXPECT_NE(ann.blocked, "");
  EXPECT_EQ(bob.blocked, ann.blocked) << "an alarm concerns clients that come later, too";
  list_.SetAlarms({});
  EXPECT_EQ(ann.blocked, "");

  cluster::PermissionsChanged permissions;
  permissions.user = "ann";
  permissions.vhost = "/";
  list_.OnChanges({permissions});
  EXPECT_EQ(ann.permission_changes, 1);
  cluster::User deleted;
  deleted.name = "ann";
  list_.OnChanges({cluster::UserGone{.user = std::make_shared<cluster::User>(deleted)}});
  EXPECT_EQ(ann.disconnected, "user 'ann' was deleted");
  EXPECT_EQ(bob.disconnected, "");
  EXPECT_EQ(list_.DisconnectIf([](const Client& client) { return client.id() == 2; }, "why"), 1u);
  EXPECT_EQ(bob.disconnected, "why");

  std::vector<ConnectionRow> connections;
  Slice slice;
  list_.AddTo(&connections, &slice);
  std::vector<ConsumerRow> consumers;
  slice = {};
  list_.AddTo(&consumers, &slice);
  EXPECT_EQ(connections.size(), 2u);
  EXPECT_EQ(consumers.size(), 2u);
}

TEST_F(ClientListTest, LongListsAreProducedInSlices) {
  std::deque<OtherClient> clients;
  for (uint64_t id = 1; id <= 5000; ++id) list_.Add(&clients.emplace_back(id, "ann", "/"));
  std::vector<ConnectionRow> rows;
  for (Slice slice; !slice.is_last();) {
    const size_t before = rows.size();
    list_.AddTo(&rows, &slice);
    ASSERT_LE(rows.size() - before, Slice::kWorkMax);
  }
  ASSERT_EQ(rows.size(), clients.size());
  for (size_t i = 0; i < rows.size(); ++i) ASSERT_EQ(rows[i].id, i + 1);
}

}  // namespace
}  // namespace warren::broker
