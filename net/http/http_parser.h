// HttpRequestParser: parses HTTP/1.1 requests. HttpHead(): formats the heads of responses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"

#include "net/http/http_handler.h"
#include "net/http/http_limits.h"

namespace warren::net {

// Refuses all requests that another server could interpret differently. Otherwise, a client behind
// a proxy could hide a second request in the first one (request smuggling).
class HttpRequestParser {
 public:
  explicit HttpRequestParser(const HttpLimits& limits);
  ~HttpRequestParser();
  HttpRequestParser(const HttpRequestParser&) = delete;
  HttpRequestParser& operator=(const HttpRequestParser&) = delete;

  enum class State : uint8_t {
    kHead,     // Needs more bytes of the head.
    kBody,     // The head is complete; needs more bytes of the body.
    kWhole,    // request() is complete.
    kRefused,  // fault() contains the reason. The connection cannot be used for other requests.
  };
  struct Fault {
    int status = 0;
    std::string text{};
  };

  // Returns the number of bytes consumed. Pass the remaining bytes again, followed by newly
  // received ones. After a complete request, the remaining bytes belong to the next request.
  size_t Parse(std::string_view bytes);

  State state() const { return state_; }
  const Fault& fault() const { return fault_; }
  HttpRequest& request() { return request_; }
  // The Content-Length; for a body in chunks, the bytes so far.
  size_t BodyBytes() const;
  // Frees the body, and does not store the rest of it.
  void DiscardBody();
  // Returns true once if the client waits for "100 Continue" before it sends the body.
  bool TakeExpectation() { return std::exchange(expects_continue_, false); }
  bool is_version_1_1() const { return is_version_1_1_; }
  // The client may send another request on the connection.
  bool keeps_open() const { return keeps_open_; }

 private:
  class Parser;
  size_t ParseHead(std::string_view bytes);
  size_t ParseBody(std::string_view bytes);
  size_t Feed(std::string_view bytes);
  void CheckHead();
  void TakeTarget(std::string_view target);
  void Refuse(int status, std::string text);

  const HttpLimits& limits_;
  State state_ = State::kHead;
  Fault fault_;
  HttpRequest request_;
  size_t searched_bytes_ = 0;  // The end of the head does not begin within these.
  bool skipped_empty_line_ = false;
  bool expects_continue_ = false;
  bool discards_body_ = false;
  bool is_version_1_1_ = true;
  bool keeps_open_ = false;
  std::unique_ptr<Parser> parser_;
};

// How the client finds the end of the body.
struct HttpFraming {
  enum class Kind : uint8_t { kNoBody, kLength, kChunked, kUntilClose };
  Kind kind = Kind::kLength;
  size_t length = 0;
  bool keeps_open = true;
};

// Returns the status line and the header fields. Omits invalid fields of `response.headers`,
// and those that this function sets itself, such as Date.
std::string HttpHead(const HttpResponse& response, const HttpFraming& framing, absl::Time date);

}  // namespace warren::net
