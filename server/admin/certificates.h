// The certificates of the node's listeners.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/time/time.h"

#include "server/config/config.h"

namespace warren::server {

struct CertificateFiles {
  std::string certificate{};
  std::string authority{};
};
// Returns the files of the listeners for this protocol. They are empty if these do not use TLS.
CertificateFiles CertificatesOf(std::string_view protocol, const Config& config);

// Returns when a certificate in the file expires first; nullopt if the file contains none.
std::optional<absl::Time> ExpiryOf(const std::string& path);

}  // namespace warren::server
