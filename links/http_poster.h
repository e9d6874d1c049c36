#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "amqp/client/options.h"
#include "amqp/client/stream.h"
#include "base/callback.h"
#include "base/growing_timeout.h"
#include "links/link_platform.h"
#include "net/http/http_response_reader.h"

namespace warren::links {

// Posts messages to an HTTP server, one at a time, over one connection that stays open. It connects
// when there is something to send, and again after a failure.
//
// Reads only the status of an answer. So users who can define links cannot read data from servers
// that only this node can reach.
//
// Threads: only the thread that runs `context`. Call Close() before releasing the last reference.
class HttpPoster final : public Poster, public std::enable_shared_from_this<HttpPoster> {
 public:
  // From Post() to the answer, including the time to connect. Doubles after each timeout.
  static constexpr absl::Duration kFirstTimeout = absl::Seconds(30);

  HttpPoster(boost::asio::io_context* context, HttpServer server,
             absl::Duration first_timeout = kFirstTimeout);

  void Post(const HttpPost& post, OnAnswer answered) override;
  void Close() override;

 private:
  void Send();
  void Read();
  void OnRead(const absl::StatusOr<size_t>& size);
  void Finish(const absl::StatusOr<int>& answer);
  void DropConnection();

  boost::asio::io_context& context_;
  HttpServer server_;
  base::GrowingTimeout timeout_;
  std::chrono::steady_clock::time_point posted_at_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<amqp::client::Stream> stream_;
  bool is_reused_ = false;  // The connection is from an earlier request, and may be closed by now.
  std::shared_ptr<const std::string> request_;
  bool is_written_ = false;
  OnAnswer answered_;
  std::optional<net::HttpResponseReader> reader_;
  std::string buffer_;
  uint64_t posts_ = 0;
  uint64_t attempt_ = 0;  // Callbacks of earlier attempts are ignored.
};

}  // namespace warren::links
