// The frames of the stream protocol. Integers are big-endian.
//
//   u32 size of the rest | response: 1 bit | key: 15 bits | u16 version | fields
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "protocols/stream/types.h"

namespace warren::broker::stream_protocol {

inline constexpr size_t kSizeFieldBytes = 4;
inline constexpr size_t kFrameHeaderBytes = 8;  // Size, key and version.

struct Frame {
  CommandId id;  // The key and the version may be unknown.
  std::string_view fields;
};

enum class FrameStatus : uint8_t {
  kFrame,
  kNeedMore,  // At least `size` bytes in total are needed to continue.
  kTooLarge,
  kTooSmall,  // The frame has no room for a key and a version.
};

struct FrameResult {
  FrameStatus status = FrameStatus::kNeedMore;
  size_t size = 0;   // Of the whole frame, including the size field.
  Frame frame = {};  // Refers to the input.
};

// Parses the frame at the start of `bytes`. Refuses an oversized frame as soon as its size field is
// complete. `frame_bytes_max` limits the value of that field; 0 means no limit. A client must pass
// 0, because the negotiated limit does not apply to Deliver.
FrameResult ParseFrame(std::string_view bytes, uint32_t frame_bytes_max);
// Returns whether the frame that begins with `bytes` is a request with this key, or too short to
// tell.
bool MayBeRequest(std::string_view bytes, Key key);

// Writes kFrameHeaderBytes bytes and returns the address after them. Requires: the frame is smaller
// than 4 GiB.
char* PutFrameHeader(char* out, CommandId id, size_t fields_bytes);

}  // namespace warren::broker::stream_protocol
