#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace warren::net {

// Reads the response to a GET or POST request.
class HttpResponseReader {
 public:
  // Appends the body to `body`, which must outlive the reader. If it is null, skips the body.
  explicit HttpResponseReader(std::string* body = nullptr);
  ~HttpResponseReader();
  HttpResponseReader(const HttpResponseReader&) = delete;
  HttpResponseReader& operator=(const HttpResponseReader&) = delete;

  enum class State : uint8_t { kReading, kWhole, kMalformed };
  void Parse(std::string_view bytes);
  // The server has closed the connection, which ends a body without a length.
  void OnEnd();

  State state() const { return state_; }
  int status() const { return status_; }           // Only if state() is kWhole.
  bool keeps_open() const { return keeps_open_; }  // The connection can be used again.

 private:
  class Parser;
  void Note();

  std::string* const body_;
  State state_ = State::kReading;
  int status_ = 0;
  bool keeps_open_ = false;
  std::string waiting_;  // The beginning of a head, or of a chunk.
  std::unique_ptr<Parser> parser_;
};

}  // namespace warren::net
