#include "formats/stream/filter.h"

#include <algorithm>

#include "base/check.h"
#include "base/crc32c.h"

namespace warren::stream {
namespace {

constexpr size_t kUnfilteredBit = 0;

// The CRCs of similar values differ in regular ways. The multiplications remove these patterns, and
// make the two halves of the result independent enough for two bits.
uint64_t FilterHash(std::string_view value) {
  constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
  uint64_t hash = (uint64_t{base::Crc32c(value)} + 1) * kOdd;
  hash = (hash ^ hash >> 32) * kOdd;
  return hash ^ hash >> 32;
}

std::array<size_t, 2> FilterBits(uint64_t hash, size_t filter_bytes) {
  const size_t choices = 8 * filter_bytes - 1;
  return {1 + (hash >> 32) % choices, 1 + (hash & UINT32_MAX) % choices};
}

void SetFilterBit(char* filter, size_t bit) {
  filter[bit / 8] = static_cast<char>(filter[bit / 8] | 1 << bit % 8);
}

bool HasFilterBit(std::string_view filter, size_t bit) {
  return (filter[bit / 8] >> bit % 8 & 1) != 0;
}

}  // namespace

FilterBuilder::FilterBuilder(size_t size) : size_(size) {
  WARREN_CHECK(size >= kFilterBytesMin && size <= kFilterBytesMax);
}

void FilterBuilder::Add(std::optional<std::string_view> value) {
  if (!value) return SetFilterBit(bits_.data(), kUnfilteredBit);
  has_value_ = true;
  for (const size_t bit : FilterBits(FilterHash(*value), size_)) SetFilterBit(bits_.data(), bit);
}

void FilterBuilder::Merge(std::string_view filter) {
  if (filter.empty()) return;
  has_value_ = true;
  for (size_t i = 0; i < size_; ++i)
    bits_[i] = static_cast<char>(bits_[i] | (filter.size() == size_ ? filter[i] : '\xff'));
}

void FilterBuilder::Clear() {
  std::fill_n(bits_.begin(), size_, '\0');
  has_value_ = false;
}

void FilterMatcher::Add(std::string_view value) { hashes_.push_back(FilterHash(value)); }

bool FilterMatcher::MayMatch(std::string_view filter) const {
  const bool wants_unfiltered = unfiltered_ == Unfiltered::kMatch;
  if (filter.empty()) return wants_unfiltered;
  if (wants_unfiltered && HasFilterBit(filter, kUnfilteredBit)) return true;
  return std::any_of(hashes_.begin(), hashes_.end(), [filter](uint64_t hash) {
    const std::array<size_t, 2> bits = FilterBits(hash, filter.size());
    return HasFilterBit(filter, bits[0]) && HasFilterBit(filter, bits[1]);
  });
}

}  // namespace warren::stream
