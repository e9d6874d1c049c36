#include "server/process.h"

#include <grpcpp/completion_queue.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "gtest/gtest.h"

namespace warren::server {
namespace {

namespace fs = std::filesystem;

// gRPC gives up a wait at an error of poll(), and aborts if an operation has just completed.
TEST(TuneLibrariesDeathTest, GrpcKeepsWaitingIfItHasMoreDescriptorsThanItsLimit) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto wait = [] {
    using namespace std::chrono_literals;
    TuneLibraries();
    grpc::CompletionQueue queue;
    void* tag = nullptr;
    bool ok = false;
    queue.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + 1ms);  // Opens a descriptor.
    const rlimit none = {};
    setrlimit(RLIMIT_NOFILE, &none);
    const auto begin = std::chrono::steady_clock::now();
    queue.AsyncNext(&tag, &ok, std::chrono::system_clock::now() + 200ms);
    _exit(std::chrono::steady_clock::now() - begin >= 100ms ? 0 : 1);
  };
  EXPECT_EXIT(wait(), ::testing::ExitedWithCode(0), "");
}

TEST(EndAtSignalDeathTest, SignalEndsABusyProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto be_busy = [](int signal_number) {
    const Signals signals;
    signals.Block();
    const EndAtSignal end_at_signal([] { static_cast<void>(write(STDERR_FILENO, "heard", 5)); });
    kill(getpid(), signal_number);
    while (true) pause();
  };
  EXPECT_EXIT(be_busy(SIGTERM), ::testing::ExitedWithCode(0), "heard");
  EXPECT_EXIT(be_busy(SIGINT), ::testing::ExitedWithCode(0), "heard");
}

TEST(EndAtSignalDeathTest, LaterSignalsAreDelivered) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto wait_for_both = [] {
    const Signals signals;
    signals.Block();
    {
      const EndAtSignal end_at_signal([] {});
      kill(getpid(), SIGHUP);
    }
    const bool hung_up = signals.Wait(absl::Seconds(20)) == SIGHUP;
    kill(getpid(), SIGTERM);
    std::_Exit(hung_up && signals.Wait(absl::Seconds(20)) == SIGTERM ? 3 : 4);
  };
  EXPECT_EXIT(wait_for_both(), ::testing::ExitedWithCode(3), "");
}

TEST(EndAtSignalDeathTest, WorkEndsWithoutFreeDescriptors) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto work = [] {
    alarm(20);
    rlimit limit = {};
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = 3;
    setrlimit(RLIMIT_NOFILE, &limit);
    {
      const EndAtSignal end_at_signal([] {});
    }
    std::_Exit(3);
  };
  EXPECT_EXIT(work(), ::testing::ExitedWithCode(3), "");
}

TEST(SignalsDeathTest, SignalWakesTheWaitingThread) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto wait = [] {
    const Signals signals;
    signals.Block();
    Signals::Wake();
    std::_Exit(signals.Wait(absl::Seconds(20)) == 0 ? 3 : 4);
  };
  EXPECT_EXIT(wait(), ::testing::ExitedWithCode(3), "");
}

uid_t OwnerOf(const fs::path& path) {
  struct stat state = {};
  EXPECT_EQ(stat(path.c_str(), &state), 0) << path;
  return state.st_uid;
}

TEST(ContinueAsDeathTest, RootGivesOnlyAnEmptyDirectoryToTheUser) {
  if (geteuid() != 0) GTEST_SKIP() << "it needs root";
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const fs::path folder = fs::path(::testing::TempDir()) / "continue_as";
  fs::remove_all(folder);
  fs::create_directories(folder / "volume" / "lost+found");
  fs::create_directories(folder / "renamed");
  std::ofstream(folder / "renamed" / "secret") << "x";
  const auto change = [](const fs::path& data) {
    const bool is_changed = ContinueAs("nobody", data).ok() && geteuid() != 0;
    std::_Exit(is_changed && setuid(0) != 0 ? 3 : 4);
  };
  for (const std::string_view data : {"new/data", "volume", "renamed"}) {
    EXPECT_EXIT(change(folder / data), ::testing::ExitedWithCode(3), "");
    EXPECT_EQ(OwnerOf(folder / data) == 0, data == "renamed") << data;
  }
  EXPECT_EQ(OwnerOf(folder / "renamed" / "secret"), 0u);
  fs::remove_all(folder);
}

TEST(ContinueAsDeathTest, LinksDoNotGiveOtherFilesToTheUser) {
  if (geteuid() != 0) GTEST_SKIP() << "it needs root";
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const fs::path folder = fs::path(::testing::TempDir()) / "continue_as_links";
  const fs::path of_root = folder / "etc" / "inner";
  fs::remove_all(folder);
  fs::create_directories(of_root);
  fs::create_directories(folder / "home");
  fs::create_directory_symlink("../etc/inner", folder / "home" / "link");
  fs::create_directory_symlink("../etc", folder / "home" / "parent");
  for (const char* const data : {"home", "home/link", "home/link/", "home/parent/inner"}) {
    EXPECT_EXIT(std::_Exit(ContinueAs("nobody", folder / data).ok() ? 3 : 4),
                ::testing::ExitedWithCode(3), "");
    ASSERT_EQ(OwnerOf(of_root), 0u) << data;
  }
  fs::remove_all(folder);
}

TEST(ContinueAsTest, UnknownUserIsAnError) {
  if (geteuid() != 0) GTEST_SKIP() << "it needs root";
  EXPECT_EQ(ContinueAs("no such user", "/nonexistent").code(), absl::StatusCode::kNotFound);
  EXPECT_TRUE(ContinueAs("", "/nonexistent").ok());
}

TEST(EndAfterDeathTest, EndsAProcessThatHangs) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto hang = [] {
    const EndAfter end_after(absl::Milliseconds(1),
                             [] { static_cast<void>(write(STDERR_FILENO, "hung", 4)); });
    while (true) pause();
  };
  EXPECT_EXIT(hang(), ::testing::ExitedWithCode(1), "hung");
}

TEST(EndAfterTest, DoesNothingIfStoppedInTime) {
  bool is_called = false;
  {
    const EndAfter end_after(absl::Hours(1), [&] { is_called = true; });
  }
  EXPECT_FALSE(is_called);
}

}  // namespace
}  // namespace warren::server
