// The frames of STOMP 1.0 to 1.2.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace warren::broker::stomp {

struct Frame {
  const std::string* Find(std::string_view name) const;  // Returns null if the header is missing.
  std::string Get(std::string_view name, std::string_view otherwise = "") const;
  bool IsTrue(std::string_view name, bool otherwise = false) const;

  std::string command;
  // Without escapes. Of repeated headers, the first one counts.
  std::map<std::string, std::string, std::less<>> headers;
  base::Bytes body;
};

// Consumes bytes as they arrive, and looks at each of them once. Allocates no memory for bytes that
// are only announced. Thread safety: a plain value.
class FrameParser {
 public:
  static constexpr size_t kHeadBytesMax = size_t{256} << 10;
  static constexpr size_t kHeadersMax = 1024;

  enum class Result : uint8_t {
    kNeedsMore,  // All bytes were consumed.
    kHead,       // The command and the headers are complete.
    kFrame,      // Call Take().
    kMalformed,  // See error(). The parser cannot continue.
  };
  // Continues at `*at`, and advances it. Between frames, skips line ends, which are heartbeats, and
  // NULs, which some clients send after a frame.
  Result Parse(const base::Bytes& input, size_t* at, uint64_t frame_bytes_max);

  const Frame& frame() const { return frame_; }  // As far as it has arrived.
  uint64_t size() const { return size_; }        // Of the incomplete frame.
  const std::string& error() const { return error_; }
  Frame Take();

 private:
  Result ParseHead(std::string_view input, size_t* at, uint64_t frame_bytes_max);
  Result OnLine(std::string_view line, uint64_t frame_bytes_max);
  Result ParseBody(const base::Bytes& input, size_t* at, uint64_t frame_bytes_max);
  Result Fail(std::string why);

  Frame frame_;
  uint64_t size_ = 0;
  std::string line_;  // The incomplete line.
  bool has_head_ = false;
  std::optional<uint64_t> content_length_;
  base::BytesBuilder body_;
  std::string error_;
};

// Appends the header with escapes. Leaves it out if it has a NUL or is not UTF-8: a client could
// not read the frame.
void AppendHeader(std::string_view name, std::string_view value, std::string* head);

// Returns the size of the frame or heartbeat with which the broker's output begins.
size_t SizeOfSentFrame(std::string_view output);

}  // namespace warren::broker::stomp
