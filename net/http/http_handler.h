// HttpHandler: the interface for code that answers HTTP requests, with requests and responses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace warren::net {

// Header fields in their original order. Names are not case-sensitive.
class HttpHeaders {
 public:
  void Add(std::string name, std::string value);
  // Returns the first value with the name, or an empty string.
  std::string_view Get(std::string_view name) const;
  bool Has(std::string_view name) const;
  const std::vector<std::pair<std::string, std::string>>& all() const { return all_; }

 private:
  std::vector<std::pair<std::string, std::string>> all_;
};

struct HttpRequest {
  std::string method;  // "GET", as sent.
  // Percent-encoded, without the query. An encoded "/" does not separate segments.
  std::string path;
  std::string query;  // The encoded text after "?".
  HttpHeaders headers;
  std::string body;          // Complete, also if it was sent in chunks.
  std::string peer_address;  // "10.0.0.1", for logs and limits.
  bool is_tls = false;
};

struct HttpResponse {
  int status = 200;
  HttpHeaders headers;  // The server adds Content-Length, Date and Connection.
  std::string body;
  std::string user{};  // The logged-in user. Unread responses are limited for each user.
};

// Makes the response to a request that the server refuses itself, for example because it is too
// large. Called on any thread.
using HttpRefusal = std::function<HttpResponse(int status, std::string reason)>;
// The default: the reason as plain text.
HttpResponse RefuseWithText(int status, std::string reason);

// The decision about a large body, before it is received.
struct HttpAdmission {
  std::optional<HttpResponse> refusal{};
  size_t body_bytes_max = SIZE_MAX;  // In addition to the server's limit.
  // The unanswered bodies of one user together may be as large as one body of the maximum size.
  std::string user{};
};

// Screens requests before the server spends memory or a thread on them. Called on the server's
// thread, so the functions must not block. Either may be null.
struct HttpScreen {
  // Returns how long the request must wait. Called once: before `admit`, or when it is complete.
  std::function<absl::Duration(const HttpRequest&)> delay{};
  // Called with the head of a request whose body is larger than kSmallBodyBytesMax.
  std::function<HttpAdmission(const HttpRequest&)> admit{};
  static constexpr size_t kSmallBodyBytesMax = size_t{64} << 10;
};

// HttpBodyStream: sends a response's body in parts (chunked), such as server-sent events. The
// destructor ends the body.
//
// Thread safety: any thread, one at a time.
class HttpBodyStream {
 public:
  virtual ~HttpBodyStream() = default;
  // Returns false if no more parts are needed: the client disconnected, reads too slowly or wants
  // no body (HEAD). A client is too slow if more than HttpLimits::unsent_bytes_max are waiting for
  // it. So use HttpReplier::Reply() for bodies that are created faster than they can be sent.
  virtual bool Write(std::string part) = 0;
};

// HttpReplier: answers one request. Call one of its Reply functions exactly once, on any thread. If
// it is destroyed without an answer, the client gets status 500.
class HttpReplier {
 public:
  virtual ~HttpReplier() = default;
  virtual void Reply(HttpResponse response) = 0;
  // Sends the head immediately; `head.body` is the first part.
  virtual std::unique_ptr<HttpBodyStream> ReplyInParts(HttpResponse head) = 0;
  // Returns false if the client has disconnected or received a timeout error, so that the handler
  // can stop.
  virtual bool IsWanted() const { return true; }
  // Names the user of the request before its response; see HttpLimits::connections_max.
  virtual void ChargeTo(const std::string& /*user*/) {}
};

class HttpHandler {
 public:
  virtual ~HttpHandler() = default;
  // Called on the server's thread, so it must not block. For slow work, use another thread or a
  // BlockingHttpHandler.
  virtual void Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) = 0;
};

}  // namespace warren::net
