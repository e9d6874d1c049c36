#include "management/static_files.h"

#include <algorithm>
#include <string>

#include "absl/strings/match.h"

#include "base/text/text.h"
#include "management/document.h"
#include "management/http/browsers.h"
#include "management/http/reply.h"

namespace warren::management {
namespace {

constexpr std::string_view kNoUi =
    "This build of Warren has no web UI, because Node.js and npm were not available when it was "
    "built.\nInstall them and build again: docs/web-ui.md. The HTTP API works: /api/overview\n";

constexpr std::string_view kAboutRabbitmqadmin =
    "rabbitmqadmin calls the HTTP API from a command line. It needs Python 3.\nDownload it from "
    "this server: /cli/rabbitmqadmin\n";

// The page shows names and messages that come from clients. If a bug treated one of them as HTML,
// this policy would still prevent the browser from executing scripts in it, and from sending data
// to other hosts. Other sites cannot show the page in a frame.
constexpr char kPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

net::HttpResponse Plain(int status, std::string_view text) {
  net::HttpResponse response = Empty(status);
  response.headers.Add("content-type", "text/plain; charset=utf-8");
  response.body = std::string(text);
  return response;
}

net::HttpResponse Send(const StaticFile& file, const net::HttpRequest& request) {
  const bool is_known =
      absl::StrContains(base::Text(request.headers.Get("if-none-match")), base::Text(file.etag));
  const bool takes_gzip =
      absl::StrContains(base::Text(request.headers.Get("accept-encoding")), "gzip");
  net::HttpResponse response = Empty(is_known ? 304 : 200);
  response.headers.Add("etag", std::string(file.etag));
  response.headers.Add("cache-control",
                       file.is_hashed ? "public, max-age=31536000, immutable" : "no-cache");
  response.headers.Add("vary", "accept-encoding");
  if (is_known) return response;
  response.headers.Add("content-type", std::string(file.type));
  if (takes_gzip) {
    response.headers.Add("content-encoding", "gzip");
    response.body = std::string(file.gzip);
  } else {
    response.body = Decompress(file.gzip);
  }
  return response;
}

}  // namespace

std::optional<net::HttpResponse> AnswerFile(std::span<const StaticFile> files,
                                            const net::HttpRequest& request) {
  std::string_view path = request.path;
  const bool is_reference = path == "/api/index.html";
  if (!is_reference && (path == "/api" || path.starts_with("/api/"))) return std::nullopt;
  net::HttpResponse response;
  if (path == "/index.html") path = "/";
  const auto file = std::find_if(files.begin(), files.end(),
                                 [path](const StaticFile& each) { return each.path == path; });
  if (request.method != "GET" && request.method != "HEAD") {
    response = Plain(405, "This path only supports GET and HEAD.\n");
    response.headers.Add("allow", "GET, HEAD");
  } else if (file != files.end()) {
    response = Send(*file, request);
  } else if (is_reference) {
    response = Plain(200, DocumentRoutes(RouteTable()));
  } else if (path == "/cli/rabbitmqadmin") {
    response = Plain(200, RabbitmqadminProgram());
  } else if (path == "/cli/index.html") {
    response = Plain(200, kAboutRabbitmqadmin);
  } else if (files.empty() && path == "/") {
    response = Plain(200, kNoUi);
  } else {
    response = Plain(404, "There is no such page.\n");
  }
  response.headers.Add("content-security-policy", kPolicy);
  response.headers.Add("x-content-type-options", "nosniff");
  response.headers.Add("referrer-policy", "no-referrer");
  return response;
}

}  // namespace warren::management
