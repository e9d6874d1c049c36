// RevocationLists: checks the certificates of clients against certificate revocation lists.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "net/list_downloads.h"
#include "net/settings.h"

struct x509_store_st;

namespace warren::net {

struct RevocationVerdict {
  bool is_pending = false;  // A list is being downloaded. Check again soon.
  int error = 0;            // OpenSSL's X509_V_ERR_*. 0: the client is accepted.
  // Why the client is refused, or why best_effort has accepted it without a check.
  std::string reason = {};
};

// Has the lists of the configured directories. Lists that certificates name by URL come from
// ListDownloads.
//
// Thread safety: any thread.
class RevocationLists {
 public:
  // Reads the directories. A list that cannot be decoded is an error; other files are skipped.
  static absl::StatusOr<std::unique_ptr<const RevocationLists>> Load(const TlsSettings& settings);

  // `chain` begins with the client's certificate and ends with an authority of `trusted`. It must
  // have been verified, so that a stranger cannot choose which URL is requested. Never blocks.
  RevocationVerdict Check(x509_store_st* trusted, const std::vector<x509_st*>& chain) const;

 private:
  explicit RevocationLists(RevocationCheck check) : check_(check) {}

  const RevocationCheck check_;
  std::vector<RevocationList> stored_;
  std::optional<absl::Duration> download_wait_;  // nullopt: nothing is downloaded.
};

}  // namespace warren::net
