#include "broker/limits/memory_in_use.h"

#include <malloc.h>

#include <cstring>
#include <memory>
#include <vector>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

constexpr uint64_t kMebi = uint64_t{1} << 20;

// Returns whether glibc's malloc is in use. The allocators of sanitizers neither count nor release
// memory.
bool MallocKeepsAccounts() {
  const size_t before = mallinfo2().hblkhd;
  const std::vector<char> large(64 * kMebi);
  return mallinfo2().hblkhd > before;
}

// Allocates 128 MiB in small blocks and frees all except one in 64 and the last one, so that malloc
// cannot release the memory on its own.
std::vector<std::unique_ptr<char[]>> LeaveFreeMemoryBehind() {
  constexpr size_t kBlockBytes = 1024;
  constexpr size_t kBlocks = 128 * kMebi / kBlockBytes;
  std::vector<std::unique_ptr<char[]>> blocks(kBlocks);
  for (auto& block : blocks) {
    block = std::make_unique<char[]>(kBlockBytes);
    std::memset(block.get(), 1, kBlockBytes);
  }
  for (size_t i = 0; i < kBlocks; ++i) {
    if (i % 64 != 63) blocks[i].reset();
  }
  return blocks;
}

TEST(MemoryInUseTest, FreedMemoryIsNotInUse) {
  if (!MallocKeepsAccounts()) GTEST_SKIP() << "a sanitizer's allocator keeps no accounts";
  const uint64_t limit = ReadResidentBytes() + 64 * kMebi;
  const auto kept = LeaveFreeMemoryBehind();
  const uint64_t resident = ReadResidentBytes();
  ASSERT_GT(resident, limit);
  MemoryInUse memory;
  EXPECT_LT(memory.Measure(resident, limit), limit);
  EXPECT_LT(ReadResidentBytes(), limit) << "it was returned to the operating system";
}

TEST(MemoryInUseTest, UsedMemoryIsInUse) {
  if (!MallocKeepsAccounts()) GTEST_SKIP() << "a sanitizer's allocator keeps no accounts";
  const std::vector<char> used(64 * kMebi, 1);
  MemoryInUse memory;
  EXPECT_GE(memory.Measure(ReadResidentBytes(), kMebi), used.size());
}

TEST(MemoryInUseTest, ResidentSizeIsUsedFarBelowTheLimit) {
  MemoryInUse memory;
  EXPECT_EQ(memory.Measure(100, 200), 100u);
  EXPECT_EQ(memory.Measure(100, UINT64_MAX), 100u);
}

}  // namespace
}  // namespace warren::broker
