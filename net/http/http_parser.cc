// Includes Boost.Beast, which compiles slowly: only this file does.
//
// All builds define assertions, and some client input triggers assertions in Beast, for example a
// last chunk that arrives in parts. They must not stop the node.
#define BOOST_DISABLE_ASSERTS
#include "net/http/http_parser.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "boost/beast/http/basic_parser.hpp"
#include "boost/beast/http/status.hpp"

namespace warren::net {
namespace {

namespace beast = boost::beast;
using BeastError = beast::http::error;

constexpr std::string_view kHeadEnd = "\r\n\r\n";

bool IsTokenCharacter(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
         std::string_view("!#$%&'*+-.^_`|~").contains(c);
}
bool IsToken(std::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), IsTokenCharacter);
}
bool HasControlCharacter(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](char c) {
    return c != '\t' && absl::ascii_iscntrl(static_cast<unsigned char>(c));
  });
}

struct ErrorText {
  BeastError error;
  int status;
  std::string_view text;
};
constexpr std::array<ErrorText, 10> kErrors = {{
    {BeastError::bad_method, 400, "the request line does not begin with a method"},
    {BeastError::bad_target, 400, "the request line has no valid path"},
    {BeastError::bad_version, 505, "the request must use HTTP/1.1 or HTTP/1.0"},
    {BeastError::bad_field, 400, "a header field has an invalid name"},
    {BeastError::bad_value, 400, "a header field has an invalid value"},
    {BeastError::bad_content_length, 400, "invalid Content-Length"},
    {BeastError::multiple_content_length, 400, "several values of Content-Length"},
    {BeastError::bad_transfer_encoding, 400, "Transfer-Encoding and another length"},
    {BeastError::bad_chunk, 400, "invalid chunk size"},
    {BeastError::bad_chunk_extension, 400, "invalid chunk extension"},
}};

}  // namespace

// Parser: receives the results of Beast's parser.
class HttpRequestParser::Parser final : public beast::http::basic_parser<true> {
 public:
  explicit Parser(HttpRequestParser* owner) : owner_(*owner) {
    eager(true);
    body_limit(owner_.limits_.body_bytes_max);
    header_limit(UINT32_MAX);  // Beast would not count fields that it has already parsed.
  }

  const std::string& target() const { return target_; }

 private:
  using ErrorCode = beast::error_code;  // Cleared before each call.
  using Text = beast::string_view;

  void on_request_impl(beast::http::verb /*verb*/, Text method, Text target, int version,
                       ErrorCode& /*error*/) override {
    owner_.request_.method.assign(method.data(), method.size());
    target_.assign(target.data(), target.size());
    owner_.is_version_1_1_ = version == 11;
  }
  void on_field_impl(beast::http::field /*field*/, Text name, Text value,
                     ErrorCode& /*error*/) override {
    // Trailers could change fields that were already checked.
    if (owner_.state_ != State::kHead) return;
    owner_.request_.headers.Add({name.data(), name.size()}, {value.data(), value.size()});
  }
  size_t on_body_impl(Text body, ErrorCode& /*error*/) override {
    if (!owner_.discards_body_) owner_.request_.body.append(body.data(), body.size());
    return body.size();
  }
  size_t on_chunk_body_impl(uint64_t /*left*/, Text body, ErrorCode& error) override {
    return on_body_impl(body, error);
  }
  void on_chunk_header_impl(uint64_t /*size*/, Text extensions, ErrorCode& error) override {
    // Some proxies accept a single LF as the end of the line, even within a quoted value.
    const bool is_bad = HasControlCharacter({extensions.data(), extensions.size()});
    if (is_bad) error = BeastError::bad_chunk_extension;
  }
  void on_response_impl(int /*status*/, Text /*reason*/, int /*version*/, ErrorCode&) override {}
  void on_header_impl(ErrorCode&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>& /*length*/, ErrorCode&) override {}
  void on_finish_impl(ErrorCode&) override {}

  HttpRequestParser& owner_;
  std::string target_;
};

HttpRequestParser::HttpRequestParser(const HttpLimits& limits)
    : limits_(limits), parser_(std::make_unique<Parser>(this)) {}
HttpRequestParser::~HttpRequestParser() = default;

void HttpRequestParser::Refuse(int status, std::string text) {
  state_ = State::kRefused;
  fault_ = {.status = status, .text = std::move(text)};
}

size_t HttpRequestParser::BodyBytes() const {
  return parser_->content_length().value_or(request_.body.size());
}

void HttpRequestParser::DiscardBody() {
  discards_body_ = true;
  std::string().swap(request_.body);
}

size_t HttpRequestParser::Parse(std::string_view bytes) {
  size_t taken = 0;
  if (state_ == State::kHead) taken = ParseHead(bytes);
  if (state_ == State::kBody) taken += ParseBody(bytes.substr(taken));
  return taken;
}

size_t HttpRequestParser::ParseHead(std::string_view bytes) {
  if (bytes.empty() || bytes == "\r") return 0;
  // Some clients send an empty line after a body that its length does not include.
  if (bytes.starts_with("\r\n") && !std::exchange(skipped_empty_line_, true)) {
    return 2 + ParseHead(bytes.substr(2));
  }
  if (!IsTokenCharacter(bytes.front())) {
    constexpr char kTlsHandshake = 0x16;
    Refuse(400, bytes.front() == kTlsHandshake ? "this port does not use TLS" : "this is not HTTP");
    return 0;
  }
  // Beast must receive the complete head, because it does not limit the total size of the fields.
  const std::string_view head = bytes.substr(0, limits_.header_bytes_max);
  const size_t end = head.find(kHeadEnd, searched_bytes_);
  if (end == std::string_view::npos) {
    searched_bytes_ = head.size() - std::min(head.size(), kHeadEnd.size() - 1);
    if (bytes.size() < limits_.header_bytes_max) return 0;
    const bool has_line = head.contains("\r\n");
    Refuse(has_line ? 431 : 414, absl::StrCat(has_line ? "the header fields are" : "the path is",
                                              " longer than ", limits_.header_bytes_max, " bytes"));
    return 0;
  }
  const size_t size = end + kHeadEnd.size();
  Feed(head.substr(0, size));
  if (state_ == State::kRefused) return 0;
  if (!parser_->is_header_done()) {
    Refuse(400, "malformed request");
    return 0;
  }
  const std::string_view fields = head.substr(0, end);
  if (fields.contains("\r\n ") || fields.contains("\r\n\t")) {
    Refuse(400, "a header field spans several lines");
    return 0;
  }
  CheckHead();
  if (state_ == State::kRefused) return 0;
  state_ = parser_->is_done() ? State::kWhole : State::kBody;
  return size;
}

void HttpRequestParser::CheckHead() {
  keeps_open_ = parser_->keep_alive();
  TakeTarget(parser_->target());
  if (state_ == State::kRefused) return;
  size_t hosts = 0;
  size_t lengths = 0;
  for (const auto& [name, value] : request_.headers.all()) {
    if (absl::EqualsIgnoreCase(name, "Host")) ++hosts;
    if (absl::EqualsIgnoreCase(name, "Content-Length")) {
      ++lengths;
      if (value.contains(',')) ++lengths;
    }
    if (absl::EqualsIgnoreCase(name, "Transfer-Encoding")) {
      if (!is_version_1_1_) return Refuse(400, "HTTP/1.0 has no Transfer-Encoding");
      if (!absl::EqualsIgnoreCase(value, "chunked")) {
        return Refuse(501, "the only supported Transfer-Encoding is chunked");
      }
    }
    if (absl::EqualsIgnoreCase(name, "Expect") && is_version_1_1_) {
      if (!absl::EqualsIgnoreCase(value, "100-continue")) {
        return Refuse(417, "the only supported Expect is 100-continue");
      }
      expects_continue_ = true;
    }
  }
  if (lengths > 1) return Refuse(400, "several values of Content-Length");
  if (hosts > 1 || (hosts == 0 && is_version_1_1_)) {
    return Refuse(400, hosts == 0 ? "the header field Host is missing" : "several Host fields");
  }
}

void HttpRequestParser::TakeTarget(std::string_view target) {
  if (request_.method == "CONNECT") return Refuse(501, "this server is not a proxy");
  // Clients send "GET http://host/path" to proxies, and servers must accept it.
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!absl::StartsWithIgnoreCase({target.data(), target.size()}, {scheme.data(), scheme.size()}))
      continue;
    target.remove_prefix(scheme.size());
    const size_t path = target.find_first_of("/?");
    target.remove_prefix(std::min(path, target.size()));
    if (!target.starts_with('/')) {
      request_.path = "/";
      if (!target.empty()) request_.query = target.substr(1);
      return;
    }
  }
  const bool is_path = target.starts_with('/') || (target == "*" && request_.method == "OPTIONS");
  const bool is_ascii = std::all_of(target.begin(), target.end(), [](char c) {
    return absl::ascii_isprint(static_cast<unsigned char>(c));
  });
  if (!is_path || !is_ascii) return Refuse(400, "the request line has no valid path");
  const size_t question = target.find('?');
  request_.path = target.substr(0, question);
  if (question != std::string_view::npos) request_.query = target.substr(question + 1);
}

size_t HttpRequestParser::ParseBody(std::string_view bytes) {
  if (bytes.empty()) return 0;
  const size_t taken = Feed(bytes);
  if (state_ == State::kRefused) return taken;
  if (parser_->is_done()) {
    state_ = State::kWhole;
  } else if (bytes.size() - taken >= limits_.header_bytes_max) {
    Refuse(431, absl::StrCat("the head of a chunk, or the trailers, are longer than ",
                             limits_.header_bytes_max, " bytes"));
  }
  return taken;
}

size_t HttpRequestParser::Feed(std::string_view bytes) {
  beast::error_code error;
  const size_t taken = parser_->put({bytes.data(), bytes.size()}, error);
  if (!error || error == BeastError::need_more) return taken;
  if (error == BeastError::body_limit) {
    Refuse(413, absl::StrCat("the body is longer than ", limits_.body_bytes_max, " bytes"));
    return taken;
  }
  for (const ErrorText& each : kErrors) {
    if (error == each.error) {
      Refuse(each.status, std::string(each.text));
      return taken;
    }
  }
  Refuse(400, "malformed request");
  return taken;
}

std::string HttpHead(const HttpResponse& response, const HttpFraming& framing, absl::Time date) {
  const beast::string_view reason = beast::http::obsolete_reason(
      beast::http::int_to_status(static_cast<unsigned>(response.status)));
  std::string head = absl::StrCat(
      "HTTP/1.1 ", response.status, " ", std::string(reason.data(), reason.size()),
      "\r\nDate: ", absl::FormatTime("%a, %d %b %Y %H:%M:%S GMT", date, absl::UTCTimeZone()),
      "\r\n");
  for (const auto& [name, value] : response.headers.all()) {
    const bool is_ours = absl::EqualsIgnoreCase(name, "Content-Length") ||
                         absl::EqualsIgnoreCase(name, "Transfer-Encoding") ||
                         absl::EqualsIgnoreCase(name, "Connection") ||
                         absl::EqualsIgnoreCase(name, "Date");
    // The value may contain a name chosen by a user, which must not add fields or a body.
    if (is_ours || !IsToken(name) || HasControlCharacter(value)) continue;
    absl::StrAppend(&head, name, ": ", value, "\r\n");
  }
  if (framing.kind == HttpFraming::Kind::kLength) {
    absl::StrAppend(&head, "Content-Length: ", framing.length, "\r\n");
  } else if (framing.kind == HttpFraming::Kind::kChunked) {
    absl::StrAppend(&head, "Transfer-Encoding: chunked\r\n");
  }
  absl::StrAppend(&head, "Connection: ", framing.keeps_open ? "keep-alive" : "close", "\r\n\r\n");
  return head;
}

}  // namespace warren::net
