#pragma once

#include <cstddef>
#include <utility>

#include "base/bytes.h"
#include "base/bytes_chain.h"

namespace warren::broker {

// OutputQueue: the output of a connection that its socket has not taken yet. Small data is written
// into blocks; large bodies are inserted without copying. The socket can write everything with one
// gathering write.
//
// An idle connection has no block. Thread safety: a plain value.
class OutputQueue {
 public:
  // Smaller bodies are copied, because a separate piece costs more.
  static constexpr size_t kSliceMin = 2048;

  // Appends `size` bytes, which the caller must write immediately.
  char* Extend(size_t size) {
    if (block_.size() + size > block_.capacity()) StartBlock(size);
    size_ += size;
    return block_.Extend(size);
  }
  // Only useful for at least kSliceMin bytes.
  void AppendSlice(base::Bytes bytes) {
    Close();
    size_ += bytes.size();
    closed_.Append(std::move(bytes));
  }

  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  void MoveTo(base::BytesChain* out);  // Appends all output to `out`.
  void Clear();

 private:
  void Close() {
    if (block_.size() > 0) closed_.Append(block_.Freeze());
  }
  void StartBlock(size_t size);

  base::BytesChain closed_;
  base::BytesBuilder block_;
  size_t size_ = 0;
  size_t next_capacity_ = 512;  // Grows with the amount of output, and shrinks again.
};

}  // namespace warren::broker
