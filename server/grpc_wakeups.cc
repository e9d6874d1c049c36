// Replaces eventfd() in warrend, so that gRPC survives a lack of file descriptors.
//
// With the strategy "poll" (see TuneLibraries()), each blocking call of gRPC creates an eventfd. If
// that fails, gRPC aborts, or returns while its operation still refers to the caller's stack. So
// gRPC's calls wait for a free descriptor. All other callers get the error.
#include <dlfcn.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace {

constexpr useconds_t kRetryMicroseconds = 10'000;

bool IsInGrpc(const void* code) {
  Dl_info found = {};
  return dladdr(code, &found) != 0 && std::strstr(found.dli_fname, "libgrpc") != nullptr;
}

}  // namespace

extern "C" __attribute__((visibility("default"))) int eventfd(unsigned int count,
                                                              int flags) noexcept {
  while (true) {
    const auto descriptor = static_cast<int>(syscall(SYS_eventfd2, count, flags));
    const int error = errno;
    const bool waits = descriptor < 0 && (error == EMFILE || error == ENFILE) &&
                       IsInGrpc(__builtin_return_address(0));
    errno = error;
    if (!waits) return descriptor;
    usleep(kRetryMicroseconds);
  }
}
