#include "management/http/browsers.h"

#include <zlib.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/text/text.h"

namespace warren::management {
namespace {

constexpr size_t kCompressedMin = 300;  // The same value as in RabbitMQ.
constexpr int kGzip = 16;               // Added to zlib's window size to select the gzip format.

bool Allows(const CorsSettings& settings, std::string_view origin) {
  return std::find(settings.origins.begin(), settings.origins.end(), origin) !=
         settings.origins.end();
}

}  // namespace

void AllowOrigin(const CorsSettings& settings, const net::HttpRequest& request,
                 const std::string& methods, net::HttpResponse* response) {
  const std::string origin(request.headers.Get("origin"));
  if (origin.empty() || origin == "null" || origin == "*") return;
  // Only named origins may send the browser's credentials.
  if (Allows(settings, origin)) {
    response->headers.Add("access-control-allow-origin", origin);
    response->headers.Add("access-control-allow-credentials", "true");
  } else if (Allows(settings, "*")) {
    response->headers.Add("access-control-allow-origin", "*");
  } else {
    return;
  }
  if (request.method != "OPTIONS") return;
  response->headers.Add("access-control-allow-methods", methods);
  const std::string_view wanted = request.headers.Get("access-control-request-headers");
  if (!wanted.empty()) {
    response->headers.Add("access-control-allow-headers", std::string(wanted));
  }
  if (settings.max_age) {
    response->headers.Add("access-control-max-age",
                          absl::StrCat(absl::ToInt64Seconds(*settings.max_age)));
  }
}

// Only concerns POST: before a browser sends PUT, DELETE or JSON for another site, it asks whether
// the site is allowed.
bool IsForged(const CorsSettings& settings, const net::HttpRequest& request) {
  const std::string_view origin = request.headers.Get("origin");
  if (request.method != "POST" || origin.empty()) return false;
  if (Allows(settings, origin)) return false;
  const bool is_json = absl::StartsWithIgnoreCase(base::Text(request.headers.Get("content-type")),
                                                  "application/json");
  if (is_json && Allows(settings, "*")) return false;  // The browser adds no stored password.
  // Browsers send this header only to servers with TLS and to localhost.
  const std::string_view site = request.headers.Get("sec-fetch-site");
  if (!site.empty()) return site != "same-origin" && site != "none";
  // Behind a proxy, the web UI's requests may have another host, but their type is JSON.
  if (is_json) return false;
  const size_t scheme = origin.find("://");
  return scheme == std::string_view::npos ||
         origin.substr(scheme + 3) != request.headers.Get("host");
}

void Compress(const net::HttpRequest& request, net::HttpResponse* response) {
  // A part of a file must be sent as it is: the client has requested a range of uncompressed bytes.
  const bool is_part = response->status == 206;
  if (is_part || response->body.size() < kCompressedMin) return;
  if (response->headers.Has("content-encoding")) return;
  const std::string accepted =
      absl::AsciiStrToLower(base::Text(request.headers.Get("accept-encoding")));
  if (!absl::StrContains(accepted, "gzip")) return;
  z_stream stream = {};
  if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + kGzip, MAX_MEM_LEVEL,
                   Z_DEFAULT_STRATEGY) != Z_OK) {
    return;
  }
  std::string compressed(deflateBound(&stream, static_cast<uLong>(response->body.size())), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(response->body.data());
  stream.avail_in = static_cast<uInt>(response->body.size());
  stream.next_out = reinterpret_cast<Bytef*>(compressed.data());
  stream.avail_out = static_cast<uInt>(compressed.size());
  const bool is_done = deflate(&stream, Z_FINISH) == Z_STREAM_END;
  compressed.resize(stream.total_out);
  deflateEnd(&stream);
  if (!is_done) return;
  response->body = std::move(compressed);
  response->headers.Add("content-encoding", "gzip");
}

std::string Decompress(std::string_view gzip) {
  z_stream stream = {};
  WARREN_CHECK(inflateInit2(&stream, MAX_WBITS + kGzip) == Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(gzip.data()));
  stream.avail_in = static_cast<uInt>(gzip.size());
  std::string text;
  int result = Z_OK;
  while (result == Z_OK) {
    text.resize(text.size() + 4 * gzip.size() + 1024);
    stream.next_out = reinterpret_cast<Bytef*>(text.data() + stream.total_out);
    stream.avail_out = static_cast<uInt>(text.size() - stream.total_out);
    result = inflate(&stream, Z_NO_FLUSH);
  }
  text.resize(stream.total_out);
  inflateEnd(&stream);
  return text;
}

}  // namespace warren::management
