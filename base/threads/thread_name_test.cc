#include "base/threads/thread_name.h"

#include <pthread.h>

#include <array>
#include <string>
#include <thread>

#include "gtest/gtest.h"

namespace warren::base {
namespace {

std::string NameAfter(const std::string& name) {
  std::array<char, 16> seen{};
  std::thread([&] {
    NameThisThread(name);
    pthread_getname_np(pthread_self(), seen.data(), seen.size());
  }).join();
  return seen.data();
}

TEST(ThreadNameTest, NameIsSet) { EXPECT_EQ(NameAfter("shard 3"), "shard 3"); }

TEST(ThreadNameTest, LongNameIsTruncatedToTheKernelsLimit) {
  EXPECT_EQ(NameAfter("what no kernel takes"), "what no kernel ");
}

}  // namespace
}  // namespace warren::base
