#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>

#include "amqp/client/stream.h"
#include "broker/broker.h"

namespace warren::links {

// Connects an AMQP client to the broker of this process, without a socket. `acts_for`: see
// amqp091::Connection::ActFor(). Without it, the broker checks the client's credentials.
//
// If the broker accepts no more connections, reading and writing fail. The stream must be closed
// before the broker stops, and before `context` is destroyed.
//
//   client, thread of `context`            amqp091::Connection, its shard's thread
//        Write() -- bytes ------------------> OnBytes()
//        Read() <------------------- bytes -- TakeOutput()
std::shared_ptr<amqp::client::Stream> OpenInProcess(boost::asio::io_context* context,
                                                    broker::Broker* broker,
                                                    std::optional<std::string> acts_for);

}  // namespace warren::links
