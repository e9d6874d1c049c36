#include "links/supervisor/http_poster.h"

#include <boost/asio/ip/tcp.hpp>
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::links {
namespace {

// Otherwise a slow server would receive the same message for ever.
TEST(HttpPosterTest, EachTimeoutDoublesTheLimit) {
  boost::asio::io_context context;
  const boost::asio::ip::tcp::acceptor silent(context,
                                              {boost::asio::ip::address_v4::loopback(), 0});
  HttpServer server;
  server.options.host = "127.0.0.1";
  server.options.port = silent.local_endpoint().port();
  net::HttpClient client;
  const auto poster =
      std::make_shared<HttpPoster>(&context, &client, server, absl::Milliseconds(10));
  std::vector<std::string> errors;
  for (int i = 0; i < 3; ++i) {
    poster->Post({}, [&errors](const absl::StatusOr<int>& answer) {
      errors.emplace_back(answer.status().message());
    });
    context.restart();
    context.run();
  }
  poster->Close();
  EXPECT_THAT(errors, ::testing::ElementsAre("the server has not answered within 10ms",
                                             "the server has not answered within 20ms",
                                             "the server has not answered within 40ms"));
}

}  // namespace
}  // namespace warren::links
