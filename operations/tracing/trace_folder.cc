#include "operations/tracing/trace_folder.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <system_error>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "base/text/text.h"

namespace warren::operations {
namespace {

namespace fs = std::filesystem;

constexpr char kCurrent[] = ".log";
constexpr char kPrevious[] = ".log.1";

absl::Status FileError(const std::string& path, int code) {
  return absl::UnavailableError(
      absl::StrCat("the trace file '", path, "' cannot be written: ", std::strerror(code)));
}

}  // namespace

std::string TraceFolder::PathOf(std::string_view file) const {
  return absl::StrCat(path_, "/", base::EncodePercent(file));
}

std::vector<TraceFolder::File> TraceFolder::List() const {
  std::vector<File> files;
  std::error_code error;
  for (fs::directory_iterator each(path_, error), end; !error && each != end;
       each.increment(error)) {
    std::error_code no_size;
    const uint64_t bytes = each->file_size(no_size);
    std::optional<std::string> name = base::DecodePercent(each->path().filename().string());
    const bool is_trace = name && (name->ends_with(kCurrent) || name->ends_with(kPrevious));
    if (!no_size && is_trace) files.push_back({.name = *std::move(name), .bytes = bytes});
  }
  std::sort(files.begin(), files.end(),
            [](const File& a, const File& b) { return a.name < b.name; });
  return files;
}

absl::StatusOr<std::string> TraceFolder::Read(std::string_view name) const {
  const std::vector<File> files = List();
  const bool is_there = std::any_of(files.begin(), files.end(),
                                    [name](const File& file) { return file.name == name; });
  std::ifstream file(PathOf(name), std::ios::binary);
  if (!is_there || !file.good()) return absl::NotFoundError("no such trace file");
  return std::string(std::istreambuf_iterator<char>(file), {});
}

absl::Status TraceFolder::Delete(std::string_view name) const {
  const std::vector<File> files = List();
  const bool is_there = std::any_of(files.begin(), files.end(),
                                    [name](const File& file) { return file.name == name; });
  std::error_code error;
  if (!is_there || !fs::remove(PathOf(name), error)) {
    return absl::NotFoundError("no such trace file");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<TraceFolder::Writer>> TraceFolder::Write(
    std::string_view trace) const {
  // The trace needs two files: NAME.log and NAME.log.1.
  if (List().size() + 2 > kFilesMax) {
    return absl::ResourceExhaustedError("there are too many trace files; delete old ones");
  }
  std::error_code error;
  fs::create_directories(path_, error);
  fs::permissions(path_, fs::perms::owner_all, error);  // Traces contain messages.
  std::unique_ptr<Writer> writer(new Writer(PathOf(absl::StrCat(base::Text(trace), kCurrent))));
  WARREN_RETURN_IF_ERROR(writer->Open());
  return writer;
}

absl::Status TraceFolder::Writer::Open() {
  file_.reset(std::fopen(path_.c_str(), "ae"));
  if (file_ == nullptr) return FileError(path_, errno);
  std::error_code error;
  const uint64_t bytes = fs::file_size(path_, error);
  bytes_ = error ? 0 : bytes;
  return absl::OkStatus();
}

absl::Status TraceFolder::Writer::Append(std::string_view record) {
  if (record.size() > kFileBytesMax) return absl::OkStatus();
  if (bytes_ + record.size() > kFileBytesMax) {
    file_.reset();
    const std::string previous = absl::StrCat(path_, ".1");
    // A user may have deleted the file.
    if (std::rename(path_.c_str(), previous.c_str()) != 0 && errno != ENOENT) {
      return FileError(path_, errno);
    }
    WARREN_RETURN_IF_ERROR(Open());
  }
  bytes_ += record.size();
  if (std::fwrite(record.data(), 1, record.size(), file_.get()) != record.size()) {
    return FileError(path_, errno);
  }
  return absl::OkStatus();
}

absl::Status TraceFolder::Writer::Flush() {
  if (std::fflush(file_.get()) != 0) return FileError(path_, errno);
  std::error_code error;
  // If a user has deleted the file, the trace continues in a new one.
  return fs::exists(path_, error) ? absl::OkStatus() : Open();
}

}  // namespace warren::operations
