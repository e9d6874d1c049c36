// Fuzz target: AMQP frames, methods and content headers. A decoded method must encode to a frame of
// the same size, and that frame must decode to the same method.
//
// Also decodes the input as the arguments of every method, so that the fuzzer does not have to find
// the ids of the methods.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/properties.h"
#include "base/bytes.h"
#include "base/check.h"

namespace warren::amqp {
namespace {

constexpr uint32_t kFrameMax = 4096;

template <typename MethodT>
bool SameFields(const MethodT& a, const MethodT& b) {
  return std::apply(
      [&](const auto&... field) { return ((a.*field.member == b.*field.member) && ...); },
      MethodT::Fields());
}

void TryMethod(uint16_t channel, std::string_view payload) {
  const absl::StatusOr<Method> method = DecodeMethod(payload);
  if (!method.ok()) {
    const bool unknown = MethodName(PeekMethodId(payload)).empty() && payload.size() >= 4;
    WARREN_CHECK(unknown ? absl::IsUnimplemented(method.status())
                         : absl::IsInvalidArgument(method.status()));
    return;
  }
  WARREN_CHECK(IdOf(*method) == PeekMethodId(payload));
  WARREN_CHECK(NameOf(*method) == MethodName(IdOf(*method)));
  std::visit(
      [&](const auto& each) {
        std::string encoded;
        AppendMethodFrame(&encoded, channel, each);
        const FrameResult frame = ParseFrame(encoded, 0);
        WARREN_CHECK(frame.status == FrameStatus::kFrame && frame.size == encoded.size());
        WARREN_CHECK(frame.frame.channel == channel);
        WARREN_CHECK(frame.frame.payload.size() == payload.size());
        const absl::StatusOr<Method> again = DecodeMethod(frame.frame.payload);
        WARREN_CHECK(again.ok() && again->index() == method->index());
        WARREN_CHECK(SameFields(each, std::get<std::decay_t<decltype(each)>>(*again)));
      },
      *method);
}

void TryContentHeader(const FrameView& frame, std::string_view whole) {
  const absl::StatusOr<ContentHeader> header = ContentHeader::Parse(frame.payload);
  if (!header.ok()) return;
  std::string encoded;
  AppendContentHeaderFrame(&encoded, frame.channel, header->class_id, header->body_size,
                           header->properties);
  WARREN_CHECK(encoded == whole);
}

void TryFrame(const FrameView& frame, std::string_view whole) {
  switch (frame.type) {
    case FrameType::kMethod:
      return TryMethod(frame.channel, frame.payload);
    case FrameType::kHeader:
      return TryContentHeader(frame, whole);
    case FrameType::kBody: {
      std::string encoded;
      AppendBodyFrame(&encoded, frame.channel, frame.payload);
      WARREN_CHECK(encoded == whole);
      return;
    }
    case FrameType::kHeartbeat:
      return;
  }
  WARREN_CHECK(false);  // There is no other frame type.
}

// Decodes the frames one after another, up to the first error.
void TryFrames(std::string_view rest) {
  while (true) {
    const FrameResult result = ParseFrame(rest, kFrameMax);
    if (result.status == FrameStatus::kNeedMore) WARREN_CHECK(result.size > rest.size());
    if (result.status == FrameStatus::kTooLarge) WARREN_CHECK(result.size > kFrameMax);
    if (result.status != FrameStatus::kFrame) return;
    WARREN_CHECK(result.size <= std::min<size_t>(rest.size(), kFrameMax));
    WARREN_CHECK(result.frame.payload.size() + kFrameOverhead == result.size);
    // Without its last byte, the frame is incomplete, and the parser must ask for exactly its size.
    const FrameResult early = ParseFrame(rest.substr(0, result.size - 1), kFrameMax);
    WARREN_CHECK(early.status == FrameStatus::kNeedMore && early.size == result.size);
    TryFrame(result.frame, rest.substr(0, result.size));
    rest.remove_prefix(result.size);
  }
}

template <size_t... Indexes>
void TryAsEachMethod(std::string_view fields, std::index_sequence<Indexes...>) {
  for (const MethodId id : {std::variant_alternative_t<Indexes, Method>::kId...}) {
    std::string payload(4, '\0');
    PutInteger(PutInteger(payload.data(), id.class_id), id.method_id);
    TryMethod(1, base::Bytes::Copy(payload.append(fields)).view());
  }
}

}  // namespace

void FuzzFrames(std::string_view input) {
  // An exact copy, so that a sanitizer detects reads after its end.
  const base::Bytes bytes = base::Bytes::Copy(input);
  TryFrames(bytes.view());
  TryAsEachMethod(bytes.view(), std::make_index_sequence<std::variant_size_v<Method>>());
}

}  // namespace warren::amqp

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::amqp::FuzzFrames({reinterpret_cast<const char*>(data), size});
  return 0;
}
