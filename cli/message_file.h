// Files with exported messages. Format: docs/formats/message_export.md.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "proto/admin.pb.h"

namespace warren::cli {

// Writes to a temporary file, which gets its name in Finish(). So an export that fails does not
// replace an earlier one. Only the owner may read the file.
class MessageFileWriter {
 public:
  static absl::StatusOr<std::unique_ptr<MessageFileWriter>> Create(const std::string& path);
  ~MessageFileWriter();  // Deletes the temporary file.
  MessageFileWriter(const MessageFileWriter&) = delete;
  MessageFileWriter& operator=(const MessageFileWriter&) = delete;

  void Add(const admin::v1::MessagePart& part);  // Finish() returns errors.
  absl::Status Finish();

 private:
  MessageFileWriter(std::string path, std::string temporary, std::FILE* file);
  void Write(const std::string& bytes);
  void WriteRecord(const std::string& record);

  const std::string path_;
  const std::string temporary_;
  std::FILE* const file_;
  int error_ = 0;  // The first errno.
};

// Calls `each` for all parts until it returns false. Returns an error if the file is damaged or
// incomplete; `each` has then received the parts before the fault.
absl::Status ReadMessageFile(const std::string& path,
                             absl::FunctionRef<bool(const admin::v1::MessagePart&)> each);

}  // namespace warren::cli
