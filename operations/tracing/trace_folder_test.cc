#include "operations/tracing/trace_folder.h"

#include <filesystem>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/log/disk/testing/temp_dir.h"

namespace warren::operations {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class TraceFolderTest : public ::testing::Test {
 protected:
  std::vector<std::string> Names() const {
    std::vector<std::string> names;
    for (const TraceFolder::File& file : folder_.List()) names.push_back(file.name);
    return names;
  }

  log::TempDir directory_;
  const TraceFolder folder_{directory_.File("traces")};
};

TEST_F(TraceFolderTest, FilesAreWrittenReadAndDeleted) {
  EXPECT_THAT(Names(), IsEmpty());
  auto writer = folder_.Write("a");
  ASSERT_TRUE(writer.ok()) << writer.status();
  ASSERT_TRUE((*writer)->Append("one").ok());
  ASSERT_TRUE((*writer)->Flush().ok());
  EXPECT_EQ(*folder_.Read("a.log"), "one");
  ASSERT_TRUE(folder_.Delete("a.log").ok());
  EXPECT_EQ(folder_.Read("a.log").status().code(), absl::StatusCode::kNotFound);
  // The trace continues in a new file.
  ASSERT_TRUE((*writer)->Flush().ok());
  ASSERT_TRUE((*writer)->Append("two").ok());
  ASSERT_TRUE((*writer)->Flush().ok());
  EXPECT_EQ(*folder_.Read("a.log"), "two");
}

TEST_F(TraceFolderTest, FullFilesAreReplaced) {
  auto writer = folder_.Write("a");
  ASSERT_TRUE(writer.ok()) << writer.status();
  const std::string record(TraceFolder::kFileBytesMax / 2 + 1, 'x');
  for (int i = 0; i < 4; ++i) ASSERT_TRUE((*writer)->Append(record).ok());
  ASSERT_TRUE((*writer)->Append(record + record).ok());  // Too long.
  ASSERT_TRUE((*writer)->Flush().ok());
  EXPECT_THAT(Names(), ElementsAre("a.log", "a.log.1"));
  for (const TraceFolder::File& file : folder_.List()) EXPECT_EQ(file.bytes, record.size());
}

TEST_F(TraceFolderTest, NamesCannotReferToFilesOutsideOfTheFolder) {
  const std::string outside = directory_.File("outside.log");
  for (const char* const name : {"../outside", "..", ".", "a/../../outside", "/outside"}) {
    auto writer = folder_.Write(name);
    ASSERT_TRUE(writer.ok()) << writer.status();
    ASSERT_TRUE((*writer)->Append("x").ok());
    ASSERT_TRUE((*writer)->Flush().ok());
    EXPECT_TRUE(folder_.Read(std::string(name) + ".log").ok()) << name;
  }
  EXPECT_EQ(Names().size(), 5U);
  EXPECT_FALSE(std::filesystem::exists(outside));
  EXPECT_FALSE(folder_.Read("../traces/...log").ok());
  EXPECT_FALSE(folder_.Delete("..").ok());
}

TEST_F(TraceFolderTest, NumberOfFilesIsLimited) {
  size_t written = 0;
  while (written < 2 * TraceFolder::kFilesMax && folder_.Write(std::to_string(written)).ok()) {
    ++written;
  }
  EXPECT_LT(written, TraceFolder::kFilesMax);
  EXPECT_GT(written, TraceFolder::kFilesMax / 2);
}

}  // namespace
}  // namespace warren::operations
