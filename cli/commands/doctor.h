// The command doctor: shows the problems of the cluster.
#pragma once

#include <span>
#include <string>

#include "cli/command.h"
#include "proto/admin.pb.h"

namespace warren::cli {

Command DoctorCommand();
Command MarkIntendedCommand();
Command UnmarkIntendedCommand();

// Returns the report for users. Replaces characters of names that would control the terminal.
std::string FindingsText(std::span<const admin::v1::Finding> findings);
// Returns 2 if a finding is critical, 1 if one is a warning, otherwise 0; as Nagios expects it.
int ExitCodeOf(std::span<const admin::v1::Finding> findings);

}  // namespace warren::cli
