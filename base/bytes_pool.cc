#include "base/bytes_pool.h"

#include <sys/mman.h>

#include <array>
#include <memory>
#include <new>

#include "base/check.h"

namespace warren::base::bytes_pool {
namespace {

constexpr std::array<size_t, 15> kClassBytes = {32,  48,  64,   96,   128,  192,  256, 384,
                                                512, 768, 1024, 1536, 2048, 3072, 4096};
constexpr size_t kGrain = 16;
static_assert(kClassBytes.back() == kPooledBytesMax);

// kClassOfGrain[g] is the smallest class for g * kGrain bytes.
constexpr auto kClassOfGrain = [] {
  std::array<SizeClass, kPooledBytesMax / kGrain + 1> table = {};
  SizeClass size_class = 0;
  for (size_t grain = 0; grain < table.size(); ++grain) {
    while (kClassBytes[size_class] < grain * kGrain) ++size_class;
    table[grain] = size_class;
  }
  return table;
}();

// A free block stores the pointer to the next one in its first bytes.
struct FreeBlock {
  FreeBlock* next = nullptr;
};

struct FreeList {
  FreeBlock* head = nullptr;
  size_t bytes = 0;
};

// Constant-initialised and trivially destructible, so that it can be used throughout a thread's
// life, even by destructors that run after the one of ThreadDrain.
struct ThreadPool {
  std::array<FreeList, kClassBytes.size()> lists;
  ThreadStats stats;
  bool drained = false;
};
constinit thread_local ThreadPool t_pool;

struct ThreadDrain {
  ThreadDrain() = default;
  ThreadDrain(const ThreadDrain&) = delete;
  ThreadDrain& operator=(const ThreadDrain&) = delete;
  ~ThreadDrain() {
    t_pool.drained = true;
    for (FreeList& list : t_pool.lists) {
      while (list.head != nullptr) {
        FreeBlock* block = list.head;
        list.head = block->next;
        ::operator delete(block);
      }
      list.bytes = 0;
    }
  }
  void Arm() {}  // Accessing a thread-local object constructs it and registers its destructor.
};
thread_local ThreadDrain t_drain;

// The allocator takes large blocks from the kernel each time. With small pages, their page faults
// take several times as long as copying into them.
void* AllocateUnpooled(size_t bytes) {
  constexpr size_t kHugePageBytes = size_t{2} << 20;
  void* const memory = ::operator new(bytes);
  if (bytes < 2 * kHugePageBytes) return memory;
  void* aligned = memory;
  std::align(kHugePageBytes, kHugePageBytes, aligned, bytes);
  madvise(aligned, bytes - bytes % kHugePageBytes, MADV_HUGEPAGE);  // Only a hint; may fail.
  return memory;
}

}  // namespace

Allocation Allocate(size_t bytes) {
  if (!kEnabled || bytes > kPooledBytesMax) {
    return {.memory = AllocateUnpooled(bytes), .bytes = bytes, .size_class = kUnpooled};
  }
  const SizeClass size_class = kClassOfGrain[(bytes + kGrain - 1) / kGrain];
  const size_t class_bytes = kClassBytes[size_class];
  FreeList& list = t_pool.lists[size_class];
  FreeBlock* block = list.head;
  if (block == nullptr) {
    ++t_pool.stats.misses;
    return {.memory = ::operator new(class_bytes), .bytes = class_bytes, .size_class = size_class};
  }
  ++t_pool.stats.hits;
  list.head = block->next;
  list.bytes -= class_bytes;
  return {.memory = block, .bytes = class_bytes, .size_class = size_class};
}

void Release(void* memory, SizeClass size_class) {
  if (size_class == kUnpooled) {
    ::operator delete(memory);
    return;
  }
  WARREN_CHECK(size_class < kClassBytes.size());
  const size_t class_bytes = kClassBytes[size_class];
  FreeList& list = t_pool.lists[size_class];
  if (t_pool.drained || list.bytes + class_bytes > kThreadClassBytesMax) {
    ++t_pool.stats.overflows;
    ::operator delete(memory);
    return;
  }
  if (list.head == nullptr) t_drain.Arm();
  list.head = ::new (memory) FreeBlock{.next = list.head};
  list.bytes += class_bytes;
}

ThreadStats GetThreadStats() {
  ThreadStats stats = t_pool.stats;
  for (const FreeList& list : t_pool.lists) stats.free_bytes += list.bytes;
  return stats;
}

}  // namespace warren::base::bytes_pool
