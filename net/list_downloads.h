// ListDownloads: certificate revocation lists that were downloaded over HTTP.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "net/http_client.h"

struct X509_crl_st;
struct x509_st;

namespace warren::net {

using RevocationList = std::shared_ptr<X509_crl_st>;

// Decodes one list in DER, or any number in PEM. Returns nothing if a list is malformed.
std::vector<RevocationList> DecodeRevocationLists(std::string_view bytes);

// Keeps the newest list of each URL and issuer. A list is replaced only by one that the issuer has
// signed and that is not older, so a server that fails or is forged cannot undo a revocation.
//
// Thread safety: any thread.
class ListDownloads {
 public:
  // The lists outlast a reload of the certificates.
  static ListDownloads& OfProcess();
  explicit ListDownloads(const base::Clock* clock) : clock_(*clock) {}  // Borrows the clock.

  struct Found {
    RevocationList list = nullptr;  // Null: none yet. It may have expired.
    bool is_pending = false;        // The caller should wait for the download.
    std::string failure = {};       // Of the last download.
  };
  // Begins a download if the list is missing or due. Callers wait for it for at most `wait`,
  // because the old list may lack a revocation. They do not wait if a download has just failed.
  Found Find(const std::string& url, x509_st* issuer, absl::Duration wait);

 private:
  struct Entry {
    RevocationList list;
    std::string failure;
    bool is_downloading = false;
    bool is_awaited = false;
    base::MonotonicTime since;  // The beginning of the running download, or the end of the last.
  };

  void Download(const std::string& key, const std::string& url, x509_st* issuer);
  void Store(const std::string& key, absl::StatusOr<RevocationList> list);
  void MakeRoom() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const base::Clock& clock_;
  absl::Mutex mutex_;
  std::map<std::string, Entry> entries_ ABSL_GUARDED_BY(mutex_);
  HttpClient client_;
};

}  // namespace warren::net
