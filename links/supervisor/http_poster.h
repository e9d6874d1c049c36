#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/growing_timeout.h"
#include "links/link_platform.h"
#include "net/http_client.h"

namespace warren::links {

// Posts messages to an HTTP server, one at a time.
//
// Reads only the status of an answer. So users who can define links cannot read data from servers
// that only this node can reach.
//
// Threads: only the thread that runs `context`. Call Close() before releasing the last reference.
class HttpPoster final : public Poster, public std::enable_shared_from_this<HttpPoster> {
 public:
  // From Post() to the answer, including the time to connect. Doubles after each timeout.
  static constexpr absl::Duration kFirstTimeout = absl::Seconds(30);

  // `client` must be stopped before `context` is destroyed.
  HttpPoster(boost::asio::io_context* context, net::HttpClient* client, HttpServer server,
             absl::Duration first_timeout = kFirstTimeout);

  void Post(const HttpPost& post, OnAnswer answered) override;
  void Close() override;

 private:
  absl::StatusOr<net::HttpCall> CallFor(const HttpPost& post) const;
  void Finish(const absl::StatusOr<int>& answer, std::chrono::nanoseconds took);

  boost::asio::io_context& context_;
  net::HttpClient& client_;
  const HttpServer server_;
  base::GrowingTimeout timeout_;
  OnAnswer answered_;
  net::HttpClient::CallId call_ = 0;
};

}  // namespace warren::links
