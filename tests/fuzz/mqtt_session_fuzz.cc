// Two MQTT clients of a broker in memory, which have the same id. The input is a sequence of steps.
// A byte from 8 on sends that many of the following bytes, less 7. The others:
//   0  continue with the other client    1  connect again with a stored session; 2: with a clean
//   one 3  one turn of the broker            4  run the broker until it is idle 5  one second
//   passes                 6  the backend begins or ends to answer late 7  connect again without
//   sending CONNECT
// All messages of the broker must be well-formed, at most one client may keep the id, and nothing
// may remain after the sessions have expired.
#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "broker/testing/mqtt_broker.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "protocols/mqtt/connection.h"

namespace warren::broker::mqtt {
namespace {

constexpr uint32_t kFuzzedExpirySeconds = 3;

class FuzzedClients {
 public:
  FuzzedClients() {
    for (Socket& each : clients_) Reconnect(&each);
  }

  void Play(std::string_view input) {
    while (!input.empty()) {
      const auto step = static_cast<uint8_t>(input.front());
      const std::string_view bytes = input.substr(1, step < 8 ? 0 : step - 7);
      input.remove_prefix(1 + bytes.size());
      clients_[current_].unread += bytes;
      if (step < 8) Control(step);
      Feed(&clients_[current_]);
    }
  }

  void End() {
    Answer();
    Run();
    const auto has_id = [](const Socket& each) {
      return each.connection->WantsToRead() && each.connection->client_id() == "id";
    };
    WARREN_CHECK(!std::ranges::all_of(clients_, has_id));
    for (Socket& each : clients_) broker_.Disconnect(std::move(each.connection), "gone");
    for (uint32_t i = 0; i < kFuzzedExpirySeconds + 3; ++i) broker_.PassSecond();
    WARREN_CHECK(broker_.registry.connections() == 0 && broker_.registry.channels() == 0);
    WARREN_CHECK(broker_.unfinished_bytes() == 0);
    broker_.directory.topology()->FindVhost("/")->ForEachQueue(
        [](const QueuePointer& queue) { WARREN_CHECK(queue->name == cluster::kMqttStateStream); });
  }

 private:
  struct Socket {
    std::unique_ptr<Connection> connection;
    std::string unread;
  };

  void Reconnect(Socket* client) {
    if (client->connection != nullptr) broker_.Disconnect(std::move(client->connection), "gone");
    *client = {broker_.Connect<Connection>(Peer(), "MQTT", &config_, [] {}), ""};
  }

  void Control(uint8_t step) {
    Socket& client = clients_[current_];
    if (step == 0) current_ = 1 - current_;
    if (step == 1 || step == 2 || step == 7) Reconnect(&client);
    if (step == 1 || step == 2) {
      std::string properties;
      PutNumber(PropertyId::kSessionExpiry, step == 1 ? kFuzzedExpirySeconds : 0, &properties);
      PacketWriter connect(Type::kConnect);
      connect.Text("MQTT")
          .Byte(5)
          .Byte(step == 1 ? 0x2c : 0x2e)
          .Short(0)
          .WithProperties(Version::k5, properties);
      client.unread =
          connect.Text("id").WithProperties(Version::k5).Text("t").Text("will").Finish();
    }
    if (step == 3) broker_.Turn();
    if (step == 4) Run();
    if (step == 5) broker_.PassSecond();
    if (step != 6) return;
    if (broker_.backend.answers_late) return Answer();
    broker_.backend.answers_late = true;
    ++broker_.backend.version;
  }

  static bool Feed(Socket* client) {
    if (client->unread.empty() || !client->connection->WantsToRead()) return false;
    const size_t consumed = client->connection->OnBytes(base::Bytes::Copy(client->unread)).consumed;
    client->unread.erase(0, consumed);
    return consumed > 0;
  }

  static void CheckOutput(Connection* connection) {
    base::BytesChain out;
    connection->TakeOutput(&out, SIZE_MAX);
    connection->OnWritten(out.size(), 0);
    for (base::Bytes rest = out.Flatten(); !rest.empty();) {
      const FixedHeader header = FixedHeader::Parse(rest.view());
      WARREN_CHECK(header.state == FixedHeader::State::kComplete &&
                   header.PacketBytes() <= rest.size());
      if (header.type() == Type::kPublish) {
        const auto decoded =
            DecodePublish(header.first, rest.view().substr(header.size, header.body_bytes),
                          connection->terms().version);
        // Only a server may send subscription identifiers.
        const auto* const error = std::get_if<Error>(&decoded);
        WARREN_CHECK(error == nullptr || error->reason == Reason::kProtocolError);
      }
      rest = rest.Slice(header.PacketBytes());
    }
  }

  void Run() {
    for (bool has_fed = true; std::exchange(has_fed, false);) {
      broker_.Run();
      broker_.Run();  // The end of the last turn may have begun more work.
      for (Socket& each : clients_) {
        CheckOutput(each.connection.get());
        has_fed |= Feed(&each);
      }
    }
  }

  void Answer() {
    broker_.backend.answers_late = false;
    for (base::Callback<void()>& answer : std::exchange(broker_.backend.late_answers, {})) answer();
  }

  const Config config_{.session_expiry_seconds_max = kFuzzedExpirySeconds, .prefetch = 3};
  testing::MqttBroker broker_;
  std::array<Socket, 2> clients_;
  size_t current_ = 0;
};

}  // namespace
}  // namespace warren::broker::mqtt

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::mqtt::FuzzedClients clients;
  clients.Play({reinterpret_cast<const char*>(data), size});
  clients.End();
  return 0;
}
