#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "cli/backup/store.h"

namespace warren::backup {
namespace {

namespace fs = std::filesystem;

absl::Status FileError(const char* verb, const fs::path& path, int error = errno) {
  return absl::UnavailableError(
      absl::StrCat("cannot ", verb, " ", path.string(), ": ", std::strerror(error)));
}

absl::Status SyncFolder(const fs::path& folder) {
  const int file = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (file < 0) return FileError("open", folder);
  const absl::Cleanup closer = [file] { close(file); };
  return fsync(file) == 0 || errno == EINVAL ? absl::OkStatus() : FileError("sync", folder);
}

absl::Status MakeFolder(const fs::path& folder) {
  if (access(folder.c_str(), F_OK) == 0) return absl::OkStatus();
  const fs::path parent = folder.has_parent_path() ? folder.parent_path() : ".";
  if (parent != folder) WARREN_RETURN_IF_ERROR(MakeFolder(parent));
  if (mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) return FileError("create", folder);
  return SyncFolder(parent);
}

// Some network file systems know only link(), and others only the rename.
bool RenameWithoutReplacing(const char* from, const char* to) {
  if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) return true;
  return (errno == EINVAL || errno == ENOSYS) && link(from, to) == 0;
}

// Temporary files begin with a dot.
absl::StatusOr<std::vector<std::string>> NamesIn(const fs::path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    std::string name = at->path().filename();
    if (!name.starts_with('.')) names.push_back(std::move(name));
  }
  if (error && error.value() != ENOENT) return FileError("list", folder, error.value());
  return names;
}

class DirectoryStore final : public Store {
 public:
  explicit DirectoryStore(fs::path root) : root_(std::move(root)) {}

  std::string PathOf(const std::string& name) const override {
    return name.empty() ? root_ : root_ / name;
  }

  absl::StatusOr<std::string> Read(const std::string& name) override {
    const std::string path = PathOf(name);
    const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0 && errno == ENOENT) return absl::NotFoundError(path + " is missing");
    if (file < 0) return FileError("read", path);
    const absl::Cleanup closer = [file] { close(file); };
    struct stat facts = {};
    if (fstat(file, &facts) != 0) return FileError("read", path);
    std::string bytes(static_cast<size_t>(facts.st_size), '\0');
    for (size_t done = 0; done < bytes.size();) {
      const ssize_t count = read(file, bytes.data() + done, bytes.size() - done);
      if (count < 0 && errno == EINTR) continue;
      if (count <= 0) return FileError("read", path, count == 0 ? EIO : errno);
      done += static_cast<size_t>(count);
    }
    return bytes;
  }

  absl::Status Write(const std::string& name, std::string_view bytes, IfExists rule) override {
    const fs::path path = root_ / name;
    WARREN_RETURN_IF_ERROR(MakeFolder(path.parent_path()));
    std::string temporary = path.parent_path() / ".unfinished-XXXXXX";
    const int file = mkostemp(temporary.data(), O_CLOEXEC);
    if (file < 0) return FileError("write", path);
    const absl::Cleanup closer = [&] {
      close(file);
      unlink(temporary.c_str());
    };
    while (!bytes.empty()) {
      const ssize_t count = write(file, bytes.data(), bytes.size());
      if (count < 0 && errno != EINTR) return FileError("write", path);
      if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
    }
    if (fsync(file) != 0) return FileError("sync", path);
    if (rule == IfExists::kReplace ? rename(temporary.c_str(), path.c_str()) == 0
                                   : RenameWithoutReplacing(temporary.c_str(), path.c_str())) {
      return SyncFolder(path.parent_path());
    }
    return errno == EEXIST ? absl::AlreadyExistsError(path.string() + " exists")
                           : FileError("write", path);
  }

  // The last file takes its folder with it. The others are not counted, because they may be many.
  absl::Status Remove(const std::string& name) override {
    const fs::path path = root_ / name;
    if (unlink(path.c_str()) != 0 && errno != ENOENT) return FileError("remove", path);
    std::error_code error;
    for (fs::directory_iterator at(path.parent_path(), error), end; !error && at != end;
         at.increment(error)) {
      if (!at->path().filename().string().starts_with(".unfinished-")) return absl::OkStatus();
      unlink(at->path().c_str());
    }
    rmdir(path.parent_path().c_str());
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<std::string>> List(const std::string& folder) override {
    WARREN_ASSIGN_OR_RETURN(std::vector<std::string> names, NamesIn(root_ / folder));
    if (!folder.empty()) return names;
    std::erase_if(names, [this](const std::string& name) {
      const auto files = NamesIn(root_ / name);
      return files.ok() && files->empty();
    });
    return names;
  }

  absl::StatusOr<Sizes> ListSizes(const std::string& folder) override {
    WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesIn(root_ / folder));
    Sizes sizes;
    for (const std::string& name : names) {
      std::error_code error;
      sizes[name] = fs::file_size(root_ / folder / name, error);
      if (error) return FileError("read", root_ / folder / name, error.value());
    }
    return sizes;
  }

 private:
  const fs::path root_;
};

}  // namespace

std::unique_ptr<Store> OpenDirectory(std::string path) {
  while (path.size() > 1 && path.ends_with('/')) path.pop_back();
  return std::make_unique<DirectoryStore>(std::move(path));
}

}  // namespace warren::backup
