#include "server/logging/audit_log.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/logging/spdlog_sink.h"
#include "base/status_macros.h"
#include "base/threads/thread_name.h"
#include "server/logging/json_line.h"

namespace warren::server {
namespace {

// Omits empty values.
void AddAuditField(std::string* line, std::string_view key, std::string_view value) {
  if (value.empty()) return;
  line->append(",\"").append(key).append("\":");
  AppendJsonText(line, value);
}

const char* AuditResultOf(const absl::Status& result) {
  if (result.ok()) return "ok";
  return absl::IsUnavailable(result) || absl::IsDeadlineExceeded(result) ? "unknown" : "refused";
}

}  // namespace

// A file with its rotation, or a standard stream. Only the writer's thread uses it after Open().
class AuditLog::Output {
 public:
  Output(LogSettings settings, std::string path)
      : settings_(std::move(settings)), path_(std::move(path)) {}
  ~Output() { close(fd_); }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  absl::Status Open() {
    if (settings_.audit_output == AuditOutput::kNone) return absl::OkStatus();
    if (settings_.audit_output != AuditOutput::kFile) {
      path_ = "the console";
      fd_ = fcntl(settings_.audit_output == AuditOutput::kStdout ? STDOUT_FILENO : STDERR_FILENO,
                  F_DUPFD_CLOEXEC, 0);
      return fd_ < 0 ? Failure("open") : absl::OkStatus();
    }
    std::error_code ignored;  // open() reports the consequence.
    std::filesystem::create_directories(std::filesystem::path(path_).parent_path(), ignored);
    fd_ = open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0640);
    struct stat file = {};
    if (fd_ < 0 || fstat(fd_, &file) != 0) return Failure("open");
    rotates_ = S_ISREG(file.st_mode) && settings_.audit_rotation_bytes > 0;
    bytes_ = static_cast<uint64_t>(file.st_size);
    return absl::OkStatus();
  }

  // Waits while the output is full, unless `is_stopping`.
  absl::Status Write(std::string_view line, const std::atomic<bool>& is_stopping) {
    if (settings_.audit_output == AuditOutput::kNone) return absl::OkStatus();
    if (rotates_ && fd_ >= 0 && bytes_ > 0 &&
        bytes_ + line.size() > settings_.audit_rotation_bytes) {
      WARREN_RETURN_IF_ERROR(Rotate());
    }
    if (fd_ < 0) WARREN_RETURN_IF_ERROR(Open());
    if (is_within_line_) WARREN_RETURN_IF_ERROR(WriteAll("\n", is_stopping));
    return WriteAll(line, is_stopping);
  }

 private:
  absl::Status Failure(const char* verb) const {
    const std::string why = std::generic_category().message(errno);
    return absl::UnavailableError(absl::StrCat("audit log: cannot ", verb, " ", path_, ": ", why));
  }

  absl::Status Rotate() {
    const auto name = [this](uint32_t age) {
      return age == 0 ? path_ : absl::StrCat(path_, ".", age);
    };
    for (uint32_t age = settings_.audit_rotation_count - 1; age > 0; --age) {
      if (std::rename(name(age - 1).c_str(), name(age).c_str()) != 0 && errno != ENOENT) {
        return Failure("rotate");
      }
    }
    close(std::exchange(fd_, -1));
    is_within_line_ = false;
    return absl::OkStatus();
  }

  absl::Status WriteAll(std::string_view text, const std::atomic<bool>& is_stopping) {
    constexpr int kPollMilliseconds = 500;
    while (!text.empty()) {
      pollfd wanted = {.fd = fd_, .events = POLLOUT, .revents = 0};
      if (poll(&wanted, 1, is_given_up_ ? 0 : kPollMilliseconds) <= 0) {
        is_given_up_ = is_stopping;
        if (is_given_up_) return absl::DeadlineExceededError("audit log: nobody reads the output");
        continue;
      }
      // A pipe that is ready takes this much without blocking.
      const ssize_t count = write(fd_, text.data(), std::min<size_t>(text.size(), PIPE_BUF));
      if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (count <= 0) return Failure("write");
      bytes_ += static_cast<size_t>(count);
      text.remove_prefix(static_cast<size_t>(count));
      is_within_line_ = !text.empty();
    }
    return absl::OkStatus();
  }

  const LogSettings settings_;
  std::string path_;
  int fd_ = -1;
  uint64_t bytes_ = 0;
  bool rotates_ = false;
  bool is_within_line_ = false;  // A write has failed, and left a part of a line.
  bool is_given_up_ = false;
};

AuditLog::AuditLog(Platform platform, LogSettings settings)
    : platform_(std::move(platform)),
      is_enabled_(settings.audit_output != AuditOutput::kNone),
      settings_(std::move(settings)),
      writer_([this] { Run(); }) {}

AuditLog::~AuditLog() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  writer_.join();
}

absl::Status AuditLog::Open() {
  std::unique_lock lock(mutex_);
  const LogSettings settings = settings_;
  lock.unlock();
  return Switch(settings);
}

absl::Status AuditLog::Reopen(const LogSettings& settings) {
  std::unique_lock lock(mutex_);
  if (output_ == nullptr) {
    settings_ = settings;
    return absl::OkStatus();
  }
  lock.unlock();
  return Switch(settings);
}

absl::Status AuditLog::Switch(const LogSettings& settings) {
  auto output = std::make_shared<Output>(
      settings, settings.PathOf(settings.audit_file_name, platform_.data_dir));
  if (const absl::Status opened = output->Open(); !opened.ok()) {
    return absl::UnavailableError(
        absl::StrCat(opened.message(), "; change warren.audit.file or warren.audit.output"));
  }
  const std::lock_guard lock(mutex_);
  settings_ = settings;
  is_enabled_ = settings.audit_output != AuditOutput::kNone;
  output_.swap(output);
  changed_.notify_one();
  return absl::OkStatus();
}

std::string AuditLog::LineOf(const broker::Actor& actor, const broker::AuditEntry& entry,
                             const absl::Status& result) const {
  std::string line = absl::StrCat("{\"time\":\"", base::LogTimeText(platform_.clock->WallNow()),
                                  "\",\"log\":\"audit\"");
  AddAuditField(&line, "node", platform_.node);
  AddAuditField(&line, "user", actor.user);
  AddAuditField(&line, "backend", actor.backend);
  AddAuditField(&line, "interface", actor.interface);
  AddAuditField(&line, "address", actor.address);
  AddAuditField(&line, "request", actor.request);
  AddAuditField(&line, "action", entry.event.text());
  AddAuditField(&line, "vhost", entry.vhost);
  AddAuditField(&line, "object", entry.name);
  AddAuditField(&line, "target_user", entry.user);
  for (size_t at = 0; at < entry.details.size(); ++at) {
    line.append(at == 0 ? ",\"details\":{\"" : ",\"").append(entry.details[at].first).append("\":");
    AppendJsonText(&line, entry.details[at].second);
  }
  if (!entry.details.empty()) line += '}';
  AddAuditField(&line, "result", AuditResultOf(result));
  AddAuditField(&line, "reason", std::string(result.message()));
  return line + "}\n";
}

void AuditLog::Write(const broker::Actor& actor, const broker::AuditEntry& entry,
                     const absl::Status& result) {
  if (!is_enabled_) return;
  std::string line = LineOf(actor, entry, result);
  std::unique_lock lock(mutex_);
  if (waiting_bytes_ + line.size() > platform_.waiting_bytes_max) {
    lock.unlock();
    return Drop("the output is too slow");
  }
  waiting_bytes_ += line.size();
  waiting_.push_back(std::move(line));
  changed_.notify_one();
}

// Logs the first drop, and then at each doubling: the log may share the stuck output.
void AuditLog::Drop(std::string_view why) {
  const uint64_t total = ++dropped_;
  if (std::has_single_bit(total)) {
    platform_.log.Warning("audit.lines_dropped", {{"total", total}, {"why", why}});
  }
}

void AuditLog::Run() {
  base::NameThisThread("audit");
  uint64_t reported = 0;  // Dropped lines that the audit log itself has mentioned.
  std::unique_lock lock(mutex_);
  while (true) {
    const auto has_work = [this] { return output_ != nullptr && !waiting_.empty(); };
    changed_.wait(lock, [&] { return has_work() || is_stopping_; });
    if (!has_work()) return;
    const std::vector<std::string> lines = std::exchange(waiting_, {});
    std::shared_ptr<Output> output = output_;
    lock.unlock();
    size_t bytes = 0;
    for (const std::string& line : lines) {
      bytes += line.size();
      const absl::Status status = output->Write(line, is_stopping_);
      if (status.ok()) ++written_;
      if (!status.ok()) Drop(std::string(status.message()));
    }
    if (const uint64_t total = dropped_; total > reported) {
      const broker::AuditEntry gap{.event = "audit.gap",
                                   .details = {{"count", absl::StrCat(total - reported)}}};
      if (output->Write(LineOf({}, gap, absl::OkStatus()), is_stopping_).ok()) {
        platform_.log.Warning("audit.gap", {{"count", total - std::exchange(reported, total)}});
      }
    }
    output.reset();
    lock.lock();
    waiting_bytes_ -= bytes;
  }
}

}  // namespace warren::server
