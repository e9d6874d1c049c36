// Annotations: named values that consumers add to a message when they return or reject it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace warren::queue {

// The limits for one message.
inline constexpr size_t kAnnotationsMax = 32;
inline constexpr size_t kAnnotationBytesMax = 4096;  // Encoded.
// The limit for a queue, whose snapshots contain all annotations. Each message that has some counts
// with kBytesPerAnnotatedMessage more.
inline constexpr uint64_t kAnnotationBytesOfQueueMax = uint64_t{4} << 20;
inline constexpr uint64_t kBytesPerAnnotatedMessage = 64;

struct Annotation {
  std::string_view name;
  std::string_view value;  // The machine does not read it.
};

void AppendAnnotation(const Annotation& annotation, std::string* encoded);
// Returns nullopt if the bytes are malformed or beyond a limit. The result refers to them.
std::optional<std::vector<Annotation>> DecodeAnnotations(std::string_view encoded);
// Returns the earlier annotations whose names are not added, followed by the added ones. Returns
// nullopt if DecodeAnnotations() refuses an argument or the result.
std::optional<std::string> MergeAnnotations(std::string_view earlier, std::string_view added);

}  // namespace warren::queue
