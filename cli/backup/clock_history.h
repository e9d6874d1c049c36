// ClockHistory: converts between the log times of a series and the times that people see.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/coding.h"
#include "raft/types.h"

namespace warren::backup {

// A *correction* is the cluster's wall clock minus its log clock, in microseconds. A step forward
// leaves the earlier times as they were. A step backward moves them back too; otherwise one time
// would name two states. A step that the clock has undone is forgotten.
//
// Thread safety: a plain value.
class ClockHistory {
 public:
  // Records the correction for the log times from `from` on. Returns whether it is a new one.
  bool Note(raft::LogTime from, int64_t correction_us);

  int64_t correction_us() const { return periods_.back().correction_us; }  // The latest one.
  raft::LogTime Shown(raft::LogTime logged) const;
  // Returns the latest log time that is shown as `shown` or earlier.
  raft::LogTime Logged(raft::LogTime shown) const;
  // Returns how far later steps backward have moved the time that is shown for `logged`.
  int64_t MovedBackUs(raft::LogTime logged) const;

  void AppendTo(std::string* out) const;       // Appends nothing if there was no correction.
  static ClockHistory Read(base::Reader& in);  // Leaves invalid bytes unread.

 private:
  struct Period {
    raft::LogTime from;
    int64_t correction_us = 0;
  };
  std::vector<Period> periods_ = std::vector<Period>(1);  // The first one begins at 0.
};

}  // namespace warren::backup
