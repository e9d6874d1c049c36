// MissingNodes: the nodes whose rows a report lacks.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"

namespace warren::operations {

// Why a node has not reported. Each value says more about the node being at work than the one
// before it, so functions take the least value that matters to the caller.
enum class Absence : uint8_t {
  kDown,        // The node sends no heartbeats, and was not asked. It may only be cut off.
  kChanging,    // The node is starting or stopping, or has gone down during the question.
  kSilent,      // The node runs, but the call has failed.
  kUnreadable,  // The node runs, but its answer is no report.
};

// Thread safety: a plain value.
class MissingNodes {
 public:
  void Add(const std::string& node, Absence why);
  void Add(const MissingNodes& more);
  void Remove(const std::string& node) { nodes_.erase(node); }

  bool Has(const std::string& node, Absence least) const;
  bool HasAny(Absence least) const { return !Names(least).empty(); }
  std::vector<std::string> Names(Absence least) const;  // Sorted.
  // Returns UNAVAILABLE if there are such nodes: "`consequence`: no answer from a, b".
  absl::Status Check(Absence least, std::string_view consequence) const;

 private:
  std::map<std::string, Absence> nodes_;
};

}  // namespace warren::operations
