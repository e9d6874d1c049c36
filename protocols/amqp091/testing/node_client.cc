#include "protocols/amqp091/testing/node_client.h"

#include <utility>

#include "amqp/frame.h"
#include "amqp/sasl.h"
#include "replication/testing/test_cluster.h"

namespace warren::broker::testing {

using replication::Shard;

NodeClient::NodeClient(Broker* broker, Options options)
    : broker_(broker), options_(std::move(options)) {
  Peer peer;
  peer.address = options_.is_remote ? "192.0.2.7" : "127.0.0.1";
  peer.is_loopback = !options_.is_remote;
  broker_->node().Do(options_.shard, [&](Shard&) {
    connection_ = broker_->on(options_.shard).NewClient<amqp091::Connection>(peer, [] {});
  });
}

void NodeClient::Disconnect() {
  if (connection_ == nullptr) return;
  broker_->node().Do(options_.shard, [this](Shard&) {
    connection_->OnClosed("gone");
    connection_.reset();
  });
}

bool NodeClient::Open() {
  SendBytes(amqp::kProtocolHeader);
  Expect<amqp::ConnectionStart>();
  const std::string properties =
      amqp::EncodeTable({{"capabilities", amqp::Table{{"consumer_cancel_notify", true},
                                                      {"authentication_failure_close", true},
                                                      {"connection.blocked", true},
                                                      {"publisher_confirms", true}}}});
  const std::string response =
      amqp::EncodePlain({.username = options_.user, .password = base::Secret(options_.password)});
  Send(0, amqp::ConnectionStartOk{.client_properties = amqp::TableView(properties),
                                  .mechanism = "PLAIN",
                                  .response = response,
                                  .locale = "en_US"});
  if (NextName() != amqp::ConnectionTune::kName) return false;
  const auto tune = Expect<amqp::ConnectionTune>();
  Send(0, amqp::ConnectionTuneOk{
              .channel_max = tune.channel_max, .frame_max = tune.frame_max, .heartbeat = 0});
  amqp::ConnectionOpen open;
  open.virtual_host = options_.vhost;
  Send(0, open);
  if (NextName() != amqp::ConnectionOpenOk::kName) return false;
  Expect<amqp::ConnectionOpenOk>();
  Send(1, amqp::ChannelOpen{});
  if (NextName() != amqp::ChannelOpenOk::kName) return false;
  Expect<amqp::ChannelOpenOk>();
  return true;
}

void NodeClient::SendBytes(std::string_view bytes) {
  unread_ += bytes;
  Carry();
}

void NodeClient::Publish(std::string_view exchange, std::string_view key, std::string_view body,
                         const amqp::Properties& properties) {
  std::string bytes;
  amqp::BasicPublish publish;
  publish.exchange = exchange;
  publish.routing_key = key;
  amqp::AppendMethodFrame(&bytes, 1, publish);
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, body.size(), properties.Encode());
  if (!body.empty()) amqp::AppendBodyFrame(&bytes, 1, body);
  SendBytes(bytes);
}

void NodeClient::Carry() {
  if (connection_ == nullptr) return;
  broker_->node().Do(options_.shard, [this](Shard&) {
    while (!unread_.empty() && connection_->WantsToRead()) {
      const amqp091::Connection::Taken taken = connection_->OnBytes(base::Bytes::Copy(unread_));
      unread_.erase(0, taken.consumed);
      if (taken.consumed == 0) break;
    }
    connection_->Flush();
    base::BytesChain output;
    connection_->TakeOutput(&output, SIZE_MAX);
    received_ += std::string(output.Flatten().view());
    connection_->OnWritten(output.size(), 0);
    over_ = connection_->IsOver();
  });
  while (true) {
    const amqp::FrameResult frame = amqp::ParseFrame(received_, 0);
    if (frame.status != amqp::FrameStatus::kFrame) break;
    frames_.push_back(received_.substr(0, frame.size));
    received_.erase(0, frame.size);
  }
}

std::string NodeClient::NextName() {
  replication::TestCluster::Await([this] {
    if (frames_.empty()) Carry();
    return !frames_.empty() || over_;
  });
  if (frames_.empty()) return "";
  const amqp::FrameView frame = amqp::ParseFrame(frames_.front(), 0).frame;
  if (frame.type == amqp::FrameType::kHeader) return "header";
  if (frame.type == amqp::FrameType::kBody) return "body";
  if (frame.type == amqp::FrameType::kHeartbeat) return "heartbeat";
  return std::string(amqp::MethodName(amqp::PeekMethodId(frame.payload)));
}

std::string_view NodeClient::Take() {
  taken_.push_back(std::move(frames_.front()));
  frames_.pop_front();
  return amqp::ParseFrame(taken_.back(), 0).frame.payload;
}

// Returns the text of a refusal for test failures.
std::string NodeClient::Text() {
  if (frames_.empty()) return "nothing came";
  const auto method = amqp::DecodeMethod(amqp::ParseFrame(frames_.front(), 0).frame.payload);
  if (!method.ok()) return "";
  if (const auto* close = std::get_if<amqp::ChannelClose>(&*method)) {
    return std::string(close->reply_text);
  }
  if (const auto* close = std::get_if<amqp::ConnectionClose>(&*method)) {
    return std::string(close->reply_text);
  }
  return "";
}

NodeClient::Content NodeClient::TakeContent() {
  Content content;
  EXPECT_EQ(NextName(), "header");
  const auto header = amqp::ContentHeader::Parse(Take());
  if (!header.ok()) return content;
  content.properties = *amqp::Properties::Decode(header->properties);
  while (content.body.size() < header->body_size) {
    if (NextName() != "body") break;
    content.body += Take();
  }
  return content;
}

bool NodeClient::AwaitOver() {
  return replication::TestCluster::Await([this] {
    Carry();
    return over_;
  });
}

}  // namespace warren::broker::testing
