#include "management/http/path_prefix_handler.h"

#include "gtest/gtest.h"

namespace warren::management {
namespace {

class Recorder final : public net::HttpReplier {
 public:
  explicit Recorder(net::HttpResponse* response) : response_(*response) {}
  void Reply(net::HttpResponse response) override { response_ = std::move(response); }
  std::unique_ptr<net::HttpBodyStream> ReplyInParts(net::HttpResponse) override { return nullptr; }

 private:
  net::HttpResponse& response_;
};

// Answers with the request's path.
class Echo final : public net::HttpHandler {
 public:
  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override {
    replier->Reply({.status = 200, .headers = {}, .body = request.path});
  }
};

// Returns the path that the next handler gets, or the status and the location.
std::string Follow(const std::string& prefix, const std::string& path) {
  Echo next;
  net::HttpRequest request;
  request.method = "GET";
  request.path = path;
  net::HttpResponse response;
  PathPrefixHandler(prefix, &next)
      .Handle(std::move(request), std::make_unique<Recorder>(&response));
  if (response.status == 200) return response.body;
  return std::to_string(response.status) + " " + std::string(response.headers.Get("location"));
}

TEST(PathPrefixHandlerTest, PassesRequestsOnWithoutThePrefix) {
  EXPECT_EQ(Follow("/rabbit", "/rabbit/api/queues/%2F"), "/api/queues/%2F");
  EXPECT_EQ(Follow("/rabbit", "/rabbit/"), "/");
  EXPECT_EQ(Follow("", "/api/overview"), "/api/overview");
  EXPECT_EQ(Follow("", "/"), "/");
}

TEST(PathPrefixHandlerTest, OtherPathsDoNotExist) {
  EXPECT_EQ(Follow("/rabbit", "/api/overview"), "404 ");
  EXPECT_EQ(Follow("/rabbit", "/rabbits/"), "404 ");
}

TEST(PathPrefixHandlerTest, RedirectsMovedAddresses) {
  EXPECT_EQ(Follow("/rabbit", "/"), "301 /rabbit/");
  EXPECT_EQ(Follow("/rabbit", "/rabbit"), "301 /rabbit/");
  EXPECT_EQ(Follow("/rabbit", "/rabbit/api"), "301 /rabbit/api/index.html");
  EXPECT_EQ(Follow("", "/api/"), "301 /api/index.html");
  EXPECT_EQ(Follow("", "/cli"), "301 /cli/index.html");
  EXPECT_EQ(Follow("", "/doc/stats.html"), "301 /api/index.html");
}

}  // namespace
}  // namespace warren::management
