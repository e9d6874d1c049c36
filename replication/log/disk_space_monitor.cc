#include "replication/log/disk_space_monitor.h"

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace warren::log {

DiskSpaceMonitor::DiskSpaceMonitor(FileSystem* files, const LogConfig& config, base::Logger logger)
    : files_(files),
      directory_(config.directory),
      free_min_(config.disk_free_min),
      logger_(std::move(logger)),
      for_writes_{.path = config.directory + "/reserve", .bytes = config.reserve_bytes},
      for_start_{.path = config.directory + "/reserve-for-start"} {
  // A start may need a new segment, and some space for the store. Afterwards the log must still be
  // able to retire segments, for which it needs the reserve for writes again.
  if (config.reserve_bytes > 0)
    for_start_.bytes = uint64_t{config.segment_bytes} / 4 * 5 + config.reserve_bytes;
  // The reserves of an earlier process may have other sizes; they are created again.
  for (const Reserve* reserve : {&for_writes_, &for_start_}) (void)files_->Remove(reserve->path);
}

void DiskSpaceMonitor::Look() {
  absl::StatusOr<uint64_t> free = files_->FreeBytes(directory_);
  if (!free.ok()) return;
  // At startup, the space of the previous reserves is available for the new ones. Later, a reserve
  // was released for work that needs the space, so more must be free.
  const uint64_t beside = std::exchange(has_looked_, true) ? free_min_ : 0;
  const bool lacks_reserve =
      Lacks(&for_writes_, beside, &*free) || Lacks(&for_start_, beside, &*free);
  const bool now_short = *free < free_min_ || lacks_reserve;
  if (now_short == short_of_space_) return;
  short_of_space_ = now_short;
  if (now_short) {
    logger_.Warning("log.short_of_space",
                    {{"directory", directory_}, {"free_bytes", *free}, {"free_min", free_min_}});
  } else {
    logger_.Info("log.space_recovered", {{"directory", directory_}, {"free_bytes", *free}});
  }
}

bool DiskSpaceMonitor::Lacks(Reserve* reserve, uint64_t beside, uint64_t* free) {
  if (reserve->exists || reserve->bytes == 0) return false;
  if (*free < beside + reserve->bytes) return true;
  absl::StatusOr<std::unique_ptr<File>> file =
      files_->Open(reserve->path, OpenMode::kCreate, Caching::kBuffered);
  absl::Status status = file.status();
  if (status.ok()) status = (*file)->Allocate(reserve->bytes);
  if (status.ok()) {
    reserve->exists = true;
    *free -= reserve->bytes;
    return false;
  }
  (void)files_->Remove(reserve->path);
  logger_.Warning("log.reserve_failed", {{"path", reserve->path}, {"error", status.ToString()}});
  return short_of_space_ || absl::IsResourceExhausted(status);
}

bool DiskSpaceMonitor::GiveUpReserve() {
  short_of_space_ = true;
  if (!for_writes_.exists) return false;
  for_writes_.exists = false;
  const absl::Status removed = files_->Remove(for_writes_.path);
  logger_.Warning("log.reserve_released",
                  {{"path", for_writes_.path}, {"error", removed.ToString()}});
  return removed.ok();
}

}  // namespace warren::log
