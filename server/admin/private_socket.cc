#include "server/admin/private_socket.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::server {
namespace {

constexpr char kHidden[] = ".admin";

absl::Status SocketFault(const std::string& what) {
  const int why = errno;
  return absl::UnavailableError(absl::StrCat(what, ": ", std::strerror(why)));
}

}  // namespace

absl::StatusOr<PrivateSocket> PrivateSocket::Prepare(const std::string& folder, std::string name) {
  constexpr int kFolder = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
  net::Descriptor outer(open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!outer.is_open()) return SocketFault(folder);
  if (mkdirat(outer.number(), kHidden, 0700) != 0 && errno != EEXIST) {
    return SocketFault(absl::StrCat(folder, "/", kHidden));
  }
  net::Descriptor hidden(openat(outer.number(), kHidden, kFolder));
  if (!hidden.is_open() || fchmod(hidden.number(), 0700) != 0) {
    return SocketFault(absl::StrCat(folder, "/", kHidden));
  }
  unlinkat(hidden.number(), name.c_str(), 0);
  std::string path = absl::StrCat("/proc/self/fd/", hidden.number());
  if (access(path.c_str(), F_OK) != 0) path = absl::StrCat(folder, "/", kHidden);
  PrivateSocket socket(std::move(outer), std::move(hidden), std::move(name));
  socket.address_ = absl::StrCat("unix:", path, "/", socket.name_);
  return socket;
}

PrivateSocket::~PrivateSocket() {
  if (is_published_ && folder_.is_open()) unlinkat(folder_.number(), name_.c_str(), 0);
}

absl::Status PrivateSocket::Publish() {
  const char* const name = name_.c_str();
  if (fchmodat(hidden_.number(), name, 0600, 0) != 0 ||
      renameat(hidden_.number(), name, folder_.number(), name) != 0) {
    return SocketFault(name_);
  }
  unlinkat(folder_.number(), kHidden, AT_REMOVEDIR);
  is_published_ = true;
  return absl::OkStatus();
}

}  // namespace warren::server
