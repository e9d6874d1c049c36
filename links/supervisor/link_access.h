// LinkAccess: the files and addresses that the URIs of links may name.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"

#include "links/endpoint.h"
#include "net/network.h"

namespace warren::links {

// Users who may define links must not reach more through them than the operator allows.
//
// Thread safety: a plain value.
struct LinkAccess {
  // Absolute paths. Symbolic links within them are followed, because only operators can create
  // them.
  std::vector<std::string> file_folders{};
  // For HTTP destinations. Empty: all addresses except those of this machine's loopback interface
  // and link-local ones, where services trust their callers.
  std::vector<net::Network> http_networks{};
  std::vector<std::string> loopback_users{};  // See broker::BrokerConfig.
  std::string anonymous_user{};
  bool has_loopback_backend = false;  // Any user may then be one of `loopback_users`.

  absl::Status CheckFile(const std::string& absolute_path) const;
  absl::Status CheckHttpAddress(const std::string& address) const;

  // Makes the connections to `target` obey these rules. Returns an error if it is already known
  // that they cannot.
  absl::Status Restrict(const Endpoint& endpoint, const broker::Topology& topology,
                        Target* target) const;
};

}  // namespace warren::links
