#include "management/http/browsers.h"

#include <zlib.h>

#include <string>

#include "gtest/gtest.h"

namespace warren::management {
namespace {

net::HttpRequest From(const std::string& origin, const std::string& method = "GET") {
  net::HttpRequest request;
  request.method = method;
  if (!origin.empty()) request.headers.Add("Origin", origin);
  return request;
}

TEST(BrowsersTest, OnlyAllowedSitesMayReadResponses) {
  const CorsSettings settings{.origins = {"https://example.org"}, .max_age = absl::Hours(1)};
  for (const char* const origin : {"", "https://other.example", "https://example.org.evil"}) {
    net::HttpResponse response;
    AllowOrigin(settings, From(origin), "", &response);
    EXPECT_FALSE(response.headers.Has("access-control-allow-origin")) << origin;
  }
  net::HttpResponse response;
  AllowOrigin(settings, From("https://example.org"), "", &response);
  EXPECT_EQ(response.headers.Get("access-control-allow-origin"), "https://example.org");
  EXPECT_FALSE(response.headers.Has("access-control-allow-methods"));
}

TEST(BrowsersTest, OptionsResponseContainsMethodsAndHeaders) {
  const CorsSettings settings{.origins = {"*"}, .max_age = absl::Hours(1)};
  net::HttpRequest request = From("https://example.org", "OPTIONS");
  request.headers.Add("Access-Control-Request-Headers", "authorization");
  net::HttpResponse response;
  AllowOrigin(settings, request, "GET, PUT", &response);
  EXPECT_EQ(response.headers.Get("access-control-allow-origin"), "*");
  EXPECT_FALSE(response.headers.Has("access-control-allow-credentials"));
  EXPECT_EQ(response.headers.Get("access-control-allow-methods"), "GET, PUT");
  EXPECT_EQ(response.headers.Get("access-control-allow-headers"), "authorization");
  EXPECT_EQ(response.headers.Get("access-control-max-age"), "3600");
}

TEST(BrowsersTest, ForgedRequestsAreRecognized) {
  const CorsSettings none;
  const CorsSettings all{.origins = {"*"}, .max_age = {}};
  const CorsSettings some{.origins = {"https://example.org"}, .max_age = {}};
  struct Row {
    std::string origin;
    std::string site;
    std::string type;
    bool is_forged = false;
  };
  for (const Row& row :
       {Row{"", "", ""}, Row{"http://broker:15672", "", "text/plain"},
        Row{"http://evil", "", "text/plain", true}, Row{"http://evil", "", "", true},
        Row{"null", "", "text/plain", true}, Row{"https://proxy", "", "application/json"},
        Row{"https://proxy", "same-origin", ""},
        Row{"http://broker:15672", "cross-site", "text/plain", true},
        Row{"https://example.org", "cross-site", "application/json", true}}) {
    net::HttpRequest request = From(row.origin, "POST");
    request.headers.Add("Host", "broker:15672");
    if (!row.site.empty()) request.headers.Add("Sec-Fetch-Site", row.site);
    if (!row.type.empty()) request.headers.Add("Content-Type", row.type);
    EXPECT_EQ(IsForged(none, request), row.is_forged) << row.origin << " " << row.site;
    EXPECT_EQ(IsForged(some, request), row.is_forged && row.origin != "https://example.org");
    EXPECT_EQ(IsForged(all, request), row.is_forged && row.type != "application/json");
    request.method = "PUT";  // The browser has asked before.
    EXPECT_FALSE(IsForged(none, request));
  }
}

std::string Unpack(std::string packed) {
  z_stream stream = {};
  EXPECT_EQ(inflateInit2(&stream, MAX_WBITS + 16), Z_OK);
  std::string text(1 << 16, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(text.data());
  stream.avail_out = static_cast<uInt>(text.size());
  EXPECT_EQ(inflate(&stream, Z_FINISH), Z_STREAM_END);
  text.resize(stream.total_out);
  inflateEnd(&stream);
  return text;
}

TEST(BrowsersTest, LongResponsesAreCompressedIfTheClientAcceptsGzip) {
  const std::string text(1000, 'x');
  net::HttpRequest request = From("");
  net::HttpResponse plain{.status = 200, .headers = {}, .body = text};
  Compress(request, &plain);
  EXPECT_EQ(plain.body, text);

  request.headers.Add("Accept-Encoding", "br, gzip");
  net::HttpResponse packed{.status = 200, .headers = {}, .body = text};
  Compress(request, &packed);
  EXPECT_EQ(packed.headers.Get("content-encoding"), "gzip");
  EXPECT_LT(packed.body.size(), 100u);
  EXPECT_EQ(Unpack(packed.body), text);

  net::HttpResponse brief{.status = 200, .headers = {}, .body = "{}"};
  Compress(request, &brief);
  EXPECT_EQ(brief.body, "{}");
}

}  // namespace
}  // namespace warren::management
