#include "protocols/mqtt/connection.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "broker/messages/message.h"
#include "broker/testing/mqtt_broker.h"

namespace warren::broker::mqtt {
namespace {

// The state of MQTT is slow.
class MqttConnectionTest : public ::testing::Test {
 protected:
  MqttConnectionTest() { EXPECT_EQ(ConnackOf(Open("first")), Reason::kSuccess); }
  ~MqttConnectionTest() override {
    for (auto& each : connections_) broker_.Disconnect(std::move(each), "gone");
    broker_.Run();
  }

  void Send(Connection* connection, const std::string& packet) {
    EXPECT_EQ(connection->OnBytes(base::Bytes::Copy(packet)).consumed, packet.size());
    broker_.Run();
  }
  Connection* Open(const std::string& client_id) {
    connections_.push_back(broker_.Connect<Connection>(Peer(), "MQTT", &config_, [] {}));
    PacketWriter connect(Type::kConnect);
    connect.Text("MQTT").Byte(5).Byte(2).Short(0).WithProperties(Version::k5).Text(client_id);
    Send(connections_.back().get(), connect.Finish());
    return connections_.back().get();
  }
  Connection* OpenStored(const std::string& client_id) {
    connections_.push_back(broker_.Connect<Connection>(Peer(), "MQTT", &config_, [] {}));
    PacketWriter connect(Type::kConnect);
    Send(connections_.back().get(),
         connect.Text("MQTT").Byte(4).Byte(0).Short(0).Text(client_id).Finish());
    return connections_.back().get();
  }
  static std::vector<Type> TakeTypes(Connection* connection) {
    base::BytesChain chain;
    connection->TakeOutput(&chain, SIZE_MAX);
    std::vector<Type> types;
    for (base::Bytes rest = chain.Flatten(); !rest.empty();) {
      const FixedHeader header = FixedHeader::Parse(rest.view());
      types.push_back(header.type());
      rest = rest.Slice(header.PacketBytes());
    }
    return types;
  }
  static std::optional<Reason> ConnackOf(Connection* connection) {
    base::BytesChain chain;
    connection->TakeOutput(&chain, SIZE_MAX);
    if (chain.empty()) return std::nullopt;
    const base::Bytes output = chain.Flatten();
    return static_cast<Reason>(output.view().at(FixedHeader::Parse(output.view()).size + 1));
  }

  void HoldChanges() { broker_.stream->readers.front()->is_paused = true; }
  void ApplyChanges() {
    broker_.stream->readers.front()->is_paused = false;
    broker_.stream->Answer();
    broker_.Run();
  }
  std::optional<Reason> ConnectWhileAChangeTakes(absl::Duration time) {
    HoldChanges();
    Connection* const connection = Open("device");
    broker_.Pass(time);
    connection->OnDeadline(broker_.platform().now());
    broker_.Run();
    ApplyChanges();
    return ConnackOf(connection);
  }

  Config config_;
  testing::MqttBroker broker_;
  std::vector<std::unique_ptr<Connection>> connections_;
};

TEST_F(MqttConnectionTest, TheSecondAttemptWaitsLongEnough) {
  EXPECT_EQ(ConnectWhileAChangeTakes(absl::Seconds(25)), Reason::kUnavailable);
  EXPECT_EQ(ConnectWhileAChangeTakes(absl::Seconds(25)), Reason::kSuccess);
  EXPECT_EQ(ConnectWhileAChangeTakes(absl::ZeroDuration()), Reason::kSuccess);
  EXPECT_EQ(ConnectWhileAChangeTakes(absl::Seconds(11)), Reason::kUnavailable);
}

TEST_F(MqttConnectionTest, AMessageAfterATakeoverIsRetainedUnlessItsTopicHasChanged) {
  Connection* const old = Open("device");
  Connection* const other = Open("other");
  const auto retain = [this](Connection* from, const char* topic, const std::string& payload) {
    PacketWriter publish(Type::kPublish, 1);
    Send(from, publish.Text(topic).WithProperties(Version::k5).Finish(payload.size()) + payload);
  };
  HoldChanges();
  Open("device");
  retain(other, "cleared", "");
  retain(other, "replaced", "new");
  for (const char* const topic : {"cleared", "kept", "replaced"}) retain(old, topic, "late");
  ApplyChanges();
  std::vector<std::string> payloads;
  broker_.store.Read("/", {}, [&payloads](const absl::StatusOr<Page>& page) {
    for (const base::Bytes& each : page->messages)
      payloads.emplace_back(Message::Parse(each)->body().view());
  });
  broker_.Run();
  EXPECT_EQ(payloads, (std::vector<std::string>{"late", "new"}));
}

TEST_F(MqttConnectionTest, AMessageIsRememberedUntilItsQueueHasStoredItsAcknowledgement) {
  using enum Type;
  Connection* const publisher = OpenStored("publisher");
  const auto publish = [&](uint16_t id) {
    Send(publisher, PacketWriter(kPublish, 4).Text("topic").Short(id).Finish());
  };
  Connection* const first = OpenStored("device");
  Send(first, PacketWriter(kSubscribe, 2).Short(1).Text("topic").Byte(2).Finish());
  broker_.handles.StallSettlements(true);
  publish(1);
  Send(first, PacketWriter(kPubrec).Short(1).Finish());
  EXPECT_EQ(TakeTypes(first), (std::vector{kConnack, kSuback, kPublish}));

  Connection* const second = OpenStored("device");
  publish(2);
  Send(second, PacketWriter(kPubcomp).Short(1).Finish());
  EXPECT_EQ(TakeTypes(second), (std::vector{kConnack, kPubrel, kPublish}));

  broker_.handles.StallSettlements(false);
  EXPECT_EQ(TakeTypes(OpenStored("device")), (std::vector{kConnack, kPublish}));  // The second.
}

TEST_F(MqttConnectionTest, ALaterMessageDoesNotHideALostAcknowledgement) {
  using enum Type;
  Connection* const publisher = OpenStored("publisher");
  Connection* const first = OpenStored("device");
  Send(first, PacketWriter(kSubscribe, 2).Short(1).Text("topic").Byte(2).Finish());
  broker_.handles.StallSettlements(true);
  Send(publisher, PacketWriter(kPublish, 4).Text("topic").Short(1).Finish());
  Send(first, PacketWriter(kPubrec).Short(1).Finish());
  Send(OpenStored("device"), PacketWriter(kPubcomp).Short(1).Finish());

  broker_.handles.StallSettlements(false);
  Send(publisher, PacketWriter(kPublish, 4).Text("topic").Short(2).Finish());
  EXPECT_EQ(TakeTypes(OpenStored("device")), (std::vector{kConnack, kPublish}));  // The second.
}

TEST_F(MqttConnectionTest, ASlowCleanStartLeavesTheQueueOfALaterSession) {
  HoldChanges();
  Connection* const slow = Open("device");
  Store faster_node;
  faster_node.Begin(&broker_.platform(), {});
  bool is_taken = false;
  faster_node.Take(
      "/",
      {.client_id = "device", .connection = 1000, .expiry_seconds = 60, .evicted = [](Eviction) {}},
      [&is_taken](const absl::StatusOr<Claimed>& claimed) { is_taken = claimed.ok(); });
  broker_.Run();
  EXPECT_TRUE(is_taken);
  const std::string queue = QueueOfSession("device", 1);
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = queue;
  broker_.Apply(std::move(declare));
  ApplyChanges();
  EXPECT_TRUE(slow->IsOver());
  EXPECT_NE(broker_.platform().topology()->FindVhost("/")->FindQueue(queue), nullptr);
  faster_node.Stop();
  broker_.Run();
}

}  // namespace
}  // namespace warren::broker::mqtt
