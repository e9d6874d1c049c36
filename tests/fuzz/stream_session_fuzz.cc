// Two clients of the stream protocol, and a broker in memory. The input is a sequence of steps. The
// first byte of a step selects it; see Run::Step(). A frame has one byte each for its key and size.
// All frames of the broker must be well-formed, and nothing of a client may remain after its end.
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "protocols/stream/testing/test_client.h"

namespace warren::broker::stream_protocol {
namespace {

class Run {
 public:
  Run() {
    broker_.config.output_bytes_high = 256;
    broker_.config.output_bytes_max = 1024;
    for (std::optional<TestClient>& each : clients_) Connect(&each).LogIn();
    clients_[0]->Send(Create{.stream = "s"});
  }

  void Play(std::string_view input) {
    amqp::WireReader reader(input);
    while (!reader.rest().empty()) Step(&reader);
  }

  void End() {
    broker_.backend.answers_late = false;
    broker_.AnswerPermissions();
    for (std::optional<TestClient>& each : clients_) {
      each->reads = true;
      each->Run();
      broker_.Pass(absl::Seconds(3));  // The delay of a refusal.
      each->Run();
      WARREN_CHECK(each->connection().IsOver() || each->connection().WantsToRead());
    }
    for (std::optional<TestClient>& each : clients_) each.reset();
    const Counters& counters = broker_.counters;
    WARREN_CHECK(broker_.registry.connections() == 0);
    WARREN_CHECK(counters.publishers_begun == counters.publishers_ended);
    WARREN_CHECK(counters.consumers_begun == counters.consumers_ended);
    for (const auto& [group, stream] : broker_.streams()) {
      WARREN_CHECK(stream.use_count() == 1 && stream->readers.empty());
    }
  }

 private:
  TestClient& Connect(std::optional<TestClient>* client) {
    return client->emplace(&broker_, Config{.advertised_host = "",
                                            .advertised_tls_host = "",
                                            .unconfirmed_max = 4,
                                            .unconfirmed_room_min = 1});
  }

  // The two highest bits of `key` select version 2 and a response.
  static std::string FrameOf(uint8_t key, std::string_view fields) {
    const CommandId id = {.key = static_cast<Key>(key & 0x3f),
                          .is_response = (key & 0x80) != 0,
                          .version = static_cast<uint16_t>((key & 0x40) != 0 ? 2 : 1)};
    std::string frame(kFrameHeaderBytes, '\0');
    PutFrameHeader(frame.data(), id, fields.size());
    return frame.append(fields);
  }

  void Step(amqp::WireReader* reader) {
    TestClient& client = *clients_[current_];
    const uint8_t step = reader->Octet() % 16;
    if (step == 0) {
      const uint8_t key = reader->Octet();
      client.Feed(FrameOf(key, reader->ShortString()));
    }
    if (step == 1) client.Feed(reader->ShortString());
    if (step == 2) client.Run();
    if (step == 3) broker_.Turn();
    if (step == 4) current_ = 1 - current_;
    if (step == 5) Connect(&clients_[current_]);
    if (step == 6) client.LogIn();
    if (step == 7) broker_.Pass(absl::Seconds(31));
    if (step == 8) client.reads = !client.reads;
    if (step == 9) broker_.backend.answers_late = true;
    if (step == 10) broker_.AnswerPermissions();
    if (step == 11) {
      broker_.backend.Forbid(Right::kWrite, "s");
      ++broker_.backend.version;
      client.connection().OnPermissionsChanged();
    }
    for (const auto& [group, stream] : broker_.streams()) {
      if (step == 12) stream->Answer(FakeStream::Kind::kUnknown);
      if (stream->readers.empty()) continue;
      FakeStream::Reader& first = *stream->readers.front();
      if (step == 13 || step == 14) first.Tell([step](auto& told) { told.OnTurn(step == 13); });
      if (step == 15)
        first.Tell([](auto& told) { told.OnEnd(StreamSubscription::End::kUnavailable); });
    }
  }

  StreamBroker broker_;
  std::array<std::optional<TestClient>, 2> clients_;
  size_t current_ = 0;
};

}  // namespace
}  // namespace warren::broker::stream_protocol

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::stream_protocol::Run run;
  run.Play({reinterpret_cast<const char*>(data), size});
  run.End();
  return 0;
}
