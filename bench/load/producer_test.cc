#include "bench/load/producer.h"

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "amqp/client/connection.h"
#include "amqp/client/testing/scripted_server.h"
#include "bench/load/amqp_clients.h"
#include "bench/load/clock.h"

namespace warren::load {
namespace {

using amqp::client::Channel;
using amqp::client::Connection;

template <typename M>
std::string Frame(uint16_t channel, const M& method) {
  std::string frame;
  amqp::AppendMethodFrame(&frame, channel, method);
  return frame;
}

// Confirms the second of three messages first, and then all three; later ones together.
class OutOfOrderConfirms {
 public:
  std::string operator()(uint16_t channel, const amqp::Method& method) {
    if (std::holds_alternative<amqp::ConfirmSelect>(method)) {
      return Frame(channel, amqp::ConfirmSelectOk{});
    }
    if (!std::holds_alternative<amqp::BasicPublish>(method)) return "";
    ++published_;
    if (published_ == 3) {
      return Frame(channel, amqp::BasicAck{.delivery_tag = 2, .multiple = false}) +
             Frame(channel, amqp::BasicAck{.delivery_tag = 3, .multiple = true});
    }
    if (published_ < 6) return "";
    return Frame(channel, amqp::BasicAck{.delivery_tag = published_, .multiple = true});
  }

 private:
  uint64_t published_ = 0;
};

TEST(LoadProducerTest, ConfirmsInAnyOrderAreTimedFromTheirOwnMessages) {
  boost::asio::io_context context(1);
  amqp::client::ScriptedServer server(&context, OutOfOrderConfirms());
  Options options;
  options.confirm = 3;
  options.producer_messages = 6;
  ThreadStats stats;
  Producer::Place place;
  place.routing_key = "q";
  std::unique_ptr<Producer> producer;
  const int64_t begun = NowNanos();
  Connection::Open(&context, server.Options(), [&](auto connection) {
    ASSERT_TRUE(connection.ok());
    (*connection)->OpenChannel([&, held = *connection](auto opened) {
      ASSERT_TRUE(opened.ok());
      const std::shared_ptr<Channel> channel = *opened;
      channel->SelectConfirms([&, held, channel](auto selected) {
        ASSERT_TRUE(selected.ok());
        producer = std::make_unique<AmqpProducer>(&options, place, held, channel, &stats);
        producer->Start(begun);
      });
    });
  });
  while (stats.total.confirmed < 6 && context.run_one_for(std::chrono::seconds(30)) > 0) {
  }
  EXPECT_EQ(stats.confirm.count(), 6u);
  EXPECT_LE(stats.confirm.Max(), static_cast<uint64_t>(NowNanos() - begun));
}

}  // namespace
}  // namespace warren::load
