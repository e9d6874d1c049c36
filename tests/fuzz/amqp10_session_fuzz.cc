// Two clients of AMQP 1.0 with a broker in memory. Each line of the input is a frame in the form of
// protocols/amqp10/testing/notation.h, or begins with one of these characters:
//   ! raw bytes                   > continue with the other client    ~ disconnect, and connect
//   again . one turn of the broker      * run until nothing is left to do   + ten seconds pass ?
//   late answers begin or end   / the queue "q" is deleted          % an alarm begins or ends & use
//   the other channel       = the queues have little room, or much
// All frames and messages of the broker must be well-formed, whatever was published. Nothing of a
// client may remain after its end.
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include "protocols/amqp10/testing/test_client.h"

namespace warren::broker::amqp10_protocol {
namespace {

class FuzzedRun {
 public:
  FuzzedRun() {
    for (std::optional<TestClient>& each : clients_) Connect(&each);
  }

  void Play(std::string_view line) {
    TestClient& client = *clients_[current_];
    switch (line.empty() ? '.' : line[0]) {
      case '!':
        return static_cast<void>(client.Feed(line.substr(1)));
      case '>':
        return static_cast<void>(current_ = 1 - current_);
      case '~':
        return Connect(&clients_[current_]);
      case '.':
        return static_cast<void>(broker_.Turn());
      case '*':
        return static_cast<void>(client.Take());
      case '+':
        return broker_.Pass(absl::Seconds(10));
      case '?':
        return AnswerLate(!broker_.backend.answers_late);
      case '/':
        return DeleteQueue();
      case '%':
        return client.connection().SetBlocked(client.connection().has_alarm() ? "" : "alarm");
      case '&':
        return static_cast<void>(channel_ ^= 1);
      case '=':
        return broker_.handles.SetRoom(broker_.handles.room() == 1 ? SIZE_MAX : 1);
      default:
        client.Feed(TestClient::FrameOf(FromText(line), channel_));
    }
  }

  void End() {
    AnswerLate(false);
    for (std::optional<TestClient>& each : clients_) {
      each->Take();
      WARREN_CHECK(each->connection().IsOver() || each->connection().WantsToRead());
      each.reset();
    }
    WARREN_CHECK(broker_.registry.connections() == 0 && broker_.registry.channels() == 0);
    WARREN_CHECK(broker_.unfinished_bytes() == 0);
    WARREN_CHECK(broker_.counters.publishers_begun == broker_.counters.publishers_ended);
    const std::shared_ptr<const Topology> topology = broker_.directory.topology();
    topology->FindVhost("/")->ForEachQueue([this](const QueuePointer& queue) {
      WARREN_CHECK(!queue->owner.has_value());
      const queue::Machine* const machine = broker_.handles.Find(queue->group);
      if (machine != nullptr)
        WARREN_CHECK(machine->GetCounts().consumers == 0 && machine->GetCounts().leased == 0);
    });
  }

 private:
  void Connect(std::optional<TestClient>* client) {
    client->emplace(&broker_).Open("'client - 1024");
    (*client)->Send("@begin [ - 0 3 100");
  }
  void AnswerLate(bool is_late) {
    broker_.backend.answers_late = is_late;
    ++broker_.backend.version;
    if (is_late) return;
    for (base::Callback<void()>& answer : std::exchange(broker_.backend.late_answers, {})) answer();
  }
  void DeleteQueue() {
    if (QueuePointer queue = broker_.directory.Find("/", "q"))
      broker_.directory.DeleteQueue(std::move(queue), {}, nullptr);
  }

  testing::InMemoryBroker broker_;
  std::array<std::optional<TestClient>, 2> clients_;
  size_t current_ = 0;
  uint16_t channel_ = 0;
};

}  // namespace
}  // namespace warren::broker::amqp10_protocol

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::amqp10_protocol::FuzzedRun run;
  for (const absl::string_view line :
       absl::StrSplit(absl::string_view(reinterpret_cast<const char*>(data), size), '\n'))
    run.Play({line.data(), line.size()});
  run.End();
  return 0;
}
