// The node's end of connections. Does the same as net/sockets/socket_connection.cc, without
// sockets.
#include <algorithm>
#include <utility>

#include "chaos/broker/broker_process.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "protocols/amqp091/connection.h"
#include "protocols/amqp10/connection.h"
#include "protocols/mqtt/connection.h"

namespace warren::broker_sim {
namespace {

constexpr uint64_t kToNodeLabel = 610;
constexpr uint64_t kToClientLabel = 611;
constexpr uint64_t kTimerLabel = 612;

// Taking output can create more output. Maximum number of times to take it before other sockets.
constexpr int kRoundsMax = 2;

}  // namespace

Duration BrokerProcess::DrawDelay() {
  return seed_runs::DrawBetween(rng_, Duration(20), setup_.client_delay_max);
}

BrokerProcess::Socket* BrokerProcess::Find(SocketId id) {
  const auto found = sockets_.find(id);
  return found == sockets_.end() ? nullptr : found->second.get();
}

// Runs the action on the socket's shard, after all bytes that the client has sent before.
void BrokerProcess::AtNode(SocketId id, absl::AnyInvocable<void(Socket&)> action) {
  Socket* const socket = Find(id);
  if (socket == nullptr) return;
  socket->next_at_node = std::max(socket->next_at_node, timeline_->now() + DrawDelay());
  node_->In(socket->next_at_node - timeline_->now(), kToNodeLabel,
            [this, id, shard = socket->shard, action = std::move(action)]() mutable {
              Post(shard, [this, id, action = std::move(action)](Shard&) mutable {
                if (Socket* const arrived = Find(id)) action(*arrived);
              });
            });
}

// Runs the action at the client after a delay, even if the process has ended by then.
void BrokerProcess::AtClient(Socket& socket, absl::AnyInvocable<void(ClientEnd&)> action) {
  socket.next_at_client = std::max(socket.next_at_client, timeline_->now() + DrawDelay());
  timeline_->At(socket.next_at_client, kToClientLabel,
                [client = socket.client, action = std::move(action)]() mutable {
                  if (*client != nullptr) action(**client);
                });
}

// ---- For clients --------------------------------------------------------------------------------

SocketId BrokerProcess::Connect(ClientHandle client, Speaks speaks) {
  auto socket = std::make_unique<Socket>();
  const SocketId id = socket->id = ++last_socket_;
  socket->shard = static_cast<ShardNo>(rng_.Below(shards()));
  socket->client = std::move(client);
  sockets_.emplace(id, std::move(socket));
  AtNode(id, [this, speaks](Socket& arrived) {
    if (!IsReady()) return Close(arrived, "");
    broker::Peer peer;
    peer.address = "192.0.2.1";
    peer.port = static_cast<uint16_t>(arrived.id);
    broker::ShardBroker& shard = core_->on(arrived.shard);
    const auto wake = [this, id = arrived.id] { WantAttention(id); };
    if (speaks == Speaks::kAmqp10) {
      arrived.connection = shard.NewClient<broker::amqp10_protocol::Connection>(peer, "AMQP", wake);
    } else if (speaks == Speaks::kMqtt) {
      arrived.connection =
          shard.NewClient<broker::mqtt::Connection>(peer, "MQTT", &setup_.mqtt, wake);
    } else {
      arrived.connection = shard.NewClient<broker::amqp091::Connection>(peer, wake);
    }
    if (arrived.connection == nullptr) return Close(arrived, "");
    WantAttention(arrived.id);
  });
  return id;
}

void BrokerProcess::Send(SocketId id, std::string bytes) {
  AtNode(id, [this, bytes = std::move(bytes)](Socket& socket) {
    socket.unread += bytes;
    WantAttention(socket.id);
  });
}

void BrokerProcess::Disconnect(SocketId id) {
  AtNode(id, [this](Socket& gone) { Close(gone, "the peer closed the connection"); });
}

// ---- For the shards -----------------------------------------------------------------------------

void BrokerProcess::WantAttention(SocketId id) {
  const Socket* const socket = Find(id);
  if (socket == nullptr) return;
  std::vector<SocketId>& waiting = attention_[socket->shard];
  if (std::find(waiting.begin(), waiting.end(), id) == waiting.end()) waiting.push_back(id);
}

void BrokerProcess::AttendSockets(ShardNo shard) {
  for (int round = 0; round < kRoundsMax && !attention_[shard].empty(); ++round) {
    for (const SocketId id : std::exchange(attention_[shard], {})) {
      if (Socket* const socket = Find(id)) Attend(*socket);
    }
  }
  if (!attention_[shard].empty()) Post(shard, [](Shard&) {});  // Leads to another pass.
}

void BrokerProcess::Attend(Socket& socket) {
  broker::SocketClient& connection = *socket.connection;
  while (!socket.unread.empty() && connection.WantsToRead()) {
    const size_t consumed = connection.OnBytes(base::Bytes::Copy(socket.unread)).consumed;
    socket.unread.erase(0, consumed);
    if (consumed == 0) break;
  }
  connection.Flush();
  base::BytesChain output;
  connection.TakeOutput(&output, SIZE_MAX);
  if (!output.empty()) {
    connection.OnWritten(output.size(), 0);
    AtClient(socket,
             [bytes = output.Flatten()](ClientEnd& client) { client.OnBytes(bytes.view()); });
  }
  if (connection.IsOver()) return Close(socket, "");
  SetTimer(socket);
}

void BrokerProcess::SetTimer(Socket& socket) {
  const uint64_t number = ++socket.timer;
  const auto deadline = socket.connection->NextDeadline();
  if (!deadline.has_value()) return;
  const int64_t us = absl::ToInt64Microseconds(*deadline - node_->clock().Now());
  node_->In(Duration(std::max<int64_t>(us, 0) + 1000), kTimerLabel, [this, id = socket.id, number] {
    const Socket* const waiting = Find(id);
    if (waiting == nullptr || waiting->timer != number) return;
    Post(waiting->shard, [this, id](Shard& shard) {
      Socket* const due = Find(id);
      if (due == nullptr || due->connection == nullptr) return;
      due->connection->OnDeadline(shard.Now());
      WantAttention(id);
    });
  });
}

void BrokerProcess::Close(Socket& socket, std::string_view why) {
  if (socket.connection != nullptr) socket.connection->OnClosed(std::string(why));
  AtClient(socket, [](ClientEnd& client) { client.OnClosed(); });
  const SocketId id = socket.id;
  sockets_.erase(id);
}

void BrokerProcess::End() {
  ended_ = true;
  ready_ = false;
  while (!sockets_.empty()) Close(*sockets_.begin()->second, "the process ends");
  for (absl::AnyInvocable<void()>& action : at_end_) action();
  core_->shared().mqtt.Stop();
}

}  // namespace warren::broker_sim
