// StandbyMark: a file outside the data directory that says that this node is not in the active
// site.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

#include "cluster/catalog/records/site.h"
#include "server/config/config.h"

namespace warren::server {

// The role and the secret are in the catalog. A standby that has lost all its disks would look like
// a new cluster, and a load balancer would send clients to it. Only the existence of the file
// counts.
//
// Thread safety: a plain value. Its functions wait for the disk.
class StandbyMark {
 public:
  StandbyMark() = default;  // Has no folder.
  // Without a configured folder, it uses that of the first configuration file.
  StandbyMark(const Config& config, const std::vector<std::string>& config_files);

  std::string path() const;
  bool Exists() const;
  // Writes or deletes the file, as the role requires.
  absl::Status Follow(cluster::SiteRole role) const;

 private:
  std::string folder_;
  std::string name_;
};

}  // namespace warren::server
