#include "server/logging/server_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using ::warren::testing::StatusIs;

class ServerLogTest : public ::testing::Test {
 protected:
  ServerLogTest()
      : folder_(std::filesystem::path(::testing::TempDir()) /
                ::testing::UnitTest::GetInstance()->current_test_info()->name()) {
    std::filesystem::remove_all(folder_);
    settings_.console.enabled = false;
    settings_.file.enabled = true;
  }
  ~ServerLogTest() override { std::filesystem::remove_all(folder_); }

  void Open() { WARREN_ASSERT_OK_AND_ASSIGN(log_, ServerLog::Open(settings_, folder_.string())); }
  void Say(base::LogLevel level, std::string_view event) {
    log_->Write({.time = absl::UnixEpoch(), .level = level, .event = event, .text = event});
  }
  std::string Read(const std::string& name = "warren.log") const {
    std::ifstream file(folder_ / "log-files" / name);
    std::stringstream text;
    text << file.rdbuf();
    return text.str();
  }

  const std::filesystem::path folder_;
  LogSettings settings_;
  std::unique_ptr<ServerLog> log_;
};

TEST_F(ServerLogTest, LogFileIsInTheDataDirectory) {
  Open();
  Say(base::LogLevel::kInfo, "connection.opened");
  EXPECT_EQ(Read(), "1970-01-01T00:00:00.000000Z info connection.opened\n");
}

TEST_F(ServerLogTest, CategoryLevelAppliesToItsEvents) {
  settings_.file.level = LevelMin::kDebug;
  settings_.areas["connection"] = LevelMin::kError;
  settings_.areas["queue"] = LevelMin::kNone;
  settings_.areas["default"] = LevelMin::kWarning;
  Open();
  EXPECT_EQ(log_->LowestLevel(), base::LogLevel::kDebug);
  Say(base::LogLevel::kWarning, "connection.a");
  Say(base::LogLevel::kError, "connection.b");
  Say(base::LogLevel::kError, "queue.c");
  Say(base::LogLevel::kDebug, "group.d");
  Say(base::LogLevel::kInfo, "what.e");
  Say(base::LogLevel::kWarning, "what.f");
  const std::string text = Read();
  EXPECT_THAT(text, Not(HasSubstr("connection.a")));
  EXPECT_THAT(text, HasSubstr("connection.b"));
  EXPECT_THAT(text, Not(HasSubstr("queue.c")));
  EXPECT_THAT(text, HasSubstr("group.d"));
  EXPECT_THAT(text, Not(HasSubstr("what.e")));
  EXPECT_THAT(text, HasSubstr("what.f"));
}

TEST_F(ServerLogTest, JsonFormatIsSupported) {
  settings_.file.format = LogFormat::kJson;
  Open();
  Say(base::LogLevel::kInfo, "a.b");
  EXPECT_THAT(Read(), StartsWith("{\"time\":\"1970-01-01T00:00:00.000000Z\",\"level\":\"info\""));
}

TEST_F(ServerLogTest, LinesForTheLogExchangeAreBuffered) {
  settings_.file.enabled = false;
  settings_.exchange = {.enabled = true, .level = LevelMin::kWarning};
  Open();
  EXPECT_EQ(log_->LowestLevel(), base::LogLevel::kWarning);
  Say(base::LogLevel::kInfo, "a.b");
  Say(base::LogLevel::kWarning, "a.c");
  const LineBuffer::Taken taken = log_->lines().Take();
  ASSERT_EQ(taken.lines.size(), 1u);
  EXPECT_EQ(taken.lines[0].level, base::LogLevel::kWarning);
  EXPECT_EQ(taken.lines[0].text, "1970-01-01T00:00:00.000000Z warning a.c\n");
  EXPECT_TRUE(log_->lines().Take().lines.empty());
}

TEST(LineBufferTest, ExcessLinesAreDroppedAndCounted) {
  LineBuffer buffer;
  const std::string half(LineBuffer::kBytesMax / 2, 'x');
  for (int i = 0; i < 3; ++i) buffer.Add({.time = {}, .text = half});
  const LineBuffer::Taken taken = buffer.Take();
  EXPECT_EQ(taken.lines.size(), 2u);
  EXPECT_EQ(taken.dropped, 1u);
  buffer.Add({.time = {}, .text = half});
  EXPECT_EQ(buffer.Take().dropped, 0u);
}

TEST_F(ServerLogTest, ReopenCreatesAMovedFileAgain) {
  Open();
  Say(base::LogLevel::kInfo, "a.before");
  std::filesystem::rename(folder_ / "log-files" / "warren.log", folder_ / "log-files" / "old");
  Say(base::LogLevel::kInfo, "a.between");
  settings_.file.level = LevelMin::kError;
  WARREN_EXPECT_OK(log_->Reopen(settings_));
  EXPECT_EQ(log_->LowestLevel(), base::LogLevel::kError);
  Say(base::LogLevel::kInfo, "a.dropped");
  Say(base::LogLevel::kError, "a.after");
  EXPECT_THAT(Read("old"), HasSubstr("a.between"));
  EXPECT_THAT(Read(), HasSubstr("a.after"));
  EXPECT_THAT(Read(), Not(HasSubstr("a.dropped")));
}

TEST_F(ServerLogTest, FilesAreRotatedBySize) {
  settings_.rotation_bytes = 1000;
  settings_.rotation_count = 2;
  Open();
  for (int i = 0; i < 100; ++i) Say(base::LogLevel::kInfo, "a.line");
  EXPECT_LT(Read().size(), 1001u);
  EXPECT_THAT(Read("warren.1.log"), HasSubstr("a.line"));
  EXPECT_EQ(Read("warren.2.log"), "");
}

TEST_F(ServerLogTest, FilesAreNotRotatedWithoutALimit) {
  settings_.rotation_bytes = 0;
  settings_.rotation_count = 0;
  Open();
  for (int i = 0; i < 100; ++i) Say(base::LogLevel::kInfo, "a.line");
  EXPECT_GT(Read().size(), 2000u);
}

TEST_F(ServerLogTest, UnusableFolderIsAnError) {
  settings_.directory = "/proc/nowhere";
  EXPECT_THAT(ServerLog::Open(settings_, folder_.string()),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("/proc/nowhere")));
}

TEST(LogAreaTest, FirstWordDeterminesTheCategory) {
  EXPECT_EQ(kLogAreas[LogAreaOf("connection.opened")].name, "connection");
  EXPECT_EQ(kLogAreas[LogAreaOf("tls.reloaded")].name, "connection");
  EXPECT_EQ(kLogAreas[LogAreaOf("connections.x")].name, "default");
  EXPECT_EQ(kLogAreas[LogAreaOf("nothing")].name, "default");
}

TEST_F(ServerLogTest, OutputThatHangsBlocksNoCallerAndReportsLostLines) {
  std::array<int, 2> ends = {};
  ASSERT_EQ(pipe2(ends.data(), O_CLOEXEC), 0);
  const int real_error = dup(STDERR_FILENO);
  dup2(ends[1], STDERR_FILENO);
  settings_.console.enabled = true;
  settings_.console_to_stdout = false;
  settings_.file.enabled = false;
  Open();
  const std::string line = "connection.opened " + std::string(200, 'x');
  for (int count = 0; count < 6000; ++count) Say(base::LogLevel::kInfo, line);

  fcntl(ends[0], F_SETFL, O_NONBLOCK);
  std::string text;
  std::array<char, 65'536> buffer = {};
  for (bool has_last = false; !text.ends_with("connection.last\n");) {
    const ssize_t bytes = read(ends[0], buffer.data(), buffer.size());
    if (bytes > 0) text.append(buffer.data(), static_cast<size_t>(bytes));
    // By then the writer has room again.
    if (text.size() > 200'000 && !std::exchange(has_last, true)) {
      Say(base::LogLevel::kInfo, "connection.last");
    }
  }
  dup2(real_error, STDERR_FILENO);
  for (const int file : {real_error, ends[0], ends[1]}) close(file);
  EXPECT_THAT(text, HasSubstr("warning log.lines_not_written lines="));
}

}  // namespace
}  // namespace warren::server
