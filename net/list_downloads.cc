#include "net/list_downloads.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <climits>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"

namespace warren::net {
namespace {

constexpr size_t kDownloadsMax = 256;
constexpr size_t kListBytesMax = size_t{32} << 20;
constexpr absl::Duration kRefreshAfter = absl::Minutes(5);
constexpr absl::Duration kRetryAfter = absl::Seconds(2);
// Much longer than a handshake waits, so that a slow server only delays the first clients.
constexpr absl::Duration kDownloadTimeout = absl::Minutes(2);

bool IsCurrent(const RevocationList& list) {
  if (list == nullptr) return false;
  const ASN1_TIME* const next_update = X509_CRL_get0_nextUpdate(list.get());
  return next_update == nullptr || X509_cmp_current_time(next_update) > 0;
}

absl::StatusOr<RevocationList> SignedListOf(const absl::StatusOr<HttpReply>& reply, X509* issuer) {
  if (!reply.ok()) return reply.status();
  if (reply->status != 200) return absl::UnavailableError(absl::StrCat("status ", reply->status));
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  for (const RevocationList& list : DecodeRevocationLists(reply->body)) {
    if (X509_CRL_verify(list.get(), X509_get0_pubkey(issuer)) == 1) return list;
  }
  return absl::UnavailableError("the answer is no list that the certificate's issuer has signed");
}

}  // namespace

std::vector<RevocationList> DecodeRevocationLists(std::string_view bytes) {
  if (bytes.size() > INT_MAX) return {};
  const auto size = static_cast<int>(bytes.size());
  const std::unique_ptr<BIO, decltype(&BIO_free)> input(BIO_new_mem_buf(bytes.data(), size),
                                                        BIO_free);
  if (input == nullptr) return {};
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  std::vector<RevocationList> lists;
  if (!bytes.contains("-----BEGIN ")) {
    if (X509_CRL* const list = d2i_X509_CRL_bio(input.get(), nullptr))
      lists.emplace_back(list, X509_CRL_free);
    return lists;
  }
  std::array<char, 1> no_password = {};  // Otherwise OpenSSL could ask on the terminal.
  while (X509_CRL* const list =
             PEM_read_bio_X509_CRL(input.get(), nullptr, nullptr, no_password.data())) {
    lists.emplace_back(list, X509_CRL_free);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) lists.clear();
  return lists;
}

ListDownloads& ListDownloads::OfProcess() {
  static auto* const downloads = new ListDownloads(new base::SystemClock());
  return *downloads;
}

ListDownloads::Found ListDownloads::Find(const std::string& url, X509* issuer,
                                         absl::Duration wait) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest = {};
  X509_pubkey_digest(issuer, EVP_sha256(), digest.data(), nullptr);
  const std::string key = std::string(digest.begin(), digest.end()) + url;
  const base::MonotonicTime now = clock_.Now();
  Found found;
  bool is_due = false;
  {
    const absl::MutexLock lock(&mutex_);
    const bool is_new = !entries_.contains(key);
    if (is_new) MakeRoom();
    Entry& entry = entries_[key];
    const bool is_current = IsCurrent(entry.list);
    const absl::Duration pause = is_current && entry.failure.empty() ? kRefreshAfter : kRetryAfter;
    is_due = is_new || (!entry.is_downloading && now - entry.since >= pause);
    if (is_due) {
      entry.is_awaited = entry.failure.empty() || now - entry.since >= kRefreshAfter;
      entry.is_downloading = true;
      entry.since = now;
    }
    found.list = entry.list;
    found.failure = entry.failure;
    if (entry.is_downloading && entry.is_awaited) {
      found.is_pending = now - entry.since < wait;
      if (!found.is_pending) found.failure = "the server has not answered yet";
    }
  }
  if (is_due) Download(key, url, issuer);
  return found;
}

void ListDownloads::Download(const std::string& key, const std::string& url, X509* issuer) {
  X509_up_ref(issuer);
  client_.Send({.url = url, .timeout = kDownloadTimeout, .reply_bytes_max = kListBytesMax},
               [this, key, signer = std::shared_ptr<X509>(issuer, X509_free)](
                   const absl::StatusOr<HttpReply>& reply) {
                 Store(key, SignedListOf(reply, signer.get()));
               });
}

void ListDownloads::Store(const std::string& key, absl::StatusOr<RevocationList> list) {
  const absl::MutexLock lock(&mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  entry.is_downloading = false;
  entry.since = clock_.Now();
  if (!list.ok()) {
    entry.failure = std::string(list.status().message());
    return;
  }
  const bool is_older =
      entry.list != nullptr && ASN1_TIME_compare(X509_CRL_get0_lastUpdate(list->get()),
                                                 X509_CRL_get0_lastUpdate(entry.list.get())) < 0;
  if (!is_older) entry.list = *std::move(list);
  entry.failure = IsCurrent(entry.list) ? "" : "the list has expired";
}

void ListDownloads::MakeRoom() {
  if (entries_.size() < kDownloadsMax) return;
  entries_.erase(std::min_element(entries_.begin(), entries_.end(), [](auto& a, auto& b) {
    return a.second.since < b.second.since;
  }));
}

}  // namespace warren::net
