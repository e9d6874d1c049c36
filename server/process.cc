#include "server/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <malloc.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stop_token>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"

// gRPC calls this function instead of poll(). The variable is declared in
// src/core/lib/iomgr/ev_posix.h, which is not installed.
extern int (*grpc_poll_function)(pollfd*, nfds_t, int);

namespace warren::server {
namespace {

constexpr int kWake = SIGUSR1;

// poll() fails if the kernel lacks memory, or if the limit of descriptors was lowered below the
// number of sockets. gRPC then spins, and aborts if an operation completes at the same time. After
// an interruption it tries all sockets instead, so the node keeps working.
int PollWithoutErrors(pollfd* sockets, nfds_t count, int timeout_ms) {
  const int ready = poll(sockets, count, timeout_ms);
  if (ready >= 0 || errno == EINTR) return ready;
  if (timeout_ms != 0) poll(nullptr, 0, /*timeout=*/1);
  errno = EINTR;
  return -1;
}

// Returns -1 for a symbolic link. The user could replace any part of a path with one, and would
// then get root's files.
int OpenFolder(int parent, const char* name) {
  return openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

// Closes `folder`. The user could rename a folder of root to this name, so it must have no content.
// A new file system has only lost+found.
void GiveIfEmpty(int folder, uid_t uid, gid_t gid) {
  const std::unique_ptr<DIR, int (*)(DIR*)> entries(fdopendir(folder), closedir);
  if (entries == nullptr) return static_cast<void>(close(folder));
  while (const dirent* const entry = readdir(entries.get())) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != ".." && name != "lost+found") return;
  }
  static_cast<void>(!fchown(folder, uid, gid));
}

// Ignores errors: the start checks later whether the directory is writable, and some file systems
// do not support owners.
void Give(const std::filesystem::path& directory, uid_t uid, gid_t gid) {
  int folder = OpenFolder(AT_FDCWD, directory.is_absolute() ? "/" : ".");
  for (const std::filesystem::path& part : directory.relative_path()) {
    if (folder < 0 || part.empty()) break;
    mkdirat(folder, part.c_str(), 0777);
    close(std::exchange(folder, OpenFolder(folder, part.c_str())));
  }
  if (folder >= 0) GiveIfEmpty(folder, uid, gid);
}

}  // namespace

void TuneAllocator() {
  // Read buffers are allocated and freed frequently. A system call for each would cost more than
  // reading.
  constexpr int kMebi = 1 << 20;
  mallopt(M_MMAP_THRESHOLD, 4 * kMebi);
  mallopt(M_TRIM_THRESHOLD, 8 * kMebi);
  // Each arena keeps the memory that is freed into it, and messages are often freed on other
  // threads than they were allocated on.
  mallopt(M_ARENA_MAX, 4);
}

void FreeMemoryReleaser::Check() {
  constexpr std::clock_t kQuietCpuTimeMax = CLOCKS_PER_SEC / 20;
  constexpr uint64_t kGrowthMin = uint64_t{8} << 20;
  constexpr uint64_t kBusyGrowthMin = uint64_t{64} << 20;
  const std::clock_t before = std::exchange(cpu_time_, std::clock());
  const bool is_busy = cpu_time_ - before > kQuietCpuTimeMax;
  const uint64_t resident = resident_bytes_();
  resident_min_ = std::min(resident_min_, resident);
  // One tenant can keep a node busy for ever.
  const uint64_t growth_min = is_busy ? std::max(kBusyGrowthMin, resident_min_ / 4)
                                      : std::max(kGrowthMin, resident_min_ / 8);
  if (resident - resident_min_ < growth_min) return;
  malloc_trim(0);
  resident_min_ = resident_bytes_();
}

void TuneLibraries() {
  // By default, one of gRPC's threads waits for all sockets and passes events to the others, which
  // causes a third more context switches. Settings in the environment take precedence.
  constexpr int kOverwrite = 0;
  setenv("GRPC_POLL_STRATEGY", "poll", kOverwrite);
  grpc_poll_function = PollWithoutErrors;
  // Debian's Abseil records the order of locks even in release builds.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

void ReapOrphans() {
  if (getpid() == 1) std::signal(SIGCHLD, SIG_IGN);
}

absl::Status ContinueAs(const std::string& user, const std::string& directory) {
  if (user.empty() || geteuid() != 0) return absl::OkStatus();
  const passwd* const entry = getpwnam(user.c_str());
  if (entry == nullptr) {
    return absl::NotFoundError(absl::StrCat("warren.user: there is no user '", user, "'"));
  }
  const uid_t uid = entry->pw_uid;
  const gid_t gid = entry->pw_gid;
  if (!directory.empty()) Give(directory, uid, gid);
  if (initgroups(user.c_str(), gid) != 0 || setgid(gid) != 0 || setuid(uid) != 0) {
    return absl::PermissionDeniedError(
        absl::StrCat("warren.user: cannot continue as ", user, ": ", std::strerror(errno)));
  }
  return absl::OkStatus();
}

// The arguments of main() would lack those for the loader of a release's archive.
absl::Status ExecuteAgain() {
  std::vector<std::string> words;
  std::ifstream line("/proc/self/cmdline");
  for (std::string word; std::getline(line, word, '\0');) words.push_back(std::move(word));
  if (words.empty()) return absl::NotFoundError("warren.user: this key needs /proc; mount it");
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  execv("/proc/self/exe", arguments.data());
  return absl::ErrnoToStatus(errno, "warren.user: that user cannot run /proc/self/exe");
}

void NameProcess(const char* name) { prctl(PR_SET_NAME, name); }

void RaiseDescriptorLimit() {
  rlimit limit = {};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

Signals::Signals() {
  sigemptyset(&set_);
  sigaddset(&set_, SIGTERM);
  sigaddset(&set_, SIGINT);
  sigaddset(&set_, SIGHUP);
  sigaddset(&set_, kWake);
}

void Signals::Block() const { pthread_sigmask(SIG_BLOCK, &set_, nullptr); }

int Signals::Wait(absl::Duration at_most) const {
  const timespec timeout = absl::ToTimespec(at_most);
  const int number = sigtimedwait(&set_, nullptr, &timeout);
  return number > 0 && number != kWake ? number : 0;
}

void Signals::Wake() { kill(getpid(), kWake); }

// Needs no file descriptor: a start that fails for lack of them must still end.
EndAtSignal::EndAtSignal(std::function<void()> before)
    : thread_([before = std::move(before)](const std::stop_token& over) {
        constexpr timespec kInterval = {.tv_sec = 0, .tv_nsec = 10'000'000};
        sigset_t ends = {};
        sigemptyset(&ends);
        sigaddset(&ends, SIGTERM);
        sigaddset(&ends, SIGINT);
        while (!over.stop_requested()) {
          const int number = sigtimedwait(&ends, nullptr, &kInterval);
          if (number < 0) continue;
          if (over.stop_requested()) {  // The signal is for whoever waits next.
            kill(getpid(), number);
            return;
          }
          before();
          std::_Exit(0);
        }
      }) {}

EndAfter::EndAfter(absl::Duration timeout, std::function<void()> before) {
  thread_ = std::thread([this, timeout, before = std::move(before)] {
    if (over_.WaitFor(timeout)) return;
    before();
    std::_Exit(1);
  });
}

EndAfter::~EndAfter() {
  over_.Notify();
  thread_.join();
}

}  // namespace warren::server
