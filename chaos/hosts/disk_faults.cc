// For LD_PRELOAD: a disk that loses unsynced data when the power fails, and whose syncs can be slow
// or fail.
//
// The environment variable CHAOS_DISK names a folder, and CHAOS_DISK_DATA the folder of the files
// that are affected. Before a write changes a file, the old content is appended to an undo log in
// CHAOS_DISK that has the number of the file's inode as its name. A successful fsync or fdatasync
// deletes the log. After the process was killed, `power.py` uses the remaining logs to restore the
// content that a disk would have after a power failure.
//
// An undo log consists of records: a header of four 64-bit numbers (offset of the write, size of
// the file before it, length of the old content, length of the write), then the old content.
//
// The file `control` in CHAOS_DISK holds two 64-bit numbers: microseconds that each sync takes
// longer, and whether syncs fail (1) or not (0).
//
// Creating, renaming and deleting a file takes effect at once, as if each directory were synced.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace {

template <typename Function>
Function Next(const char* name) {
  return reinterpret_cast<Function>(dlsym(RTLD_NEXT, name));
}

ssize_t RealWrite(int file, const void* data, size_t size) {
  static const auto next = Next<ssize_t (*)(int, const void*, size_t)>("write");
  return next(file, data, size);
}

int RealFsync(int file) {
  static const auto next = Next<int (*)(int)>("fsync");
  return next(file);
}

// The environment, read at the first use.
const std::string& Folder() {
  static const std::string folder = std::getenv("CHAOS_DISK") ? std::getenv("CHAOS_DISK") : "";
  return folder;
}

struct Control {
  std::atomic<int64_t> delay_microseconds;
  std::atomic<int64_t> fails;
};

const Control* FindControl() {
  static const Control* const control = []() -> const Control* {
    const int file = open((Folder() + "/control").c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) return nullptr;
    void* const mapped = mmap(nullptr, sizeof(Control), PROT_READ, MAP_SHARED, file, 0);
    close(file);
    return mapped == MAP_FAILED ? nullptr : static_cast<const Control*>(mapped);
  }();
  return control;
}

// Unsynced data of one file. The mutex also delays writes while the file is synced, so that the log
// holds exactly the writes that no sync covers.
struct Unsynced {
  std::mutex mutex;
  int log = -1;
  int reader = -1;  // For reading the file, which the program may have opened only for writing.
  // A sync has covered all writes, and another object has replaced this one.
  std::atomic<bool> is_over = false;

  ~Unsynced() {
    if (log >= 0) close(log);
    if (reader >= 0) close(reader);
  }
};

class Disk {
 public:
  static Disk& Get() {
    static Disk* const disk = new Disk;  // Never destroyed: threads may write until the end.
    return *disk;
  }

  // Returns null for files that are not affected.
  std::shared_ptr<Unsynced> Find(int file, bool may_create) {
    struct stat status = {};
    if (Folder().empty() || fstat(file, &status) != 0 || !S_ISREG(status.st_mode)) return nullptr;
    const std::lock_guard lock(mutex_);
    if (const auto found = files_.find(status.st_ino); found != files_.end()) return found->second;
    if (!may_create || others_.contains(status.st_ino)) return nullptr;
    const std::string self = "/proc/self/fd/" + std::to_string(file);
    char path[PATH_MAX] = {};
    if (readlink(self.c_str(), path, sizeof(path) - 1) < 0 ||
        std::string(path).rfind(data_ + "/", 0) != 0) {
      others_.insert(status.st_ino);
      return nullptr;
    }
    auto made = std::make_shared<Unsynced>();
    made->log = open(LogOf(status.st_ino).c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    made->reader = open(self.c_str(), O_RDONLY | O_CLOEXEC);
    files_[status.st_ino] = made;
    return made;
  }

  // The file's content is on the disk, or the file is gone.
  void Forget(ino_t inode) {
    const std::lock_guard lock(mutex_);
    const auto found = files_.find(inode);
    if (found != files_.end()) {
      found->second->is_over = true;
      files_.erase(found);
    }
    unlink_(LogOf(inode).c_str());
  }

  void ForgetPath(const char* path) {
    struct stat status = {};
    if (!Folder().empty() && lstat(path, &status) == 0 && S_ISREG(status.st_mode) &&
        status.st_nlink == 1) {
      Forget(status.st_ino);
    }
  }

 private:
  static std::string LogOf(ino_t inode) { return Folder() + "/" + std::to_string(inode); }

  int (*const unlink_)(const char*) = Next<int (*)(const char*)>("unlink");
  const std::string data_ = std::getenv("CHAOS_DISK_DATA") ? std::getenv("CHAOS_DISK_DATA") : "";
  std::mutex mutex_;
  std::unordered_map<ino_t, std::shared_ptr<Unsynced>> files_;
  std::unordered_set<ino_t> others_;
};

// Appends the content that a write is about to replace to the file's undo log.
void SaveOldContent(const Unsynced& file, int descriptor, off_t offset, size_t size) {
  struct stat status = {};
  fstat(descriptor, &status);
  const bool appends = offset < 0 || (fcntl(descriptor, F_GETFL) & O_APPEND) != 0;
  const off_t begin = appends ? status.st_size : offset;
  const size_t replaced = begin >= status.st_size
                              ? 0
                              : std::min<size_t>(size, static_cast<size_t>(status.st_size - begin));
  std::vector<char> record(4 * sizeof(uint64_t) + replaced);
  const ssize_t got = pread(file.reader, record.data() + 4 * sizeof(uint64_t), replaced, begin);
  const uint64_t header[4] = {static_cast<uint64_t>(begin), static_cast<uint64_t>(status.st_size),
                              static_cast<uint64_t>(std::max<ssize_t>(got, 0)), size};
  std::memcpy(record.data(), header, sizeof(header));
  record.resize(sizeof(header) + header[2]);
  RealWrite(file.log, record.data(), record.size());
}

// Calls `write` after the old content was saved. `offset` is -1 for writes at the file's own
// position.
template <typename Write>
ssize_t WriteSafely(int file, off_t offset, size_t size, const Write& write) {
  while (const std::shared_ptr<Unsynced> unsynced = Disk::Get().Find(file, /*may_create=*/true)) {
    const std::lock_guard lock(unsynced->mutex);
    if (unsynced->is_over) continue;
    const off_t begin = offset >= 0 ? offset : lseek(file, 0, SEEK_CUR);
    SaveOldContent(*unsynced, file, begin, size);
    return write();
  }
  return write();
}

template <typename Sync>
int SyncSafely(int file, const Sync& sync) {
  const std::shared_ptr<Unsynced> unsynced = Disk::Get().Find(file, /*may_create=*/false);
  const Control* const control = FindControl();
  if (unsynced != nullptr && control != nullptr) {
    // A shorter delay also applies to a sync that has begun, so that a hung disk can return.
    constexpr int64_t kStepMicroseconds = 50'000;
    for (int64_t slept = 0, left = 0; (left = control->delay_microseconds - slept) > 0;) {
      usleep(static_cast<useconds_t>(std::min(left, kStepMicroseconds)));
      slept += std::min(left, kStepMicroseconds);
    }
    if (control->fails != 0) {
      errno = EIO;
      return -1;
    }
  }
  if (unsynced == nullptr) return sync();
  const std::lock_guard lock(unsynced->mutex);
  const int result = sync();
  struct stat status = {};
  if (result == 0 && !unsynced->is_over && fstat(file, &status) == 0)
    Disk::Get().Forget(status.st_ino);
  return result;
}

size_t SizeOf(const iovec* parts, int count) {
  size_t size = 0;
  for (int part = 0; part < count; ++part) size += parts[part].iov_len;
  return size;
}

}  // namespace

extern "C" {

ssize_t write(int file, const void* data, size_t size) {
  return WriteSafely(file, -1, size, [&] { return RealWrite(file, data, size); });
}

ssize_t writev(int file, const iovec* parts, int count) {
  static const auto next = Next<ssize_t (*)(int, const iovec*, int)>("writev");
  return WriteSafely(file, -1, SizeOf(parts, count), [&] { return next(file, parts, count); });
}

ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  static const auto next = Next<ssize_t (*)(int, const void*, size_t, off_t)>("pwrite");
  return WriteSafely(file, offset, size, [&] { return next(file, data, size, offset); });
}

ssize_t pwrite64(int file, const void* data, size_t size, off64_t offset) {
  return pwrite(file, data, size, offset);
}

ssize_t pwritev(int file, const iovec* parts, int count, off_t offset) {
  static const auto next = Next<ssize_t (*)(int, const iovec*, int, off_t)>("pwritev");
  return WriteSafely(file, offset, SizeOf(parts, count),
                     [&] { return next(file, parts, count, offset); });
}

ssize_t pwritev64(int file, const iovec* parts, int count, off64_t offset) {
  return pwritev(file, parts, count, offset);
}

int fsync(int file) {
  return SyncSafely(file, [&] { return RealFsync(file); });
}

int fdatasync(int file) {
  static const auto next = Next<int (*)(int)>("fdatasync");
  return SyncSafely(file, [&] { return next(file); });
}

int unlink(const char* path) noexcept {
  static const auto next = Next<int (*)(const char*)>("unlink");
  Disk::Get().ForgetPath(path);
  return next(path);
}

int remove(const char* path) noexcept {
  static const auto next = Next<int (*)(const char*)>("remove");
  Disk::Get().ForgetPath(path);
  return next(path);
}

int rename(const char* from, const char* to) noexcept {
  static const auto next = Next<int (*)(const char*, const char*)>("rename");
  Disk::Get().ForgetPath(to);  // The replaced file.
  return next(from, to);
}

}  // extern "C"
