#include "bench/load/mqtt_clients.h"

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <variant>

#include "absl/strings/str_cat.h"

#include "amqp/client/co.h"
#include "base/coding.h"
#include "bench/load/clock.h"
#include "bench/load/worker.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;
using mqtt::PacketWriter;
using mqtt::Type;

constexpr mqtt::Version kMqttVersion = mqtt::Version::k5;
constexpr uint32_t kSessionExpirySeconds = 3600;
constexpr int kLoginAttemptsMax = 300;
constexpr uint64_t kMessagesPerClock = 16;

absl::Status StatusOfReason(char code) {
  const auto reason = static_cast<mqtt::Reason>(code);
  if (!mqtt::IsFailure(reason)) return absl::OkStatus();
  const bool passes = reason == mqtt::Reason::kUnavailable || reason == mqtt::Reason::kBusy;
  return {passes ? absl::StatusCode::kAborted : absl::StatusCode::kFailedPrecondition,
          absl::StrCat("reason code 0x", absl::Hex(static_cast<uint8_t>(code)))};
}

uint16_t PacketIdOf(uint64_t number) {
  return static_cast<uint16_t>((number - 1) % UINT16_MAX + 1);
}

}  // namespace

// ---- MqttConnection

asio::awaitable<absl::StatusOr<MqttConnection::Ptr>> MqttConnection::Open(
    asio::io_context* context, const Options* options, amqp::client::ConnectionOptions server) {
  for (int attempt = 1;; ++attempt) {
    auto connection = std::make_shared<MqttConnection>(context, options);
    const absl::Status status = co_await connection->LogIn(server);
    if (status.ok()) co_return connection;
    connection->Fail(status);
    if (!absl::IsAborted(status) || attempt == kLoginAttemptsMax)
      co_return absl::Status(status.code(),
                             absl::StrCat(server.connection_name, ": ", status.message()));
    asio::steady_timer pause(*context, std::chrono::milliseconds(100));
    co_await pause.async_wait(asio::use_awaitable);
  }
}

asio::awaitable<absl::Status> MqttConnection::LogIn(amqp::client::ConnectionOptions server) {
  constexpr uint8_t kWithLogin = 0xc0, kCleanStart = 0x02;
  WARREN_CO_RETURN_IF_ERROR(co_await Connect(server));
  std::string properties;
  if (options_.persistent)
    mqtt::PutNumber(mqtt::PropertyId::kSessionExpiry, kSessionExpirySeconds, &properties);
  if (options_.prefetch > 0)
    mqtt::PutNumber(mqtt::PropertyId::kReceiveMaximum, options_.prefetch, &properties);
  PacketWriter connect(Type::kConnect);
  connect.Text("MQTT").Byte(static_cast<uint8_t>(kMqttVersion));
  connect.Byte(options_.persistent ? kWithLogin : kWithLogin | kCleanStart);
  connect.Short(server.heartbeat_seconds).WithProperties(kMqttVersion, properties);
  connect.Text(server.connection_name);
  connect.Text(server.vhost == "/" ? server.username : server.vhost + ":" + server.username);
  Output() += connect.Text(server.password.Reveal()).Finish();
  BeatEvery(server.heartbeat_seconds * 500U);
  co_return co_await Answer(absl::StrCat("log in as '", server.username, "'"));
}

asio::awaitable<absl::Status> MqttConnection::Subscribe(std::string topic) {
  if (has_session_) co_return absl::OkStatus();
  PacketWriter subscribe(Type::kSubscribe, 2);
  subscribe.Short(1).WithProperties(kMqttVersion).Text(topic);
  Output() += subscribe.Byte(static_cast<uint8_t>(options_.mqtt_qos)).Finish();
  co_return co_await Answer(absl::StrCat("subscribe to '", topic, "'"));
}

// The server closes the socket.
asio::awaitable<void> MqttConnection::Close() {
  std::string properties;
  if (options_.auto_delete) mqtt::PutNumber(mqtt::PropertyId::kSessionExpiry, 0, &properties);
  PacketWriter disconnect(Type::kDisconnect);
  Output() +=
      disconnect.Code(mqtt::Reason::kSuccess).WithProperties(kMqttVersion, properties).Finish();
  (co_await Answer("disconnect")).IgnoreError();
}

void MqttConnection::WhenMessage(std::function<void(const mqtt::Publish&, bool)> fn) {
  on_message_ = std::move(fn);
  for (const auto& [header, body] : std::exchange(early_, {})) OnPacket(header, body);
}

void MqttConnection::Acknowledge(Type type, uint16_t id) {
  Output() += PacketWriter(type, type == Type::kPubrel ? 2 : 0).Short(id).Finish();
}

void MqttConnection::SendHeartbeat() { Output() += PacketWriter(Type::kPingreq).Finish(); }

FramedSocket::Taken MqttConnection::TakeFrame(std::string_view input) {
  using State = mqtt::FixedHeader::State;
  const mqtt::FixedHeader header = mqtt::FixedHeader::Parse(input);
  if (header.state == State::kIncomplete || header.PacketBytes() > input.size())
    return {.size = header.PacketBytes()};
  if (header.state == State::kMalformed ||
      !OnPacket(header, input.substr(header.size, header.body_bytes)))
    Fail(
        absl::UnavailableError("the server sent an unexpected packet; is this its port for MQTT?"));
  return {.is_complete = true, .size = header.PacketBytes()};
}

bool MqttConnection::OnPacket(const mqtt::FixedHeader& header, std::string_view body) {
  const Type type = header.type();
  if (type == Type::kPublish) {
    const auto decoded = mqtt::DecodePublish(header.first, body, kMqttVersion);
    const auto* const message = std::get_if<mqtt::Publish>(&decoded);
    if (message == nullptr) return false;
    on_message_ == nullptr ? static_cast<void>(early_.emplace_back(header, body))
                           : on_message_(*message, (header.first & 8) != 0);
    return true;
  }
  if (type == Type::kConnack && body.size() >= 2) {
    OnConnack(body);
  } else if (type == Type::kSuback && !body.empty()) {
    OnAnswer(StatusOfReason(body.back()));
  } else if (type == Type::kDisconnect) {
    const absl::Status why = StatusOfReason(body.empty() ? '\0' : body.front());
    Fail(absl::UnavailableError(absl::StrCat("the server closed the connection: ", why.message())));
  } else if (type >= Type::kPuback && type <= Type::kPubcomp) {
    const auto decoded = mqtt::DecodeAcknowledgement(type, body, kMqttVersion);
    const auto* const answer = std::get_if<mqtt::Acknowledgement>(&decoded);
    if (answer == nullptr) return false;
    const bool is_accepted = !mqtt::IsFailure(answer->reason);
    if (type == Type::kPubrel || (type == Type::kPubrec && is_accepted)) {
      Acknowledge(type == Type::kPubrel ? Type::kPubcomp : Type::kPubrel, answer->id);
    } else if (on_answered_ != nullptr) {
      on_answered_(answer->id, is_accepted);
    }
  } else {
    return type == Type::kPingresp;
  }
  return true;
}

void MqttConnection::OnConnack(std::string_view body) {
  has_session_ = (body[0] & 1) != 0;
  const mqtt::Properties properties{base::Reader(body.substr(2)).LengthPrefixed().value_or("")};
  receive_max_ = properties.Number(mqtt::PropertyId::kReceiveMaximum).value_or(UINT16_MAX);
  OnAnswer(StatusOfReason(body[1]));
}

// ---- MqttProducer

MqttProducer::MqttProducer(const Options* options, const Place& place,
                           MqttConnection::Ptr connection, ThreadStats* stats)
    : Producer(options, place, connection->context(), stats, kMessagesPerClock),
      connection_(std::move(connection)),
      body_bytes_(options->size),
      has_ids_(options->mqtt_qos > 0) {
  PacketWriter publish(Type::kPublish, static_cast<uint8_t>(options->mqtt_qos << 1));
  publish.Text(place.queue);
  if (has_ids_) publish.Short(0);
  packet_ =
      publish.WithProperties(kMqttVersion).Finish(body_bytes_) + std::string(body_bytes_, 'x');
  connection_->WhenWritten([this] { Pump(); });
  connection_->WhenAnswered([this](uint16_t id, bool is_accepted) {
    const uint64_t ahead = (uint64_t{id} + UINT16_MAX - PacketIdOf(window_.oldest())) % UINT16_MAX;
    window_.Settle(window_.oldest() + ahead, /*multiple=*/false, is_accepted,
                   [this](amqp::client::ConfirmRange range) { OnConfirm(range); });
    Pump();
  });
}

uint64_t MqttProducer::Room() const {
  return connection_->receive_max() - (window_.published() + 1 - window_.oldest());
}

bool MqttProducer::CanPublish() const { return connection_->CanSend() && Room() > 0; }

uint64_t MqttProducer::Publish(Stamp stamp, uint64_t count) {
  count = std::min(count, Room());
  std::string& output = connection_->Output();
  for (uint64_t i = 0; i < count; ++i, ++stamp.sequence) {
    output += packet_;
    char* const body = output.data() + output.size() - body_bytes_;
    WriteStamp(stamp, body, body_bytes_);
    if (!has_ids_) continue;
    const uint16_t id = PacketIdOf(window_.Next());  // It precedes the length of the properties.
    body[-3] = static_cast<char>(id >> 8);
    body[-2] = static_cast<char>(id);
  }
  return count;
}

// ---- MqttConsumer

MqttConsumer::MqttConsumer(const Options* options, Place place, MqttConnection::Ptr connection,
                           ThreadStats* stats)
    : Consumer(options, place, connection->context(), stats), connection_(std::move(connection)) {}

void MqttConsumer::Start() {
  connection_->WhenMessage([this](const mqtt::Publish& message, bool is_repeated) {
    OnMessage(message.payload, uint64_t{message.qos} << 16 | message.id, is_repeated,
              connection_->reads());
  });
}

void MqttConsumer::OnProcessed(uint64_t tag) {
  if (tag == 0) return;
  connection_->Acknowledge(tag >> 16 == 1 ? Type::kPuback : Type::kPubrec,
                           static_cast<uint16_t>(tag));
}

// ---- Worker

asio::awaitable<absl::Status> Worker::OpenMqttConsumer(size_t planned) {
  const Plan::PlannedConsumer& plan = plan_->consumers[planned];
  const amqp::client::ConnectionOptions server = ServerOf(plan.connection, "consumer");
  WARREN_CO_ASSIGN_OR_RETURN(const MqttConnection::Ptr connection,
                             co_await MqttConnection::Open(&context_, options_, server));
  Watch(connection, server.connection_name);
  if (stats_.consuming_nanos == 0) stats_.consuming_nanos = NowNanos();
  auto consumer =
      std::make_unique<MqttConsumer>(options_, ConsumerPlace(planned), connection, &stats_);
  consumer->Start();
  consumers_.push_back(std::move(consumer));
  co_return co_await connection->Subscribe(plan_->queues[plan.queue]);
}

asio::awaitable<absl::Status> Worker::OpenMqttProducer(size_t planned) {
  const auto server = ServerOf(plan_->producers[planned].connection, "producer");
  WARREN_CO_ASSIGN_OR_RETURN(const MqttConnection::Ptr connection,
                             co_await MqttConnection::Open(&context_, options_, server));
  Watch(connection, server.connection_name);
  producers_.push_back(
      std::make_unique<MqttProducer>(options_, ProducerPlace(planned), connection, &stats_));
  co_return absl::OkStatus();
}

// It subscribes to a topic of its own.
asio::awaitable<absl::Status> Worker::OpenIdleMqtt(uint32_t number) {
  const auto server = ServerOf(number, absl::StrCat("idle", thread_number_));
  WARREN_CO_ASSIGN_OR_RETURN(const MqttConnection::Ptr connection,
                             co_await MqttConnection::Open(&context_, options_, server));
  Watch(connection, server.connection_name);
  co_return co_await connection->Subscribe("perf/" + server.connection_name);
}

}  // namespace warren::load
