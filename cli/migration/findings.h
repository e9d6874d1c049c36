// Findings: the rows that a check prints.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"

#include "cli/output.h"
#include "proto/admin.pb.h"

namespace warren::cli {

inline constexpr char kWorks[] = "works";
inline constexpr char kDiffers[] = "differs";
inline constexpr char kFails[] = "fails";

struct Findings {
  void Add(const char* result, const std::string& subject, const std::string& detail);
  absl::Status Print(Output& output) const;  // Returns FAILED_PRECONDITION if a row fails.
  // Returns FAILED_PRECONDITION with the heading and the rows that fail, if there are any.
  absl::Status RequireNoFailure(const char* heading) const;

  std::vector<admin::v1::MigrationFinding> rows;
};

// Adds a row for each virtual host of `definitions` whose links would count towards a limit.
void CheckConnectionLimits(const boost::json::value& definitions, Findings* findings);

// Adds a row for each queue of `definitions` whose order depends on how its clients move.
void CheckOrderedQueues(const boost::json::value& definitions, Findings* findings);

// Describe() for an object with the fields "vhost" and "name".
std::string DescribeObject(const std::string& kind, const boost::json::value& object);

}  // namespace warren::cli
