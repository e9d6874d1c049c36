// FormerNames: remembers in the catalog which links have left an upstream queue in a rename.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

namespace warren::federation {

// It records only renames that a node has seen while it ran. A cluster that starts with another
// name may be a clone, whose source still needs the upstream queues.
//
// The value of cluster::kFormerNamesParameter is {"name": CURRENT, "links": [[LINK, FORMER,
// UNTIL]], "retired": [FORMER]}. UNTIL is in seconds since 1970; 0 after the retirement. The value
// is void if the cluster uses another name than CURRENT.
//
// Threads: one.
class FormerNames {
 public:
  using Key = std::pair<std::string, std::string>;  // A link and a name.
  using Entries = std::map<Key, absl::Time>;        // With UNTIL.

  // store(value) asks the catalog to set the parameter. It must not block, and may fail.
  explicit FormerNames(std::function<void(std::string)> store) : store_(std::move(store)) {}

  void NoteRename(std::string link, std::string former, absl::Time now);
  // Another cluster may take the name from now on. Call Update() afterwards.
  void NoteRetired(std::string link, std::string former, absl::Time now);

  // Returns the entries for a cluster that now uses `name`, and stores those that are missing.
  // `stored` is the value of the parameter.
  Entries Update(const std::string& name, const std::string& stored, absl::Time now);

  // Returns the finished retirements that the last Update() has found.
  const std::set<Key>& finished() const { return finished_; }

  // Returns the last few names before `name` whose queue a link has retired, the oldest first.
  static std::vector<std::string> RetiredNames(const std::string& name, const std::string& stored);

 private:
  const std::function<void(std::string)> store_;
  Entries unstored_;
  std::set<Key> finished_;
  absl::Time stores_at_ = absl::InfinitePast();  // The earliest time for another attempt.
};

}  // namespace warren::federation
