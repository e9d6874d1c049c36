// Fuzz target: complete AMQP sessions with a broker in memory. For any input of the clients:
//
//   - A connection continues or ends. It must not end the process, nor wait for something that
//     never happens.
//   - Frames arrive in an order that clients understand.
//   - The output kept for a client that does not read is limited.
//   - Other clients are served.
//   - Nothing remains of clients after they have disconnected.
//   - Everything that clients have stored (arguments, bindings, messages) remains usable.
//
// The first byte of an input is the kind of session (SessionKind). The second is the size of the
// pieces in which the broker reads the data; 0 means everything at once. The rest is the data that
// clients send. After the end of a frame, bytes from 0xf0 on are not sent: each is an Event.
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/check.h"
#include "base/monotonic_time.h"
#include "broker/messages/message.h"
#include "broker/testing/in_memory_broker.h"
#include "tests/fuzz/exercise.h"
#include "tests/fuzz/session_client.h"

namespace warren::broker {
namespace {

using fuzz::Handshake;
using fuzz::kOutputBytesMax;
using fuzz::Listener;
using testing::InMemoryBroker;

struct SessionKind {
  explicit SessionKind(uint8_t bits)
      : is_opened((bits & 1) != 0),
        has_neighbour((bits & 2) != 0),
        is_deaf((bits & 4) != 0),
        is_slow((bits & 8) != 0),
        is_crowded((bits & 16) != 0) {}

  bool is_opened;      // Clients have already received connection.open-ok.
  bool has_neighbour;  // Another connection behaves correctly.
  bool is_deaf;        // Clients do not read until the event kReading.
  bool is_slow;        // The catalog and the queues answer only at the event kAnswers.
  bool is_crowded;     // Queues accept one message at a time.
};

enum class Event : uint8_t {
  kOtherClient = 0xf0,  // Switches between the two clients that send.
  kGone,                // The client's connection breaks. The next data comes from a new client.
  kTime,                // 30 seconds pass.
  kAlarm,               // Starts or ends an alarm, which blocks publishers.
  kReading,             // The client stops or starts reading.
  kAnswers,             // The catalog and each queue send one answer.
  kRights,              // Removes the permission to read from the queue "q".
  kUserGone,            // Deletes the user of the clients.
};
constexpr uint8_t kFirstEvent = 0xf0;
constexpr uint8_t kEvents = 8;

// ---- The neighbour ------------------------------------------------------------------------------

// A client that publishes to its own queue and consumes from it. Other clients can publish to this
// queue, but not consume from it.
class Neighbour {
 public:
  explicit Neighbour(InMemoryBroker* broker) : client_(broker, SIZE_MAX) {
    client_.Say(Handshake("neighbour"));
    client_.Say(1, amqp::ChannelOpen{});
    client_.Say(1, amqp::QueueDeclare{.queue = kQueue, .exclusive = true});
    client_.Say(1, amqp::ConfirmSelect{});
    client_.Say(1, amqp::BasicConsume{.queue = kQueue, .consumer_tag = "c"});
  }
  fuzz::Client& client() { return client_; }

  void Greet() {
    ++greetings_;
    client_.Publish(1, amqp::BasicPublish{.routing_key = kQueue});
  }
  // Call it after all commands were answered.
  void CheckServed() {
    const Listener& heard = client_.heard();
    WARREN_CHECK(client_.connection() != nullptr && !heard.was_refused());
    WARREN_CHECK(heard.confirmed() == greetings_ && heard.deliveries() >= greetings_);
    if (heard.deliveries() == settled_) return;
    settled_ = heard.deliveries();
    client_.Say(1, amqp::BasicAck{.delivery_tag = settled_, .multiple = true});
  }

 private:
  static constexpr std::string_view kQueue = "neighbour";

  fuzz::Client client_;
  uint64_t greetings_ = 0;
  uint64_t settled_ = 0;
};

// ---- A session ----------------------------------------------------------------------------------

class Session {
 public:
  Session(SessionKind kind, size_t piece);
  void Play(std::string_view input);
  // Clients read again, close their connections and disconnect.
  void End();

 private:
  static constexpr int kClientsMax = 8;  // In total.
  static constexpr int kTurnsMax = 100'000;

  void FillStore();
  // The client that sends; creates it if necessary. Null if there were too many.
  fuzz::Client* Speaker();
  void Say(std::string_view bytes);
  void Happen(Event event);
  void PassTime();
  void SetAlarm(bool is_alarmed);
  template <typename Visit>
  void ForEachConnection(Visit visit);
  bool Turn();
  void Settle();  // Runs until there is nothing left to do.
  void CloseConnection(fuzz::Client& client);
  void CheckConfirms();
  void CheckNothingLeft();

  const SessionKind kind_;
  const size_t piece_;
  bool is_slow_;
  InMemoryBroker broker_;
  std::optional<Neighbour> neighbour_;
  std::array<std::unique_ptr<fuzz::Client>, 2> clients_;
  size_t speaker_ = 0;
  int clients_begun_ = 0;
  bool is_alarmed_ = false;
  bool rights_changed_ = false;
};

Session::Session(SessionKind kind, size_t piece)
    : kind_(kind), piece_(piece), is_slow_(kind.is_slow) {
  broker_.config.output_bytes_high = kOutputBytesMax / 4;
  broker_.config.output_bytes_max = kOutputBytesMax;
  broker_.config.message_bytes_max = size_t{64} * 1024;
  broker_.config.transaction_bytes_max = size_t{16} * 1024;
  broker_.config.channels_max = 16;
  broker_.config.consumers_per_channel_max = 8;
  FillStore();
  if (kind_.has_neighbour) {
    broker_.AddUser("neighbour", "guest");
    neighbour_.emplace(&broker_);
    Settle();
  }
  if (kind_.is_crowded) broker_.handles.SetRoom(1);
}

// Creates the queue "store" with messages that are larger than any input.
void Session::FillStore() {
  static const base::Bytes content =
      EncodeMessage({.exchange = "", .routing_key = "store", .properties = {"\0\0", 2}},
                    base::BytesChain(base::Bytes::Copy(std::string(12'000, 's'))));
  cluster::DeclareQueue store;
  store.vhost = "/";
  store.name = "store";
  broker_.Apply(std::move(store));
  const auto link = broker_.handles.Open(broker_.directory.Find("/", "store"));
  for (int i = 0; i < 4; ++i) {
    queue::NewMessage message;
    message.size = 12'000;
    link->Publish(nullptr, {}, std::move(message), base::BytesChain(content));
  }
  broker_.Run();
}

fuzz::Client* Session::Speaker() {
  std::unique_ptr<fuzz::Client>& client = clients_[speaker_];
  if (client != nullptr || clients_begun_ == kClientsMax) return client.get();
  ++clients_begun_;
  client = std::make_unique<fuzz::Client>(&broker_, SIZE_MAX);
  if (kind_.is_opened) {
    client->Say(Handshake("guest"));
    Settle();
  }
  client->SetPiece(piece_);
  if (kind_.is_deaf) client->SetReading(false);
  return client.get();
}

void Session::Say(std::string_view bytes) {
  fuzz::Client* const client = bytes.empty() ? nullptr : Speaker();
  if (client == nullptr) return;
  client->Say(bytes);
  if (neighbour_) neighbour_->Greet();
  Settle();
  if (neighbour_ && !is_slow_ && !is_alarmed_) neighbour_->CheckServed();
}

void Session::Play(std::string_view input) {
  size_t begin = 0;
  bool is_border = true;
  for (size_t at = 0; at < input.size(); ++at) {
    const auto byte = static_cast<uint8_t>(input[at]);
    if (is_border && byte >= kFirstEvent) {
      Say(input.substr(begin, at - begin));
      Happen(static_cast<Event>(kFirstEvent + byte % kEvents));
      Settle();
      begin = at + 1;
    } else {
      is_border = input[at] == amqp::kFrameEnd;
    }
  }
  Say(input.substr(begin));
}

void Session::Happen(Event event) {
  fuzz::Client* const client = clients_[speaker_].get();
  switch (event) {
    case Event::kOtherClient:
      speaker_ = 1 - speaker_;
      return;
    case Event::kGone:
      clients_[speaker_].reset();
      return;
    case Event::kTime:
      return PassTime();
    case Event::kAlarm:
      return SetAlarm(!is_alarmed_);
    case Event::kReading:
      if (client != nullptr) client->SetReading(!client->reads());
      return;
    case Event::kAnswers:
      broker_.Answer();
      return;
    case Event::kRights:
      if (std::exchange(rights_changed_, true)) return;
      broker_.backend.Forbid(Right::kRead, "q");
      return broker_.ChangeTopology();
    case Event::kUserGone:
      broker_.directory.Apply(cluster::DeleteUser{.name = "guest"});
      return;
  }
}

template <typename Visit>
void Session::ForEachConnection(Visit visit) {
  for (const auto& client : clients_) {
    if (client != nullptr && client->connection() != nullptr) visit(*client->connection());
  }
  if (neighbour_ && neighbour_->client().connection() != nullptr) {
    visit(*neighbour_->client().connection());
  }
}

void Session::PassTime() {
  constexpr int kSeconds = 30;
  broker_.now = broker_.now + absl::Seconds(kSeconds);
  broker_.handles.Pass(kSeconds * queue::kSecond);
  ForEachConnection([this](amqp091::Connection& connection) {
    const auto deadline = connection.NextDeadline();
    if (deadline && *deadline <= broker_.now) connection.OnDeadline(broker_.now);
  });
}

void Session::SetAlarm(bool is_alarmed) {
  is_alarmed_ = is_alarmed;
  ForEachConnection([&](amqp091::Connection& connection) {
    connection.SetBlocked(is_alarmed ? "low on memory" : "");
  });
}

// InMemoryBroker::Turn() would flush all connections. This would hide a connection that does not
// request attention when it should.
bool Session::Turn() {
  bool did = !is_slow_ && broker_.Answer();
  for (const auto& client : clients_) did = (client != nullptr && client->Turn()) || did;
  return (neighbour_ && neighbour_->client().Turn()) || did;
}

void Session::Settle() {
  int turns = 0;
  while (Turn()) WARREN_CHECK(++turns < kTurnsMax);
}

// ---- The end ------------------------------------------------------------------------------------

void Session::End() {
  is_slow_ = false;
  SetAlarm(false);
  for (const auto& client : clients_) {
    if (client != nullptr) client->SetReading(true);
  }
  Settle();
  CheckConfirms();
  for (const auto& client : clients_) {
    if (client != nullptr) CloseConnection(*client);
  }
  if (neighbour_) {
    neighbour_->CheckServed();
    Settle();
    neighbour_.reset();
  }
  Settle();
  CheckNothingLeft();
  amqp::Properties properties;
  properties.expiration = "1000";
  properties.headers = {{"x-delay", 1000}, {"CC", amqp::Array{"q"}}};
  fuzz::ExerciseCatalog(&broker_, properties);
  CheckNothingLeft();
}

// After any input, an idle connection must accept data and close on request.
void Session::CloseConnection(fuzz::Client& client) {
  if (client.connection() == nullptr) return;
  WARREN_CHECK(client.connection()->WantsToRead());
  if (client.IsUnderstood()) {
    client.Say(0, amqp::ConnectionClose{.reply_code = 200});
    Settle();
    WARREN_CHECK(client.connection() == nullptr || client.heard().received_close_ok());
  }
  client.Disconnect();
}

// Every message must be confirmed or refused exactly once, unless its channel was closed before.
void Session::CheckConfirms() {
  const Counters& counters = broker_.counters;
  for (const auto& client : clients_) {
    if (client != nullptr && client->heard().was_refused()) return;
  }
  if (counters.channels_closed > 0) return;
  WARREN_CHECK(counters.published_confirm == counters.confirmed + counters.refused);
}

void Session::CheckNothingLeft() {
  WARREN_CHECK(broker_.registry.connections() == 0 && broker_.registry.channels() == 0);
  WARREN_CHECK(broker_.counters.channels_opened == broker_.counters.channels_closed);
  WARREN_CHECK(broker_.counters.publishers_begun == broker_.counters.publishers_ended);
  const std::shared_ptr<const Topology> topology = broker_.directory.topology();
  topology->FindVhost("/")->ForEachQueue([this](const QueuePointer& queue) {
    WARREN_CHECK(!queue->owner.has_value());
    // One reference is held by the links, and one by this expression.
    WARREN_CHECK(broker_.handles.Open(queue).use_count() == 2);
    const queue::Machine* const machine = broker_.handles.Find(queue->group);
    if (machine == nullptr) return;
    WARREN_CHECK(machine->GetCounts().consumers == 0 && machine->GetCounts().leased == 0);
    machine->CheckInvariants();
  });
}

}  // namespace

void FuzzSession(std::string_view input) {
  if (input.size() < 2) return;
  const auto piece = static_cast<uint8_t>(input[1]);
  Session session(SessionKind(static_cast<uint8_t>(input[0])), piece == 0 ? SIZE_MAX : piece);
  session.Play(input.substr(2));
  session.End();
}

}  // namespace warren::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::FuzzSession({reinterpret_cast<const char*>(data), size});
  return 0;
}
