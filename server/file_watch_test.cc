#include "server/file_watch.h"

#include <chrono>
#include <fstream>

#include "gtest/gtest.h"

namespace warren::server {
namespace {

namespace fs = std::filesystem;

TEST(FileWatchTest, ReplacedFilesAreNoticedOnce) {
  const fs::path folder = fs::path(::testing::TempDir()) / "file_watch";
  fs::remove_all(folder);
  fs::create_directories(folder / "new");
  const fs::path link = folder / "tls.crt";  // Kubernetes replaces what a link leads to.
  const auto write = [&folder](const char* name, std::chrono::hours age) {
    std::ofstream(folder / name) << name;
    fs::last_write_time(folder / name, fs::file_time_type::clock::now() - age);
  };
  write("one", std::chrono::hours(2));
  write("two", std::chrono::hours(1));
  fs::create_symlink("one", link);
  FileWatch watch({link.string(), ""});
  EXPECT_FALSE(watch.HasChanged());
  fs::remove(link);
  EXPECT_FALSE(watch.HasChanged());
  fs::create_symlink("two", link);
  watch.Add({link.string(), (folder / "one").string()});
  EXPECT_TRUE(watch.HasChanged());
  EXPECT_FALSE(watch.HasChanged());
  write("one", std::chrono::hours(3));
  EXPECT_TRUE(watch.HasChanged());
  fs::remove_all(folder);
}

}  // namespace
}  // namespace warren::server
