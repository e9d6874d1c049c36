// Includes Boost.Beast, which compiles slowly: see http_parser.cc.
#define BOOST_DISABLE_ASSERTS
#include "net/http/http_response_reader.h"

#include <limits>

#include "boost/beast/http/basic_parser.hpp"

namespace warren::net {
namespace {

namespace beast = boost::beast;

// Of a head, or of the extensions of a chunk.
constexpr size_t kWaitingBytesMax = size_t{64} << 10;

}  // namespace

class HttpResponseReader::Parser final : public beast::http::basic_parser<false> {
 public:
  explicit Parser(std::string* body) : body_(body) {
    eager(true);
    body_limit(std::numeric_limits<uint64_t>::max());
    header_limit(kWaitingBytesMax);
  }
  int status() const { return status_; }

 private:
  using ErrorCode = beast::error_code;
  using Text = beast::string_view;

  void on_response_impl(int status, Text /*reason*/, int /*version*/, ErrorCode&) override {
    status_ = status;
  }
  size_t on_body_impl(Text part, ErrorCode&) override {
    if (body_ != nullptr) body_->append(part.data(), part.size());
    return part.size();
  }
  size_t on_chunk_body_impl(uint64_t /*left*/, Text part, ErrorCode& error) override {
    return on_body_impl(part, error);
  }
  void on_request_impl(beast::http::verb, Text, Text, int, ErrorCode&) override {}
  void on_field_impl(beast::http::field, Text, Text, ErrorCode&) override {}
  void on_chunk_header_impl(uint64_t, Text, ErrorCode&) override {}
  void on_header_impl(ErrorCode&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, ErrorCode&) override {}
  void on_finish_impl(ErrorCode&) override {}

  std::string* const body_;
  int status_ = 0;
};

HttpResponseReader::HttpResponseReader(std::string* body)
    : body_(body), parser_(std::make_unique<Parser>(body)) {}
HttpResponseReader::~HttpResponseReader() = default;

void HttpResponseReader::Parse(std::string_view bytes) {
  waiting_.append(bytes);
  while (state_ == State::kReading && !waiting_.empty()) {
    beast::error_code error;
    const size_t taken = parser_->put({waiting_.data(), waiting_.size()}, error);
    waiting_.erase(0, taken);
    const bool needs_more = error == beast::http::error::need_more;
    if ((error && !needs_more) || waiting_.size() > kWaitingBytesMax) {
      state_ = State::kMalformed;
    } else if (parser_->is_done()) {
      Note();
    } else if (needs_more || taken == 0) {
      return;
    }
  }
}

void HttpResponseReader::Note() {
  constexpr int kFinalMin = 200;
  if (parser_->status() < kFinalMin) {  // For example "103 Early Hints": the response follows.
    parser_ = std::make_unique<Parser>(body_);
    return;
  }
  state_ = State::kWhole;
  status_ = parser_->status();
  keeps_open_ = parser_->keep_alive() && waiting_.empty();
}

void HttpResponseReader::OnEnd() {
  if (state_ != State::kReading) return;
  beast::error_code error;
  if (parser_->is_header_done()) parser_->put_eof(error);
  if (error || !parser_->is_done()) {
    state_ = State::kMalformed;
    return;
  }
  Note();
  keeps_open_ = false;
}

}  // namespace warren::net
