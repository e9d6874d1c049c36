// The bloom filter of a chunk, with which a consumer skips chunks that have none of its filter
// values. Bit 0 says that the chunk has a message without a value; each value sets two of the other
// bits. A chunk in which no message has a value has an empty filter.
//
// Filters are stored, so the hash function must not change. Clients never see them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace warren::stream {

// The range of x-stream-filter-size-bytes. The minimum is also the default.
inline constexpr size_t kFilterBytesMin = 16;
inline constexpr size_t kFilterBytesMax = 255;

class FilterBuilder {
 public:
  // Requires: kFilterBytesMin <= size <= kFilterBytesMax.
  explicit FilterBuilder(size_t size = kFilterBytesMin);

  void Add(std::optional<std::string_view> value);  // nullopt: a message without a value.
  // Adds the values of another filter. If that has another size, this one then matches all values.
  void Merge(std::string_view filter);
  std::string_view bytes() const { return {bits_.data(), has_value_ ? size_ : 0}; }
  void Clear();

 private:
  std::array<char, kFilterBytesMax> bits_ = {};
  size_t size_ = 0;
  bool has_value_ = false;
};

// The filter values of one consumer. Works with filters of any size, because a stream's setting can
// change.
class FilterMatcher {
 public:
  enum class Unfiltered : uint8_t { kSkip, kMatch };  // For messages without a value.

  explicit FilterMatcher(Unfiltered unfiltered) : unfiltered_(unfiltered) {}

  void Add(std::string_view value);
  // Returns false only if the chunk has no wanted message.
  bool MayMatch(std::string_view filter) const;

 private:
  Unfiltered unfiltered_;
  std::vector<uint64_t> hashes_;
};

}  // namespace warren::stream
