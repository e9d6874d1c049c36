#include "chaos/mqtt/devices.h"

#include <algorithm>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"

#include "broker/messages/mqtt_envelope.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "protocols/mqtt/packet.h"

namespace warren::mqtt_sim {

namespace mqtt = broker::mqtt;
using mqtt::PacketWriter;
using mqtt::Type;
using seed_runs::Duration;
using seed_runs::Milliseconds;

namespace {

constexpr uint64_t kDeviceLabel = 660;
constexpr uint64_t kFirstDeviceRng = 1 << 20;  // Above the numbers of other clients.
constexpr mqtt::Version kVersion = mqtt::Version::k5;

uint64_t NumberIn(std::string_view payload) {
  uint64_t number = 0;
  return absl::SimpleAtoi(std::string(payload), &number) ? number : 0;
}

}  // namespace

// Keeps a connection with a stored session.
class Device {
 public:
  Device(Devices::Ground* ground, std::string client_id, uint64_t number)
      : ground_(*ground),
        book_(ground->book),
        rng_(ground->timeline.MakeRng(node_sim::RngUse::kClient, kFirstDeviceRng + number)),
        client_id_(std::move(client_id)) {
    Later(Milliseconds(50), [this] { Connect(); });
  }
  virtual ~Device() = default;

  virtual std::optional<seed_runs::Violation> FindUnfinished() const = 0;
  void Reconnect() {
    if (socket_ != nullptr) Trace("leaves");
    if (std::exchange(is_accepted_, false)) OnEnd();
    socket_.reset();
    received_.clear();
    connection_ = book_.NextNumber();
    Later(Pause(), [this] { Connect(); });
  }

 protected:
  virtual bool MayConnect() const { return ground_.is_subscribed; }
  virtual Duration Pause() const { return Milliseconds(100); }
  virtual uint8_t ChooseFlags() { return 0; }
  virtual void AddWill(PacketWriter* /*connect*/) {}
  virtual void OnAccepted(bool has_session) = 0;
  virtual void OnEnd() {}  // Of an accepted connection.
  virtual void OnSubscribed() {}
  virtual void OnMessage(const mqtt::Publish& /*message*/) {}
  virtual void OnAnswer(Type type, const mqtt::Acknowledgement& answer) = 0;

  // Runs the action unless the connection has changed.
  void Later(Duration mean, std::function<void()> action) {
    ground_.timeline.In(seed_runs::DrawAround(rng_, mean), kDeviceLabel,
                        [this, connection = connection_, action = std::move(action)] {
                          if (connection == connection_) action();
                        });
  }
  void Send(std::string bytes) { socket_->Send(std::move(bytes)); }
  void Acknowledge(Type type, uint16_t id) {
    Send(PacketWriter(type, type == Type::kPubrel ? 2 : 0).Short(id).Finish());
  }
  void Publish(uint8_t flags, std::string_view topic, uint16_t id, uint64_t number) {
    Trace(fmt::format("publishes {} to {} with id {}", number, topic, id));
    const std::string payload = std::to_string(number);
    PacketWriter packet(Type::kPublish, flags);
    Send(packet.Text(topic).Short(id).WithProperties(kVersion).Finish(payload.size()) + payload);
  }
  void Trace(std::string_view what) const {
    ground_.timeline.Trace([&] { return fmt::format("{} {} {}", client_id_, connection_, what); });
  }
  void CheckSession(bool has_session) {
    if (std::exchange(had_session_, true) && !has_session && book_.IsStrict(0))
      book_.Violated("SessionsStay", client_id_ + " has lost its session");
  }

  Devices::Ground& ground_;
  Book& book_;
  base::Rng rng_;
  const std::string client_id_;
  uint64_t connection_ = 0;  // Its number.
  bool is_accepted_ = false;

 private:
  void Connect() {
    connection_ = book_.NextNumber();
    if (MayConnect()) {
      socket_ =
          ground_.connect(rng_, {.on_bytes = [this](std::string_view bytes) { Receive(bytes); },
                                 .on_closed = [this] { Reconnect(); }});
    }
    if (socket_ == nullptr) return Reconnect();
    constexpr uint8_t kWithLogin = 0xc0;
    std::string properties;
    mqtt::PutNumber(mqtt::PropertyId::kSessionExpiry, UINT32_MAX, &properties);
    PacketWriter connect(Type::kConnect);
    connect.Text("MQTT").Byte(5).Byte(kWithLogin | ChooseFlags()).Short(0);
    AddWill(&connect.WithProperties(kVersion, properties).Text(client_id_));
    Send(connect.Text("guest").Text("guest").Finish());
    Later(Milliseconds(2000), [this] {
      if (!ground_.is_finishing) Reconnect();
    });
  }

  void Receive(std::string_view bytes) {
    received_ += bytes;
    for (;;) {
      const auto header = mqtt::FixedHeader::Parse(received_);
      if (header.state != mqtt::FixedHeader::State::kComplete ||
          header.PacketBytes() > received_.size())
        return;
      const std::string body = received_.substr(header.size, header.body_bytes);
      received_.erase(0, header.PacketBytes());
      if (!OnPacket(header, body))
        return book_.Violated("ServersKeepTheProtocol", client_id_ + " has got a wrong packet");
    }
  }

  bool OnPacket(const mqtt::FixedHeader& header, const std::string& body) {
    const Type type = header.type();
    if (type == Type::kConnack) {
      is_accepted_ = body.at(1) == 0;
      Trace(is_accepted_ ? "is accepted" : "is refused: " + body.substr(2));
      if (is_accepted_) OnAccepted(/*has_session=*/body.front() == 1);
    } else if (type == Type::kSuback) {
      body.back() == 2 ? OnSubscribed() : Reconnect();
    } else if (type == Type::kPublish) {
      const auto message = mqtt::DecodePublish(header.first, body, kVersion);
      if (!is_accepted_ || !std::holds_alternative<mqtt::Publish>(message)) return false;
      OnMessage(std::get<mqtt::Publish>(message));
    } else if (type == Type::kDisconnect) {
      Trace("is disconnected: " + body.substr(1));
    } else {
      const auto answer = mqtt::DecodeAcknowledgement(type, body, kVersion);
      if (!is_accepted_ || !std::holds_alternative<mqtt::Acknowledgement>(answer)) return false;
      OnAnswer(type, std::get<mqtt::Acknowledgement>(answer));
    }
    return true;
  }

  std::unique_ptr<Socket> socket_;
  std::string received_;
  bool had_session_ = false;
};

namespace {

class Reader final : public Device {
 public:
  using Device::Device;
  std::optional<seed_runs::Violation> FindUnfinished() const override {
    if (is_accepted_ && ground_.is_subscribed) return std::nullopt;
    return seed_runs::Violation{.rule = "ClientsAreAnswered", .details = "the reader waits"};
  }

 private:
  bool MayConnect() const override { return true; }
  void OnAccepted(bool has_session) override {
    CheckSession(has_session);
    if (!has_session) unreleased_.clear();
    if (ground_.is_subscribed && !book_.is_excused()) return;
    PacketWriter subscribe(Type::kSubscribe, 2);
    // QoS 2, without retained messages.
    Send(subscribe.Short(1).WithProperties(kVersion).Text("#").Byte(0x22).Finish());
  }
  void OnSubscribed() override {
    if (!std::exchange(ground_.is_subscribed, true) && book_.is_excused()) book_.Resume();
  }

  void OnMessage(const mqtt::Publish& message) override {
    const uint64_t number = NumberIn(message.payload);
    Trace(fmt::format("receives {} with id {}", number, message.id));
    Acknowledge(message.qos == 1 ? Type::kPuback : Type::kPubrec, message.id);
    if (message.qos == 1 || unreleased_.try_emplace(message.id, number).second)
      return book_.OnReceived(std::string(message.topic), number, message.qos);
    if (unreleased_[message.id] == number) return;
    book_.Violated("PacketIdsAreReleased",
                   fmt::format("the reader drops message {}, because message {} has its id", number,
                               unreleased_[message.id]));
  }
  void OnAnswer(Type /*type*/, const mqtt::Acknowledgement& release) override {
    unreleased_.erase(release.id);
    Acknowledge(Type::kPubcomp, release.id);
  }

  std::map<uint16_t, uint64_t> unreleased_;
};

class Writer final : public Device {
 public:
  using Device::Device;
  std::optional<seed_runs::Violation> FindUnfinished() const override {
    if (flights_.empty()) return std::nullopt;
    return seed_runs::Violation{
        .rule = "ClientsAreAnswered",
        .details = fmt::format("{} waits for message {}", client_id_, flights_.front().number)};
  }

 private:
  struct Flight {
    uint16_t id = 0;
    uint64_t number = 0;
    uint8_t qos = 0;
    bool retains = false;
    bool is_received = false;
  };
  // Only messages with the same QoS keep their order.
  std::string TopicOf(const Flight& flight) const {
    return fmt::format("{}/{}/{}", flight.retains ? "retained" : "plain", client_id_, flight.qos);
  }
  void SendFlight(const Flight& flight, bool is_repeated) {
    if (flight.is_received) return Acknowledge(Type::kPubrel, flight.id);
    Publish(
        static_cast<uint8_t>((is_repeated ? 8 : 0) | flight.qos << 1 | (flight.retains ? 1 : 0)),
        TopicOf(flight), flight.id, flight.number);
  }

  void OnAccepted(bool has_session) override {
    CheckSession(has_session);
    if (!has_session) flights_.clear();
    for (const Flight& flight : flights_) SendFlight(flight, /*is_repeated=*/true);
    PublishForEver();
  }
  // It uses the lowest free id, so that ids return as soon as they may.
  void PublishForEver() {
    constexpr size_t kFlightsMax = 5;
    Later(Milliseconds(100), [this] { PublishForEver(); });
    if (ground_.is_finishing || flights_.size() == kFlightsMax) return;
    Flight flight{.id = 1,
                  .number = book_.NextNumber(),
                  .qos = static_cast<uint8_t>(rng_.Between(1, 2)),
                  .retains = rng_.OneIn(3)};
    while (std::ranges::count(flights_, flight.id, &Flight::id) > 0) ++flight.id;
    SendFlight(flights_.emplace_back(flight), /*is_repeated=*/false);
  }

  void OnAnswer(Type type, const mqtt::Acknowledgement& answer) override {
    const auto flight = std::ranges::find(flights_, answer.id, &Flight::id);
    if (flight == flights_.end() || flight->is_received != (type == Type::kPubcomp))
      return book_.Violated("ServersKeepTheProtocol", client_id_ + " has got an answer too many");
    flight->is_received = !mqtt::IsFailure(answer.reason);
    if (type != Type::kPubcomp) {
      Trace(
          fmt::format("has the answer {} for {}", static_cast<int>(answer.reason), flight->number));
      if (flight->is_received) book_.Owe(flight->number, "AcknowledgedMessagesArrive");
      if (flight->retains)
        book_.OnRetained(TopicOf(*flight),
                         flight->is_received ? std::optional(flight->number) : std::nullopt);
    }
    if (type == Type::kPubrec && flight->is_received) return Acknowledge(Type::kPubrel, answer.id);
    flights_.erase(flight);
  }

  std::list<Flight> flights_;
};

// Has a will. Half of its connections publish with QoS 2, which only the owner of the id can do.
class Rival final : public Device {
 public:
  using Device::Device;
  std::optional<seed_runs::Violation> FindUnfinished() const override {
    if (!is_accepted_ || !IsReplaced()) return std::nullopt;
    return seed_runs::Violation{.rule = "OneOwnerForEachId",
                                .details = "a connection has outlasted its takeover"};
  }

 private:
  bool IsReplaced() const {
    return book_.IsStrict(connection_) && book_.HasOwnerAfter(accepted_at_);
  }
  bool MayConnect() const override { return ground_.is_subscribed && !ground_.is_finishing; }
  Duration Pause() const override { return Milliseconds(500); }
  uint8_t ChooseFlags() override {
    constexpr uint8_t kWillWithQos2 = 0x14, kCleanStart = 0x02;
    return rng_.OneIn(3) ? kWillWithQos2 | kCleanStart : kWillWithQos2;
  }
  void AddWill(PacketWriter* connect) override {
    has_delay_ = rng_.OneIn(3);
    std::string properties;
    mqtt::PutNumber(mqtt::PropertyId::kWillDelay, has_delay_ ? 1 : 0, &properties);
    connect->WithProperties(kVersion, properties).Text("will").Text(std::to_string(connection_));
  }

  void OnAccepted(bool /*has_session*/) override {
    book_.OnOwner(connection_);
    book_.tally().Add("mqtt.owners", 1, "connections");
    accepted_at_ = book_.NextNumber();
    forbidden_.clear();
    if (rng_.OneIn(2)) PublishForEver(1);
  }
  void PublishForEver(uint16_t id) {
    if (ground_.is_finishing) return;
    if (IsReplaced()) forbidden_.insert(id);
    Publish(2 << 1, "$unread", id, book_.NextNumber());
    Later(Milliseconds(200), [this, id] { PublishForEver(id + 1); });
  }
  void OnAnswer(Type type, const mqtt::Acknowledgement& answer) override {
    if (type != Type::kPubrec || mqtt::IsFailure(answer.reason)) return;
    if (forbidden_.contains(answer.id) && IsReplaced())
      book_.Violated("OneOwnerForEachId", "a connection has changed its session after a takeover");
    Acknowledge(Type::kPubrel, answer.id);
  }
  // The next connection can cancel a delayed will.
  void OnEnd() override {
    if (!has_delay_ && ground_.wills == Devices::Wills::kMustArrive)
      book_.Owe(connection_, "WillsArriveOnce");
  }

  uint64_t accepted_at_ = 0;
  bool has_delay_ = false;
  std::set<uint16_t> forbidden_;  // Were sent after the takeover.
};

}  // namespace

Devices::Devices(node_sim::Timeline* timeline, ConnectFn connect, Wills wills)
    : ground_{.timeline = *timeline, .connect = std::move(connect), .wills = wills} {
  devices_.push_back(std::make_unique<Reader>(&ground_, "reader", 0));
  for (const char* const id : {"writer-a", "writer-b"}) {
    devices_.push_back(std::make_unique<Writer>(&ground_, id, devices_.size()));
    devices_.push_back(std::make_unique<Rival>(&ground_, "rival", devices_.size()));
  }
}

Devices::~Devices() = default;

void Devices::Resume() {
  if (!ground_.book.is_excused()) return;
  ground_.is_subscribed = false;
  for (const auto& device : devices_) device->Reconnect();
}

std::optional<seed_runs::Violation> Devices::FindMissing(const std::vector<mqtt::Store*>& stores) {
  for (const auto& device : devices_) {
    if (auto unfinished = device->FindUnfinished()) return unfinished;
  }
  if (auto owed = ground_.book.FindOwed()) return owed;
  return CompareRetained(stores);
}

std::optional<seed_runs::Violation> Devices::CompareRetained(
    const std::vector<mqtt::Store*>& stores) {
  retained_.resize(std::max(retained_.size(), stores.size()));
  for (size_t i = 0; i < stores.size(); ++i) {
    stores[i]->Read("/", {}, [this, i](const absl::StatusOr<mqtt::Page>& page) {
      if (!page.ok()) return;
      Book::Retained& found = retained_[i].emplace();
      for (const base::Bytes& content : page->messages) {
        const broker::Message message = *broker::Message::Parse(content);
        found[std::string(mqtt::Envelope::Of(message.head())->topic)] =
            NumberIn(message.body().view());
      }
    });
  }
  for (const std::optional<Book::Retained>& each : retained_) {
    if (!each || each != retained_.front())
      return seed_runs::Violation{.rule = "RetainedMessagesAgree", .details = "two nodes differ"};
  }
  return ground_.book.FindWrong(*retained_.front());
}

}  // namespace warren::mqtt_sim
