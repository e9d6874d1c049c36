#include "server/logging/audit_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

class AuditLogTest : public ::testing::Test {
 protected:
  AuditLogTest()
      : folder_(std::filesystem::path(::testing::TempDir()) /
                ("audit-" + std::to_string(getpid()))) {
    std::filesystem::create_directories(folder_);
    settings_.directory = folder_.string();
  }
  ~AuditLogTest() override {
    log_.reset();
    std::filesystem::remove_all(folder_);
  }

  absl::Status Open(size_t waiting_bytes_max = 1 << 20) {
    log_.emplace(
        AuditLog::Platform{
            .node = "n", .data_dir = "", .clock = &clock_, .waiting_bytes_max = waiting_bytes_max},
        settings_);
    return log_->Open();
  }
  void Delete(const std::string& queue) {
    log_->Write({.user = "ann"}, {.event = "queue.deleted", .name = queue}, absl::OkStatus());
  }
  void AwaitHandled(uint64_t lines) {
    while (log_->written() + log_->dropped() < lines) std::this_thread::yield();
  }
  std::vector<std::string> Lines(const char* name = "audit.log") const {
    std::ifstream file(folder_ / name);
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);) lines.push_back(line);
    return lines;
  }

  const std::filesystem::path folder_;
  base::SystemClock clock_;
  LogSettings settings_;
  std::optional<AuditLog> log_;
};

TEST_F(AuditLogTest, HostileNamesStayWithinTheirField) {
  WARREN_ASSERT_OK(Open());
  Delete("\"}\n{\"a\":\"\\\x1b\xff");
  Delete("42");
  Delete(std::string(100'000, 'q'));
  log_.reset();
  const std::vector<std::string> lines = Lines();
  ASSERT_EQ(lines.size(), 3u);
  EXPECT_THAT(lines[0],
              ::testing::EndsWith(R"("object":"\"}\n{\"a\":\"\\\\x1b\\xff","result":"ok"})"));
  EXPECT_THAT(lines[1], ::testing::HasSubstr(R"("object":"42")"));
  EXPECT_LT(lines[2].size(), 1300u);
}

TEST_F(AuditLogTest, RotationBoundsTheFiles) {
  settings_.audit_rotation_bytes = 1000;
  settings_.audit_rotation_count = 3;
  WARREN_ASSERT_OK(Open());
  for (int i = 0; i < 100; ++i) Delete("q" + std::to_string(i));
  log_.reset();
  size_t files = 0;
  for (const auto& file : std::filesystem::directory_iterator(folder_)) {
    ++files;
    EXPECT_LE(file.file_size(), 1000u);
  }
  EXPECT_EQ(files, 3u);
  EXPECT_THAT(Lines().back(), ::testing::HasSubstr("\"q99\""));
}

TEST_F(AuditLogTest, LostLinesAreCountedAndMentionedLater) {
  settings_.audit_file_name = "/dev/full";
  WARREN_ASSERT_OK(Open());
  Delete("a");
  Delete("b");
  AwaitHandled(2);
  EXPECT_EQ(log_->dropped(), 2u);
  settings_.audit_file_name = "audit.log";
  WARREN_ASSERT_OK(log_->Reopen(settings_));
  Delete("c");
  log_.reset();
  EXPECT_THAT(Lines(), ::testing::ElementsAre(
                           ::testing::HasSubstr(R"("object":"c")"),
                           ::testing::HasSubstr(R"("audit.gap","details":{"count":"2"})")));
}

TEST_F(AuditLogTest, StuckOutputBlocksNeitherCallersNorTheEnd) {
  const std::string pipe = (folder_ / "audit.log").string();
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  const int reader = open(pipe.c_str(), O_RDONLY | O_NONBLOCK);
  WARREN_ASSERT_OK(Open(/*waiting_bytes_max=*/200'000));
  for (int i = 0; i < 3000; ++i) Delete(std::string(1000, 'q'));
  EXPECT_GT(log_->dropped(), 0u);
  log_.reset();
  close(reader);
}

TEST_F(AuditLogTest, ErrorNamesTheFileAndTheKey) {
  settings_.audit_file_name = "/dev/null/audit.log";
  EXPECT_THAT(std::string(Open().message()),
              ::testing::ContainsRegex("/dev/null/audit.log.*warren.audit.file"));
}

}  // namespace
}  // namespace warren::server
