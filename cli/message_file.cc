#include "cli/message_file.h"

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "base/crc32c.h"

namespace warren::cli {
namespace {

constexpr std::string_view kFirstLine = "warren messages 1\n";
constexpr size_t kRecordHeadBytes = 8;
constexpr uint32_t kRecordBytesMax = uint32_t{4} << 20;

bool ReadBytes(std::ifstream& file, size_t size, std::string* bytes) {
  bytes->resize(size);
  return static_cast<bool>(file.read(bytes->data(), static_cast<std::streamsize>(size)));
}

// Returns false if the record is incomplete or damaged.
bool ReadRecord(std::ifstream& file, std::string* record) {
  if (!ReadBytes(file, kRecordHeadBytes, record)) return false;
  base::Reader head(*record);
  const uint32_t size = head.Fixed32().value_or(0);
  const uint32_t checksum = head.Fixed32().value_or(0);
  return size <= kRecordBytesMax && ReadBytes(file, size, record) &&
         base::Crc32c(*record) == checksum;
}

}  // namespace

absl::StatusOr<std::unique_ptr<MessageFileWriter>> MessageFileWriter::Create(
    const std::string& path) {
  std::string temporary = path + ".XXXXXX";
  const int descriptor = mkstemp(temporary.data());
  std::FILE* const file = descriptor < 0 ? nullptr : fdopen(descriptor, "wb");
  if (file == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": ", std::strerror(errno)));
  }
  std::unique_ptr<MessageFileWriter> writer(new MessageFileWriter(path, temporary, file));
  writer->Write(std::string(kFirstLine));
  return writer;
}

MessageFileWriter::MessageFileWriter(std::string path, std::string temporary, std::FILE* file)
    : path_(std::move(path)), temporary_(std::move(temporary)), file_(file) {}

MessageFileWriter::~MessageFileWriter() {
  static_cast<void>(std::fclose(file_));  // Finish() has synced the file.
  unlink(temporary_.c_str());
}

void MessageFileWriter::Write(const std::string& bytes) {
  if (error_ == 0 && std::fwrite(bytes.data(), 1, bytes.size(), file_) != bytes.size()) {
    error_ = errno;
  }
}

void MessageFileWriter::WriteRecord(const std::string& record) {
  std::string head;
  base::PutFixed32(&head, static_cast<uint32_t>(record.size()));
  base::PutFixed32(&head, base::Crc32c(record));
  Write(head);
  Write(record);
}

void MessageFileWriter::Add(const admin::v1::MessagePart& part) {
  WriteRecord(part.SerializeAsString());
}

absl::Status MessageFileWriter::Finish() {
  WriteRecord("");
  if (error_ == 0 && (std::fflush(file_) != 0 || fsync(fileno(file_)) != 0 ||
                      std::rename(temporary_.c_str(), path_.c_str()) != 0)) {
    error_ = errno;
  }
  if (error_ == 0) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(path_, ": ", std::strerror(error_)));
}

absl::Status ReadMessageFile(const std::string& path,
                             absl::FunctionRef<bool(const admin::v1::MessagePart&)> each) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return absl::InvalidArgumentError(absl::StrCat("cannot read ", path));
  std::string record;
  if (!ReadBytes(file, kFirstLine.size(), &record) || record != kFirstLine) {
    return absl::InvalidArgumentError(absl::StrCat(path, " was not written by export_messages"));
  }
  admin::v1::MessagePart part;
  while (true) {
    const int64_t offset = file.tellg();
    const bool is_valid = ReadRecord(file, &record) && part.ParseFromString(record);
    // Damage can look like the last record, because that consists of zeros.
    const bool is_last = is_valid && record.empty();
    if (!is_valid || (is_last && file.peek() != EOF)) {
      return absl::InvalidArgumentError(
          absl::StrCat(path, " is damaged or incomplete at byte ", offset));
    }
    if (is_last || !each(part)) return absl::OkStatus();
  }
}

}  // namespace warren::cli
