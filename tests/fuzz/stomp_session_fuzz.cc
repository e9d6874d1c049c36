// Two STOMP clients of a broker in memory. The input is their bytes, with these exceptions:
//   \x01  continue with the other client    \x02  disconnect, and connect again
//   \x03  one turn of the broker            \x04  run the broker until it is idle
//   \x05  one second passes                 \x06  the backend begins or ends to answer late
//   \x07  the id of the client's oldest message that was not used yet
//   \x08  the queue "q" is deleted
// All frames of the broker must be well-formed, and nothing of a client may remain after its end.
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "protocols/stomp/testing/test_client.h"

namespace warren::broker::stomp {
namespace {

constexpr std::string_view kControls = "\x01\x02\x03\x04\x05\x06\x07\x08";

class Run {
 public:
  Run() {
    for (std::optional<TestClient>& each : clients_) Connect(&each);
  }

  void Play(std::string_view input) {
    while (!input.empty()) {
      const std::string_view bytes = input.substr(0, input.find_first_of(kControls));
      clients_[current_]->Feed(bytes);
      input.remove_prefix(bytes.size());
      if (input.empty()) break;
      Control(input.front());
      input.remove_prefix(1);
    }
  }

  void End() {
    Answer();
    for (std::optional<TestClient>& each : clients_) each->Run();
    broker_.Pass(absl::Seconds(10));  // Longer than the delay of a failed login.
    for (std::optional<TestClient>& each : clients_) {
      each->Run();
      WARREN_CHECK(each->connection().IsOver() || each->connection().WantsToRead() ||
                   !each->connection().IsOpen());
      each.reset();
    }
    WARREN_CHECK(broker_.registry.connections() == 0 && broker_.registry.channels() == 0);
    WARREN_CHECK(broker_.unfinished_bytes() == 0);
    WARREN_CHECK(broker_.counters.publishers_begun == broker_.counters.publishers_ended);
    const std::shared_ptr<const Topology> topology = broker_.directory.topology();
    topology->FindVhost("/")->ForEachQueue([this](const QueuePointer& queue) {
      WARREN_CHECK(!queue->owner.has_value());
      const queue::Machine* const machine = broker_.handles.Find(queue->group);
      if (machine == nullptr) return;
      WARREN_CHECK(machine->GetCounts().consumers == 0 && machine->GetCounts().leased == 0);
      machine->CheckInvariants();
    });
  }

 private:
  void Connect(std::optional<TestClient>* client) {
    client->emplace(&broker_, Config{.implicit_connect = true, .frame_bytes_max = 8192});
  }

  void Control(char control) {
    TestClient& client = *clients_[current_];
    if (control == 1) current_ = 1 - current_;
    if (control == 2) Connect(&clients_[current_]);
    if (control == 3) broker_.Turn();
    if (control == 4) client.Run();
    if (control == 5) broker_.Pass(absl::Seconds(1));
    if (control == 6) broker_.backend.answers_late ? Answer() : Delay();
    if (control == 7) client.Feed(NextMessageId(client));
    if (control != 8) return;
    if (QueuePointer queue = broker_.directory.Find("/", "q"))
      broker_.directory.DeleteQueue(std::move(queue), {}, [](const auto&) {});
  }

  static std::string NextMessageId(TestClient& client) {
    Frame frame = client.Next();
    while (!frame.command.empty() && frame.command != "MESSAGE") frame = client.Next();
    return frame.Get("message-id");
  }

  void Delay() {
    broker_.backend.answers_late = true;
    ++broker_.backend.version;
  }

  void Answer() {
    broker_.backend.answers_late = false;
    for (base::Callback<void()>& answer : std::exchange(broker_.backend.late_answers, {})) answer();
  }

  testing::InMemoryBroker broker_;
  std::array<std::optional<TestClient>, 2> clients_;
  size_t current_ = 0;
};

}  // namespace
}  // namespace warren::broker::stomp

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::stomp::Run run;
  run.Play({reinterpret_cast<const char*>(data), size});
  run.End();
  return 0;
}
