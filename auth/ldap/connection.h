// Connection: binds and searches on one LDAP server.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "auth/ldap/directory.h"
#include "auth/ldap/settings.h"
#include "auth/ldap/stream.h"

struct ldap;
struct ldapmsg;

namespace warren::auth::ldap {

// Calls block. After UNAVAILABLE, the connection cannot be used again. Errors contain no text of
// the server, which could repeat a password. Thread safety: one thread.
class Connection final : public Directory {
 public:
  explicit Connection(const std::atomic<bool>* is_stopped) : stream_(is_stopped) {}
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Each of the following operations may take `each`, and all must end before `deadline`.
  void SetLimits(base::MonotonicTime deadline, absl::Duration each);
  // `tls` is null unless the settings use TLS.
  absl::Status Open(const std::string& host, const Settings& settings, SSL_CTX* tls);

  // Returns UNAUTHENTICATED if the server refuses the credentials, or if one of them is empty.
  absl::Status BindUser(const std::string& name, const base::Secret& password);
  // Binds as the searcher's account, or else anonymously. Does nothing if that is the case already.
  // `searcher` must outlive the connection.
  absl::Status BindSearcher(const Searcher& searcher);
  absl::StatusOr<std::vector<Entry>> Find(const Search& search) override;

 private:
  void BeginOperation();
  absl::Status Attach();
  absl::Status Bind(const std::string& name, const base::Secret& password);
  // Returns the result code of a request for which libldap has returned `sent`. The server must
  // answer with a message of this `type`. Entries before it are passed to `on_entry`.
  absl::StatusOr<int> Await(int sent, int type, absl::FunctionRef<void(ldapmsg*)> on_entry);

  Stream stream_;
  ::ldap* handle_ = nullptr;
  int request_id_ = 0;
  const Searcher* bound_as_ = nullptr;
  base::MonotonicTime deadline_;
  absl::Duration each_;
};

}  // namespace warren::auth::ldap
