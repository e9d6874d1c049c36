// The frames that are sent on a stream after the handshake. Each contains many messages. Format:
// docs/formats/peer_frames.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "absl/status/status.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"

namespace warren::replication {

inline constexpr uint8_t kFrameVersion = 1;
// Maximum number of messages in a frame, because the receiver allocates memory for each.
inline constexpr size_t kFrameMessagesMax = 16 * 1024;
// From kProtocolAnnouncingFrames on, an empty gRPC message precedes each frame whose messages are
// larger than this; see grpc/reply_holder.h.
inline constexpr size_t kUnannouncedBytesMax = 512 * 1024;

// Encodes messages as one frame. Large pieces share the memory of their message; small ones are
// copied together. Requires: 1 to kFrameMessagesMax messages, none of them empty.
base::BytesChain EncodeFrame(std::span<const base::BytesChain> messages);

// Returns the maximum difference between the size of a frame and of its messages.
size_t FrameOverheadMax(size_t messages);

// Replaces `messages` by the messages of the frame. Those that are a small part of it are copied:
// caches and queues count a message by its own size, but a slice would keep the whole frame.
// Returns INVALID_ARGUMENT if the frame is invalid or contains a message above the limit, and
// UNIMPLEMENTED for another version.
absl::Status DecodeFrame(const base::Bytes& frame, size_t message_bytes_max,
                         std::vector<base::Bytes>* messages);

}  // namespace warren::replication
