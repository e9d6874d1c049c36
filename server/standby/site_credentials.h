// The TLS credentials of the two sites, which are derived from their secret.
#pragma once

#include <string>

#include "absl/status/statusor.h"

namespace warren::server {

inline constexpr char kSiteCertificateName[] = "warren-site";

// In PEM. The same secret gives the same key, so each site trusts exactly those that know it.
struct SiteCredentials {
  std::string authority;
  std::string certificate;
  std::string key;
};
absl::StatusOr<SiteCredentials> DeriveSiteCredentials(const std::string& secret);

}  // namespace warren::server
