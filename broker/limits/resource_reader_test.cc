#include "broker/limits/resource_reader.h"

#include <atomic>
#include <memory>

#include "absl/synchronization/notification.h"
#include "gtest/gtest.h"

namespace warren::broker {
namespace {

TEST(ResourceReaderTest, HungDiskDelaysNeitherTheCallerNorTheMemoryAlarm) {
  struct Disk {
    std::atomic<int> reads = 0;
    absl::Notification returns;
  };
  const auto disk = std::make_shared<Disk>();
  ResourceReader reader([disk]() -> absl::StatusOr<Resources> {
    if (++disk->reads > 1) disk->returns.WaitForNotification();
    return Resources{.memory_used = 1, .memory_available = 2, .disk_free = 3};
  });
  for (int time = 0; time < 3; ++time) {
    const absl::StatusOr<Resources> resources = reader.Read();
    ASSERT_TRUE(resources.ok());
    EXPECT_EQ(resources->disk_free, 3U);
    EXPECT_GT(resources->memory_used, 1U);
  }
  EXPECT_LE(disk->reads, 2);
  disk->returns.Notify();
}

}  // namespace
}  // namespace warren::broker
