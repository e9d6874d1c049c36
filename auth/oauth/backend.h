// Backend: logs in the users of OAuth 2 access tokens.
#pragma once

#include <memory>
#include <string_view>
#include <thread>

#include "absl/status/statusor.h"

#include "auth/oauth/settings.h"
#include "base/clock.h"
#include "base/logging/logger.h"
#include "broker/access/authenticator.h"
#include "net/http_client.h"

namespace warren::auth::oauth {

class BrowserLogin;

// Tokens are verified on one thread, which starts with the first token. A login whose key is being
// downloaded waits in a separate list, so a slow provider does not delay logins with known keys.
//
// Thread safety: any thread.
class Backend : public broker::AuthBackend {
 public:
  // Checks the settings and reads the key files. Contacts no server. Borrows `http` and `clock`
  // until Stop(). Without `clock`, tokens expire by the machine's clock.
  static absl::StatusOr<std::shared_ptr<Backend>> Create(Settings settings, net::HttpClient* http,
                                                         base::Logger log,
                                                         const base::Clock* clock = nullptr);
  ~Backend() override;

  // Applies to later logins. An error keeps the old settings.
  absl::Status Reload(Settings settings);
  std::shared_ptr<const BrowserLogin> browser_login() const;

  std::string_view name() const override;
  void LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
             broker::LoginFn done) override;
  void Stop() final;

 private:
  struct Shared;
  Backend(net::HttpClient* http, base::Logger log, const base::Clock* clock);
  void Work();

  net::HttpClient* const http_;
  const base::Logger log_;
  const base::SystemClock system_clock_ = {};
  const base::Clock& clock_;
  const std::shared_ptr<Shared> shared_;  // With downloads, which may end after the backend.
  std::thread thread_;                    // Guarded by the mutex of `shared_`.
};

}  // namespace warren::auth::oauth
