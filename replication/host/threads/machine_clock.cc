#include "replication/host/threads/machine_clock.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

#include "base/crc32c.h"
#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "replication/log/disk/replace_file.h"

namespace warren::replication {
namespace {

constexpr char kClockFileName[] = "clock";
constexpr char kClockCopyName[] = "spare_clock";
constexpr size_t kClockFileBytesMax = 256;
constexpr absl::Duration kClockFileRetry = absl::Seconds(1);
constexpr int kReadingAttempts = 10;
constexpr absl::Duration kReadingTimeMax = absl::Milliseconds(1);

std::string TextOf(const ClockRecord& record) {
  std::string text =
      absl::StrCat("warren node clock 1\ncorrection ", absl::ToInt64Microseconds(record.correction),
                   "\nreached ", absl::ToUnixMicros(record.reached), "\n");
  absl::StrAppendFormat(&text, "crc %08x\n", base::Crc32c(text));
  return text;
}

std::optional<ClockRecord> ClockRecordIn(const std::string& text) {
  const std::vector<std::string> words = absl::StrSplit(text, absl::ByAnyChar(" \n"));
  int64_t correction = 0;
  int64_t reached = 0;
  if (words.size() < 8 || !absl::SimpleAtoi(words[5], &correction) ||
      !absl::SimpleAtoi(words[7], &reached)) {
    return std::nullopt;
  }
  const ClockRecord record{.correction = absl::Microseconds(correction),
                           .reached = absl::FromUnixMicros(reached)};
  return TextOf(record) == text ? std::optional(record) : std::nullopt;
}

}  // namespace

// If the thread is interrupted between two clocks, the difference would look like a step.
ClockReading ReadClocks(const base::Clock& machine) {
  ClockReading reading;
  for (int attempt = 0; attempt < kReadingAttempts; ++attempt) {
    const absl::Duration uptime = machine.Uptime();
    reading = {.wall = machine.WallNow() - uptime, .suspended = uptime - machine.Now().SinceZero()};
    if (machine.Uptime() - uptime <= kReadingTimeMax) break;
  }
  return reading;
}

ClockFile::ClockFile(log::FileSystem* files, std::string directory, base::Logger logger)
    : files_(files),
      directory_(std::move(directory)),
      logger_(std::move(logger)),
      thread_([this] { Work(); }) {}

ClockFile::~ClockFile() {
  {
    const absl::MutexLock lock(&mutex_);
    stops_ = true;
  }
  stopped_.Notify();
  thread_.join();
}

absl::StatusOr<ClockRecord> ClockFile::Read(const char* name) const {
  const std::string path = absl::StrCat(directory_, "/", name);
  WARREN_ASSIGN_OR_RETURN(const std::string text,
                          log::ReadSmallFile(files_, path, kClockFileBytesMax));
  const std::optional<ClockRecord> record = ClockRecordIn(text);
  if (!record) return absl::DataLossError(absl::StrCat(path, " is damaged"));
  return *record;
}

// The first file is never older than its copy, unless it cannot be written.
absl::Status ClockFile::Write(const ClockRecord& record) const {
  absl::Status written = log::ReplaceFile(files_, directory_, kClockFileName, TextOf(record));
  written.Update(log::ReplaceFile(files_, directory_, kClockCopyName, TextOf(record)));
  return written;
}

ClockRecord ClockFile::Load() {
  const absl::StatusOr<ClockRecord> first = Read(kClockFileName);
  const absl::StatusOr<ClockRecord> copy = Read(kClockCopyName);
  if (!first.ok() && !copy.ok()) {
    // A new node has neither file, nor has one of an earlier version.
    const absl::Status& why = absl::IsNotFound(first.status()) ? copy.status() : first.status();
    if (!absl::IsNotFound(why)) logger_.Warning("node.clock_not_loaded", {{"why", why.ToString()}});
    return {};
  }
  if (!first.ok()) logger_.Warning("node.clock_restored", {{"why", first.status().ToString()}});
  const ClockRecord record = first.ok() ? *first : *copy;
  if (first != copy) Store(record);
  return record;
}

void ClockFile::Store(const ClockRecord& record) {
  const absl::MutexLock lock(&mutex_);
  next_ = record;
}

void ClockFile::Work() {
  base::NameThisThread("clock file");
  std::optional<ClockRecord> unwritten;
  bool has_failed = false;
  for (bool stops = false; !stops;) {
    {
      const absl::MutexLock lock(&mutex_);
      if (!unwritten) mutex_.Await(absl::Condition(this, &ClockFile::HasWork));
      if (next_) unwritten = std::exchange(next_, std::nullopt);
      stops = stops_;
    }
    if (!unwritten) continue;
    const absl::Status written = Write(*unwritten);
    if (!std::exchange(has_failed, !written.ok()) && has_failed) {
      logger_.Warning("node.clock_not_stored", {{"why", written.ToString()}});
    }
    if (has_failed) {
      static_cast<void>(stopped_.WaitFor(kClockFileRetry));
    } else {
      unwritten.reset();
    }
  }
}

}  // namespace warren::replication
