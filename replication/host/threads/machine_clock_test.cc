#include "replication/host/threads/machine_clock.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/log/disk/replace_file.h"
#include "replication/log/disk/testing/simulated_disk.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

TEST(ClockFileTest, KeepsTheLatestRecordWhileOneFileIsIntact) {
  log::SimulatedDisk disk{{}};
  ASSERT_THAT(disk.CreateDirectories("/data"), ::warren::testing::IsOk());
  const auto load = [&disk] { return ClockFile(&disk, "/data", {}).Load(); };
  EXPECT_EQ(load(), ClockRecord());

  const ClockRecord record{.correction = absl::Hours(-1), .reached = absl::FromUnixSeconds(7)};
  ClockFile(&disk, "/data", {}).Store(record);
  EXPECT_EQ(load(), record);

  std::string text = log::ReadSmallFile(&disk, "/data/clock", 256).value();
  text[text.find("36")] = '4';
  for (const std::string name : {"clock", "spare_clock"}) {  // Each start repairs the other file.
    WARREN_EXPECT_OK(log::ReplaceFile(&disk, "/data", name, text));
    EXPECT_EQ(load(), record);
    WARREN_EXPECT_OK(disk.Remove("/data/" + name));
    EXPECT_EQ(load(), record);
  }
  for (const char* const name : {"clock", "spare_clock"}) {
    WARREN_EXPECT_OK(log::ReplaceFile(&disk, "/data", name, text));
  }
  EXPECT_EQ(load(), ClockRecord());
}

}  // namespace
}  // namespace warren::replication
