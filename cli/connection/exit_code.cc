#include "cli/connection/exit_code.h"

#include <string>

#include "proto/admin.pb.h"

namespace warren::cli {

int ExitCodeOf(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return 0;
    case absl::StatusCode::kNotFound: {
      admin::v1::Absent absent;
      const auto payload = status.GetPayload(kAbsentPayload);
      const bool is_user = payload && absent.ParseFromString(std::string(*payload)) &&
                           absent.what() == admin::v1::Absent::WHAT_USER;
      return is_user ? kNoUser : kDataError;
    }
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kUnauthenticated:
      return kDataError;
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kInternal:
    case absl::StatusCode::kUnknown:
      return kSoftware;
    case absl::StatusCode::kDeadlineExceeded:
      return kTimeout;
    default:
      return kUnavailable;
  }
}

}  // namespace warren::cli
