#include "protocols/output_queue.h"

#include <algorithm>

namespace warren::broker {
namespace {

constexpr size_t kBlockMin = 512;
constexpr size_t kBlockMax = size_t{64} * 1024;

}  // namespace

void OutputQueue::StartBlock(size_t size) {
  Close();
  block_.Reserve(std::max(size, next_capacity_));
  next_capacity_ = std::min(next_capacity_ * 4, kBlockMax);
}

void OutputQueue::MoveTo(base::BytesChain* out) {
  Close();
  if (size_ < kBlockMin) next_capacity_ = kBlockMin;
  out->Append(std::exchange(closed_, {}));
  size_ = 0;
}

void OutputQueue::Clear() {
  closed_.Clear();
  block_ = base::BytesBuilder();
  size_ = 0;
}

}  // namespace warren::broker
