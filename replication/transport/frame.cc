#include "replication/transport/frame.h"

#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/coding.h"

namespace warren::replication {
namespace {

// Above this size, sharing a piece of a message costs less than copying it.
constexpr size_t kSharedBytesMin = 1024;
// A received message shares its frame only if that is at most this many times as large.
constexpr size_t kSharedFrameFactorMax = 8;

// Returns the size of the copied part: version, lengths and small pieces.
size_t CopiedBytes(std::span<const base::BytesChain> messages) {
  size_t bytes = 1;
  for (const base::BytesChain& message : messages) {
    bytes += base::Varint64Size(message.size());
    for (const base::Bytes& piece : message.pieces()) {
      if (piece.size() < kSharedBytesMin) bytes += piece.size();
    }
  }
  return bytes;
}

}  // namespace

size_t FrameOverheadMax(size_t messages) { return 1 + messages * base::kVarint64BytesMax; }

base::BytesChain EncodeFrame(std::span<const base::BytesChain> messages) {
  WARREN_CHECK(!messages.empty() && messages.size() <= kFrameMessagesMax);
  // All copied bytes are in one block. Its slices are placed between the shared pieces.
  base::BytesBuilder copied(CopiedBytes(messages));
  // With the position in `copied` where each piece belongs.
  std::vector<std::pair<size_t, base::Bytes>> shared;
  base::PutFixed8(&copied, kFrameVersion);
  for (const base::BytesChain& message : messages) {
    WARREN_CHECK(!message.empty());
    base::PutVarint64(&copied, message.size());
    for (const base::Bytes& piece : message.pieces()) {
      if (piece.size() < kSharedBytesMin) {
        copied.Append(piece.view());
      } else {
        shared.emplace_back(copied.size(), piece);
      }
    }
  }
  const base::Bytes block = copied.Freeze();
  base::BytesChain frame;
  size_t taken = 0;
  for (auto& [place, piece] : shared) {
    frame.Append(block.Slice(taken, place - taken));
    frame.Append(std::move(piece));
    taken = place;
  }
  frame.Append(block.Slice(taken));
  return frame;
}

absl::Status DecodeFrame(const base::Bytes& frame, size_t message_bytes_max,
                         std::vector<base::Bytes>* messages) {
  messages->clear();
  base::Reader reader(frame.view());
  const auto version = reader.Fixed8();
  if (!version.has_value()) return absl::InvalidArgumentError("empty frame");
  if (*version != kFrameVersion) {
    return absl::UnimplementedError(absl::StrCat("a frame of version ", *version));
  }
  if (reader.AtEnd()) return absl::InvalidArgumentError("a frame without messages");
  while (!reader.AtEnd()) {
    const auto message = reader.LengthPrefixed(message_bytes_max);
    if (!message.has_value() || message->empty() || messages->size() == kFrameMessagesMax) {
      messages->clear();
      return absl::InvalidArgumentError(absl::StrCat(
          "a frame of ", frame.size(), " bytes is damaged, has more than ", kFrameMessagesMax,
          " messages, or a message of more than ", message_bytes_max, " bytes"));
    }
    const auto offset = static_cast<size_t>(message->data() - frame.data());
    const bool shares = frame.size() <= kSharedFrameFactorMax * message->size();
    messages->push_back(shares ? frame.Slice(offset, message->size())
                               : base::Bytes::Copy(*message));
  }
  return absl::OkStatus();
}

}  // namespace warren::replication
