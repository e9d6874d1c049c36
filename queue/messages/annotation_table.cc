#include "queue/messages/annotation_table.h"

#include <algorithm>

#include "queue/annotations.h"

namespace warren::queue {
namespace {

uint64_t CountedBytes(size_t encoded) {
  return encoded == 0 ? 0 : encoded + kBytesPerAnnotatedMessage;
}

}  // namespace

base::Bytes AnnotationTable::Of(OrderKey key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? base::Bytes() : found->second;
}

std::optional<OrderKey> AnnotationTable::FirstIn(KeyRange keys) const {
  const auto found = by_key_.lower_bound(keys.first);
  if (found == by_key_.end() || found->first > keys.last) return std::nullopt;
  return found->first;
}

bool AnnotationTable::AreAllIn(const base::IntervalSet& keys) const {
  return std::ranges::all_of(
      by_key_, [&keys](const auto& each) { return keys.Contains(each.first.value()); });
}

bool AnnotationTable::Add(OrderKey key, const base::Bytes& annotations) {
  const base::Bytes earlier = Of(key);
  const std::optional<std::string> merged = MergeAnnotations(earlier.view(), annotations.view());
  if (!merged || merged->empty()) return false;
  const uint64_t bytes = bytes_ - CountedBytes(earlier.size()) + CountedBytes(merged->size());
  if (bytes > kAnnotationBytesOfQueueMax) return false;
  bytes_ = bytes;
  by_key_[key] = base::Bytes::Copy(*merged);
  return true;
}

void AnnotationTable::Forget(KeyRange keys) {
  for (auto at = by_key_.lower_bound(keys.first); at != by_key_.end() && at->first <= keys.last;
       at = by_key_.erase(at))
    bytes_ -= CountedBytes(at->second.size());
}

void AnnotationTable::Forget(const base::IntervalSet& keys) {
  std::erase_if(by_key_, [&](const auto& each) {
    const bool is_gone = keys.Contains(each.first.value());
    if (is_gone) bytes_ -= CountedBytes(each.second.size());
    return is_gone;
  });
}

void AnnotationTable::AppendTo(std::string* out) const {
  base::PutVarint64(out, by_key_.size());
  for (const auto& [key, annotations] : by_key_) {
    base::PutVarint64(out, key.value());
    base::PutLengthPrefixed(out, annotations.view());
  }
}

absl::StatusOr<AnnotationTable> AnnotationTable::Read(base::Reader& reader) {
  AnnotationTable table;
  std::optional<uint64_t> left = reader.Varint64();
  for (; left.value_or(0) > 0; --*left) {
    const OrderKey key(reader.Varint64().value_or(0));
    if (!table.Add(key, base::Bytes::Copy(reader.LengthPrefixed().value_or("")))) break;
  }
  if (left != 0U) return absl::DataLossError("queue snapshot: the annotations are invalid");
  return table;
}

}  // namespace warren::queue
