#include "management/static_files.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/http/browsers.h"

namespace warren::management {
namespace {

using ::testing::HasSubstr;

constexpr StaticFile kFiles[] = {{.path = "/",
                                  .type = "text/html; charset=utf-8",
                                  .etag = "\"page\"",
                                  .gzip = "compressed page"},
                                 {.path = "/main-ABC.js",
                                  .type = "text/javascript; charset=utf-8",
                                  .etag = "\"script\"",
                                  .gzip = "compressed script",
                                  .is_hashed = true}};

net::HttpRequest MakeRequest(const std::string& method, const std::string& path) {
  net::HttpRequest request;
  request.method = method;
  request.path = path;
  return request;
}

// Status 0: the request is for the API.
net::HttpResponse GetFile(const std::string& path, const std::string& known = "",
                          std::span<const StaticFile> files = kFiles) {
  net::HttpRequest request = MakeRequest("GET", path);
  request.headers.Add("Accept-Encoding", "gzip, br");
  if (!known.empty()) request.headers.Add("If-None-Match", known);
  std::optional<net::HttpResponse> response = AnswerFile(files, request);
  if (response) return *std::move(response);
  return {.status = 0, .headers = {}, .body = ""};
}

TEST(StaticFilesTest, DoesNotAnswerRequestsForTheApi) {
  EXPECT_EQ(GetFile("/api/overview").status, 0);
  EXPECT_EQ(GetFile("/api").status, 0);
  EXPECT_EQ(GetFile("/apix").status, 404);
}

TEST(StaticFilesTest, BrowsersCacheAllFilesExceptThePage) {
  const net::HttpResponse page = GetFile("/");
  EXPECT_EQ(page.status, 200);
  EXPECT_EQ(page.body, "compressed page");
  EXPECT_EQ(page.headers.Get("content-encoding"), "gzip");
  EXPECT_EQ(page.headers.Get("cache-control"), "no-cache");
  EXPECT_EQ(GetFile("/index.html").body, page.body);
  EXPECT_THAT(std::string(GetFile("/main-ABC.js").headers.Get("cache-control")),
              HasSubstr("immutable"));
}

TEST(StaticFilesTest, CachedFilesAreNotSentAgain) {
  const net::HttpResponse same = GetFile("/", "\"page\"");
  EXPECT_EQ(same.status, 304);
  EXPECT_EQ(same.body, "");
  EXPECT_EQ(GetFile("/", "\"older\"").status, 200);
}

TEST(StaticFilesTest, EveryResponseForbidsForeignScripts) {
  for (const char* const path : {"/", "/main-ABC.js", "/nosuch"}) {
    const std::string policy(GetFile(path).headers.Get("content-security-policy"));
    EXPECT_THAT(policy, HasSubstr("default-src 'none'")) << path;
    EXPECT_THAT(policy, ::testing::Not(HasSubstr("unsafe"))) << path;
  }
}

TEST(StaticFilesTest, RefusesOtherMethodsThanGet) {
  const auto response = AnswerFile(kFiles, MakeRequest("POST", "/"));
  ASSERT_TRUE(response.has_value());
  EXPECT_EQ(response->status, 405);
}

TEST(StaticFilesTest, WithoutFilesThePageExplainsTheBuild) {
  const net::HttpResponse response = GetFile("/", "", {});
  EXPECT_EQ(response.status, 200);
  EXPECT_THAT(response.body, HasSubstr("docs/web-ui.md"));
}

// For example curl, and health probes.
TEST(StaticFilesTest, ClientsWithoutGzipGetUncompressedFiles) {
  const std::string text(2000, 'x');
  net::HttpRequest gzip = MakeRequest("GET", "/");
  gzip.headers.Add("Accept-Encoding", "gzip");
  net::HttpResponse packed{.status = 200, .headers = {}, .body = text};
  Compress(gzip, &packed);
  const StaticFile files[] = {
      {.path = "/", .type = "text/html", .etag = "\"p\"", .gzip = packed.body}};
  const auto response = AnswerFile(files, MakeRequest("GET", "/"));
  ASSERT_TRUE(response.has_value());
  EXPECT_EQ(response->status, 200);
  EXPECT_FALSE(response->headers.Has("content-encoding"));
  EXPECT_EQ(response->body, text);
}

TEST(StaticFilesTest, TheReferenceOfTheApiCanBeRead) {
  const net::HttpResponse reference = GetFile("/api/index.html");
  EXPECT_EQ(reference.status, 200);
  EXPECT_THAT(reference.body, HasSubstr("`/api/queues/{vhost}/{name}`"));
}

TEST(StaticFilesTest, RabbitmqadminCanBeDownloaded) {
  EXPECT_THAT(GetFile("/cli/index.html").body, HasSubstr("/cli/rabbitmqadmin"));
  EXPECT_THAT(GetFile("/cli/rabbitmqadmin").body,
              ::testing::StartsWith("#!/usr/bin/env python3\n"));
}

}  // namespace
}  // namespace warren::management
