#include "broker/limits/memory_in_use.h"

#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

namespace warren::broker {
namespace {

// Releasing less is not worth the time.
constexpr uint64_t kReleaseBytesMin = uint64_t{32} << 20;

struct ProcessPages {
  uint64_t resident_bytes = 0;
  uint64_t shared_bytes = 0;  // Pages of files: the program and its libraries.
};

ProcessPages ReadProcessPages() {
  std::ifstream statm("/proc/self/statm");
  uint64_t total = 0;
  uint64_t resident = 0;
  uint64_t shared = 0;
  if (!(statm >> total >> resident >> shared)) return {};
  const auto page = static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
  return {.resident_bytes = resident * page, .shared_bytes = shared * page};
}

uint64_t AllocatedBytes() {
  const struct mallinfo2 info = mallinfo2();
  return info.uordblks + info.hblkhd;
}

}  // namespace

uint64_t ReadResidentBytes() { return ReadProcessPages().resident_bytes; }

uint64_t MemoryInUse::Measure(uint64_t resident, uint64_t limit) {
  if (resident <= limit / 2) return resident;
  const uint64_t needed = AllocatedBytes() + ReadProcessPages().shared_bytes;
  const uint64_t used = std::min(resident, needed);
  const uint64_t free = resident - used;
  unreleasable_ = std::min(unreleasable_, free);
  if (free - unreleasable_ >= std::max(limit / 8, kReleaseBytesMin)) {
    malloc_trim(0);
    const uint64_t left = ReadResidentBytes();
    unreleasable_ = left - std::min(left, used);
  }
  return used;
}

}  // namespace warren::broker
