// MemoryInUse: measures the memory that the process uses.
#pragma once

#include <cstdint>

namespace warren::broker {

// The resident size of a process includes freed memory that malloc keeps for later allocations.
// After a peak, this is the largest part. So an alarm must not depend on the resident size alone.
//
// Thread safety: one thread at a time.
class MemoryInUse {
 public:
  // Returns how many of the `resident` bytes are in use. Querying malloc takes time, so below half
  // of `limit` the function returns `resident`. If malloc keeps much free memory, the function
  // returns it to the operating system.
  uint64_t Measure(uint64_t resident, uint64_t limit);

 private:
  // Free bytes that malloc_trim() could not return, because their pages also contain used memory.
  uint64_t unreleasable_ = 0;
};

// Returns the resident size of this process in bytes, or 0 if it is unknown.
uint64_t ReadResidentBytes();

}  // namespace warren::broker
